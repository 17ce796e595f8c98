/* commands_raft.c: RAFT. What changes the members is taken apart here, and done by the replica that leads. */
#include "backup_form.h"
#include "command_local.h"
#include "command_text.h"
#include "load_json.h"
#include "node_rows.h"
#include "number_parse.h"

static void raft_top(struct command_context *context)
{
    struct byte_buffer text = {0};

    load_json_write(&(struct json_text){.to = &text}, NULL, context->local->node);
    reply_verbatim_text(context->reply, (const char *)byte_buffer_front(&text), byte_buffer_size(&text));
    byte_buffer_deinit(&text);
}

/* ---- changes -------------------------------------------------------------------------------------- */

static bool take_id(struct command_context *context, uint32_t position, uint64_t *id)
{
    const struct argument *word = &context->arguments[position];
    int64_t number;
    if (!number_parse_int64(word->bytes, word->size, &number) || number < 1) {
        reply_error(context->reply, "ERR a node's id is a number from 1");
        return false;
    }
    *id = (uint64_t)number;
    return true;
}

/* RAFT ADD id host:port [LEARNER | STANDBY | VOTER] */
static void raft_add(struct command_context *context)
{
    struct command_change change = {.kind = COMMAND_CHANGE_ADD};
    change.is_standby = context->arguments_count == 5 && command_word_is(&context->arguments[4], "standby");
    if (context->arguments_count > 5 || (context->arguments_count == 5 && !change.is_standby &&
                                         !command_word_is(&context->arguments[4], "learner") &&
                                         !command_word_is(&context->arguments[4], "voter"))) {
        reply_error(context->reply, "ERR syntax error");
        return;
    }
    if (take_id(context, 2, &change.node_id)) {
        change.address = context->arguments[3];
        change.stays_learner =
            context->arguments_count == 5 && command_word_is(&context->arguments[4], "learner");
        context->local->change = change;
    }
}

static void raft_promote(struct command_context *context)
{
    struct command_change change = {.kind = COMMAND_CHANGE_PROMOTE};
    if (take_id(context, 2, &change.node_id)) {
        context->local->change = change;
    }
}

static void raft_remove(struct command_context *context)
{
    struct command_change change = {.kind = COMMAND_CHANGE_REMOVE};
    if (take_id(context, 2, &change.node_id)) {
        context->local->change = change;
    }
}

static void raft_replace(struct command_context *context)
{
    struct command_change change = {.kind = COMMAND_CHANGE_REPLACE};
    if (take_id(context, 2, &change.node_id) && take_id(context, 3, &change.other_id)) {
        change.address = context->arguments[4];
        context->local->change = change;
    }
}

static void raft_address(struct command_context *context)
{
    struct command_change change = {.kind = COMMAND_CHANGE_ADDRESS};
    if (take_id(context, 2, &change.node_id)) {
        change.address = context->arguments[3];
        context->local->change = change;
    }
}

/* RAFT TRANSFER [id] */
static void raft_transfer(struct command_context *context)
{
    struct command_change change = {.kind = COMMAND_CHANGE_TRANSFER};
    if (context->arguments_count > 3) {
        reply_error(context->reply, "ERR syntax error");
    } else if (context->arguments_count == 2 || take_id(context, 2, &change.node_id)) {
        context->local->change = change;
    }
}

static bool take_count(const struct argument *word, int64_t *number)
{
    return number_parse_int64(word->bytes, word->size, number) && *number >= 0;
}

/* The cluster version that has brought its latest row; 0: an earlier one than 10. */
static int64_t version_of_data(const struct map *map)
{
    _Static_assert(MAP_ROWS_COUNT == MAP_ROW_SHARED + 1, "a new row has a later version");
    return map_get_row(map, MAP_ROW_SKIPS).size > 0 || map_get_row(map, MAP_ROW_SHARED).size > 0
               ? BACKUP_VERSION_KNOWN
               : 0;
}

/* RAFT BACKUP [version]. What follows is on the connection instead of a reply, and the connection is for
 * nothing else any more (docs/internals/design.md, "Backups"). kvcli checks every byte. So it says up to
 * which cluster version it knows the data. Those that say nothing know 9 at most. */
static void raft_backup(struct command_context *context)
{
    int64_t version = 0;
    if (context->arguments_count > 3 ||
        (context->arguments_count == 3 && !take_count(&context->arguments[2], &version))) {
        reply_error(context->reply, "ERR syntax error");
    } else if (context->map != NULL && version < version_of_data(context->map)) {
        reply_error(context->reply,
                    "ERR this kvcli is too old for the cluster's data, and can make no more backups: "
                    "install kvcli " KVD_VERSION " or later on this machine");
    } else {
        context->local->wants_backup = true;
    }
}

static void reply_ok_or_obstacle(struct command_context *context, const char *obstacle)
{
    if (obstacle != NULL) {
        reply_error_format(context->reply, "ERR %s", obstacle);
    } else {
        reply_simple(context->reply, "OK");
    }
}

/* RAFT COMPACT [CANCEL]: see server/replica/disk/compaction.c. */
static void raft_compact(struct command_context *context)
{
    const bool cancels = context->arguments_count == 3 && command_word_is(&context->arguments[2], "cancel");
    if (context->arguments_count > 2 && !cancels) {
        reply_error(context->reply, "ERR syntax error");
        return;
    }
    reply_ok_or_obstacle(context, context->local->compact(context->session.handle, cancels));
}

/* RAFT TRUST: see raft/raft_doubt.h. */
static void raft_trust(struct command_context *context)
{
    reply_ok_or_obstacle(context, context->local->trust_log(context->session.handle));
}

/* RAFT LOG index [behind-ms]: see server/replica/session/reads/log_export.c. */
static void raft_log(struct command_context *context)
{
    int64_t first, behind_ms = -1;
    if (context->arguments_count > 4) {
        reply_error(context->reply, "ERR syntax error");
    } else if (!take_count(&context->arguments[2], &first) ||
               (context->arguments_count == 4 && !take_count(&context->arguments[3], &behind_ms))) {
        reply_error(context->reply, ERROR_NOT_AN_INTEGER);
    } else {
        context->local->log.is_wanted = true;
        context->local->log.first = (uint64_t)first;
        context->local->log.behind_ms = behind_ms;
        context->local->client->is_own |= behind_ms >= 0;
    }
}

/* RAFT OFFSITE BACKUP unix-ms | ARCHIVE behind-ms: see log_export.c too. */
static void raft_offsite(struct command_context *context)
{
    struct command_offsite told = {.is_told = true,
                                   .is_archive = command_word_is(&context->arguments[2], "archive")};
    if (!told.is_archive && !command_word_is(&context->arguments[2], "backup")) {
        reply_error(context->reply, ERROR_SYNTAX);
    } else if (!take_count(&context->arguments[3], &told.ms)) {
        reply_error(context->reply, ERROR_NOT_AN_INTEGER);
    } else {
        context->local->offsite = told;
        reply_simple(context->reply, "OK");
    }
}

const struct command_subcommand COMMAND_RAFT_SUBCOMMANDS[] = {
    {"add", -4, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_add,
     "Adds a node as a learner. By default, it becomes a voter when it has caught up.",
     "id host:port [LEARNER | STANDBY | VOTER]", NULL, NULL},
    {"address", 4, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_address,
     "Changes the address at which the other members reach a member.", "id host:port", NULL, NULL},
    {"backup", -2, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_backup,
     "Streams a backup of this node's data. kvcli backup uses it.", "[version]", NULL,
     "O(N) where N is the size of the data"},
    {"compact", -2, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_compact,
     "Starts to shrink this node's data file. kvcli compact uses it.", "[CANCEL]", NULL,
     "O(N) in the background, where N is the size of the data"},
    {"help", 2, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL,
     NULL},
    {"log", -3, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_log,
     "Returns committed log entries. kvcli archive uses it.", "index [behind-ms]", NULL,
     "O(N) where N is the size of the entries that are returned"},
    {"offsite", 4, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_offsite,
     "Records how recent the copy in object storage is. kvcli upload and kvcli archive use it.",
     "<BACKUP unix-ms | ARCHIVE behind-ms>", NULL, NULL},
    {"promote", 3, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_promote,
     "Makes a learner a voter, as soon as it has caught up.", "id", NULL, NULL},
    {"remove", 3, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_remove,
     "Removes a member from the cluster.", "id", NULL, NULL},
    {"replace", 5, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_replace,
     "Adds a new node, and swaps it for a member in one step when it has caught up.",
     "old-id new-id host:port", NULL, NULL},
    {"status", -2, COMMAND_ONLY_ASKS | COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE | COMMAND_ALLOW_BUSY,
     command_raft_status, "Returns the state of this node, and its view of the cluster.", "[READ]", NULL,
     "O(N) where N is the number of nodes and gateways"},
    {"top", 2, COMMAND_ONLY_ASKS | COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE | COMMAND_ALLOW_BUSY,
     raft_top, "Returns the latencies and the sources of load, as JSON. kvcli top uses it.", "", NULL,
     "O(N) where N is the number of sampled keys and clients"},
    {"transfer", -2, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_transfer,
     "Hands leadership to another voter.", "[id]", NULL, NULL},
    {"trust", 2, COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE, raft_trust,
     "Lets a node vote although it may have lost its last write. This can lose acknowledged writes.", "",
     NULL, NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
