/* test_scripts_replies.c: scripts are answered as Redis answers them; and what is encoded is decoded
 * again. */
#include "scripts_replies.h"
#include "scripts_testing.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>

/* The reply, with the place of an error as scripts_replies.h has it. */
static void shorten_place(const char *reply, char *to, size_t size)
{
    static const char BEFORE[] = " script: ", BEHIND[] = ", on @user_script:";
    const char *place = reply[0] == '-' ? strstr(reply, BEHIND) : NULL;
    if (place == NULL) {
        snprintf(to, size, "%s", reply);
        return;
    }
    size_t kept = (size_t)(place - reply) - SHA1_HEX_BYTES - strlen(BEFORE);
    assert_memory_equal(reply + kept, BEFORE, strlen(BEFORE));
    snprintf(to, size, "%.*s @%s", (int)kept, reply, place + strlen(BEHIND));
}

static void expect_all(struct scripts_testing *testing, const struct expected *rows, size_t count)
{
    int failed = 0;
    for (size_t i = 0; i < count * 2; i++) {
        const struct expected *row = &rows[i / 2];
        testing->protocol = i % 2 == 0 ? 2 : 3;
        const char *expected = testing->protocol == 3 && row->reply3 != NULL ? row->reply3 : row->reply;
        char reply[4096];
        shorten_place(scripts_eval(testing, row->script), reply, sizeof reply);
        if (strcmp(reply, expected) != 0) {
            print_error("RESP%d: %s\n  expected %s  and got  %s\n", testing->protocol, row->script, expected,
                        reply);
            failed++;
        }
    }
    assert_int_equal(failed, 0);
}

#define expect_rows(state, rows) expect_all(*(state), rows, sizeof(rows) / sizeof((rows)[0]))

SCRIPTS_TEST(the_language_is_that_of_redis)
{
    expect_rows(state, SCRIPTS_LANGUAGE);
}

SCRIPTS_TEST(patterns_match_what_they_match_in_redis)
{
    expect_rows(state, SCRIPTS_PATTERNS);
}

SCRIPTS_TEST(encoders_write_and_read_the_forms_of_redis)
{
    expect_rows(state, SCRIPTS_ENCODERS);
}

/* ---- there and back ---- */

/* A value of random depth, and a comparison of two: {} and cjson.null come back from JSON as they are. */
static const char VALUES[] =
    "local function draw(depth)\n"
    "  local kind = math.random(depth > 4 and 6 or 8)\n"
    "  if kind == 1 then return true\n"
    "  elseif kind == 2 then return math.random(-1000, 1000)\n"
    "  elseif kind == 3 then return math.random() * 2 ^ math.random(-60, 60)\n"
    "  elseif kind == 4 then return 2 ^ math.random(0, 62) - 1\n"
    "  elseif kind == 5 then return string.rep(string.char(math.random(0, 127)), math.random(0, 300))\n"
    "  elseif kind == 6 then return ''\n"
    "  end\n"
    "  local t = {}\n"
    "  for i = 1, math.random(0, 20) do t[kind == 7 and i or 'k' .. i] = draw(depth + 1) end\n"
    "  return t\n"
    "end\n"
    "local function same(a, b, exact)\n"
    "  if type(a) ~= type(b) then return false end\n"
    "  if type(a) == 'number' then return a == b or (not exact and math.abs(a - b) <= math.abs(a) * 1e-13) "
    "end\n"
    "  if type(a) ~= 'table' then return a == b end\n"
    "  for k, v in pairs(a) do if not same(v, b[k], exact) then return false end end\n"
    "  for k in pairs(b) do if a[k] == nil then return false end end\n"
    "  return true\n"
    "end\n";

static void expect_for_seeds(struct scripts_testing *testing, const char *check)
{
    enum { SEEDS = 300 };
    char script[4096];
    for (int seed = 1; seed <= SEEDS; seed++) {
        snprintf(script, sizeof script, "%s math.randomseed(%d) %s", VALUES, seed, check);
        const char *reply = scripts_eval(testing, script);
        if (strcmp(reply, ":1\r\n") != 0) {
            print_error("seed %d: %s\n%.300s\n", seed, check, reply);
            fail();
        }
    }
}

SCRIPTS_TEST(what_is_encoded_is_decoded_again)
{
    expect_for_seeds(*state, "local v = draw(1) return same(v, cjson.decode(cjson.encode(v)), false)");
    expect_for_seeds(*state, "local v = draw(1) return same(v, cmsgpack.unpack(cmsgpack.pack(v)), true)");
    expect_for_seeds(
        *state, "local a, b = draw(1), draw(1) local s = cmsgpack.pack(a, b) "
                "local next, one = cmsgpack.unpack_one(s) local last, two = cmsgpack.unpack_one(s, next) "
                "return same(a, one, true) and same(b, two, true) and last == -1");
    expect_for_seeds(*state, "local f, v, sizes = '', {}, {1, 2, 3, 4, 5, 6} "
                             "for i = 1, math.random(20) do local size = sizes[math.random(6)] "
                             "f = f .. ({'<', '>', '!4'})[math.random(3)] .. 'i' .. size "
                             "v[i] = math.floor((math.random() - 0.5) * 2 ^ (size * 8)) end "
                             "local s = struct.pack(f, unpack(v)) local r = {struct.unpack(f, s)} "
                             "return r[#r] == #s + 1 and #s == struct.size(f) and table.concat(r, ',', 1, "
                             "#v) == table.concat(v, ',')");
}

/* Cut short or changed anywhere, bytes give a value or an error. */
SCRIPTS_TEST(broken_bytes_are_errors)
{
    expect_for_seeds(*state,
                     "local v = draw(1) for _, c in ipairs({{cmsgpack.pack(v), cmsgpack.unpack}, "
                     "{cjson.encode(v), cjson.decode}}) do local s = c[1] for i = 1, 50 do "
                     "local at = math.random(0, #s) local t = s:sub(1, at) "
                     "if i % 2 == 0 then t = t .. string.char(math.random(0, 255)) .. s:sub(at + 2) end "
                     "pcall(c[2], t) end end return 1");
    expect_for_seeds(
        *state,
        "local options = {'b', 'H', 'i3', 'I8', 'l', 's', 'c0', 'c4', 'd', 'f', 'x', '!8', '>'} "
        "for i = 1, 50 do local f = '' for j = 1, math.random(6) do f = f .. options[math.random(13)] end "
        "pcall(struct.unpack, f, string.rep(string.char(math.random(0, 255)), math.random(0, 30)), "
        "math.random(-2, 40)) pcall(struct.size, f) pcall(struct.pack, f, 1, 'abcd', 2, 'a') end return 1");
}
