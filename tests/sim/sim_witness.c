/* sim_witness.c: stands between the entries of a replica and the sessions of its clients
 * (server/replica/shared/requester.h), and listens. */
#include "sim_witness.h"

#include "answers.h"
#include "apply.h"
#include "client.h"
#include "replica_state.h"

static void note_place(struct replica *replica, struct requester requester)
{
    struct sim_connection *connection = requester.client->connection;
    const struct application *application = replica->application;
    if (connection != NULL && !client_is_lane(requester.client)) {
        sim_connection_note_place(connection, requester.number,
                                  (struct sim_place){.index = application->entry.id.index,
                                                     .command = application->next_command - 1});
    }
}

static void end_answer(struct replica *replica, struct requester requester)
{
    note_place(replica, requester);
    CLIENT_ANSWERS.end_answer(replica, requester);
}

static void answer_in_parts(struct replica_client *client, uint64_t number, struct byte_buffer *reply,
                            struct byte_buffer *deferred)
{
    if (byte_buffer_size(deferred) > 0) {
        note_place(client->replica, (struct requester){client, number});
    }
    CLIENT_ANSWERS.answer_in_parts(client, number, reply, deferred);
}

void sim_witness_begin(struct replica *replica)
{
    static struct requester_functions functions; /* the same for all */
    functions = CLIENT_ANSWERS;
    functions.end_answer = end_answer;
    functions.answer_in_parts = answer_in_parts;
    replica->requesters = &functions;
}

bool sim_witness_closes(const struct replica_client *client)
{
    return client->closing;
}
