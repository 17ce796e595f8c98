/* script_calls.c: what scripts ask of the server: to run commands, whether they may go on, to log a text. */
#include "scripting_internal.h"

#include "access.h"
#include "apply_waiters.h"
#include "audit.h"
#include "client.h"
#include "counted_calls.h"
#include "disk_space.h"
#include "disk_steps.h"
#include "minimum.h"
#include "monitors.h"
#include "replica_state.h"
#include "role_ports.h"
#include "script_reads.h"
#include "scripting.h"
#include "shown_text.h"
#include "statistics.h"
#include "versions.h"

#include "command_local.h"
#include "command_rows.h"
#include "command_text.h"
#include "json_work.h"
#include "map_sizes.h"
#include "request_sizes.h"
#include "script_call.h"

#include <stdio.h>
#include <string.h>

enum {
    STEPS_MAX = 200 * 1000000, /* where there is no clock */
    SAID_BYTES_MAX = 1000,     /* of a text for the log */
};

#define ERROR_JSON_WORK                                                                                      \
    "ERR The JSON writes of a transaction or script may scan 1 GiB together. Nothing of it was carried "     \
    "out. "                                                                                                  \
    "Send fewer at a time, or pipeline them without MULTI. One JSON.MERGE or JSON.ARRAPPEND can add many "   \
    "values."

/* ---- commands ------------------------------------------------------------------------------------ */

bool script_calls_are_at_replica(const struct scripting *scripting)
{
    return scripting->client->scripting->is_at_replica_elsewhere ||
           role_ports_is_at_replica(scripting->client);
}

/* As in Redis, a script with flags is refused before it runs, and one without at its first write. So neither
 * maxmemory nor a replica's port stops one halfway. */
static const char *refuse_script(void *context, uint32_t flags)
{
    struct scripting *scripting = context;
    scripting->script_flags = flags;
    if ((flags & (SCRIPT_SAYS_NOTHING | SCRIPT_NO_WRITES)) == 0 && script_calls_are_at_replica(scripting)) {
        return ROLE_PORTS_READONLY_ERROR;
    }
    scripting->is_over_maxmemory =
        (flags & (SCRIPT_SAYS_NOTHING | SCRIPT_NO_WRITES | SCRIPT_ALLOW_OOM)) == 0 &&
        disk_space_is_over_maxmemory(scripting->replica);
    return scripting->is_over_maxmemory ? ERROR_MAXMEMORY : NULL;
}

/* A full disk has to stop it: see end_script() in script_run.c. */
static const char *refuse_growth(struct scripting *scripting)
{
    const struct script_output *writes = &scripting->writes;
    const bool is_first_write = writes->count == writes->messages_count + writes->reads_count;
    if (is_first_write && (scripting->script_flags & SCRIPT_SAYS_NOTHING) != 0 &&
        disk_space_is_over_maxmemory(scripting->replica)) {
        return ERROR_MAXMEMORY;
    }
    const char *refusal = disk_space_refuses_growth(scripting->replica);
    scripting->lack_of_room = refusal != NULL ? refusal : scripting->lack_of_room;
    return refusal;
}

/* Why the script may not call it now; NULL: it may. */
static const char *find_refusal(struct scripting *scripting, const struct command_call *call,
                                char buffer[COMMAND_ERROR_BYTES_MAX])
{
    const struct replica *replica = scripting->replica;
    const uint64_t flags = call->command->flags;
    if (scripting->excess != NULL) {
        return scripting->excess;
    }
    if (scripting->job.is_lost) { /* within its last command: there is no draft */
        return ERROR_ABANDONED;
    }
    const char *refusal = access_refuses(scripting->client, call, RIGHTS_IN_SCRIPT);
    if (refusal == NULL && (flags & COMMAND_WRITE) != 0 && script_calls_are_at_replica(scripting)) {
        refusal = ROLE_PORTS_READONLY_ERROR;
    }
    if (refusal == NULL) {
        refusal = versions_refuse_command(replica, call, buffer);
    }
    if ((flags & (COMMAND_WRITE | COMMAND_PUBLISHES)) == 0 || refusal != NULL) {
        return refusal;
    }
    if (request_sizes_matter(call->command, call->arguments, call->count)) {
        refusal = request_sizes_refuse(scripting->memory.bytes_max, call, true, buffer);
    }
    if (refusal == NULL && command_grows(call->command, call->arguments, call->count)) {
        refusal = refuse_growth(scripting);
    } else if (refusal == NULL && (refusal = disk_steps_refuse_gaps(scripting->replica, call)) != NULL) {
        scripting->lack_of_room = refusal;
    }
    if (refusal == NULL) {
        const size_t bytes = script_output_size(&scripting->writes) + command_call_size(call);
        scripting->excess = refusal =
            script_output_refuse(scripting, bytes, "The script wrote more than", SCRIPT_DID_NOTHING);
    }
    return refusal;
}

struct command_context script_calls_context(struct scripting *scripting, const struct command_call *call,
                                            struct reply *reply)
{
    return (struct command_context){
        .command = call->command,
        .arguments = call->arguments,
        .arguments_count = call->count,
        .reply = reply,
        .database = call->database,
        .mode = COMMAND_ON_DRAFT,
        .session.selection = &scripting->script_selection,
        .map = scripting->replica->map,
        .encodings = scripting->replica->options.encodings,
        .log_time_ms = scripting->round.clock_ms,
        .clock_ms = scripting->round.clock_ms,
        .write.version = {.index = map_get_meta(scripting->replica->map)->applied_index + 1,
                          .command = scripting->writes.count},
        .write.passes_import = scripting->is_step,
        .write.json_cache = &scripting->json_cache,
        .write.draws = &scripting->round.draws,
        .write.events =
            (waiters_are_in_line(scripting->replica->waiters) || scripting->round.events.feeds != NULL) &&
                    (call->command->flags & COMMAND_WRITE) != 0
                ? &scripting->round.events
                : NULL,
        .memory = &scripting->memory,
        .read.is_polling = apply_waiters_is_polling,
        .session.replica = scripting->replica,
        .session.handle = scripting->client,
    };
}

/* Each node scans the documents again when it applies the entry, and at a restart. Only here can that be
 * refused: what is in the log runs whole, and so does a step of an import.
 *
 * Work that grows only with the size of the request is free, so any number of small documents can be loaded.
 * The first write that needs more has its own limit, and its own error. */
static void check_json_work(struct scripting *scripting, const struct command_context *context)
{
    enum { FREE_WORK = 4096, FREE_WORK_PER_BYTE = 8 };
    if (context->write.json_work <= FREE_WORK || (context->command->flags & COMMAND_WRITE) == 0 ||
        scripting->is_step || !scripting->round.draws.has_newer_json) {
        return;
    }
    uint64_t free_work = FREE_WORK;
    for (uint32_t i = 1; i < context->arguments_count; i++) {
        free_work += FREE_WORK_PER_BYTE * context->arguments[i].size;
    }
    const uint64_t before = scripting->json_work;
    scripting->json_work += max_u64(context->write.json_work, free_work) - free_work;
    if (before > 0 && scripting->json_work > max_u64(before, JSON_WORK_MAX)) {
        scripting->excess = ERROR_JSON_WORK;
    }
}

void script_calls_check_limits(struct scripting *scripting, struct command_context *context)
{
    check_json_work(scripting, context);
    context->refusal = NULL;
    if (!request_memory_take(context, 0) || scripting->memory.is_exceeded) {
        scripting->excess = scripting->memory.error;
    }
}

/* The draft may hold earlier jobs of the round, but only small ones (script_rounds.c). */
void script_calls_check_disk(struct scripting *scripting)
{
    const struct replica *replica = scripting->replica;
    if (!scripting->has_written || scripting->job.is_lost) {
        return;
    }
    scripting->round.disk_bytes = map_draft_disk_bytes(replica->map);
    if (scripting->round.disk_bytes > disk_steps_limits(replica)->command && scripting->excess == NULL) {
        scripting->excess = ERROR_STEP_TOO_LARGE;
    }
}

void script_calls_keep(struct scripting *scripting, const struct script_state_entry *entry)
{
    const struct command *command = command_by_opcode(entry->opcode);
    const struct argument arguments[] = {command_name_argument(command), entry->bytes};
    script_output_add(&scripting->writes, &(struct command_call){command, arguments, 2, 0});
    scripting->has_written = true;
}

/* The script may answer with it, and then it does not count again. NULL: the reply is no error. */
static const char *note_error(struct scripting *scripting, const struct byte_buffer *reply, size_t begin)
{
    const char *text = (const char *)byte_buffer_front(reply) + begin;
    const size_t size = byte_buffer_size(reply) - begin;
    if (size <= 1 || text[0] != '-') {
        return NULL;
    }
    (void)snprintf(scripting->call_error, sizeof scripting->call_error, "%.*s", (int)strcspn(text + 1, "\r"),
                   text + 1);
    return scripting->call_error;
}

static void note_rejected(struct scripting *scripting, const struct script_call *asked, size_t begin)
{
    const struct argument *name = &asked->arguments[0];
    if (scripting->job.was_counted) {
        return;
    }
    const struct command *command = command_find(name->bytes, name->size);
    (void)note_error(scripting, asked->reply->out, begin);
    if (scripting->client->kind == CLIENT_REMOTE) {
        counted_calls_note_refusal(scripting, command, scripting->call_error);
    } else {
        statistics_note_refusal(scripting->replica, command, scripting->call_error);
    }
}

/* A script that runs again was counted and shown the first time. It wrote nothing then, but may do so now. */
static bool was_counted(const struct scripting *scripting, const struct command *command)
{
    return scripting->job.was_counted && (command->flags & (COMMAND_WRITE | COMMAND_PUBLISHES)) == 0;
}

static void run_counted(struct scripting *scripting, struct command_context *run)
{
    const struct byte_buffer *reply = run->reply->out;
    const size_t begin = byte_buffer_size(reply);
    if (was_counted(scripting, run->command)) {
        command_run(run);
        return;
    }
    if (scripting->client->kind == CLIENT_REMOTE) {
        const uint64_t ns = statistics_run_for_other_node(scripting->replica, run, &scripting->client->info);
        counted_calls_note_run(scripting, run, ns, note_error(scripting, reply, begin));
    } else {
        statistics_run(scripting->replica, run, &scripting->client->info);
        (void)note_error(scripting, reply, begin);
    }
}

static void run_call(void *context, const struct script_call *asked)
{
    struct scripting *scripting = context;
    const size_t begin = byte_buffer_size(asked->reply->out);
    const struct command *command = script_call_find(scripting->replica->map, asked);
    const struct command_call call = {command, asked->arguments, asked->arguments_count,
                                      scripting->script_selection.database};
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *refusal = command == NULL ? NULL : find_refusal(scripting, &call, buffer);
    if (refusal != NULL) {
        reply_error(asked->reply, refusal);
    }
    if (command == NULL || refusal != NULL) {
        note_rejected(scripting, asked, begin);
        return;
    }
    struct command_context run = script_calls_context(scripting, &call, asked->reply);
    struct command_local local;
    if (command_is_local(command, call.arguments, call.count)) {
        scripting->replica->sessions->fill_local_command(scripting->client, &run, &local);
    }
    run.read.is_in_script = true;
    run.counts.capitals = command_capitals(&call.arguments[0]);
    run_counted(scripting, &run);
    const bool was_refused = run.refusal != NULL; /* for a feed: it must not take others with it */
    script_calls_check_limits(scripting, &run);
    if (task_is_stopped(&scripting->task)) { /* the script is over, and the command did not get its pages */
        asked->reply->out->end = asked->reply->out->start + begin;
        reply_error(asked->reply, ERROR_ABANDONED);
    }
    scripting->job.saw_draft = scripting->job.saw_draft || run.read.is_ahead_of_map;
    if (!was_counted(scripting, command)) {
        monitors_tell_call(scripting->replica, &call);
    }
    shown_calls_note(scripting, &call);
    /* What has failed at a limit might succeed in the log, if its entry raises the rules. */
    if ((command->flags & (COMMAND_WRITE | COMMAND_PUBLISHES)) != 0 && !run.write.met_limit) {
        if (command->run == command_del && call.count == 2 && !was_refused) {
            script_output_add_removal(&scripting->writes, &call);
        } else {
            script_output_add(&scripting->writes, &call);
        }
        scripting->has_written = true;
    }
    if (scripting->job.records_reads && (command->flags & COMMAND_READ) != 0) {
        script_reads_record(scripting, &call);
    }
    if ((command->flags & COMMAND_CLEARS) != 0) {
        audit_order(scripting->replica, &scripting->client->info, command, call.arguments, call.count);
    }
}

static bool allows(void *context, const struct argument *arguments, uint32_t count)
{
    const struct scripting *scripting = context;
    const struct command_call call = {command_find(arguments[0].bytes, arguments[0].size), arguments, count,
                                      scripting->script_selection.database};
    return access_allows(scripting->client, &call);
}

/* ---- time ---------------------------------------------------------------------------------------- */

static enum script_verdict may_go_on(void *context, uint64_t steps)
{
    struct scripting *scripting = context;
    script_time_maybe_pause(scripting);
    scripting->was_stopped =
        (steps > STEPS_MAX && scripting->replica->io.clock_ns == NULL) || !script_time_is_left(scripting);
    return !scripting->was_stopped    ? SCRIPT_GOES_ON
           : scripting->job.is_killed ? SCRIPT_KILLED
                                      : SCRIPT_TIMED_OUT;
}

static uint64_t read_clock_ns(void *context)
{
    return statistics_clock_ns(((const struct scripting *)context)->replica);
}

static uint64_t read_used_ns(void *context)
{
    return ((const struct scripting *)context)->job.counted_ns;
}

/* ---- the rest ------------------------------------------------------------------------------------ */

static void log_text(void *context, enum script_log_level level, const char *text, size_t size)
{
    struct scripting *scripting = context;
    char shown[SAID_BYTES_MAX];
    shown_text_sentence(shown, sizeof shown, text, size);
    replica_log(scripting->replica, level == SCRIPT_LOG_WARNING ? REPLICA_LOG_WARNING : REPLICA_LOG_INFO,
                "script-says", "text=\"%s\"", shown);
}

void script_calls_begin(struct replica *replica, struct replica_client *client)
{
    struct scripting *scripting = replica->sessions->scripting;
    scripting->replica = replica;
    scripting->client = client;
    scripting->was_stopped = scripting->has_written = scripting->is_once = scripting->is_step = false;
    scripting->excess = NULL;
    scripting->json_work = 0;
    request_memory_init(&scripting->memory, replica_write_bytes_max(replica), 0);
    scripting->memory.draft_before = map_draft_bytes(replica->map);
    scripting->is_over_maxmemory = scripting->changes_users = scripting->changes_scripts = false;
    scripting->has_shared = scripting->sets_caches = false;
    script_output_clear(&scripting->writes);
}

/* Lua may need four times its limit (script_host.h). Small nodes count on scripts that need less. Large ones
 * stop at a size that Lua can copy or collect between two heartbeats: it cannot pause in that. */
static uint64_t find_lua_bytes_max(uint64_t request_bytes_max)
{
    enum { USUAL_BYTES = 64 * 1024 * 1024, BYTES_MAX = 288 * 1024 * 1024 };
    return max_u64(min_u64(request_bytes_max, USUAL_BYTES), min_u64(request_bytes_max / 4, BYTES_MAX));
}

struct script_host script_calls_host(struct scripting *scripting)
{
    return (struct script_host){
        .context = scripting,
        .refuses = refuse_script,
        .call = run_call,
        .may_go_on = may_go_on,
        .memory_bytes_max = find_lua_bytes_max(replica_request_bytes_max(scripting->replica)),
        .reply_bytes_max = script_output_bytes_max(scripting->replica),
        .time_over = SCRIPT_TIME_OVER,
        .clock_ns = read_clock_ns,
        .used_ns = read_used_ns,
        .allows = allows,
        .log = log_text,
    };
}
