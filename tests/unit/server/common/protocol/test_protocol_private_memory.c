/* test_protocol_private_memory.c: the kernel knows that core dumps leave it out. What a real one holds:
 * tests/cluster/faults/test_core_dump.py. */
#include "private_memory.h"
#include "unit_test.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* By the flag "dd" of its mapping. */
static bool is_left_out(const void *bytes)
{
    FILE *file = fopen("/proc/self/smaps", "re");
    char line[1000];
    unsigned long begin, end;
    bool is_in = false, is_out = false;
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "%lx-%lx ", &begin, &end) == 2) {
            is_in = begin <= (uintptr_t)bytes && (uintptr_t)bytes < end;
        } else if (is_in && strncmp(line, "VmFlags:", 8) == 0) {
            is_out = strstr(line, " dd") != NULL;
        }
    }
    assert_int_equal(fclose(file), 0);
    return is_out;
}

TEST(core_dumps_leave_it_out)
{
    static const size_t SIZES[] = {1, 64 * 1024, 2 * 1024 * 1024, 5 * 1024 * 1024};
    assert_false(is_left_out(SIZES));
    for (size_t i = 0; i < sizeof SIZES / sizeof *SIZES; i++) {
        uint8_t *bytes = private_memory_map(SIZES[i]);
        assert_non_null(bytes);
        memset(bytes, 1, SIZES[i]);
        assert_true(is_left_out(bytes));
        assert_true(is_left_out(bytes + SIZES[i] - 1));
        private_memory_unmap(bytes, SIZES[i]);
        assert_false(is_left_out(bytes));
    }
}
