/* open_string.c: see open_string.h. */
#include "open_string.h"

#include <stdlib.h>

#include "allocate.h"
#include "command_text.h"
#include "item_limits.h"
#include "large_replies.h"
#include "minimum.h"
#include "request_memory.h"

enum { TEST_WHOLE_BYTES_MAX = 24 }; /* integers stay whole */
/* Other types use a few scattered bits at a time. Eight of their pieces fill a page. */
enum { OTHER_WHOLE_BYTES_MAX = 1800, OTHER_PIECE_BYTES = 464 };

static uint64_t whole_bytes_max(const struct map *map)
{
    return !command_may_be_large(map) ? MAP_VALUE_BYTES_MAX
           : map_node_bytes(map) != 0 ? TEST_WHOLE_BYTES_MAX
                                      : STRING_WHOLE_BYTES_MAX;
}

void open_string_begin_found(struct open_string *open, struct command_context *context,
                             const struct argument *key, const struct map_value *value)
{
    open->context = context;
    open->key = key;
    open->copy = NULL;
    open->type = MAP_VALUE_STRING;
    open->expiry_ms = value == NULL ? 0 : value->expiry_ms;
    if (value != NULL && value->has_nodes) {
        key_make_home(context, &open->home);
        open->text = pieces_read_root(&open->home, value->bytes);
    } else {
        open->text = pieces_of_bytes(value == NULL ? (struct argument){0}
                                                   : (struct argument){value->bytes, value->size});
    }
}

bool open_string_begin(struct open_string *open, struct command_context *context, const struct argument *key)
{
    struct map_value value;
    const bool exists = key_find_any_string(context, key, &value);
    open_string_begin_found(open, context, key, exists ? &value : NULL);
    return exists;
}

bool open_string_may_grow(const struct open_string *open, uint64_t size, bool is_bit)
{
    struct command_context *context = open->context;
    const bool is_large = open->text.home != NULL;
    const int bytes_max =
        is_large || command_may_be_large(context->map) ? PIECES_BYTES_MAX : MAP_VALUE_BYTES_MAX;
    if (size <= (uint64_t)bytes_max) {
        return true;
    }
    context->write.met_limit = size <= PIECES_BYTES_MAX;
    context->refusal = is_bit ? NULL : context->refusal; /* the offset counts before the type */
    reply_error_format(context->reply, is_bit ? ERROR_VALUE_TOO_LONG : ERROR_GROWS_TOO_LONG, (size_t)size,
                       bytes_max);
    return false;
}

static void cut_into_pieces(struct open_string *open, struct pieces from)
{
    key_make_home(open->context, &open->home);
    open->text = pieces_create(&open->home);
    if (open->type != MAP_VALUE_STRING) {
        open->text.has_list = true;
        open->text.piece_bytes = min_u64(open->text.piece_bytes, OTHER_PIECE_BYTES);
    }
    pieces_copy(&open->text, &from);
}

bool open_string_prepare(struct open_string *open, uint64_t size)
{
    struct pieces *text = &open->text;
    size = max_u64(size, text->size);
    if (open->context->refusal != NULL) {
        return false;
    }
    uint8_t *earlier_copy = open->copy;
    open->copy = NULL;
    if (text->home == NULL && (size > whole_bytes_max(open->context->map) ||
                               (open->type != MAP_VALUE_STRING && size > OTHER_WHOLE_BYTES_MAX))) {
        cut_into_pieces(open, *text);
    } else if (text->home == NULL) {
        text->bytes = open->copy =
            key_copy_value(&(struct map_value){.bytes = text->bytes, .size = text->size}, size);
    }
    free(earlier_copy);
    text->size = size;
    return true;
}

void open_string_write(struct open_string *open, uint64_t at, struct argument bytes)
{
    if (open->text.home != NULL) {
        pieces_write(&open->text, at, bytes);
    } else if (bytes.size > 0) {
        memcpy(open->copy + at, bytes.bytes, bytes.size);
    }
}

void open_string_set_bits(struct open_string *open, const uint64_t *bits, size_t count)
{
    if (open->text.home != NULL) {
        pieces_set_bits(&open->text, bits, count);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        open->copy[bits[i] / 8] |= (uint8_t)(1 << bits[i] % 8);
    }
}

void open_string_discard(struct open_string *open)
{
    free(open->copy);
    open->copy = NULL;
}

static inline struct map_value make_record(struct open_string *open, uint8_t root[PIECES_ROOT_BYTES])
{
    struct map_value value = {
        .type = open->type, .expiry_ms = open->expiry_ms, .bytes = open->text.bytes, .size = open->text.size};
    if (open->text.home != NULL) {
        pieces_write_root(&open->text, root);
        value.has_nodes = true;
        value.bytes = root;
        value.size = PIECES_ROOT_BYTES;
    }
    return value;
}

bool open_string_save(struct open_string *open, const char *event)
{
    uint8_t root[PIECES_ROOT_BYTES];
    const bool is_stored = key_store_value(open->context, open->key, make_record(open, root));
    if (is_stored && event != NULL) {
        key_event(open->context, KEY_EVENTS_STRING, event, open->key);
    }
    open_string_discard(open);
    return is_stored;
}

/* WATCH sees a new key all the same. The map knows only a key's last put, so hiding this one would also hide
 * that the key was set and removed before. */
void open_string_save_padding(struct open_string *open)
{
    struct command_context *context = open->context;
    struct map_value old;
    const bool has_record =
        map_look(context->map, context->database, open->key->bytes, open->key->size, &old);
    if (context->refusal != NULL || (has_record && !key_is_visible(context, &old))) {
        (void)open_string_save(open, NULL); /* the expiry of the old key is a change */
        return;
    }
    uint8_t root[PIECES_ROOT_BYTES];
    struct map_value value = make_record(open, root);
    value.version = has_record ? old.version : context->write.version;
    if (!has_record) {
        key_tell_renewal(context, open->key);
    }
    key_store_quietly(context, open->key, &value);
    key_tell_change(context, (struct key_change){KEY_STORED, context->database, open->key, .is_quiet = true});
    open_string_discard(open);
}

/* ---- all of a string ---- */

static bool store_in_pieces(struct command_context *context, const char *event, const struct argument *key,
                            const struct argument *value, uint64_t expiry_ms)
{
    const struct command_upload *upload = context->write.upload;
    const bool is_uploaded = upload != NULL && upload->argument == value;
    struct open_string open;
    open_string_begin_found(&open, context, key, is_uploaded ? &upload->value : NULL);
    open.expiry_ms = expiry_ms;
    if (!is_uploaded && request_memory_has(context, value->size)) {
        cut_into_pieces(&open, pieces_of_bytes(*value));
    }
    return open_string_save(&open, event);
}

bool string_store(struct command_context *context, const char *event, const struct argument *key,
                  const struct argument *value, uint64_t expiry_ms)
{
    const struct command_upload *upload = context->write.upload;
    if ((upload != NULL && upload->argument == value) ||
        (value->size > TEST_WHOLE_BYTES_MAX && value->size > whole_bytes_max(context->map))) {
        return store_in_pieces(context, event, key, value, expiry_ms);
    }
    return event == NULL ? key_store(context, key, value->bytes, value->size, expiry_ms)
                         : key_store_as(context, event, key, value->bytes, value->size, expiry_ms);
}

bool string_store_as_type(struct command_context *context, const struct argument *key,
                          enum map_value_type type, struct argument bytes, uint64_t expiry_ms)
{
    struct open_string open;
    open_string_begin_found(&open, context, key, NULL);
    open.type = type;
    open.expiry_ms = expiry_ms;
    if (!request_memory_has(context, bytes.size) || !open_string_prepare(&open, bytes.size)) {
        return false;
    }
    open_string_write(&open, 0, bytes);
    return open_string_save(&open, NULL);
}

bool string_reply(struct command_context *context, const struct map_value *value)
{
    if (!value->has_nodes) {
        reply_bulk(context->reply, value->bytes, value->size);
        return true;
    }
    struct open_string open;
    open_string_begin_found(&open, context, NULL, value);
    return large_reply_maybe_defer(context, &open.text) ||
           large_reply_range(context, &open.text, 0, open.text.size);
}

void string_copy(struct command_context *context, const struct map_value *value, uint8_t database,
                 const struct argument *to)
{
    struct open_string source, copy;
    const uint8_t own_database = context->database;
    open_string_begin_found(&source, context, NULL, value);
    if (request_memory_has(context, source.text.stored_bytes)) {
        context->database = database;
        open_string_begin_found(&copy, context, to, NULL);
        copy.type = value->type;
        copy.expiry_ms = source.expiry_ms;
        cut_into_pieces(&copy, source.text);
        (void)open_string_save(&copy, NULL);
        context->database = own_database;
    }
}

struct argument string_join(struct command_context *context, const struct map_value *value,
                            struct byte_buffer *room)
{
    struct open_string open;
    open_string_begin_found(&open, context, NULL, value);
    return pieces_join(&open.text, room);
}
