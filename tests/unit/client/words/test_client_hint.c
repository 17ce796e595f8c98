/* test_client_hint.c: room behind a line. */
#include "hint.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <locale.h>

TEST(characters_have_widths)
{
    assert_non_null(setlocale(LC_CTYPE, "C.UTF-8"));
    assert_int_equal(hint_width("get k", 5), 5);
    assert_int_equal(hint_width("\303\244", 2), 1);
    assert_int_equal(hint_width("\346\274\242", 3), 2);
    assert_int_equal(hint_width("\001", 1), 2);
    assert_int_equal(hint_width("\0a", 2), 3);
    assert_int_equal(hint_width("\xff", 1), 2);
    assert_int_equal(hint_width("\303", 1), 2);
}

TEST(room_ends_before_the_edge)
{
    assert_int_equal(hint_room(10, 80), 69);
    assert_int_equal(hint_room(78, 80), 1);
    assert_int_equal(hint_room(79, 80), 0);
    assert_int_equal(hint_room(80, 80), 0);
    assert_int_equal(hint_room(90, 80), 69);
    assert_int_equal(hint_room(1, 0), 0);
    assert_int_equal(hint_room(1, 1), 0);
}
