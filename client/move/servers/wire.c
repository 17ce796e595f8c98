/* wire.c: see wire.h. */
#include "wire.h"

#include "allocate.h"
#include "runner.h"
#include "server_error.h"

#include <poll.h>

enum { SILENCE_MS_MAX = 30000, RETRY_MS = 100 };

void wire_init(struct wire *wire, struct move *move)
{
    *wire = (struct wire){.move = move, .timeout_ms = SILENCE_MS_MAX, .is_broken = true};
    node_connection_init(&wire->connection);
}

void wire_deinit(struct wire *wire)
{
    node_connection_deinit(&wire->connection);
    byte_buffer_deinit(&wire->words.bytes);
    byte_buffer_deinit(&wire->out);
    answer_deinit(&wire->answer);
}

void wire_break(struct wire *wire, const char *reason)
{
    if (!wire->is_broken) {
        (void)snprintf(wire->error, sizeof wire->error, "%s: %.700s", wire->name, reason);
        node_connection_close(&wire->connection);
        wire->is_broken = true;
    }
}

static bool went_well(struct wire *wire, enum node_connection_result result)
{
    if (result != NODE_CONNECTION_OK) {
        wire->is_denied = result == NODE_CONNECTION_DENIED;
        wire_break(wire, wire->connection.error);
    }
    return !wire->is_broken;
}

bool wire_open(struct wire *wire, const struct node_access *access, const struct endpoint *address)
{
    const struct deadline deadline = deadline_in(wire->move->options->timeout_ms, -1);
    wire->is_broken = wire->is_denied = false;
    wire->database = 0;
    (void)endpoint_format(address, wire->name);
    bytes_clear(&wire->out);
    answer_deinit(&wire->answer);
    return went_well(wire, node_access_open(access, &wire->connection, address, &deadline, &wire->answer));
}

void wire_require(struct wire *wire)
{
    if (wire->is_broken) {
        move_end(wire->move, wire->is_denied ? EXIT_CODE_DENIED : EXIT_CODE_NOT_EXECUTED, "%s", wire->error);
    }
}

static void add_list(struct wire *wire, const char *format, va_list values)
{
    words_format_list(&wire->words, format, values);
    words_finish(&wire->words, &wire->out);
}

void wire_add(struct wire *wire, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    add_list(wire, format, values);
    va_end(values);
}

bool wire_read(struct wire *wire, uint64_t wait_ms)
{
    struct pollfd input = {.fd = wire->connection.fd, .events = POLLIN};
    size_t size = 0;
    return !wire->is_broken && poll(&input, 1, (int)wait_ms) > 0 &&
           went_well(wire, node_connection_read(&wire->connection, &size)) && size > 0;
}

/* It reads meanwhile, because a server may stop reading until its replies are taken. */
void wire_send(struct wire *wire)
{
    struct byte_buffer *out = &wire->out;
    size_t written;
    while (!wire->is_broken && byte_buffer_size(out) > 0 &&
           went_well(wire, node_connection_write(&wire->connection, byte_buffer_front(out),
                                                 byte_buffer_size(out), &written))) {
        const struct deadline deadline = deadline_in(wire->timeout_ms, -1);
        byte_buffer_consume(out, written);
        if (written == 0 && !wire_read(wire, 0) && !wire->is_broken &&
            deadline_wait(&deadline, wire->connection.fd, POLLIN | POLLOUT) != DEADLINE_READY) {
            wire_break(wire, "the server did not take the request in time");
        }
    }
    bytes_clear(out);
}

const struct answer *wire_take(struct wire *wire)
{
    struct answer *answer = &wire->answer;
    wire_send(wire);
    answer_deinit(answer);
    const struct deadline deadline = deadline_in(wire->timeout_ms, -1);
    if (!wire->is_broken && went_well(wire, node_connection_receive(&wire->connection, answer, &deadline)) &&
        answer_failed(answer)) {
        const struct argument code = {answer_bytes(answer).bytes, server_error_code_size(answer)};
        wire->is_denied = node_access_is_denied(answer);
        if (wire->is_denied || (wire->is_kvd && server_error_begins(answer, "READONLY You can't write")) ||
            word_is_among(code, "MOVED ASK CLUSTERDOWN LOADING MASTERDOWN TRYAGAIN UNKNOWN BUSY")) {
            wire_break(wire, answer->text);
        }
    }
    if (wire->is_broken) {
        answer_deinit(answer);
        *answer = (struct answer){
            .type = ANSWER_ERROR, .text = allocate_format("%s", wire->error), .size = strlen(wire->error)};
    }
    return answer;
}

const struct answer *wire_ask(struct wire *wire, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    add_list(wire, format, values);
    va_end(values);
    return wire_take(wire);
}

const struct answer *wire_demand(struct wire *wire, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    add_list(wire, format, values);
    va_end(values);
    if (answer_failed(wire_take(wire)) && !wire->is_broken) {
        MOVE_FAIL(wire->move, "%s refuses %.*s: %s", wire->name, (int)strcspn(format, " "), format,
                  wire->answer.text);
    }
    return &wire->answer;
}

struct answer wire_keep(struct wire *wire)
{
    const struct answer kept = wire->answer;
    wire->answer = (struct answer){0};
    return kept;
}

void wire_select(struct wire *wire, uint64_t database)
{
    database = wire_database_for(wire, database);
    if (wire->database != database) {
        (void)wire_demand(wire, "SELECT %lu", database);
        wire->database = database;
    }
}

/* ---- kvd ---- */

bool wire_try_kvd(struct wire *wire)
{
    if (!wire->is_broken) {
        return true;
    }
    struct cluster_client client;
    struct cluster_result result;
    wire->is_kvd = true;
    runner_init_client(&client, wire->move->options, -1);
    client.options.wants_master = true;
    pthread_mutex_lock(&wire->move->lock);
    for (size_t i = 0; i < wire->move->nodes.count; i++) {
        (void)endpoint_list_add(&client.nodes, &wire->move->nodes.items[i]);
    }
    pthread_mutex_unlock(&wire->move->lock);
    runner_ask(&client, (const char *const[]){"EXISTS", "kvcli"}, 2,
               &result); /* any key leads to the leader */
    if (result.outcome == CLUSTER_OUTCOME_ANSWERED) {
        (void)wire_open(wire, wire->move->options->access, &result.node);
    } else {
        wire->is_denied = result.outcome == CLUSTER_OUTCOME_DENIED;
        (void)snprintf(wire->error, sizeof wire->error, "kvd: %s", result.error);
    }
    pthread_mutex_lock(&wire->move->lock);
    wire->move->nodes = client.nodes;
    pthread_mutex_unlock(&wire->move->lock);
    cluster_result_deinit(&result);
    cluster_client_deinit(&client);
    return !wire->is_broken;
}

void wire_reach_kvd(struct wire *wire)
{
    if (wire->is_broken && wire->error[0] != '\0') {
        move_sleep(RETRY_MS);
    }
    while (!wire_try_kvd(wire) && wire->move->waits_for_kvd && !wire->is_denied) {
        move_say(wire->move, "waiting", "Waiting for %s", wire->error);
        move_sleep(RETRY_MS);
    }
    wire_require(wire);
}

const struct answer *wire_ask_kvd_words(struct wire *wire)
{
    const struct deadline deadline = deadline_in(wire->move->options->timeout_ms, -1);
    struct byte_buffer request = {0};
    words_finish(&wire->words, &request);
    do {
        wire_reach_kvd(wire);
        byte_buffer_append(&wire->out, byte_buffer_front(&request), byte_buffer_size(&request));
        (void)wire_take(wire);
    } while (wire->is_broken && !wire->is_denied &&
             (wire->move->waits_for_kvd || deadline_remaining_ms(&deadline) > 0));
    byte_buffer_deinit(&request);
    wire_require(wire);
    return &wire->answer;
}

const struct answer *wire_ask_kvd(struct wire *wire, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    words_format_list(&wire->words, format, values);
    va_end(values);
    return wire_ask_kvd_words(wire);
}
