/* client_history.c: see client_history.h.
 *
 * Each connection has a queue of its commands that were answered. The first one leaves it as soon as the log
 * has come to a place that explains it. For a read that is the earliest such place, which leaves the most to
 * those behind it.
 */
#include "client_history.h"

#include "client_history_text.h"

#include "answer_reader.h"
#include "command.h"
#include "command_categories.h"
#include "command_codec.h"
#include "entry_codec.h"
#include "gateway_table.h"
#include "storage_bytes.h"
#include "transaction_walk.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TEXT_BYTES = 300 };

enum outcome { OUTCOME_NOTHING, OUTCOME_ANSWERED, OUTCOME_UNKNOWN };

struct asked {
    uint64_t client, connection;
    struct client_history_moment before, after; /* when it was asked, and when it was answered */
    uint8_t *encoded;                           /* as in the log */
    size_t size;
    bool is_write; /* it has to stand in the log */
    enum outcome outcome;
    struct answer answer;
    struct sim_place place;
    size_t next; /* that was answered on the same connection; 0: none */
};

/* Numbers of commands; 0: none. */
struct queue {
    size_t first, last;
};

struct client_history {
    struct asked *asked; /* [0] is not used */
    size_t asked_count, asked_capacity;
    struct data_model model;
    struct gateway_table gateways;
    struct queue *queues; /* by connection */
    size_t queues_count;
    struct asked **writes; /* that were answered, in the order of their places */
    size_t writes_count, next_write;
    size_t unknown_from; /* before it there are none of unknown outcome any more */
    struct argument_list arguments;
    struct argument_list steps[CLIENT_HISTORY_STEPS_MAX];
    char reason[CLIENT_HISTORY_REASON_BYTES];
};

static void *resize(void *array, size_t count, size_t element_bytes)
{
    void *resized = reallocarray(array, count + 1, element_bytes);
    if (resized == NULL) {
        abort();
    }
    return resized;
}

struct client_history *client_history_create(data_window_function *window, const void *context)
{
    struct client_history *history = resize(NULL, 1, sizeof *history);
    *history = (struct client_history){.asked_count = 1, .unknown_from = 1};
    gateway_table_init(&history->gateways);
    history->model.window = window;
    history->model.context = context;
    return history;
}

void client_history_destroy(struct client_history *history)
{
    for (size_t i = 1; i < history->asked_count; i++) {
        free(history->asked[i].encoded);
        answer_deinit(&history->asked[i].answer);
    }
    gateway_table_clear(&history->gateways);
    data_model_deinit(&history->model);
    argument_list_deinit(&history->arguments);
    for (size_t i = 0; i < CLIENT_HISTORY_STEPS_MAX; i++) {
        argument_list_deinit(&history->steps[i]);
    }
    free(history->asked);
    free(history->queues);
    free(history->writes);
    free(history);
}

static const struct command *command_of(const uint8_t *encoded)
{
    return command_by_opcode(storage_get_u16(encoded + sizeof(uint32_t)));
}

/* ---- what clients see ---------------------------------------------------------------------------- */

static size_t ask(struct client_history *history, uint64_t client, uint64_t connection,
                  const struct command *command, const struct argument *arguments, uint32_t count,
                  struct client_history_moment now)
{
    const size_t size = command_codec_size(arguments + 1, count - 1);
    if (history->asked_count >= history->asked_capacity) {
        history->asked_capacity = history->asked_count * 2;
        history->asked = resize(history->asked, history->asked_capacity, sizeof *history->asked);
    }
    struct asked *asked = &history->asked[history->asked_count];
    *asked = (struct asked){.client = client,
                            .connection = connection,
                            .before = now,
                            .after = {UINT64_MAX, UINT64_MAX},
                            .encoded = resize(NULL, size, 1),
                            .size = size,
                            .is_write = (command->flags & COMMAND_WRITE) != 0 && !transaction_is(command)};
    command_codec_write(asked->encoded, command->opcode, arguments + 1, count - 1);
    return history->asked_count++;
}

size_t client_history_ask(struct client_history *history, uint64_t client, uint64_t connection,
                          const struct argument *arguments, uint32_t count, struct client_history_moment now)
{
    return ask(history, client, connection, command_find(arguments[0].bytes, arguments[0].size), arguments,
               count, now);
}

size_t client_history_ask_steps(struct client_history *history, uint64_t client, uint64_t connection,
                                bool is_script, struct client_history_moment now)
{
    const struct argument none[TRANSACTION_FIRST_COMMAND] = {{0}};
    return ask(history, client, connection,
               command_by_opcode(is_script ? COMMAND_OPCODE_EFFECTS : COMMAND_OPCODE_TRANSACTION), none,
               TRANSACTION_FIRST_COMMAND, now);
}

void client_history_add_step(struct client_history *history, size_t command, const struct argument *arguments,
                             uint32_t count)
{
    struct asked *asked = &history->asked[command];
    const struct command_call call = {command_find(arguments[0].bytes, arguments[0].size), arguments, count,
                                      command_codec_database(asked->encoded)};
    uint8_t *bytes = resize(NULL, command_call_size(&call), 1);
    const struct argument step = {bytes, command_call_size(&call)};
    command_call_write(bytes, &call);
    asked->size += command_codec_argument_size(&step);
    asked->encoded = resize(asked->encoded, asked->size, 1);
    command_codec_add_argument(asked->encoded, &step);
    asked->is_write = asked->is_write || (call.command->flags & COMMAND_WRITE) != 0;
    free(bytes);
}

void client_history_select(struct client_history *history, size_t command, uint8_t database)
{
    command_codec_set_database(history->asked[command].encoded, database);
}

void client_history_answer(struct client_history *history, size_t command, const struct answer *answer,
                           struct client_history_moment now)
{
    struct asked *asked = &history->asked[command];
    asked->outcome = OUTCOME_ANSWERED;
    asked->after = now;
    asked->answer = data_model_copy_answer(answer);
}

void client_history_place(struct client_history *history, size_t command, struct sim_place place)
{
    struct asked *asked = &history->asked[command];
    asked->place = place;
    if (place.index == 0) { /* then it must have changed nothing */
        const struct argument name = command_name_argument(command_of(asked->encoded));
        asked->is_write = asked->is_write && !data_model_is_of_collections(&name);
    }
}

void client_history_unknown(struct client_history *history, size_t command)
{
    history->asked[command].outcome = OUTCOME_UNKNOWN;
}

void client_history_alter(struct client_history *history)
{
    for (size_t i = history->asked_count; i > 1; i--) {
        struct asked *asked = &history->asked[i - 1];
        if (asked->outcome == OUTCOME_ANSWERED && !asked->is_write) {
            answer_deinit(&asked->answer);
            asked->answer = (struct answer){.type = ANSWER_INTEGER, .integer = -1234};
            return;
        }
    }
}

/* ---- commands as bytes --------------------------------------------------------------------------- */

static void decode_into(struct argument_list *arguments, const uint8_t *encoded, size_t size)
{
    uint16_t opcode;
    arguments->count = 0;
    (void)command_codec_read(encoded, size, &opcode, arguments);
    arguments->items[0] = command_name_argument(command_by_opcode(opcode));
}

static void decode(struct client_history *history, const uint8_t *encoded, size_t size)
{
    decode_into(&history->arguments, encoded, size);
    history->model.database = command_codec_database(encoded);
}

/* The commands of a transaction or a script; one that is neither is its own only step. Their answers are
 * those in `answer`; NULL if there are none, or not as many. Returns how many they are. */
static size_t decode_steps(struct client_history *history, const struct asked *asked,
                           const struct answer *answer, struct data_step steps[CLIENT_HISTORY_STEPS_MAX])
{
    const struct argument_list *outer = &history->arguments;
    decode(history, asked->encoded, asked->size);
    if (!transaction_is(command_of(asked->encoded))) {
        steps[0] = (struct data_step){outer->items, outer->count, answer};
        return 1;
    }
    const size_t count = outer->count - TRANSACTION_FIRST_COMMAND;
    const bool has_each = answer != NULL && answer->type == ANSWER_ARRAY && answer->count == count;
    assert(count > 0 && count <= CLIENT_HISTORY_STEPS_MAX);
    for (size_t i = 0; i < count; i++) {
        const struct argument *step = &outer->items[TRANSACTION_FIRST_COMMAND + i];
        struct argument_list *inner = &history->steps[i];
        decode_into(inner, step->bytes, step->size);
        steps[i] = (struct data_step){inner->items, inner->count, has_each ? &answer->elements[i] : NULL};
    }
    return count;
}

/* ---- what people read ---------------------------------------------------------------------------- */

static const char *blame(struct client_history *history, const struct asked *asked, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static const char *blame(struct client_history *history, const struct asked *asked, const char *format, ...)
{
    char command[TEXT_BYTES], answer[TEXT_BYTES];
    (void)client_history_show_command(asked->encoded, command, sizeof command);
    (void)client_history_show_answer(&asked->answer, answer, sizeof answer);
    int used = snprintf(history->reason, sizeof history->reason,
                        "client %" PRIu64 " asked %s at %.6f s, after entry %" PRIu64
                        ", and was told %s at %.6f s, after entry %" PRIu64 ": ",
                        asked->client, command, (double)asked->before.time_us / 1e6, asked->before.committed,
                        answer, (double)asked->after.time_us / 1e6, asked->after.committed);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(history->reason + used, sizeof history->reason - (size_t)used, format, arguments);
    va_end(arguments);
    return history->reason;
}

/* ---- reads --------------------------------------------------------------------------------------- */

static void leave_queue(struct client_history *history, const struct asked *asked)
{
    history->queues[asked->connection].first = asked->next;
}

static bool is_explained(struct client_history *history, const struct asked *asked)
{
    const struct data_asker asker = {asked->before.time_us, asked->after.time_us};
    struct data_step steps[CLIENT_HISTORY_STEPS_MAX];
    const size_t count = decode_steps(history, asked, &asked->answer, steps);
    if (transaction_is(command_of(asked->encoded))) {
        return steps[0].answer != NULL && data_model_explains_all(&history->model, steps, count, asker);
    }
    return data_model_explains(&history->model, steps[0].arguments, steps[0].count, asker, &asked->answer);
}

/* Those reads leave their queues that may have seen what the model has now. All entries up to `whole` are
 * carried out. */
static void take_reads(struct client_history *history, uint64_t whole)
{
    for (size_t i = 0; i < history->queues_count; i++) {
        while (history->queues[i].first != 0) {
            const struct asked *asked = &history->asked[history->queues[i].first];
            if (asked->is_write || asked->before.committed > whole || !is_explained(history, asked)) {
                break;
            }
            leave_queue(history, asked);
        }
    }
}

/* What was answered before this entry was committed is explained without it. */
static const char *check_all_are_explained(struct client_history *history, uint64_t index)
{
    for (size_t i = 0; i < history->queues_count; i++) {
        const struct asked *asked = &history->asked[history->queues[i].first];
        if (history->queues[i].first != 0 && asked->after.committed < index) {
            return blame(history, asked, "nothing that was committed by then explains it");
        }
    }
    return NULL;
}

/* ---- writes -------------------------------------------------------------------------------------- */

static int compare_places(const struct sim_place *a, const struct sim_place *b)
{
    return a->index != b->index ? (a->index > b->index ? 1 : -1)
                                : (a->command > b->command) - (a->command < b->command);
}

static int compare_writes(const void *a, const void *b)
{
    return compare_places(&(*(struct asked *const *)a)->place, &(*(struct asked *const *)b)->place);
}

/* The next step that a client may have asked, and that the log must have: of a script only the writes.
 * The log may have more, for tracking and for monitors. */
static const struct argument *next_step(struct transaction_walk *walk, bool is_script)
{
    while (transaction_walk_next(walk)) {
        const struct command *command = walk->call.command;
        if (command->opcode < COMMAND_OPCODE_PURGE && (!is_script || (command->flags & COMMAND_WRITE) != 0)) {
            return walk->next - 1;
        }
    }
    return NULL;
}

static bool has_same_steps(const struct asked *asked, const uint8_t *encoded, size_t size)
{
    const bool is_script = command_of(encoded)->opcode == COMMAND_OPCODE_EFFECTS;
    struct argument_list ours = {0}, theirs = {0};
    decode_into(&ours, asked->encoded, asked->size);
    decode_into(&theirs, encoded, size);
    struct transaction_walk our_walk = transaction_begin_walk(ours.items, ours.count);
    struct transaction_walk their_walk = transaction_begin_walk(theirs.items, theirs.count);
    const struct argument *our, *their;
    do {
        our = next_step(&our_walk, is_script);
        their = next_step(&their_walk, is_script);
    } while (our != NULL && their != NULL && our->size == their->size &&
             memcmp(our->bytes, their->bytes, our->size) == 0);
    transaction_end_walk(&our_walk);
    transaction_end_walk(&their_walk);
    argument_list_deinit(&ours);
    argument_list_deinit(&theirs);
    return our == NULL && their == NULL;
}

static bool is_encoded_as(const struct asked *asked, const uint8_t *encoded, size_t size)
{
    if (command_of(encoded)->opcode == COMMAND_OPCODE_TRANSACTION &&
        !transaction_is(command_of(asked->encoded))) {
        struct argument_list exec = {0}; /* a command among scripts stands in one of its own */
        decode_into(&exec, encoded, size);
        const struct argument last = exec.items[exec.count - 1];
        const bool is_alone = exec.count == TRANSACTION_FIRST_COMMAND + 1;
        argument_list_deinit(&exec);
        return is_alone && is_encoded_as(asked, last.bytes, last.size);
    }
    if (transaction_is(command_of(encoded))) {
        return command_of(asked->encoded) == command_of(encoded) && has_same_steps(asked, encoded, size);
    }
    const struct lane_mark mark = command_codec_mark(encoded);
    return command_of(asked->encoded) == command_of(encoded) &&
           command_codec_database(asked->encoded) == command_codec_database(encoded) &&
           asked->size == size - command_codec_mark_size(&mark) &&
           memcmp(asked->encoded + COMMAND_CODEC_HEADER_BYTES, encoded + COMMAND_CODEC_HEADER_BYTES,
                  asked->size - COMMAND_CODEC_HEADER_BYTES) == 0;
}

/* Whether all that was answered of what was asked before it on its connection has happened. */
static bool is_next(const struct client_history *history, size_t command)
{
    const uint64_t connection = history->asked[command].connection;
    const size_t first = connection < history->queues_count ? history->queues[connection].first : 0;
    return first == 0 || first > command;
}

/* A write of unknown outcome that this can be: the earliest one. NULL: there is none. A single command stands
 * for a transaction only if no transaction fits, since it may still come as it is. */
static struct asked *take_unknown(struct client_history *history, uint64_t index, const uint8_t *encoded,
                                  size_t size)
{
    struct asked *found = NULL;
    for (size_t i = history->unknown_from; i < history->asked_count; i++) {
        struct asked *asked = &history->asked[i];
        if (asked->outcome != OUTCOME_UNKNOWN) {
            history->unknown_from += i == history->unknown_from ? 1 : 0;
        } else if (asked->before.committed < index && is_encoded_as(asked, encoded, size) &&
                   is_next(history, i)) {
            if (command_of(asked->encoded) == command_of(encoded)) {
                found = asked;
                break;
            }
            found = found == NULL ? asked : found;
        }
    }
    if (found != NULL) {
        found->outcome = OUTCOME_NOTHING; /* from now on */
    }
    return found;
}

/* The answered write that is said to stand here. */
static const char *check_place(struct client_history *history, const struct asked *asked,
                               const uint8_t *encoded, size_t size)
{
    const uint64_t index = asked->place.index;
    const size_t first = history->queues[asked->connection].first;
    if (!is_encoded_as(asked, encoded, size)) {
        return blame(history, asked, "entry %" PRIu64 " has another command in its place", index);
    }
    if (index <= asked->before.committed || index > asked->after.committed) {
        return blame(history, asked, "it is in entry %" PRIu64, index);
    }
    if (asked != &history->asked[first]) {
        return blame(history, &history->asked[first],
                     "what was asked later on the same connection happened before it, in entry %" PRIu64,
                     index);
    }
    leave_queue(history, asked);
    return NULL;
}

/* The log has the reply of a script. */
static struct answer read_reply(const struct argument *reply)
{
    struct answer_reader reader;
    struct answer answer = {0};
    answer_reader_init(&reader, &ANSWER_LIMITS_DEFAULT);
    byte_buffer_append(&reader.input, reply->bytes, reply->size);
    const bool is_whole = answer_reader_next(&reader, &answer) == ANSWER_READER_ANSWER;
    answer_reader_deinit(&reader);
    return is_whole ? answer : (struct answer){0};
}

/* Carries it out on the model. `unheard`: the reply of a script that its client did not get, or nil. It may
 * be of a script with the same writes and other reads, so only its beginning counts. */
static const char *run_steps(struct client_history *history, const struct asked *asked, bool is_answered,
                             const struct answer *unheard, uint64_t index)
{
    const struct data_asker asker = {asked->before.time_us, asked->after.time_us};
    struct data_step steps[CLIENT_HISTORY_STEPS_MAX];
    const size_t count = decode_steps(history, asked, is_answered ? &asked->answer : NULL, steps);
    for (size_t i = 0; i < count; i++) {
        char text[TEXT_BYTES];
        struct answer answer;
        history->model.told = i == 0 && unheard->count > 0 ? &unheard->elements[0] : steps[i].answer;
        const bool is_same =
            data_model_write(&history->model, steps[i].arguments, steps[i].count, asker, &answer) &&
            (!is_answered || (steps[i].answer != NULL && data_model_is_same(&answer, steps[i].answer)));
        history->model.told = NULL;
        if (!is_same) {
            (void)client_history_show_answer(&answer, text, sizeof text);
        }
        answer_deinit(&answer);
        if (!is_same) {
            return count == 1 ? blame(history, asked, "in its place in entry %" PRIu64 " the answer is %s",
                                      index, text)
                              : blame(history, asked, "in its place in entry %" PRIu64 " answer %zu is %s",
                                      index, i + 1, text);
        }
    }
    return NULL;
}

static const char *carry_out(struct client_history *history, struct sim_place place, const uint8_t *encoded,
                             size_t size)
{
    char text[TEXT_BYTES];
    struct asked *asked =
        history->next_write < history->writes_count ? history->writes[history->next_write] : NULL;
    const bool is_answered = asked != NULL && compare_places(&asked->place, &place) == 0;
    if (is_answered) {
        const char *reason = check_place(history, asked, encoded, size);
        if (reason != NULL) {
            return reason;
        }
        history->next_write++;
    } else {
        asked = take_unknown(history, place.index, encoded, size);
    }
    if (asked == NULL) {
        (void)client_history_show_command(encoded, text, sizeof text);
        (void)snprintf(history->reason, sizeof history->reason,
                       "entry %" PRIu64
                       " has %s: nobody asked this, or it was carried out before, or its client "
                       "was told that it was not",
                       place.index, text);
        return history->reason;
    }
    struct answer unheard = {0};
    if (!is_answered && command_of(encoded)->opcode == COMMAND_OPCODE_EFFECTS) {
        decode(history, encoded, size);
        unheard = read_reply(&history->arguments.items[1]);
    }
    const char *reason = run_steps(history, asked, is_answered, &unheard, place.index);
    answer_deinit(&unheard);
    return reason;
}

/* ---- the log ------------------------------------------------------------------------------------- */

const char *client_history_begin(struct client_history *history)
{
    history->writes = resize(NULL, history->asked_count, sizeof(struct asked *));
    for (size_t i = 1; i < history->asked_count; i++) {
        struct asked *asked = &history->asked[i];
        if (asked->outcome != OUTCOME_ANSWERED) {
            continue;
        }
        if (asked->is_write && asked->place.index == 0) {
            return blame(history, asked, "it is not in the log");
        }
        if (asked->is_write) {
            history->writes[history->writes_count++] = asked;
        }
        if (asked->connection >= history->queues_count) {
            const size_t count = asked->connection + 1;
            history->queues = resize(history->queues, count, sizeof *history->queues);
            memset(history->queues + history->queues_count, 0,
                   (count - history->queues_count) * sizeof *history->queues);
            history->queues_count = count;
        }
        struct queue *queue = &history->queues[asked->connection];
        *(queue->first == 0 ? &queue->first : &history->asked[queue->last].next) = i;
        queue->last = i;
    }
    qsort(history->writes, history->writes_count, sizeof(struct asked *), compare_writes);
    take_reads(history, 0);
    return NULL;
}

static void set_time(struct data_model *model, uint64_t clock_ms)
{
    const uint64_t log_time_ms = (clock_ms & ENTRY_CLOCK_IS_LOG_TIME) != 0
                                     ? clock_ms & ~ENTRY_CLOCK_IS_LOG_TIME
                                     : clock_ms - (uint64_t)model->clock_offset_ms;
    model->log_time_ms = log_time_ms > model->log_time_ms ? log_time_ms : model->log_time_ms;
}

/* Whether a client of this history may have asked it. Keys of sim_ledger (t0), sim_users (u1x1:n), sim_queues
 * (q0, and all pops that block), sim_channels and sim_caches (w), and streams, are theirs to look after. A
 * gateway puts reads into the log, too. */
static bool is_ours(const struct command *command, const struct argument *arguments, uint32_t count)
{
    if (!transaction_is(command)) {
        return command->opcode < COMMAND_OPCODE_PURGE && (command->flags & COMMAND_WRITE) != 0 &&
               command->name[0] != 'b' && command->group != GROUP_STREAM &&
               strcmp(command->name, "import") != 0 &&
               (count == 1 || arguments[1].size == 0 || strchr("tuqw", arguments[1].bytes[0]) == NULL);
    }
    struct transaction_walk walk = transaction_begin_walk(arguments, count);
    bool has_ours = false;
    while (transaction_walk_next(&walk)) {
        has_ours = has_ours || is_ours(walk.call.command, walk.call.arguments, walk.call.count);
    }
    return has_ours;
}

const char *client_history_commit(struct client_history *history, uint64_t index, const uint8_t *payload,
                                  size_t size)
{
    struct data_model *model = &history->model;
    struct entry_header header = {0};
    size_t at = ENTRY_HEADER_BYTES;
    const char *reason = check_all_are_explained(history, index);
    if (payload != NULL && !entry_codec_read_header(payload, size, &header)) {
        reason = "an entry has an unknown form";
    }
    if (payload != NULL) {
        set_time(model, header.clock_ms);
    }
    for (uint32_t i = 0; i < header.commands_count && reason == NULL; i++) {
        uint16_t opcode;
        history->arguments.count = 0;
        const size_t bytes = command_codec_read(payload + at, size - at, &opcode, &history->arguments);
        const struct lane_mark mark = command_codec_mark(payload + at);
        if (opcode == COMMAND_OPCODE_GATEWAY) {
            (void)gateway_table_change(&history->gateways, history->arguments.items[1]);
        } else if (opcode == COMMAND_OPCODE_CLOCK) {
            data_model_purge(model, model->log_time_ms); /* what has expired does not come back */
            memcpy(&model->clock_offset_ms, history->arguments.items[1].bytes, sizeof model->clock_offset_ms);
        } else if (opcode == COMMAND_OPCODE_PURGE) {
            uint64_t until_ms;
            memcpy(&until_ms, history->arguments.items[1].bytes, sizeof until_ms);
            data_model_purge(model, until_ms);
        } else if (command_codec_database(payload + at) < CLIENT_HISTORY_DATABASES &&
                   gateway_table_admits(&history->gateways, &mark) &&
                   is_ours(command_by_opcode(opcode), history->arguments.items, history->arguments.count)) {
            reason = carry_out(history, (struct sim_place){index, i}, payload + at, bytes);
            take_reads(history, index - 1);
        }
        at += bytes;
    }
    take_reads(history, index);
    return reason;
}

const char *client_history_end(struct client_history *history)
{
    return check_all_are_explained(history, UINT64_MAX);
}
