/* write_marks.c: see write_marks.h. The replica's state is that before the entry. */
#include "write_marks.h"

#include "command_key_use.h"
#include "command_text.h"
#include "commands_databases.h"
#include "feeds.h"
#include "import_row.h"
#include "once.h"
#include "replica_state.h"
#include "skips.h"
#include "transaction_walk.h"
#include "upload.h"
#include "waiters.h"

#include <string.h>

enum { SAFE_EXPIRY_DIGITS = 15 }; /* a longer one may overflow, and fail its command */

struct entry_walk {
    struct write_marks *writes;
    struct salvage_marks *marks;
    struct map *map;
    const struct entry_commands *commands;
    uint64_t index;
    uint32_t number;   /* of the command that is looked at */
    bool is_left_out;  /* the entry is not applied */
    bool may_refuse;   /* something in this entry or before it may keep any write from running */
    bool has_swapped;  /* so the map has other databases under these numbers */
    bool has_gateways; /* their table has changed */
    bool has_new_marks;
};

struct named_key {
    unsigned database;
    struct map_key key;
    uint32_t position, use;
};

/* *named is zero at first. */
static bool next_key(const struct command_call *call, struct named_key *named)
{
    named->position = command_next_key(call->command, call->arguments, call->count, named->position);
    if (named->position == 0) {
        return false;
    }
    named->database = named->position == 1 ? call->database : command_target(call);
    named->key =
        (struct map_key){call->arguments[named->position].bytes, call->arguments[named->position].size};
    named->use = command_key_use(call->command, call->arguments, call->count, named->position);
    return true;
}

#define FOR_EACH_KEY(named, call) for (struct named_key named = {0}; next_key(call, &(named));)

static bool is_named(const struct command_call *call, const char *name)
{
    return strcmp(call->command->name, name) == 0;
}

static enum salvage_mark worse(enum salvage_mark one, enum salvage_mark other)
{
    return one > other ? one : other;
}

/* ---- single keys ---- */

/* SALVAGE_SOUND or worse. A key that is not there may be one whose name is lost. */
static enum salvage_mark judge_key(const struct entry_walk *walk, unsigned database, struct map_key key)
{
    const enum salvage_mark mark = salvage_marks_get(walk->marks, database, key);
    const bool may_be_lost =
        mark == SALVAGE_UNMARKED && walk->marks->databases[database].unnamed_count > 0 &&
        (walk->has_swapped || !map_look(walk->map, database, key.bytes, key.size, &(struct map_value){0}));
    return may_be_lost ? SALVAGE_DOUBTED : worse(mark, SALVAGE_SOUND);
}

static void raise_mark(struct entry_walk *walk, unsigned database, struct map_key key, enum salvage_mark mark)
{
    const enum salvage_mark before = salvage_marks_get(walk->marks, database, key);
    walk->has_new_marks |= before < mark;
    if (before < mark || key.size > MAP_SHORT_KEY_BYTES_MAX) { /* its mark may lack the whole key */
        salvage_marks_set(walk->marks, database, key, worse(before, mark));
    }
}

/* ---- blocked clients ---- */

/* `marks_keys`: doubts the keys of the pop. Otherwise it says whether one has a mark. */
static bool visit_pop(struct entry_walk *walk, const struct command_call *pop, bool marks_keys)
{
    bool has_mark = false;
    FOR_EACH_COMMAND (inner, pop) {
        FOR_EACH_KEY(named, &inner.call)
        {
            has_mark = has_mark || judge_key(walk, named.database, named.key) > SALVAGE_SOUND;
            if (marks_keys) {
                raise_mark(walk, named.database, named.key, SALVAGE_DOUBTED);
            }
        }
    }
    return has_mark;
}

/* The same for all pops that may not be over: those of the table, and those of this entry so far. */
static bool visit_pops(struct entry_walk *walk, bool marks_keys)
{
    struct argument_list arguments = {0};
    bool has_mark = false;
    FOR_EACH_WAITER (waiter, walk->writes->replica->waiters) {
        const struct command_call call = command_call_read_own(waiter->encoded, &arguments);
        has_mark |= visit_pop(walk, &call, marks_keys);
    }
    for (uint32_t i = 0; i < walk->number; i++) {
        const struct command_call call = entry_commands_call(walk->commands, i);
        has_mark |= call.command->opcode == COMMAND_OPCODE_POP && visit_pop(walk, &call, marks_keys);
    }
    argument_list_deinit(&arguments);
    return has_mark;
}

static void doubt_pops(struct entry_walk *walk)
{
    if (!walk->writes->doubts_pops) {
        walk->writes->doubts_pops = true;
        (void)visit_pops(walk, true);
    }
}

static void check_pops(struct entry_walk *walk)
{
    if (walk->has_new_marks && !walk->writes->doubts_pops && visit_pops(walk, false)) {
        doubt_pops(walk);
    }
    walk->has_new_marks = false;
}

/* ---- one command ---- */

static bool is_replacing(const struct entry_walk *walk, const struct command_call *call)
{
    static const char *const EXPIRIES[] = {"ex", "px", "exat", "pxat"};
    char buffer[COMMAND_ERROR_BYTES_MAX];
    bool replaces = command_only_replaces(call->command, call->count);
    for (size_t i = 0; i < sizeof EXPIRIES / sizeof *EXPIRIES && is_named(call, "set") && call->count == 5;
         i++) {
        replaces |= command_word_is(&call->arguments[3], EXPIRIES[i]) &&
                    call->arguments[4].size <= SAFE_EXPIRY_DIGITS;
    }
    if (!replaces || command_validate(call->command, call->arguments, call->count, buffer) != NULL ||
        ((is_named(call, "setex") || is_named(call, "psetex")) &&
         call->arguments[2].size > SAFE_EXPIRY_DIGITS)) {
        return false;
    }
    FOR_EACH_KEY(named, call)
    {
        if (feeds_find(walk->map, call->database, &call->arguments[named.position], NULL)) {
            return false;
        }
    }
    return true;
}

static void replace_keys(struct entry_walk *walk, const struct command_call *call)
{
    const enum salvage_mark after = walk->writes->doubts_pops ? SALVAGE_DOUBTED : SALVAGE_SOUND;
    bool was_lost = false;
    FOR_EACH_KEY(named, call)
    {
        const enum salvage_mark before = salvage_marks_get(walk->marks, named.database, named.key);
        was_lost |= before == SALVAGE_LOST;
        if (before > after) {
            salvage_marks_set(walk->marks, named.database, named.key, after);
        } else if (before == SALVAGE_UNMARKED && walk->marks->databases[named.database].unnamed_count > 0) {
            salvage_marks_set(walk->marks, named.database, named.key, SALVAGE_SOUND);
        }
    }
    if (was_lost) {
        walk->writes->tell(walk->writes->context, walk->index, call, SALVAGE_SOUND);
    }
}

/* Random draws follow from the digest of all data. A pattern of SORT may name any key. */
static bool depends_on_all(const struct command_call *call)
{
    bool has_pattern = false;
    for (uint32_t i = 2; i < call->count && (call->command->flags & COMMAND_READS_BY_PATTERN) != 0; i++) {
        has_pattern |=
            command_word_is(&call->arguments[i], "by") || command_word_is(&call->arguments[i], "get");
    }
    return has_pattern || is_named(call, "spop");
}

/* How far the outcome of a command can be trusted. One that only overwrites a lost key, as RENAME does, has
 * most likely done the same as at the node. */
static enum salvage_mark judge_call(const struct entry_walk *walk, const struct command_call *call)
{
    const struct salvage_database *databases = walk->marks->databases;
    const unsigned target = command_target(call);
    const bool crosses =
        target != call->database && (databases[call->database].is_doubted || databases[target].is_doubted);
    enum salvage_mark mark = crosses || depends_on_all(call) ? SALVAGE_DOUBTED : SALVAGE_SOUND;
    FOR_EACH_KEY(named, call)
    {
        const enum salvage_mark own = judge_key(walk, named.database, named.key);
        const bool is_target = (named.use & (KEY_OW | KEY_UPDATE | KEY_ACCESS)) == (KEY_OW | KEY_UPDATE) &&
                               (call->command->flags & COMMAND_REPLACES) == 0;
        mark = worse(mark, is_target && own == SALVAGE_LOST ? SALVAGE_DOUBTED : own);
        if (target != call->database && is_named(call, "move")) {
            mark = worse(mark, judge_key(walk, target, named.key));
        }
    }
    return mark;
}

static void mark_keys(struct entry_walk *walk, const struct command_call *call, enum salvage_mark mark)
{
    FOR_EACH_KEY(named, call)
    {
        if (mark == SALVAGE_DOUBTED && !walk->is_left_out && (named.use & KEY_OW) != 0 &&
            salvage_marks_get(walk->marks, named.database, named.key) == SALVAGE_LOST) {
            salvage_marks_set(walk->marks, named.database, named.key, mark);
        } else if ((named.use & (KEY_RO | KEY_NOT_KEY)) == 0) {
            raise_mark(walk, named.database, named.key, mark);
        }
        if (is_named(call, "move")) {
            raise_mark(walk, command_target(call), named.key, mark);
        }
    }
    walk->writes->tell(walk->writes->context, walk->index, call, walk->is_left_out ? SALVAGE_LOST : mark);
}

/* FLUSHDB, FLUSHALL and SWAPDB. False: it is none of them. */
static bool follow_databases(struct entry_walk *walk, const struct command_call *call, bool is_certain,
                             bool is_doubted)
{
    struct salvage_database *databases = walk->marks->databases;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    uint8_t pair[2];
    const bool swaps = command_swaps(call, pair), clears = (call->command->flags & COMMAND_CLEARS) != 0;
    is_certain = is_certain && (swaps || clears) && !walk->writes->doubts_pops &&
                 !(swaps && feeds_exist(walk->map)) &&
                 command_validate(call->command, call->arguments, call->count, buffer) == NULL;
    if (swaps && is_certain) {
        salvage_marks_swap(walk->marks, pair[0], pair[1]);
        walk->has_swapped = walk->has_new_marks = true;
    } else if (swaps && (is_doubted || databases[pair[0]].was_hit || databases[pair[1]].was_hit)) {
        databases[pair[0]].is_doubted = databases[pair[1]].is_doubted = true;
        databases[pair[0]].was_hit = databases[pair[1]].was_hit = true;
    }
    for (unsigned i = 0; i < MAP_DATABASES && clears; i++) {
        const bool is_meant = i == call->database || is_named(call, "flushall");
        if (is_meant && is_certain) {
            salvage_marks_clear(walk->marks, i);
        } else if (is_meant && is_doubted && (i == call->database || map_keys(walk->map, i) > 0)) {
            databases[i].is_doubted = databases[i].was_hit = true;
        }
    }
    if ((swaps || clears) && is_doubted) {
        walk->writes->tell(walk->writes->context, walk->index, call,
                           walk->is_left_out ? SALVAGE_LOST : SALVAGE_DOUBTED);
    }
    return swaps || clears;
}

/* A change of users, scripts or settings, and not one of those that nodes make for themselves. */
static bool changes_rows(const struct command_call *call)
{
    const enum command_group group = call->command->group;
    return !command_is_internal_write(call->command) && ((call->command->flags & COMMAND_INTERNAL) == 0 ||
                                                         group == GROUP_SERVER || group == GROUP_SCRIPTING);
}

/* `least`: what the request around it is marked with. */
static void follow_write(struct entry_walk *walk, const struct command_call *call, enum salvage_mark least,
                         bool is_certain)
{
    walk->may_refuse |= is_named(call, "import") || is_named(call, "feed");
    is_certain = is_certain && !walk->may_refuse && least == SALVAGE_SOUND;
    if ((call->command->flags & COMMAND_WRITE) == 0 || call->command->opcode == COMMAND_OPCODE_EVICT ||
        once_is(call->command) || follow_databases(walk, call, is_certain, least > SALVAGE_SOUND)) {
        return;
    }
    if (is_certain && is_replacing(walk, call)) {
        replace_keys(walk, call);
        return;
    }
    const enum salvage_mark mark = walk->is_left_out ? SALVAGE_DOUBTED : worse(least, judge_call(walk, call));
    if (mark > SALVAGE_SOUND && (command_has_keys(call->command) || changes_rows(call))) {
        mark_keys(walk, call, mark);
    }
}

/* The token of ONCE decides whether the rest runs, and keeps all that the rest answers. */
static void follow_request(struct entry_walk *walk, const struct command_call *request,
                           enum salvage_mark least, bool is_certain)
{
    struct map_key token = {0};
    unsigned database = request->database;
    enum salvage_mark of_token = SALVAGE_SOUND;
    FOR_EACH_COMMAND (inner, request) {
        const struct command_call *call = &inner.call;
        if (once_is(call->command) && call->count > 1) {
            token = (struct map_key){call->arguments[1].bytes, call->arguments[1].size};
            least = of_token = worse(least, judge_key(walk, database, token));
            is_certain = false;
        } else if (token.bytes != NULL) {
            const bool is_read = (call->command->flags & COMMAND_WRITE) == 0;
            of_token =
                worse(of_token, worse(judge_call(walk, call), is_read ? SALVAGE_DOUBTED : SALVAGE_SOUND));
        }
        follow_write(walk, call, least, is_certain);
    }
    if (token.bytes != NULL && of_token > SALVAGE_SOUND) {
        raise_mark(walk, database, token, walk->is_left_out ? SALVAGE_DOUBTED : of_token);
    }
}

/* The pieces of a large value are a hidden key, which may be lost. */
static void follow_upload(struct entry_walk *walk, const struct command_call *last, enum salvage_mark least,
                          bool is_certain)
{
    struct argument_list arguments = {0};
    struct upload_label label;
    struct command_call request;
    if (last->count == 3 && last->arguments[1].size == sizeof label &&
        command_call_read(last->arguments[2].bytes, last->arguments[2].size, &arguments, &request) > 0) {
        memcpy(&label, last->arguments[1].bytes, sizeof label);
        const uint64_t size = walk->has_swapped ? 0 : upload_size(walk->map, last->database, &label);
        request.database = last->database;
        follow_request(walk, &request, size == 0 ? SALVAGE_DOUBTED : least,
                       is_certain && size == label.size && walk->number == 0);
    }
    argument_list_deinit(&arguments);
}

static void follow_command(struct entry_walk *walk)
{
    const struct command_call call = entry_commands_call(walk->commands, walk->number);
    const struct lane_mark lane = command_codec_mark(walk->commands->list[walk->number].encoded);
    const bool is_chained = (lane.flags & LANE_MARK_IS_CHAINED) != 0;
    const bool is_certain = !is_chained && (lane.gateway == 0 || !walk->has_gateways) &&
                            gateway_table_admits(walk->writes->replica->gateways, &lane);
    const bool is_pop = call.command->opcode == COMMAND_OPCODE_POP;
    if (is_pop && !walk->is_left_out && visit_pop(walk, &call, false)) {
        doubt_pops(walk);
    }
    const enum salvage_mark least = walk->is_left_out || ((is_pop || is_chained) && walk->writes->doubts_pops)
                                        ? SALVAGE_DOUBTED
                                        : SALVAGE_SOUND;
    walk->has_gateways |= call.command->opcode == COMMAND_OPCODE_GATEWAY;
    if (call.command->opcode == COMMAND_OPCODE_UPLOADED) {
        follow_upload(walk, &call, least, is_certain);
    } else {
        follow_request(walk, &call, least, is_certain);
    }
}

/* ---- entries ---- */

static struct entry_walk begin_walk(struct write_marks *writes, uint64_t index,
                                    const struct entry_commands *commands)
{
    struct map *map = writes->replica->map;
    return (struct entry_walk){.writes = writes,
                               .marks = writes->marks,
                               .map = map,
                               .commands = commands,
                               .index = index,
                               .may_refuse = import_row_follows(map) ||
                                             map_get_row(map, MAP_ROW_SKIPS).size > 0 ||
                                             byte_buffer_size(&writes->replica->skips->decided) > 0};
}

bool write_marks_can_follow(const struct write_marks *writes, const struct entry_commands *commands)
{
    for (uint32_t i = 0; i < commands->count && writes->marks->has_damage; i++) {
        const struct command_call call = entry_commands_call(commands, i);
        if (call.command->opcode == COMMAND_OPCODE_UPLOADED && call.count == 3 &&
            call.arguments[2].size == 0) {
            return false;
        }
    }
    return true;
}

void write_marks_follow(struct write_marks *writes, uint64_t index, const struct entry_commands *commands)
{
    struct entry_walk walk = begin_walk(writes, index, commands);
    walk.has_new_marks = !writes->has_looked_at_pops;
    writes->has_looked_at_pops = true;
    for (; walk.number < commands->count && writes->marks->has_damage; walk.number++) {
        check_pops(&walk);
        follow_command(&walk);
    }
    if (writes->marks->has_damage) {
        check_pops(&walk);
    }
}

void write_marks_leave_out(struct write_marks *writes, uint64_t index, const struct entry_commands *commands)
{
    struct entry_walk walk = begin_walk(writes, index, commands);
    walk.is_left_out = true;
    doubt_pops(&walk);
    for (; walk.number < commands->count; walk.number++) {
        follow_command(&walk);
    }
}

void write_marks_doubt_feeds(struct write_marks *writes)
{
    struct entry_walk walk = {.marks = writes->marks};
    FOR_EACH_FEED (feeds, writes->replica->map) {
        if (writes->marks->databases[feeds.feed.database].was_hit) {
            raise_mark(&walk, feeds.feed.database,
                       (struct map_key){feeds.feed.key.bytes, feeds.feed.key.size}, SALVAGE_DOUBTED);
        }
    }
}
