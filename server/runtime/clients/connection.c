/* connection.c: one client.
 *
 *            on_bytes                                client_ready
 *   socket ------------> input --parse--> replica --------> ready list --flush--> socket
 *
 * A connection ends in one of these ways:
 * - the client closed its sending side: what it sent is answered, then we close (`printf ... | nc` gets its
 * replies). To know when all is answered we put an answer of our own behind it, which is not passed on;
 * - the replica says "closing" (QUIT, a protocol error): the output is sent, then io_client_finish();
 * - the client is gone, or the socket breaks: all whole requests that have arrived are still read and carried
 * out, and their replies are thrown away;
 * - the client speaks HTTP: at once.
 *
 * Input that is more than a little waits in line, in `input` or in the socket: see connection.h.
 *
  * A connection ends only when it is flushed; the replica's callbacks never end one. It is freed when its
  * socket is closed.
 */
#include "connection_internal.h"

#include "allocate.h"
#include "command.h"
#include "dump_payload.h"
#include "pieces.h"
#include "request_sizes.h"
#include "socket.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    INPUT_BYTES_SMALL = 4096,  /* what is at hand of a client and no more than this is parsed at once */
    REQUESTS_BEFORE_LOOK = 16, /* at the clock, which takes longer than a small request */
};

/* ---- memory ---------------------------------------------------------------------------------- */

/* The rest of its input has to wait, but is wanted. */
static bool is_in_line(const struct connection *connection)
{
    return connection->held_back || connection->on_resume_list;
}

static void count_input(struct connection *connection)
{
    struct connections *owner = connection->owner;
    const bool waits = is_in_line(connection);

    assert(owner->input_bytes >= connection->input_counted);
    assert(owner->backlog_bytes >= connection->backlog_counted);
    owner->input_bytes -= connection->input_counted;
    owner->backlog_bytes -= connection->backlog_counted;
    connection->input_counted = (waits || connection->large.is_arriving ? 0 : connection->input.capacity) +
                                resp_parser_memory_bytes(&connection->parser);
    connection->backlog_counted =
        waits && !connection->large.is_arriving ? byte_buffer_size(&connection->input) : 0;
    owner->input_bytes += connection->input_counted;
    owner->backlog_bytes += connection->backlog_counted;
    if (connection->client != NULL) {
        struct client_info *info = replica_client_info(connection->client);

        info->query_bytes = byte_buffer_size(&connection->input);
        info->query_room_bytes =
            connection->input.capacity + resp_parser_memory_bytes(&connection->parser) - info->query_bytes;
    }
}

/* True if the input may grow by `size`. */
static bool may_hold(const struct connection *connection, size_t size)
{
    const size_t bytes = byte_buffer_size(&connection->input) + size;
    const size_t needed = bytes + resp_parser_memory_bytes(&connection->parser);
    const uint64_t of_others = connection->owner->input_bytes - connection->input_counted;

    /* Its list of arguments counts only against the others. So the largest request fits alone. */
    return needed <= CONNECTION_INPUT_BYTES_FREE || connection->large.is_arriving ||
           needed <= connection->input_counted || of_others + bytes <= connection->owner->input_bytes_max;
}

static void drop_input(struct connection *connection)
{
    byte_buffer_deinit(&connection->input);
    resp_parser_deinit(&connection->parser);
    if (connection->large.is_arriving || connection->client == NULL) {
        connection_release_large(connection);
    }
    count_input(connection);
}

/* ---- the end --------------------------------------------------------------------------------- */

void connection_give_up_backup(struct connection *connection, const char *reason)
{
    if (connection->backup != NULL) {
        replica_on_backup_ended(connection->owner->loop->replica, connection->backup->id, false,
                                (struct raft_entry_id){0}, reason);
        free(connection->backup);
        connection->backup = NULL;
    }
}

void connection_end(struct connection *connection, void (*end_socket)(struct io_client *socket))
{
    struct connections *owner = connection->owner;

    replica_client_end_of_output(connection->client, connection->leaving);
    replica_client_close(owner->loop->replica, connection->client);
    connection->client = NULL;
    if (end_socket != io_client_release) {
        connection_give_up_backup(connection, "the client is gone");
    }
    drop_input(connection);
    connections_move_to_ending(connection);
    end_socket(connection->socket);
}

static void on_closed(void *context, struct transport transport)
{
    struct connection *connection = context;
    struct connections *owner = connection->owner;
    struct backup_order *backup = connection->backup;

    connections_free(connection);
    if (backup != NULL) {
        owner->back_up(owner->context, transport, backup);
        free(backup);
    } else {
        transport_close(&transport);
    }
}

/* ---- input ----------------------------------------------------------------------------------- */

/* Nothing that this client sends is understood any more. */
static void stop_listening(struct connection *connection)
{
    connection->input_ended = true;
    connection->end_told = true;
    connection_on_ready(connection);
}

void connection_deny(struct connection *connection, const char *error)
{
    replica_client_deny(connection->owner->loop->replica, connection->client, error);
    stop_listening(connection);
}

void connection_mark_end(struct connection *connection)
{
    connection->end_told = true;
    replica_client_end_of_input(connection->owner->loop->replica, connection->client);
    connection_on_ready(connection);
}

/* Hands complete requests to the replica; returns how many bytes they were. */
static size_t parse(struct connection *connection, const uint8_t *bytes, size_t size)
{
    size_t at = 0;
    uint32_t requests = 0;

    connection->held_back = false;
    while (at < size) {
        const struct client_read read =
            replica_client_read(connection->client, &connection->parser,
                                (struct argument){bytes + at, size - at}, &connection->input);

        at += read.bytes;
        connection->had_password |= read.had_password;
        switch (read.result) {
        case CLIENT_READ_HELD:
            connection->held_back = true;
            return at;
        case CLIENT_READ_NEEDS_MORE: /* a client whose request arrives slowly is not idle */
            replica_client_info(connection->client)->last_command_ms = connection->owner->loop->now_ms;
            if (!connection->parser.skipping &&
                resp_parser_bytes_wanted(&connection->parser) > MAP_VALUE_BYTES_MAX) {
                connection_admit_large(connection);
            }
            return at;
        case CLIENT_READ_LARGE: /* what follows it is parsed in the next turn */
            connection->large = (struct connection_large){.bytes = connection->large.bytes};
            connections_push_resume(connection);
            return 0;
        case CLIENT_READ_REQUEST:
            if (read.bytes > COMMAND_REQUEST_BYTES_MAX) {
                connection->large = (struct connection_large){.bytes = connection->large.bytes};
            }
            if (size - at > INPUT_BYTES_SMALL && ++requests % REQUESTS_BEFORE_LOOK == 0 &&
                loop_share_is_over(connection->owner->loop)) {
                connections_push_resume(connection);
                return at;
            }
            break;
        case CLIENT_READ_TOO_LARGE:
            connection_release_large(connection);
            break;
        case CLIENT_READ_BAD:
            stop_listening(connection);
            return size;
        case CLIENT_READ_FORBIDDEN:
            stop_listening(connection);
            connection->broken = true;
            return size;
        }
    }
    return at;
}

/* After parsing: closed for input, held back, or read on. */
static void settle_input(struct connection *connection)
{
    if (replica_client_is_closing(connection->client)) {
        connection->input_ended = true;
        connection->end_told = true;
        connection_on_ready(connection);
    }
    if (connection->input_ended && !is_in_line(connection)) {
        drop_input(connection);
        if (!connection->end_told && !connection->broken) {
            connection_mark_end(connection);
        }
    }
    byte_buffer_trim(&connection->input, 0);
    byte_buffer_shrink(&connection->input, CONNECTIONS_SCRATCH_BYTES);
    count_input(connection);
    /* What comes after the end is thrown away: who still sends may not be reading yet. */
    io_client_set_reading(connection->socket,
                          connection->input_ended
                              ? connection->backup == NULL
                              : !is_in_line(connection) || connection_is_read_on(connection));
    if (connection->broken) {
        connection_on_ready(connection);
    }
}

/* There is no memory for the rest of the request: it is refused, and thrown away as it arrives. */
static void refuse_for_memory(struct connection *connection)
{
    struct connections *owner = connection->owner;
    char text[160];

    (void)snprintf(text, sizeof text,
                   "no memory for this request now: client-memory (%llu bytes) is full of unfinished ones, "
                   "try again later",
                   (unsigned long long)owner->input_bytes_max);
    replica_client_refuse_request(owner->loop->replica, connection->client, text);
    resp_parser_skip(&connection->parser);
}

/* `bytes` are all that there is of unfinished requests. */
static void take(struct connection *connection, const uint8_t *bytes, size_t size)
{
    size_t parsed = parse(connection, bytes, size);

    if (connection->had_password) {
        argument_wipe(argument_of_buffer(&connection->input));
    }
    byte_buffer_consume(&connection->input, byte_buffer_size(&connection->input));
    if (parsed == size) {
        return;
    }
    /* What the replica holds back is whole requests of a fair client, and bounded by what one event reads. */
    if (!is_in_line(connection) && !may_hold(connection, size - parsed)) {
        refuse_for_memory(connection);
        parsed += parse(connection, bytes + parsed, size - parsed);
    }
    byte_buffer_append(&connection->input, bytes + parsed, size - parsed);
}

static void take_own(struct connection *connection)
{
    size_t parsed =
        parse(connection, byte_buffer_front(&connection->input), byte_buffer_size(&connection->input));

    byte_buffer_consume(&connection->input, parsed);
}

static void on_bytes(void *context, const uint8_t *bytes, size_t size)
{
    struct connection *connection = context;
    struct connections *owner = connection->owner;
    size_t have = byte_buffer_size(&connection->input);

    if (connection->client == NULL || connection->input_ended) {
        return;
    }
    owner->input_bytes_total += size;
    owner->input_events_total++;
    connection_note_read(connection, size);
    rate_meter_add(&owner->input_rate, owner->loop->now_ms, size);
    if (is_in_line(connection)) { /* it was on its way when we said stop, or is read on */
        byte_buffer_append(&connection->input, bytes, size);
        if (connection->is_refused) {
            connection_refuse(connection);
        }
    } else if (have == 0) {
        take(connection, bytes, size);
    } else if (have + size <= CONNECTIONS_SCRATCH_BYTES) {
        memcpy(owner->scratch, byte_buffer_front(&connection->input), have);
        memcpy(owner->scratch + have, bytes, size);
        take(connection, owner->scratch, have + size);
    } else {
        if (!may_hold(connection, size)) {
            refuse_for_memory(connection);
            take_own(connection); /* that drops all but the beginning of a line */
        }
        byte_buffer_append(&connection->input, bytes, size);
        take_own(connection);
    }
    if (connection->had_password || replica_client_info(connection->client)->is_stranger) {
        argument_wipe((struct argument){bytes, size});
        connection->had_password = false;
    }
    settle_input(connection);
}

static void on_end(void *context, enum io_end end)
{
    struct connection *connection = context;

    if (connection->client != NULL) {
        connection->is_deaf |= (end & IO_END_OF_OUTPUT) != 0;
        connection->input_ended |= (end & IO_END_OF_INPUT) != 0;
        replica_client_hang_up(connection->owner->loop->replica, connection->client);
        settle_input(connection);
        connection_on_ready(connection);
    }
}

/* ---- backups --------------------------------------------------------------------------------- */

void connection_become_backup(struct connection *connection, const struct backup_order *order)
{
    connection->backup = allocate(sizeof *order);
    *connection->backup = *order;
    connection_on_ready(connection);
}

/* ---- output ---------------------------------------------------------------------------------- */

static void note_sent(struct connection *connection, size_t size)
{
    struct connections *owner = connection->owner;

    owner->output_bytes_total += size;
    owner->output_events_total++;
    rate_meter_add(&owner->output_rate, owner->loop->now_ms, size);
    connection->leaving -= size;
    replica_client_sent(owner->loop->replica, connection->client, size);
}

/* Some of it. */
static void write_output(struct connection *connection)
{
    const struct byte_buffer *output = replica_client_output(connection->client);
    size_t size = byte_buffer_size(output) - connection->leaving, taken = 0;
    size_t some = size < CONNECTION_WRITE_BYTES_MAX - connection->leaving
                      ? size
                      : CONNECTION_WRITE_BYTES_MAX - connection->leaving;

    if (some == 0) {
        return;
    }
    size_t sent =
        io_client_send(connection->socket, byte_buffer_front(output) + connection->leaving, some, &taken);

    connection->leaving += taken;
    if (sent > 0) {
        note_sent(connection, sent);
    }
    if (taken == some && connection->leaving < CONNECTION_WRITE_BYTES_MAX &&
        byte_buffer_size(replica_client_output(connection->client)) > connection->leaving) {
        connection_on_ready(connection); /* after the others */
    }
}

/* Also those that were on their way. */
static void throw_output_away(struct connection *connection)
{
    size_t size;

    replica_client_end_of_output(connection->client, 0); /* the socket has reported all that it took */
    connection->leaving = 0;
    while ((size = byte_buffer_size(replica_client_output(connection->client))) > 0) {
        replica_client_sent(connection->owner->loop->replica, connection->client, size);
    }
}

static void on_written(void *context, size_t size)
{
    struct connection *connection = context;

    if (connection->client != NULL) {
        if (size > 0 && !connection->is_deaf && !replica_client_is_cut_off(connection->client)) {
            note_sent(connection, size);
        }
        connection_on_ready(connection); /* written at the end of the turn, like all replies */
    }
}

/* Writes, and then sees whether this was the end. May free the connection. */
void connection_flush(struct connection *connection)
{
    struct replica *replica = connection->owner->loop->replica;
    struct replica_client *client = connection->client;

    if (!connection->broken && !replica_client_is_cut_off(client) && !replica_client_output_waits(client) &&
        !connection->is_deaf) {
        write_output(connection);
    }
    if (connection->broken || (connection->is_deaf && connection->backup != NULL)) {
        connection_end(connection, io_client_close);
        return;
    }
    if (connection->is_deaf) {
        throw_output_away(connection);
    }
    if (connection->large.bytes > 0 && !connection->large.is_arriving &&
        replica_client_wants_input(replica, client)) {
        connection_release_large(connection);
    }
    bool sent_all = byte_buffer_size(replica_client_output(client)) == 0;

    if (connection->backup != NULL && !replica_client_is_cut_off(client)) {
        if (sent_all) {
            connection_end(connection, io_client_release);
        }
    } else if (replica_client_is_closing(client)) {
        if (sent_all) {
            connection_end(connection, io_client_finish);
        }
    } else if (connection->held_back && replica_client_wants_input(replica, client)) {
        connections_push_resume(connection);
    }
}

/* ---- the beginning --------------------------------------------------------------------------- */

void connection_resume(struct connection *connection)
{
    connection->reads_on = false;
    if (connection->is_refused) {
        connection_refuse(connection);
    } else {
        take_own(connection);
    }
    settle_input(connection);
}

const struct io_events connection_events = {connection_on_open, on_bytes, on_written, on_end, on_closed};

struct connection *connection_create(struct connections *owner)
{
    struct connection *connection = allocate_zeroed(1, sizeof *connection);

    connection->owner = owner;
    resp_parser_init(&connection->parser, &REQUEST_LIMITS);
    return connection;
}

void connection_begin(struct connection *connection, int file, struct client_info info)
{
    struct connections *owner = connection->owner;

    socket_prepare_client(file);
    info.id = owner->next_id++;
    info.file_descriptor = file;
    info.created_ms = owner->loop->now_ms;
    info.last_command_ms = owner->loop->now_ms;
    socket_format_peer(file, info.address, sizeof info.address);
    socket_format_local(file, info.local_address, sizeof info.local_address);
    connection->client = replica_client_open(owner->loop->replica, &info, connection);
}
