/* sim_large.c: see sim_large.h. */
#include "sim_large.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "command_text.h"
#include "minimum.h"
#include "sim_client.h"
#include "sim_entries.h"
#include "sim_routine.h"
#include "sim_workload.h"

enum {
    CLIENTS_MAX = 4,
    PARTS = 60,
    PART_BYTES = 9, /* the number of its write, and its own: 00017.03, */
    WRITES_MAX = 20000,
    PAUSE_US = 40000,
};

enum key { STRING, ELEMENT, HASH, LIST, SORTED_SET, COPY, KEYS_COUNT };
enum request { WRITE = 1, READ };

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
    struct sim_routine routine;
    enum key key;
    uint64_t number; /* of its write; 0: it has none, or that has no parts */
    uint64_t least;  /* `acknowledged` of the key, for its read */
};

struct sim_large {
    struct sim_random random;
    struct large_client clients[CLIENTS_MAX];
    uint64_t writes_count;
    uint64_t acknowledged[KEYS_COUNT]; /* the highest number */
    uint64_t ended[WRITES_MAX + 1];    /* writes_count when it was acknowledged; 0: it was not */
    bool is_finishing, is_done;
};

static void send_write(struct large_client *client, const struct write *write)
{
    struct sim_caller *caller = &client->routine.caller;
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

static void step(void *owner)
{
    struct large_client *client = owner;
    struct sim_caller *caller = &client->routine.caller;
    struct sim_large *large = caller->sim->large;
    if (large->is_done) {
        client->routine.is_over = true;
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
    struct sim *sim = client->routine.caller.sim;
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

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct large_client *client = owner;
    struct sim_large *large = client->routine.caller.sim->large;
    if (large->is_done) {
        return;
    }
    if (answer->type == ANSWER_ERROR) {
        large->is_done =
            large->is_finishing && sim_workload_has_small_map(client->routine.caller.sim) &&
            (sim_workload_told(answer) == SIM_TOLD_FULL || sim_workload_is_error(answer, "EXECABORT"));
        sim_routine_leave(&client->routine);
    } else if (request == WRITE && client->number != 0) {
        large->ended[client->number] = large->writes_count;
        large->acknowledged[client->key] = max_u64(large->acknowledged[client->key], client->number);
        client->least = max_u64(client->least, client->number);
    } else if (request == READ) {
        check_read(client, answer);
        large->is_done = large->is_finishing && client->number != 0;
    }
}

void sim_large_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    if (sim->knobs.large_clients == 0) {
        return;
    }
    struct sim_large *large = sim->large = sim_keep(sim, sizeof *large);
    large->random = sim_random_for(sim, 37);
    for (uint64_t i = 0; i < sim->knobs.large_clients; i++) {
        struct large_client *client = &large->clients[i];
        const struct sim_wishes wishes = {.takes_any_gateway = true,
                                          .is_slow = i % 2 == 1,
                                          .database = SIM_OWN_DATABASE,
                                          .upload_bytes = SIM_LARGE_UPLOAD_BYTES};
        client->routine =
            (struct sim_routine){&functions, client, PAUSE_US, sim_client_writers_wait,
                                 .caller = {.sim = sim, .random = &large->random, .wishes = wishes}};
        sim_routine_start(&client->routine);
    }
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

static void count_down_piece(void *context, const struct sim_logged *logged)
{
    *(uint64_t *)context -= logged->call.command->opcode == COMMAND_OPCODE_PIECE;
}

uint64_t sim_large_pieces_left(struct sim *sim)
{
    uint64_t left = UINT64_MAX;
    if (sim->large != NULL) {
        sim_entries_walk(sim, count_down_piece, &left);
    }
    return left;
}

static void count_upload(void *context, const struct sim_logged *logged)
{
    struct sim *sim = context;
    sim->counts.work[SIM_FEATURE_LARGE] += logged->call.command->opcode == COMMAND_OPCODE_UPLOADED;
}

void sim_large_count(struct sim *sim)
{
    if (sim->large != NULL) {
        sim_entries_walk(sim, count_upload, sim);
    }
}
