/* sorted_set_rows.h: the rows of sorted sets, sorted by name; opcodes 751... See type_row.h. */
