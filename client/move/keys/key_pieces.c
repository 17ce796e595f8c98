/* key_pieces.c: see key_pieces.h. */
#include "key_pieces.h"

#include "double_text.h"
#include "dump_payload.h"
#include "key_tokens.h"
#include "left_out.h"
#include "minimum.h"

enum { PIECE_WORDS = 10000, PIECE_BYTES = 256 << 10 };

static void end_piece(const struct key_pieces *pieces)
{
    if (pieces->steps->words.count > 0) {
        steps_add_words(pieces->steps, pieces->key->database);
    }
}

static void add_id(struct words *words, struct stream_id id)
{
    words_add(words, stream_id_write(id, (char[STREAM_ID_TEXT_BYTES_MAX]){0}));
}

/* ---- streams ---- */

static void add_head(const struct key_pieces *pieces, const struct stream_head *head)
{
    const struct moved_key *key = pieces->key;
    struct words *words = &pieces->steps->words;
    if (!pieces->exists) {
        steps_add(pieces->steps, key->database, "XGROUP CREATE %p kvcli 0 MKSTREAM", &key->name);
        steps_add(pieces->steps, key->database, "XGROUP DESTROY %p kvcli", &key->name);
    }
    words_format(words, "XSETID %p", &key->name);
    add_id(words, stream_id_higher(head->last_id, head->deleted_id));
    words_format(words, "ENTRIESADDED %lu MAXDELETEDID", head->added_count);
    add_id(words, head->deleted_id);
    end_piece(pieces);
}

static void add_pending(const struct key_pieces *pieces, const struct rdb_stream_parts *parts,
                        struct argument owner)
{
    struct words *words = &pieces->steps->words;
    words_format(words, "XCLAIM %p %p %p 0", &pieces->key->name, &parts->group.name, &owner);
    add_id(words, parts->pending.id);
    words_format(words, "TIME %lu RETRYCOUNT %lu FORCE JUSTID", parts->pending.delivered_ms,
                 parts->pending.deliveries_count);
    if (pieces->steps->keeps_references) {
        words_format(words, "KEEPREF");
    }
}

static void add_stream_part(struct key_pieces *pieces, const struct rdb_element *element)
{
    const enum rdb_stream_part part = element->part;
    const struct rdb_stream_parts *parts = element->stream;
    const struct argument *name = &pieces->key->name;
    struct words *words = &pieces->steps->words;
    struct argument fields = parts->entry.fields;
    if (!pieces->exists) {
        key_tokens_begin(pieces->steps, pieces->key, &element->tokens);
    }
    if (part != RDB_STREAM_ENTRY && !pieces->has_head) {
        add_head(pieces, &parts->head);
        pieces->has_head = true;
    }
    switch (part) {
    case RDB_STREAM_ENTRY:
        words_format(words, "XADD %p", name);
        add_id(words, parts->entry.id);
        for (struct item field; stream_next_field(&fields, &field);) {
            words_format(words, "%p %p", &field.a, &field.b);
        }
        break;
    case RDB_STREAM_GROUP:
        words_format(words, "XGROUP CREATE %p %p", name, &parts->group.name);
        add_id(words, parts->group.last_id);
        if (parts->group.read_count <= INT64_MAX) {
            words_format(words, "ENTRIESREAD %lu", parts->group.read_count);
        }
        break;
    case RDB_STREAM_CONSUMER:
        words_format(words, "XGROUP CREATECONSUMER %p %p %p", name, &parts->group.name,
                     &parts->consumer.name);
        break;
    case RDB_STREAM_PENDING:
        add_pending(pieces, parts, parts->consumer.name);
        break;
    case RDB_STREAM_OWNERLESS:
        add_pending(pieces, parts, argument_of_text(RDB_STREAM_PLACEHOLDERS[STREAM_RELEASED]));
        break;
    case RDB_STREAM_TOKEN:
        break;
    case RDB_STREAM_END:
        key_tokens_end(pieces->steps, pieces->key, element);
        break;
    }
    end_piece(pieces);
}

/* ---- other types ---- */

struct argument key_pieces_head(struct argument value)
{
    return (struct argument){value.bytes, min_u64(value.size, MAP_VALUE_BYTES_MAX)};
}

void key_pieces_append(struct steps *steps, uint64_t database, struct argument key, struct argument value,
                       size_t at)
{
    for (; at < value.size; at += PIECE_BYTES) {
        steps_add(steps, database, "APPEND %p %p", &key,
                  &(struct argument){value.bytes + at, min_u64(value.size - at, PIECE_BYTES)});
    }
}

static void add_slice(const struct key_pieces *pieces, const struct rdb_element *element)
{
    const struct moved_key *key = pieces->key;
    const struct argument head =
        element->offset == 0 ? key_pieces_head(element->item.a) : (struct argument){0};
    if (element->offset == 0) {
        words_format(&pieces->steps->words, "SET %p %p", &key->name, &head);
    }
    if (pieces->is_short_string && key->expiry_ms != 0) {
        words_format(&pieces->steps->words, "PXAT %lu", key->expiry_ms);
    }
    end_piece(pieces);
    key_pieces_append(pieces->steps, key->database, key->name, element->item.a, head.size);
}

static void add_item(const struct key_pieces *pieces, const struct rdb_element *element)
{
    const struct moved_key *key = pieces->key;
    const struct item *item = &element->item;
    struct words *words = &pieces->steps->words;
    char score[DOUBLE_TEXT_BYTES_MAX];
    if (words->count >= PIECE_WORDS || byte_buffer_size(&words->bytes) >= PIECE_BYTES) {
        end_piece(pieces);
    }
    if (words->count == 0) {
        words_format(words, "%s %p", value_type(element->type)->add_command, &key->name);
    }
    if (element->type == MAP_VALUE_SORTED_SET) {
        words_add(words,
                  (struct argument){(uint8_t *)score, double_text_write(score, score_read(item->b.bytes))});
    }
    words_add(words, item->a);
    if (element->type == MAP_VALUE_HASH) {
        words_add(words, item->b);
    }
    if (element->moment_ms != 0) {
        end_piece(pieces);
        steps_add(pieces->steps, key->database, "HPEXPIREAT %p %lu FIELDS 1 %p", &key->name,
                  element->moment_ms, &item->a);
    }
}

static void add_chunk(void *context, const char *place, struct argument chunk)
{
    const struct key_pieces *pieces = context;
    steps_add(pieces->steps, pieces->key->database, "%s %p %s %p", pieces->add_command, &pieces->key->name,
              place, &chunk);
}

static void add_module_value(struct key_pieces *pieces, const struct rdb_element *element)
{
    const struct value_type *type = value_type(element->type);
    struct byte_buffer payload = {0};
    if (type->module->split != NULL) {
        pieces->add_command = type->add_command;
        type->module->split(element->item.a, add_chunk, pieces);
        return;
    }
    byte_buffer_append(&payload, &(uint8_t){RDB_FORM_OF_MODULE}, 1);
    byte_buffer_append(&payload, element->encoded.bytes, element->encoded.size);
    dump_payload_seal(&payload, NULL, DUMP_PAYLOAD_VERSION_OF_MODULES);
    pieces->add_command = "RESTORE";
    add_chunk(pieces, "0", argument_of_buffer(&payload));
    byte_buffer_deinit(&payload);
}

static void on_begin(void *context, const struct moved_key *key)
{
    struct key_pieces *pieces = context;
    pieces->key = key;
    pieces->misfit = key_misfit(key);
    pieces->exists = pieces->is_short_string = pieces->has_head = false;
}

static void on_element(void *context, const struct rdb_element *element)
{
    struct key_pieces *pieces = context;
    const bool is_import = pieces->steps->source != NULL; /* Redis takes all that kvd holds */
    if (pieces->misfit == NULL && (is_import || element->refusal != NULL)) {
        pieces->misfit = element_misfit(pieces->steps->wire.move, element, pieces->misfit_room);
    }
    pieces->is_short_string =
        element->type == MAP_VALUE_STRING && element->string_bytes <= MAP_VALUE_BYTES_MAX;
    if (pieces->misfit == NULL && !pieces->exists && pieces->replaces && !pieces->is_short_string) {
        steps_add(pieces->steps, pieces->key->database, "UNLINK %p", &pieces->key->name);
    }
    if (pieces->misfit == NULL && element->type == MAP_VALUE_STREAM) {
        add_stream_part(pieces, element);
    } else if (pieces->misfit == NULL && element->type == MAP_VALUE_STRING) {
        add_slice(pieces, element);
    } else if (pieces->misfit == NULL && value_type(element->type)->module != NULL) {
        add_module_value(pieces, element);
    } else if (pieces->misfit == NULL) {
        add_item(pieces, element);
    }
    pieces->exists = true;
}

static void on_end(void *context)
{
    struct key_pieces *pieces = context;
    const struct moved_key *key = pieces->key;
    struct move *move = pieces->steps->wire.move;
    end_piece(pieces);
    if (pieces->misfit != NULL && pieces->exists) {
        if (!pieces->drops_misfits) {
            MOVE_FAIL(move, "the key %s in database %lu %s. Leave it out with --skip PATTERN.",
                      QUOTED(key->name), key->database, pieces->misfit);
        }
        if (!pieces->has_noted_misfits) {
            left_out_note_unfit_keys(move);
            pieces->has_noted_misfits = true;
        }
        move_say(move, "skipped", "Skipped: %s %s.", QUOTED(key->name), pieces->misfit);
    }
    if (pieces->misfit != NULL || !pieces->exists) {
        if ((pieces->replaces || pieces->exists) &&
            key_misfit(&(struct moved_key){.database = key->database, .name = key->name}) == NULL) {
            steps_add(pieces->steps, key->database, "UNLINK %p", &key->name);
        }
    } else if (key->expiry_ms != 0 && !pieces->is_short_string) {
        steps_add(pieces->steps, key->database, "PEXPIREAT %p %lu", &key->name, key->expiry_ms);
    }
}

/* Only RESTORE can give Redis a pending entry whose entry is deleted. */
static bool on_payload(void *context, const struct moved_key *key, enum map_value_type type,
                       struct argument payload)
{
    const struct key_pieces *pieces = context;
    const bool restores = !pieces->steps->wire.is_kvd && type == MAP_VALUE_STREAM;
    if (restores && payload.bytes[0] == RDB_STREAM_WITH_TOKENS) {
        key_tokens_restore(pieces->steps, key, payload);
    } else if (restores) {
        steps_add(pieces->steps, key->database, "RESTORE %p %lu %p ABSTTL REPLACE", &key->name,
                  key->expiry_ms, &payload);
    }
    return restores;
}

struct key_sink key_pieces_sink(struct key_pieces *pieces)
{
    return (struct key_sink){on_begin, on_element, on_end, pieces, on_payload};
}
