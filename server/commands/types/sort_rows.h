/* sort_rows.h: the rows of SORT and SORT_RO, sorted by name; opcodes 821... See type_row.h. */
