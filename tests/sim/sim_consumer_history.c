/* sim_consumer_history.c: see sim_consumer_history.h. */
#include "sim_consumer_history.h"

#include "sim_check.h"
#include "sim_entries.h"
#include "sim_waiters.h"

#include "entry_codec.h"
#include "minimum.h"
#include "storage_bytes.h"

#include <stdarg.h>
#include <stdlib.h>

/* What one run of XREADGROUP BLOCK has got. */
struct result {
    uint32_t request;
    char *answer;
    size_t first, end; /* among the model's deliveries */
    uint64_t index;    /* of its claim; 0: there is none, or it went back */
    bool has_waited;
    bool may_be_kept; /* it could not go back, so a gateway may find it among its kept replies */
};

struct fate {
    bool is_in_log, is_explained;
    uint64_t last_id; /* what `$` stands for */
    bool has_last_id;
    const char *kept[MAP_DATABASES]; /* by the token with this number */
};

struct sim_consumer_history {
    struct sim *sim;
    const struct sim_consumer_request *requests;
    struct fate *fates;
    size_t count, asked_count;
    uint32_t *open; /* requests that this moment may explain */
    size_t open_count;
    struct stream_model model;
    struct model_stream swapped[MAP_DATABASES][MODEL_STREAMS]; /* [0] is not used */
    uint64_t highest_ids[MODEL_STREAMS];                       /* that each key ever had */
    struct sim_waiters *waiters;
    struct result *results;
    size_t results_count, results_capacity;
    struct sim_place place;
};

void sim_consumer_fail(const struct sim_consumer_request *request, const char *format, ...)
{
    char text[2 * MODEL_TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    sim_fail(request->connection->sim, SIM_HISTORY,
             "%s: %s%s, of connection %" PRIu64 " with node %" PRIu64 " at %.6f s, was told %.200s", text,
             request->token != 0 ? "once " : "", request->text, request->connection->number,
             request->connection->node->id, (double)request->asked_us / 1e6,
             request->told != NULL ? request->told
             : request->is_refused ? "an error"
                                   : "no outcome");
}

static bool was_told(const struct sim_consumer_request *request, const char *answer)
{
    return answer != NULL && request->told != NULL && stream_model_is_same(answer, request->told);
}

/* ---- blocked consumers ---- */

static void on_change(void *owner, uint32_t key)
{
    struct sim_consumer_history *replay = owner;
    sim_waiters_note_change(replay->waiters, (const char[]){'q', 's', (char)('0' + key), '\0'});
}

static bool is_due(void *owner, const struct sim_waiter *waiter, const char *key)
{
    struct sim_consumer_history *replay = owner;
    const struct sim_consumer_request *request = &replay->requests[waiter->request];
    const struct model_read read = stream_model_parse_read(request->text);
    return key[1] == 'p' ? replay->fates[request->token].kept[0] != NULL
                         : stream_model_is_due(&replay->model, &read, (uint32_t)(key[2] - '0'));
}

static enum pop_state take(void *owner, struct sim_waiter *waiter)
{
    struct sim_consumer_history *replay = owner;
    const size_t first = replay->model.deliveries_count;
    const char *answer = stream_model_run(&replay->model, replay->requests[waiter->request].text);
    sim_trace(replay->sim, NULL, SIM_TRACE_COMMANDS, "model, entry %" PRIu64 ": %s: %s", replay->place.index,
              replay->requests[waiter->request].text, answer);
    if (strcmp(answer, "nil ") == 0) {
        return POP_WAITING;
    }
    replay->results =
        sim_grow(replay->results, replay->results_count, &replay->results_capacity, sizeof *replay->results);
    waiter->got = replay->results_count++;
    replay->results[waiter->got] = (struct result){
        waiter->request, strdup(answer), first, replay->model.deliveries_count, 0, waiter->taken != 0, false};
    (void)snprintf(waiter->got_key, sizeof waiter->got_key, "%.3s", answer);
    return answer[0] == 'q' ? POP_OFFERED : POP_CLAIMED;
}

static bool put_back(void *owner, const struct sim_waiter *waiter)
{
    struct sim_consumer_history *replay = owner;
    const struct result *result = &replay->results[waiter->got];
    const struct model_read read = stream_model_parse_read(replay->requests[waiter->request].text);
    bool is_back = false;
    for (size_t i = result->first; i < result->end; i++) {
        is_back |= stream_model_return(&replay->model, &read, replay->model.deliveries[i]);
    }
    sim_trace(replay->sim, NULL, SIM_TRACE_COMMANDS, "model, entry %" PRIu64 ": %s%s", replay->place.index,
              result->answer, is_back ? "goes back" : "cannot go back");
    return is_back;
}

static void on_claimed(void *owner, const struct sim_waiter *waiter)
{
    struct sim_consumer_history *replay = owner;
    replay->results[waiter->got].index = replay->place.index;
    replay->sim->counts.work[SIM_FEATURE_GROUPS]++;
    if (waiter->is_once) {
        replay->fates[replay->requests[waiter->request].token].kept[0] = replay->results[waiter->got].answer;
    }
}

static void on_returned(void *owner, const struct sim_waiter *waiter)
{
    struct sim_consumer_history *replay = owner;
    struct result *result = &replay->results[waiter->got];
    result->may_be_kept = !waiter->is_back && replay->requests[waiter->request].connection->gateway != NULL;
    result->index = result->may_be_kept ? result->index : 0;
}

static void replay_blocking(struct sim_consumer_history *replay, uint32_t number,
                            const struct sim_logged *logged)
{
    static const struct sim_waiter_functions functions = {is_due, take, put_back, on_claimed, on_returned};
    const struct sim_consumer_request *request = &replay->requests[number];
    const struct model_read read = stream_model_parse_read(request->text);
    struct sim_waiter waiter = {.functions = &functions,
                                .owner = replay,
                                .request = number,
                                .group = read.group,
                                .is_once = request->token != 0};
    struct pop_content content;
    for (uint32_t i = 0; i < read.keys_count; i++) {
        (void)snprintf(waiter.keys[waiter.keys_count++], SIM_WAITER_KEY_BYTES, "qs%u", read.keys[i]);
    }
    if (waiter.is_once) {
        (void)snprintf(waiter.keys[waiter.keys_count++], SIM_WAITER_KEY_BYTES, "qp%u", request->token);
    }
    if (pop_ticket_read(&content, &logged->call) == NULL) {
        sim_waiters_pop(replay->waiters, waiter, &content, logged);
    }
    pop_ticket_end(&content);
}

/* ---- reads ---- */

/* `$` may stand for the last ID of any moment since the call: the best one is just below the answer.
 * For a sleeper it is the highest, because a new stream has lower IDs if the clock was set back. */
static const char *try_request(struct sim_consumer_history *replay, uint32_t number)
{
    const struct sim_consumer_request *request = &replay->requests[number];
    struct fate *fate = &replay->fates[number];
    const int last = (int)strlen(request->text) - 1;
    char text[2 * MODEL_TEXT_BYTES];
    if (replay->fates[request->token].kept[0] != NULL) {
        return replay->fates[request->token].kept[0];
    }
    if (!request->blocks || request->text[last] != '$') {
        return stream_model_try(&replay->model, request->text);
    }
    const uint32_t key = stream_model_parse_read(request->text).keys[0];
    const uint64_t id = request->told == NULL ? replay->highest_ids[key] : replay->model.streams[key].last_id;
    if (request->told == NULL ? replay->place.index <= request->asleep_first
                              : id < stream_model_id(request->told + strlen("qs0 "))) {
        fate->last_id = max_u64(fate->last_id, id);
        fate->has_last_id = true;
    }
    (void)snprintf(text, sizeof text, "%.*s" MODEL_ID, last, request->text,
                   MODEL_ID_PARTS(fate->has_last_id ? fate->last_id : id));
    return stream_model_try(&replay->model, text);
}

static void explain_reads(struct sim_consumer_history *replay)
{
    for (size_t i = replay->open_count; i-- > 0;) {
        const uint32_t number = replay->open[i];
        const struct sim_consumer_request *request = &replay->requests[number];
        struct fate *fate = &replay->fates[number];
        if (fate->is_explained || replay->place.index > request->committed_after) {
            replay->open[i] = replay->open[--replay->open_count];
        } else {
            fate->is_explained = was_told(request, try_request(replay, number));
        }
    }
}

static void check_sleeper(struct sim_consumer_history *replay, uint32_t number)
{
    const struct sim_consumer_request *request = &replay->requests[number];
    struct model_read read = stream_model_parse_read(request->text);
    read.idle_ms = 0; /* all was quiet for longer than any CLAIM asks, though log time stood still */
    bool has_entry = !read.has_group && strcmp(try_request(replay, number), "nil ") != 0;
    for (uint32_t i = 0; read.has_group && i < read.keys_count; i++) {
        has_entry |= stream_model_is_due(&replay->model, &read, read.keys[i]);
    }
    if (has_entry) {
        sim_consumer_fail(request, "a client sleeps after entry %" PRIu64 ", and has something to get",
                          replay->place.index);
    }
}

static void end_entry(struct sim_consumer_history *replay)
{
    const uint64_t index = replay->place.index;
    for (; replay->asked_count < replay->count &&
           replay->requests[replay->asked_count].committed_before <= index;
         replay->asked_count++) {
        if (replay->requests[replay->asked_count].told != NULL) {
            replay->open[replay->open_count++] = (uint32_t)replay->asked_count;
        }
    }
    explain_reads(replay);
    for (uint32_t number = 1; number < replay->asked_count && index > 0; number++) {
        if (replay->requests[number].asleep_first == index || replay->requests[number].asleep_last == index) {
            check_sleeper(replay, number);
        }
    }
}

/* ---- databases and time ---- */

static struct model_stream *streams_of(struct sim_consumer_history *replay, unsigned database)
{
    return database == 0 ? replay->model.streams : replay->swapped[database];
}

static void flush(struct sim_consumer_history *replay, unsigned first, unsigned last)
{
    for (unsigned database = first; database <= last; database++) {
        for (uint32_t key = 0; key < MODEL_STREAMS; key++) {
            stream_model_remove(&streams_of(replay, database)[key]);
        }
        for (size_t token = 0; token < replay->count; token++) {
            replay->fates[token].kept[database] = NULL;
        }
    }
}

static void swap(struct sim_consumer_history *replay, unsigned one, unsigned other)
{
    for (uint32_t key = 0; key < MODEL_STREAMS; key++) {
        const struct model_stream stream = streams_of(replay, one)[key];
        streams_of(replay, one)[key] = streams_of(replay, other)[key];
        streams_of(replay, other)[key] = stream;
    }
    for (size_t token = 0; token < replay->count; token++) {
        const char **kept = replay->fates[token].kept, *answer = kept[one];
        kept[one] = kept[other];
        kept[other] = answer;
    }
}

static void follow_databases(struct sim_consumer_history *replay, const struct command_call *call)
{
    if (strcmp(call->command->name, "flushall") == 0) {
        flush(replay, 0, MAP_DATABASES - 1);
    } else if (strcmp(call->command->name, "flushdb") == 0) {
        flush(replay, call->database, call->database);
    } else if (strcmp(call->command->name, "swapdb") == 0) {
        swap(replay, (unsigned)(call->arguments[1].bytes[0] - '0'),
             (unsigned)(call->arguments[2].bytes[0] - '0'));
    }
}

static void purge(struct sim_consumer_history *replay, uint64_t until_ms)
{
    for (uint32_t key = 0; key < MODEL_STREAMS; key++) {
        struct model_stream *stream = &replay->model.streams[key];
        if (stream->expiry_ms != 0 && stream->expiry_ms <= min_u64(until_ms, replay->model.log_time_ms)) {
            stream_model_remove(stream);
            on_change(replay, key);
        }
    }
}

static void go_to_entry(struct sim_consumer_history *replay, uint64_t index)
{
    struct stream_model *model = &replay->model;
    while (replay->place.index < index) {
        end_entry(replay);
        replay->place = (struct sim_place){.index = replay->place.index + 1};
        const struct raft_entry_id id = {sim_check_committed_term(replay->sim, replay->place.index),
                                         replay->place.index};
        const struct raft_entry *entry = sim_entries_find(replay->sim, id);
        struct entry_header header;
        if (entry != NULL && entry->type == RAFT_ENTRY_COMMANDS &&
            entry_codec_read_header(entry->payload->bytes, entry->payload->size, &header)) {
            const bool is_log_time = (header.clock_ms & ENTRY_CLOCK_IS_LOG_TIME) != 0;
            model->log_time_ms = max_u64(
                model->log_time_ms,
                header.clock_ms - (is_log_time ? ENTRY_CLOCK_IS_LOG_TIME : (uint64_t)model->clock_offset_ms));
            explain_reads(replay);
        }
    }
}

/* ---- writes ---- */

static bool is_ours(const struct command_call *call)
{
    return call->database == 0 && (call->command->flags & COMMAND_WRITE) != 0 &&
           call->command->opcode < COMMAND_OPCODE_PURGE &&
           (call->command->group == GROUP_STREAM || (call->count > 1 && call->arguments[1].size > 2 &&
                                                     memcmp(call->arguments[1].bytes, "qs", 2) == 0));
}

static void append_text(char text[MODEL_TEXT_BYTES], const struct command_call *call)
{
    for (uint32_t i = 0; i < call->count; i++) {
        const size_t used = strlen(text);
        (void)snprintf(text + used, MODEL_TEXT_BYTES - used, "%s%.*s",
                       i > 0      ? " "
                       : used > 0 ? "; "
                                  : "",
                       (int)call->arguments[i].size, (const char *)call->arguments[i].bytes);
    }
}

/* The one that was answered from here, or else one whose outcome is not known. */
static uint32_t find_request(const struct sim_consumer_history *replay, const char *text)
{
    uint32_t unknown = 0;
    for (uint32_t number = (uint32_t)replay->asked_count - 1; number > 0; number--) {
        const struct sim_consumer_request *request = &replay->requests[number];
        if (strcmp(request->text, text) != 0) {
            continue;
        }
        const struct sim_place place = sim_connection_place(request->connection, request->number);
        if (request->blocks || (request->told != NULL && place.index == replay->place.index &&
                                place.command == replay->place.command)) {
            return number;
        }
        unknown = request->told == NULL && !request->is_refused && !replay->fates[number].is_in_log ? number
                                                                                                    : unknown;
    }
    if (unknown == 0) {
        sim_fail(replay->sim, SIM_HISTORY,
                 "entry %" PRIu64 " has %s: nobody asked this, or it was refused or carried out before",
                 replay->place.index, text);
    }
    return unknown;
}

static void replay_write(struct sim_consumer_history *replay, const char *text,
                         const struct sim_logged *logged)
{
    const uint32_t number = find_request(replay, text);
    const struct sim_consumer_request *request = &replay->requests[number];
    if (request->blocks) {
        replay_blocking(replay, number, logged);
        return;
    }
    const char *answer = stream_model_run(&replay->model, text);
    sim_trace(replay->sim, NULL, SIM_TRACE_COMMANDS, "model, entry %" PRIu64 ": %s: %s", replay->place.index,
              text, answer);
    if (request->told != NULL &&
        (!was_told(request, answer) || replay->place.index > request->committed_after)) {
        sim_consumer_fail(request, "in entry %" PRIu64 " the answer is %s", replay->place.index, answer);
    }
    replay->fates[number].is_in_log = replay->fates[number].is_explained = true;
}

void sim_consumer_history_go_to(struct sim_consumer_history *replay, struct sim_place place)
{
    go_to_entry(replay, place.index);
    replay->place = place;
}

void sim_consumer_history_follow(struct sim_consumer_history *replay, const struct sim_logged *logged)
{
    const struct command_call *call = &logged->call;
    char text[MODEL_TEXT_BYTES] = "";
    if (call->command->opcode == COMMAND_OPCODE_PURGE) {
        purge(replay, storage_get_u64(call->arguments[1].bytes));
    } else if (call->command->opcode == COMMAND_OPCODE_CLOCK) {
        purge(replay, UINT64_MAX);
        replay->model.clock_offset_ms = (int64_t)storage_get_u64(call->arguments[1].bytes);
    }
    FOR_EACH_COMMAND (walk, call) {
        follow_databases(replay, &walk.call);
        if (is_ours(&walk.call)) {
            append_text(text, &walk.call);
        }
    }
    if (text[0] != '\0') {
        replay_write(replay, text, logged);
    }
}

void sim_consumer_history_explain(struct sim_consumer_history *replay)
{
    explain_reads(replay);
    for (uint32_t key = 0; key < MODEL_STREAMS; key++) {
        replay->highest_ids[key] = max_u64(replay->highest_ids[key], replay->model.streams[key].last_id);
    }
}

/* ---- the end ---- */

/* Under ONCE, the token has explained the answers. */
static void check_result(struct sim_consumer_history *replay, const struct result *result)
{
    const struct sim_consumer_request *request = &replay->requests[result->request];
    struct fate *fate = &replay->fates[result->request];
    const bool has_left_gateway =
        request->connection->gateway != NULL && request->connection->client_closed && request->told == NULL;
    if (result->index == 0 || request->token != 0 || has_left_gateway) {
        return;
    }
    if (was_told(request, result->answer) && result->index <= request->committed_after &&
        !fate->is_explained) {
        fate->is_explained = true;
    } else if (!result->may_be_kept && (result->has_waited ? !request->has_node_ended || request->told != NULL
                                                           : request->told != NULL || request->is_refused)) {
        sim_consumer_fail(request, "entry %" PRIu64 " gives out %s%s, which neither arrives nor goes back",
                          result->index, result->answer, result->has_waited ? "after a wait" : "at once");
    }
}

struct sim_consumer_history *sim_consumer_history_begin(struct sim *sim, struct sim_waiters *waiters,
                                                        const struct sim_consumer_request *requests,
                                                        size_t count)
{
    struct sim_consumer_history *replay = sim_allocate(sizeof *replay);
    replay->sim = sim;
    replay->requests = requests;
    replay->count = count;
    replay->asked_count = 1;
    replay->fates = sim_allocate(count * sizeof *replay->fates);
    replay->open = sim_allocate(count * sizeof *replay->open);
    replay->model = (struct stream_model){.on_change = on_change, .owner = replay};
    replay->waiters = waiters;
    return replay;
}

void sim_consumer_history_end(struct sim_consumer_history *replay)
{
    const struct sim_consumer_request *requests = replay->requests;
    const uint32_t offered = sim_waiters_find_offer(replay->waiters, replay);
    go_to_entry(replay, sim_check_committed(replay->sim));
    end_entry(replay);
    if (offered != 0) {
        sim_consumer_fail(&requests[offered], "entries are held for ever");
    }
    for (size_t i = 0; i < replay->results_count; i++) {
        check_result(replay, &replay->results[i]);
        free(replay->results[i].answer);
    }
    for (size_t number = 1; number < replay->count; number++) {
        const struct sim_consumer_request *request = &requests[number];
        if (request->told != NULL && !replay->fates[number].is_explained) {
            sim_consumer_fail(request, "nothing from entry %" PRIu64 " to %" PRIu64 " explains an answer",
                              request->committed_before, request->committed_after);
        }
    }
    flush(replay, 0, MAP_DATABASES - 1);
    stream_model_deinit(&replay->model);
    free(replay->results);
    free(replay->open);
    free(replay->fates);
    free(replay);
}
