/* hand_over.c: see hand_over.h. */
#include "hand_over.h"

#include "group_delivery.h"
#include "held_items.h"
#include "key_access.h"
#include "map_pace.h"
#include "minimum.h"
#include "open_key.h"
#include "put_back.h"

enum {
    DRAFT_ITEMS_MAX = 1000,   /* that one script's waiters may ask for */
    POP_BYTES_MAX = 16 << 20, /* that a waiter takes without asking its node */
    COMMAND_ROOMS = 8,        /* so many times the room for one process' replies is there for all commands */
    SMALL_REPLY_PARTS = 256,  /* of that room */
    COMMAND_BYTES_MIN = 64 * 1024, /* ... also in the tiny rooms of tests */
    ITEM_BYTES = 128,              /* that an item takes beside its own */
};

/* ---- a pop of a client ---- */

enum pop_admission hand_over_admit(struct waiters *waiters, struct command_context *context,
                                   struct pop_content *content)
{
    const uint64_t room_bytes = content->news.room_bytes;
    const struct ticket confirmed = {content->ticket.process_id, content->news.confirmed};
    struct pop_waiter *answered = waiters_find(waiters, confirmed);
    if (answered != NULL && answered->state == POP_CLAIMED) {
        waiters_remove(waiters, answered);
        waiters->note_ticket(waiters->listener, confirmed);
    }
    context->reply->protocol = content->news.protocol;
    _Static_assert(WAITERS_BYTES_MAX == 512 << 20, "as the text says");
    if (waiters->bytes >= waiters->bytes_max) {
        reply_error(
            context->reply,
            "OOM blocking commands and their unsent replies take 512 MiB in this cluster: try again later");
        return POP_IS_REFUSED;
    }
    if (room_bytes != 0 && waiters->command_bytes >= max_u64(COMMAND_ROOMS * room_bytes, COMMAND_BYTES_MIN)) {
        reply_error_format(
            context->reply,
            "OOM blocking commands take %u MiB in this cluster (request-memory): try again later",
            (unsigned)(waiters->command_bytes >> 20));
        return POP_IS_REFUSED;
    }
    if (waiters_find(waiters, content->ticket) != NULL) { /* two processes have drawn the same id */
        reply_error(context->reply, "TRYAGAIN another blocking command has the same id");
        return POP_IS_REFUSED;
    }
    if (!waiters_have_room(waiters_find_process(waiters, content->ticket.process_id), room_bytes)) {
        return POP_COMES_AGAIN;
    }
    held_items_claim_for_retry(waiters, context, content);
    content->expiry_ms = held_items_find_expiry(context, content);
    return POP_RUNS;
}

/* A pop that finds nothing has been ready to take an item. So it claims one for an older waiter of its
 * process. One that polls always needs a report. */
static void claim_oldest_offer(struct waiters *waiters, struct pop_process *process)
{
    struct pop_waiter *offered = TAILQ_FIRST(&process->offers);
    if (offered == NULL || waiters_are_late(process)) {
        return;
    }
    assert(offered->state == POP_OFFERED);
    struct pop_content content;
    waiters_read(offered, &content);
    if (!content.is_once && !content.news.polls) {
        process->seen = max_u64(process->seen, offered->taken);
        waiters_set_state(waiters, offered, &content, POP_CLAIMED, NULL);
        waiters->note_ticket(waiters->listener, content.ticket);
    }
    pop_ticket_end(&content);
}

const struct byte_buffer *hand_over_keep(struct waiters *waiters, const struct command_context *context,
                                         const struct pop_content *content)
{
    const struct command_call call = command_call_of(context);
    struct byte_buffer *reply = context->reply->out;
    const bool waits =
        context->outcome == COMMAND_MUST_BLOCK || byte_buffer_size(reply) == 0; /* the map may be broken */
    const bool is_too_large = context->write.deferred != NULL && context->write.deferred->end > 0;
    /* Other replies need not be held. But large ones take the room, so that not all come at once. */
    const bool takes_room = content->news.room_bytes != 0 &&
                            byte_buffer_size(reply) > content->news.room_bytes / SMALL_REPLY_PARTS;
    if (waits && content->news.only_tries) {
        return NULL;
    }
    if (is_too_large || content->news.is_final ||
        (!waits && !takes_room && !pop_ticket_reply_has_items(content, byte_buffer_front(reply)))) {
        return reply;
    }
    struct pop_waiter *waiter = waiters_add(waiters, &call, content);
    waiter->expiry_ms = content->expiry_ms;
    waiters_set_state(waiters, waiter, content, waits ? POP_WAITING : POP_CLAIMED, reply);
    if (waits && content->news.rank.order != 0) {
        waiters_set_rank(waiters, waiter, content->news.rank);
    }
    if (waits) {
        claim_oldest_offer(waiters, waiter->process);
    } else {
        waiter->is_flushed = !pop_ticket_reply_has_items(content, byte_buffer_front(&waiter->reply));
    }
    return waits ? NULL : &waiter->reply;
}

/* ---- who is next ---- */

static bool is_late(const struct waiting_place *place)
{
    return waiters_are_late(((const struct pop_waiter *)place->member)->process);
}

/* The first place that is not late. A frozen node may have thousands at the front, so the line remembers
 * them. */
static const struct waiting_place *skip_late(const struct waiters *waiters, struct waiting_line *line)
{
    line->skipped = line->skipped_version == waiters->recoveries ? line->skipped : NULL;
    line->skipped_version = waiters->recoveries;
    struct waiting_place *place = line->skipped == NULL ? TAILQ_FIRST(&line->places) : line->skipped;
    for (; place != NULL && is_late(place); place = TAILQ_NEXT(place, of_line)) {
        line->skipped = place;
    }
    return place;
}

/* From this place on. `draft`: passes over those that were served on it; 0: none. */
static struct pop_waiter *search(const struct waiting_place *place, enum map_value_type type, uint64_t draft,
                                 bool takes_late)
{
    for (; place != NULL; place = TAILQ_NEXT(place, of_line)) {
        struct pop_waiter *waiter = (struct pop_waiter *)place->member;
        if (place->type == type && (draft == 0 || waiter->draft != draft) &&
            (takes_late || !is_late(place))) {
            return waiter;
        }
    }
    return NULL;
}

/* Those of late processes come last. NULL: the key has nothing that any pop waits for. */
static struct pop_waiter *find_next_pop(const struct waiters *waiters, const struct command_context *context,
                                        const struct ready_key *ready, uint64_t draft)
{
    struct waiting_line *line = waiting_lines_of_key(&waiters->lines, ready->database, &ready->key);
    const struct command_call call = {.command = context->command, .database = ready->database};
    struct command_context look = command_call_caused_by(context, &call, NULL);
    struct map_value value;
    if (line == NULL || !key_look(&look, &ready->key, &value) || value.type == MAP_VALUE_STREAM) {
        return NULL;
    }
    struct pop_waiter *prompt = search(skip_late(waiters, line), value.type, draft, false);
    return prompt != NULL ? prompt : search(TAILQ_FIRST(&line->places), value.type, draft, true);
}

/* Each group has its own entries, so the consumers in a line are looked at one by one: first those that are
 * not late, then the others. Serving one leaves nothing more for those before it. */
struct line_walk {
    struct ready_key ready;
    uint64_t draft;
    unsigned passes_count;
    const struct waiting_place *next;
    bool is_at_pops; /* both passes are over. A pop that is not served would be found again */
};

static bool is_same_wish(const struct stream_wish *wish, const struct stream_wish *other)
{
    return other != NULL && wish->claim_idle_ms == other->claim_idle_ms &&
           argument_compare(wish->group, other->group) == 0;
}

static struct pop_waiter *continue_pass(const struct command_context *context, struct line_walk *walk)
{
    const struct stream_wish *unmet = NULL;
    while (walk->next != NULL) {
        const struct waiting_place *place = walk->next;
        struct pop_waiter *waiter = (struct pop_waiter *)place->member;
        while (walk->next != NULL && walk->next->member == place->member) { /* it may name a key twice */
            walk->next = TAILQ_NEXT(walk->next, of_line);
        }
        if (place->type == MAP_VALUE_STREAM && is_late(place) == (walk->passes_count == 2) &&
            (walk->draft == 0 || waiter->draft != walk->draft) &&
            !is_same_wish(&waiter->member.wish, unmet)) {
            if (group_delivery_is_due(context, walk->ready.database, &walk->ready.key,
                                      &waiter->member.wish)) {
                return waiter;
            }
            unmet = &waiter->member.wish;
        }
    }
    return NULL;
}

/* NULL: nobody else can be served from this key. */
static struct pop_waiter *find_next(const struct waiters *waiters, const struct command_context *context,
                                    struct line_walk *walk)
{
    struct pop_waiter *waiter;
    while ((waiter = continue_pass(context, walk)) == NULL && walk->passes_count < 2) {
        const struct waiting_line *line =
            waiting_lines_of_key(&waiters->lines, walk->ready.database, &walk->ready.key);
        walk->next = line == NULL || line->streams_count == 0 ? NULL : TAILQ_FIRST(&line->places);
        walk->passes_count = walk->next == NULL ? 2 : walk->passes_count + 1;
    }
    walk->is_at_pops = waiter == NULL;
    return waiter != NULL ? waiter : find_next_pop(waiters, context, &walk->ready, walk->draft);
}

bool hand_over_is_wanted(const struct waiters *waiters, const struct pop_waiter *offered)
{
    struct pop_content content;
    waiters_read(offered, &content);
    const struct argument key = put_back_key(&content.pop, &offered->reply);
    struct waiting_line *line = waiting_lines_of_key(&waiters->lines, content.database, &key);
    const struct waiting_place *place = line == NULL || offered->is_flushed ? NULL : skip_late(waiters, line);
    while (place != NULL && (place->type != content.pop.type || is_late(place) ||
                             argument_compare(place->member->wish.group, content.read.wish.group) != 0)) {
        place = TAILQ_NEXT(place, of_line);
    }
    pop_ticket_end(&content);
    return place != NULL;
}

/* ---- serving ---- */

/* Runs a waiter's command again. A reply that has taken nothing needs no claim. ONCE keeps its answer only
 * with the claim. */
static enum pop_state run_pop(const struct command_context *context, const struct pop_content *content,
                              struct byte_buffer *out, bool *is_too_large)
{
    struct reply reply = {out, content->news.protocol};
    struct command_context pop = command_call_caused_by(context, &content->walk.call, &reply);
    if (content->is_once && once_answer(&pop, &content->once)) {
        return POP_CLAIMED;
    }
    reply.protocol = content->is_once ? REPLY_PROTOCOL_KEPT : reply.protocol;
    pop.write.may_block = pop.write.has_waited = true;
    command_run(&pop);
    *is_too_large =
        pop.write.met_limit && content->pop.type == MAP_VALUE_LIST && command_may_be_large(pop.map);
    if (*is_too_large || pop.outcome == COMMAND_MUST_BLOCK ||
        byte_buffer_size(out) == 0) { /* empty: the map is broken */
        return POP_WAITING;
    }
    return byte_buffer_front(out)[0] == '-' ? POP_CLAIMED : POP_OFFERED;
}

/* Items are taken to be of their mean size. */
static bool takes_too_much(const struct command_context *context, const struct pop_content *content)
{
    const struct blocking_pop *pop = &content->pop;
    struct reply nobody = {.protocol = 2};
    struct command_context look = command_call_caused_by(context, &content->walk.call, &nobody);
    struct open_key open;
    uint64_t count = 0, bytes = 0;
    for (uint32_t i = 0; pop->count > 1 && count == 0 && i < pop->keys_count &&
                         open_key_begin(&open, &look, &pop->keys[i], (enum collection_type)pop->type);
         i++) {
        count = open_key_count(&open);
        bytes = open.it.items.bytes;
        open_key_end(&open);
    }
    return count > 0 && min_u64(pop->count, count) * (bytes / count + ITEM_BYTES) > POP_BYTES_MAX;
}

/* False: it still waits. */
static bool serve_one(struct waiters *waiters, const struct command_context *context,
                      struct pop_waiter *waiter, uint64_t term)
{
    assert(waiter->state == POP_WAITING);
    const struct ticket ticket = waiter->member.ticket;
    struct pop_content content;
    struct byte_buffer reply = {0};
    waiters_read(waiter, &content);
    bool asks_again = waiter->is_paused || waiters->bytes >= waiters->bytes_max ||
                      !waiters_have_room(waiter->process, content.news.room_bytes) ||
                      takes_too_much(context, &content);
    if (!asks_again) {
        held_items_claim_for_retry(waiters, context, &content);
        waiter->expiry_ms = held_items_find_expiry(context, &content);
    }
    enum pop_state state = asks_again ? POP_WAITING : run_pop(context, &content, &reply, &asks_again);
    if (map_task_is_stopped(context->map)) { /* it has met damage, so the reply may be wrong */
        byte_buffer_deinit(&reply);
        pop_ticket_end(&content);
        return false;
    }
    if (asks_again) {
        byte_buffer_deinit(&reply);
        pop_ticket_end(&content);
        waiters_remove(waiters, waiter); /* its node asks again, and so meets the limits of a new request */
        waiters->asks_again = true;
        waiters->note_ticket(waiters->listener, ticket);
        waiters->asks_again = false;
        return true;
    }
    /* Its process has proposed this entry, which proves as well as a claim that it is alive. */
    if (state == POP_OFFERED && content.news.led_term == term && !content.is_once) {
        state = POP_CLAIMED;
    }
    waiter->taken = ++waiters->sequence;
    waiters_set_state(waiters, waiter, &content, state, &reply);
    if (state == POP_CLAIMED) {
        waiters->note_ticket(waiters->listener, ticket);
    }
    pop_ticket_end(&content);
    byte_buffer_deinit(&reply);
    return state != POP_WAITING;
}

void hand_over_serve(struct waiters *waiters, const struct command_context *context, uint64_t term)
{
    struct ready_key ready;
    waiters->is_serving = true;
    while (ready_keys_take(&waiters->ready, &waiters->lines, &ready)) {
        struct pop_waiter *waiter;
        struct line_walk walk = {.ready = ready};
        while ((waiter = find_next(waiters, context, &walk)) != NULL &&
               (serve_one(waiters, context, waiter, term) || !walk.is_at_pops)) {
            (void)map_yield(context->map);
        }
    }
    waiters->is_serving = false;
}

/* ---- drafts ---- */

static bool serve_on_draft(const struct command_context *context, struct pop_waiter *waiter,
                           struct hand_over_draft *draft, uint64_t *items_left)
{
    assert(waiter->state == POP_WAITING && waiter->draft != draft->number);
    struct pop_content content;
    struct byte_buffer reply = {0};
    waiters_read(waiter, &content);
    const uint64_t room_bytes = content.news.room_bytes;
    const bool may_claim = held_items_may_be_retried(context, &content); /* a draft cannot claim */
    const bool is_served = !may_claim && !waiter->is_paused &&
                           (room_bytes == 0 || waiter->process->reply_bytes + draft->bytes < room_bytes) &&
                           content.pop.count <= *items_left && !takes_too_much(context, &content) &&
                           run_pop(context, &content, &reply, &(bool){false}) != POP_WAITING;
    *items_left -= is_served ? content.pop.count : 0;
    waiter->draft = draft->number;
    draft->bytes += byte_buffer_size(&reply);
    pop_ticket_end(&content);
    byte_buffer_deinit(&reply);
    return is_served;
}

bool hand_over_on_draft(struct waiters *waiters, const struct command_context *context,
                        struct hand_over_draft *draft)
{
    uint64_t items_left = DRAFT_ITEMS_MAX;
    bool is_exact = !draft->ready.are_all; /* their order depends on who has left the lines */
    struct ready_key ready;
    while (is_exact && ready_keys_take(&draft->ready, &waiters->lines, &ready)) {
        struct pop_waiter *waiter;
        struct line_walk walk = {.ready = ready, .draft = draft->number};
        while (is_exact && (waiter = find_next(waiters, context, &walk)) != NULL) {
            is_exact = draft->bytes < MAP_VALUE_BYTES_MAX &&
                       waiters->bytes + draft->bytes < waiters->bytes_max &&
                       serve_on_draft(context, waiter, draft, &items_left);
        }
    }
    return is_exact;
}
