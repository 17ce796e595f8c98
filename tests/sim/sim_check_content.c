/* sim_check_content.c: see sim_check.h. What a map says of its content is true of its content. */
#include "sim_check.h"

#include "sim_check_trees.h"
#include "sim_damage.h"
#include "sim_promise.h"

#include "command_codec.h"
#include "entry_codec.h"
#include "map_inspection.h"
#include "replica_state.h"
#include "transaction_walk.h"

#include <inttypes.h>
#include <string.h>

struct walk {
    struct sim_node *node;
    uint64_t keys, earliest_ms;
    int64_t clock_offset_ms;
    unsigned database;
    bool checks_trees;
};

/* One of its arguments is the key, or one of those of the commands inside. What fills one queue (q...) may
 * serve waiters, who change others. */
static bool is_about(const struct command *command, const struct argument *arguments, uint32_t count,
                     const uint8_t *key, size_t key_size)
{
    const bool is_queue = key_size > 0 && key[0] == 'q';
    bool names_it =
        is_queue && (command->opcode == COMMAND_OPCODE_SETTLE || command->opcode == COMMAND_OPCODE_GATEWAY ||
                     strcmp(command->name, "swapdb") == 0);
    for (uint32_t i = 1; i < count; i++) {
        names_it = names_it ||
                   (arguments[i].size == key_size && memcmp(arguments[i].bytes, key, key_size) == 0) ||
                   (is_queue && arguments[i].size > 0 && arguments[i].bytes[0] == 'q');
    }
    if (transaction_is(command)) {
        struct transaction_walk walk = transaction_begin_walk(arguments, count);
        while (transaction_walk_next(&walk)) {
            names_it =
                names_it || is_about(walk.call.command, walk.call.arguments, walk.call.count, key, key_size);
        }
    }
    return names_it;
}

/* A value's version names the command that wrote it last: that command is about this key, or it is the purge
 * that has taken fields out of a hash. */
static void check_version(struct sim_node *node, const uint8_t *key, size_t key_size,
                          const struct map_value *value)
{
    const struct map_version version = value->version;
    const struct raft_entry *entry = sim_promise_committed_entry(node->sim, version.index);
    struct entry_header header;
    struct argument_list arguments = {0};
    bool found = entry != NULL && entry->payload != NULL &&
                 entry_codec_read_header(entry->payload->bytes, entry->payload->size, &header) &&
                 version.command < header.commands_count;
    size_t position = ENTRY_HEADER_BYTES;
    uint16_t opcode = 0;
    for (uint32_t i = 0; found && i <= version.command; i++) {
        arguments.count = 0;
        size_t size = command_codec_read(entry->payload->bytes + position, entry->payload->size - position,
                                         &opcode, &arguments);
        found = size > 0;
        position += size;
    }
    const bool purges = opcode == COMMAND_OPCODE_PURGE || opcode == COMMAND_OPCODE_CLOCK;
    const bool names_it =
        found && (opcode == COMMAND_OPCODE_UPLOADED || opcode == COMMAND_OPCODE_PIECE ||
                  (purges && value->type == MAP_VALUE_HASH) ||
                  is_about(command_by_opcode(opcode), arguments.items, arguments.count, key, key_size));
    argument_list_deinit(&arguments);
    if (!names_it) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "on node %" PRIu64 " the version of %.*s is {%" PRIu64 ", %u}, which is no command about it",
                 node->id, (int)key_size, (const char *)key, version.index, version.command);
    }
}

static void visit(void *context, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    struct walk *walk = context;
    if (walk->database != SIM_FEEDS_DATABASE || value->type != MAP_VALUE_STREAM) { /* any write may feed */
        check_version(walk->node, key, key_size, value);
    }
    if (walk->checks_trees && map_type_is_collection(value->type)) {
        const struct map_value whole =
            map_whole_value(replica_map(walk->node->replica), walk->database, key, key_size, value);
        (void)sim_check_trees_of_key(walk->node, walk->database, key, key_size, &whole);
    }
    walk->keys++;
    if (value->expiry_ms != 0) {
        uint64_t due_ms = map_expiry_due_ms(value->expiry_ms, walk->clock_offset_ms);
        walk->earliest_ms = due_ms < walk->earliest_ms ? due_ms : walk->earliest_ms;
    }
}

static void check_content(struct sim_node *node)
{
    const struct sim *sim = node->sim;
    struct map *map = replica_map(node->replica);
    const struct map_meta *meta = map_get_meta(map);
    uint64_t key_count;
    uint64_t digest;
    if (node->replica->is_stuck) {
        return; /* it is never used again */
    }
    map_recount(map, &key_count, &digest);
    if (key_count != meta->key_count || digest != meta->digest) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "the map of node %" PRIu64 " holds %" PRIu64 " keys and the digest %016" PRIx64
                 ", but says %" PRIu64 " and %016" PRIx64,
                 node->id, key_count, digest, meta->key_count, meta->digest);
    }
    struct walk walk = {.node = node, .earliest_ms = UINT64_MAX, .clock_offset_ms = meta->clock_offset_ms};
    walk.checks_trees = (sim->knobs.collections_percent > 0 || sim->consumers != NULL || sim->feeds != NULL ||
                         sim->large != NULL) &&
                        !map_is_in_entry(map);
    for (; walk.database < SIM_DATABASES; walk.database++) {
        if (walk.database >= sim->knobs.databases && map_keys(map, walk.database) == 0) {
            continue;
        }
        uint64_t cursor = 0;
        do {
            cursor = map_scan(map, walk.database, cursor, 1 + sim_random_below(&node->sim->random, 20),
                              UINT64_MAX, visit, &walk);
        } while (cursor != 0);
    }
    if (walk.checks_trees) {
        sim_check_trees_of_map(node);
    }
    uint64_t next_ms = UINT64_MAX;
    bool any = map_next_expiry(map, &next_ms);
    if (walk.keys != key_count || (any ? next_ms : UINT64_MAX) != walk.earliest_ms) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "the map of node %" PRIu64 " holds %" PRIu64 " keys, SCAN shows %" PRIu64
                 "; the earliest expiry is said to be %" PRIu64 " and is %" PRIu64,
                 node->id, key_count, walk.keys, any ? next_ms : 0, walk.earliest_ms);
    }
}

void sim_check_content(struct sim_node *node)
{
    sim_damage_look_past(node, check_content);
}
