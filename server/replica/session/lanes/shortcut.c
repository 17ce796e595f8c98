/* shortcut.c: see shortcut.h. */
#include "shortcut.h"

#include "allocate.h"
#include "batch.h"
#include "late_writes.h"
#include "logged_way.h"
#include "subscribers.h"

#include <stdlib.h>
#include <string.h>

enum {
    RECEIPT_MS_MAX = 100,
    REST_MS = 1000,           /* of a gateway whose receipt was late */
    STEPS_OF_SUBSCRIBER = 32, /* in channels.work */
    BYTES_PER_STEP = 4,
    KEEP_BYTES = 256 * 1024,
};

/* What a subscriber's window has lost. It comes back if the flight cannot take the shortcut. */
struct charge {
    struct node_lane *lane;
    uint64_t bytes;
};

/* One flight, while its frames are made. */
struct attempt {
    struct replica *replica;
    struct shortcut *all;
    struct node_lane *publisher;
    struct gateway_link *first_link; /* of those that have a frame */
};

static void empty(struct byte_buffer *buffer)
{
    byte_buffer_consume(buffer, byte_buffer_size(buffer));
    byte_buffer_trim(buffer, KEEP_BYTES);
}

/* ---- the requests ---- */

/* False: one of them is no PUBLISH, or would be refused. */
static bool read_messages(struct attempt *attempt)
{
    struct node_lane *lane = attempt->publisher;
    struct argument rest = argument_of_buffer(&lane->input);
    lane->parser.is_stranger = lane->client->info.is_stranger;
    for (uint32_t i = 0; i < lane->flight.count; i++) {
        size_t size = 0;
        /* The words of an inline request are the parser's own. */
        if (rest.size == 0 || rest.bytes[0] != '*' ||
            resp_parser_feed(&lane->parser, rest.bytes, rest.size, &size) != RESP_PARSER_REQUEST ||
            lane->parser.arguments_count == 0) {
            lane_restart_parser(lane);
            return false;
        }
        const struct argument *words = lane->parser.arguments;
        const struct command_call call = {command_find(words[0].bytes, words[0].size), words,
                                          lane->parser.arguments_count, 0};
        if (call.command == NULL || (call.command->flags & COMMAND_PUBLISHES) == 0 ||
            !attempt->replica->sessions->would_begin(lane->client, &call) || !command_may_publish(&call)) {
            return false;
        }
        const struct published message = {command_channel_kind(call.command), words[1], words[2]};
        byte_buffer_append(&attempt->all->messages, &message, sizeof message);
        rest = (struct argument){rest.bytes + size, rest.size - size};
    }
    return rest.size == 0;
}

/* ---- the frames ---- */

static bool is_late(const struct gateway_link *link)
{
    return link->shortcut.received < link->shortcut.late;
}

/* A message must not overtake what the subscriber has yet to get. */
static bool can_take(const struct attempt *attempt, const struct replica_client *client, size_t size)
{
    if (!client_is_lane(client) || client == attempt->publisher->client ||
        client->subscribers->skipped_index != 0) {
        return false;
    }
    const struct node_lane *lane = client->lane.own;
    const struct gateway_link *link = lane->link;
    return !lane_is_behind(client) && client->long_count == 0 && client->lane.state_end == 0 &&
           !lane->restores && lane_allowed_bytes(lane) >= size && !link->client->closing &&
           attempt->replica->now_ms >= link->shortcut.rests_until_ms && !is_late(link) &&
           link->shortcut.sent_bytes + size <= link->shortcut.received_bytes + GATEWAY_MESSAGES_BYTES_MAX &&
           byte_buffer_size(&link->client->output) <= GATEWAY_WINDOW_BYTES;
}

static void add_for_lane(struct attempt *attempt, struct node_lane *lane, struct argument bytes)
{
    struct link_shortcut *own = &lane->link->shortcut;
    if (byte_buffer_size(&own->frame) == 0) {
        own->next_link = attempt->first_link;
        attempt->first_link = lane->link;
    }
    const size_t size = own->part == attempt->all->parts_count ? 0 : bytes.size;
    own->part = attempt->all->parts_count;
    frame_write(&own->frame, FRAME_DATA, lane->client->lane.mark.lane, bytes.bytes, size);
    attempt->replica->channels->work += STEPS_OF_SUBSCRIBER + size / BYTES_PER_STEP;
    own->sent_bytes += bytes.size;
    lane->credit_bytes -= bytes.size;
    lane->narrow_bytes -= bytes.size;
    byte_buffer_append(&attempt->all->charges, &(struct charge){lane, bytes.size}, sizeof(struct charge));
}

/* For those subscribers of `to` who speak this protocol. */
static bool add_part(struct attempt *attempt, const struct channel *to, int protocol,
                     const struct published *messages, uint32_t count)
{
    struct byte_buffer *part = &attempt->all->part;
    empty(part);
    attempt->all->parts_count++;
    for (uint32_t i = 0; i < to->here_count; i++) {
        struct replica_client *client = subscribers_client_of(to->here[i]);
        if (client->info.protocol != protocol) {
            continue;
        }
        const bool is_first = byte_buffer_size(part) == 0;
        for (uint32_t j = 0; is_first && j < count && byte_buffer_size(part) <= GATEWAY_WINDOW_BYTES; j++) {
            delivery_write_message(&messages[j], to->kind == CHANNEL_PATTERN ? to : NULL,
                                   &(struct reply){part, protocol});
        }
        if (!can_take(attempt, client, byte_buffer_size(part)) ||
            attempt->replica->channels->work > CHANNELS_WORK_PER_TURN) {
            return false;
        }
        add_for_lane(attempt, client->lane.own, argument_of_buffer(part));
    }
    return true;
}

/* Messages of one channel. Who has several subscriptions gets each message by all of them, and then the
 * next. */
static bool add_run(struct attempt *attempt, const struct published *messages, uint32_t count,
                    uint32_t *receivers)
{
    struct byte_buffer *found = &attempt->all->targets;
    empty(found);
    if (!channels_find_targets_here(attempt->replica, messages, found)) {
        return false;
    }
    const struct channel *const *targets = (const void *)byte_buffer_front(found);
    const size_t targets_count = byte_buffer_size(found) / sizeof(struct channel *);
    const uint32_t step = targets_count > 1 ? 1 : count;
    for (uint32_t at = 0; at < count; at += step) {
        uint32_t sum = 0;
        for (size_t i = 0; i < targets_count; i++) {
            if (!add_part(attempt, targets[i], 2, messages + at, step) ||
                !add_part(attempt, targets[i], 3, messages + at, step)) {
                return false;
            }
            sum += targets[i]->here_count;
        }
        for (uint32_t i = at; i < at + step; i++) {
            receivers[i] = sum;
        }
    }
    return true;
}

static bool make_frames(struct attempt *attempt, uint32_t *receivers)
{
    const struct published *messages = (const void *)byte_buffer_front(&attempt->all->messages);
    const uint32_t count = attempt->publisher->flight.count;
    for (uint32_t first = 0, end = 0; first < count; first = end) {
        while (end < count && delivery_have_same_channel(&messages[first], &messages[end])) {
            end++;
        }
        if (!add_run(attempt, messages + first, end - first, receivers + first)) {
            return false;
        }
        channels_note_shortcut(attempt->replica, &messages[first]);
    }
    return true;
}

static void drop_frames(struct attempt *attempt)
{
    struct argument charges = argument_of_buffer(&attempt->all->charges);
    struct charge charge;
    while (frame_take_fixed(&charges, &charge, sizeof charge)) {
        charge.lane->credit_bytes += charge.bytes;
        charge.lane->narrow_bytes += charge.bytes;
        charge.lane->link->shortcut.sent_bytes -= charge.bytes;
    }
    for (struct gateway_link *link = attempt->first_link; link != NULL; link = link->shortcut.next_link) {
        byte_buffer_deinit(&link->shortcut.frame);
    }
}

static void await_receipt(struct gateway_link *link, uint64_t serial)
{
    struct link_shortcut *own = &link->shortcut;
    own->received = own->received == own->sent ? serial - 1 : own->received;
    own->sent = links_of(link)->shortcut.serial = serial;
}

/* The publisher's own gateway sends no receipt: it gets the replies behind the frame. Returns the serial
 * number of the receipts that are owed; 0: none is. */
static uint64_t send_frames(struct attempt *attempt)
{
    const struct lane_mark *mark = &attempt->publisher->client->lane.mark;
    struct gateway_link *own = attempt->publisher->link;
    const uint64_t serial = attempt->all->serial + 1;
    own->shortcut.series = own->shortcut.series != 0 ? own->shortcut.series : mark->flight;
    for (struct gateway_link *link = attempt->first_link; link != NULL; link = link->shortcut.next_link) {
        struct link_shortcut *to = &link->shortcut;
        const struct frame_messages head = {
            link == own ? 0 : serial, own->shortcut.series, {mark->flight, mark->gateway}};
        frame_write_two(&link->client->output, FRAME_MESSAGES, mark->lane,
                        (struct argument){(const uint8_t *)&head, sizeof head},
                        argument_of_buffer(&to->frame));
        byte_buffer_deinit(&to->frame);
        link_note_output(link);
        if (link != own) {
            await_receipt(link, serial);
        }
    }
    return attempt->all->serial == serial ? serial : 0;
}

/* ---- the flight ---- */

static bool may_try(struct replica *replica, const struct replica_client *client)
{
    return !replica->batches->is_paused && gateway_table_admits(replica->gateways, &client->lane.mark) &&
           !late_writes_are_dropped(client) && !late_writes_is_read_ahead(client) &&
           logged_way_has_shortcut(replica);
}

bool shortcut_holds(struct node_lane *lane)
{
    struct replica_client *client = lane->client;
    struct shortcut *all = &links_of(lane->link)->shortcut;
    struct attempt attempt = {.replica = client->replica, .all = all, .publisher = lane};
    if (!may_try(client->replica, client)) {
        return false;
    }
    uint32_t *receivers = allocate_zeroed(lane->flight.count, sizeof *receivers);
    if (read_messages(&attempt) && make_frames(&attempt, receivers)) {
        client->lane.receivers = receivers;
        client->lane.logged_end = 0;
        lane->shortcut.serial = send_frames(&attempt);
    } else {
        drop_frames(&attempt);
        free(receivers);
    }
    empty(&all->messages);
    empty(&all->charges);
    if (lane->shortcut.serial != 0) {
        lane->shortcut.due_ms = client->replica->now_ms + RECEIPT_MS_MAX;
        lane_wait_in(lane, &all->waiting);
    }
    return lane->shortcut.serial != 0;
}

void shortcut_forget(struct node_lane *lane)
{
    free(lane->client->lane.receivers);
    lane->client->lane.receivers = NULL;
}

/* ---- receipts ---- */

static void release(struct node_lane *lane)
{
    lane->shortcut.serial = 0;
    lane_wait_in(lane, &links_of(lane->link)->held);
}

static void send_all_by_log(struct shortcut *all)
{
    struct node_lane *lane;
    while ((lane = TAILQ_FIRST(&all->waiting)) != NULL) {
        lane->client->lane.logged_end = lane->client->lane.first_slot + lane->flight.count;
        lane->link->shortcut.series = 0;
        release(lane);
    }
}

uint64_t shortcut_ask_for_receipt(struct gateway_link *link)
{
    const struct frame_messages head = {.serial = links_of(link)->shortcut.serial + 1};
    link_send_frame(link, FRAME_MESSAGES, 0, (struct argument){(const uint8_t *)&head, sizeof head});
    await_receipt(link, head.serial);
    return head.serial;
}

static bool owes_receipt(const struct gateway_link *link)
{
    return link->shortcut.received < link->shortcut.sent && !is_late(link);
}

bool shortcut_take_receipt(struct gateway_link *link, struct argument body)
{
    struct link_shortcut *own = &link->shortcut;
    struct frame_receipt receipt;
    if (!frame_take_fixed(&body, &receipt, sizeof receipt) || receipt.serial > own->sent ||
        receipt.bytes > own->sent_bytes) {
        return false;
    }
    own->received = max_u64(own->received, receipt.serial);
    own->received_bytes = receipt.bytes;
    return true;
}

void shortcut_note_closed(struct gateway_link *link)
{
    if (owes_receipt(link)) {
        send_all_by_log(&links_of(link)->shortcut);
    }
}

void shortcut_tick(struct replica *replica)
{
    struct shortcut *all = &replica->sessions->links->shortcut;
    uint64_t received = all->serial; /* by all */
    struct node_lane *first;
    if (TAILQ_EMPTY(&all->waiting)) {
        return;
    }
    FOR_EACH_LINK (link, replica) {
        received = owes_receipt(link) ? min_u64(received, link->shortcut.received) : received;
    }
    while ((first = TAILQ_FIRST(&all->waiting)) != NULL && first->shortcut.serial <= received) {
        release(first);
    }
    if (first == NULL || replica->now_ms < first->shortcut.due_ms) {
        return;
    }
    FOR_EACH_LINK (link, replica) {
        if (owes_receipt(link) && link->shortcut.received < first->shortcut.serial) {
            link->shortcut.late = link->shortcut.sent;
            link->shortcut.rests_until_ms = replica->now_ms + REST_MS;
        }
    }
    send_all_by_log(all);
}

uint64_t shortcut_deadline_ms(const struct replica *replica)
{
    const struct node_lane *first = TAILQ_FIRST(&replica->sessions->links->shortcut.waiting);
    return first == NULL ? UINT64_MAX : first->shortcut.due_ms;
}

void shortcut_deinit(struct replica *replica)
{
    struct shortcut *all = &replica->sessions->links->shortcut;
    byte_buffer_deinit(&all->messages);
    byte_buffer_deinit(&all->targets);
    byte_buffer_deinit(&all->part);
    byte_buffer_deinit(&all->charges);
}
