/* blocking.c: clients that wait for items: BLPOP and its like.
 *
 * A blocking command is an ordinary write, with a ticket. Applied, it pops or finds nothing. If it finds
 * nothing, every node puts the ticket into a line for each key while it applies that entry. A later push has
 * a higher index, so no wake-up is lost, and all nodes have the waiters of the cluster in the same order.
 *
 * After each entry, the first ones of a line that has items get their *turn*. A waiter of this node then
 * sends its command again, and keeps its place if it finds nothing. A waiter of another node is given a
 * moment for that. If its pop is late, that node's waiters are passed over until it comes.
 *
 * The lines decide only who asks, never what the answer is. So they need not be in snapshots. After a
 * restart a node knows fewer waiters of other nodes, and its own may ask before their turn.
 *
 * - A blocking command begins when all before it are answered, and nothing behind it begins until it is.
 * - Its time ends only while no pop is on its way.
 * - A client that has closed its side is gone. What a pop took for it is put back (errands.h).
 */
#include "blocking.h"

#include "doubts.h"
#include "errands.h"
#include "monitors.h"
#include "patience.h"
#include "replica_state.h"
#include "rules.h"
#include "statistics.h"

#include "key_events.h"
#include "minimum.h"
#include "replica.h"

enum {
    KEYS_MAX = 10 * 1000,                /* that one command waits for */
    PLACE_BYTES = 160,                   /* that each of them takes in the lines */
    POP_MS_MAX = 50,                     /* one that took longer has met a failover */
    OTHERS_KEPT_MS_MAX = 60 * 60 * 1000, /* their node may have died */
    LATE_MS_MAX = 1000,                  /* then the node is taken for dead */
    SHED_LOOK_MS = 100,
};

static struct waiting_lines *lines_of(const struct replica *replica)
{
    return &replica->sessions->blocking->lines;
}

static bool is_own(const struct replica *replica, struct ticket ticket)
{
    return ticket.process_id == replica->process_id;
}

static bool is_gone(const struct replica_client *client)
{
    return !client_takes_replies(client) || client->closing || client->has_hung_up;
}

/* Its request is in its client's queue, and CLIENT PAUSE does not hold it there. */
static bool has_no_pop_on_way(const struct replica_client *client)
{
    return client_slot(client, client->first_slot)->state == SLOT_QUEUED && !client->is_paused;
}

/* Of a client of this node: it begins (1) or ends (-1). */
static void count_turn(struct replica *replica, const struct blocked *blocked, int change)
{
    struct blocking *blocking = replica->sessions->blocking;
    if (blocking->turns_count == 0) {
        blocking->turns_index = map_get_meta(replica->map)->applied_index;
    }
    blocking->turns_count += (uint32_t)change;
    if (blocked->moves_to != NULL) {
        *blocked->moves_to += (uint32_t)change;
    }
}

/* ---- the end of waiting -------------------------------------------------------------------------- */

static void end_turn(struct replica *replica, struct blocked *blocked)
{
    if (blocked->turn != NULL && is_own(replica, blocked->ticket)) {
        count_turn(replica, blocked, -1);
    }
    blocked->turn = NULL;
}

/* Its request is answered, or its client is gone. on_due() sees to the rest. */
static void end_wait(struct replica *replica, struct replica_client *client)
{
    struct blocked *blocked = blocked_of(client);
    if (blocked != NULL) {
        assert(blocked->client == client);
        client_end_wait(replica, client);
        waiting_lines_set_due(lines_of(replica), blocked, replica->now_ms);
        blocked->client = NULL;
    }
}

static void forget(struct replica *replica, struct blocked *blocked)
{
    if (blocked->client != NULL) {
        end_wait(replica, blocked->client);
    }
    end_turn(replica, blocked);
    waiting_lines_remove(lines_of(replica), blocked);
}

/* Its command has ended in another way than by a pop. Other nodes know its time-out. */
static void tell_of_leaving(struct replica *replica, struct blocked *blocked)
{
    if (blocked->wait.was_sent && replica->now_ms < blocked->ends_ms && !replica->shutting_down &&
        rules_in_force(replica) >= command_by_opcode(COMMAND_OPCODE_POP)->rules) {
        struct ticketed_pop leaving;
        pop_ticket_write(&leaving, blocked->ticket, &(struct ticket_news){0}, NULL, NULL);
        errands_add(replica, &leaving.call);
    }
    forget(replica, blocked);
}

/* The connection ends at its first request, which gets no answer. */
static void end_connection(struct replica *replica, struct replica_client *client)
{
    client_drop_behind(replica, client, client->first_slot);
    client->closing = true;
    client_finish_slot(replica, client, client->first_slot);
}

static void time_out(struct replica *replica, struct replica_client *client)
{
    const uint64_t number = client->first_slot;
    if (blocked_of(client)->unblocking == BLOCKED_ENDS_WITH_ERROR) {
        client_answer_error(replica, client, number, "UNBLOCKED client unblocked via CLIENT UNBLOCK");
        return;
    }
    struct reply reply = {client_reply_target(client, number), client->info.protocol};
    reply_null_array(&reply);
    statistics_note_done(replica, client_slot(client, number)->command);
    client_finish_slot(replica, client, number);
}

static bool time_is_over(const struct replica *replica, const struct blocked *blocked)
{
    return replica->now_ms >= blocked->ends_ms || blocked->unblocking != BLOCKED_GOES_ON;
}

bool replica_client_asks_for_items(const struct replica_client *client)
{
    return client->first_slot < client->blocking->pops_end;
}

bool blocking_unblock(struct replica *replica, struct replica_client *client, bool with_error)
{
    struct blocked *blocked = blocked_of(client);
    if (blocked == NULL || blocked->unblocking != BLOCKED_GOES_ON) {
        return false;
    }
    blocked->unblocking = with_error ? BLOCKED_ENDS_WITH_ERROR : BLOCKED_ENDS_WITH_NIL;
    client->patient_until_ms = 0;
    waiting_lines_set_due(lines_of(replica), blocked, replica->now_ms);
    replica_wake(replica, WAKE_ORDER);
    return true;
}

/* ---- the beginning ------------------------------------------------------------------------------- */

static struct blocked *add_own(struct replica *replica, struct replica_client *client, uint64_t timeout_ms)
{
    const struct ticket ticket = {replica->process_id, ++replica->sessions->blocking->last_number};
    struct blocked *blocked = waiting_lines_add(lines_of(replica), ticket);
    blocked->client = client;
    blocked->wait = (struct client_wait){.begun_ms = replica->now_ms, .end = end_wait};
    blocked->ends_ms =
        timeout_ms == 0 ? UINT64_MAX : replica->now_ms + timeout_ms + 1; /* now is rounded down */
    client->wait = &blocked->wait;
    return blocked;
}

static const char *check(const struct ticketed_pop *pop, uint64_t *timeout_ms, size_t *keys_count)
{
    struct pop_content content;
    const char *error = pop_ticket_read(&content, &pop->call);
    *timeout_ms = content.pop.timeout_ms;
    *keys_count = content.pop.keys_count;
    pop_ticket_end(&content);
    return error == NULL && content.pop.keys_count > KEYS_MAX
               ? "ERR too many keys: a command can wait for 10000"
               : error;
}

bool blocking_begin(struct replica *replica, struct replica_client *client, const struct command_call *call,
                    struct ticketed_pop *pop)
{
    const uint8_t *encoded = client_slot(client, client->first_slot)->encoded;
    if (is_gone(client)) {
        end_connection(replica, client);
        return false;
    }
    if (client->wait == NULL) {
        uint64_t timeout_ms;
        size_t keys_count;
        pop_ticket_write(pop, (struct ticket){0}, &(struct ticket_news){0}, call, encoded);
        const char *error = check(pop, &timeout_ms, &keys_count);
        if (error != NULL) {
            client_answer_error(replica, client, client->first_slot, error);
            return false;
        }
        struct slot *slot = client_slot(client, client->first_slot);
        client_count_slot(replica, client, slot, slot->bytes + keys_count * PLACE_BYTES);
        const struct blocked *added = add_own(replica, client, timeout_ms);
        client->patient_until_ms = client->info.is_plain ? added->ends_ms : 0;
    }
    const struct blocked *blocked = blocked_of(client);
    if (blocked->places != NULL && time_is_over(replica, blocked)) { /* its pop was lost, or held up */
        time_out(replica, client);
        return false;
    }
    struct ticket_news news = {.left_ms = blocked->ends_ms - min_u64(blocked->ends_ms, replica->now_ms)};
    doubts_fill_ticket(replica, &news);
    pop_ticket_write(pop, blocked->ticket, &news, call, encoded);
    return true;
}

static void wake(struct replica *replica, struct blocked *blocked)
{
    if (blocked->wait.is_asleep) {
        blocked->wait.is_asleep = false;
        client_give_new_time(replica, blocked->client);
        client_mark_parked(replica, blocked->client);
        replica_wake(replica, WAKE_ORDER);
    }
}

bool blocking_sleep(struct replica *replica, struct replica_client *client, uint64_t timeout_ms, uint64_t ms)
{
    if (is_gone(client) || (client->wait != NULL && time_is_over(replica, blocked_of(client)))) {
        return false;
    }
    struct blocked *blocked =
        client->wait != NULL ? blocked_of(client) : add_own(replica, client, timeout_ms);
    blocked->wait.kind = WAITS_FOR_DISKS;
    blocked->wait.is_asleep = true;
    waiting_lines_set_due(lines_of(replica), blocked, min_u64(replica->now_ms + ms, blocked->ends_ms));
    return true;
}

/* ---- what the log says --------------------------------------------------------------------------- */

static void set_listening(struct replica *replica, bool listens)
{
    replica->key_listeners_count += (uint32_t)listens - (uint32_t)replica->sessions->blocking->listens;
    replica->sessions->blocking->listens = listens;
}

/* It has found nothing: it keeps its place, or takes the last one. */
static void stand_in_line(struct replica *replica, struct blocked *blocked, uint8_t database,
                          const struct pop_content *content)
{
    if (blocked->places == NULL) {
        waiting_lines_join(lines_of(replica), blocked, database, content->pop.keys, content->pop.keys_count,
                           content->pop.type, content->is_once ? &content->token : NULL);
    }
    blocked->wait.kind = WAITS_FOR_ITEMS;
    blocked->takes = content->pop.count;
    blocked->is_late = false;
    end_turn(replica, blocked);
    waiting_lines_set_due(lines_of(replica), blocked, blocked->ends_ms);
    replica->has_blocked_clients = true;
    set_listening(replica, true);
}

/* The waiters of its node in the line where it has its turn are passed over, or count again. */
static void set_late(struct replica *replica, const struct blocked *blocked, bool is_late)
{
    for (const struct waiting_place *place = TAILQ_FIRST(&blocked->turn->line->places); place != NULL;
         place = TAILQ_NEXT(place, of_line)) {
        struct blocked *other = place->blocked;
        if (other->ticket.process_id == blocked->ticket.process_id && other->is_late != is_late) {
            const uint64_t due_ms = is_late               ? replica->now_ms + LATE_MS_MAX
                                    : other->turn != NULL ? replica->now_ms + blocking_turn_ms(replica)
                                                          : UINT64_MAX;
            other->is_late = is_late;
            if (other->turn != NULL) {
                waiting_lines_note_change(lines_of(replica), other->turn->line);
            }
            waiting_lines_set_due(lines_of(replica), other, min_u64(due_ms, other->ends_ms));
        }
    }
}

static void on_pop_of_other(struct replica *replica, uint8_t database, const struct pop_content *content,
                            bool waits)
{
    struct blocked *blocked = waiting_lines_find(lines_of(replica), content->ticket);
    if (blocked != NULL && blocked->is_late && blocked->turn != NULL) {
        set_late(replica, blocked, false);
    }
    /* It is forgotten a little early, so that nobody waits for one whose time is over. */
    const uint64_t early_ms = blocking_turn_ms(replica);
    if (waits && content->news.left_ms > early_ms) {
        blocked = blocked != NULL ? blocked : waiting_lines_add(lines_of(replica), content->ticket);
        blocked->ends_ms = replica->now_ms + min_u64(content->news.left_ms - early_ms, OTHERS_KEPT_MS_MAX);
        stand_in_line(replica, blocked, database, content);
    } else if (blocked != NULL) {
        forget(replica, blocked);
    }
}

static void note_own_pop(struct replica *replica, struct replica_client *client)
{
    uint64_t *pop_us = &replica->sessions->blocking->pop_us;
    *pop_us = (7 * *pop_us + 1000 * min_u64(replica->now_ms - client->wait->begun_ms, POP_MS_MAX)) / 8;
    if (replica->has_monitors && blocked_of(client)->places == NULL) {
        const struct slot *slot = client_slot(client, client->first_slot);
        const struct argument_list *sent = client_decode(replica, slot->command, slot->encoded);
        monitors_tell(
            replica, client,
            &(struct command_call){slot->command, sent->items, sent->count, client->info.selection.database});
    }
}

static void fall_asleep(struct replica *replica, struct replica_client *client, uint8_t database,
                        const struct pop_content *content)
{
    struct blocked *blocked = blocked_of(client);
    client_requeue_slot(replica, client, client->first_slot, NULL);
    stand_in_line(replica, blocked, database, content);
    blocked->moves_to =
        content->pop.destination == NULL ? NULL : blocking_moves_to(replica, content->pop.destination);
    blocked->wait.is_asleep = true;
    replica->sessions->blocking->leads |= replica_leads(replica);
    if (time_is_over(replica, blocked)) {
        time_out(replica, client);
    } else if (!client->info.is_plain && !replica_leads(replica)) {
        wake(replica, blocked); /* to be redirected */
    }
}

/* What was moved, or kept by ONCE, is not lost with its reply. */
static bool can_be_undone(const struct pop_content *content, const struct byte_buffer *reply)
{
    return reply != NULL && byte_buffer_front(reply)[0] != '-' && !content->is_once &&
           content->pop.destination == NULL;
}

/* `requester.client`: NULL if nobody waits for it any more. */
static void on_own_pop(struct replica *replica, struct requester requester, uint8_t database,
                       const struct pop_content *content, const struct byte_buffer *reply)
{
    struct replica_client *client = requester.client;
    const bool is_there = client != NULL && !is_gone(client);
    const bool is_undone = !is_there && can_be_undone(content, reply);
    if (is_undone) {
        errands_put_back(replica, database, &content->pop, reply);
        doubts_on_undone(replica);
    }
    if (client == NULL) {
        return;
    }
    if (!is_there && (reply == NULL || is_undone || !client->open)) {
        end_connection(replica, client);
        return;
    }
    note_own_pop(replica, client);
    if (reply == NULL) {
        fall_asleep(replica, client, database, content);
        return;
    }
    struct byte_buffer *out = client_reply_target(client, requester.number);
    if (out != NULL) {
        byte_buffer_append(out, byte_buffer_front(reply), byte_buffer_size(reply));
    }
    forget(replica, blocked_of(client));
    client_finish_slot(replica, client, requester.number);
    client_limit_output(replica, client);
}

void blocking_on_pop(struct replica *replica, struct requester requester, const struct command_call *call,
                     const struct byte_buffer *reply)
{
    struct pop_content content;
    const bool has_command = pop_ticket_read(&content, call) == NULL;
    doubts_on_pop(replica, call->database, &content,
                  has_command && can_be_undone(&content, reply) ? reply : NULL);
    if (!is_own(replica, content.ticket)) {
        on_pop_of_other(replica, call->database, &content, has_command && reply == NULL);
    } else if (has_command) {
        on_own_pop(replica, requester, call->database, &content, reply);
    }
    if (!has_command && requester.client != NULL) { /* an errand */
        client_finish_slot(replica, requester.client, requester.number);
    }
    if (requester.client != NULL) {
        client_maybe_free(replica, requester.client);
    }
    pop_ticket_end(&content);
}

static void note_change(struct replica *replica, const struct key_change *change)
{
    struct waiting_lines *lines = lines_of(replica);
    struct waiting_line *line =
        change->kind == KEY_STORED ? waiting_lines_of_key(lines, change->database, change->key) : NULL;
    if (line != NULL) {
        waiting_lines_note_change(lines, line);
    } else if (change->kind == KEYS_SWAPPED) {
        waiting_lines_change_all(lines);
    }
}

/* ---- turns --------------------------------------------------------------------------------------- */

static void give_turn(struct replica *replica, const struct waiting_place *place)
{
    struct blocked *blocked = place->blocked;
    blocked->turn = place;
    if (is_own(replica, blocked->ticket)) {
        count_turn(replica, blocked, 1);
        blocked->wait.begun_ms = replica->now_ms;
        wake(replica, blocked);
    } else {
        waiting_lines_set_due(lines_of(replica), blocked,
                              min_u64(replica->now_ms + blocking_turn_ms(replica), blocked->ends_ms));
    }
}

static void serve_line(struct replica *replica, const struct waiting_line *line)
{
    enum map_value_type type = MAP_VALUE_STRING;
    uint64_t items = blocking_pop_items(replica->map, line->database, &line->key, &type);
    for (const struct waiting_place *place = TAILQ_FIRST(&line->places); place != NULL && items > 0;
         place = TAILQ_NEXT(place, of_line)) {
        const struct blocked *blocked = place->blocked;
        const bool is_over = blocked->client == NULL && is_own(replica, blocked->ticket);
        if (place->type != type || is_over || blocked->is_late) {
            continue;
        }
        if (blocked->turn == NULL) {
            give_turn(replica, place);
        }
        if (blocked->turn == place && type != MAP_VALUE_ANSWER) {
            items -= blocked->takes < items ? blocked->takes : items;
        }
    }
}

static void serve(struct replica *replica)
{
    const struct waiting_line *line;
    while ((line = waiting_lines_take_changed(lines_of(replica))) != NULL) {
        serve_line(replica, line);
    }
}

/* ---- once in a round ----------------------------------------------------------------------------- */

static void on_due(struct replica *replica, struct blocked *blocked)
{
    if (!is_own(replica, blocked->ticket)) {
        if (replica->now_ms < blocked->ends_ms && !blocked->is_late) {
            set_late(replica, blocked, true);
        } else {
            forget(replica, blocked);
        }
    } else if (blocked->client == NULL) {
        tell_of_leaving(replica, blocked);
    } else if (time_is_over(replica, blocked) && has_no_pop_on_way(blocked->client) &&
               (blocked->places != NULL ||
                (blocked->wait.kind == WAITS_FOR_DISKS && blocked->unblocking == BLOCKED_ENDS_WITH_ERROR))) {
        time_out(replica, blocked->client);
    } else {
        waiting_lines_set_due(lines_of(replica), blocked, UINT64_MAX);
        wake(replica, blocked); /* WAIT looks again, or answers */
    }
}

/* A pop that is on its way ends first. */
static void send_away(struct replica *replica, struct replica_client *client)
{
    client->patient_until_ms = 0;
    if (client->wait->kind == WAITS_FOR_DISKS) {
        blocked_of(client)->ends_ms = replica->now_ms; /* WAIT answers what it knows */
        wake(replica, blocked_of(client));
    } else if (client_slot(client, client->first_slot)->state == SLOT_QUEUED) {
        end_connection(replica, client);
    }
}

/* Requests that wait may take half of the memory for all requests. Otherwise nobody could push any more. */
static void look_at_all(struct replica *replica, bool sheds)
{
    const uint64_t bytes_max = replica->options.pending_bytes_max / 2 / replica->sessions->clients_count;
    FOR_EACH_CLIENT (client, replica) {
        if (client->wait == NULL) {
            continue;
        }
        if (replica->now_ms >= replica->input_ends_ms) {
            send_away(replica, client);
        } else if (sheds && client->wait->is_asleep && client->pending_bytes > bytes_max) {
            client_answer_error(replica, client, client->first_slot,
                                "UNBLOCKED too many requests wait on this node: send fewer behind a "
                                "blocking command");
        } else if (!client->info.is_plain && !replica_leads(replica) &&
                   client->wait->kind != WAITS_FOR_DISKS) {
            wake(replica, blocked_of(client)); /* to be redirected */
        }
    }
}

static bool must_shed(const struct replica *replica)
{
    return replica->pending_bytes >= replica->options.pending_bytes_max;
}

static void note_snapshot(struct replica *replica)
{
    waiting_lines_change_all(lines_of(replica));
}

static void tick(struct replica *replica)
{
    struct blocking *blocking = replica->sessions->blocking;
    const bool has_led = blocking->leads;
    blocking->reads_ms = replica->now_ms < blocking->reads_ms ? blocking->reads_ms : 0;
    if (blocking->lines.count == 0 && TAILQ_EMPTY(&blocking->lines.changed)) {
        set_listening(replica, false);
        return;
    }
    blocking->leads = replica_leads(replica);
    for (struct replica_client *client = TAILQ_FIRST(&replica->sessions->ready); client != NULL;
         client = TAILQ_NEXT(client, of_ready)) {
        if (client->wait != NULL && is_gone(client)) {
            send_away(replica, client);
        }
    }
    const bool sheds = must_shed(replica) && replica->now_ms >= blocking->shed_ms;
    blocking->shed_ms = sheds ? replica->now_ms + SHED_LOOK_MS : blocking->shed_ms;
    if (replica->sessions->clients_count > 0 &&
        (sheds || (has_led && !blocking->leads) || replica->now_ms >= replica->input_ends_ms)) {
        look_at_all(replica, sheds);
    }
    struct blocked *first;
    while ((first = waiting_lines_first_due(&blocking->lines)) != NULL && first->due_ms <= replica->now_ms) {
        on_due(replica, first);
    }
    if (!replica->is_within_entry) {
        serve(replica);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const struct blocked *first = waiting_lines_first_due(lines_of(replica));
    const uint64_t reads_ms = replica->sessions->blocking->reads_ms;
    return min_u64(first == NULL ? UINT64_MAX : first->due_ms, reads_ms == 0 ? UINT64_MAX : reads_ms);
}

static void start(struct replica *replica)
{
    waiting_lines_init(lines_of(replica), replica->options.seed);
}

static void destroy(struct replica *replica)
{
    waiting_lines_deinit(lines_of(replica));
}

const struct feature blocking_feature = {
    .node_bytes = sizeof(struct blocking),
    .client_bytes = sizeof(struct client_blocking),
    .start = start,
    .destroy = destroy,
    .close = end_wait,
    .tick = tick,
    .end_turn = tick, /* for connections that end */
    .deadline_ms = deadline_ms,
    .note_change = note_change,
    .end_entry = serve,
    .note_snapshot = note_snapshot,
};
