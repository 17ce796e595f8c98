/* open_filter.c: see open_filter.h. */
#include "open_filter.h"

#include "command_text.h"
#include "item_limits.h"
#include "minimum.h"
#include "request_memory.h"

enum { COMMAND_BITS_MAX = 1 << 26 }; /* that one command may have to test */

void open_filter_begin(struct open_filter *open, struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    struct map_value value;
    const bool is_found = key_find(context, key, &value);
    open->head = (struct bloom_filter){0};
    open->exists = is_found && value.type == MAP_VALUE_BLOOM;
    open->has_other_type = is_found && !open->exists;
    open->is_changing = open->has_new_bits = false;
    open_string_begin_found(&open->string, context, key, open->exists ? &value : NULL);
    open->string.type = MAP_VALUE_BLOOM;
    if (open->exists && !bloom_filter_load(&open->head, &open->string.text)) {
        map_report_damage(context->map, context->database, key->bytes, key->size); /* unless it was stopped */
        context->refusal = ERROR_ABANDONED;
    }
    open->saved_count = open->head.count;
    open->mark = map_mark(context->map);
}

void open_filter_end(struct open_filter *open)
{
    struct open_string *string = &open->string;
    if (open->is_changing && string->context->refusal == NULL) {
        struct byte_buffer tail = {0};
        bloom_filter_write_tail(&open->head, open->saved_count > 0 ? open->saved_count - 1 : 0, &tail);
        open_string_write(string, string->text.size - byte_buffer_size(&tail), argument_of_buffer(&tail));
        byte_buffer_deinit(&tail);
        (void)open_string_save(string, NULL);
        if (!open->exists) {
            key_event(string->context, KEY_EVENTS_MODULE, "bloom.reserve", string->key);
        }
        if (open->has_new_bits) {
            key_event(string->context, KEY_EVENTS_MODULE, "bloom.add", string->key);
        }
    }
    open_string_discard(string);
    bloom_filter_deinit(&open->head);
}

/* ---- reading ---- */

bool open_filter_may_look_up(const struct open_filter *open, uint32_t items_count)
{
    struct command_context *context = open->string.context;
    uint64_t hashes = 0;
    for (uint32_t i = 0; i < open->head.count; i++) {
        hashes += open->head.parts[i].hashes;
    }
    if (context->items.filter_bits + hashes * items_count > COMMAND_BITS_MAX) {
        context->refusal = "ERR too many items for a filter with so many hashes: send fewer at a time";
    } else if ((context->command->flags & COMMAND_READ) != 0) { /* it may share the limit with later ones */
        context->items.filter_bits += hashes * items_count;
    }
    return context->refusal == NULL;
}

static bool part_has(const struct pieces *bytes, const struct bloom_part *part, struct bloom_hash hash)
{
    for (uint32_t i = 0; i < part->hashes && pieces_may_be_cold(bytes); i++) {
        pieces_ask(bytes, bloom_part_bit(part, hash, i) / 8);
    }
    for (uint32_t i = 0; i < part->hashes; i++) {
        const uint64_t bit = bloom_part_bit(part, hash, i);
        if ((pieces_get_byte(bytes, bit / 8) >> bit % 8 & 1) == 0) {
            return false;
        }
    }
    return true;
}

static bool has_hash(const struct open_filter *open, struct bloom_hash hash, size_t item_bytes)
{
    uint64_t work = 2 * item_bytes;
    map_release(open->string.context->map, open->mark);
    for (uint32_t i = open->head.count; i > 0; i--, work = 0) {
        const struct bloom_part *part = &open->head.parts[i - 1];
        if (!items_may_work(open->string.context, work + (uint64_t)part->hashes * PACE_STEP)) {
            return false;
        }
        if (part_has(&open->string.text, part, hash)) {
            return true;
        }
    }
    return false;
}

bool open_filter_has(const struct open_filter *open, struct argument item)
{
    return (open->exists || open->is_changing) && has_hash(open, bloom_hash_of(item), item.size);
}

/* ---- writing ---- */

bool open_filter_may_change(struct open_filter *open)
{
    struct command_context *context = open->string.context;
    if (command_is_dry_run(context)) {
        command_end_as(context, COMMAND_WOULD_CHANGE);
        return false;
    }
    open->is_changing =
        open->is_changing || open_string_prepare(&open->string, bloom_filter_size(&open->head));
    return context->refusal == NULL && (!map_draft_is_on(context->map) || request_memory_take(context, 0));
}

static uint64_t room_left(const struct bloom_filter *head)
{
    const struct bloom_part *last = &head->parts[head->count - 1];
    return last->capacity - min_u64(last->items, last->capacity);
}

/* It grows the head on trial. Each item that the filter lacks now counts as a new one. */
bool open_filter_may_add(struct open_filter *open, const struct argument *items, uint32_t count)
{
    struct command_context *context = open->string.context;
    struct bloom_filter *head = &open->head;
    const uint32_t parts_count = head->count;
    uint64_t room = room_left(head), new_count = 0;
    if (!open_filter_may_look_up(open, count) || count <= room || !bloom_filter_scales(head)) {
        return context->refusal == NULL;
    }
    for (uint32_t i = 0; i < count && context->refusal == NULL; i++) {
        new_count += !open_filter_has(open, items[i]);
    }
    while (room < new_count && context->refusal == NULL) {
        context->refusal = bloom_filter_grow(head) ? NULL : ERROR_FILTER_TOO_LARGE;
        room += room_left(head);
    }
    const bool may_add = open_filter_may_look_up(open, count);
    head->count = parts_count;
    return may_add;
}

/* The new bitmap begins where the heads were. */
static bool grow(struct open_filter *open)
{
    static const uint8_t ZEROS[1024];
    struct open_string *string = &open->string;
    for (uint64_t at = bloom_filter_bitmap_bytes(&open->head);
         open->saved_count > 0 && at < string->text.size; at += sizeof ZEROS) {
        open_string_write(string, at,
                          (struct argument){ZEROS, min_u64(sizeof ZEROS, string->text.size - at)});
    }
    open->saved_count = 0;
    if (!bloom_filter_grow(&open->head)) { /* it was tried before, so a lookup has failed since */
        string->context->refusal = ERROR_ABANDONED;
    }
    return open_string_prepare(string, bloom_filter_size(&open->head));
}

enum filter_addition open_filter_add(struct open_filter *open, struct argument item)
{
    struct bloom_filter *head = &open->head;
    const struct bloom_hash hash = bloom_hash_of(item);
    if ((open->exists || open->is_changing) && has_hash(open, hash, item.size)) {
        return FILTER_HAD_IT;
    }
    if (room_left(head) == 0 && !bloom_filter_scales(head)) {
        return FILTER_IS_FULL;
    }
    if (!open_filter_may_change(open) || (room_left(head) == 0 && !grow(open))) {
        return FILTER_STOPPED;
    }
    struct bloom_part *last = &head->parts[head->count - 1];
    for (uint32_t i = 0; i < last->hashes;) {
        uint64_t bits[PIECES_BITS_MAX];
        size_t count = 0;
        while (count < PIECES_BITS_MAX && i < last->hashes) {
            bits[count++] = bloom_part_bit(last, hash, i++);
        }
        open_string_set_bits(&open->string, bits, count);
    }
    last->items++;
    head->items++;
    open->has_new_bits = true;
    return FILTER_ADDED;
}

/* What is the same already is not written, so that empty stretches take no room. */
void open_filter_write(struct open_filter *open, uint64_t at, struct argument bytes)
{
    uint8_t old[MAP_NODE_PIECE_BYTES];
    for (size_t done = 0, size; done < bytes.size && items_may_work(open->string.context, 0); done += size) {
        size = min_u64(bytes.size - done, sizeof old - (at + done) % sizeof old);
        pieces_read(&open->string.text, at + done, old, size);
        if (memcmp(old, bytes.bytes + done, size) != 0 && open_filter_may_change(open)) {
            open_string_write(&open->string, at + done, (struct argument){bytes.bytes + done, size});
            open->has_new_bits = true;
        }
    }
}
