/* list_rows.h: the rows of lists, sorted by name; opcodes 651... See type_row.h. */
