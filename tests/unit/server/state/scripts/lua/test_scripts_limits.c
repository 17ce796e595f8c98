/* test_scripts_limits.c: whatever a script does, it ends with a reply, and the next one runs as if nothing
 * had been. */
#include "scripts_testing.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>

static const char TIMED_OUT[] = "ran for too long";

static void expect_well(struct scripts_testing *testing)
{
    expect_eval(testing, "return {1, 'a', redis.call('echo', 'b')}", "*3\r\n:1\r\n$1\r\na\r\n$1\r\nb\r\n");
}

/* Each of these would go on for ever, or for very long, if it were let. */
SCRIPTS_TEST(nothing_goes_on_for_ever)
{
    struct scripts_testing *testing = *state;
    testing->steps_max = 300 * 1000;
    static const char *const SCRIPTS[] = {
        "while true do end",
        "repeat until false",
        "local function f() return f() end return f()",
        "while true do pcall(function() while true do end end) end",
        "while true do pcall(error) end",
        "while true do redis.call('ping') end",
        "while true do pcall(redis.call, 'nope') end",
        "xpcall(function() while true do end end, function() while true do end end)",
        "while true do xpcall(function() error('x') end, function() while true do end end) end",
        "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
        "while true do coroutine.wrap(function() end)() end",
        /* each coroutine begins to count anew, and makes others */
        "local function f(n) for i = 1, n < 50 and 100 or 0 do coroutine.wrap(f)(n + 1) end end f(1)",
        "local t = setmetatable({}, {__index = function(t, k) while true do end end}) return t[1]",
        "return string.rep('a', 100000):find(string.rep('a*', 50) .. 'b')",
        "return string.rep('a', 30):match(string.rep('a?', 30) .. string.rep('a', 30) .. 'b')",
        "return string.rep('x', 1000000):gsub('.-b', '')",
        "return string.rep('(', 1000000):gsub('%b()', '')",
        "local t = {} for i = 1, 1e5 do t[i] = i end while true do table.insert(t, 1, 0) end",
        "local t = {} for i = 1, 1e5 do t[i] = i end while true do table.remove(t, 1) end",
        "table.insert({}, -2147483647, 1)",
        "table.foreach(setmetatable({1}, {}), function() while true do end end)",
        "local t = {} for i = 1, 1e5 do t[i] = i % 7 end while true do table.sort(t) end",
        "local t = {} for i = 1, 1e5 do t[i] = i % 7 end table.sort(t, function(a, b) return a > b end)",
        "local t = {} for i = 1, 100000 do t[i] = 'x' end while true do table.concat(t) end",
        "local t = {} for i = 1, 100000 do t[i] = 'x' end while true do table.maxn(t) end",
        "while true do collectgarbage() end",
        "local t = {} for i = 1, 9e5 do t[i] = {} end while true do pcall(rawset, t, {}, {}) end",
        "while true do loadstring('return 1') end",
        "while true do load(function() while true do end end) end",
        "local t = {} for i = 1, 40 do t = {t, t} end return t",
        "local t = {} for i = 1, 40 do t = {t, t} end return cjson.encode(t)",
        "local t = {} for i = 1, 15 do t = {t, t, t, t, t, t, t, t} end return cmsgpack.pack(t)",
        "while true do cjson.decode('[1,2,3]') end",
        "while true do cmsgpack.unpack(cmsgpack.pack({1,2,3})) end",
        "while true do struct.unpack('bbb', struct.pack('bbb', 1, 2, 3)) end",
    };
    for (size_t i = 0; i < sizeof SCRIPTS / sizeof SCRIPTS[0]; i++) {
        const char *reply = scripts_eval(testing, SCRIPTS[i]);
        if (strstr(reply, TIMED_OUT) == NULL && strstr(reply, "memory") == NULL &&
            strstr(reply, "too large") == NULL) {
            print_error("%s\n   %.300s\n", SCRIPTS[i], reply);
            fail();
        }
        assert_true(testing->steps < testing->steps_max + 10 * 1000 * 1000);
        expect_well(testing);
    }
}

/* A text whose compiling costs the square of its size. */
SCRIPTS_TEST(compiling_has_a_limit_too)
{
    struct scripts_testing *testing = *state;
    testing->steps_max = 300 * 1000;
    static const char HEAD[] = "local a if a then ", PART[] = "elseif a then ";
    enum { PARTS = 500 * 1000 };
    char *text = malloc(sizeof HEAD + (sizeof PART - 1) * PARTS + 3);
    assert_non_null(text);
    char *at = stpcpy(text, HEAD);
    for (int i = 0; i < PARTS; i++) {
        at = stpcpy(at, PART);
    }
    stpcpy(at, "end");
    expect_part(scripts_eval(testing, text), TIMED_OUT);
    free(text);
    expect_well(testing);
}

SCRIPTS_TEST(memory_has_a_limit)
{
    struct scripts_testing *testing = *state;
    testing->steps_max = UINT64_C(1) << 40;
    static const char *const SCRIPTS[] = {
        "local t = {} for i = 1, 1e9 do t[i] = i end",
        "local t = {} for i = 1, 1e9 do t[i] = {} end",
        "local t = {} for i = 1, 1e9 do t[i] = 'x' .. i end",
        "local s = 'x' while true do s = s .. s end",
        "return string.rep('x', 2147483647)",
        "return string.rep(string.rep('x', 1000000), 1000000)",
        "local t = {} for i = 1, 1000 do t[i] = string.rep('x', 1000000) end return table.concat(t)",
        "local s = string.rep('x', 1e6) local t = {} for i = 1, 1000 do t[i] = s end return table.concat(t)",
        "local s = string.rep('x', 1000000) local t = {} for i = 1, 1000 do t[i] = s end return t",
        "local s = string.rep('x', 1e6) local t = {} for i = 1, 1000 do t[i] = s end return cjson.encode(t)",
        "local s = string.rep('x', 1e6) local t = {} for i = 1, 1000 do t[i] = s end return cmsgpack.pack(t)",
        "return (string.rep('x', 1000000):gsub('x', string.rep('y', 1000)))",
        "local function f() return {coroutine.create(f), f()} end f()",
        "local t = {} while true do t = setmetatable({t}, {}) end",
        "return cjson.encode_sparse_array(true, 0), cjson.encode({[2147483647] = 1})",
        "load(function() return 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa' end)()",
    };
    for (size_t i = 0; i < sizeof SCRIPTS / sizeof SCRIPTS[0]; i++) {
        const char *reply = scripts_eval(testing, SCRIPTS[i]);
        if (reply[0] != '-') {
            print_error("%s\n   %.300s\n", SCRIPTS[i], reply);
            fail();
        }
        expect_well(testing);
    }
    /* It can be caught, and what was in the way is gone. */
    expect_eval(testing,
                "local ok, error = pcall(function() local t = {} for i = 1, 1e9 do t[i] = {} end end) "
                "return {ok, error, #string.rep('x', 10000000)}",
                "*3\r\n$-1\r\n$17\r\nnot enough memory\r\n:10000000\r\n");
}

SCRIPTS_TEST(depth_has_a_limit)
{
    struct scripts_testing *testing = *state;
    static const char *const SCRIPTS[] = {
        "local function f() return 1 + f() end return f()",
        "local function f() return pcall(f) end return f()",
        "local function f() return select(2, pcall(f)) end return f()",
        "local function f(n) return coroutine.wrap(f)(n) end return f(1)",
        "local function f(s) return (s:gsub('.', f)) end return f('a')",
        "local t = setmetatable({}, {}) getmetatable(t).__index = function(t, k) return t[k] end return t.x",
        "local t = setmetatable({}, {}) getmetatable(t).__index = t return t.x",
        "local t = setmetatable({}, {}) getmetatable(t).__tostring = tostring return tostring(t)",
        "return table.sort({3, 2, 1}, function(a, b) table.sort({3, 2, 1}, f) return a < b end)",
        "return loadstring('return ' .. string.rep('(', 10000) .. '1' .. string.rep(')', 10000))()",
        "return loadstring(string.rep('do ', 10000) .. string.rep('end ', 10000))()",
        "return loadstring('return ' .. string.rep('-', 9999) .. '1')()",
        "return loadstring('return ' .. string.rep('{', 100000))()",
        "return loadstring('return ' .. string.rep('a..', 100000) .. 'a')()",
        "return cjson.decode(string.rep('[', 100000))",
        "cjson.decode_max_depth(2147483647) return cjson.decode(string.rep('[', 100000))",
        "cjson.decode_max_depth(2147483647) return cjson.decode(string.rep('{\"a\":', 100000))",
        "local t = {} t[1] = t return cjson.encode(t)",
        "local t = {} t[1] = t cjson.encode_max_depth(2147483647) return cjson.encode(t)",
        "return cmsgpack.unpack(string.rep('\\145', 100000))",
        "return cmsgpack.unpack(string.rep('\\129', 100000))",
        "return string.rep('a', 100000):match(string.rep('a?', 100000))",
        "return ('a'):match(string.rep('(', 100000))",
        "return ('a'):match(string.rep('a', 40):gsub('a', '()'))",
        "return unpack({}, 1, 1000000)",
        "return unpack({}, 0, 2147483647)",
        "return unpack({}, -2147483648, 2147483647)",
        "return redis.call(unpack({}, 1, 7900))",
        "return string.char(unpack({}, 1, 7900))",
        "return string.byte(string.rep('x', 10000), 1, -1)",
        "return cmsgpack.unpack(string.rep('a', 100000))",
        "return struct.unpack(string.rep('b', 100000), string.rep('a', 100000))",
        "return redis.call('reply', string.rep('*1\\r\\n', 100000) .. ':1\\r\\n')",
    };
    for (size_t i = 0; i < sizeof SCRIPTS / sizeof SCRIPTS[0]; i++) {
        const char *reply = scripts_eval(testing, SCRIPTS[i]);
        if (reply[0] == '\0') {
            print_error("%s\n", SCRIPTS[i]);
            fail();
        }
        expect_well(testing);
    }
    /* A table inside of itself ends where Lua's stack does, as in Redis. */
    const char *reply = scripts_eval(testing, "local t = {} t[1] = t return t");
    assert_memory_equal(reply, "*1\r\n*1\r\n*1\r\n", 12);
    expect_part(reply, "*1\r\n-ERR reached lua stack limit\r\n");
}

SCRIPTS_TEST(a_broken_comparison_is_an_error)
{
    struct scripts_testing *testing = *state;
    expect_part(scripts_eval(testing, "local t = {} for i = 1, 100 do t[i] = i end "
                                      "table.sort(t, function(a, b) return true end)"),
                "invalid order function for sorting");
    expect_part(scripts_eval(testing, "table.sort({1, 'a', {}})"), "attempt to compare");
    expect_part(scripts_eval(testing, "table.sort({1, 2, 3}, 5)"), "function expected");
}

SCRIPTS_TEST(any_value_can_be_an_error)
{
    struct scripts_testing *testing = *state;
    static const char *const VALUES[] = {
        "{}",
        "_G",
        "string",
        "nil",
        "false",
        "1.5",
        "cjson.null",
        "function() end",
        "{err = {}}",
        "redis",
        "{err = 'a\0b'}",
        "coroutine.create(function() end)",
        "setmetatable({}, {__index = error, __newindex = error, __tostring = error})",
    };
    for (size_t i = 0; i < sizeof VALUES / sizeof VALUES[0]; i++) {
        char script[200];
        snprintf(script, sizeof script, "error(%s)", VALUES[i]);
        assert_int_equal(scripts_eval(testing, script)[0], '-');
        snprintf(script, sizeof script, "return {pcall(error, %s)}", VALUES[i]);
        assert_true(scripts_eval(testing, script)[0] != '\0');
        snprintf(script, sizeof script, "return %s", VALUES[i]);
        assert_true(scripts_eval(testing, script)[0] != '\0');
        expect_well(testing);
    }
}

SCRIPTS_TEST(a_killed_script_says_so)
{
    struct scripts_testing *testing = *state;
    testing->steps_max = 100 * 1000;
    testing->verdict = SCRIPT_KILLED;
    expect_eval(
        testing, "while true do pcall(function() while true do end end) end",
        "-ERR Script killed by user with SCRIPT KILL... script: 3d7b0cfd4124d0a72b8a39e531e7c806bc453d3e, "
        "on @user_script:1.\r\n");
    expect_well(testing);
}

/* To compare such strings takes milliseconds. A thousand instructions between two questions would take a
 * second. */
SCRIPTS_TEST(the_host_is_asked_more_often_while_strings_are_large)
{
    static const char *const SCRIPTS[] = {
        "local a = ('x'):rep(2e7) local b = a .. 'y' for i = 1, 2000 do local c = a < '' end return 1",
        "return coroutine.wrap(function() local a = ('x'):rep(2e7) local b = a .. 'y' "
        "for i = 1, 2000 do local c = a < '' end return 1 end)()",
    };
    struct scripts_testing *testing = *state;
    testing->steps_max = UINT64_MAX;
    for (size_t i = 0; i < sizeof SCRIPTS / sizeof SCRIPTS[0]; i++) {
        const uint64_t before = testing->questions;
        expect_eval(testing, "local a = ('x'):rep(2e7) local b = a .. 'y' return 1", ":1\r\n");
        const uint64_t to_make = testing->questions - before;
        expect_eval(testing, SCRIPTS[i], ":1\r\n");
        assert_true(testing->questions - before > 2 * to_make + 2000 / 20);
    }
    testing->questions = 0;
    expect_eval(testing, "for i = 1, 2000 do local c = 'x' < '' end return 1", ":1\r\n");
    assert_in_range(testing->questions, 1, 20);
}
