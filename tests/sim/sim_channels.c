/* sim_channels.c: see sim_channels.h. */
#include "sim_channels.h"

#include "sim_caller.h"
#include "sim_client.h"
#include "sim_entries.h"
#include "sim_workload.h"

#include "number_parse.h"
#include "transaction_walk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    PUBLISHERS = 3,
    CHANNELS = 3,
    TOPICS = 5,
    MESSAGES_MAX = 1500, /* while there are faults: a longer run would show little more */
    PIPELINE_MAX = 4,
    SUBSCRIBER_US = 200000,
    CALM_PUBLISHER_US = 40000,
    PATIENCE_US = 3000000,
    CALM_AFTER_US = 2500000, /* by then all have noticed which connections are gone, and have new ones */
    CALM_US = 1000000,
};

static const struct {
    const char *prefix, *name; /* of SUBSCRIBE: P for a pattern */
    unsigned channels;         /* a bit for each */
} TOPIC_ROWS[TOPICS] = {{"", "n0", 1}, {"", "n1", 2}, {"", "n2", 4}, {"P", "n*", 7}, {"P", "n[01]", 3}};

enum phase { PHASE_FAULTS, PHASE_CALM, PHASE_OVER };

struct message {
    const struct sim_connection *connection;
    uint32_t channel;
    uint32_t first; /* of those in its request */
    uint64_t sent_us;
    uint64_t answered_us; /* 0: it is not acknowledged */
    bool is_refused;
    bool may_take_shortcut;                  /* then some get it before its place in the log */
    bool is_in_log;                          /* while the run lasts: for certain */
    const struct subscription *was_late_for; /* then it must not be acknowledged */
    int64_t receivers;                       /* that PUBLISH has answered */
};

struct subscription {
    struct subscription *next;
    const struct sim_connection *connection;
    uint32_t topic;
    uint64_t confirmed_us, left_us; /* UINT64_MAX: not yet */
    bool has_left_in_order;         /* its UNSUBSCRIBE was answered */
    uint32_t *got;                  /* messages */
    size_t count, capacity;
};

struct subscriber {
    struct sim_caller caller;
    uint64_t connected_us;
    struct subscription *subscriptions[TOPICS]; /* NULL: none, and the node has said so */
    struct last_messages {
        uint32_t any, of_bus;
    } * last; /* that it got, by the publisher's connection */
    size_t last_count;
    uint64_t newest_us; /* the latest time at which one of its messages was sent */
};

struct sim_channels {
    struct sim_random random;
    enum phase phase;
    uint64_t calm_us; /* since then nothing may be missing; UINT64_MAX: not yet */
    struct subscriber *subscribers;
    struct sim_caller publishers[PUBLISHERS];
    struct subscription *subscriptions;
    struct message *messages; /* [0] is not used */
    size_t count, capacity;
};

static void on_publisher_step(void *target, uint64_t is_once);

static uint64_t below(struct sim *sim, uint64_t limit)
{
    return sim_random_below(&sim->channels->random, limit);
}

static bool percent(struct sim *sim, uint64_t chance)
{
    return below(sim, 100) < chance;
}

static bool is_for(uint32_t topic, const struct message *message)
{
    return (TOPIC_ROWS[topic].channels >> message->channel & 1) != 0;
}

static bool may_be_in_log(const struct message *message)
{
    const struct sim_knobs *knobs = &message->connection->sim->knobs;
    return message->is_in_log || knobs->gateway_percent > 0 || knobs->gateway_chat > 0 ||
           knobs->gateway_clients > 0 || knobs->impatient_clients > 0;
}

/* When it is calm, with members only. */
static bool connect_somewhere(struct sim_caller *caller)
{
    struct sim *sim = caller->sim;
    if (sim_caller_connect(caller, percent(sim, 80)) && sim->channels->phase != PHASE_FAULTS &&
        sim_connection_is_off_cluster(caller->connection)) {
        sim_caller_hang_up(caller);
    }
    return caller->connection != NULL;
}

static void __attribute__((noreturn))
fail(struct sim *sim, const struct subscription *subscription, uint32_t number, const char *what)
{
    const struct message *message = &sim->channels->messages[number];
    sim_fail(sim, SIM_HISTORY,
             "message %" PRIu32 " %s: connection %" PRIu64 " sent it to node %" PRIu64
             " at %.6f s, connection %" PRIu64 " has %s at node %" PRIu64,
             number, what, message->connection->number, message->connection->node->id,
             (double)message->sent_us / 1e6, subscription->connection->number,
             TOPIC_ROWS[subscription->topic].name, subscription->connection->node->id);
}

/* ---- subscribers --------------------------------------------------------------------------------- */

static void leave(struct subscriber *subscriber)
{
    sim_caller_hang_up(&subscriber->caller);
    for (uint32_t topic = 0; topic < TOPICS; topic++) {
        struct subscription *subscription = subscriber->subscriptions[topic];
        if (subscription != NULL && subscription->left_us == UINT64_MAX) {
            subscription->left_us = subscriber->caller.sim->now_us;
        }
        subscriber->subscriptions[topic] = NULL;
    }
    free(subscriber->last);
    subscriber->last = NULL;
    subscriber->last_count = 0;
    subscriber->newest_us = 0;
}

static void on_subscriber_end(void *owner)
{
    struct subscriber *subscriber = owner;
    struct sim *sim = subscriber->caller.sim;
    if (subscriber->connected_us >= sim->channels->calm_us) {
        sim_fail(sim, SIM_HISTORY, "a subscriber is closed, though nothing has failed since it came");
    }
    leave(subscriber);
}

/* The log may overtake a message on a link that has failed. And a write with an unknown outcome may be
 * late. */
static void check_order(struct subscriber *subscriber, const struct subscription *subscription,
                        uint32_t number)
{
    struct sim *sim = subscriber->caller.sim;
    struct message *message = &sim->channels->messages[number];
    const bool is_calm = message->sent_us >= sim->channels->calm_us;
    const uint64_t publisher = message->connection->number;
    subscriber->last =
        sim_grow_to(subscriber->last, publisher, &subscriber->last_count, sizeof *subscriber->last);
    struct last_messages *last = &subscriber->last[publisher];
    const uint32_t latest =
        message->is_in_log || message->may_take_shortcut || is_calm ? last->any : last->of_bus;
    if (number < latest) {
        if (!may_be_in_log(message) || message->answered_us != 0) {
            fail(sim, subscription, number, "comes behind a later one");
        }
        message->was_late_for = subscription;
    }
    if (is_calm && message->answered_us != 0 && message->answered_us < subscriber->newest_us) {
        fail(sim, subscription, number, "was answered, and is overtaken by a later one");
    }
    last->any = number > last->any ? number : last->any;
    last->of_bus = may_be_in_log(message) ? last->of_bus : number;
    subscriber->newest_us =
        message->sent_us > subscriber->newest_us ? message->sent_us : subscriber->newest_us;
}

static void take_message(struct subscriber *subscriber, struct subscription *subscription,
                         const struct answer *channel, const struct answer *text)
{
    struct sim *sim = subscriber->caller.sim;
    const unsigned long number = answer_has_text(text) ? strtoul(text->text, NULL, 10) : 0;
    if (number == 0 || number >= sim->channels->count) {
        sim_fail(sim, SIM_HISTORY, "a subscriber gets a message that nobody has published");
    }
    const struct message *message = &sim->channels->messages[number];
    if (!is_for(subscription->topic, message) || !answer_is(channel, TOPIC_ROWS[message->channel].name)) {
        fail(sim, subscription, (uint32_t)number, "is of another channel");
    }
    if (subscription->confirmed_us == UINT64_MAX) {
        fail(sim, subscription, (uint32_t)number, "comes before the confirmation");
    }
    if (subscription->count > 0 && subscription->got[subscription->count - 1] == number) {
        fail(sim, subscription, (uint32_t)number, "comes twice");
    }
    sim->counts.work[SIM_FEATURE_PUBSUB]++;
    check_order(subscriber, subscription, (uint32_t)number);
    subscription->got =
        sim_grow(subscription->got, subscription->count, &subscription->capacity, sizeof *subscription->got);
    subscription->got[subscription->count++] = (uint32_t)number;
}

static void on_subscriber_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct subscriber *subscriber = owner;
    struct sim *sim = subscriber->caller.sim;
    const struct answer *words = answer->elements;
    uint32_t topic = 0;
    (void)request;
    if (!is_heard) {
        return;
    }
    if (sim_workload_told(answer) == SIM_TOLD_DOWN) { /* its node cannot get the newest users */
        on_subscriber_end(subscriber);
        return;
    }
    while (answer->count >= 3 && topic < TOPICS && !answer_is(&words[1], TOPIC_ROWS[topic].name)) {
        topic++;
    }
    struct subscription *subscription =
        answer->count >= 3 && topic < TOPICS ? subscriber->subscriptions[topic] : NULL;
    if (subscription == NULL || !answer_has_text(&words[0])) {
        sim_fail(sim, SIM_HISTORY, "connection %" PRIu64 " gets something that it has not subscribed to: %s",
                 subscriber->caller.connection->number, answer_has_text(answer) ? answer->text : "no text");
    }
    const char *kind = words[0].text + strlen(TOPIC_ROWS[topic].prefix);
    if (strcmp(kind, "message") == 0) {
        take_message(subscriber, subscription, &words[answer->count - 2], &words[answer->count - 1]);
    } else if (strcmp(kind, "subscribe") == 0 && subscription->confirmed_us == UINT64_MAX) {
        subscription->confirmed_us = sim->now_us;
        on_publisher_step(&sim->channels->publishers[below(sim, PUBLISHERS)], 1); /* it must hold at once */
    } else if (strcmp(kind, "unsubscribe") == 0 && subscription->left_us != UINT64_MAX) {
        subscription->has_left_in_order = true;
        subscriber->subscriptions[topic] = NULL;
    } else {
        sim_fail(sim, SIM_HISTORY, "a subscriber gets a %s that it did not ask for", words[0].text);
    }
}

/* Takes the topic, or leaves it; perhaps before that is confirmed. */
static void change(struct subscriber *subscriber, uint32_t topic)
{
    struct sim *sim = subscriber->caller.sim;
    struct subscription *subscription = subscriber->subscriptions[topic];
    const bool takes = subscription == NULL;
    if (takes) {
        subscription = sim_keep(sim, sizeof *subscription);
        *subscription = (struct subscription){.next = sim->channels->subscriptions,
                                              .connection = subscriber->caller.connection,
                                              .topic = topic,
                                              .confirmed_us = UINT64_MAX,
                                              .left_us = UINT64_MAX};
        sim->channels->subscriptions = subscriber->subscriptions[topic] = subscription;
    } else if (subscription->left_us == UINT64_MAX) {
        subscription->left_us = sim->now_us;
    } else {
        return;
    }
    sim_caller_send(&subscriber->caller, SIM_CALLER_UNASKED, "%s%sSUBSCRIBE %s", TOPIC_ROWS[topic].prefix,
                    takes ? "" : "UN", TOPIC_ROWS[topic].name);
}

static void on_subscriber_step(void *target, uint64_t number)
{
    struct subscriber *subscriber = target;
    struct sim *sim = subscriber->caller.sim;
    (void)number;
    if (sim->channels->phase == PHASE_OVER) {
        return;
    }
    sim_after(sim, 1 + below(sim, 2 * SUBSCRIBER_US), on_subscriber_step, subscriber, 0);
    if (percent(sim, 5)) {
        leave(subscriber);
    }
    if (subscriber->caller.connection == NULL) {
        if (!connect_somewhere(&subscriber->caller)) {
            return;
        }
        subscriber->connected_us = sim->now_us;
        if (percent(sim, 30)) {
            sim_caller_send(&subscriber->caller, SIM_CALLER_IGNORED, "HELLO 3");
        }
    }
    do {
        change(subscriber, (uint32_t)below(sim, TOPICS));
    } while (percent(sim, 30));
}

/* ---- publishers ---------------------------------------------------------------------------------- */

/* `first`: of its request; 0: this one. */
static uint32_t add_message(struct sim_caller *publisher, uint32_t first, uint64_t channel)
{
    struct sim_channels *channels = publisher->sim->channels;
    const uint32_t number = (uint32_t)channels->count;
    channels->messages =
        sim_grow(channels->messages, channels->count++, &channels->capacity, sizeof *channels->messages);
    channels->messages[number] = (struct message){.connection = publisher->connection,
                                                  .channel = (uint32_t)channel,
                                                  .first = first == 0 ? number : first,
                                                  .sent_us = publisher->sim->now_us};
    publisher->sim->counts.commands++;
    return number;
}

/* As libraries send it. An inline command takes no shortcut. */
static void send_alone(struct sim_caller *publisher, uint32_t number)
{
    struct message *message = &publisher->sim->channels->messages[number];
    char digits[NUMBER_TEXT_BYTES_MAX];
    const struct argument words[] = {argument_of_text("PUBLISH"),
                                     argument_of_text(TOPIC_ROWS[message->channel].name),
                                     {(const uint8_t *)digits, number_write_uint64(digits, number)}};
    message->may_take_shortcut = publisher->connection->gateway != NULL;
    sim_caller_send_words(publisher, number, words, sizeof words / sizeof *words);
}

static void publish(struct sim_caller *publisher)
{
    struct sim *sim = publisher->sim;
    const uint64_t form = below(sim, 10), channel = below(sim, CHANNELS), other = below(sim, CHANNELS);
    const uint32_t first = add_message(publisher, 0, channel);
    if (form >= 3) {
        if (form == 3 && !sim_workload_may_lack_room(sim) && !sim_client_writers_wait(sim)) {
            sim_caller_send(publisher, SIM_CALLER_IGNORED,
                            "INCR w"); /* the message takes a place behind it */
        }
        send_alone(publisher, first);
        return;
    }
    const uint32_t second = add_message(publisher, first, other);
    const bool writes = percent(sim, 60) && !sim_workload_may_lack_room(sim) && !sim_client_writers_wait(sim);
    sim->channels->messages[first].is_in_log = sim->channels->messages[second].is_in_log =
        form == 0 || writes || publisher->connection->gateway != NULL;
    if (form == 0) {
        sim_caller_send(publisher, first,
                        "EVAL \"redis.call('PUBLISH', ARGV[1], ARGV[2]) redis.call('%s', 'w') "
                        "return redis.call('PUBLISH', ARGV[3], ARGV[4])\" 0 n%" PRIu64 " %" PRIu32
                        " n%" PRIu64 " %" PRIu32,
                        writes ? "INCR" : "GET", channel, first, other, second);
        return;
    }
    sim_caller_send(publisher, SIM_CALLER_IGNORED, "MULTI");
    sim_caller_send(publisher, SIM_CALLER_IGNORED, "PUBLISH n%" PRIu64 " %" PRIu32, channel, first);
    if (writes || form == 1) {
        sim_caller_send(publisher, SIM_CALLER_IGNORED, "%s w", writes ? "INCR" : "GET");
    }
    sim_caller_send(publisher, SIM_CALLER_IGNORED, "PUBLISH n%" PRIu64 " %" PRIu32, other, second);
    sim_caller_send(publisher, first, "EXEC");
}

static void on_publisher_answer(void *owner, uint32_t first, const struct answer *answer, bool is_heard)
{
    struct sim *sim = ((struct sim_caller *)owner)->sim;
    struct sim_channels *channels = sim->channels;
    const enum sim_told told = sim_workload_told(answer);
    (void)is_heard;
    if (first == SIM_CALLER_UNASKED || (told == SIM_TOLD_DONE && answer->type == ANSWER_ERROR)) {
        sim_fail(sim, SIM_HISTORY, "a publisher got an answer that cannot be: %s",
                 answer_has_text(answer) ? answer->text : "no text");
    }
    for (size_t i = first; i < channels->count && channels->messages[i].first == first; i++) {
        channels->messages[i].answered_us = told == SIM_TOLD_DONE ? sim->now_us : 0;
        channels->messages[i].is_refused = told != SIM_TOLD_DONE && told != SIM_TOLD_UNKNOWN;
        channels->messages[i].receivers = answer->integer;
        if (told == SIM_TOLD_DONE && channels->messages[i].was_late_for != NULL) {
            fail(sim, channels->messages[i].was_late_for, (uint32_t)i, "has come behind a later one");
        }
    }
}

static void on_publisher_step(void *target, uint64_t is_once)
{
    struct sim_caller *publisher = target;
    struct sim *sim = publisher->sim;
    const enum phase phase = sim->channels->phase;
    if (phase == PHASE_OVER) {
        return;
    }
    if (is_once == 0) {
        const uint64_t mean_us = phase == PHASE_CALM ? CALM_PUBLISHER_US : sim->knobs.publish_ms * 1000;
        sim_after(sim, 1 + below(sim, 2 * mean_us), on_publisher_step, publisher, 0);
    }
    const size_t open_count = sim_caller_open_count(publisher);
    if (open_count > 0 ? sim->now_us - publisher->moved_us > PATIENCE_US : percent(sim, 3)) {
        sim_caller_hang_up(publisher);
    }
    if (open_count > PIPELINE_MAX || (phase == PHASE_FAULTS && sim->channels->count >= MESSAGES_MAX) ||
        !connect_somewhere(publisher)) {
        return;
    }
    for (uint64_t i = 1 + below(sim, PIPELINE_MAX); i > 0; i--) {
        publish(publisher);
    }
}

/* ---- the end ------------------------------------------------------------------------------------- */

static bool is_later(const struct message *message, const struct message *than)
{
    const struct sim_connection *connection = message->connection;
    if (message->is_in_log && !than->is_in_log) {
        return false; /* the log goes on while the link to that node is down */
    }
    if (connection->gateway != NULL || than->connection->gateway != NULL) {
        return connection == than->connection && message > than;
    }
    return connection == than->connection ? message > than
                                          : connection->node == than->connection->node &&
                                                connection->incarnation == than->connection->incarnation &&
                                                message->sent_us > than->answered_us;
}

/* It has all messages up to the last one that it got, or up to its UNSUBSCRIBE. */
static void check_gap_behind_gateway(struct sim *sim, const struct subscription *subscription,
                                     uint32_t number)
{
    const struct message *messages = sim->channels->messages, *message = &messages[number];
    bool is_due = subscription->left_us == UINT64_MAX ||
                  (subscription->has_left_in_order && message->answered_us < subscription->left_us);
    for (size_t i = 0; i < subscription->count; i++) {
        const struct message *got = &messages[subscription->got[i]];
        is_due |=
            got->connection == message->connection ? got > message : got->sent_us > message->answered_us;
    }
    if (is_due) {
        fail(sim, subscription, number, "is missing behind a gateway");
    }
}

static void check_may_be_missing(struct sim *sim, const struct subscription *subscription, uint32_t number)
{
    const struct message *messages = sim->channels->messages, *message = &messages[number];
    for (size_t i = 0; i < subscription->count; i++) {
        if (is_later(&messages[subscription->got[i]], message)) {
            fail(sim, subscription, number, "is missing before a later one");
        }
    }
    /* What is on its way to a subscriber that hangs up is dropped. */
    const uint64_t way_us = subscription->has_left_in_order ? 0 : sim->knobs.election_timeout_ms * 1000 / 2;
    if (message->sent_us >= sim->channels->calm_us && message->answered_us + way_us < subscription->left_us) {
        fail(sim, subscription, number, "is missing though nothing has failed");
    }
}

static void check_subscription(struct sim *sim, const struct subscription *subscription, bool *has)
{
    const struct sim_channels *channels = sim->channels;
    memset(has, 0, channels->count * sizeof *has);
    for (size_t i = 0; i < subscription->count; i++) {
        const uint32_t number = subscription->got[i];
        if (has[number] || channels->messages[number].is_refused) {
            fail(sim, subscription, number, has[number] ? "comes twice" : "was refused, and has come");
        }
        has[number] = true;
    }
    for (uint32_t number = 1; number < channels->count; number++) {
        const struct message *message = &channels->messages[number];
        if (!has[number] && message->answered_us != 0 && is_for(subscription->topic, message) &&
            message->sent_us >= subscription->confirmed_us && message->sent_us < subscription->left_us) {
            check_may_be_missing(sim, subscription, number);
            if (subscription->connection->gateway != NULL) {
                check_gap_behind_gateway(sim, subscription, number);
            }
        }
    }
}

/* `places`: room for a number for each message. */
static void check_order_of_log(struct sim *sim, const struct subscription *one, size_t *places)
{
    memset(places, 0, sim->channels->count * sizeof *places);
    for (size_t i = 0; i < one->count; i++) {
        const struct message *message = &sim->channels->messages[one->got[i]];
        places[one->got[i]] = message->is_in_log && !message->may_take_shortcut ? i + 1 : 0;
    }
    for (const struct subscription *other = one->next; other != NULL; other = other->next) {
        size_t last = 0;
        for (size_t i = 0; i < other->count; i++) {
            const size_t place = places[other->got[i]];
            if (place != 0 && place < last) {
                fail(sim, other, other->got[i], "is in the log, and others have it in another order");
            }
            last = place != 0 ? place : last;
        }
    }
}

static int64_t count_receivers(struct sim *sim, const struct message *message)
{
    int64_t count = 0;
    for (const struct subscription *one = sim->channels->subscriptions; one != NULL; one = one->next) {
        if (one->left_us == UINT64_MAX && one->confirmed_us == UINT64_MAX) {
            sim_fail(sim, SIM_LIVENESS, "the subscription of connection %" PRIu64 " is not confirmed",
                     one->connection->number);
        }
        count += one->left_us == UINT64_MAX && is_for(one->topic, message) ? 1 : 0;
    }
    return count;
}

/* One on each channel, while no subscription changes. */
static void publish_last(struct sim *sim)
{
    struct sim_channels *channels = sim->channels;
    const uint32_t first = (uint32_t)channels->count;
    for (uint32_t i = 0; i < PUBLISHERS; i++) { /* a script of theirs may still wait behind endless ones */
        sim_caller_hang_up(&channels->publishers[i]);
    }
    for (uint32_t channel = 0; channel < CHANNELS; channel++) {
        struct sim_caller *publisher = &channels->publishers[channel % PUBLISHERS];
        while (!connect_somewhere(publisher)) {
        }
        const uint32_t number = add_message(publisher, 0, channel);
        send_alone(publisher, number);
    }
    sim_run_until(sim, sim->now_us + sim->knobs.election_timeout_ms * 1000);
    for (uint32_t number = first; number < channels->count; number++) {
        const struct message *message = &channels->messages[number];
        if (message->answered_us == 0 || message->receivers != count_receivers(sim, message)) {
            sim_fail(sim, SIM_HISTORY,
                     "message %" PRIu32 " has %" PRId64 " receivers, and node %" PRIu64 " says %" PRId64,
                     number, count_receivers(sim, message), message->connection->node->id,
                     message->answered_us == 0 ? -1 : message->receivers);
        }
    }
}

static void leave_former_members(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->knobs.subscribers; i++) {
        struct subscriber *subscriber = &sim->channels->subscribers[i];
        if (subscriber->caller.connection != NULL &&
            sim_connection_is_off_cluster(subscriber->caller.connection)) {
            leave(subscriber);
        }
    }
    for (uint32_t i = 0; i < PUBLISHERS; i++) {
        struct sim_caller *publisher = &sim->channels->publishers[i];
        if (publisher->connection != NULL && sim_connection_is_off_cluster(publisher->connection)) {
            sim_caller_hang_up(publisher);
        }
    }
}

static void note_logged(void *context, const struct sim_logged *logged)
{
    struct sim_channels *channels = context;
    FOR_EACH_COMMAND (walk, &logged->call) {
        const struct argument *words = walk.call.arguments;
        int64_t number;
        if (strcmp(walk.call.command->name, "publish") == 0 && words[1].size == strlen("n0") &&
            words[1].bytes[0] == 'n' && number_parse_int64(words[2].bytes, words[2].size, &number)) {
            channels->messages[number].is_in_log = true;
        }
    }
}

void sim_channels_end(struct sim *sim)
{
    struct sim_channels *channels = sim->channels;
    if (sim->knobs.subscribers == 0) {
        return;
    }
    sim_run_until(sim, sim->now_us + CALM_AFTER_US);
    sim_trace(sim, NULL, SIM_TRACE_STORY, "from now on no message may be missing");
    channels->phase = PHASE_CALM;
    channels->calm_us = sim->now_us;
    leave_former_members(sim);
    sim_run_until(sim, sim->now_us + CALM_US);
    channels->phase = PHASE_OVER;
    sim_run_until(sim, sim->now_us + 2 * sim->knobs.election_timeout_ms * 1000);
    publish_last(sim);
    sim_entries_walk(sim, note_logged, channels);
    bool *has = sim_allocate(channels->count * sizeof *has);
    size_t *places = sim_allocate(channels->count * sizeof *places);
    for (const struct subscription *one = channels->subscriptions; one != NULL; one = one->next) {
        check_subscription(sim, one, has);
        check_order_of_log(sim, one, places);
    }
    free(places);
    free(has);
    for (uint32_t i = 0; i < sim->knobs.subscribers; i++) {
        leave(&channels->subscribers[i]);
    }
}

/* ---- all of them --------------------------------------------------------------------------------- */

void sim_channels_create(struct sim *sim)
{
    static const struct sim_caller_functions of_subscriber = {on_subscriber_answer, on_subscriber_end};
    static const struct sim_caller_functions of_publisher = {on_publisher_answer, NULL};
    struct sim_channels *channels = sim_keep(sim, sizeof *channels);
    const struct sim_wishes wishes = {.way = sim->knobs.gateway_chat != 0 ? SIM_WAY_GATEWAY : SIM_WAY_ANY,
                                      .takes_any_gateway = true};
    sim->channels = channels;
    channels->random.state = sim->seed * UINT64_C(0x94D049BB133111EB) + 13;
    channels->calm_us = UINT64_MAX;
    channels->messages = sim_grow(NULL, 0, &channels->capacity, sizeof *channels->messages);
    channels->count = 1;
    channels->subscribers = sim_keep(sim, sim->knobs.subscribers * sizeof *channels->subscribers);
    for (uint32_t i = 0; i < sim->knobs.subscribers; i++) {
        channels->subscribers[i].caller = (struct sim_caller){.sim = sim,
                                                              .random = &channels->random,
                                                              .functions = &of_subscriber,
                                                              .wishes = wishes,
                                                              .owner = &channels->subscribers[i]};
    }
    for (uint32_t i = 0; i < PUBLISHERS; i++) {
        channels->publishers[i] = (struct sim_caller){
            .sim = sim,
            .random = &channels->random,
            .functions = &of_publisher,
            .wishes = {.way = wishes.way, .takes_any_gateway = sim->knobs.gateway_chat != 0},
            .owner = &channels->publishers[i]};
    }
}

void sim_channels_destroy(struct sim *sim)
{
    for (struct subscription *one = sim->channels->subscriptions; one != NULL; one = one->next) {
        free(one->got);
    }
    free(sim->channels->messages);
}

void sim_channels_start(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->knobs.subscribers; i++) {
        sim_after(sim, 1 + below(sim, SUBSCRIBER_US), on_subscriber_step, &sim->channels->subscribers[i], 0);
    }
    for (uint32_t i = 0; i < PUBLISHERS && sim->knobs.subscribers > 0; i++) {
        sim_after(sim, 1 + below(sim, SUBSCRIBER_US), on_publisher_step, &sim->channels->publishers[i], 0);
    }
}
