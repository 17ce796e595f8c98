/* sim_large.c: see sim_large.h. */
#include "sim_large.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "command_text.h"
#include "minimum.h"
#include "sim_caller.h"
#include "sim_client.h"
#include "sim_workload.h"

enum {
    CLIENTS_MAX = 4,
    PARTS = 60,
    PART_BYTES = 9, /* the number of its write, and its own: 00017.03, */
    WRITES_MAX = 20000,
    UPLOAD_BYTES = 256,
    PATIENCE_US = 5000000,
    AGAIN_US = 40000,
};

enum key { STRING, ELEMENT, HASH, LIST, SORTED_SET, COPY, KEYS_COUNT };
enum request { WRITE = 1, READ, SELECT };

static const char *const READS[KEYS_COUNT] = {"GET s",         "HGET e f",      "HVALS h",
                                              "LRANGE l 0 -1", "ZRANGE z 0 -1", "ZRANGE c 0 -1"};

static const struct write {
    const char *cleared; /* this key, in a transaction; or NULL */
    const char *head;
    enum { NO_PARTS, JOINED, APART, NUMBERED } form;
    enum key key;
} WRITES[] = {
    {NULL, "SET s ", JOINED, STRING},
    {NULL, "SETRANGE s 0 ", JOINED, STRING},
    {NULL, "HSET e f ", JOINED, ELEMENT},
    {NULL, "HSET h", NUMBERED, HASH},
    {"l", "RPUSH l", APART, LIST},
    {"z", "ZADD z", NUMBERED, SORTED_SET},
    {NULL, "ZREMRANGEBYRANK z 30 -1", NO_PARTS, SORTED_SET},
    {NULL, "COPY z c REPLACE", NO_PARTS, COPY},
    {NULL, "ZUNIONSTORE c 1 z", NO_PARTS, COPY},
};

struct large_client {
    struct sim_caller caller;
    enum key key;
    uint64_t number; /* of its write; 0: it has none, or that has no parts */
    uint64_t least;  /* `acknowledged` of the key, for its read */
    uint64_t timer;
};

struct sim_large {
    struct sim_random random;
    struct large_client clients[CLIENTS_MAX];
    uint64_t writes_count;
    uint64_t acknowledged[KEYS_COUNT]; /* the highest number */
    uint64_t ended[WRITES_MAX + 1];    /* writes_count when it was acknowledged; 0: it was not */
    bool is_finishing, is_done;
};

static void on_timer(void *target, uint64_t timer);

static void wake_in(struct large_client *client, uint64_t in_us)
{
    sim_after(client->caller.sim, 1 + in_us, on_timer, client, ++client->timer);
}

static void leave(void *owner)
{
    struct large_client *client = owner;
    sim_caller_hang_up(&client->caller);
    wake_in(client, AGAIN_US);
}

static void send_write(struct large_client *client, const struct write *write)
{
    struct sim_caller *caller = &client->caller;
    struct byte_buffer text = {0};
    client->number = write->form == NO_PARTS ? 0 : ++caller->sim->large->writes_count;
    command_text_append(&text, "%s", write->head);
    for (int i = 0; i < PARTS && write->form != NO_PARTS; i++) {
        if (write->form == NUMBERED) {
            command_text_append(&text, " %d", i);
        }
        command_text_append(&text, "%s%05" PRIu64 ".%02d,", write->form == JOINED ? "" : " ", client->number,
                            i);
    }
    if (write->cleared != NULL) {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
        sim_caller_send(caller, SIM_CALLER_IGNORED, "DEL %s", write->cleared);
    }
    sim_caller_send(caller, write->cleared != NULL ? SIM_CALLER_IGNORED : WRITE, "%.*s", (int)text.end,
                    (const char *)text.bytes);
    if (write->cleared != NULL) {
        sim_caller_send(caller, WRITE, "EXEC");
    }
    byte_buffer_deinit(&text);
}

static void on_timer(void *target, uint64_t timer)
{
    struct large_client *client = target;
    struct sim_caller *caller = &client->caller;
    struct sim_large *large = caller->sim->large;
    const bool is_new = caller->connection == NULL;
    if (timer != client->timer || large->is_done) {
        return;
    }
    if (sim_caller_open_count(caller) > 0 || sim_client_somebody_lags(caller->sim) ||
        !sim_caller_connect(caller, true)) {
        leave(client);
        return;
    }
    wake_in(client, PATIENCE_US);
    if (is_new) {
        sim_caller_send(caller, SELECT, "SELECT %d", SIM_LARGE_DATABASE);
        return;
    }
    const struct write *write = &WRITES[sim_random_below(&large->random, sizeof WRITES / sizeof *WRITES)];
    client->key = write->key;
    client->least = large->acknowledged[write->key];
    client->number = 0;
    if (sim_random_below(&large->random, 2) == 0 && large->writes_count < WRITES_MAX) {
        send_write(client, write);
    }
    sim_caller_send(caller, READ, "%s", READS[write->key]);
    caller->sim->counts.commands++;
}

struct seen {
    uint64_t number, parts; /* a bit for each */
    bool is_mixed;
};

static void look_at(struct seen *seen, const struct answer *answer)
{
    for (size_t i = 0; i < answer->count; i++) {
        look_at(seen, &answer->elements[i]);
    }
    for (size_t at = 0; answer->text != NULL && at < answer->size; at += PART_BYTES) {
        char *end;
        const uint64_t number = strtoull(answer->text + at, &end, 10);
        const uint64_t bit = *end == '.' ? UINT64_C(1) << strtoull(end + 1, NULL, 10) % PARTS : 0;
        seen->is_mixed |=
            bit == 0 || (seen->parts & bit) != 0 || (seen->parts != 0 && number != seen->number);
        seen->number = number;
        seen->parts |= bit;
    }
}

static void check_read(const struct large_client *client, const struct answer *answer)
{
    struct sim *sim = client->caller.sim;
    const uint64_t all = (UINT64_C(1) << PARTS) - 1;
    struct seen seen = {0};
    look_at(&seen, answer);
    if (seen.is_mixed || seen.number > sim->large->writes_count ||
        (seen.parts != 0 && seen.parts != all &&
         (client->key < SORTED_SET || seen.parts != all >> PARTS / 2))) {
        sim_fail(sim, SIM_HISTORY, "%s shows a part of a write, or of several", READS[client->key]);
    }
    const uint64_t ended = sim->large->ended[seen.number];
    if ((seen.parts == 0 || ended != 0) && ended < client->least) {
        sim_fail(sim, SIM_HISTORY, "%s shows write %" PRIu64 ", which write %" PRIu64 " has replaced",
                 READS[client->key], seen.number, client->least);
    }
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct large_client *client = owner;
    struct sim_large *large = client->caller.sim->large;
    if (!is_heard || large->is_done) {
        return;
    }
    if (answer->type == ANSWER_ERROR) {
        leave(client);
    } else if (request == WRITE && client->number != 0) {
        large->ended[client->number] = large->writes_count;
        large->acknowledged[client->key] = max_u64(large->acknowledged[client->key], client->number);
        client->least = max_u64(client->least, client->number);
    } else if (request != WRITE) {
        if (request == READ) {
            check_read(client, answer);
            large->is_done = large->is_finishing && client->number != 0;
        }
        wake_in(client, sim_random_below(&large->random, AGAIN_US));
    }
}

bool sim_large_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, leave};
    if (sim->knobs.large_clients == 0 || sim_knobs_have_old_rules(&sim->knobs) ||
        sim_workload_may_lack_room(sim)) {
        return false;
    }
    struct sim_large *large = sim->large = sim_allocate(sizeof *large);
    sim->knobs.caches = 0; /* they are not started */
    large->random.state = sim->seed * UINT64_C(0xC2B2AE3D27D4EB4F) + 37;
    for (uint64_t i = 0; i < sim->knobs.large_clients; i++) {
        struct large_client *client = &large->clients[i];
        client->caller = (struct sim_caller){.sim = sim,
                                             .random = &large->random,
                                             .functions = &functions,
                                             .owner = client,
                                             .is_slow = i % 2 == 1,
                                             .upload_bytes = UPLOAD_BYTES};
        wake_in(client, 0);
    }
    return true;
}

void sim_large_finish(struct sim *sim)
{
    if (sim->large != NULL) {
        sim->large->is_finishing = true;
    }
}

bool sim_large_is_done(struct sim *sim)
{
    return sim->large == NULL || sim->large->is_done;
}

void sim_large_destroy(struct sim *sim)
{
    for (size_t i = 0; sim->large != NULL && i < CLIENTS_MAX; i++) {
        sim_caller_deinit(&sim->large->clients[i].caller);
    }
    free(sim->large);
}
