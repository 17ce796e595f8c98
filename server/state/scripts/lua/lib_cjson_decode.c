/* lib_cjson_decode.c: cjson.decode(): JSON as values; null is cjson.null.
 *
 * The text ends with a zero byte, as all strings of Lua do: no look ahead can go beyond it.
 */
#include "lib_cjson.h"
#include "script_scratch.h"
#include "script_steps.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Their names are in error messages. */
enum token_type {
    TOKEN_OBJECT_BEGIN,
    TOKEN_OBJECT_END,
    TOKEN_ARRAY_BEGIN,
    TOKEN_ARRAY_END,
    TOKEN_STRING,
    TOKEN_NUMBER,
    TOKEN_BOOLEAN,
    TOKEN_NULL,
    TOKEN_COLON,
    TOKEN_COMMA,
    TOKEN_END,
    TOKEN_ERROR,
};

struct token {
    enum token_type type;
    const char *start;
    const char *error; /* TOKEN_ERROR */
    double number;     /* TOKEN_NUMBER, and 0 or 1 of TOKEN_BOOLEAN */
    const char *text;  /* TOKEN_STRING; until the next token */
    size_t size;
};

struct input {
    lua_State *L;
    const struct lib_cjson_settings *settings;
    const char *text;
    const char *at;
    int depth;
    struct token token; /* the present one */
};

static void set_error(struct input *in, const char *error)
{
    in->token.type = TOKEN_ERROR;
    in->token.start = in->at;
    in->token.error = error;
}

/* ---- strings ---- */

/* Four hexadecimal digits; -1: they are none. */
static int read_code_unit(const char *digits)
{
    int unit = 0;
    for (int i = 0; i < 4; i++) {
        int digit = (unsigned char)digits[i];
        if (!isxdigit(digit)) {
            return -1;
        }
        unit = unit * 16 + (isdigit(digit) ? digit - '0' : tolower(digit) - 'a' + 10);
    }
    return unit;
}

/* \uXXXX, or two of them; at the backslash. -1: it is no character. */
static int read_code_point(struct input *in)
{
    enum { HIGH = 0xd800, LOW = 0xdc00, MASK = 0xfc00, FIRST_BEHIND = 0x10000 };
    int unit = read_code_unit(in->at + 2);
    if (unit < 0 || (unit & MASK) == LOW) {
        return -1;
    }
    if ((unit & MASK) != HIGH) {
        in->at += 6;
        return unit;
    }
    if (in->at[6] != '\\' || in->at[7] != 'u') {
        return -1;
    }
    int low = read_code_unit(in->at + 8);
    if (low < 0 || (low & MASK) != LOW) {
        return -1;
    }
    in->at += 12;
    return ((unit & ~MASK) << 10 | (low & ~MASK)) + FIRST_BEHIND;
}

static void add_utf8(struct input *in, int code_point)
{
    char bytes[4];
    size_t size = code_point < 0x80 ? 1 : code_point < 0x800 ? 2 : code_point < 0x10000 ? 3 : 4;
    for (size_t i = size - 1; i > 0; i--) {
        bytes[i] = (char)(0x80 | (code_point & 0x3f));
        code_point >>= 6;
    }
    static const int HEADS[] = {0, 0xc0, 0xe0, 0xf0};
    bytes[0] = (char)(HEADS[size - 1] | code_point);
    script_scratch_append(in->L, bytes, size);
}

/* At a backslash. False: what follows is not known. */
static bool read_escape(struct input *in)
{
    static const char ESCAPES[] = "\"\"\\\\//b\bt\tn\nf\fr\r";
    if (in->at[1] == 'u') {
        int code_point = read_code_point(in);
        if (code_point < 0) {
            set_error(in, "invalid unicode escape code");
            return false;
        }
        add_utf8(in, code_point);
        return true;
    }
    for (size_t i = 0; ESCAPES[i] != '\0'; i += 2) {
        if (in->at[1] == ESCAPES[i]) {
            script_scratch_append(in->L, &ESCAPES[i + 1], 1);
            in->at += 2;
            return true;
        }
    }
    set_error(in, "invalid escape code");
    return false;
}

/* Behind the quote. A string without escapes is taken from where it stands. */
static void read_string(struct input *in)
{
    const char *start = in->at;
    struct byte_buffer *text = NULL;
    for (;;) {
        in->at += strcspn(in->at, "\"\\");
        if (*in->at == '\0') {
            set_error(in, "unexpected end of string");
            return;
        }
        if (*in->at == '"' && text == NULL) {
            break;
        }
        if (text == NULL) {
            text = script_scratch_begin(in->L);
        }
        script_scratch_append(in->L, start, (size_t)(in->at - start));
        if (*in->at == '"') {
            break;
        }
        if (!read_escape(in)) {
            return;
        }
        start = in->at;
    }
    in->token.type = TOKEN_STRING;
    in->token.text = text == NULL ? start : (const char *)byte_buffer_front(text);
    in->token.size = text == NULL ? (size_t)(in->at - start) : byte_buffer_size(text);
    in->at++;
}

/* ---- other tokens ---- */

/* What strtod() reads, but JSON does not have. */
static bool is_lax_number(const char *text)
{
    if (*text == '+') {
        return true;
    }
    text += *text == '-';
    if (*text == '0') {
        return tolower((unsigned char)text[1]) == 'x' || isdigit((unsigned char)text[1]);
    }
    return *text > '9' && (strncasecmp(text, "inf", 3) == 0 || strncasecmp(text, "nan", 3) == 0);
}

static void read_number(struct input *in)
{
    char *end;
    in->token.type = TOKEN_NUMBER;
    in->token.number = strtod(in->at, &end);
    if (end == in->at) {
        set_error(in, "invalid number");
    }
    in->at = end;
}

static bool read_word(struct input *in, const char *word, enum token_type type)
{
    size_t size = strlen(word);
    if (strncmp(in->at, word, size) != 0) {
        return false;
    }
    in->at += size;
    in->token.type = type;
    in->token.number = word[0] == 't';
    return true;
}

static void read_token(struct input *in)
{
    static const char SIGNS[] = "{}[]:,";
    static const enum token_type SIGN_TYPES[] = {TOKEN_OBJECT_BEGIN, TOKEN_OBJECT_END, TOKEN_ARRAY_BEGIN,
                                                 TOKEN_ARRAY_END,    TOKEN_COLON,      TOKEN_COMMA};
    in->at += strspn(in->at, " \t\n\r");
    in->token.start = in->at;
    char first = *in->at;
    const char *sign = first == '\0' ? NULL : strchr(SIGNS, first);
    if (first == '\0') {
        in->token.type = TOKEN_END;
    } else if (sign != NULL) {
        in->at++;
        in->token.type = SIGN_TYPES[sign - SIGNS];
    } else if (first == '"') {
        in->at++;
        read_string(in);
    } else if (first == '-' || isdigit((unsigned char)first)) {
        if (!in->settings->decode_lax_numbers && is_lax_number(in->at)) {
            set_error(in, "invalid number");
        } else {
            read_number(in);
        }
    } else if (!read_word(in, "true", TOKEN_BOOLEAN) && !read_word(in, "false", TOKEN_BOOLEAN) &&
               !read_word(in, "null", TOKEN_NULL)) {
        if (in->settings->decode_lax_numbers && strchr("+iInN", first) != NULL && is_lax_number(in->at)) {
            read_number(in);
        } else {
            set_error(in, "invalid token");
        }
    }
}

/* ---- values ---- */

static void refuse(struct input *in, const char *expected)
{
    static const char *const NAMES[] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
                                        "T_STRING",    "T_NUMBER",  "T_BOOLEAN",   "T_NULL",
                                        "T_COLON",     "T_COMMA",   "T_END"};
    const struct token *token = &in->token;
    luaL_error(in->L, "Expected %s but found %s at character %d", expected,
               token->type == TOKEN_ERROR ? token->error : NAMES[token->type],
               (int)(token->start - in->text) + 1);
}

static void push_value(struct input *in);

static void descend(struct input *in, int stack_slots)
{
    in->depth++;
    if (in->depth > in->settings->decode_depth_max || lua_checkstack(in->L, stack_slots) == 0) {
        luaL_error(in->L, "Found too many nested data structures (%d) at character %d", in->depth,
                   (int)(in->at - in->text));
    }
}

static void push_object(struct input *in)
{
    descend(in, 3);
    lua_newtable(in->L);
    read_token(in);
    bool more = in->token.type != TOKEN_OBJECT_END;
    while (more) {
        if (in->token.type != TOKEN_STRING) {
            refuse(in, "object key string");
        }
        lua_pushlstring(in->L, in->token.text, in->token.size);
        read_token(in);
        if (in->token.type != TOKEN_COLON) {
            refuse(in, "colon");
        }
        read_token(in);
        push_value(in);
        lua_rawset(in->L, -3);
        read_token(in);
        more = in->token.type == TOKEN_COMMA;
        if (more) {
            read_token(in);
        } else if (in->token.type != TOKEN_OBJECT_END) {
            refuse(in, "comma or object end");
        }
    }
    in->depth--;
}

static void push_array(struct input *in)
{
    descend(in, 2);
    lua_newtable(in->L);
    read_token(in);
    bool more = in->token.type != TOKEN_ARRAY_END;
    for (int i = 1; more; i++) {
        push_value(in);
        lua_rawseti(in->L, -2, i);
        read_token(in);
        more = in->token.type == TOKEN_COMMA;
        if (more) {
            read_token(in);
        } else if (in->token.type != TOKEN_ARRAY_END) {
            refuse(in, "comma or array end");
        }
    }
    in->depth--;
}

/* The value that begins with the present token. */
static void push_value(struct input *in)
{
    lua_State *L = in->L;
    script_steps_spend(L, 1);
    switch (in->token.type) {
    case TOKEN_STRING:
        lua_pushlstring(L, in->token.text, in->token.size);
        break;
    case TOKEN_NUMBER:
        lua_pushnumber(L, in->token.number);
        break;
    case TOKEN_BOOLEAN:
        lua_pushboolean(L, in->token.number != 0);
        break;
    case TOKEN_NULL:
        lua_pushlightuserdata(L, NULL);
        break;
    case TOKEN_OBJECT_BEGIN:
        push_object(in);
        break;
    case TOKEN_ARRAY_BEGIN:
        push_array(in);
        break;
    case TOKEN_OBJECT_END:
    case TOKEN_ARRAY_END:
    case TOKEN_COLON:
    case TOKEN_COMMA:
    case TOKEN_END:
    case TOKEN_ERROR:
        refuse(in, "value");
    }
}

int lib_cjson_decode(lua_State *L)
{
    luaL_argcheck(L, lua_gettop(L) == 1, 1, "expected 1 argument");
    size_t size;
    const char *text = luaL_checklstring(L, 1, &size);
    if (size >= 2 && (text[0] == '\0' || text[1] == '\0')) {
        return luaL_error(L, "JSON parser does not support UTF-16 or UTF-32");
    }
    struct input in = {.L = L, .settings = lua_touserdata(L, lua_upvalueindex(1)), .text = text, .at = text};
    read_token(&in);
    push_value(&in);
    read_token(&in);
    if (in.token.type != TOKEN_END) {
        refuse(&in, "the end");
    }
    return 1;
}
