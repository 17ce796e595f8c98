/* geo_rows.h: the commands of places in sorted sets; opcodes 801.. See command_row.h. */
#ifndef GEO_ROWS_H
#define GEO_ROWS_H
#include "command_row.h"

COMMAND_ODD_KEYS(command_georadius_stored_at);
COMMAND_ODD_KEYS(command_georadiusbymember_stored_at);
extern const struct command_key_word GEORADIUS_KEY_WORDS[], GEORADIUSBYMEMBER_KEY_WORDS[];
#endif

TYPE_ROW(geoadd, 801, command_geoadd, COMMAND_WRITE | COMMAND_GROWS, .arity = -5,
         ONE_KEY(KEY_RW | KEY_UPDATE), .group = GROUP_GEO, .since = "3.2.0",
         .complexity = "O(log N) for each member",
         .summary = "Adds members with a longitude and latitude to a geo index, or moves them.",
         .syntax = "key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]",
         .example = "k 1 1 a")
TYPE_ROW(geodist, 802, command_geodist, COMMAND_READ, .arity = -4, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_GEO, .since = "3.2.0", .complexity = "O(log N)",
         .summary = "Returns the distance between two members.",
         .syntax = "key member1 member2 [M | KM | FT | MI]", .example = "k a b")
TYPE_ROW(geohash, 803, command_geohash, COMMAND_READ, .arity = -2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_GEO, .since = "3.2.0", .complexity = "O(log N) for each member",
         .summary = "Returns the geohashes of members.", .syntax = "key [member [member ...]]",
         .example = "k a")
TYPE_ROW(geopos, 804, command_geopos, COMMAND_READ, .arity = -2, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_GEO, .since = "3.2.0", .complexity = "O(log N) for each member",
         .summary = "Returns the longitudes and latitudes of members.", .syntax = "key [member [member ...]]",
         .example = "k a")
TYPE_ROW(georadius, 805, command_georadius,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING |
             COMMAND_MAY_STORE,
         .arity = -6, ONE_KEY(KEY_RO | KEY_ACCESS), .other_key_use = KEY_OW | KEY_UPDATE,
         .next_odd_key = command_georadius_stored_at, .key_words = GEORADIUS_KEY_WORDS, .group = GROUP_GEO,
         .since = "3.2.0",
         .complexity = "O(log N + M log M) where M is the number of places in and near the area",
         .summary = "Returns or stores the members within a distance of a longitude and latitude.",
         .syntax = "key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] "
                   "[COUNT count [ANY]] [ASC | DESC] [STORE key | STOREDIST key]",
         .example = "k 1 1 1 m")
TYPE_ROW(georadius_ro, 806, command_georadius, COMMAND_READ, .arity = -6, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_GEO, .since = "3.2.10",
         .complexity = "O(log N + M log M) where M is the number of places in and near the area",
         .summary = "Returns the members within a distance of a longitude and latitude.",
         .syntax = "key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] "
                   "[COUNT count [ANY]] [ASC | DESC]",
         .example = "k 1 1 1 m")
TYPE_ROW(georadiusbymember, 807, command_georadiusbymember,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS | COMMAND_MAY_CHANGE_NOTHING |
             COMMAND_MAY_STORE,
         .arity = -5, ONE_KEY(KEY_RO | KEY_ACCESS), .other_key_use = KEY_OW | KEY_UPDATE,
         .next_odd_key = command_georadiusbymember_stored_at, .key_words = GEORADIUSBYMEMBER_KEY_WORDS,
         .group = GROUP_GEO, .since = "3.2.0",
         .complexity = "O(log N + M log M) where M is the number of places in and near the area",
         .summary = "Returns or stores the members within a distance of a member.",
         .syntax = "key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count "
                   "[ANY]] [ASC | DESC] [STORE key | STOREDIST key]",
         .example = "k a 1 m")
TYPE_ROW(georadiusbymember_ro, 808, command_georadiusbymember, COMMAND_READ, .arity = -5,
         ONE_KEY(KEY_RO | KEY_ACCESS), .group = GROUP_GEO, .since = "3.2.10",
         .complexity = "O(log N + M log M) where M is the number of places in and near the area",
         .summary = "Returns the members within a distance of a member.",
         .syntax = "key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count "
                   "[ANY]] [ASC | DESC]",
         .example = "k a 1 m")
TYPE_ROW(geosearch, 809, command_geosearch, COMMAND_READ, .arity = -7, ONE_KEY(KEY_RO | KEY_ACCESS),
         .group = GROUP_GEO, .since = "6.2.0",
         .complexity = "O(log N + M log M) where M is the number of places in and near the area",
         .summary = "Returns the members within a circle or a box.",
         .syntax = "key <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | "
                   "FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] "
                   "[WITHCOORD] [WITHDIST] [WITHHASH]",
         .example = "k frommember a byradius 1 m")
TYPE_ROW(geosearchstore, 810, command_geosearchstore,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_COPIES | COMMAND_TAKES_TURNS, .arity = -8,
         KEYS(1, 2, 1, KEY_OW | KEY_UPDATE), .other_key_use = KEY_RO | KEY_ACCESS, .group = GROUP_GEO,
         .since = "6.2.0",
         .complexity = "O(log N + M log M) where M is the number of places in and near the area",
         .summary = "Stores the members within a circle or a box in another key.",
         .syntax = "destination source <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS "
                   "radius <M | KM | FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] "
                   "[COUNT count [ANY]] [STOREDIST]",
         .example = "k k2 frommember a byradius 1 m")
