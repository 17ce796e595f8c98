/* look_ahead.c: see look_ahead.h. */
#include "look_ahead.h"

#include "command_preload.h"
#include "minimum.h"
#include "replica_state.h"
#include "request_memory.h"
#include "skips.h"
#include "transaction_walk.h"

enum {
    ARGUMENTS_MAX = 2048, /* of the commands of one look; its first one may have more */
    ROUNDS_MAX = 8,
    /* Mostly only leaves are missing, and then the pages of large values. Further rounds are left out after
     * so many misses, because the first pages may leave memory meanwhile. */
    SURE_ROUNDS = 2,
    MISSES_MAX = 4096,
    /* A larger command reads ahead by itself. */
    TRIED_ARGUMENTS_MAX = 128,
    TRIED_BYTES_MAX = 256 * 1024,
    TRIED_MEMORY_BYTES = 1024 * 1024,
    /* A draft that misses a page pays for so many drafts. Each unpaid one leaves later commands without. */
    DRAFTS_PER_MISS = 32,
    RESTS_PER_DRAFT = 8,
    UNPAID_DRAFTS_MAX = 2 * LOOK_AHEAD_COMMANDS, /* of one look: a transaction may be very long */
};

struct coming_command {
    struct skip_place place;
    struct raft_payload *payload; /* with a reference; NULL: it is in the entry that is being applied */
    size_t at;                    /* in the payload */
    bool has_pages;
};

struct look {
    struct replica *replica;
    uint32_t count;
    uint64_t arguments_count;
    int64_t unpaid_drafts;
    struct coming_command commands[LOOK_AHEAD_COMMANDS];
    struct argument_list arguments; /* of the last command that was decoded */
};

/* ---- which commands come ---- */

static bool has_room(const struct look *look)
{
    return look->count < LOOK_AHEAD_COMMANDS && look->arguments_count < ARGUMENTS_MAX;
}

static void add(struct look *look, struct coming_command command, uint32_t arguments_count)
{
    look->commands[look->count++] = command;
    look->arguments_count += arguments_count;
    look->replica->application->look_ahead.end =
        (struct skip_place){command.place.index, command.place.number + 1};
}

/* NULL: it is not committed, or not in memory. */
static const struct raft_entry *find_entry(const struct replica *replica, uint64_t index)
{
    const struct look_ahead *ahead = &replica->application->look_ahead;
    if (replica->raft != NULL) {
        return raft_find_committed(replica->raft, index);
    }
    const uint64_t i = ahead->given_count == 0 ? 0 : index - ahead->given[0].id.index;
    return i < ahead->given_count ? &ahead->given[i] : NULL;
}

/* False: the look ends here. An entry with other rules, or one that makes no sense, waits for its turn. */
static bool add_entry(struct look *look, const struct raft_entry *entry)
{
    struct raft_payload *payload = entry->payload;
    struct entry_header header;
    struct command_call call;
    if (entry->type != RAFT_ENTRY_COMMANDS || payload == NULL || payload->size > LOOK_AHEAD_ENTRY_BYTES_MAX ||
        !entry_codec_read_header(payload->bytes, payload->size, &header) ||
        header.rules_version > map_get_meta(look->replica->map)->rules_version) {
        return false;
    }
    size_t at = ENTRY_HEADER_BYTES;
    for (uint32_t i = 0; i < header.commands_count && has_room(look); i++) {
        const size_t size =
            command_call_read(payload->bytes + at, payload->size - at, &look->arguments, &call);
        if (size == 0) {
            return false;
        }
        raft_payload_ref(payload);
        add(look, (struct coming_command){.place = {entry->id.index, i}, .payload = payload, .at = at},
            call.count);
        at += size;
    }
    return header.commands_count > 0;
}

static void gather(struct look *look)
{
    const struct application *application = look->replica->application;
    uint64_t index = application->entry.id.index;
    for (uint32_t i = application->next_command; i < application->commands.count && has_room(look); i++) {
        add(look, (struct coming_command){.place = {index, i}},
            application->commands.list[i].arguments_count);
    }
    const struct raft_entry *entry;
    while (has_room(look) && (entry = find_entry(look->replica, ++index)) != NULL && add_entry(look, entry)) {
    }
}

static struct command_call decode(struct look *look, const struct coming_command *coming)
{
    return coming->payload == NULL
               ? entry_commands_call(&look->replica->application->commands, coming->place.number)
               : command_call_read_own(coming->payload->bytes + coming->at, &look->arguments);
}

/* ---- drafts ---- */

/* No command is tried while any may be skipped, nor up to one at which the node has died: that may have
 * happened only on the draft. A leader's scripts keep their own draft while their entries are applied. */
static bool may_try_drafts(const struct replica *replica)
{
    return replica->application->look_ahead.has_drafts && !skips_may_cover(replica) &&
           replica->application->entry.id.index > replica->options.died_at_index &&
           !map_has_draft(replica->map);
}

static bool is_worth_a_draft(const struct command_call *call)
{
    const uint64_t wanted = COMMAND_WRITE | COMMAND_COLLECTION;
    return (call->command->flags & (wanted | COMMAND_INTERNAL)) == wanted &&
           call->count <= TRIED_ARGUMENTS_MAX && command_call_size(call) <= TRIED_BYTES_MAX;
}

/* Adds what it has missed to the task that applies. False: it has missed something. */
static bool try_on_draft(struct replica *replica, const struct command_call *call, struct skip_place place)
{
    struct application *application = replica->application;
    struct map *map = replica->map;
    struct reply nobody = {.protocol = 2};
    struct command_draws draws = application->draws;
    struct request_memory memory;
    struct command_context context =
        command_call_context(COMMAND_ON_DRAFT, call, &nobody, map, application->log_time_ms);
    struct map_task never_pauses = {.is_final = application->task.map.is_final,
                                    .is_quick = true,
                                    .work_begin = map_work_bytes(map),
                                    .bytes_max = PAGE_WAIT_BYTES,
                                    .checks_all = true};
    request_memory_init(&memory, TRIED_MEMORY_BYTES, 0);
    context.memory = &memory;
    context.encodings = replica->options.encodings;
    context.write.version = (struct map_version){.index = place.index, .command = place.number};
    context.write.draws = &draws;
    context.write.passes_import = true;
    context.read.touches_nothing = true;

    struct map_task *applies = map_set_task(map, &never_pauses);
    map_draft_on(map);
    command_run(&context);
    map_draft_off(map);
    map_draft_drop(map);
    (void)map_set_task(map, applies);

    const bool has_pages = never_pauses.missing.count == 0;
    for (uint32_t i = 0; i < never_pauses.missing.count; i++) {
        page_list_add(&applies->missing, never_pauses.missing.runs[i]);
    }
    page_list_deinit(&never_pauses.missing);
    application->look_ahead.wants_drafts |= !has_pages;
    return has_pages;
}

/* ---- rounds ---- */

/* False: pages are missing. command_preload() pauses when the task is full, or has worked for a turn. */
static bool ask_for_pages(struct look *look, const struct coming_command *coming)
{
    struct replica *replica = look->replica;
    const struct task *task = &replica->application->task;
    const struct command_call call = decode(look, coming);
    bool has_pages = true;
    FOR_EACH_COMMAND (walk, &call) {
        const uint64_t misses_count = task->map.misses_count;
        if (!command_preload(replica->map, &walk.call) || task_is_stopped(task)) {
            break;
        }
        if (task->map.misses_count != misses_count) {
            has_pages = false;
        } else if (is_worth_a_draft(&walk.call) && look->unpaid_drafts < UNPAID_DRAFTS_MAX &&
                   may_try_drafts(replica)) {
            application_note_running(replica, coming->place, call.command);
            const bool has_missed = !try_on_draft(replica, &walk.call, coming->place);
            application_note_running(replica, coming->place, NULL);
            look->unpaid_drafts += has_missed ? 1 - DRAFTS_PER_MISS : 1;
            has_pages &= !has_missed;
        }
    }
    return has_pages;
}

static void run_rounds(struct look *look)
{
    const struct task *task = &look->replica->application->task;
    const uint64_t misses_count = task->map.misses_count;
    bool has_all = false;
    for (int round = 0; round < ROUNDS_MAX && !has_all && !task_is_stopped(task) &&
                        (round < SURE_ROUNDS || task->map.misses_count - misses_count < MISSES_MAX);
         round++) {
        has_all = true;
        for (struct coming_command *coming = look->commands; coming < look->commands + look->count;
             coming++) {
            coming->has_pages = coming->has_pages || ask_for_pages(look, coming);
            has_all &= coming->has_pages;
        }
        (void)map_await_pages(look->replica->map);
    }
}

static void __attribute__((noinline)) look_at_cold_data(struct replica *replica)
{
    struct application *application = replica->application;
    struct look_ahead *ahead = &application->look_ahead;
    struct look look = {.replica = replica};

    ahead->has_drafts = ahead->wants_drafts && ahead->rests_count == 0;
    ahead->wants_drafts = false;
    gather(&look);
    (void)map_set_task(replica->map, &application->task.map);
    application->task.map.checks_all = true;
    run_rounds(&look);
    application->task.map.checks_all = false;
    ahead->misses_count = application->task.map.misses_count;
    (void)map_set_task(replica->map, NULL);
    ahead->rests_count -= min_u64(ahead->rests_count, look.count);
    ahead->rests_count += look.unpaid_drafts > 0 ? (uint64_t)look.unpaid_drafts * RESTS_PER_DRAFT : 0;
    for (uint32_t i = 0; i < look.count; i++) {
        raft_payload_unref(look.commands[i].payload);
    }
    argument_list_deinit(&look.arguments);
}

bool look_ahead_is_wanted(const struct replica *replica)
{
    return replica->application->look_ahead.wants_drafts || map_is_cold(replica->map);
}

void look_ahead_note_pause(struct replica *replica)
{
    struct look_ahead *ahead = &replica->application->look_ahead;
    if (ahead->misses_count != replica->application->task.map.misses_count) {
        ahead->misses_count = replica->application->task.map.misses_count;
        ahead->wants_drafts = true;
        ahead->end = ahead->has_drafts || ahead->rests_count > 0 ? ahead->end : (struct skip_place){0};
    }
}

void look_ahead_run(struct replica *replica)
{
    struct application *application = replica->application;
    if (look_ahead_is_wanted(replica)) {
        look_at_cold_data(replica);
    } else {
        application->look_ahead.has_drafts = false;
        application->look_ahead.end = (struct skip_place){application->entry.id.index,
                                                          application->next_command + COMMAND_PRELOAD_STEP};
    }
}
