/* footprint.c: see footprint.h. */
#include "footprint.h"

#include "allocate.h"
#include "command_key_use.h"
#include "commands_pubsub.h"
#include "minimum.h"
#include "once.h"
#include "storage_hash.h"

#include <string.h>

struct used_key {
    unsigned hash : 24, access : 8;
};

static void add_name(struct footprint *footprint, struct argument name, uint8_t access)
{
    const struct used_key key = {storage_hash_key(0, name.bytes, name.size) % FOOTPRINT_WRITE_HASHES, access};
    byte_buffer_append(&footprint->keys, &key, sizeof key);
}

static void add_keys(struct footprint *footprint, const struct command_call *call, uint8_t access)
{
    struct command room;
    const struct command *command = command_with_named_keys(call->command, &room);
    uint32_t at = command_next_key(command, call->arguments, call->count, 0);
    footprint->any_key |= access;
    if (at == 0 || (command->flags & COMMAND_READS_BY_PATTERN) != 0) {
        footprint->all_keys |= at == 0 ? access : COMMAND_KEY_READ;
    }
    for (; at != 0; at = command_next_key(command, call->arguments, call->count, at)) {
        add_name(footprint, call->arguments[at], access);
    }
}

/* Their channels begin with '_'. A pattern may match that. */
bool footprint_names_events(const struct argument *words, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        if (words[i].size > 0 && strchr("_*?[\\", words[i].bytes[0]) != NULL) {
            return true;
        }
    }
    return false;
}

/* The first `count` arguments name them. With none, any channel may be meant. */
static void add_channels(struct footprint *footprint, const struct command_call *call, uint32_t count,
                         uint8_t access)
{
    footprint->any_key |= access;
    footprint->all_keys |= count == 0 ? access : 0;
    for (uint32_t i = 1; i <= count; i++) {
        add_name(footprint, call->arguments[i], access);
    }
}

static void add_call(struct footprint *footprint, const struct command_call *call)
{
    const struct command *command = call->command;
    if (command == NULL || !command_arity_fits(command->arity, call->count)) {
        return;
    }
    const unsigned traits = request_traits_find(&(struct request_mode){0}, call);
    const bool manages_scripts = command_runs_script(command) && command->subcommands != NULL;
    const bool uses_keys = (command->flags & (COMMAND_READ | COMMAND_WRITE)) != 0 &&
                           (command->flags & COMMAND_PUBSUB) == 0 && !manages_scripts &&
                           !command_is_local(command, call->arguments, call->count);
    footprint->uses_data |= uses_keys || request_may_publish(traits);
    if (request_may_publish(traits)) {
        add_channels(footprint, call, request_is_publish(traits) ? 1 : 0, FOOTPRINT_PUBLISHES);
    }
    if (command_unsubscribes(command)) {
        add_channels(footprint, call, command_channel_kind(command) == CHANNEL_PATTERN ? 0 : call->count - 1,
                     FOOTPRINT_UNSUBSCRIBES);
        footprint->leaves_events |= call->count == 1 || footprint_names_events(call->arguments, call->count);
    }
    if (uses_keys) {
        const bool writes = (traits & REQUEST_WRITES) != 0 && (command->flags & COMMAND_ONLY_READS) == 0;
        add_keys(footprint, call, writes ? COMMAND_KEY_WRITE : COMMAND_KEY_READ);
    }
}

void footprint_add(struct footprint *footprint, const struct command_call *call)
{
    const struct command_call inner = once_unwrap(*call);
    add_call(footprint, call);
    if (inner.count < call->count) {
        add_call(footprint, &inner);
    }
}

void footprint_clear(struct footprint *footprint)
{
    byte_buffer_deinit(&footprint->keys);
    *footprint = (struct footprint){0};
}

bool footprint_writes(const struct footprint *footprint)
{
    return (footprint->any_key & COMMAND_KEY_WRITE) != 0;
}

bool footprint_may_publish(const struct footprint *footprint)
{
    return (footprint->any_key & FOOTPRINT_PUBLISHES) != 0;
}

static struct used_key key_at(const struct footprint *footprint, size_t offset)
{
    struct used_key key;
    memcpy(&key, byte_buffer_front(&footprint->keys) + offset, sizeof key);
    return key;
}

void footprint_sum_add(struct footprint_sum *sum, const struct footprint *footprint)
{
    sum->any_key |= footprint->any_key;
    sum->all_keys |= footprint->all_keys;
    for (size_t at = 0; at < byte_buffer_size(&footprint->keys); at += sizeof(struct used_key)) {
        const struct used_key key = key_at(footprint, at);
        sum->by_hash[key.hash % FOOTPRINT_HASHES] |= (uint8_t)key.access;
    }
}

static bool accesses_conflict(unsigned later, unsigned earlier)
{
    const unsigned of_keys = COMMAND_KEY_READ | COMMAND_KEY_WRITE;
    return ((later & of_keys) != 0 && (earlier & of_keys) != 0 &&
            ((later | earlier) & COMMAND_KEY_WRITE) != 0) ||
           ((later & FOOTPRINT_UNSUBSCRIBES) != 0 && (earlier & FOOTPRINT_PUBLISHES) != 0);
}

bool footprint_conflicts(const struct footprint *later, const struct footprint_sum *earlier)
{
    bool conflicts = (later->any_key & earlier->any_key & FOOTPRINT_PUBLISHES) != 0 ||
                     (later->leaves_events && (earlier->any_key & COMMAND_KEY_WRITE) != 0) ||
                     accesses_conflict(later->any_key, earlier->all_keys) ||
                     accesses_conflict(later->all_keys, earlier->any_key);
    for (size_t at = 0; at < byte_buffer_size(&later->keys) && !conflicts; at += sizeof(struct used_key)) {
        const struct used_key key = key_at(later, at);
        conflicts = accesses_conflict(key.access, earlier->by_hash[key.hash % FOOTPRINT_HASHES]);
    }
    return conflicts;
}

void footprint_note_writes(struct last_writes *last, const struct footprint *footprint, uint64_t number)
{
    if (last->by_hash == NULL) {
        last->by_hash = allocate_zeroed(FOOTPRINT_WRITE_HASHES, sizeof *last->by_hash);
    }
    if ((footprint->all_keys & COMMAND_KEY_WRITE) != 0) {
        last->of_all_keys = max_u64(last->of_all_keys, number);
    }
    for (size_t at = 0; at < byte_buffer_size(&footprint->keys); at += sizeof(struct used_key)) {
        const struct used_key key = key_at(footprint, at);
        if ((key.access & COMMAND_KEY_WRITE) != 0) {
            last->by_hash[key.hash] = max_u64(last->by_hash[key.hash], number);
        }
    }
}

bool footprint_follows_write(const struct footprint *later, const struct last_writes *last,
                             uint64_t number_min)
{
    bool follows = (later->all_keys & COMMAND_KEY_WRITE) != 0 ||
                   (footprint_writes(later) && last->of_all_keys >= number_min);
    for (size_t at = 0; at < byte_buffer_size(&later->keys) && !follows; at += sizeof(struct used_key)) {
        const struct used_key key = key_at(later, at);
        follows = (key.access & COMMAND_KEY_WRITE) != 0 && last->by_hash[key.hash] >= number_min;
    }
    return follows;
}
