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

/* In values that feeds copy. */
static void set_many(struct sim_caller *caller, const uint8_t *bytes, size_t size)
{
    enum { VALUE_BYTES = 16000, KEYS_MAX = 256 };
    char keys[KEYS_MAX][8];
    struct argument words[1 + 2 * KEYS_MAX] = {argument_of_text("MSET")};
    size_t count = 0;
    for (; count < KEYS_MAX && (count == 0 || count < size / VALUE_BYTES); count++) {
        (void)snprintf(keys[count], sizeof keys[count], "fed%zu", count);
        words[1 + 2 * count] = argument_of_text(keys[count]);
        words[2 + 2 * count] = (struct argument){bytes, size < VALUE_BYTES ? size : VALUE_BYTES};
    }
    sim_caller_send_words(caller, WRITE, words, 1 + 2 * count);
}

static void write_one(void *owner)
{
    struct fan_client *client = owner;
    struct sim_caller *caller = &client->routine.caller;
    const struct sim *sim = caller->sim;
    for (int i = 0; i < FEEDS && client->routine.is_new; i++) {
        sim_caller_send(caller, OTHER, "FEED CREATE fan-feed%d PREFIX fed VALUES MAXLEN 1", i);
    }
    const struct argument value = {sim->fan_out->value, sim->knobs.fan_out_kib << 10};
    const uint32_t step = client->steps_count++;
    if (step % 3 == 0) {
        const struct argument words[] = {argument_of_text("XADD"),
                                         argument_of_text("fan"),
                                         argument_of_text("MAXLEN"),
                                         argument_of_text("1"),
                                         argument_of_text("*"),
                                         argument_of_text("f"),
                                         value};
        sim_caller_send_words(caller, WRITE, words, sizeof words / sizeof *words);
    } else if (step % 3 == 1) {
        set_many(caller, value.bytes, value.size >> (step / 3 % 2 == 0 ? 0 : 4));
    } else {
        const struct argument words[] = {argument_of_text("EVAL"),
                                         argument_of_text("redis.call('PUBLISH', 'fan', ARGV[1])"),
                                         argument_of_text("0"), value};
        sim_caller_send_words(caller, WRITE, words, sizeof words / sizeof *words);
    }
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
