/* sim_dial.c: see sim_dial.h. */
#include "sim_dial.h"

#include "sim_gateway.h"
#include "sim_workload.h"

#include "command.h"
#include "command_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { AGAIN_US = 100000, TRACKS_PERCENT = 50 };

/* Its numbers are its own, so that a run without these knobs draws nothing here. */
struct sim_dialer {
    struct sim *sim;
    struct sim_random random;
    struct sim_connection *administrator; /* NULL: none */
    bool makes_user, has_user;
};

static bool percent(struct sim_dialer *dialer, uint64_t chance)
{
    return sim_random_below(&dialer->random, 100) < chance;
}

/* ---- the first requests ---- */

static void greet(struct sim_connection *connection, const struct sim_wishes *wishes)
{
    struct sim *sim = connection->sim;
    struct sim_dialer *dialer = sim->dialer;
    struct byte_buffer text = {0};
    const bool logs_in =
        dialer->has_user && !wishes->has_own_login && percent(dialer, sim->knobs.logins_percent);
    const bool says_hello = !wishes->has_own_protocol && percent(dialer, sim->knobs.resp3_percent);
    connection->logs_in = logs_in;
    connection->says_hello = says_hello;
    connection->is_monitor = wishes->is_monitor;
    connection->drops_invalidations =
        says_hello && !wishes->never_tracks && sim->knobs.caches > 0 && percent(dialer, TRACKS_PERCENT);
    if (logs_in || says_hello) {
        command_text_append(&text, "%s%s\r\n", says_hello ? "HELLO 3 " : "",
                            logs_in ? "AUTH app " SIM_DIAL_PASSWORD : "");
        connection->greetings_count++;
    }
    if (connection->drops_invalidations) {
        /* The invalidation of one long key may exceed a small output limit, and then rightly ends the
         * connection. */
        const bool takes_any_key =
            sim->knobs.long_keys == 0 || sim->knobs.client_pending_bytes >= COMMAND_KEY_BYTES_MAX;
        command_text_append(&text, "CLIENT TRACKING ON%s\r\n",
                            percent(dialer, 25) && takes_any_key ? " BCAST" : "");
        connection->greetings_count++;
    }
    if (wishes->database != 0) {
        command_text_append(&text, "SELECT %u\r\n", wishes->database);
        connection->database = wishes->database;
        connection->select_number = ++connection->greetings_count;
    }
    if (connection->greetings_count > 0) {
        sim_connection_send(connection, byte_buffer_front(&text), byte_buffer_size(&text));
    }
    byte_buffer_deinit(&text);
}

static struct sim_connection *open_way(struct sim_node *node, struct sim_gateway *gateway, bool is_plain,
                                       const struct sim_wishes *wishes)
{
    struct sim_connection *connection = sim_connection_open(node, gateway);
    if (gateway != NULL) {
        sim_gateway_accept(connection, wishes->host);
    }
    connection->is_plain = is_plain || gateway != NULL;
    connection->client_is_slow = wishes->is_slow;
    connection->upload_bytes = wishes->upload_bytes;
    greet(connection, wishes);
    if (gateway != NULL || connection->greetings_count > 0) {
        sim_trace(node->sim, NULL, SIM_TRACE_COMMANDS, "connection %" PRIu64 " begins%s%s%s%s",
                  connection->number, gateway != NULL ? ", behind a gateway" : "",
                  connection->says_hello ? ", in RESP3" : "", connection->logs_in ? ", with a login" : "",
                  connection->drops_invalidations ? ", with tracking" : "");
    }
    return connection;
}

struct sim_connection *sim_dial(struct sim_node *node, bool is_plain, const struct sim_wishes *wishes)
{
    struct sim *sim = node->sim;
    struct sim_gateway *gateway = NULL;
    if (wishes->gateway != NULL) {
        return open_way(node, wishes->gateway, is_plain, wishes);
    }
    if (wishes->way == SIM_WAY_SECOND_GATEWAY) {
        gateway = sim_gateway_get(sim, true);
    } else if (wishes->way == SIM_WAY_GATEWAY ||
               (wishes->way == SIM_WAY_ANY && percent(sim->dialer, sim->knobs.gateway_percent))) {
        gateway = sim_gateway_get(sim, wishes->takes_any_gateway && percent(sim->dialer, 50));
    }
    return open_way(node, gateway, is_plain, wishes);
}

struct sim_connection *sim_dial_beside(const struct sim_connection *other, const struct sim_wishes *wishes)
{
    return open_way(other->node, other->gateway, true, wishes);
}

/* ---- replies ---- */

static bool is_scored(const struct answer *answer)
{
    return answer->count == 2 && answer->elements[0].type == ANSWER_STRING &&
           answer->elements[1].type == ANSWER_DOUBLE;
}

/* XREAD has a map of streams in RESP3, and an array of pairs in RESP2. */
static bool is_of_streams(const struct answer *answer)
{
    bool has_arrays = answer->type == ANSWER_MAP && answer->count > 0;
    for (size_t i = 1; i < answer->count; i += 2) {
        has_arrays &= answer->elements[i].type == ANSWER_ARRAY;
    }
    return has_arrays;
}

static void split_into_pairs(struct answer *answer)
{
    answer->count /= 2;
    for (size_t i = 0; i < answer->count; i++) {
        struct answer *pair = sim_allocate(2 * sizeof *pair);
        memcpy(pair, &answer->elements[2 * i], 2 * sizeof *pair);
        answer->elements[i] = (struct answer){.type = ANSWER_ARRAY, .elements = pair, .count = 2};
    }
}

static void join_pairs(struct answer *answer)
{
    struct answer *joined = sim_allocate(2 * answer->count * sizeof *joined);
    for (size_t i = 0; i < answer->count; i++) {
        memcpy(&joined[2 * i], answer->elements[i].elements, 2 * sizeof *joined);
        free(answer->elements[i].elements);
    }
    free(answer->elements);
    answer->elements = joined;
    answer->count *= 2;
}

/* Members and their scores are pairs in RESP3. The reply of EXEC may look the same, so the caller says
 * whether it is one. ZMPOP loses its pairs too, which no client looks at. */
static void give_old_shape(struct answer *answer, bool is_of_exec)
{
    bool has_scores = !is_of_exec && answer->count > 0;
    for (size_t i = 0; i < answer->count; i++) {
        has_scores &= is_scored(&answer->elements[i]);
    }
    if (has_scores) {
        join_pairs(answer);
    } else if (is_of_streams(answer)) {
        split_into_pairs(answer);
    }
    for (size_t i = 0; i < answer->count; i++) {
        give_old_shape(&answer->elements[i], false);
    }
    if (answer->type == ANSWER_MAP || answer->type == ANSWER_SET) {
        answer->type = ANSWER_ARRAY;
    } else if (answer->type == ANSWER_DOUBLE || answer->type == ANSWER_VERBATIM) {
        answer->type = ANSWER_STRING;
    }
}

/* A monitor's lines may be longer than the reader allows. */
static bool take_line(struct byte_buffer *input, struct answer *answer)
{
    const char *line = (const char *)byte_buffer_front(input);
    const char *end = memchr(line, '\n', byte_buffer_size(input));
    if (end != NULL) {
        const size_t size = (size_t)(end - line) - strlen("+\r");
        *answer = (struct answer){.type = ANSWER_STATUS, .text = strndup(line + 1, size), .size = size};
        byte_buffer_consume(input, (size_t)(end + 1 - line));
    }
    return end != NULL;
}

static bool read_answer(struct sim_connection *connection, struct answer *answer)
{
    struct answer_reader *reader = &connection->reader;
    if (connection->is_monitor && reader->depth == 0 && byte_buffer_size(&reader->input) > 0 &&
        byte_buffer_front(&reader->input)[0] == '+') {
        return take_line(&reader->input, answer);
    }
    const enum answer_reader_result result = answer_reader_next(reader, answer);
    if (result == ANSWER_READER_MALFORMED) {
        sim_fail(connection->sim, SIM_HISTORY, "connection %" PRIu64 " got something that is no answer: %s",
                 connection->number, reader->error);
    }
    return result == ANSWER_READER_ANSWER;
}

/* A node that is behind may not know the user. Then the client goes on as the default user, in RESP2. */
static void take_greeting(struct sim_connection *connection, const struct answer *answer)
{
    if (answer->type != ANSWER_ERROR || connection->may_get_errors) {
        return;
    }
    if (connection->gateway != NULL || connection->answers_count == connection->select_number) {
        sim_fail(connection->sim, SIM_HISTORY, "connection %" PRIu64 " cannot begin: %s", connection->number,
                 answer->text);
    }
    connection->logs_in = connection->says_hello = false;
}

static void look_at(const struct sim_connection *connection, const struct answer *answer)
{
    struct sim *sim = connection->sim;
    const enum sim_told told = sim_workload_told(answer);
    const bool has_takeover = !sim_node_is_of_newest_cluster(sim->nodes[0]); /* sim_sites.c judges */
    const bool is_outage_error = told == SIM_TOLD_DOWN || (told == SIM_TOLD_UNKNOWN &&
                                                           !sim_workload_is_dropped(answer) && !has_takeover);
    if (connection->gateway != NULL &&
        (told == SIM_TOLD_MOVED || (is_outage_error && !connection->may_get_errors))) {
        sim_fail(sim, SIM_HISTORY, "connection %" PRIu64 " is behind a gateway, and gets %s",
                 connection->number, answer->text);
    }
    if (answer->type != ANSWER_ERROR) {
        sim->counts.work[SIM_FEATURE_GATEWAYS] += connection->gateway != NULL;
        sim->counts.work[SIM_FEATURE_RESP3] += connection->says_hello;
        sim->counts.work[SIM_FEATURE_LOGINS] += connection->logs_in;
    }
}

bool sim_dial_next_answer(struct sim_connection *connection, struct answer *answer)
{
    for (; read_answer(connection, answer); answer_deinit(answer)) {
        const bool is_push = answer->type == ANSWER_PUSH;
        if (!is_push && ++connection->answers_count <= connection->greetings_count) {
            take_greeting(connection, answer);
        } else if (!is_push || !connection->drops_invalidations ||
                   !answer_is(&answer->elements[0], "invalidate")) {
            look_at(connection, answer);
            give_old_shape(answer, connection->has_queued);
            if (!is_push) {
                connection->has_queued = answer->type == ANSWER_STATUS && answer_is(answer, "QUEUED");
            }
            return true;
        }
    }
    return false;
}

/* ---- the user ---- */

static void on_bytes(void *owner)
{
    struct sim_dialer *dialer = owner;
    struct answer answer = {0};
    if (read_answer(dialer->administrator, &answer)) {
        dialer->has_user |= answer.type == ANSWER_STATUS;
        answer_deinit(&answer);
    }
}

static void on_end(void *owner)
{
    (void)owner;
}

/* He lacks one command, so that his rights have to be looked at. */
static void make_user(void *target, uint64_t tries)
{
    static const char ORDER[] = "ACL SETUSER app on >" SIM_DIAL_PASSWORD " ~* &* +@all -save\r\n";
    struct sim_dialer *dialer = target;
    struct sim *sim = dialer->sim;
    struct sim_node *leader = sim_find_leader(sim);
    if (dialer->administrator != NULL) {
        sim_connection_close(dialer->administrator);
        dialer->administrator = NULL;
    }
    if (dialer->has_user || !sim->clients_may_begin) {
        return;
    }
    if (leader != NULL) {
        dialer->administrator = sim_connection_open(leader, NULL);
        sim_connection_tell(dialer->administrator, dialer, on_bytes, on_end);
        sim_connection_send(dialer->administrator, (const uint8_t *)ORDER, strlen(ORDER));
    }
    sim_after(sim, AGAIN_US * (tries + 1), make_user, dialer, tries + 1);
}

static void begin_user(struct sim_dialer *dialer)
{
    if (!dialer->makes_user) {
        dialer->makes_user = true;
        sim_after(dialer->sim, 1, make_user, dialer, 0);
    }
}

/* The rules that a node applies never go back. They come with the first write, which may be that user. */
bool sim_dial_is_possible(const struct sim_node *node, const struct sim_wishes *wishes)
{
    const bool knows_databases =
        sim_node_raft(node) != NULL &&
        map_get_meta(replica_map(node->replica))->rules_version >= COMMAND_RULES_VERSION_OF_DATABASES;
    if (wishes->database != 0 && !knows_databases) {
        begin_user(node->sim->dialer);
        return false;
    }
    return node->state != SIM_NODE_DOWN;
}

void sim_dial_start(struct sim *sim)
{
    sim->dialer = sim_keep(sim, sizeof *sim->dialer);
    *sim->dialer = (struct sim_dialer){.sim = sim, .random = sim_random_for(sim, 43)};
    if (sim->knobs.logins_percent > 0) {
        begin_user(sim->dialer);
    }
}
