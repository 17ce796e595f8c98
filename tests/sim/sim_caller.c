/* sim_caller.c: see sim_caller.h. */
#include "sim_caller.h"

#include "client_history_text.h"

#include "reply.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

enum { TEXT_BYTES = 200, REQUEST_BYTES = 1024, LEADER_PER_MILLE = 900 };

/* One of its connections. */
struct sim_line {
    struct sim_caller *caller;
    struct sim_connection *connection;
};

static void take_answer(struct sim_line *line, const struct answer *answer)
{
    struct sim_caller *caller = line->caller;
    const bool is_heard = caller->connection == line->connection;
    const bool is_invalidation = answer->type == ANSWER_PUSH && answer_is(&answer->elements[0], "invalidate");
    struct byte_buffer *requests = &line->connection->requests;
    uint32_t request = SIM_CALLER_UNASKED;
    if (!is_invalidation && byte_buffer_size(requests) > 0) {
        memcpy(&request, byte_buffer_front(requests), sizeof request);
        byte_buffer_consume(requests, sizeof request);
    }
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
    while (sim_dial_next_answer(line->connection, &answer)) {
        take_answer(line, &answer);
        answer_deinit(&answer);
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

static void add_line(struct sim_caller *caller, struct sim_connection *connection)
{
    assert(caller->connection == NULL);
    struct sim_line *line = sim_keep(caller->sim, sizeof *line);
    *line = (struct sim_line){.caller = caller, .connection = connection};
    connection->is_overheard = true;
    sim_connection_tell(connection, line, on_bytes, on_end);
    caller->connection = connection;
}

void sim_caller_connect_to(struct sim_caller *caller, struct sim_node *node, bool is_plain)
{
    add_line(caller, sim_dial(node, is_plain, &caller->wishes));
}

void sim_caller_connect_beside(struct sim_caller *caller, const struct sim_connection *other)
{
    add_line(caller, sim_dial_beside(other, &caller->wishes));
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
    if (sim_dial_is_possible(node, &caller->wishes)) {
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

static void note_request(struct sim_caller *caller, uint32_t request, const char *text)
{
    const struct sim_connection *connection = caller->connection;
    assert(connection != NULL);
    if (connection->gateway != NULL) {
        sim_trace(caller->sim, NULL, SIM_TRACE_COMMANDS, "connection %" PRIu64 " asks its gateway: %s",
                  connection->number, text);
    } else {
        sim_trace(caller->sim, NULL, SIM_TRACE_COMMANDS, "connection %" PRIu64 " asks node %" PRIu64 "%s: %s",
                  connection->number, connection->node->id, connection->is_plain ? ", plain" : "", text);
    }
    if (sim_caller_open_count(caller) == 0) {
        caller->moved_us = caller->sim->now_us;
    }
    if (request != SIM_CALLER_UNASKED) {
        byte_buffer_append(&caller->connection->requests, &request, sizeof request);
    }
}

void sim_caller_send(struct sim_caller *caller, uint32_t request, const char *format, ...)
{
    char text[REQUEST_BYTES];
    va_list arguments;
    va_start(arguments, format);
    const size_t size = (size_t)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    assert(size + 2 <= sizeof text);
    note_request(caller, request, text);
    text[size] = '\r';
    text[size + 1] = '\n';
    sim_connection_send(caller->connection, (const uint8_t *)text, size + 2);
}

void sim_caller_send_words(struct sim_caller *caller, uint32_t request, const struct argument *words,
                           size_t count)
{
    char text[TEXT_BYTES];
    struct byte_buffer bytes = {0};
    (void)snprintf(text, sizeof text, "%.*s ...", (int)words[0].size, (const char *)words[0].bytes);
    note_request(caller, request, text);
    reply_bulks(&(struct reply){&bytes, 2}, words, count);
    sim_connection_send(caller->connection, byte_buffer_front(&bytes), byte_buffer_size(&bytes));
    byte_buffer_deinit(&bytes);
}

size_t sim_caller_open_count(const struct sim_caller *caller)
{
    return caller->connection == NULL ? 0
                                      : byte_buffer_size(&caller->connection->requests) / sizeof(uint32_t);
}

bool sim_caller_was_read(const struct sim_caller *caller)
{
    const struct sim_connection *connection = caller->connection;
    return connection != NULL && connection->to_node_us < caller->sim->now_us && !connection->node_closed &&
           byte_buffer_size(&connection->input) == 0;
}
