/* log_replay.c: see log_replay.h. */
#include "log_replay.h"

#include "allocate.h"
#include "apply.h"
#include "creation.h"
#include "log_replay_internal.h"
#include "replica.h"
#include "replica_state.h"
#include "replicated_tables.h"
#include "skips.h"
#include "storage_error.h"
#include "versions.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static void note_stop(void *context, enum replica_exit code, const char *reason)
{
    struct log_replay *replay = context;
    (void)reason; /* it is meant for a node that runs */
    replay->stopped_with = code;
}

static void log_nothing(void *context, enum replica_log_level level, const char *event, const char *fields)
{
    (void)context;
    (void)level;
    (void)event;
    (void)fields;
}

enum storage_status log_replay_create(struct map *map, struct log_replay **replay,
                                      struct storage_error *error)
{
    struct log_replay *created = allocate_zeroed(1, sizeof *created);
    const struct replica_io io = {.context = created, .stop = note_stop, .log = log_nothing};
    created->replica = replica_create_offline(map, &io);
    enum storage_status status = versions_check_start(created->replica, error);
    if (status == STORAGE_OK) {
        status = replicated_tables_load(created->replica, map, error);
    }
    if (status != STORAGE_OK) {
        log_replay_destroy(created);
        return status;
    }
    *replay = created;
    return STORAGE_OK;
}

void log_replay_watch(struct log_replay *replay, struct running_command *running, bool tries_drafts)
{
    replay->replica->options.running = running;
    replay->replica->options.died_at_index = tries_drafts ? 0 : UINT64_MAX;
}

static void forget_expected(struct log_replay *replay)
{
    struct look_ahead *ahead = &replay->replica->application->look_ahead;
    while (ahead->given_count > 0) {
        raft_payload_unref(replay->expected[--ahead->given_count].payload);
    }
}

void log_replay_destroy(struct log_replay *replay)
{
    if (replay != NULL) {
        forget_expected(replay);
        replica_destroy(replay->replica);
        free(replay);
    }
}

enum storage_status log_replay_save(struct log_replay *replay, struct storage_error *error)
{
    struct replica *replica = replay->replica;
    if (map_is_clean(replica->map)) {
        return STORAGE_OK;
    }
    replicated_tables_store(replica);
    struct map_checkpoint *checkpoint = map_freeze(replica->map);
    const enum storage_status status = map_checkpoint_write(checkpoint, error);
    if (status == STORAGE_OK) {
        map_checkpoint_finish(replica->map, checkpoint);
    }
    return status;
}

void log_replay_note_skips(struct log_replay *replay, const struct archive_entry *entry)
{
    if (entry->type == RAFT_ENTRY_COMMANDS) {
        skips_note_entry(replay->replica, entry->bytes, entry->size);
    }
}

static struct raft_entry copy_entry(const struct archive_entry *archived)
{
    return (struct raft_entry){.id = {.term = archived->term, .index = archived->index},
                               .type = (enum raft_entry_type)archived->type,
                               .payload = raft_payload_copy(archived->bytes, archived->size)};
}

void log_replay_look_ahead(struct log_replay *replay, const struct archive_entry *entry,
                           const struct archive_log *log, struct log_replay_end end)
{
    struct look_ahead *ahead = &replay->replica->application->look_ahead;
    if ((ahead->given_count > 0 && entry->index <= replay->expected[ahead->given_count - 1].id.index) ||
        !look_ahead_is_wanted(replay->replica)) {
        return;
    }
    struct archive_log rest = *log; /* it reads on by itself */
    struct archive_entry next;
    forget_expected(replay);
    ahead->given = replay->expected;
    for (size_t bytes = 0; ahead->given_count < LOOK_AHEAD_COMMANDS && archive_log_next(&rest, &next) &&
                           !log_replay_ends_at(end, &next) &&
                           (bytes += next.size) <= LOOK_AHEAD_ENTRY_BYTES_MAX;) {
        replay->expected[ahead->given_count++] = copy_entry(&next);
    }
}

static struct raft_entry take_entry(const struct log_replay *replay, const struct archive_entry *archived)
{
    const uint64_t place = archived->index - replay->expected[0].id.index;
    if (place >= replay->replica->application->look_ahead.given_count) {
        return copy_entry(archived);
    }
    raft_payload_ref(replay->expected[place].payload);
    return replay->expected[place];
}

static bool try_apply(struct log_replay *replay, const struct archive_entry *archived)
{
    const struct raft_entry entry = take_entry(replay, archived);
    const bool is_applied = apply_offline(replay->replica, &entry);
    raft_payload_unref(entry.payload);
    return is_applied;
}

enum storage_status log_replay_apply(struct log_replay *replay, const struct archive_entry *entry,
                                     struct storage_error *error)
{
    struct map *map = replay->replica->map;
    assert(entry->index == map_get_meta(map)->applied_index + 1);
    const bool is_known = entry->type >= RAFT_ENTRY_NOOP && entry->type <= RAFT_ENTRY_MEMBERSHIP;
    if (!is_known || !try_apply(replay, entry)) {
        return !is_known || replay->stopped_with == REPLICA_EXIT_START
                   ? storage_fail(error, STORAGE_INCOMPATIBLE, "entry %" PRIu64 " needs a newer kvd",
                                  entry->index)
                   : storage_fail(error, STORAGE_CORRUPT, "entry %" PRIu64 " makes no sense", entry->index);
    }
    if (map_error(map) != NULL) {
        return storage_fail(error, STORAGE_CORRUPT, "%s", map_error(map));
    }
    if (entry->has_digest && entry->digest != map_digest(map)) {
        return storage_fail(error, STORAGE_CORRUPT,
                            "after entry %" PRIu64 " the digest is %016" PRIx64
                            ", but the cluster had %016" PRIx64,
                            entry->index, map_digest(map), entry->digest);
    }
    while (map_has_retired_memory(map)) {
        map_free_retired_memory(map);
    }
    return map_is_freeze_due(map) ? log_replay_save(replay, error) : STORAGE_OK;
}
