/* connections.c: all clients of this node: the lists that they stand in, their beginning and their end. */
#include "connection_internal.h"

#include "admin_socket.h"
#include "private_memory.h"

#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* ---- lists ----------------------------------------------------------------------------------- */

void connection_on_ready(struct connection *connection)
{
    struct connections *owner = connection->owner;

    if (connection->on_ready_list) {
        return;
    }
    connection->on_ready_list = true;
    connection->ready_next = NULL;
    if (owner->ready_first == NULL) {
        owner->ready_first = connection;
    } else {
        owner->ready_last->ready_next = connection;
    }
    owner->ready_last = connection;
}

static struct connection *pop_ready(struct connections *owner)
{
    struct connection *connection = owner->ready_first;

    if (connection != NULL) {
        owner->ready_first = connection->ready_next;
        connection->on_ready_list = false;
    }
    return connection;
}

void connections_push_resume(struct connection *connection)
{
    struct connections *owner = connection->owner;

    if (connection->on_resume_list) {
        return;
    }
    connection->on_resume_list = true;
    connection->resume_next = NULL;
    if (owner->resume_first == NULL) {
        owner->resume_first = connection;
    } else {
        owner->resume_last->resume_next = connection;
    }
    owner->resume_last = connection;
}

static struct connection *pop_resume(struct connections *owner)
{
    struct connection *connection = owner->resume_first;

    owner->resume_first = connection->resume_next;
    connection->on_resume_list = false;
    return connection;
}

void connections_move(struct connection *connection, struct connection_group *group)
{
    struct connection_group *before = connection->group;

    if (before != NULL) {
        TAILQ_REMOVE(&before->all, connection, in_group);
        before->count--;
    }
    connection->group = group;
    if (group != NULL) {
        TAILQ_INSERT_TAIL(&group->all, connection, in_group);
        group->count++;
    }
}

static struct connection **next_of(struct connection *connection, size_t next_offset)
{
    return (struct connection **)(void *)((char *)connection + next_offset);
}

static void remove_from(struct connection **first, struct connection **last, struct connection *connection,
                        size_t next_offset)
{
    struct connection **link = first, *before = NULL;

    while (*link != connection) {
        assert(*link != NULL);
        before = *link;
        link = next_of(before, next_offset);
    }
    *link = *next_of(connection, next_offset);
    if (*last == connection) {
        *last = before;
    }
}

void connections_move_to_ending(struct connection *connection)
{
    struct connections *owner = connection->owner;

    if (connection->on_ready_list) {
        remove_from(&owner->ready_first, &owner->ready_last, connection,
                    offsetof(struct connection, ready_next));
    }
    if (connection->on_resume_list) {
        remove_from(&owner->resume_first, &owner->resume_last, connection,
                    offsetof(struct connection, resume_next));
    }
    free(connection->opening);
    connection->opening = NULL;
    connections_move(connection, &owner->ending);
}

void connections_free(struct connection *connection)
{
    connections_move(connection, NULL);
    free(connection);
}

/* ---- the turn -------------------------------------------------------------------------------- */

bool connections_have_input(struct connections *connections)
{
    return io_threads_have_events(connections->io);
}

void connections_resume(struct connections *connections)
{
    io_threads_take_events(connections->io);
    if (connections->resume_first == NULL) {
        return;
    }
    do { /* one at least, however long the others took */
        connection_resume(pop_resume(connections));
    } while (connections->resume_first != NULL && !loop_share_is_over(connections->loop));
}

bool connections_have_work(const struct connections *connections)
{
    return connections->resume_first != NULL || connections->ready_first != NULL;
}

static bool is_subscriber(const struct connection *connection)
{
    return client_info_is_subscriber(replica_client_info(connection->client));
}

/* One message may be for thousands of subscribers. Those for whom there is no time keep their place in the
 * line. All others get something in each turn. */
static void flush_each_once(struct connections *connections)
{
    const struct connection *last = connections->ready_last;
    struct connection *passed_first = NULL, *passed_last = NULL;
    bool is_last = connections->ready_first == NULL, is_over = false;

    while (!is_last) {
        struct connection *connection = pop_ready(connections);

        is_last = connection == last;
        if (!is_subscriber(connection)) {
            connection_flush(connection);
        } else if (!is_over) {
            connection_flush(connection);
            is_over = loop_share_is_over(connections->loop);
        } else {
            connection->on_ready_list = true;
            *(passed_first == NULL ? &passed_first : &passed_last->ready_next) = connection;
            passed_last = connection;
        }
    }
    if (passed_last != NULL) {
        passed_last->ready_next = connections->ready_first;
        connections->ready_last = connections->ready_first == NULL ? passed_last : connections->ready_last;
        connections->ready_first = passed_first;
    }
}

void connections_flush(struct connections *connections)
{
    loop_begin_share(connections->loop);
    flush_each_once(connections);
    while (connections->ready_first != NULL && !loop_share_is_over(connections->loop)) {
        connection_flush(pop_ready(connections));
    }
    const struct connection *left = connections->ready_first;

    while (left != NULL && !is_subscriber(left)) {
        left = left->ready_next;
    }
    replica_set_subscribers_lag(connections->loop->replica, left != NULL);
    io_threads_send_orders(connections->io);
}

/* ---- all of them ----------------------------------------------------------------------------- */

void connections_init(struct connections *connections, struct loop *loop, uint32_t io_threads,
                      uint32_t clients_max, uint64_t input_bytes_max, uint64_t backlog_bytes_max)
{
    *connections = (struct connections){.loop = loop,
                                        .clients_max = clients_max,
                                        .input_bytes_max = input_bytes_max,
                                        .backlog_bytes_max = backlog_bytes_max,
                                        .next_id = 1};
    TAILQ_INIT(&connections->clients.all);
    TAILQ_INIT(&connections->opening.all);
    TAILQ_INIT(&connections->ending.all);
    connections->io = io_threads_create(loop, io_threads, &connection_events);
    connections_init_opening(connections);
    connections_init_backlogs(connections);
    connections->scratch = private_memory_map(CONNECTIONS_SCRATCH_BYTES);
    if (connections->scratch == NULL) {
        abort();
    }
}

void connections_finish(struct connections *connections, const bool *is_urgent)
{
    enum { FINISH_MS_MAX = 3 * IO_LINGER_MS, LOOK_US = 2000 };
    struct loop *loop = connections->loop;

    loop_read_clocks(loop);
    const uint64_t end_ms = loop->now_ms + FINISH_MS_MAX;

    while (connections->clients.count + connections->ending.count > 0 && loop->now_ms < end_ms &&
           !*is_urgent) {
        while (connections->clients.count > 0) {
            connection_end(TAILQ_FIRST(&connections->clients.all), io_client_finish);
        }
        for (struct connection *connection = TAILQ_FIRST(&connections->ending.all); connection != NULL;
             connection = TAILQ_NEXT(connection, in_group)) {
            connection_give_up_backup(connection, "this node is being stopped");
        }
        io_threads_send_orders(connections->io);
        (void)event_base_loopexit(loop->base, &(struct timeval){.tv_usec = LOOK_US});
        (void)event_base_dispatch(loop->base);
        io_threads_take_events(connections->io);
        loop_read_clocks(loop);
    }
}

void connections_deinit(struct connections *connections)
{
    connections_deinit_opening(connections);
    connections_deinit_backlogs(connections);
    while (connections->clients.count > 0) {
        connection_end(TAILQ_FIRST(&connections->clients.all), io_client_close);
    }
    /* The socket of a backup may still be on its way to us: nobody reads the map any more. */
    for (struct connection *connection = TAILQ_FIRST(&connections->ending.all), *next; connection != NULL;
         connection = next) {
        next = TAILQ_NEXT(connection, in_group);
        connection_give_up_backup(connection, "this node is being stopped");
        io_client_close(connection->socket);
    }
    io_threads_destroy(connections->io);
    assert(connections->ending.count == 0 && connections->input_bytes == 0 &&
           connections->backlog_bytes == 0);
    private_memory_unmap(connections->scratch, CONNECTIONS_SCRATCH_BYTES);
    connections->scratch = NULL;
}

static void refuse(struct connections *connections, int file)
{
    static const char text[] = "-ERR max number of clients reached\r\n";
    ssize_t sent = send(file, text, sizeof text - 1, MSG_NOSIGNAL);

    (void)sent;
    connections->clients_refused++;
    (void)close(file);
}

static void begin(struct connection *connection, int file, const struct client_info *info)
{
    connection_begin(connection, file, *info);
    connections_move(connection, &connection->owner->clients);
    connection->owner->clients_total++;
}

void connections_begin_client(struct connection *connection, const struct connection_opening *opening)
{
    const uint32_t listener = opening->listener;
    const char *denial = opening->refusal != NULL
                             ? opening->refusal
                             : replica_denial(connection->owner->loop->replica, opening->is_from_afar);
    const bool expects_replica = listener >= connection->owner->replica_from;
    const struct client_info info = {.listener = listener,
                                     .is_from_afar = opening->is_from_afar,
                                     .is_plain = listener >= connection->owner->plain_from,
                                     .is_sentinel =
                                         listener >= connection->owner->sentinel_from && !expects_replica,
                                     .expects_replica = expects_replica,
                                     .expects_role = (connection->owner->role_ports >> listener & 1) != 0};

    begin(connection, opening->file, &info);
    if (denial != NULL) {
        connection_deny(connection, denial);
    }
}

static struct connection *create(struct connections *connections, int file)
{
    struct connection *connection = connection_create(connections);

    connections_make_room(connections);
    connection->socket = io_client_open(connections->io, transport_plain(file), connection);
    return connection;
}

bool connections_have_place(const struct connections *connections, bool is_from_afar)
{
    /* Those who are denied leave room for the others. */
    const bool is_denied = replica_denial(connections->loop->replica, is_from_afar) != NULL;
    const uint32_t places = is_denied ? connections->clients_max / 2 : connections->clients_max;

    return connections->clients.count + connections->ending.count < places;
}

void connections_open(struct connections *connections, int file, uint32_t listener, bool is_from_afar)
{
    if (connections_have_place(connections, is_from_afar)) {
        connections_begin_client(
            create(connections, file),
            &(struct connection_opening){.file = file, .listener = listener, .is_from_afar = is_from_afar});
    } else {
        refuse(connections, file);
    }
}

/* It is a plain client. The addresses that it is told are those of the first listener. */
void connections_open_administrator(struct connections *connections, int file)
{
    const struct client_info info = {.is_plain = true, .is_administrator = true};

    if (connections->clients.count + connections->ending.count <
        connections->clients_max + ADMIN_SOCKET_CLIENTS) {
        begin(create(connections, file), file, &info);
    } else {
        refuse(connections, file);
    }
}
