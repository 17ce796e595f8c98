/* test_storage_read_ahead.c: what is asked for while a walk goes forwards. madvise() is defined here in place
 * of the C library's. */
#include "read_ahead.h"
#include "storage_testing.h"

#include <sys/mman.h>

enum { PAGE = 4096, FILE_PAGES = 256 * 1024, BEGIN_PAGE = 1000 };

static struct {
    size_t bytes;
    uintptr_t end;
    bool any_order;
    size_t awaited_bytes;
} asked;

int madvise(void *address, size_t size, int advice)
{
    if (advice == MADV_POPULATE_READ) {
        assert_int_equal((uintptr_t)address + size, asked.end);
        asked.awaited_bytes += size;
        return 0;
    }
    assert_int_equal(advice, MADV_WILLNEED);
    assert_int_equal((uintptr_t)address % PAGE, 0);
    assert_in_range((uintptr_t)address, (uintptr_t)BEGIN_PAGE * PAGE,
                    (uintptr_t)(BEGIN_PAGE + FILE_PAGES) * PAGE);
    assert_true((uintptr_t)address + size <= (uintptr_t)(BEGIN_PAGE + FILE_PAGES) * PAGE);
    assert_true(asked.any_order || (uintptr_t)address >= asked.end); /* nothing twice */
    assert_in_range(size, 1, 128 * 1024);                            /* the kernel would read no more of it */
    asked.bytes += size;
    asked.end = (uintptr_t)address + size;
    return 0;
}

static struct read_ahead begin(void)
{
    asked.bytes = asked.awaited_bytes = 0;
    asked.end = 0;
    asked.any_order = false;
    return (struct read_ahead){.begin = (uintptr_t)BEGIN_PAGE * PAGE, .size = (size_t)FILE_PAGES * PAGE};
}

static void note(struct read_ahead *ahead, size_t page)
{
    read_ahead_note(ahead,
                    (const void *)((BEGIN_PAGE + page) * PAGE + 100)); /* NOLINT: no pointer is followed */
}

static void pages_are_asked_for_before_they_are_needed(void **state)
{
    (void)state;
    struct read_ahead ahead = begin();
    for (size_t page = 0; page < FILE_PAGES; page += 3) { /* some lie between that are not needed */
        note(&ahead, page);
        assert_true(page == 0 || asked.end > (BEGIN_PAGE + page) * (uintptr_t)PAGE);
    }
    assert_in_range(asked.bytes, (FILE_PAGES - 10) * PAGE, FILE_PAGES * PAGE);
}

static bool lies_near_one_of(const size_t *remembered, size_t page)
{
    for (size_t i = 0; i < READ_AHEAD_STRETCHES; i++) {
        if (page >= remembered[i] && page <= remembered[i] + 16) {
            return true;
        }
    }
    return false;
}

static void nothing_is_asked_for_where_pages_lie_anywhere(void **state)
{
    (void)state;
    struct read_ahead ahead = begin();
    uint64_t random = 1;
    size_t remembered[READ_AHEAD_STRETCHES] = {0}, noted = 0;
    for (int i = 0; i < 1000; i++) {
        size_t page = testing_random_below(&random, FILE_PAGES);
        if (!lies_near_one_of(remembered, page)) {
            note(&ahead, page);
            remembered[noted++ % READ_AHEAD_STRETCHES] = page;
        }
    }
    assert_true(noted > 900);
    assert_int_equal(asked.bytes, 0);
    ahead = begin();
    for (size_t page = FILE_PAGES; page > 0; page--) { /* nor backwards */
        note(&ahead, page - 1);
    }
    assert_int_equal(asked.bytes, 0);
}

/* LMDB had free pages of several parts of the file, and used them in turn: 225,000 times a checkpoint asked
 * for 128 KiB, of a map of 1.6 GB. */
static void a_walk_through_several_parts_in_turn_asks_for_nothing_twice(void **state)
{
    enum { PARTS = READ_AHEAD_STRETCHES, PART_PAGES = FILE_PAGES / PARTS, PAGES_IN_TURN = 3 };
    (void)state;
    struct read_ahead ahead = begin();
    asked.any_order = true;
    for (size_t page = 0; page < PART_PAGES; page += PAGES_IN_TURN) {
        for (size_t i = 0; i < (size_t)PARTS * PAGES_IN_TURN; i++) {
            note(&ahead, i / PAGES_IN_TURN * PART_PAGES + page + i % PAGES_IN_TURN);
        }
    }
    assert_in_range(asked.bytes / PAGE, FILE_PAGES - PARTS * 16, FILE_PAGES + PARTS * 256);
}

/* Two pages that lie close together are enough for a request, wherever they are. */
static void only_one_request_is_in_flight(void **state)
{
    (void)state;
    struct read_ahead ahead = begin();
    for (size_t page = 0; page < FILE_PAGES; page += 1000) {
        note(&ahead, page);
        note(&ahead, page + 1);
        assert_in_range(asked.bytes - asked.awaited_bytes, 1, 256 * PAGE);
    }
}

/* Pages that a transaction has changed are copies elsewhere. */
static void what_lies_outside_of_the_file_is_no_step_of_the_walk(void **state)
{
    (void)state;
    struct read_ahead ahead = begin();
    for (size_t page = 0; page < 200; page++) {
        note(&ahead, page);
        read_ahead_note(&ahead, &ahead);
        read_ahead_note(&ahead, (const void *)PAGE);
    }
    assert_in_range(asked.bytes, 200 * PAGE, 800 * PAGE);
}

static void a_large_value_is_asked_for_with_all_its_pages(void **state)
{
    (void)state;
    struct read_ahead ahead = begin();
    read_ahead_ask((const void *)(ahead.begin + 100), 1000 * 1000); /* NOLINT: no pointer is followed */
    assert_int_equal(asked.end, ahead.begin + 100 + 1000 * 1000);
    assert_int_equal(asked.bytes, 100 + 1000 * 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_value_is_asked_for_with_all_its_pages),
        cmocka_unit_test(pages_are_asked_for_before_they_are_needed),
        cmocka_unit_test(a_walk_through_several_parts_in_turn_asks_for_nothing_twice),
        cmocka_unit_test(nothing_is_asked_for_where_pages_lie_anywhere),
        cmocka_unit_test(only_one_request_is_in_flight),
        cmocka_unit_test(what_lies_outside_of_the_file_is_no_step_of_the_walk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
