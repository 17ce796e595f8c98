/* sim_caller.c: see sim_caller.h. */
#include "sim_caller.h"

#include "client_history_text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

enum { TEXT_BYTES = 200, REQUEST_BYTES = 1024, LEADER_PER_MILLE = 900 };

/* A connection, and what was asked on it. */
struct sim_line {
    struct sim_line *next;
    struct sim_caller *caller;
    struct sim_connection *connection;
    uint32_t *requests;
    size_t count, capacity, answered_count;
};

static void take_answer(struct sim_line *line, const struct answer *answer)
{
    struct sim_caller *caller = line->caller;
    const bool is_heard = caller->connection == line->connection;
    const bool is_invalidation = answer->type == ANSWER_PUSH && answer_is(&answer->elements[0], "invalidate");
    const uint32_t request = !is_invalidation && line->answered_count < line->count
                                 ? line->requests[line->answered_count++]
                                 : SIM_CALLER_UNASKED;
    if (sim_trace_is_on(caller->sim, SIM_TRACE_COMMANDS)) {
        char text[TEXT_BYTES];
        (void)client_history_show_answer(answer, text, sizeof text);
        sim_trace(caller->sim, NULL, SIM_TRACE_COMMANDS, "connection %" PRIu64 " %s %s",
                  line->connection->number, is_heard ? "is told" : "does not hear", text);
    }
    sim_note(caller->sim, 12, (uint64_t)request << 8 | (uint64_t)answer->type);
    if (is_heard) {
        caller->moved_us = caller->sim->now_us;
    }
    if (request != SIM_CALLER_IGNORED) {
        caller->functions->on_answer(caller->owner, request, answer, is_heard);
    }
}

static void on_bytes(void *owner)
{
    struct sim_line *line = owner;
    struct answer answer = {0};
    enum answer_reader_result result;
    while ((result = answer_reader_next(&line->connection->reader, &answer)) == ANSWER_READER_ANSWER) {
        take_answer(line, &answer);
        answer_deinit(&answer);
    }
    if (result == ANSWER_READER_MALFORMED) {
        sim_fail(line->caller->sim, SIM_HISTORY, "connection %" PRIu64 " got something that is no answer: %s",
                 line->connection->number, line->connection->reader.error);
    }
}

static void on_end(void *owner)
{
    const struct sim_line *line = owner;
    struct sim_caller *caller = line->caller;
    if (caller->connection != line->connection) {
        return;
    }
    sim_caller_hang_up(caller);
    if (caller->functions->on_end != NULL) {
        caller->functions->on_end(caller->owner);
    }
}

void sim_caller_connect_to(struct sim_caller *caller, struct sim_node *node, bool is_plain)
{
    assert(caller->connection == NULL);
    struct sim_line *line = sim_allocate(sizeof *line);
    line->next = caller->lines;
    line->caller = caller;
    line->connection = sim_connection_open(caller->sim, NULL, node, caller->is_slow);
    line->connection->is_plain = is_plain;
    line->connection->upload_bytes = caller->upload_bytes;
    line->connection->is_overheard = true;
    line->connection->owner = line;
    line->connection->on_bytes = on_bytes;
    line->connection->on_end = on_end;
    caller->lines = line;
    caller->connection = line->connection;
}

bool sim_caller_connect(struct sim_caller *caller, bool is_plain)
{
    if (caller->connection != NULL) {
        return true;
    }
    struct sim *sim = caller->sim;
    struct sim_node *node = sim_find_leader(sim);
    if (node == NULL || is_plain || !sim_random_chance(caller->random, LEADER_PER_MILLE)) {
        node = sim->nodes[sim_random_below(caller->random, sim->nodes_count)];
    }
    if (node->state != SIM_NODE_DOWN) {
        sim_caller_connect_to(caller, node, is_plain);
    }
    return caller->connection != NULL;
}

void sim_caller_hang_up(struct sim_caller *caller)
{
    if (caller->connection != NULL) {
        sim_trace(caller->sim, NULL, SIM_TRACE_COMMANDS, "connection %" PRIu64 " is closed",
                  caller->connection->number);
        sim_connection_close(caller->connection);
        caller->connection = NULL;
    }
}

void sim_caller_vanish(struct sim_caller *caller)
{
    sim_trace(caller->sim, NULL, SIM_TRACE_COMMANDS,
              "connection %" PRIu64 " is left, and its node is not told", caller->connection->number);
    caller->connection = NULL;
}

void sim_caller_send(struct sim_caller *caller, uint32_t request, const char *format, ...)
{
    struct sim_line *line = caller->lines;
    char text[REQUEST_BYTES];
    va_list arguments;
    va_start(arguments, format);
    const size_t size = (size_t)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    assert(caller->connection != NULL && size + 2 <= sizeof text);
    sim_trace(caller->sim, NULL, SIM_TRACE_COMMANDS, "connection %" PRIu64 " asks node %" PRIu64 "%s: %s",
              line->connection->number, line->connection->node->id,
              line->connection->is_plain ? ", plain" : "", text);
    if (sim_caller_open_count(caller) == 0) {
        caller->moved_us = caller->sim->now_us;
    }
    if (request != SIM_CALLER_UNASKED) {
        line->requests = sim_grow(line->requests, line->count, &line->capacity, sizeof *line->requests);
        line->requests[line->count++] = request;
    }
    text[size] = '\r';
    text[size + 1] = '\n';
    sim_connection_send(line->connection, (const uint8_t *)text, size + 2);
}

size_t sim_caller_open_count(const struct sim_caller *caller)
{
    return caller->connection == NULL ? 0 : caller->lines->count - caller->lines->answered_count;
}

void sim_caller_deinit(struct sim_caller *caller)
{
    while (caller->lines != NULL) {
        struct sim_line *line = caller->lines;
        caller->lines = line->next;
        free(line->requests);
        free(line);
    }
}
