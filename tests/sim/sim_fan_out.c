/* sim_fan_out.c: see sim_fan_out.h. */
#include "sim_fan_out.h"

#include "sim_routine.h"

#include <stdio.h>

enum { GROUPS = 40, FEEDS = 64, SUBSCRIBERS = 40, WRITER_PAUSE_US = 300000, READER_PAUSE_US = 1000 };
enum request { GROUP_READ = 1, WRITE, OTHER };

struct fan_client {
    struct sim_routine routine;
    struct sim_random random;
    uint32_t number, steps_count;
};

struct sim_fan_out {
    uint8_t *value;
    uint64_t deliveries_count;
};

static void write_one(void *owner)
{
    struct fan_client *client = owner;
    struct sim_caller *caller = &client->routine.caller;
    const struct sim *sim = caller->sim;
    for (int i = 0; i < FEEDS && client->routine.is_new; i++) {
        sim_caller_send(caller, OTHER, "FEED CREATE fan-feed%d PREFIX fed VALUES MAXLEN 1", i);
    }
    const struct argument value = {sim->fan_out->value, sim->knobs.fan_out_kib << 10};
    const struct argument part = {value.bytes, value.size >> sim_routine_draw(&client->routine, 6)};
    const char *const *text = (const char *const[][6]){
        {"XADD", "fan", "MAXLEN", "1", "*", "f"},
        {"SET", "fed"},
        {"EVAL", "redis.call('PUBLISH', 'fan', ARGV[1])", "0"}}[client->steps_count++ % 3];
    struct argument words[7];
    size_t count = 0;
    for (; count < 6 && text[count] != NULL; count++) {
        words[count] = argument_of_text(text[count]);
    }
    words[count] = count == 2 && client->steps_count > 2 ? part : value;
    sim_caller_send_words(caller, WRITE, words, count + 1);
}

static void read_group(void *owner)
{
    struct fan_client *client = owner;
    struct sim_caller *caller = &client->routine.caller;
    if (client->routine.is_new) {
        sim_caller_send(caller, OTHER, "XGROUP CREATE fan g%u $ MKSTREAM", client->number);
    }
    sim_caller_send(caller, GROUP_READ, "XREADGROUP GROUP g%u c COUNT 1 BLOCK 1500 NOACK STREAMS fan >",
                    client->number);
}

static void subscribe(void *owner)
{
    struct fan_client *client = owner;
    if (client->routine.is_new) {
        sim_caller_send(&client->routine.caller, OTHER, "SUBSCRIBE fan");
    }
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    const struct fan_client *client = owner;
    client->routine.caller.sim->fan_out->deliveries_count += request == GROUP_READ && answer->count > 0;
}

void sim_fan_out_start(struct sim *sim)
{
    static const struct sim_routine_functions of_writer = {write_one, on_answer, NULL},
                                              of_group = {read_group, on_answer, NULL},
                                              of_subscriber = {subscribe, on_answer, NULL};
    if (sim->knobs.fan_out_kib == 0) {
        return;
    }
    sim->fan_out = sim_keep(sim, sizeof *sim->fan_out);
    sim->fan_out->value = sim_keep(sim, sim->knobs.fan_out_kib << 10);
    for (uint32_t i = 0; i <= GROUPS + SUBSCRIBERS; i++) {
        struct fan_client *client = sim_keep(sim, sizeof *client);
        client->number = i;
        client->random = sim_random_for(sim, 2000 + i);
        client->routine = (struct sim_routine){
            i == 0        ? &of_writer
            : i <= GROUPS ? &of_group
                          : &of_subscriber,
            client, i == 0 ? WRITER_PAUSE_US : READER_PAUSE_US,
            .caller = {.sim = sim, .random = &client->random, .wishes.database = SIM_FEEDS_DATABASE}};
        sim_routine_start(&client->routine);
    }
}

void sim_fan_out_end(struct sim *sim)
{
    if (sim->fan_out != NULL && sim->fan_out->deliveries_count < GROUPS) {
        sim_fail(sim, SIM_LIVENESS, "the groups have got only %u entries",
                 (unsigned)sim->fan_out->deliveries_count);
    }
}
