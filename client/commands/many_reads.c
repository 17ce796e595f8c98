/* many_reads.c: see many_reads.h. */
#include "many_reads.h"

#include "request.h"
#include "server_error.h"

enum { MANY_READS_BYTES_MAX = 8 * 1024 }; /* sent at once: a socket takes that before a reply is read */

static bool receive_final(struct node_connection *connection, struct answer *answer,
                          const struct deadline *deadline)
{
    struct server_redirect redirect;
    if (node_connection_receive(connection, answer, deadline) != NODE_CONNECTION_OK) {
        return false;
    }
    const enum server_error error = server_error_classify(answer, &redirect);
    if (error == SERVER_ERROR_NONE || error == SERVER_ERROR_FINAL) {
        return true;
    }
    answer_deinit(answer);
    return false;
}

/* Asks the node that has just answered. Returns how many of the first commands it has answered. */
static size_t ask_at_once(struct cluster_client *client, const struct command_line *lines, size_t count,
                          struct answer *answers)
{
    const struct deadline deadline = deadline_in(client->options.timeout_ms, client->options.cancel_fd);
    struct byte_buffer requests = {0};
    size_t asked = 0, answered = 0;
    for (; asked < count && byte_buffer_size(&requests) < MANY_READS_BYTES_MAX; asked++) {
        request_append(&requests, lines[asked].arguments, lines[asked].count);
    }
    if (node_connection_send(&client->connection, byte_buffer_front(&requests), byte_buffer_size(&requests),
                             &deadline) == NODE_CONNECTION_OK) {
        while (answered < asked && receive_final(&client->connection, &answers[answered], &deadline)) {
            answered++;
        }
    }
    if (answered < asked) {
        cluster_contact_disconnect(client); /* replies may still come */
    }
    byte_buffer_deinit(&requests);
    return answered;
}

bool many_reads_execute(struct cluster_client *client, const struct command_line *lines, size_t count,
                        struct answer *answers, struct cluster_result *failure)
{
    *failure = (struct cluster_result){0};
    for (size_t done = 0; done < count;) {
        cluster_client_execute(client, lines[done].arguments, lines[done].count, failure);
        if (failure->outcome != CLUSTER_OUTCOME_ANSWERED) {
            return false;
        }
        answers[done++] = failure->answer;
        failure->answer = (struct answer){0};
        if (done < count && client->ready) {
            done += ask_at_once(client, lines + done, count - done, answers + done);
        }
    }
    return true;
}
