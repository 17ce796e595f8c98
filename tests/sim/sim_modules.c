/* sim_modules.c: see sim_modules.h. */
#include "sim_modules.h"

#include "sim_client.h"
#include "sim_routine.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { PAUSE_US = 60000, WRITES_MAX = 200 };
enum request {
    APPEND = 1,
    RAISE,
    ADD,
    ALL_THREE,
    SWITCH_ON,
    CREATE,
    READ_ARRAY,
    READ_COUNTER,
    READ_CARD,
    READ_ITEM
};

struct client {
    struct sim_routine routine;
    struct sim_random random;
    unsigned number; /* it names the keys */
    bool is_on, has_document;
    unsigned writes_count, asked_item;
    bool is_acknowledged[ALL_THREE][WRITES_MAX + 1];
};

/* One kind of filter grows soon, and the other begins with missing pieces. */
static unsigned capacity_of(const struct client *client)
{
    return client->number % 2 == 0 ? 3 : 400;
}

static void send_three(struct client *client, bool are_queued)
{
    struct sim_caller *caller = &client->routine.caller;
    const unsigned own = client->number, write = client->writes_count;
    sim_caller_send(caller, are_queued ? SIM_CALLER_IGNORED : APPEND, "JSON.ARRAPPEND document%u $.all %u",
                    own, write);
    sim_caller_send(caller, are_queued ? SIM_CALLER_IGNORED : RAISE, "JSON.NUMINCRBY document%u $.count 1",
                    own);
    sim_caller_send(caller, are_queued ? SIM_CALLER_IGNORED : ADD,
                    "BF.INSERT filter%u CAPACITY %u ERROR 1e-9 ITEMS %u", own, capacity_of(client), write);
}

static void send_write(struct client *client)
{
    enum { PIPELINE, TRANSACTION, ONCE, SCRIPT, WAYS_COUNT };
    struct sim_caller *caller = &client->routine.caller;
    const uint64_t way = sim_routine_draw(&client->routine, WAYS_COUNT);
    const unsigned own = client->number, write = ++client->writes_count;
    if (way == PIPELINE) {
        send_three(client, false);
        return;
    }
    if (way == SCRIPT) {
        sim_caller_send(caller, ALL_THREE,
                        "EVAL \"redis.call('json.arrappend', KEYS[1], '$.all', ARGV[1]) "
                        "redis.call('json.numincrby', KEYS[1], '$.count', 1) "
                        "redis.call('bf.insert', KEYS[2], 'capacity', %u, 'error', '1e-9', 'items', "
                        "ARGV[1])\" 2 document%u filter%u %u",
                        capacity_of(client), own, own, write);
        return;
    }
    sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
    if (way == ONCE) {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "ONCE written%u:%u 1", own, write);
    }
    send_three(client, true);
    sim_caller_send(caller, ALL_THREE, "EXEC");
}

static void step(void *owner)
{
    struct client *client = owner;
    struct sim_caller *caller = &client->routine.caller;
    if (!client->is_on) {
        sim_caller_send(caller, SWITCH_ON, "CONFIG SET json yes bloom yes");
        return;
    }
    if (!client->has_document) {
        sim_caller_send(caller, CREATE,
                        "JSON.SET document%u $ '{\"count\":0,\"all\":[0],\"text\":\"%090d\"}' NX",
                        client->number, 0);
        return;
    }
    if (client->writes_count < WRITES_MAX) {
        send_write(client);
    }
    client->asked_item = 1 + (unsigned)sim_routine_draw(&client->routine, client->writes_count);
    sim_caller_send(caller, READ_ARRAY, "JSON.GET document%u .all", client->number);
    sim_caller_send(caller, READ_COUNTER, "JSON.GET document%u .count", client->number);
    sim_caller_send(caller, READ_CARD, "BF.CARD filter%u", client->number);
    sim_caller_send(caller, READ_ITEM, "BF.EXISTS filter%u %u", client->number, client->asked_item);
}

static void check_array(const struct client *client, const char *text)
{
    unsigned counts[WRITES_MAX + 1] = {0};
    for (const char *at = text; at != NULL; at = strchr(at + 1, ',')) {
        counts[strtoul(at + 1, NULL, 10) % (WRITES_MAX + 1)]++;
    }
    for (unsigned i = 0; i <= WRITES_MAX; i++) {
        if (counts[i] < client->is_acknowledged[APPEND][i] || counts[i] > (i <= client->writes_count)) {
            sim_routine_fail(&client->routine, "a document has write %u %u times", i, counts[i]);
        }
    }
}

static void check_counter(const struct client *client, const char *text)
{
    const unsigned long count = text == NULL ? 0 : strtoul(text, NULL, 10);
    unsigned least = 0;
    for (unsigned i = 1; i <= client->writes_count; i++) {
        least += client->is_acknowledged[RAISE][i];
    }
    if (count < least || count > client->writes_count) {
        sim_routine_fail(&client->routine, "a document counts %lu of %u to %u writes", count, least,
                         client->writes_count);
    }
    client->routine.caller.sim->counts.work[SIM_FEATURE_JSON] += least > 0;
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct client *client = owner;
    if (answer->type == ANSWER_ERROR) {
        if (sim_workload_told(answer) == SIM_TOLD_DONE && !sim_workload_is_error(answer, "EXECABORT ") &&
            (client->is_on || strstr(answer->text, "needs rules version") == NULL)) {
            sim_routine_fail(&client->routine, "a client of documents and filters is told %s", answer->text);
        }
        return;
    }
    client->is_on |= request == SWITCH_ON;
    client->has_document |= request == CREATE;
    for (uint32_t part = APPEND; part < ALL_THREE; part++) {
        client->is_acknowledged[part][client->writes_count] |= request == part || request == ALL_THREE;
    }
    if (request == READ_ARRAY) {
        check_array(client, answer->text);
    } else if (request == READ_COUNTER) {
        check_counter(client, answer->text);
    } else if (request == READ_CARD && answer->integer > client->writes_count) {
        sim_routine_fail(&client->routine, "a filter counts %" PRId64 " of %u items", answer->integer,
                         client->writes_count);
    } else if (request == READ_ITEM && client->is_acknowledged[ADD][client->asked_item]) {
        if (answer->integer != 1) {
            sim_routine_fail(&client->routine, "a filter has lost item %u", client->asked_item);
        }
        client->routine.caller.sim->counts.work[SIM_FEATURE_BLOOM]++;
    }
}

void sim_modules_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    for (unsigned i = 0; i < sim->knobs.module_clients; i++) {
        struct client *client = sim_keep(sim, sizeof *client);
        client->number = i;
        client->random = sim_random_for(sim, 1900 + i);
        client->routine = (struct sim_routine){
            &functions, client, PAUSE_US, sim_client_writers_wait,
            .caller = {.sim = sim, .random = &client->random, .wishes.database = SIM_OWN_DATABASE}};
        sim_routine_start(&client->routine);
    }
}
