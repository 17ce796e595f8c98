/* script_strings.c: see script_strings.h. */
#include "script_strings.h"

#include "storage_hash.h"

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum {
    SAMPLED_BYTES_MIN = 32, /* Lua hashes shorter ones whole */
    KEY_BYTES_MAX = 256,
    WHITES = 3, /* the collector's two marks for "not reached": this round's, and the last one's */
};

/* The beginnings of three private structures of Lua 5.1.5, which is the last release of 5.1. */
struct stored_string {
    struct stored_string *next; /* in its bucket */
    uint8_t type, marks, keyword;
    uint32_t hash;
    size_t size;
    char bytes[];
};

struct shared {
    struct stored_string **buckets;
    uint32_t strings_count;
    int buckets_count; /* a power of two */
    lua_Alloc allocate;
    void *allocator;
    uint8_t white;
};

struct coroutine {
    void *next;
    uint8_t type, marks, status;
    void *top, *base;
    struct shared *shared;
};

struct stored_string *keep_by_lua(lua_State *L, const char *bytes,
                                  size_t size) __asm__("__real_luaS_newlstr");
struct stored_string *script_strings_keep(lua_State *L, const char *bytes,
                                          size_t size) __asm__("__wrap_luaS_newlstr");
void *resize_block(lua_State *L, void *block, size_t old_bytes, size_t new_bytes) __asm__("luaM_realloc_");
void resize_buckets(lua_State *L, int count) __asm__("luaS_resize");

static struct shared *shared_of(lua_State *L)
{
    return ((struct coroutine *)L)->shared;
}

/* What may be a table's key gets the hash that it has in Redis, so pairs() and cjson give Redis' order. That
 * hash is slow, though. */
static uint32_t hash_whole(const char *bytes, size_t size)
{
    if (size > KEY_BYTES_MAX) {
        return (uint32_t)storage_hash_chain(0, bytes, size);
    }
    uint32_t hash = (uint32_t)size;
    for (size_t left = size; left > 0; left--) {
        hash ^= hash * 32 + hash / 4 + (uint8_t)bytes[left - 1];
    }
    return hash;
}

static struct stored_string **find_bucket(const struct shared *shared, uint32_t hash)
{
    return &shared->buckets[hash & (uint32_t)(shared->buckets_count - 1)];
}

/* Raises an error if there is no memory. */
static struct stored_string *add(lua_State *L, const char *bytes, size_t size, uint32_t hash)
{
    struct shared *shared = shared_of(L);
    struct stored_string *string = resize_block(L, NULL, 0, sizeof *string + size + 1);
    struct stored_string **bucket = find_bucket(shared, hash);
    *string = (struct stored_string){
        .next = *bucket, .type = LUA_TSTRING, .marks = shared->white & WHITES, .hash = hash, .size = size};
    memcpy(string->bytes, bytes, size);
    string->bytes[size] = '\0';
    *bucket = string;
    if (++shared->strings_count > (uint32_t)shared->buckets_count) {
        resize_buckets(L, shared->buckets_count * 2);
    }
    return string;
}

__attribute__((used)) struct stored_string *script_strings_keep(lua_State *L, const char *bytes, size_t size)
{
    if (size < SAMPLED_BYTES_MIN) {
        return keep_by_lua(L, bytes, size);
    }
    const struct shared *shared = shared_of(L);
    const uint32_t hash = hash_whole(bytes, size);
    for (struct stored_string *string = *find_bucket(shared, hash); string != NULL; string = string->next) {
        if (string->hash == hash && string->size == size && memcmp(string->bytes, bytes, size) == 0) {
            const bool is_garbage = (string->marks & WHITES & ~shared->white) != 0;
            string->marks ^= is_garbage ? WHITES : 0; /* it is in use again, before the sweep has freed it */
            return string;
        }
    }
    return add(L, bytes, size, hash);
}

void script_strings_check(lua_State *L)
{
    static const char TEXT[] = "a short one";
    const struct shared *shared = shared_of(L);
    void *allocator;
    assert(shared->allocate == lua_getallocf(L, &allocator) && shared->allocator == allocator);
    const struct stored_string *string = keep_by_lua(L, TEXT, strlen(TEXT));
    assert(string->type == LUA_TSTRING && string->marks == (shared->white & WHITES));
    assert(string->size == strlen(TEXT) && strcmp(string->bytes, TEXT) == 0);
    assert(string->hash == hash_whole(TEXT, strlen(TEXT)));
    assert(*find_bucket(shared, string->hash) == string);
}
