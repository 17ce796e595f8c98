/* turns.c: see turns.h. */
#include "turns.h"

#include "allocate.h"
#include "doubts.h"
#include "errands.h"
#include "minimum.h"
#include "ready_keys.h"
#include "replica_state.h"
#include "rules.h"

#include <stdlib.h>

enum {
    DESTINATIONS = 1024,
    POP_MS_MAX = 50,                     /* one that took longer has met a failover */
    OTHERS_KEPT_MS_MAX = 60 * 60 * 1000, /* their node may have died */
    LATE_MS_MAX = 1000,                  /* then the node is taken for dead */
};

/* A blocking command of a client of this node, or of another one. */
struct turn {
    struct line_member member;         /* first */
    struct blocked *blocked;           /* NULL: of another node, or the command is over */
    uint64_t takes;                    /* items, at most */
    const struct waiting_place *place; /* an item of this line is meant for it; NULL: none is */
    uint64_t ends_ms;                  /* until when other nodes keep it */
    struct timer timer;
    bool is_late;       /* of another node, which has not used a turn in time */
    uint32_t *moves_to; /* of this node: counts it while it has its turn; NULL: it is no move */
};

struct turns {
    struct waiting_lines lines;
    struct ready_keys ready;
    struct timers timers;
    uint32_t own_count;              /* clients of this node whose turn it is */
    uint64_t own_index;              /* while there are some: the entry since which there are */
    uint32_t moves_to[DESTINATIONS]; /* those of them that move items, by a hash of the key */
    uint64_t pop_us;                 /* how long their pops take, smoothed */
    uint64_t reads_ms;               /* when reads wait no longer for these pops; 0: none does */
    bool listens;                    /* to changed keys: from the first place in a line until nobody waits */
};

static bool is_own(const struct replica *replica, const struct turn *turn)
{
    return turn->member.ticket.process_id == replica->process_id;
}

/* How long the pop of a waiter may take whose turn it is: a little, and a few times what they have taken. */
static uint64_t turn_ms(const struct replica *replica)
{
    enum { TURN_MS_MIN = 5, POP_TIMES = 3 };
    return TURN_MS_MIN + POP_TIMES * replica->sessions->turns->pop_us / 1000;
}

static uint32_t *moves_to(const struct replica *replica, const struct argument *key)
{
    return &replica->sessions->turns
                ->moves_to[map_hash_key(replica->map, key->bytes, key->size) % DESTINATIONS];
}

static void look_at(struct replica *replica, struct turn *turn, uint64_t due_ms)
{
    timers_set(&replica->sessions->turns->timers, &turn->timer, min_u64(due_ms, turn->ends_ms));
}

/* Of a client of this node: it begins (1) or ends (-1). */
static void count_turn(struct replica *replica, const struct turn *turn, int change)
{
    struct turns *turns = replica->sessions->turns;
    if (turns->own_count == 0) {
        turns->own_index = map_get_meta(replica->map)->applied_index;
    }
    turns->own_count += (uint32_t)change;
    if (turn->moves_to != NULL) {
        *turn->moves_to += (uint32_t)change;
    }
}

/* ---- coming and leaving ---- */

static struct turn *add(struct replica *replica, struct ticket ticket)
{
    struct turn *turn = allocate_zeroed(1, sizeof *turn);
    turn->member.ticket = ticket;
    waiting_lines_add(&replica->sessions->turns->lines, &turn->member);
    return turn;
}

uint64_t turns_draw(struct blocked *blocked, struct ticket_news *news)
{
    struct replica *replica = blocked->client->replica;
    if (blocked->turn == NULL) {
        blocked->turn =
            add(replica, (struct ticket){replica->process_id, ++replica->sessions->blocking->last_number});
        blocked->turn->blocked = blocked;
    }
    *news = (struct ticket_news){.is_v8 = true,
                                 .left_ms = blocked->ends_ms - min_u64(blocked->ends_ms, replica->now_ms)};
    doubts_fill_ticket(replica, news);
    return blocked->turn->member.ticket.number;
}

static void end_turn(struct replica *replica, struct turn *turn)
{
    if (turn->place != NULL && is_own(replica, turn)) {
        count_turn(replica, turn, -1);
    }
    turn->place = NULL;
}

static void forget(struct replica *replica, struct turn *turn)
{
    struct turns *turns = replica->sessions->turns;
    if (turn->blocked != NULL) {
        turn->blocked->turn = NULL;
    }
    if (turn->place != NULL) {
        ready_keys_add(&turns->ready, turn->place->line);
    }
    end_turn(replica, turn);
    timers_set(&turns->timers, &turn->timer, UINT64_MAX);
    waiting_lines_remove(&turns->lines, &turn->member);
    free(turn);
}

/* on_due() sees to the rest. */
void turns_leave(struct blocked *blocked)
{
    struct turn *turn = blocked->turn;
    if (turn != NULL) {
        blocked->turn = NULL;
        turn->blocked = NULL;
        turn->ends_ms = blocked->wait.was_sent ? blocked->ends_ms : 0;
        timers_set(&blocked->client->replica->sessions->turns->timers, &turn->timer,
                   blocked->client->replica->now_ms);
    }
}

/* Its command has ended in another way than by a pop. Other nodes know its timeout. */
static void tell_of_leaving(struct replica *replica, const struct turn *turn)
{
    if (replica->now_ms < turn->ends_ms && !replica->shutting_down &&
        rules_in_force(replica) >= command_by_opcode(COMMAND_OPCODE_POP)->rules) {
        struct ticketed_pop leaving;
        pop_ticket_write(&leaving, turn->member.ticket, &(struct ticket_news){.is_v8 = true}, NULL, NULL);
        errands_add(replica, &leaving.call);
    }
}

/* ---- what the log says ---- */

static void set_listening(struct replica *replica, bool listens)
{
    replica->key_listeners_count += (uint32_t)listens - (uint32_t)replica->sessions->turns->listens;
    replica->sessions->turns->listens = listens;
}

/* It has found nothing: it keeps its place, or takes the last one. */
static void stand_in_line(struct replica *replica, struct turn *turn, const struct pop_content *content)
{
    if (turn->member.places == NULL) {
        waiting_lines_join(&replica->sessions->turns->lines, &turn->member, content);
    }
    turn->takes = content->pop.count;
    turn->is_late = false;
    end_turn(replica, turn);
    replica->has_blocked_clients = true;
    set_listening(replica, true);
}

/* The waiters of its node in the line where it has its turn are passed over, or count again. */
static void set_late(struct replica *replica, const struct turn *turn, bool is_late)
{
    for (const struct waiting_place *place = TAILQ_FIRST(&turn->place->line->places); place != NULL;
         place = TAILQ_NEXT(place, of_line)) {
        struct turn *other = (struct turn *)place->member;
        if (other->member.ticket.process_id == turn->member.ticket.process_id && other->is_late != is_late) {
            other->is_late = is_late;
            if (other->place != NULL) {
                ready_keys_add(&replica->sessions->turns->ready, other->place->line);
            }
            look_at(replica, other,
                    is_late                ? replica->now_ms + LATE_MS_MAX
                    : other->place != NULL ? replica->now_ms + turn_ms(replica)
                                           : UINT64_MAX);
        }
    }
}

static void on_pop_of_other(struct replica *replica, const struct pop_content *content, bool waits)
{
    struct turn *turn = (struct turn *)waiting_lines_find(&replica->sessions->turns->lines, content->ticket);
    if (turn != NULL && turn->is_late && turn->place != NULL) {
        set_late(replica, turn, false);
    }
    /* It is forgotten a little early, so that nobody waits for one whose time is over. */
    const uint64_t early_ms = turn_ms(replica);
    if (waits && content->news.left_ms > early_ms) {
        turn = turn != NULL ? turn : add(replica, content->ticket);
        turn->ends_ms = replica->now_ms + min_u64(content->news.left_ms - early_ms, OTHERS_KEPT_MS_MAX);
        stand_in_line(replica, turn, content);
        look_at(replica, turn, UINT64_MAX);
    } else if (turn != NULL) {
        forget(replica, turn);
    }
}

static void on_own_pop(struct replica *replica, struct blocked *blocked, const struct applied_pop *pop)
{
    const struct argument *destination = pop->content.pop.destination;
    uint64_t *pop_us = &replica->sessions->turns->pop_us;
    *pop_us = (7 * *pop_us + 1000 * min_u64(replica->now_ms - blocked->wait.begun_ms, POP_MS_MAX)) / 8;
    if (pop->reply != NULL) {
        forget(replica, blocked->turn);
        blocked_answer(blocked->client, pop->reply);
        return;
    }
    stand_in_line(replica, blocked->turn, &pop->content);
    blocked->turn->moves_to = destination == NULL ? NULL : moves_to(replica, destination);
    blocked_fall_asleep(blocked);
}

void turns_on_pop(struct replica *replica, struct blocked *blocked, const struct applied_pop *pop)
{
    const struct pop_content *content = &pop->content;
    const bool has_items =
        pop->reply != NULL && pop_ticket_reply_has_items(content, byte_buffer_front(pop->reply));
    doubts_on_pop(replica, content, has_items ? pop->reply : NULL);
    if (content->ticket.process_id != replica->process_id) {
        on_pop_of_other(replica, content, pop->runs && pop->reply == NULL);
    } else if (blocked != NULL) {
        on_own_pop(replica, blocked, pop);
    } else if (has_items) {
        errands_put_back(replica, content->database, &content->pop, pop->reply);
    }
}

static void note_change(struct replica *replica, const struct key_change *change)
{
    ready_keys_note(&replica->sessions->turns->ready, &replica->sessions->turns->lines, change);
}

static void note_snapshot(struct replica *replica)
{
    replica->sessions->turns->ready.are_all = true;
}

/* ---- whose turn it is ---- */

static void give_turn(struct replica *replica, struct turn *turn, const struct waiting_place *place)
{
    turn->place = place;
    if (turn->blocked != NULL) {
        count_turn(replica, turn, 1);
        turn->blocked->wait.begun_ms = replica->now_ms;
        blocked_wake(turn->blocked);
    } else {
        look_at(replica, turn, replica->now_ms + turn_ms(replica));
    }
}

static void serve_line(struct replica *replica, const struct waiting_line *line)
{
    enum map_value_type type = MAP_VALUE_STRING;
    uint64_t items = blocking_pop_items(replica->map, line->database, &line->key, &type);
    for (const struct waiting_place *place = TAILQ_FIRST(&line->places); place != NULL && items > 0;
         place = TAILQ_NEXT(place, of_line)) {
        struct turn *turn = (struct turn *)place->member;
        const bool is_over = turn->blocked == NULL && is_own(replica, turn);
        if (place->type != type || is_over || turn->is_late) {
            continue;
        }
        if (turn->place == NULL) {
            give_turn(replica, turn, place);
        }
        if (turn->place == place && type != MAP_VALUE_ANSWER) {
            items -= min_u64(turn->takes, items);
        }
    }
}

static void serve(struct replica *replica)
{
    struct turns *turns = replica->sessions->turns;
    struct ready_key ready;
    while (ready_keys_take(&turns->ready, &turns->lines, &ready)) {
        const struct waiting_line *line = waiting_lines_of_key(&turns->lines, ready.database, &ready.key);
        if (line != NULL) {
            serve_line(replica, line);
        }
    }
}

bool turns_go_first(struct replica *replica, const struct replica_client *client, const struct slot *read,
                    uint64_t known_index)
{
    struct turns *turns = replica->sessions->turns;
    if (turns->own_count == 0) {
        return false;
    }
    const uint64_t ends_ms = read->read_begun_ms + turn_ms(replica);
    if (replica->now_ms >= ends_ms) {
        return false;
    }
    turns->reads_ms = turns->reads_ms == 0 ? ends_ms : min_u64(turns->reads_ms, ends_ms);
    if (transaction_is(read->command) || !command_has_keys(read->command)) {
        return read->ends_watch &&
               known_index >= turns->own_index; /* not an EXEC that came before the push */
    }
    const struct argument_list *sent = client_decode(replica, read->command, read->encoded);
    const uint8_t database = client->info.selection.database;
    uint32_t key = 0;
    do {
        key = command_next_key(read->command, sent->items, sent->count, key);
    } while (key != 0 && waiting_lines_of_key(&turns->lines, database, &sent->items[key]) == NULL &&
             *moves_to(replica, &sent->items[key]) == 0);
    return key != 0;
}

/* ---- once in a round ---- */

static void on_due(struct replica *replica, struct turn *turn)
{
    if (is_own(replica, turn)) {
        tell_of_leaving(replica, turn);
    } else if (replica->now_ms < turn->ends_ms && !turn->is_late) {
        set_late(replica, turn, true);
        return;
    }
    forget(replica, turn);
}

/* The waiters of this node ask again, in their order. */
static void forget_all(struct replica *replica)
{
    struct turns *turns = replica->sessions->turns;
    while (!TAILQ_EMPTY(&turns->lines.all)) {
        struct turn *turn = (struct turn *)TAILQ_FIRST(&turns->lines.all);
        if (turn->blocked != NULL) {
            blocked_wake(turn->blocked);
        }
        forget(replica, turn);
    }
    ready_keys_deinit(&turns->ready);
    replica->has_blocked_clients = false;
}

static void tick(struct replica *replica)
{
    struct turns *turns = replica->sessions->turns;
    struct timer *due;
    turns->reads_ms = replica->now_ms < turns->reads_ms ? turns->reads_ms : 0;
    if (TAILQ_EMPTY(&turns->lines.all)) {
        set_listening(replica, false);
        return;
    }
    if (rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_WAITERS) {
        forget_all(replica);
    }
    while ((due = timers_take_due(&turns->timers, replica->now_ms)) != NULL) {
        on_due(replica, TIMERS_ITEM(due, struct turn, timer));
    }
    if (!replica->is_within_entry) {
        serve(replica);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const struct turns *turns = replica->sessions->turns;
    return min_u64(timers_next_ms(&turns->timers), turns->reads_ms == 0 ? UINT64_MAX : turns->reads_ms);
}

static void start(struct replica *replica)
{
    waiting_lines_init(&replica->sessions->turns->lines, replica->options.seed);
}

const struct feature turns_feature = {
    .node_bytes = sizeof(struct turns),
    .start = start,
    .destroy = forget_all,
    .tick = tick,
    .end_turn = tick, /* for connections that end */
    .deadline_ms = deadline_ms,
    .note_change = note_change,
    .end_entry = serve,
    .note_snapshot = note_snapshot,
};
