/* lib_bit.c: operations on the bits of numbers: the functions of LuaBitOp 1.0.
 *
 * A number counts as its lowest 32 bits, rounded to a whole one; results are signed. (Debian's package of
 * that library reads beyond its digits in tohex() of a small enough length.)
 */
#include "script_libraries.h"
#include "script_machine.h"

#include <string.h>

static uint32_t check_bits(lua_State *L, int index)
{
    /* The sum has the wanted bits at its end, whatever the number was. */
    double sum = luaL_checknumber(L, index) + 0x1.8p52;
    uint64_t bits;
    memcpy(&bits, &sum, sizeof bits);
    return (uint32_t)bits;
}

static int push_bits(lua_State *L, uint32_t bits)
{
    lua_pushnumber(L, (lua_Number)(int32_t)bits);
    return 1;
}

static int bit_tobit(lua_State *L)
{
    return push_bits(L, check_bits(L, 1));
}

static int bit_bnot(lua_State *L)
{
    return push_bits(L, ~check_bits(L, 1));
}

static int bit_band(lua_State *L)
{
    uint32_t bits = check_bits(L, 1);
    for (int i = lua_gettop(L); i > 1; i--) {
        bits &= check_bits(L, i);
    }
    return push_bits(L, bits);
}

static int bit_bor(lua_State *L)
{
    uint32_t bits = check_bits(L, 1);
    for (int i = lua_gettop(L); i > 1; i--) {
        bits |= check_bits(L, i);
    }
    return push_bits(L, bits);
}

static int bit_bxor(lua_State *L)
{
    uint32_t bits = check_bits(L, 1);
    for (int i = lua_gettop(L); i > 1; i--) {
        bits ^= check_bits(L, i);
    }
    return push_bits(L, bits);
}

static uint32_t rotate_left(uint32_t bits, uint32_t by)
{
    return by == 0 ? bits : bits << by | bits >> (32 - by);
}

static uint32_t check_shift(lua_State *L)
{
    return check_bits(L, 2) % 32;
}

static int bit_lshift(lua_State *L)
{
    uint32_t bits = check_bits(L, 1);
    return push_bits(L, bits << check_shift(L));
}

static int bit_rshift(lua_State *L)
{
    uint32_t bits = check_bits(L, 1);
    return push_bits(L, bits >> check_shift(L));
}

static int bit_arshift(lua_State *L)
{
    uint32_t bits = check_bits(L, 1);
    return push_bits(L, (uint32_t)((int32_t)bits >> check_shift(L)));
}

static int bit_rol(lua_State *L)
{
    uint32_t bits = check_bits(L, 1);
    return push_bits(L, rotate_left(bits, check_shift(L)));
}

static int bit_ror(lua_State *L)
{
    uint32_t bits = check_bits(L, 1);
    return push_bits(L, rotate_left(bits, (32 - check_shift(L)) % 32));
}

static int bit_bswap(lua_State *L)
{
    return push_bits(L, __builtin_bswap32(check_bits(L, 1)));
}

/* The last `digits` digits; of a negative number, in capital letters. */
static int bit_tohex(lua_State *L)
{
    enum { DIGITS_MAX = 8 };
    uint32_t bits = check_bits(L, 1);
    int64_t digits = lua_isnone(L, 2) ? DIGITS_MAX : (int32_t)check_bits(L, 2);
    const char *letters = digits < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
    digits = digits < 0 ? -digits : digits;
    size_t size = digits > DIGITS_MAX ? DIGITS_MAX : (size_t)digits;
    char text[DIGITS_MAX];
    for (size_t i = size; i > 0; i--) {
        text[i - 1] = letters[bits % 16];
        bits /= 16;
    }
    lua_pushlstring(L, text, size);
    return 1;
}

void lib_bit_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"tobit", bit_tobit}, {"bnot", bit_bnot},     {"band", bit_band},     {"bor", bit_bor},
        {"bxor", bit_bxor},   {"lshift", bit_lshift}, {"rshift", bit_rshift}, {"arshift", bit_arshift},
        {"rol", bit_rol},     {"ror", bit_ror},       {"bswap", bit_bswap},   {"tohex", bit_tohex},
        {NULL, NULL},
    };
    lua_createtable(L, 0, 12);
    luaL_register(L, NULL, FUNCTIONS);
    lua_setfield(L, -2, "bit");
}
