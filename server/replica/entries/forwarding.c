/* forwarding.c: commands of plain clients, on their way through the leader's log.
 *
 * A plain client stays at the node that it is connected to. Only its commands travel: the leader puts them
 * into its entries, behind a command that names where they come from (kvd.origin), and every node answers its
 * own clients when it applies them.
 *
 * Each command of a process has a number. The leader takes them in order and each one once, within its term;
 * what was lost on the way is sent again. Terms never go down along the log. So when an entry of a newer term
 * is applied, what was sent in an older one and has not come by then is certainly in no log, and is tried
 * again: a change of leader costs a pause, and no unknown outcome.
 *
 * A read behind such writes only takes a place in the log: this node runs it when it applies that place. So a
 * pipeline of reads and writes need not wait for each of them.
 */
#include "forwarding.h"

#include "admission.h"
#include "allocate.h"
#include "batch.h"
#include "entry_commands.h"
#include "minimum.h"
#include "replica_state.h"
#include "senders.h"
#include "users_mark.h"
#include "versions.h"

#include <stdlib.h>
#include <string.h>

enum {
    /* On their way. More would wait at the leader, and nobody could tell whether it has happened. */
    BYTES_MAX = 4 * 1024 * 1024,
    MESSAGE_BYTES = 1024 * 1024, /* of one message, but for a larger command */
    /* Without a sign of the first one all are sent again, when a slow link would have carried them. */
    AGAIN_MS = 200,
    LINK_LOOK_MS = 1, /* while the link to the leader is busy */
};

enum { PLACE_BYTES = COMMAND_CODEC_HEADER_BYTES + sizeof(uint32_t) };

/* Stands for a read, and for a command that need not be sent again. It has one empty argument. */
static const uint8_t ENCODED_PLACE[PLACE_BYTES] = {
    12, 0, 0, 0, COMMAND_OPCODE_PLACE & 0xff, COMMAND_OPCODE_PLACE >> 8, 0, 0, 1};

static struct forwarded *find_forwarded(const struct forwarding *forwarding, uint64_t number)
{
    assert(number >= forwarding->first && number < forwarding->end);
    return &forwarding->list[number & (forwarding->capacity - 1)];
}

static void grow(struct forwarding *forwarding)
{
    const uint32_t capacity = forwarding->capacity == 0 ? 64 : forwarding->capacity * 2;
    struct forwarded *list = allocate_zeroed(capacity, sizeof *list);
    for (uint64_t n = forwarding->first; n < forwarding->end; n++) {
        list[n & (capacity - 1)] = *find_forwarded(forwarding, n);
    }
    free(forwarding->list);
    forwarding->list = list;
    forwarding->capacity = capacity;
}

/* What the leader gets. */
static const uint8_t *form_to_send(const struct forwarded *forwarded)
{
    return forwarded->encoded == NULL || forwarded->is_read ? ENCODED_PLACE : forwarded->encoded;
}

/* ---- this node's commands ------------------------------------------------------------------------ */

bool forwarding_has_room(const struct replica *replica)
{
    return replica->forwarding->bytes + replica->forwarding->abandoned_bytes < BYTES_MAX;
}

bool forwarding_is_stuck(const struct replica *replica)
{
    return replica->forwarding->abandoned_bytes > replica->forwarding->bytes;
}

void forwarding_add(struct replica *replica, struct requester requester, const struct command_call *call,
                    bool is_read)
{
    struct forwarding *forwarding = replica->forwarding;
    const uint64_t term = raft_get_term(replica->raft);
    assert(replica_has_fresh_leader(replica)); /* or this node's own entries might overtake it */
    if (forwarding->end - forwarding->first == forwarding->capacity) {
        grow(forwarding);
    }
    if (forwarding->term != term) {
        forwarding->term = term;
        forwarding->begin = forwarding->sent_end = forwarding->end;
    }
    if (forwarding->first == forwarding->end) {
        forwarding->moved_ms = replica->now_ms;
    }
    const struct lane_mark mark = replica->requesters->mark(requester);
    const size_t size = command_call_size(call) + command_codec_mark_size(&mark);
    struct forwarded *forwarded = &forwarding->list[forwarding->end & (forwarding->capacity - 1)];
    *forwarded = (struct forwarded){
        .requester = requester,
        .term = term,
        .is_read = is_read && mark.gateway == 0,
        .is_script = command_runs_script(call->command),
        .encoded = allocate(size),
    };
    command_call_write(forwarded->encoded, call);
    command_codec_add_mark(forwarded->encoded, &mark);
    forwarding->bytes += size;
    forwarding->end++;
    const uint64_t due_ms = replica->requesters->due_ms(replica, requester);
    forwarding->look_ms = due_ms < forwarding->look_ms ? due_ms : forwarding->look_ms;
}

/* One message of those from `number` on. Returns the number behind it. */
static uint64_t send(struct replica *replica, uint64_t number)
{
    struct forwarding *forwarding = replica->forwarding;
    struct bus_message message = {.type = BUS_MESSAGE_COMMANDS};
    struct bus_commands *commands = &message.commands;
    size_t size = 0;
    uint64_t end = number;
    while (end < forwarding->end && (end == number || size < MESSAGE_BYTES)) {
        size += command_codec_whole_size(form_to_send(find_forwarded(forwarding, end++)));
    }
    *commands = (struct bus_commands){
        .process_id = replica->process_id,
        .term = forwarding->term,
        .begin = forwarding->begin,
        .first = number,
        .users = users_mark(replica),
        .payload = raft_payload_create((uint32_t)size),
    };
    for (uint64_t n = number; n < end; n++) {
        const uint8_t *encoded = form_to_send(find_forwarded(forwarding, n));
        const size_t bytes = command_codec_whole_size(encoded);
        memcpy(commands->payload->bytes + commands->payload->size, encoded, bytes);
        commands->payload->size += (uint32_t)bytes;
    }
    replica->io.send(replica->io.context, raft_leader(replica->raft), &message);
    raft_payload_unref(commands->payload);
    return end;
}

/* It is decided. Scripts are so in another order than they were sent. */
static struct forwarded take_out(struct replica *replica, uint64_t number)
{
    struct forwarding *forwarding = replica->forwarding;
    struct forwarded *place = find_forwarded(forwarding, number), forwarded = *place;
    const bool had_room = forwarding_has_room(replica);
    forwarding->bytes -= command_codec_whole_size(forwarded.encoded);
    forwarding->abandoned_bytes -= forwarded.abandoned_bytes;
    forwarding->moved_ms = replica->now_ms;
    if (!had_room && forwarding_has_room(replica)) {
        replica_wake(replica);
    }
    place->encoded = NULL;
    place->requester.client = NULL;
    while (forwarding->first != forwarding->end &&
           find_forwarded(forwarding, forwarding->first)->encoded == NULL) {
        forwarding->first++;
    }
    /* The leader may never have taken those before. It would wait for them for ever. */
    forwarding->begin = max_u64(forwarding->begin, forwarding->first);
    forwarding->sent_end = max_u64(forwarding->sent_end, forwarding->first);
    return forwarded;
}

/* A command that nobody waits for is not sent again. Its client may have gone on at another node, and a
 * script would hold up all others after a change of users. If the leader has it already, the log still brings
 * it. So it takes up room until it is decided. */
static void keep_only_place(struct replica *replica, struct forwarded *forwarded)
{
    forwarded->abandoned_bytes = (uint32_t)command_codec_whole_size(forwarded->encoded);
    replica->forwarding->abandoned_bytes += forwarded->abandoned_bytes;
    replica->forwarding->bytes -= forwarded->abandoned_bytes;
    replica->forwarding->bytes += PLACE_BYTES;
    free(forwarded->encoded);
    forwarded->encoded = memcpy(allocate(PLACE_BYTES), ENCODED_PLACE, PLACE_BYTES);
    replica_wake(replica);
}

static void expire(struct replica *replica)
{
    struct forwarding *forwarding = replica->forwarding;
    if (replica->now_ms < forwarding->look_ms) {
        return;
    }
    forwarding->look_ms = UINT64_MAX;
    for (uint64_t n = forwarding->first; n < forwarding->end; n++) {
        struct forwarded *forwarded = find_forwarded(forwarding, n);
        const struct requester requester = forwarded->requester;
        if (requester.client == NULL) {
            continue;
        }
        const uint64_t due_ms = replica->requesters->due_ms(replica, requester);
        if (due_ms <= replica->now_ms) {
            forwarded->requester.client = NULL;
            replica->requesters->leave_unknown(replica, requester, forwarded->is_read, forwarded->encoded);
            /* Those of a gateway's client are due together, so they leave no gap (late_writes.h). */
            if (forwarded->is_script ||
                (command_codec_mark(forwarded->encoded).flags & LANE_MARK_PUTS_BACK) == 0) {
                keep_only_place(replica, forwarded);
            }
        } else {
            forwarding->look_ms = due_ms < forwarding->look_ms ? due_ms : forwarding->look_ms;
        }
    }
}

static uint64_t again_ms(const struct forwarding *forwarding)
{
    return forwarding->moved_ms + AGAIN_MS + forwarding->bytes / FORWARDING_BYTES_PER_MS;
}

/* Otherwise the log will tell what became of them. */
static bool can_send(const struct replica *replica)
{
    const struct forwarding *forwarding = replica->forwarding;
    return forwarding->first != forwarding->end && forwarding->term == raft_get_term(replica->raft) &&
           replica_has_fresh_leader(replica);
}

/* What is on the link may be void already: users have changed since it left. More copies behind it would be
 * void too by the time they arrive, and keep the link busy for ever. */
static bool link_is_busy(const struct replica *replica)
{
    return replica->io.queued_bytes(replica->io.context, raft_leader(replica->raft)) > MESSAGE_BYTES;
}

void forwarding_tick(struct replica *replica)
{
    struct forwarding *forwarding = replica->forwarding;
    expire(replica);
    if (!can_send(replica)) {
        return;
    }
    if (replica->now_ms >= again_ms(forwarding)) {
        forwarding->moved_ms = replica->now_ms;
        forwarding->sent_end = forwarding->begin;
    }
    while (forwarding->sent_end < forwarding->end && !link_is_busy(replica)) {
        forwarding->sent_end = send(replica, forwarding->sent_end);
    }
}

uint64_t forwarding_deadline_ms(const struct replica *replica)
{
    const struct forwarding *forwarding = replica->forwarding;
    if (forwarding->first == forwarding->end) {
        return UINT64_MAX;
    }
    if (!can_send(replica)) {
        return forwarding->look_ms;
    }
    const bool waits_for_link = forwarding->sent_end < forwarding->end;
    return min_u64(waits_for_link ? replica->now_ms + LINK_LOOK_MS : again_ms(forwarding),
                   forwarding->look_ms);
}

/* ---- what the log says --------------------------------------------------------------------------- */

static void return_forwarded(struct replica *replica, uint64_t number)
{
    struct forwarded lost = take_out(replica, number);
    if (lost.requester.client != NULL) {
        replica->requesters->give_back(replica, lost.requester, lost.encoded);
    }
    free(lost.encoded);
}

bool forwarding_has_term_before(const struct replica *replica, uint64_t term)
{
    const struct forwarding *forwarding = replica->forwarding;
    return forwarding->first != forwarding->end && find_forwarded(forwarding, forwarding->first)->term < term;
}

void forwarding_note_term(struct replica *replica, uint64_t term)
{
    while (forwarding_has_term_before(replica, term)) {
        return_forwarded(replica, replica->forwarding->first);
    }
}

void forwarding_judge_anew(struct replica *replica, bool also_scripts)
{
    struct forwarding *forwarding = replica->forwarding;
    for (uint64_t n = forwarding->first; n < forwarding->end; n++) {
        if (n >= forwarding->first && find_forwarded(forwarding, n)->encoded != NULL &&
            (also_scripts || !find_forwarded(forwarding, n)->is_script)) {
            return_forwarded(replica, n);
        }
    }
    forwarding->sent_end = forwarding->begin; /* the leader may not have taken what was sent last */
}

struct forwarded forwarding_take(struct replica *replica, uint64_t number)
{
    struct forwarding *forwarding = replica->forwarding;
    if (number < forwarding->first || number >= forwarding->end ||
        find_forwarded(forwarding, number)->encoded == NULL) {
        return (struct forwarded){0};
    }
    return take_out(replica, number);
}

void forwarding_forget(struct replica *replica)
{
    struct forwarding *forwarding = replica->forwarding;
    for (uint64_t n = forwarding->end; n > forwarding->first; n--) {
        struct forwarded forwarded = forwarding_take(replica, n - 1);
        if (forwarded.requester.client != NULL) {
            replica->requesters->leave_unknown(replica, forwarded.requester, forwarded.is_read,
                                               forwarded.encoded);
        }
        free(forwarded.encoded);
    }
}

void forwarding_destroy(struct replica *replica)
{
    forwarding_note_term(replica, UINT64_MAX);
    free(replica->forwarding->list);
    replica->forwarding->list = NULL;
}

/* ---- the leader ---------------------------------------------------------------------------------- */

/* False: it is no command that a node may forward. */
static bool take(struct replica *replica, struct script_origin origin, const struct command_call *call)
{
    if (command_runs_script(call->command) && call->count > 2) {
        struct command_call script = *call;
        script.count--; /* the last argument describes the client */
        replica->requesters->run_script(replica, origin, call->arguments[script.count], &script);
        return true;
    }
    /* An origin without an argument is no command: its node has led, and tells others to wait. */
    if (!entry_commands_allow(call->command, origin.mark.gateway != 0) ||
        (call->command->opcode == COMMAND_OPCODE_ORIGIN && call->count < 2)) {
        return false;
    }
    batch_add_forwarded(replica, origin, call);
    return true;
}

void forwarding_on_commands(struct replica *replica, const struct bus_commands *commands)
{
    if (!replica_leads(replica) || commands->term != raft_get_term(replica->raft) ||
        !users_mark_is(commands->users, users_mark(replica))) {
        return;
    }
    struct sender *sender = senders_find(replica, commands);
    struct argument_list arguments = {0};
    const struct raft_payload *payload = commands->payload;
    size_t position = 0;
    for (uint64_t number = commands->first; position < payload->size; number++) {
        struct command_call call;
        const size_t size =
            command_call_read(payload->bytes + position, payload->size - position, &arguments, &call);
        if (size == 0 || number > sender->next) {
            break; /* they are sent again */
        }
        const struct script_origin origin = {sender->process_id, number,
                                             command_codec_mark(payload->bytes + position)};
        position += size;
        if (number < sender->next) {
            continue; /* it came before */
        }
        if (!take(replica, origin, &call)) {
            break;
        }
        sender->next++;
    }
    argument_list_deinit(&arguments);
}
