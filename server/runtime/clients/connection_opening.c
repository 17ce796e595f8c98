/* connection_opening.c: clients whose TLS handshake is not over. They are no clients yet: the replica does
 * not know them, and they take only places that nobody else needs.
 */
#include "connection_internal.h"

#include "allocate.h"
#include "socket.h"

#include <stdlib.h>
#include <unistd.h>

static uint32_t count(const struct connections *connections)
{
    return connections->clients.count + connections->ending.count + connections->opening.count;
}

static void arm_timer(struct connections *owner)
{
    const struct connection *oldest = TAILQ_FIRST(&owner->opening.all);
    if (oldest == NULL) {
        (void)evtimer_del(&owner->opening_timer);
        return;
    }
    const uint64_t ends_ms = oldest->opening->since_ms + CONNECTION_HANDSHAKE_MS,
                   now_ms = owner->loop->now_ms;
    const uint64_t in_ms = ends_ms > now_ms ? ends_ms - now_ms : 0;
    const struct timeval in = {(time_t)(in_ms / 1000), (suseconds_t)(in_ms % 1000) * 1000};
    if (evtimer_add(&owner->opening_timer, &in) != 0) {
        abort();
    }
}

static void give_up(struct connection *connection, const char *problem,
                    void (*end_socket)(struct io_client *socket))
{
    strangers_log_handshake(&connection->owner->strangers, connection->owner->loop,
                            connection->opening->address, problem);
    connections_move_to_ending(connection);
    end_socket(connection->socket);
}

static void on_timer(evutil_socket_t file, short what, void *context)
{
    struct connections *owner = context;
    (void)file;
    (void)what;
    loop_begin_turn(owner->loop);
    while (owner->opening.count > 0 &&
           owner->loop->now_ms - TAILQ_FIRST(&owner->opening.all)->opening->since_ms >=
               CONNECTION_HANDSHAKE_MS) {
        give_up(TAILQ_FIRST(&owner->opening.all), "it did not finish the handshake in time", io_client_close);
    }
    arm_timer(owner);
}

void connections_init_opening(struct connections *connections)
{
    if (evtimer_assign(&connections->opening_timer, connections->loop->base, on_timer, connections) != 0) {
        abort();
    }
}

void connections_deinit_opening(struct connections *connections)
{
    (void)evtimer_del(&connections->opening_timer);
    while (connections->opening.count > 0) {
        struct connection *connection = TAILQ_FIRST(&connections->opening.all);
        connections_move_to_ending(connection);
        io_client_close(connection->socket);
    }
}

void connections_make_room(struct connections *connections)
{
    if (connections->opening.count > 0 && count(connections) >= connections->clients_max) {
        give_up(TAILQ_FIRST(&connections->opening.all), "others need its place", io_client_close);
    }
}

void connections_open_encrypted(struct connections *connections, int file, uint32_t listener,
                                bool is_from_afar)
{
    const char *refusal = NULL;
    if (!connections_have_place(connections, is_from_afar)) {
        connections->clients_refused++;
        refusal = "ERR max number of clients reached";
        if (count(connections) >= connections->clients_max + CONNECTIONS_SPARE) {
            (void)close(file); /* it would understand nothing before the handshake */
            return;
        }
    }
    connections_make_room(connections);
    struct connection *connection = connection_create(connections);
    struct connection_opening *opening = allocate(sizeof *opening);
    *opening = (struct connection_opening){.file = file,
                                           .listener = listener,
                                           .is_from_afar = is_from_afar,
                                           .refusal = refusal,
                                           .since_ms = connections->loop->now_ms};
    socket_format_peer(file, opening->address, sizeof opening->address);
    connection->opening = opening;
    connections_move(connection, &connections->opening);
    connection->socket = io_client_open(
        connections->io, transport_encrypted(file, connections->tls, TLS_ACCEPT_CLIENT), connection);
    if (connections->opening.count == 1) {
        arm_timer(connections);
    }
}

void connection_on_open(void *context, const char *problem, const char *users)
{
    struct connection *connection = context;
    if (connection->opening == NULL) {
        return; /* it was given up */
    }
    if (problem != NULL) {
        give_up(connection, problem, io_client_finish);
        return;
    }
    const struct connection_opening opening = *connection->opening;
    free(connection->opening);
    connection->opening = NULL;
    connections_begin_client(connection, &opening);
    if (users[0] != '\0' && connection->client != NULL) {
        replica_client_certify(connection->owner->loop->replica, connection->client, users);
    }
}
