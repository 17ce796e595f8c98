/* geo_rows.h: the rows of places in sorted sets, sorted by name; opcodes 801... See type_row.h. */
TYPE_ROW(geoadd, 801, -5, COMMAND_WRITE | COMMAND_GROWS, 1, 1, 1, command_geoadd, "geo", "3.2.0",
         "O(log N) for each member", "Adds places to a sorted set, or moves them.",
         "key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]", "RW update", NULL)
TYPE_ROW(geodist, 802, -4, COMMAND_READ, 1, 1, 1, command_geodist, "geo", "3.2.0", "O(log N)",
         "Returns the distance between two members.", "key member1 member2 [M | KM | FT | MI]", "RO access",
         NULL)
TYPE_ROW(geohash, 803, -2, COMMAND_READ, 1, 1, 1, command_geohash, "geo", "3.2.0", "O(log N) for each member",
         "Returns the geohashes of members.", "key [member [member ...]]", "RO access", NULL)
TYPE_ROW(geopos, 804, -2, COMMAND_READ, 1, 1, 1, command_geopos, "geo", "3.2.0", "O(log N) for each member",
         "Returns the longitudes and latitudes of members.", "key [member [member ...]]", "RO access", NULL)
TYPE_ROW(georadius, 805, -6,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, 1,
         1, 1, command_georadius, "geo", "3.2.0",
         "O(log N + M log M) where M is the number of places in and near the area",
         "Returns or stores the members within a distance of a place.",
         "key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count "
         "[ANY]] [ASC | DESC] [STORE key | STOREDIST key]",
         "RO access", NULL, .other_key_flags = "OW update", .stored_at = command_georadius_stored_at)
TYPE_ROW(georadius_ro, 806, -6, COMMAND_READ, 1, 1, 1, command_georadius, "geo", "3.2.10",
         "O(log N + M log M) where M is the number of places in and near the area",
         "Returns the members within a distance of a place.",
         "key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count "
         "[ANY]] [ASC | DESC]",
         "RO access", NULL)
TYPE_ROW(georadiusbymember, 807, -5,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING, 1,
         1, 1, command_georadiusbymember, "geo", "3.2.0",
         "O(log N + M log M) where M is the number of places in and near the area",
         "Returns or stores the members within a distance of a member.",
         "key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | "
         "DESC] [STORE key | STOREDIST key]",
         "RO access", NULL, .other_key_flags = "OW update", .stored_at = command_georadiusbymember_stored_at)
TYPE_ROW(
    georadiusbymember_ro, 808, -5, COMMAND_READ, 1, 1, 1, command_georadiusbymember, "geo", "3.2.10",
    "O(log N + M log M) where M is the number of places in and near the area",
    "Returns the members within a distance of a member.",
    "key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] [ASC | DESC]",
    "RO access", NULL)
TYPE_ROW(
    geosearch, 809, -7, COMMAND_READ, 1, 1, 1, command_geosearch, "geo", "6.2.0",
    "O(log N + M log M) where M is the number of places in and near the area",
    "Returns the members within a circle or a box.",
    "key <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> | BYBOX "
    "width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH]",
    "RO access", NULL)
TYPE_ROW(geosearchstore, 810, -8, COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, 1, 2,
         1, command_geosearchstore, "geo", "6.2.0",
         "O(log N + M log M) where M is the number of places in and near the area",
         "Stores what GEOSEARCH finds.",
         "destination source <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | "
         "FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [STOREDIST]",
         "OW update", NULL, .other_key_flags = "RO access")
