/* sim_entries.c: see sim_entries.h. */
#include "sim_entries.h"

#include "sim_check.h"
#include "sim_members.h"

#include "entry_codec.h"
#include "gateway_table.h"

#include <inttypes.h>
#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

struct content {
    struct raft_entry entry; /* with a reference to its payload */
    uint64_t hash, previous_term;
    struct content *next; /* of the same index, another term */
};

struct sim_entries {
    struct content **contents; /* by index */
    size_t count;
};

void sim_entries_create(struct sim *sim)
{
    sim->entries = sim_allocate(sizeof *sim->entries);
}

void sim_entries_destroy(struct sim *sim)
{
    struct sim_entries *entries = sim->entries;
    for (size_t i = 0; i < entries->count; i++) {
        while (entries->contents[i] != NULL) {
            struct content *content = entries->contents[i];
            entries->contents[i] = content->next;
            raft_payload_unref(content->entry.payload);
            free(content);
        }
    }
    free(entries->contents);
    free(entries);
}

static struct content *find(struct sim_entries *entries, struct raft_entry_id id)
{
    entries->contents = sim_grow_to(entries->contents, id.index, &entries->count, sizeof(struct content *));
    struct content *content = entries->contents[id.index];
    while (content != NULL && content->entry.id.term != id.term) {
        content = content->next;
    }
    return content;
}

void sim_entries_check(struct sim_node *node, const struct raft_entry *entry, uint64_t previous_term)
{
    struct sim_entries *entries = node->sim->entries;
    sim_members_note(node->sim, entry);
    uint64_t hash = entry->payload == NULL ? 1 : XXH3_64bits(entry->payload->bytes, entry->payload->size);
    hash = hash * 31 + (uint64_t)entry->type;
    struct content *content = find(entries, entry->id);
    if (content == NULL) {
        content = sim_allocate(sizeof *content);
        content->entry = *entry;
        raft_payload_ref(entry->payload);
        content->hash = hash;
        content->previous_term = previous_term;
        content->next = entries->contents[entry->id.index];
        entries->contents[entry->id.index] = content;
    }
    if (content->hash != hash || content->previous_term != previous_term) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "log matching: node %" PRIu64 " has another entry %" PRIu64 " of term %" PRIu64
                 " than others, or another one before it",
                 node->id, entry->id.index, entry->id.term);
    }
}

const struct raft_entry *sim_entries_find(struct sim *sim, struct raft_entry_id id)
{
    const struct content *content = find(sim->entries, id);
    return content == NULL ? NULL : &content->entry;
}

static void walk_entry(struct sim *sim, const struct raft_entry *entry, struct gateway_table *gateways,
                       sim_entries_visit *visit, void *context)
{
    struct argument_list arguments = {0};
    struct entry_header header;
    size_t at = ENTRY_HEADER_BYTES;
    if (!entry_codec_read_header(entry->payload->bytes, entry->payload->size, &header)) {
        sim_fail(sim, SIM_CORRECTNESS, "entry %" PRIu64 " has an unknown form", entry->id.index);
    }
    for (uint32_t i = 0; i < header.commands_count; i++) {
        const uint8_t *encoded = entry->payload->bytes + at;
        struct sim_logged logged = {
            .place = {entry->id.index, i}, .term = entry->id.term, .mark = command_codec_mark(encoded)};
        if ((header.clock_ms & ENTRY_CLOCK_IS_LOG_TIME) != 0) {
            logged.log_time_ms = header.clock_ms & ~ENTRY_CLOCK_IS_LOG_TIME;
        }
        at += command_call_read(encoded, entry->payload->size - at, &arguments, &logged.call);
        if (logged.call.command->opcode == COMMAND_OPCODE_GATEWAY) {
            logged.moved_gateway = gateway_table_change(gateways, logged.call.arguments[1]);
        }
        if (gateway_table_admits(gateways, &logged.mark)) {
            visit(context, &logged);
        }
    }
    argument_list_deinit(&arguments);
}

void sim_entries_walk(struct sim *sim, sim_entries_visit *visit, void *context)
{
    struct gateway_table gateways = {0};
    gateway_table_init(&gateways);
    for (uint64_t index = 1; index <= sim_check_committed(sim); index++) {
        const struct raft_entry_id id = {sim_check_committed_term(sim, index), index};
        const struct raft_entry *entry = sim_entries_find(sim, id);
        if (entry != NULL && entry->type == RAFT_ENTRY_COMMANDS) {
            walk_entry(sim, entry, &gateways, visit, context);
        }
    }
    gateway_table_clear(&gateways);
}
