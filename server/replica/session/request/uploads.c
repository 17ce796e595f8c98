/* uploads.c: see uploads.h. */
#include "uploads.h"

#include <stdlib.h>

#include "allocate.h"
#include "checkpoint.h"
#include "dump_payload.h"
#include "internal_writes.h"
#include "minimum.h"
#include "patience.h"
#include "peers.h"
#include "rdb_string.h"
#include "replica_state.h"

enum {
    PIECES_IN_FLIGHT_MAX = 4,
    TRIES_MAX = 4,
    SHORT_REQUEST_BYTES = 4 * 1024 * 1024, /* without its value */
    NO_LANE = UPLOAD_LANES,
    PAYLOAD_AT = 3,
};

struct upload {
    TAILQ_ENTRY(upload) link;
    struct replica_client *client;
    uint64_t number; /* of its request */
    uint8_t database;
    size_t begin, size;        /* what is sent of the encoded request */
    size_t head_size;          /* of the payload before that; 0: it is no RESTORE */
    uint64_t checksum;         /* of the payload so far */
    struct byte_buffer rest;   /* the request without its value, or nothing */
    struct upload_label label; /* with the size of what was sent */
    uint64_t writes_end;       /* internal_writes_done_count() once its last piece is done */
    uint32_t tries_count;
    bool is_sending;
    struct argument arguments[3]; /* of the command that was made last */
};

struct uploads {
    TAILQ_HEAD(, upload) all;
    uint64_t tries_total;
    bool lanes_in_use[UPLOAD_LANES_PER_NODE];
};

struct client_uploads {
    struct upload *upload; /* NULL: it has none */
};

static struct command_call make_call(struct upload *upload, uint16_t opcode, struct argument bytes)
{
    const struct command *command = command_by_opcode(opcode);
    upload->arguments[0] = command_name_argument(command);
    upload->arguments[1] = (struct argument){(const uint8_t *)&upload->label, sizeof upload->label};
    upload->arguments[2] = bytes;
    return (struct command_call){command, upload->arguments, 3, upload->database};
}

/* ---- beginning and end ---- */

/* What is stored of this argument; nothing if the command looks at it. */
static struct argument value_at(const struct command_call *call, uint32_t at)
{
    const struct command *command = call->command;
    if ((command->flags & COMMAND_CARRIES_DUMP) != 0 && at == PAYLOAD_AT) {
        return dump_payload_plain_string(call->arguments[at]);
    }
    const bool is_stored = command->stored_step == 0 ? at == command->stored_at
                                                     : at >= command->stored_at &&
                                                           (call->count - 1 - at) % command->stored_step == 0;
    return is_stored ? call->arguments[at] : (struct argument){0};
}

static void maybe_leave_value_out(struct upload *upload, const struct command_call *call)
{
    for (uint32_t at = 1; at < call->count && upload->label.argument == 0; at++) {
        const struct argument value = value_at(call, at);
        if (value.size > upload->size / 2 && upload->size - value.size <= SHORT_REQUEST_BYTES) {
            upload->label.argument = at;
            upload->size = value.size;
            upload->head_size = (size_t)(value.bytes - call->arguments[at].bytes);
            upload->begin =
                command_codec_size(call->arguments + 1, at) - call->arguments[at].size + upload->head_size;
        }
    }
}

/* RESTORE gets the payload of an empty string, or a damaged one if the client's is damaged. */
static void make_payload(const struct upload *upload, struct argument sent, struct byte_buffer *payload)
{
    const uint8_t *tail = sent.bytes + sent.size - DUMP_PAYLOAD_TAIL_BYTES;
    if (rdb_checksum_add(upload->checksum, tail, sizeof(uint16_t)) ==
        storage_get_u64(tail + sizeof(uint16_t))) {
        byte_buffer_append(payload, (const uint8_t[]){0, 0}, 2);
        dump_payload_seal(payload, NULL, DUMP_PAYLOAD_VERSION_OLDEST);
    }
}

/* The request without its value, or nothing. */
static struct argument make_rest(struct upload *upload, const struct command_call *call)
{
    const uint64_t at = upload->label.argument;
    struct byte_buffer payload = {0};
    if (at != 0 && byte_buffer_size(&upload->rest) == 0) {
        struct argument *arguments = allocate_copy(call->arguments, call->count * sizeof *arguments);
        const struct command_call rest = {call->command, arguments, call->count, call->database};
        if (upload->head_size > 0) {
            make_payload(upload, arguments[at], &payload);
        }
        arguments[at] = (struct argument){payload.bytes, byte_buffer_size(&payload)};
        command_call_append(&upload->rest, &rest);
        byte_buffer_deinit(&payload);
        free(arguments);
    }
    return (struct argument){byte_buffer_front(&upload->rest), byte_buffer_size(&upload->rest)};
}

static struct upload *begin(struct replica_client *client, const struct command_call *call)
{
    struct upload *upload = allocate(sizeof *upload);
    *upload = (struct upload){
        .client = client,
        .number = client->first_slot,
        .database = call->database,
        .size = command_call_size(call),
        .label = {.lane = NO_LANE, .memory_bytes_max = replica_write_bytes_max(client->replica)},
    };
    maybe_leave_value_out(upload, call);
    TAILQ_INSERT_TAIL(&client->replica->sessions->uploads->all, upload, link);
    return client->uploads->upload = upload;
}

static bool has_pieces_in_flight(const struct replica *replica, const struct upload *upload)
{
    return internal_writes_done_count(replica) < upload->writes_end;
}

static void end(struct replica *replica, struct replica_client *client)
{
    struct upload *upload = client->uploads->upload;
    if (upload == NULL) {
        return;
    }
    if (upload->label.lane != NO_LANE) {
        replica->sessions->uploads->lanes_in_use[upload->label.lane % UPLOAD_LANES_PER_NODE] = false;
        if (has_pieces_in_flight(replica, upload) ||
            upload_size(replica->map, upload->database, &upload->label) > 0) {
            const struct command_call drop =
                make_call(upload, COMMAND_OPCODE_DROP_UPLOAD, (struct argument){0});
            (void)internal_writes_add(replica, &drop);
        }
    }
    TAILQ_REMOVE(&replica->sessions->uploads->all, upload, link);
    byte_buffer_deinit(&upload->rest);
    free(upload);
    client->uploads->upload = NULL;
}

static bool is_current(const struct upload *upload)
{
    return upload != NULL && upload->number == upload->client->first_slot;
}

enum upload_step uploads_continue(struct replica_client *client, const struct command_call *call,
                                  struct command_call *last)
{
    struct replica *replica = client->replica;
    struct upload *upload = client->uploads->upload;
    if (!is_current(upload)) {
        end(replica, client);
        upload = begin(client, call);
    } else if (upload->is_sending) {
        return UPLOAD_GOES_ON;
    } else if (upload_size(replica->map, upload->database, &upload->label) == upload->size) {
        *last = make_call(upload, COMMAND_OPCODE_UPLOADED, make_rest(upload, call));
        return UPLOAD_IS_WHOLE;
    }
    if (++upload->tries_count > TRIES_MAX) {
        return UPLOAD_FAILS;
    }
    upload->label.id = replica->process_id + ++replica->sessions->uploads->tries_total;
    upload->label.size = 0;
    upload->is_sending = true;
    replica_wake(replica);
    return UPLOAD_GOES_ON;
}

/* ---- sending ---- */

/* Cluster clients publish at any node. */
static bool is_forwarded(const struct replica_client *client)
{
    const struct slot *slot = client_slot(client, client->first_slot);
    return client->info.is_plain || request_plan_only_publishes(slot->plan);
}

bool uploads_hold(const struct replica_client *client)
{
    const struct upload *upload = client->uploads->upload;
    return is_current(upload) && upload->is_sending &&
           (replica_leads(client->replica) ||
            (is_forwarded(client) && replica_has_fresh_leader(client->replica)));
}

/* Lanes go by the node's place among the members. If two nodes take the same one, an upload begins again. */
static bool has_lane(struct replica *replica, struct upload *upload)
{
    bool *in_use = replica->sessions->uploads->lanes_in_use;
    for (uint64_t lane = 0; lane < UPLOAD_LANES_PER_NODE && upload->label.lane == NO_LANE; lane++) {
        if (!in_use[lane]) {
            in_use[lane] = true;
            upload->label.lane =
                ((uint64_t)peers_own_place(replica) * UPLOAD_LANES_PER_NODE + lane) % UPLOAD_LANES;
        }
    }
    return upload->label.lane != NO_LANE;
}

/* From a quarter on, the leader would slow down all writes (proposal_pace.c). */
static bool has_room(const struct replica *replica)
{
    return internal_writes_left_count(replica) < PIECES_IN_FLIGHT_MAX &&
           !(map_has_frozen(replica->map) && map_is_filled(replica->map, 1, 4));
}

static void send_piece(struct replica *replica, struct upload *upload)
{
    const uint8_t *bytes = client_slot(upload->client, upload->number)->encoded + upload->begin;
    const uint64_t most = min_u64(UPLOAD_PIECE_BYTES, uploads_threshold_bytes(upload->client) / 2);
    const struct argument piece = {bytes + upload->label.size,
                                   min_u64(most, upload->size - upload->label.size)};
    const struct command_call call = make_call(upload, COMMAND_OPCODE_PIECE, piece);
    upload->writes_end = internal_writes_add(replica, &call);
    if (upload->head_size > 0) {
        const uint64_t before = upload->label.size > 0
                                    ? upload->checksum
                                    : rdb_checksum(bytes - upload->head_size, upload->head_size);
        upload->checksum = rdb_checksum_add(before, piece.bytes, piece.size);
    }
    upload->label.size += piece.size;
}

/* The one that has sent least recently. NULL: none has more to send. */
static struct upload *find_next(struct replica *replica)
{
    struct upload *next = NULL;
    for (struct upload *upload = TAILQ_FIRST(&replica->sessions->uploads->all); upload != NULL;
         upload = TAILQ_NEXT(upload, link)) {
        if (uploads_hold(upload->client) && upload->label.size < upload->size && has_lane(replica, upload) &&
            (next == NULL || upload->writes_end < next->writes_end)) {
            next = upload;
        }
    }
    return next;
}

static void tick(struct replica *replica)
{
    struct upload *upload = TAILQ_FIRST(&replica->sessions->uploads->all);
    if (upload == NULL) {
        return;
    }
    for (struct upload *next; upload != NULL; upload = next) {
        next = TAILQ_NEXT(upload, link);
        if (!is_current(upload)) {
            end(replica, upload->client);
        } else if (uploads_hold(upload->client)) {
            patience_give_new_time(replica, upload->client);
            upload->is_sending = upload->label.size < upload->size || has_pieces_in_flight(replica, upload);
            if (!upload->is_sending) {
                replica_wake(replica);
            }
        }
    }
    while (has_room(replica) && (upload = find_next(replica)) != NULL) {
        send_piece(replica, upload);
    }
    if (map_has_frozen(replica->map) && find_next(replica) != NULL) {
        checkpoint_ask(replica, map_durable_index(replica->map) + 1); /* it must not pause */
    }
}

static void start(struct replica *replica)
{
    TAILQ_INIT(&replica->sessions->uploads->all);
}

const struct feature uploads_feature = {
    .node_bytes = sizeof(struct uploads),
    .client_bytes = sizeof(struct client_uploads),
    .start = start,
    .close = end,
    .tick = tick,
    .end_turn = tick,
};
