/* sim_archive.c: see sim_archive.h. */
#include "sim_archive.h"

#include "sim_check.h"
#include "sim_entries.h"
#include "sim_routine.h"
#include "sim_workload.h"
#include "sim_wrong_data.h"

#include "command_codec.h"
#include "entry_codec.h"
#include "gateway_table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { READERS_MAX = 2, PAUSE_US = 100000 };

struct reader {
    struct sim_routine routine;
    uint64_t next;
};

/* What was told of an entry; zeros: nothing. */
struct told {
    uint64_t term, digest;
};

struct sim_archive {
    struct sim_random random;
    struct reader readers[READERS_MAX];
    struct told *told; /* by index */
    size_t told_count;
    uint64_t last; /* that they have to get; 0: it is not known yet */
};

static struct told *told_of(struct sim_archive *all, uint64_t index)
{
    all->told = sim_grow_to(all->told, index, &all->told_count, sizeof *all->told);
    return &all->told[index];
}

static void step(void *owner)
{
    struct reader *reader = owner;
    const uint64_t last = reader->routine.caller.sim->archive->last;
    reader->routine.is_over = last != 0 && reader->next > last;
    if (!reader->routine.is_over) {
        sim_caller_send(&reader->routine.caller, 1, "RAFT LOG %" PRIu64 " 0", reader->next);
    }
}

static bool erase_key(void *context, uint16_t opcode, const struct argument *arguments, uint32_t count)
{
    uint8_t *bytes = context;
    const size_t key_bytes = sizeof((struct known_gateway *)NULL)->key;
    if (opcode == COMMAND_OPCODE_GATEWAY && count == 1 && arguments[0].bytes[0] == GATEWAY_GETS_SECRET_KEY) {
        memset(bytes + (arguments[0].bytes - bytes) + arguments[0].size - key_bytes, 0, key_bytes);
    }
    return true;
}

/* Byte for byte, but with zeros for the keys of gateways. */
static bool is_shown_as(const struct raft_entry *entry, const char *shown)
{
    const size_t size = raft_entry_bytes(entry);
    uint8_t *bytes = memcpy(sim_allocate(size), entry->payload->bytes, size);
    if (entry->type == RAFT_ENTRY_COMMANDS) {
        (void)command_codec_visit_all(bytes + ENTRY_HEADER_BYTES, size - ENTRY_HEADER_BYTES, erase_key,
                                      bytes);
    }
    const bool is_same = memcmp(shown, bytes, size) == 0;
    free(bytes);
    return is_same;
}

/* Its term is compared at the end: only a node that was killed may know yet that it is committed. */
static void take_entry(struct reader *reader, const struct answer *words)
{
    struct sim *sim = reader->routine.caller.sim;
    const uint64_t index = reader->next++, term = (uint64_t)words[0].integer;
    const struct raft_entry *entry = sim_entries_find(sim, (struct raft_entry_id){term, index});
    struct told *told = told_of(sim->archive, index);
    if (index > sim_check_known_committed(sim)) {
        sim_routine_fail(&reader->routine, "RAFT LOG gives entry %" PRIu64 ", which is not committed", index);
    }
    if (entry == NULL || (told->term != 0 && told->term != term) || words[1].integer != entry->type ||
        words[3].size != raft_entry_bytes(entry) ||
        (words[3].size > 0 && !is_shown_as(entry, words[3].text))) {
        sim_routine_fail(&reader->routine, "RAFT LOG gives something else in the place of entry %" PRIu64,
                         index);
    }
    told->term = term;
    sim->counts.work[SIM_FEATURE_ARCHIVE]++;
}

static void take_digest(const struct reader *reader, uint64_t index, const char *text)
{
    const uint64_t digest = strtoull(text, NULL, 16);
    struct told *told = told_of(reader->routine.caller.sim->archive, index);
    const struct sim_connection *connection = reader->routine.caller.connection;
    if (connection->gateway != NULL ? sim_wrong_data_was_made(connection->sim)
                                    : sim_wrong_data_was_in_memory(connection->node)) {
        return;
    }
    if (told->digest != 0 && told->digest != digest) {
        sim_routine_fail(&reader->routine, "RAFT LOG names two digests for entry %" PRIu64, index);
    }
    told->digest = digest;
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct reader *reader = owner;
    const struct answer *entries = answer_map_find(answer, "entries");
    const struct sim_node *node = reader->routine.caller.connection->node;
    const bool may_fail = (reader->routine.caller.sim->knobs.disk_failures_per_minute > 0 ||
                           (node != NULL && node->hits.log_was_hit)) &&
                          sim_workload_is_error(answer, "ERR this node cannot read its log");
    (void)request;
    if (entries == NULL) {
        if (sim_workload_told(answer) == SIM_TOLD_DONE && !may_fail) {
            sim_routine_fail(&reader->routine, "RAFT LOG is told %s",
                             answer->text == NULL ? "no text" : answer->text);
        }
        sim_routine_leave(&reader->routine);
        return;
    }
    for (size_t i = 0; i < entries->count; i++) {
        take_entry(reader, entries->elements[i].elements);
    }
    take_digest(reader, (uint64_t)answer_map_find(answer, "applied_index")->integer,
                answer_map_find(answer, "digest")->text);
    const uint64_t first = (uint64_t)answer_map_find(answer, "first_index")->integer;
    reader->next = entries->count == 0 && first > reader->next ? first : reader->next;
    if (sim_connection_is_off_cluster(reader->routine.caller.connection)) {
        sim_routine_leave(&reader->routine);
    }
}

void sim_archive_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    if (sim->knobs.archives == 0) {
        return;
    }
    struct sim_archive *all = sim->archive = sim_keep(sim, sizeof *all);
    all->random = sim_random_for(sim, 67);
    for (struct reader *reader = all->readers; reader < all->readers + sim->knobs.archives; reader++) {
        *reader = (struct reader){
            {&functions, reader, PAUSE_US, .stays = true, .caller = {.sim = sim, .random = &all->random}}, 1};
        sim_routine_start(&reader->routine);
    }
}

bool sim_archive_has_caught_up(struct sim *sim)
{
    bool has_all = true;
    for (uint64_t i = 0; i < sim->knobs.archives; i++) {
        sim->archive->last = sim->archive->last != 0 ? sim->archive->last : sim_check_committed(sim);
        has_all &= sim->archive->readers[i].routine.is_over;
    }
    return has_all;
}

void sim_archive_check(struct sim *sim)
{
    const struct sim_archive *all = sim->archive;
    for (uint64_t index = 1; all != NULL && index < all->told_count; index++) {
        if (all->told[index].term != 0 && all->told[index].term != sim_check_committed_term(sim, index)) {
            sim_fail(sim, SIM_HISTORY,
                     "RAFT LOG has given entry %" PRIu64 " of term %" PRIu64 ", and another one is committed",
                     index, all->told[index].term);
        }
    }
}

void sim_archive_destroy(struct sim *sim)
{
    if (sim->archive != NULL) {
        free(sim->archive->told);
    }
}
