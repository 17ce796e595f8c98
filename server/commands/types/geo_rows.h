/* geo_rows.h: the rows of places in sorted sets, sorted by name; opcodes 801... See type_row.h. */
