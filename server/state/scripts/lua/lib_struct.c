/* lib_struct.c: struct.pack(), unpack() and size(): numbers and strings as the bytes of C structures.
 *
 * A format is a row of options:
 *
 *   > < ![n]           big endian, little endian (as it begins), alignment to at most n bytes (without it: 1)
 *   b B h H l L T      integers of 1, 2, 8 and 8 bytes; capital letters are unsigned, as is T
 *   i[n] I[n]          integers of n bytes, at most 32; 4 without n
 *   f d                float and double
 *   s                  a string and a zero byte
 *   c[n]               n bytes of a string, 1 without n; c0 packs all of it, and unpacks as many as the
 *                      number before it says
 *   x                  a zero byte
 *   blank              nothing
 */
#include "script_libraries.h"
#include "script_scratch.h"
#include "script_steps.h"

#include <ctype.h>
#include <limits.h>
#include <string.h>

enum { INTEGER_BYTES_MAX = 32, ALIGNMENT_MAX = 8 };

struct format {
    lua_State *L;
    const char *at;
    bool is_big_endian;
    size_t alignment;
    size_t position; /* in the bytes, from 0 */
};

struct field {
    char option;
    size_t size;    /* 0: an option that has none, or c0 and s */
    size_t padding; /* in front of it */
};

static struct format begin(lua_State *L)
{
    return (struct format){.L = L, .at = luaL_checkstring(L, 1), .alignment = 1};
}

/* The number that follows an option. */
static int read_count(struct format *format, int otherwise)
{
    if (!isdigit((unsigned char)*format->at)) {
        return otherwise;
    }
    int64_t count = 0;
    for (; isdigit((unsigned char)*format->at); format->at++) {
        count = count * 10 + (*format->at - '0');
        if (count > INT_MAX) {
            return luaL_error(format->L, "integral size overflow");
        }
    }
    return (int)count;
}

static size_t read_size(struct format *format, char option)
{
    int size;
    switch (option) {
    case 'b':
    case 'B':
    case 'x':
        return 1;
    case 'h':
    case 'H':
        return sizeof(short);
    case 'l':
    case 'L':
    case 'T':
        return sizeof(long);
    case 'f':
        return sizeof(float);
    case 'd':
        return sizeof(double);
    case 'c':
        return (size_t)read_count(format, 1);
    case 'i':
    case 'I':
        size = read_count(format, sizeof(int));
        if (size > INTEGER_BYTES_MAX) {
            luaL_error(format->L, "integral size %d is larger than limit of %d", size, INTEGER_BYTES_MAX);
        }
        return (size_t)size;
    default:
        return 0;
    }
}

static size_t find_padding(const struct format *format, char option, size_t size)
{
    if (size == 0 || option == 'c') {
        return 0;
    }
    size_t alignment = size < format->alignment ? size : format->alignment;
    return (alignment - (format->position & (alignment - 1))) & (alignment - 1);
}

/* False: the format has ended. */
static bool next_field(struct format *format, struct field *field)
{
    if (*format->at == '\0') {
        return false;
    }
    script_steps_spend(format->L, 1);
    field->option = *format->at++;
    field->size = read_size(format, field->option);
    field->padding = find_padding(format, field->option, field->size);
    return true;
}

/* An option that stands for no bytes. */
static void apply_option(struct format *format, char option)
{
    if (option == '>' || option == '<') {
        format->is_big_endian = option == '>';
    } else if (option == '!') {
        int alignment = read_count(format, ALIGNMENT_MAX);
        if (alignment <= 0 || (alignment & (alignment - 1)) != 0) {
            luaL_error(format->L, "alignment %d is not a power of 2", alignment);
        }
        format->alignment = (size_t)alignment;
    } else if (option != ' ') {
        luaL_argerror(format->L, 1, lua_pushfstring(format->L, "invalid format option '%c'", option));
    }
}

static bool is_integer(char option)
{
    return strchr("bBhHlLTiI", option) != NULL;
}

/* To the order of the format, or back from it. */
static void turn(const struct format *format, uint8_t *bytes, size_t size)
{
    for (size_t i = 0; format->is_big_endian && i < size / 2; i++) {
        uint8_t byte = bytes[i];
        bytes[i] = bytes[size - 1 - i];
        bytes[size - 1 - i] = byte;
    }
}

/* ---- pack ---- */

/* What does not fit becomes what processors make of it. */
static uint64_t integer_of(lua_Number number)
{
    if (!(number >= -0x1p63)) {
        return (uint64_t)INT64_MIN;
    }
    if (number < 0) {
        return (uint64_t)(int64_t)number;
    }
    return number < 0x1p64 ? (uint64_t)number : 0;
}

static void pack_number(const struct format *format, const struct field *field, int argument)
{
    lua_Number number = luaL_checknumber(format->L, argument);
    uint8_t bytes[INTEGER_BYTES_MAX] = {0};
    if (field->option == 'f') {
        float value = (float)number;
        memcpy(bytes, &value, sizeof value);
    } else if (field->option == 'd') {
        memcpy(bytes, &number, sizeof number);
    } else {
        uint64_t value = integer_of(number);
        memcpy(bytes, &value, sizeof value);
    }
    turn(format, bytes, field->size);
    script_scratch_append(format->L, bytes, field->size);
}

/* Returns how many bytes it took. */
static size_t pack_string(const struct format *format, const struct field *field, int argument)
{
    size_t size;
    const char *text = luaL_checklstring(format->L, argument, &size);
    size_t wanted = field->size == 0 ? size : field->size;
    luaL_argcheck(format->L, size >= wanted, argument + 1, "string too short");
    script_scratch_append(format->L, text, wanted);
    if (field->option == 's') {
        script_scratch_append(format->L, "", 1);
        wanted++;
    }
    return wanted;
}

static int struct_pack(lua_State *L)
{
    static const uint8_t ZEROS[INTEGER_BYTES_MAX];
    struct format format = begin(L);
    struct field field;
    int argument = 2;
    script_scratch_begin(L);
    while (next_field(&format, &field)) {
        script_scratch_append(L, ZEROS, field.padding);
        format.position += field.padding + field.size;
        if (is_integer(field.option) || field.option == 'f' || field.option == 'd') {
            pack_number(&format, &field, argument++);
        } else if (field.option == 'c' || field.option == 's') {
            format.position += pack_string(&format, &field, argument++) - field.size;
        } else if (field.option == 'x') {
            script_scratch_append(L, ZEROS, 1);
        } else {
            apply_option(&format, field.option);
        }
    }
    script_scratch_push(L);
    return 1;
}

/* ---- unpack ---- */

struct data {
    const char *bytes;
    size_t size;
};

static void check_room(const struct format *format, const struct data *data, size_t size)
{
    luaL_argcheck(format->L, size <= data->size && format->position <= data->size - size, 2,
                  "data string too short");
}

static lua_Number read_integer(const uint8_t *bytes, const struct field *field)
{
    uint64_t value = 0;
    size_t size = field->size < sizeof value ? field->size : sizeof value;
    memcpy(&value, bytes, size);
    if (size == 0 || !islower((unsigned char)field->option)) {
        return (lua_Number)value;
    }
    uint64_t sign = UINT64_C(1) << (8 * size - 1);
    return (lua_Number)(int64_t)((value ^ sign) - sign);
}

static void unpack_number(const struct format *format, const struct data *data, const struct field *field)
{
    uint8_t bytes[INTEGER_BYTES_MAX] = {0};
    memcpy(bytes, data->bytes + format->position, field->size);
    turn(format, bytes, field->size);
    lua_Number number;
    if (field->option == 'f') {
        float value;
        memcpy(&value, bytes, sizeof value);
        number = (lua_Number)value;
    } else if (field->option == 'd') {
        memcpy(&number, bytes, sizeof number);
    } else {
        number = read_integer(bytes, field);
    }
    lua_pushnumber(format->L, number);
}

/* c and s. Returns how many bytes it took. */
static size_t unpack_string(const struct format *format, const struct data *data, const struct field *field,
                            int *results)
{
    lua_State *L = format->L;
    const char *start = data->bytes + format->position;
    size_t size = field->size;
    if (field->option == 's') {
        const char *end = memchr(start, '\0', data->size - format->position);
        if (end == NULL) {
            return (size_t)luaL_error(L, "unfinished string in data");
        }
        size = (size_t)(end - start);
    } else if (size == 0) {
        if (*results == 0 || lua_isnumber(L, -1) == 0) {
            luaL_error(L, "format 'c0' needs a previous size");
        }
        size = integer_of(lua_tonumber(L, -1));
        lua_pop(L, 1);
        (*results)--;
        check_room(format, data, size);
    }
    lua_pushlstring(L, start, size);
    (*results)++;
    return size + (field->option == 's');
}

static int struct_unpack(lua_State *L)
{
    struct format format = begin(L);
    struct data data;
    struct field field;
    data.bytes = luaL_checklstring(L, 2, &data.size);
    lua_Integer start = luaL_optinteger(L, 3, 1);
    luaL_argcheck(L, start != 0, 3, "offset must be 1 or greater");
    format.position = (size_t)start - 1;
    int results = 0;
    while (next_field(&format, &field)) {
        format.position += field.padding;
        check_room(&format, &data, field.size);
        luaL_checkstack(L, 2, "too many results");
        if (is_integer(field.option) || field.option == 'f' || field.option == 'd') {
            unpack_number(&format, &data, &field);
            results++;
        } else if (field.option == 'c' || field.option == 's') {
            field.size = unpack_string(&format, &data, &field, &results);
        } else if (field.option != 'x') {
            apply_option(&format, field.option);
        }
        format.position += field.size;
    }
    lua_pushinteger(L, (lua_Integer)format.position + 1);
    return results + 1;
}

/* ---- size ---- */

static int struct_size(lua_State *L)
{
    struct format format = begin(L);
    struct field field;
    while (next_field(&format, &field)) {
        if (field.option == 's') {
            luaL_argerror(L, 1, "option 's' has no fixed size");
        } else if (field.option == 'c' && field.size == 0) {
            luaL_argerror(L, 1, "option 'c0' has no fixed size");
        } else if (!isalnum((unsigned char)field.option)) {
            apply_option(&format, field.option);
        }
        format.position += field.padding + field.size;
    }
    lua_pushinteger(L, (lua_Integer)format.position);
    return 1;
}

void lib_struct_open(lua_State *L)
{
    static const luaL_Reg FUNCTIONS[] = {
        {"pack", struct_pack},
        {"unpack", struct_unpack},
        {"size", struct_size},
        {NULL, NULL},
    };
    lua_createtable(L, 0, 3);
    luaL_register(L, NULL, FUNCTIONS);
    lua_setfield(L, -2, "struct");
}
