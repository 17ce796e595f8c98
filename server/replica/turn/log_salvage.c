/* log_salvage.c: see log_salvage.h. */
#include "log_salvage.h"

#include "gateway_row.h"
#include "log_replay.h"
#include "log_replay_internal.h"
#include "replica_state.h"
#include "rules.h"

/* No write looks at these rows. */
static const uint32_t ROWS_BESIDE_KEYS = 1U << MAP_ROW_SCRIPTS | 1U << MAP_ROW_USERS;

struct salvaging {
    struct log_salvage *salvage;
    struct write_marks writes;
    struct entry_commands commands;
    enum storage_status status;
    struct storage_error *error;
};

static struct archive_entry as_archived(const struct log_entry *entry)
{
    return (struct archive_entry){.index = entry->id.index,
                                  .term = entry->id.term,
                                  .type = (uint8_t)entry->type,
                                  .size = entry->size,
                                  .bytes = entry->bytes};
}

static void note_skips(void *context, const struct log_entry *entry)
{
    const struct archive_entry archived = as_archived(entry);
    log_replay_note_skips(context, &archived);
}

static const char *find_obstacle(const struct salvaging *salvaging, const struct log_entry *entry)
{
    const struct log_salvage *salvage = salvaging->salvage;
    if (entry->id.index != salvage->applied.index + 1 || entry->id.term < salvage->applied.term) {
        return "it is damaged or missing";
    }
    if ((salvage->lost_rows & ~ROWS_BESIDE_KEYS) != 0) {
        return "writes depend on a record that is left out";
    }
    return write_marks_can_follow(&salvaging->writes, &salvaging->commands)
               ? NULL
               : "it ends a large request that may depend on a lost key";
}

static void take_entry(void *context, const struct log_entry *entry)
{
    struct salvaging *salvaging = context;
    struct log_salvage *salvage = salvaging->salvage;
    if (salvaging->status != STORAGE_OK) {
        return;
    }
    struct raft_payload *payload = raft_payload_copy(entry->bytes, entry->size);
    if (entry->type == RAFT_ENTRY_COMMANDS &&
        entry_commands_read(&salvaging->commands, payload, rules_known(salvage->replay->replica),
                            salvage->map) != NULL) {
        entry_commands_clear(&salvaging->commands); /* applying it says what is wrong */
    }
    salvage->obstacle = salvage->obstacle != NULL ? salvage->obstacle : find_obstacle(salvaging, entry);
    if (salvage->obstacle != NULL) {
        write_marks_leave_out(&salvaging->writes, entry->id.index, &salvaging->commands);
    } else {
        const struct archive_entry archived = as_archived(entry);
        write_marks_follow(&salvaging->writes, entry->id.index, &salvaging->commands);
        salvaging->status = log_replay_apply(salvage->replay, &archived, salvaging->error);
        salvage->applied = entry->id;
    }
    entry_commands_clear(&salvaging->commands);
    raft_payload_unref(payload);
    salvage->progress(salvage->context, "applying the log, entry", entry->id.index,
                      salvaged_log_get_facts(salvage->log)->last.index);
}

/* ---- what is left out ---- */

/* The map changes only in entries. So these come after the last one of the log. */
static void begin_own_entry(struct map *map)
{
    map_begin_entry(map, map_get_meta(map)->applied_index + 1, map_get_meta(map)->applied_term, 0);
}

static void remove_key(void *context, unsigned database, struct map_key key, bool is_whole)
{
    struct salvaging *salvaging = context;
    struct map *map = salvaging->salvage->map;
    if (salvaging->status != STORAGE_OK || !is_whole || !map_delete(map, database, key.bytes, key.size) ||
        !map_is_freeze_due(map)) {
        return;
    }
    map_end_entry(map, 0);
    salvaging->status = log_replay_save(salvaging->salvage->replay, salvaging->error);
    while (map_has_retired_memory(map)) {
        map_free_retired_memory(map);
    }
    begin_own_entry(map);
}

/* What later entries have added to a lost row makes no sense alone. */
static void remove_lost(struct salvaging *salvaging, uint64_t first_index)
{
    struct log_salvage *salvage = salvaging->salvage;
    begin_own_entry(salvage->map);
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        const struct map_row row = map_get_row(salvage->map, (enum map_row_kind)kind);
        if ((salvage->lost_rows & ROWS_BESIDE_KEYS & 1U << kind) != 0 && row.begun_index >= first_index) {
            salvage->lost_rows &= ~(1U << kind);
        } else if ((salvage->lost_rows & ROWS_BESIDE_KEYS & 1U << kind) != 0 && row.size > 0) {
            map_replace_row(salvage->map, (enum map_row_kind)kind, row.bytes, 0);
        }
    }
    salvage_marks_walk(salvage->marks, SALVAGE_LOST, remove_key, salvaging);
    map_end_entry(salvage->map, 0);
}

enum storage_status log_salvage_run(struct log_salvage *salvage, struct storage_error *error)
{
    const struct map_meta *meta = map_get_meta(salvage->map);
    const uint64_t first_index = meta->applied_index + 1;
    salvage->applied = (struct log_entry_id){.term = meta->applied_term, .index = meta->applied_index};
    struct salvaging salvaging = {.salvage = salvage, .error = error};
    salvaging.status = log_replay_create(salvage->map, &salvage->replay, error);
    if (salvaging.status != STORAGE_OK) {
        return salvaging.status;
    }
    salvaging.writes = (struct write_marks){.replica = salvage->replay->replica,
                                            .marks = salvage->marks,
                                            .tell = salvage->tell_write,
                                            .context = salvage->context};
    if (salvage->log != NULL) {
        salvaged_log_read(salvage->log, first_index, note_skips, salvage->replay);
        salvaged_log_read(salvage->log, first_index, take_entry, &salvaging);
        if (salvage->obstacle == NULL &&
            salvage->applied.index < salvaged_log_get_facts(salvage->log)->last.index) {
            salvage->obstacle = "it is damaged or missing";
        }
    }
    entry_commands_deinit(&salvaging.commands);
    if (salvaging.status == STORAGE_OK && (salvage->marks->has_damage || salvage->lost_rows != 0)) {
        remove_lost(&salvaging, first_index);
    }
    if (salvaging.status != STORAGE_OK) {
        return salvaging.status;
    }
    write_marks_doubt_feeds(&salvaging.writes);
    return log_replay_save(salvage->replay, error);
}

enum storage_status log_salvage_open_backup(struct log_salvage *salvage, const struct backup_head *head,
                                            struct backup_source **source, struct storage_error *error)
{
    const enum storage_status status = backup_source_open(salvage->map, head, source, error);
    if (status == STORAGE_OK) {
        map_snapshot_edit_row(backup_source_get_snapshot(*source), MAP_ROW_GATEWAYS, gateway_row_erase_keys);
    }
    return status;
}

void log_salvage_deinit(struct log_salvage *salvage)
{
    log_replay_destroy(salvage->replay);
    salvage->replay = NULL;
}
