/* test_scripts_strings.c: long strings that are nearly alike. */
#include "scripts_testing.h"
#include "unit_test.h"

/* The keys differ in a byte that Lua's own hash skips. The order is that of redis-server 7.0.15. */
SCRIPTS_TEST(long_keys_have_the_order_of_redis)
{
    expect_eval(*state,
                "local t = {} for i = 1, 9 do t[string.rep('k', 40) .. i .. string.rep('-', 30)] = i end "
                "local order = '' for _, i in pairs(t) do order = order .. i end return order",
                "$9\r\n267514938\r\n");
}

/* Each is garbage for a while, and is made again at any step of a collection. */
SCRIPTS_TEST(equal_strings_stay_equal_through_collections)
{
    struct scripts_testing *testing = *state;
    testing->steps_max = UINT64_MAX;
    expect_eval(
        testing,
        "local function make(i) return string.rep('x', i % 400) .. i end local kept = {} "
        "for round = 1, 60 do for i = 1, 800 do "
        "  if (i + round) % 7 == 0 then kept[i] = make(i) elseif (i + round) % 7 == 3 then kept[i] = nil "
        "  elseif kept[i] ~= nil and kept[i] ~= make(i) then return i else make(i) end "
        "end end return 0",
        ":0\r\n");
}
