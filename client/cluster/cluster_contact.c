/* cluster_contact.c: see cluster_contact.h. */
#include "cluster_contact.h"

#include "request.h"
#include "text.h"

#include <stdio.h>
#include <string.h>

void cluster_contact_disconnect(struct cluster_client *client)
{
    node_connection_close(&client->connection);
    client->ready = client->is_nobody = false;
    database_choice_note_disconnect(&client->choice);
}

void cluster_contact_fill_host(const struct cluster_client *client, struct endpoint *endpoint)
{
    const struct endpoint *peer = &client->connection.peer;
    snprintf(endpoint->host, sizeof endpoint->host, "%s",
             endpoint_is_socket(peer) ? "127.0.0.1" : peer->host);
}

/* [first slot, last slot, [host, port, ...], [host, port, ...], ...] */
static void client_learn_nodes(struct cluster_client *client, const struct answer *slots)
{
    for (size_t i = 0; i < slots->count; i++) {
        const struct answer *range = &slots->elements[i];
        for (size_t k = 2; k < range->count; k++) {
            const struct answer *node = &range->elements[k];
            bool valid = node->count >= 2 && node->elements[1].type == ANSWER_INTEGER &&
                         node->elements[1].integer > 0 && node->elements[1].integer <= UINT16_MAX;
            if (!valid) {
                continue;
            }
            struct endpoint endpoint = {.port = (uint16_t)node->elements[1].integer};
            cluster_contact_fill_host(client, &endpoint);
            const struct answer *host = &node->elements[0];
            if (answer_has_text(host) && host->size > 0 && !answer_is(host, "?")) {
                char text[ENDPOINT_TEXT_BYTES_MAX];
                int size = snprintf(text, sizeof text, "%s:%u", host->text, (unsigned)endpoint.port);
                if (size >= (int)sizeof text || !endpoint_parse(text, (size_t)size, 0, &endpoint)) {
                    continue;
                }
            }
            endpoint_list_add(&client->nodes, &endpoint);
        }
    }
    client->nodes_learnt = client->nodes_learnt || slots->type == ANSWER_ARRAY;
}

struct deadline cluster_contact_attempt_deadline(const struct cluster_client *client,
                                                 const struct deadline *deadline)
{
    uint64_t limit = client->nodes.count > 1 ? CLUSTER_CONTACT_ATTEMPT_MS_MAX : client->options.timeout_ms;
    return deadline_within(deadline, limit);
}

/* A server that wants a password says so. One that has too many clients, or wants none from here, says so and
 * closes. Any other error (no cluster commands, no right to them) is harmless. */
static enum node_connection_result client_check_welcome(struct cluster_client *client, struct answer *answer,
                                                        struct answer *denial)
{
    bool is_denied = node_access_is_denied(answer) && !client->is_nobody;
    if (answer->type != ANSWER_ERROR || (!is_denied && !node_connection_is_stale(&client->connection))) {
        return NODE_CONNECTION_OK;
    }
    struct byte_buffer text = {0};
    text_append_escaped(&text, answer->text, answer->size, false);
    snprintf(client->connection.error, sizeof client->connection.error, "%s", text_c_string(&text));
    byte_buffer_deinit(&text);
    if (!is_denied) {
        return NODE_CONNECTION_FAILED;
    }
    *denial = *answer;
    *answer = (struct answer){0};
    return NODE_CONNECTION_DENIED;
}

enum node_connection_result cluster_contact_introduce(struct cluster_client *client,
                                                      const struct deadline *deadline, struct answer *denial)
{
    static const char *const hello[] = {"HELLO", "3"};
    static const char *const slots[] = {"CLUSTER", "SLOTS"};
    enum node_connection_result result = NODE_CONNECTION_OK;
    struct answer answer = {0};
    if (client->options.protocol == 3) {
        /* A server without RESP3 answers an error and goes on in RESP2, which is read as well. */
        result = request_ask(&client->connection, hello, 2, &answer, deadline);
        answer_deinit(&answer);
    }
    if (result == NODE_CONNECTION_OK) {
        result = request_ask(&client->connection, slots, 2, &answer, deadline);
    }
    if (result == NODE_CONNECTION_OK) {
        result = client_check_welcome(client, &answer, denial);
        client_learn_nodes(client, &answer);
        client->may_be_replica = answer.type == ANSWER_ERROR;
        answer_deinit(&answer);
        client->ready = result == NODE_CONNECTION_OK;
    }
    return result;
}

enum node_connection_result cluster_contact_connect(struct cluster_client *client, bool as_nobody,
                                                    const struct deadline *deadline, struct answer *denial)
{
    const struct endpoint *node = &client->nodes.items[client->position];
    bool usable = client->ready && endpoint_equal(node, &client->connection.peer) &&
                  (as_nobody || !client->is_nobody) && !node_connection_is_stale(&client->connection);
    *denial = (struct answer){0};
    if (usable) {
        return NODE_CONNECTION_OK;
    }
    cluster_contact_disconnect(client);
    client->is_nobody = as_nobody;
    struct deadline attempt = cluster_contact_attempt_deadline(client, deadline);
    enum node_connection_result result =
        as_nobody ? node_connection_open(&client->connection, node, client->options.access->tls, &attempt)
                  : node_access_open(client->options.access, &client->connection, node, &attempt, denial);
    return result == NODE_CONNECTION_OK ? cluster_contact_introduce(client, &attempt, denial) : result;
}

enum node_connection_result cluster_contact_learn_effect(struct cluster_client *client,
                                                         const struct command_argument *arguments,
                                                         size_t count, const struct deadline *deadline)
{
    /* Within a transaction the question would be a part of it. */
    bool known = client->choice.in_transaction ||
                 command_list_effect(&client->commands, arguments, count) != COMMAND_EFFECT_NOT_KNOWN;
    bool no_name = strlen(arguments[0].bytes) != arguments[0].size; /* a zero byte in it */
    if (known || no_name) {
        return NODE_CONNECTION_OK;
    }
    const char *const words[] = {"COMMAND", "INFO", arguments[0].bytes};
    struct answer answer = {0};
    struct deadline attempt = cluster_contact_attempt_deadline(client, deadline);
    enum node_connection_result result = request_ask(&client->connection, words, 3, &answer, &attempt);
    if (result == NODE_CONNECTION_OK) {
        bool may_ask = answer.type != ANSWER_ERROR; /* not before a login, or without the right to */
        command_list_add_information(&client->commands, &answer);
        answer_deinit(&answer);
        if (may_ask && command_list_effect(&client->commands, arguments, count) == COMMAND_EFFECT_NOT_KNOWN) {
            command_list_add_unknown(&client->commands, arguments[0].bytes, arguments[0].size);
        }
    }
    return result;
}
