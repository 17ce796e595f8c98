/* test_name_set.c: the keys that a live move still has to copy. */
#include "name_set.h"
#include "unit_test.h"

#include <stdio.h>

static struct named_key *add(struct name_set *set, uint64_t database, unsigned number)
{
    char name[16];
    (void)snprintf(name, sizeof name, "key:%u", number);
    return name_set_add(set, database, argument_of_text(name));
}

TEST(a_key_is_there_once_for_each_database)
{
    struct name_set set = {0};
    struct named_key *key = add(&set, 0, 1);
    assert_ptr_not_equal(add(&set, 1, 1), key);
    const uint64_t bytes = set.bytes;
    assert_ptr_equal(add(&set, 0, 1), key);
    assert_int_equal(set.bytes, bytes);
    name_set_clear(&set);
    assert_null(set.first);
}

TEST(keys_leave_in_the_order_in_which_they_came)
{
    enum { COUNT = 5000 };
    struct name_set set = {0};
    for (unsigned i = 0; i < 2 * COUNT; i++) {
        add(&set, 0, i % COUNT)->copies_count += i % COUNT;
    }
    for (unsigned i = 0; i < COUNT; i++) {
        assert_int_equal(set.first->copies_count, 2 * i);
        name_set_remove_first(&set);
    }
    assert_null(set.first);
    assert_int_equal(set.bytes, 0);
    assert_int_equal(add(&set, 0, 7)->copies_count, 0);
    assert_ptr_equal(set.first, set.last);
    name_set_clear(&set);
}
