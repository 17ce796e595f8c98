/* lib_cjson.h: what the files of cjson share: its settings. */
#ifndef LIB_CJSON_H
#define LIB_CJSON_H

#include <lua5.1/lua.h>
#include <stdbool.h>

enum lib_cjson_invalid { LIB_CJSON_REFUSED, LIB_CJSON_AS_IT_IS, LIB_CJSON_AS_NULL };

struct lib_cjson_settings {
    bool sparse_is_object; /* an array with too many holes; else it is an error */
    int sparse_ratio;      /* holes are too many when the last index is above ratio * elements; 0: never */
    int sparse_safe;       /* but not up to this index */
    int encode_depth_max, decode_depth_max;
    int digits;                        /* of a number */
    enum lib_cjson_invalid encode_nan; /* infinity and NaN */
    bool decode_lax_numbers;           /* also infinity, NaN, hexadecimal ones, ... */
    bool keeps_buffer;                 /* has no meaning here */
};

/* cjson.encode() and cjson.decode(). Upvalue 1: the settings. */
int lib_cjson_encode(lua_State *L);
int lib_cjson_decode(lua_State *L);

#endif
