/* sim_consumers.c: see sim_consumers.h. */
#include "sim_consumers.h"

#include "sim_caller.h"
#include "sim_check.h"
#include "sim_client.h"
#include "sim_workload.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum {
    PRODUCERS = 2,
    FOLLOWERS = 3,
    REQUESTS_MAX = 1000, /* a longer run would show little more */
    TIMEOUT_MS_MAX = 2000,
    IDLE_MS_MAX = 200,
    PATIENCE_US = 3000000,
    AGAIN_US = 40000,
    QUIET_TIMEOUTS = 3, /* election timeouts */
    QUIET_MS = 500,
    LOOKS = 3 + MODEL_GROUPS, /* reads that show all of a stream */
};

enum phase { RUNNING, RESTING, ADDING_LAST, READING_ALL };

struct client {
    struct sim_caller caller;
    uint32_t number;
    uint32_t request; /* its last one */
    bool repeats;     /* that, until it knows the outcome */
    uint32_t key;     /* of the last entry that it got */
    uint64_t ids[MODEL_STREAMS];
    bool owes_ack;
    uint32_t missing; /* a bit for each key that may lack its group */
    uint64_t step;
};

struct sim_consumers {
    struct sim_random random;
    struct client *clients;
    uint32_t clients_count;
    struct sim_consumer_request *requests;
    size_t count, capacity;
    uint64_t added_ids[MODEL_STREAMS];
    enum phase phase;
    uint32_t chores_left; /* requests of this phase */
    uint64_t moved_us;    /* the last request or answer */
};

static void on_step(void *target, uint64_t step);

static struct sim_consumers *all_of(const struct client *client)
{
    return client->caller.sim->consumers;
}

static struct sim_consumer_request *request_of(const struct client *client)
{
    return &all_of(client)->requests[client->request];
}

static uint32_t below(const struct client *client, uint64_t limit)
{
    return (uint32_t)sim_random_below(client->caller.random, limit);
}

static bool percent(const struct client *client, uint64_t chance)
{
    return below(client, 100) < chance;
}

static bool is_waiting(const struct client *client)
{
    return sim_caller_open_count(&client->caller) > 0;
}

static void step_in(struct client *client, uint64_t in_us)
{
    sim_after(client->caller.sim, 1 + in_us, on_step, client, ++client->step);
}

static void leave(void *owner)
{
    struct client *client = owner;
    all_of(client)->moved_us = client->caller.sim->now_us;
    sim_caller_hang_up(&client->caller);
    step_in(client, AGAIN_US + below(client, AGAIN_US));
}

/* ---- what is asked ---- */

static void __attribute__((format(printf, 2, 3))) add(const struct client *client, const char *format, ...)
{
    char *text = request_of(client)->text;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text + strlen(text), MODEL_TEXT_BYTES - strlen(text), format, arguments);
    va_end(arguments);
}

static void add_look(const struct client *client, uint32_t key, uint32_t look)
{
    if (look < MODEL_GROUPS) {
        add(client, "xpending qs%u g%u - + %d", key, look, REQUESTS_MAX);
    } else if (look == MODEL_GROUPS) {
        add(client, "xrange qs%u - +", key);
    } else {
        add(client, "%s qs%u", look == LOOKS - 1 ? "xinfo groups" : "xlen", key);
    }
}

static void add_upkeep(const struct client *client, uint32_t key)
{
    const uint32_t choice = below(client, 20), group = below(client, MODEL_GROUPS);
    const uint64_t id = percent(client, 50) ? client->ids[key] : all_of(client)->added_ids[key];
    if (choice < 5) {
        add(client, "xdel qs%u " MODEL_ID, key, MODEL_ID_PARTS(id));
    } else if (choice < 8) {
        add(client, "xtrim qs%u maxlen %u", key, below(client, 6));
    } else if (choice < 10) {
        add(client, "xtrim qs%u minid " MODEL_ID, key, MODEL_ID_PARTS(id));
    } else if (choice < 12) {
        add(client, "xgroup setid qs%u g%u %s", key, group, choice == 10 ? "0" : "$");
    } else if (choice < 13) {
        add(client, "xgroup destroy qs%u g%u", key, group);
    } else if (choice < 14 || (key == 0 && percent(client, 80))) { /* the first stream mostly grows old */
        add(client, "xgroup delconsumer qs%u g%u c%u", key, group,
            below(client, all_of(client)->clients_count));
    } else if (choice < 16) {
        add(client, "del qs%u", key);
    } else if (choice < 18) {
        add(client, "pexpire qs%u %u", key, 1 + below(client, IDLE_MS_MAX));
    } else {
        add(client, "rename qs%u qs%u", key, key % 2 + 1);
    }
}

static void on_disturbance(void *target, uint64_t request)
{
    struct client *client = target;
    if (client->request == request && is_waiting(client) && client->caller.sim->clients_may_begin) {
        if (percent(client, request_of(client)->token != 0 ? 50 : 5)) {
            sim_caller_vanish(&client->caller);
        }
        leave(client);
    }
}

static void produce(struct client *client)
{
    struct sim *sim = client->caller.sim;
    const uint32_t key = percent(client, 3) ? 2 : percent(client, 30);
    const uint32_t choice = below(client, 100);
    if (choice < 12) {
        add_look(client, key, below(client, LOOKS));
        return;
    }
    if (choice < 24) {
        add_upkeep(client, key);
        return;
    }
    add(client, "xadd qs%u", key);
    client->key = key;
    client->repeats = choice < 50;
    if (client->repeats) {
        add(client, " idmp p%u %u", client->request % 8, client->request);
    }
    if (percent(client, 20)) {
        add(client, " maxlen %s%u", choice % 2 == 0 ? "~ " : "", below(client, 20));
    }
    add(client, " * v %u", client->request);
    if (choice >= 95) {
        add(client, "; ");
        add_upkeep(client, key);
    } else if (choice >= 85) {
        add(client, "; xadd qs%u * v %u", below(client, 2), client->request);
    }
    for (uint32_t i = 0; i < sim->consumers->clients_count; i++) {
        struct client *other = &sim->consumers->clients[i];
        if (percent(client, sim->knobs.worker_breaks_percent / 2) && i != PRODUCERS) {
            sim_after(sim, 1 + below(client, 6 * sim->knobs.delay_us + 2 * sim->knobs.disk_us),
                      on_disturbance, other, other->request);
        }
    }
}

static void add_read_options(const struct client *client, bool blocks, bool is_patient)
{
    struct sim_consumer_request *request = request_of(client);
    add(client, " count %u", percent(client, 30) ? REQUESTS_MAX : 1 + below(client, 3));
    request->blocks = blocks;
    if (blocks) {
        request->timeout_ms = is_patient || percent(client, 50)
                                  ? 0
                                  : sim_random_scale(client->caller.random, 1, TIMEOUT_MS_MAX);
        add(client, " block %" PRIu64, request->timeout_ms);
    }
}

/* The first follower stays with the last stream, whatever happens. */
static void follow(const struct client *client)
{
    const bool is_patient = client->number == PRODUCERS, blocks = percent(client, 85);
    const uint32_t key = is_patient ? 2 : below(client, 2);
    add(client, "xread");
    add_read_options(client, blocks, is_patient);
    if (blocks && percent(client, 15)) {
        add(client, " streams qs%u $", key);
    } else if (is_patient || percent(client, 60)) {
        add(client, " streams qs%u " MODEL_ID, key, MODEL_ID_PARTS(client->ids[key]));
    } else {
        add(client, " streams qs%u qs%u " MODEL_ID " " MODEL_ID, key, key + 1,
            MODEL_ID_PARTS(client->ids[key]), MODEL_ID_PARTS(client->ids[key + 1]));
    }
}

static uint32_t group_of(const struct client *client)
{
    return client->number % 3 == 1;
}

/* Of two COUNTs the last one counts. The first one names the request. */
static void read_group(struct client *client, uint32_t key, uint32_t token)
{
    const bool blocks = token != 0 || percent(client, 85);
    add(client, "xreadgroup group g%u c%u count %u", group_of(client), client->number, client->request);
    add_read_options(client, blocks, token != 0 && !client->caller.sim->clients_may_begin);
    request_of(client)->token = token;
    client->repeats = token != 0;
    if (percent(client, 15)) {
        add(client, " noack");
    }
    if (percent(client, 15)) {
        add(client, " claim %u", 1 + below(client, IDLE_MS_MAX));
    }
    if (percent(client, 25)) {
        add(client, " streams qs%u qs%u > >", key, (key + 1 + below(client, 2)) % MODEL_STREAMS);
    } else {
        add(client, " streams qs%u %s", key, !blocks && percent(client, 50) ? "0" : ">");
    }
}

static void consume(struct client *client)
{
    const struct sim *sim = client->caller.sim;
    const uint32_t key = percent(client, 30), group = group_of(client), choice = below(client, 100);
    if (client->missing != 0) {
        add(client, "xgroup create qs%d g%u %s mkstream", __builtin_ctz(client->missing), group,
            choice < 70 ? "0" : "$");
        client->missing &= client->missing - 1;
    } else if (client->owes_ack && choice < 60) {
        add(client, "xack qs%u g%u " MODEL_ID, client->key, group, MODEL_ID_PARTS(client->ids[client->key]));
    } else if (choice >= 95) {
        add(client, "xautoclaim qs%u g%u c%u %u 0 count %u", key, group, client->number,
            below(client, IDLE_MS_MAX), 100 - choice);
    } else if (choice >= 90) {
        add(client, "xclaim qs%u g%u c%u %u " MODEL_ID, key, group, client->number, below(client, 20),
            MODEL_ID_PARTS(sim->consumers->added_ids[key]));
    } else {
        read_group(client, key, sim_may_have_tokens(sim) && percent(client, 15) ? client->request : 0);
    }
    client->owes_ack = false;
}

static void do_chore(struct client *client)
{
    const uint32_t chore = --all_of(client)->chores_left;
    client->repeats = true;
    if (all_of(client)->phase == ADDING_LAST) {
        add(client, "xadd qs%u * v %u", chore, client->request);
    } else {
        add_look(client, chore / LOOKS, chore % LOOKS);
    }
}

static void send_request(struct client *client)
{
    struct sim_consumer_request *request = request_of(client);
    struct sim_caller *caller = &client->caller;
    const char *text = request->text, *second = strchr(text, ';');
    if (request->token != 0) {
        sim_caller_send(caller, client->request, "ONCE qp%u 86400 %s", request->token, text);
    } else if (second != NULL || (!request->blocks && percent(client, 10))) {
        request->answers_before = second != NULL ? 3 : 2;
        sim_caller_send(caller, client->request, "MULTI");
        sim_caller_send(caller, client->request, "%.*s", (int)strcspn(text, ";"), text);
        if (second != NULL) {
            sim_caller_send(caller, client->request, "%s", second + 2);
        }
        sim_caller_send(caller, client->request, "EXEC");
    } else if (!request->blocks && percent(client, 25)) {
        sim_caller_send(caller, client->request, "EVAL \"return redis.pcall(unpack(ARGV))\" 0 %s", text);
    } else {
        sim_caller_send(caller, client->request, "%s", text);
    }
}

static void ask(struct client *client)
{
    struct sim *sim = client->caller.sim;
    struct sim_consumers *all = sim->consumers;
    all->requests = sim_grow(all->requests, all->count, &all->capacity, sizeof *all->requests);
    const struct sim_consumer_request *last = request_of(client);
    client->request = (uint32_t)all->count++;
    *request_of(client) = (struct sim_consumer_request){.connection = client->caller.connection,
                                                        .asked_us = sim->now_us,
                                                        .committed_before = sim_check_committed(sim)};
    if (client->repeats && last->token != 0) {
        read_group(client, 0, last->token);
    } else if (client->repeats) {
        add(client, "%s", last->text);
    } else if (all->chores_left > 0) {
        do_chore(client);
    } else if (client->number < PRODUCERS) {
        produce(client);
    } else if (client->number < PRODUCERS + FOLLOWERS) {
        follow(client);
    } else {
        consume(client);
    }
    send_request(client);
    all->moved_us = sim->now_us;
    sim->counts.commands++;
}

static void on_step(void *target, uint64_t step)
{
    struct client *client = target;
    struct sim *sim = client->caller.sim;
    const struct sim_consumers *all = sim->consumers;
    const bool has_work = sim->clients_may_begin
                              ? all->count < REQUESTS_MAX
                              : client->repeats || (client->number == 0 && all->chores_left > 0);
    if (step != client->step) {
        return;
    }
    if (is_waiting(client)) {
        if (!request_of(client)->blocks) {
            leave(client);
        }
    } else if (has_work && !sim_client_writers_wait(sim) &&
               sim_caller_connect(&client->caller, percent(client, sim->knobs.plain_workers_percent))) {
        ask(client);
        step_in(client, PATIENCE_US);
    } else if (has_work || client->repeats) {
        step_in(client, AGAIN_US);
    }
}

/* ---- what is answered ---- */

static void flatten(const struct answer *answer, struct byte_buffer *out)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRId64, answer->integer);
    const char *word = answer->type == ANSWER_NIL       ? "nil"
                       : answer->type == ANSWER_INTEGER ? number
                                                        : answer->text;
    if (word != NULL) {
        byte_buffer_append(out, word, strcspn(word, " "));
        byte_buffer_append(out, " ", 1);
    }
    for (size_t i = 0; i < answer->count; i++) {
        flatten(&answer->elements[i], out);
    }
}

static void record(struct sim *sim, struct sim_consumer_request *request, const struct answer *answer)
{
    const enum sim_told told = sim_workload_told(answer);
    const bool is_aborted = answer->type == ANSWER_ERROR && strstr(answer->text, "EXECABORT") != NULL;
    request->committed_after = sim_check_known_committed(sim);
    request->is_refused = is_aborted || (told != SIM_TOLD_DONE && told != SIM_TOLD_UNKNOWN);
    if (told == SIM_TOLD_DONE && !is_aborted) {
        struct byte_buffer text = {0};
        flatten(answer, &text);
        byte_buffer_append(&text, "", 1);
        request->told = strdup((const char *)byte_buffer_front(&text));
        byte_buffer_deinit(&text);
    }
    if ((told == SIM_TOLD_FULL && !sim_workload_may_lack_room(sim)) ||
        (told == SIM_TOLD_MOVED && request->connection->is_plain)) {
        sim_consumer_fail(request, "an error that cannot be, %s", answer->text);
    }
}

/* Takes the keys and IDs out of the answer. */
static void learn(struct client *client, const struct sim_consumer_request *request)
{
    for (const char *word = request->told; *word != '\0'; word = strchr(word, ' ') + 1) {
        if (word[0] == 'q') {
            client->key = (uint32_t)(word[2] - '0');
            client->owes_ack = true;
        } else if (word[0] == '1' && word[strcspn(word, "- ")] == '-') {
            client->ids[client->key] = stream_model_id(word);
        }
    }
    if (strstr(request->text, "xadd") != NULL) {
        all_of(client)->added_ids[client->key] = stream_model_id(request->told);
    }
    if (strcmp(request->told, "NOGROUP ") == 0) {
        client->missing = (1 << MODEL_STREAMS) - 1;
    }
}

static void on_answer(void *owner, uint32_t number, const struct answer *answer, bool is_heard)
{
    struct client *client = owner;
    struct sim *sim = client->caller.sim;
    if (number == SIM_CALLER_UNASKED) {
        sim_fail(sim, SIM_HISTORY, "a client of a stream got an answer that it did not ask for");
    }
    struct sim_consumer_request *request = &sim->consumers->requests[number];
    request->number = request->connection->answers_count - 1;
    if (request->answers_before > 0) {
        request->answers_before--;
        return;
    }
    record(sim, request, answer);
    sim->consumers->moved_us = sim->now_us;
    if (!is_heard) {
        return;
    }
    if (request->told == NULL) {
        client->repeats &= sim_workload_told(answer) != SIM_TOLD_FULL;
        leave(client);
        return;
    }
    const uint64_t waited_us =
        (sim->now_us - request->asked_us) * (100 + sim->knobs.clock_rate_percent) / 100;
    if (request->blocks && answer->type == ANSWER_NIL &&
        (request->timeout_ms == 0 || waited_us < request->timeout_ms * 1000)) {
        sim_consumer_fail(request, "a wait ends before its time");
    }
    client->repeats &= answer->type == ANSWER_NIL;
    learn(client, request);
    if (percent(client, 3)) {
        sim_caller_hang_up(&client->caller);
    }
    const bool hurries = !sim->clients_may_begin || percent(client, client->number < PRODUCERS ? 10 : 60);
    step_in(client, hurries ? 0 : below(client, 4000 * sim->knobs.push_ms));
}

/* ---- all of them ---- */

void sim_consumers_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, leave};
    if (sim->knobs.consumers == 0) {
        return;
    }
    struct sim_consumers *all = sim->consumers = sim_allocate(sizeof *all);
    all->random.state = sim->seed * UINT64_C(0xC2B2AE3D27D4EB4F) + 23;
    all->requests = sim_allocate(sizeof *all->requests);
    all->count = all->capacity = 1;
    all->clients_count = PRODUCERS + FOLLOWERS + (uint32_t)sim->knobs.consumers;
    all->clients = sim_allocate(all->clients_count * sizeof *all->clients);
    for (uint32_t i = 0; i < all->clients_count; i++) {
        struct client *client = &all->clients[i];
        client->number = i;
        client->caller = (struct sim_caller){.sim = sim,
                                             .random = &all->random,
                                             .functions = &functions,
                                             .wishes.is_slow = i % 4 == 3,
                                             .owner = client};
        step_in(client, below(client, AGAIN_US));
    }
}

/* All that is left are clients that wait for ever at a member. */
static bool is_quiet(struct sim *sim)
{
    struct sim_consumers *all = sim->consumers;
    const uint64_t quiet_ms =
        all->phase == READING_ALL ? 0 : QUIET_MS + QUIET_TIMEOUTS * sim->knobs.election_timeout_ms;
    bool is_busy = all->chores_left > 0;
    for (uint32_t i = 0; i < all->clients_count; i++) {
        struct client *client = &all->clients[i];
        if (is_waiting(client) && sim_connection_is_off_cluster(client->caller.connection)) {
            leave(client);
        }
        is_busy |= is_waiting(client) ? !request_of(client)->blocks || request_of(client)->timeout_ms > 0
                                      : client->repeats;
    }
    return !is_busy && sim->now_us >= all->moved_us + quiet_ms * 1000;
}

bool sim_consumers_settle(struct sim *sim)
{
    struct sim_consumers *all = sim->consumers;
    if (all->phase == RUNNING) {
        all->phase = RESTING;
        all->moved_us = sim->now_us;
    }
    if (!is_quiet(sim)) {
        return false;
    }
    if (all->phase == READING_ALL) {
        for (size_t i = 1; i < all->count; i++) {
            all->requests[i].has_node_ended = sim_connection_has_lost_node(all->requests[i].connection);
        }
        return true;
    }
    all->phase++;
    for (uint32_t i = 0; i < all->clients_count; i++) {
        struct client *client = &all->clients[i];
        struct sim_consumer_request *request = request_of(client);
        if (is_waiting(client)) {
            request->asleep_last = sim_check_committed(sim);
            request->asleep_first = request->asleep_first != 0 ? request->asleep_first : request->asleep_last;
        }
        if (all->phase == READING_ALL) {
            client->repeats = false;
            sim_caller_hang_up(&client->caller);
        }
    }
    all->chores_left = all->phase == READING_ALL ? MODEL_STREAMS * LOOKS : MODEL_STREAMS;
    step_in(&all->clients[0], 0);
    return false;
}

struct sim_consumer_history *sim_consumers_begin_history(struct sim *sim, struct sim_waiters *waiters)
{
    const struct sim_consumers *all = sim->consumers;
    return all == NULL ? NULL : sim_consumer_history_begin(sim, waiters, all->requests, all->count);
}

void sim_consumers_destroy(struct sim *sim)
{
    struct sim_consumers *all = sim->consumers;
    if (all == NULL) {
        return;
    }
    for (size_t i = 0; i < all->count; i++) {
        free(all->requests[i].told);
    }
    free(all->requests);
    free(all->clients);
    free(all);
}
