/* sort_rows.h: the rows of SORT and SORT_RO, sorted by name; opcodes 821.. See type_row.h. */
TYPE_ROW(sort, 821, -2,
         COMMAND_WRITE | COMMAND_GROWS | COMMAND_DANGEROUS | COMMAND_COPIES | COMMAND_TAKES_TURNS |
             COMMAND_MAY_CHANGE_NOTHING,
         1, 1, 1, command_sort, "generic", "1.0.0", "O(N log N) where N is the number of elements",
         "Sorts the elements of a list, set or sorted set, and returns or stores them.",
         "key [BY by-pattern] [LIMIT offset count] [GET get-pattern [GET get-pattern ...]] [ASC | DESC] "
         "[ALPHA] [STORE destination]",
         "RO access", NULL, .other_key_flags = "OW update", .stored_at = command_sort_stored_at)
TYPE_ROW(
    sort_ro, 822, -2, COMMAND_READ | COMMAND_DANGEROUS, 1, 1, 1, command_sort_ro, "generic", "7.0.0",
    "O(N log N) where N is the number of elements",
    "Returns the sorted elements of a list, set or sorted set.",
    "key [BY by-pattern] [LIMIT offset count] [GET get-pattern [GET get-pattern ...]] [ASC | DESC] [ALPHA]",
    "RO access", NULL)
