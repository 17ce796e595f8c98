/* sim_feeds.c: see sim_feeds.h. */
#include "sim_feeds.h"

#include "sim_caller.h"
#include "sim_client.h"
#include "sim_workload.h"
#include "stream_model.h"

#include "storage_hash.h"

#include <stdlib.h>
#include <string.h>

enum {
    WRITERS = 2,
    FEEDS = 2, /* feed0 has VALUES */
    KEYS = 6,  /* f:0 and so on. g:0 lacks the prefix */
    WRITES_MAX = 400,
    EXPIRY_MS_MAX = 400,
    LINKS = 4093,
    TEXT_BYTES = 64,
    PATIENCE_US = 3000000,
    AGAIN_US = 40000,
};

/* The numbers of requests. */
enum task { SELECT = 1, WRITE, SCRIPT, CREATE, BEGIN, SCAN, GET, FOLLOW, COMPARE };

/* Runs the commands in ARGV, sets f:0, and returns the feed from its former end on. */
static const char SCRIPT_TEXT[] =
    "local c = redis.call local last = c('XREVRANGE', KEYS[1], '+', '-', 'COUNT', 1)[1] "
    "for i = 2, #ARGV do local w = {} for s in ARGV[i]:gmatch('%S+') do w[#w + 1] = s end "
    "redis.pcall(unpack(w)) end "
    "c('SET', 'f:0', ARGV[1]) return last and c('XRANGE', KEYS[1], last[1], '+')";

struct copied_key {
    uint64_t hash;    /* of its value; 0: it is not there */
    bool is_unread;   /* the reader has yet to get its value */
    bool is_compared; /* and no entry has named it since */
    bool expires;     /* when it was compared */
};

struct client {
    struct sim_caller caller;
    uint32_t feed;
    bool is_writer, is_done;
    enum task task; /* of a reader: what comes next */
    uint64_t position, cursor;
    uint32_t asked; /* the key of GET, or the value of a script */
    struct copied_key copy[KEYS];
    uint64_t step;
};

/* What somebody has seen behind an ID. */
struct link {
    uint64_t before, hash;
};

struct sim_feeds {
    struct sim_random random;
    struct client *clients;
    uint32_t clients_count, writes_count;
    struct link links[FEEDS][LINKS];
};

static void on_step(void *target, uint64_t step);

static uint32_t below(const struct client *client, uint64_t limit)
{
    return (uint32_t)sim_random_below(client->caller.random, limit);
}

static void step_in(struct client *client, uint64_t in_us)
{
    sim_after(client->caller.sim, 1 + in_us, on_step, client, ++client->step);
}

static void leave(void *owner)
{
    struct client *client = owner;
    sim_caller_hang_up(&client->caller);
    step_in(client, AGAIN_US + below(client, AGAIN_US));
}

static void __attribute__((noreturn)) fail(const struct client *client, const char *what, const char *detail)
{
    const struct sim_connection *connection = client->caller.connection;
    sim_fail(client->caller.sim, SIM_HISTORY, "%s %s: feed%u, connection %" PRIu64 " with node %" PRIu64,
             what, detail, client->feed, connection->number, connection->node->id);
}

/* ---- writers ---- */

/* In a form, K is a key, V a new value, and T a time. */
static void draw_write(const struct client *client, char text[TEXT_BYTES])
{
    static const char *const forms[] = {
        "set K V",         "set K V",          "set K V px T",     "set K V nx",
        "set K V keepttl", "mset K V K V K V", "append K V",       "setrange K 1 V",
        "del K",           "del K K",          "getdel K",         "pexpire K T",
        "pexpire K T",     "pexpire K 0",      "persist K",        "getex K px T",
        "rename K K",      "renamenx K K",     "copy K K replace", "move K 5",
        "copy K K db 5",
    };
    const char *form =
        below(client, 80) == 0 ? "flushdb" : forms[below(client, sizeof forms / sizeof *forms)];
    for (size_t used = 0; *form != '\0'; form++, used = strlen(text)) {
        if (*form == 'K') {
            const uint32_t key = below(client, KEYS + 1);
            (void)snprintf(text + used, TEXT_BYTES - used, "%c:%u", key < KEYS ? 'f' : 'g', key % KEYS);
        } else if (*form == 'V' || *form == 'T') {
            (void)snprintf(text + used, TEXT_BYTES - used, "%u",
                           1 + below(client, *form == 'T' ? EXPIRY_MS_MAX : 99999));
        } else {
            (void)snprintf(text + used, TEXT_BYTES - used, "%c", *form);
        }
    }
}

static void send_write(struct client *client)
{
    struct sim_caller *caller = &client->caller;
    const uint32_t choice = below(client, 100), key = below(client, KEYS);
    char first[TEXT_BYTES], second[TEXT_BYTES];
    draw_write(client, first);
    draw_write(client, second);
    client->asked = ++caller->sim->feeds->writes_count;
    client->feed = below(client, FEEDS);
    if (choice < 1) {
        sim_caller_send(caller, WRITE, "FEED DROP feed%u", client->feed);
    } else if (choice < 3) {
        sim_caller_send(caller, WRITE, "XTRIM feed%u MAXLEN %u", client->feed, 1 + key);
    } else if (choice < 25) {
        if (choice < 12) { /* two scripts may share a draft */
            sim_caller_send(caller, SIM_CALLER_IGNORED, "EVAL \"redis.pcall(unpack(ARGV))\" 0 %s", second);
        }
        sim_caller_send(caller, SCRIPT, "EVAL \"%s\" 1 feed%u s%u \"%s\" \"%s\"", SCRIPT_TEXT, client->feed,
                        client->asked, first, second);
    } else if (choice < 45) {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
        sim_caller_send(caller, SIM_CALLER_IGNORED, "%s", first);
        if (choice < 35) {
            sim_caller_send(caller, SIM_CALLER_IGNORED, "SELECT 5");
            sim_caller_send(caller, SIM_CALLER_IGNORED,
                            choice < 30 ? "MOVE f:%u 4" : "COPY f:%u f:1 DB 4 REPLACE", key);
        }
        sim_caller_send(caller, SIM_CALLER_IGNORED, "%s", choice < 35 ? "SELECT 4" : second);
        sim_caller_send(caller, WRITE, "EXEC");
    } else {
        sim_caller_send(caller, WRITE, "%s", first);
    }
}

/* ---- entries ---- */

static uint64_t hash_of(const struct answer *answer, uint64_t hash)
{
    for (size_t i = 0; i < answer->count; i++) {
        hash = hash_of(&answer->elements[i], hash);
    }
    return answer->text == NULL ? hash : storage_hash_key(hash, (const uint8_t *)answer->text, answer->size);
}

static uint64_t id_of(const struct answer *entry)
{
    return stream_model_id(entry->elements[0].text);
}

static const struct answer *field_of(const struct answer *entry, const char *name)
{
    return answer_map_find(&entry->elements[1], name);
}

static void check_link(const struct client *client, uint64_t before, const struct answer *entry)
{
    struct link *link = &client->caller.sim->feeds->links[client->feed][before % LINKS];
    if (id_of(entry) <= before || (link->before == before && link->hash != hash_of(entry, 0))) {
        fail(client, "somebody has seen another entry in the place of", entry->elements[0].text);
    }
    *link = (struct link){before, hash_of(entry, 0)};
}

static void check_script(const struct client *client, const struct answer *entries)
{
    char own[TEXT_BYTES];
    (void)snprintf(own, sizeof own, "s%u", client->asked);
    for (size_t i = 1; i < entries->count; i++) {
        check_link(client, id_of(&entries->elements[i - 1]), &entries->elements[i]);
    }
    const struct answer *last = entries->count == 0 ? NULL
                                                    : field_of(&entries->elements[entries->count - 1],
                                                               client->feed == 0 ? "value" : "key");
    if (entries->type != ANSWER_NIL && (last == NULL || !answer_is(last, client->feed == 0 ? own : "f:0"))) {
        fail(client, "a script does not find its own write of", own);
    }
}

static struct copied_key *copy_of(struct client *client, const struct answer *key)
{
    if (key == NULL || key->size != strlen("f:0") || key->text[0] != 'f') {
        fail(client, "a reader gets a key without the prefix,", key == NULL ? "none" : key->text);
    }
    return &client->copy[key->text[2] - '0'];
}

static void apply(struct client *client, const struct answer *entry)
{
    const struct answer *op = field_of(entry, "op"), *value = field_of(entry, "value");
    check_link(client, client->position, entry);
    client->caller.sim->counts.work[SIM_FEATURE_FEEDS]++;
    client->position = id_of(entry);
    if ((value != NULL) != (answer_is(op, "put") && client->feed == 0)) {
        fail(client, "a value is missing or unwanted in", entry->elements[0].text);
    }
    if (answer_is(op, "flush")) {
        memset(client->copy, 0, sizeof client->copy);
    } else {
        *copy_of(client, field_of(entry, "key")) =
            (struct copied_key){.hash = value == NULL ? 0 : hash_of(value, 0),
                                .is_unread = value == NULL && answer_is(op, "put")};
    }
}

/* ---- readers ---- */

static void send_read(struct client *client)
{
    struct sim_caller *caller = &client->caller;
    const uint32_t feed = client->feed;
    for (client->asked = 0; client->asked < KEYS; client->asked++) {
        if (client->copy[client->asked].is_unread) {
            sim_caller_send(caller, GET, "GET f:%u", client->asked);
            return;
        }
    }
    if (client->task == CREATE) {
        sim_caller_send(caller, CREATE, "FEED CREATE feed%u PREFIX f: MAXLEN %" PRIu64 " MAXAGE %u%s", feed,
                        caller->sim->knobs.feed_length, below(client, 3), feed == 0 ? " VALUES" : "");
    } else if (client->task == BEGIN) {
        sim_caller_send(caller, BEGIN, "XREVRANGE feed%u + - COUNT 1", feed);
    } else if (client->task == SCAN) {
        sim_caller_send(caller, SCAN, "SCAN %" PRIu64 " MATCH f:* COUNT 3", client->cursor);
    } else if (caller->sim->clients_may_begin && below(client, 2) == 0) {
        sim_caller_send(caller, FOLLOW, "XREAD COUNT %u BLOCK 500 STREAMS feed%u " MODEL_ID,
                        1 + below(client, 8), feed, MODEL_ID_PARTS(client->position));
    } else {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
        sim_caller_send(caller, SIM_CALLER_IGNORED, "XRANGE feed%u - + COUNT 1", feed);
        sim_caller_send(caller, SIM_CALLER_IGNORED, "XREAD STREAMS feed%u " MODEL_ID, feed,
                        MODEL_ID_PARTS(client->position));
        sim_caller_send(caller, SIM_CALLER_IGNORED, "MGET f:0 f:1 f:2 f:3 f:4 f:5");
        sim_caller_send(caller, SIM_CALLER_IGNORED, "DBSIZE");
        sim_caller_send(caller, SIM_CALLER_IGNORED, "EXISTS f:0 f:1 f:2 f:3 f:4 f:5 g:0 feed0 feed1");
        for (uint32_t key = 0; key < KEYS; key++) {
            sim_caller_send(caller, SIM_CALLER_IGNORED, "PTTL f:%u", key);
        }
        sim_caller_send(caller, COMPARE, "EXEC");
    }
}

/* The answer of XREAD. */
static void follow(struct client *client, const struct answer *answer)
{
    if (sim_workload_is_error(answer, "TRIMMED ")) {
        client->task = BEGIN;
    } else if (answer->count > 0) {
        const struct answer *entries = &answer->elements[0].elements[1];
        for (size_t i = 0; i < entries->count; i++) {
            apply(client, &entries->elements[i]);
        }
    }
}

static void compare(struct client *client, const struct answer *answers)
{
    const struct answer *oldest = &answers[0], *values = answers[2].elements, *times = &answers[5];
    if (oldest->count == 0) {
        client->task = CREATE;
        return;
    }
    follow(client, &answers[1]);
    if (client->task == BEGIN) {
        if (id_of(&oldest->elements[0]) <= client->position) {
            fail(client, "a reader is told -TRIMMED, though the feed still has",
                 oldest->elements[0].elements[0].text);
        }
        return;
    }
    if (answers[3].integer != answers[4].integer) { /* a key has expired, and the purge will tell of it */
        return;
    }
    client->is_done = !client->caller.sim->clients_may_begin;
    for (uint32_t i = 0; i < KEYS; i++) {
        const char name[] = {'f', ':', (char)('0' + i), '\0'};
        const struct copied_key found = {
            .hash = hash_of(&values[i], 0), .is_compared = true, .expires = times[i].integer >= 0};
        struct copied_key *key = &client->copy[i];
        if (key->is_unread ? found.hash == 0 : key->hash != found.hash) {
            fail(client, found.hash == 0 ? "the map has not, and a copy has" : "a copy lacks the value of",
                 name);
        }
        if (key->is_compared && key->expires != found.expires) {
            fail(client, "no entry tells of the new expiry of", name);
        }
        *key = found;
        client->is_done &= !found.expires;
    }
}

static void take(struct client *client, enum task task, const struct answer *answer)
{
    switch (task) {
    case SELECT:
    case WRITE:
        break;
    case SCRIPT:
        check_script(client, answer);
        break;
    case CREATE: /* a position in a feed that was dropped must lead to -TRIMMED */
        client->task = client->position != 0 ? FOLLOW : BEGIN;
        break;
    case BEGIN:
        memset(client->copy, 0, sizeof client->copy);
        client->position = answer->count == 0 ? 0 : id_of(&answer->elements[0]);
        client->task = answer->count == 0 ? CREATE : SCAN;
        break;
    case SCAN:
        for (size_t i = 0; i < answer->elements[1].count; i++) {
            copy_of(client, &answer->elements[1].elements[i])->is_unread = true;
        }
        client->cursor = strtoull(answer->elements[0].text, NULL, 10);
        client->task = client->cursor == 0 ? FOLLOW : SCAN;
        break;
    case GET:
        client->copy[client->asked] = (struct copied_key){.hash = hash_of(answer, 0)};
        break;
    case FOLLOW:
        follow(client, answer);
        break;
    case COMPARE:
        compare(client, answer->elements);
        break;
    }
}

/* ---- all of them ---- */

static void on_answer(void *owner, uint32_t task, const struct answer *answer, bool is_heard)
{
    struct client *client = owner;
    const struct sim *sim = client->caller.sim;
    const enum sim_told told = sim_workload_told(answer);
    if (!is_heard) {
        return;
    }
    if (told != SIM_TOLD_DONE || sim_workload_is_error(answer, "EXECABORT ")) {
        client->is_done = told == SIM_TOLD_FULL && sim_workload_may_lack_room(sim) && !sim->clients_may_begin;
        leave(client);
        return;
    }
    if (answer->type == ANSWER_ERROR && !sim_workload_is_error(answer, "TRIMMED ") &&
        !sim_workload_is_error(answer, "ERR no such key") &&
        !sim_workload_is_error(answer, "ERR source and destination")) {
        fail(client, "an error that cannot be,", answer->text);
    }
    take(client, (enum task)task, answer);
    if (below(client, 40) == 0) {
        sim_caller_hang_up(&client->caller);
    }
    const bool pauses = task == WRITE || task == SCRIPT || task == COMPARE;
    step_in(client, pauses ? below(client, 4000 * sim->knobs.push_ms) : 0);
}

static void on_step(void *target, uint64_t step)
{
    struct client *client = target;
    struct sim *sim = client->caller.sim;
    const bool is_connected = client->caller.connection != NULL;
    client->is_done |=
        client->is_writer && (!sim->clients_may_begin || sim->feeds->writes_count >= WRITES_MAX);
    if (step != client->step || client->is_done) {
        return;
    }
    if (sim_caller_open_count(&client->caller) > 0 || sim_client_writers_wait(sim) ||
        !sim_caller_connect(&client->caller, true)) {
        leave(client);
        return;
    }
    if (!is_connected) {
        sim_caller_send(&client->caller, SELECT, "SELECT %d", SIM_FEEDS_DATABASE);
    } else {
        (client->is_writer ? send_write : send_read)(client);
    }
    sim->counts.commands++;
    step_in(client, PATIENCE_US);
}

void sim_feeds_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, leave};
    if (sim->knobs.feed_readers == 0) {
        return;
    }
    struct sim_feeds *feeds = sim->feeds = sim_keep(sim, sizeof *feeds);
    feeds->random.state = sim->seed * UINT64_C(0xC2B2AE3D27D4EB4F) + 29;
    feeds->clients_count = WRITERS + (uint32_t)sim->knobs.feed_readers;
    feeds->clients = sim_keep(sim, feeds->clients_count * sizeof *feeds->clients);
    for (uint32_t i = 0; i < feeds->clients_count; i++) {
        struct client *client = &feeds->clients[i];
        *client = (struct client){.feed = i % FEEDS, .is_writer = i < WRITERS, .task = BEGIN};
        client->caller = (struct sim_caller){
            .sim = sim, .random = &feeds->random, .functions = &functions, .owner = client};
        step_in(client, below(client, AGAIN_US));
    }
}

bool sim_feeds_are_done(struct sim *sim)
{
    for (uint32_t i = 0; sim->feeds != NULL && i < sim->feeds->clients_count; i++) {
        if (!sim->feeds->clients[i].is_done) {
            return false;
        }
    }
    return true;
}
