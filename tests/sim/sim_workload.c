/* sim_workload.c: see sim_workload.h. */
#include "sim_workload.h"

#include "sim_check.h"
#include "sim_collections.h"
#include "sim_draft.h"
#include "sim_keys.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    TTL_MS_MAX = 4000,
    KEYS_OF_COMMAND_MAX = 3,
    GROUP_KEYS = 3,
    LARGE_ONE_IN = 20,
    MOVE_ONE_IN = 6,
    SWAP_ONE_IN = 30,
};

/* ---- what is drawn ------------------------------------------------------------------------------- */

static uint64_t below(struct sim_draft *draft, uint64_t limit)
{
    return sim_random_below(&draft->sim->random, limit);
}

#define WORDS(...)                                                                                           \
    (const char *const[])                                                                                    \
    {                                                                                                        \
        __VA_ARGS__, NULL                                                                                    \
    }

/* One of them, all alike. */
static const char *draw_word(struct sim_draft *draft, const char *const *words)
{
    uint64_t count = 0;
    while (words[count] != NULL) {
        count++;
    }
    return words[below(draft, count)];
}

static uint32_t draw_key(struct sim_draft *draft, char kind)
{
    char name[SIM_KEY_BYTES_MAX];
    (void)snprintf(name, sizeof name, "%c%" PRIu64, kind, below(draft, draft->sim->knobs.keys));
    return sim_keys_find(draft->sim, name);
}

/* ---- reads --------------------------------------------------------------------------------------- */

static void make_mget(struct sim_draft *draft, char kind)
{
    sim_draft_add(draft, "MGET");
    for (uint64_t n = 1 + below(draft, 3); n > 0; n--) {
        sim_draft_add_key(draft, draw_key(draft, kind));
    }
}

static void make_exists(struct sim_draft *draft, char kind)
{
    uint64_t keys = 1 + below(draft, KEYS_OF_COMMAND_MAX);
    sim_draft_add(draft, draw_word(draft, WORDS("EXISTS", "TOUCH")));
    for (uint64_t n = 0; n < keys; n++) {
        sim_draft_add_key(draft, draw_key(draft, kind));
    }
}

static void make_read(struct sim_draft *draft, char kind)
{
    draft->command->is_write = false;
    uint64_t choice = below(draft, 100);
    if (choice >= 60 && choice < 75) {
        make_mget(draft, kind);
        return;
    }
    if (choice >= 75 && choice < 83) {
        make_exists(draft, kind);
        return;
    }
    uint32_t key = draw_key(draft, kind);
    if (choice < 60) {
        sim_draft_add(draft, "GET");
    } else if (choice < 86) {
        sim_draft_add(draft, "TYPE");
    } else if (choice < 92) {
        sim_draft_add(draft, "STRLEN");
    } else {
        sim_draft_add(draft, draw_word(draft, WORDS("TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME")));
    }
    sim_draft_add_key(draft, key);
}

/* ---- writes -------------------------------------------------------------------------------------- */

static void make_count(struct sim_draft *draft, char kind)
{
    uint32_t key = draw_key(draft, kind);
    uint64_t choice = below(draft, 10);
    draft->command->grows = true;
    if (choice < 7) {
        sim_draft_add(draft, choice < 6 ? "INCR" : "DECR");
        sim_draft_add_key(draft, key);
    } else {
        sim_draft_add(draft, choice < 9 ? "INCRBY" : "DECRBY");
        sim_draft_add_key(draft, key);
        sim_draft_add_number(draft, 5);
    }
}

/* NX or XX, and GET, each in a part of the commands. */
static void add_set_options(struct sim_draft *draft)
{
    uint64_t condition = below(draft, 8);
    if (condition < 2) {
        sim_draft_add(draft, condition == 0 ? "NX" : "XX");
    }
    if (below(draft, 6) == 0) {
        sim_draft_add(draft, "GET");
    }
}

static void make_set(struct sim_draft *draft, char kind)
{
    uint32_t key = draw_key(draft, kind);
    sim_draft_draw_value(draft);
    sim_draft_add(draft, "SET");
    sim_draft_add_key(draft, key);
    sim_draft_add_bytes(draft, draft->value, draft->value_bytes);
    add_set_options(draft);
    if (below(draft, 8) == 0) {
        sim_draft_add(draft, "KEEPTTL");
    }
}

/* Each key once: of two writes of MSETNX to one key only the first asks whether it is there. */
static void make_mset(struct sim_draft *draft, char kind)
{
    bool only_new = below(draft, 3) == 0;
    uint32_t keys[KEYS_OF_COMMAND_MAX];
    uint64_t count = 1 + below(draft, KEYS_OF_COMMAND_MAX);
    sim_draft_add(draft, only_new ? "MSETNX" : "MSET");
    sim_draft_draw_value(draft);
    for (uint64_t n = 0; n < count; n++) {
        keys[n] = draw_key(draft, kind);
        for (uint64_t i = 0; i < n; i++) {
            count = keys[i] == keys[n] ? n : count;
        }
        if (n < count) {
            sim_draft_add_key(draft, keys[n]);
            sim_draft_add_bytes(draft, draft->value, draft->value_bytes);
        }
    }
}

static void make_del(struct sim_draft *draft, char kind)
{
    uint64_t keys = 1 + below(draft, KEYS_OF_COMMAND_MAX);
    sim_draft_add(draft, draw_word(draft, WORDS("DEL", "UNLINK")));
    for (uint64_t n = 0; n < keys; n++) {
        sim_draft_add_key(draft, draw_key(draft, kind));
    }
}

static void make_large_set(struct sim_draft *draft, char kind)
{
    uint32_t key = draw_key(draft, kind);
    size_t size = sim_draft_draw_large_value(draft);
    draft->sim->large_values--;
    sim_draft_add(draft, "SET");
    sim_draft_add_key(draft, key);
    sim_draft_add_bytes(draft, draft->large_value, size);
}

/* Any but the selected one. */
static void add_other_database(struct sim_draft *draft)
{
    const struct sim_command *command = draft->command;
    const uint64_t further = 1 + below(draft, command->databases - 1U);
    sim_draft_add_number(draft, (int64_t)((command->database + further) % command->databases));
}

static void make_move(struct sim_draft *draft, char kind)
{
    uint32_t key = draw_key(draft, kind);
    draft->command->grows = true;
    sim_draft_add(draft, "MOVE");
    sim_draft_add_key(draft, key);
    add_other_database(draft);
}

static void make_swap(struct sim_draft *draft)
{
    sim_draft_add(draft, "SWAPDB");
    sim_draft_add_number(draft, draft->command->database);
    add_other_database(draft);
}

static void make_write(struct sim_draft *draft, char kind)
{
    if (draft->command->databases > 1 && below(draft, MOVE_ONE_IN) == 0) {
        make_move(draft, kind);
        return;
    }
    if (draft->sim->large_values > 0 && below(draft, LARGE_ONE_IN) == 0) {
        make_large_set(draft, kind);
        return;
    }
    uint64_t choice = below(draft, 100);
    if (choice < 45) {
        make_set(draft, kind);
    } else if (choice < 55) {
        make_mset(draft, kind);
    } else if (choice < 65) {
        make_del(draft, kind);
    } else if (choice < 67) {
        make_count(draft, kind);
    } else {
        uint32_t key = draw_key(draft, kind);
        sim_draft_add(draft, choice < 84 ? "GETSET" : choice < 93 ? "SETNX" : "GETDEL");
        sim_draft_add_key(draft, key);
        if (choice < 93) {
            sim_draft_draw_value(draft);
            sim_draft_add_bytes(draft, draft->value, draft->value_bytes);
        }
    }
}

static void make_append(struct sim_draft *draft)
{
    if (below(draft, 8) == 0) {
        make_del(draft, 'a');
        return;
    }
    uint32_t key = draw_key(draft, 'a');
    sim_draft_add(draft, "APPEND");
    sim_draft_add_key(draft, key);
    sim_draft_draw_value(draft);
    sim_draft_add_bytes(draft, draft->value, draft->value_bytes);
}

/* ---- expiry -------------------------------------------------------------------------------------- */

/* How a command says when a key expires. */
struct time_form {
    const char *word; /* of SET and GETEX, and of EXPIRE: see make_expire() */
    bool is_absolute, in_seconds;
};

static const struct time_form time_forms[] = {
    {"PX", false, false}, {"EX", false, true}, {"PXAT", true, false}, {"EXAT", true, true}};
enum { PX, EX, PXAT, EXAT, TIME_FORMS_COUNT };

/* Where clocks are set back only durations are asked for: each absolute form stands behind its own. */
static const struct time_form *time_form(const struct sim_draft *draft, uint64_t choice)
{
    return &time_forms[sim_clocks_go_back(draft->sim) ? choice % PXAT : choice];
}

/* A time to live, as the command wants it. An absolute one in seconds may be over already. */
static void add_time(struct sim_draft *draft, const struct time_form *form)
{
    uint64_t base_ms = form->is_absolute ? sim_check_log_time_ms(draft->sim) : 0;
    uint64_t unit_ms = form->in_seconds ? 1000 : 1;
    uint64_t number = base_ms / unit_ms + 1 + below(draft, TTL_MS_MAX / unit_ms);
    sim_draft_add_number(draft, (int64_t)number);
}

static void make_set_that_expires(struct sim_draft *draft, uint32_t key)
{
    uint64_t choice = below(draft, 3 + TIME_FORMS_COUNT);
    sim_draft_draw_value(draft);
    if (choice < 3) {
        sim_draft_add(draft, choice == 0 ? "SETEX" : "PSETEX");
        sim_draft_add_key(draft, key);
        add_time(draft, &time_forms[choice == 0 ? EX : PX]);
        sim_draft_add_bytes(draft, draft->value, draft->value_bytes);
    } else {
        sim_draft_add(draft, "SET");
        sim_draft_add_key(draft, key);
        sim_draft_add_bytes(draft, draft->value, draft->value_bytes);
        add_set_options(draft);
        sim_draft_add(draft, time_form(draft, choice - 3)->word);
        add_time(draft, time_form(draft, choice - 3));
    }
}

static void add_expire_condition(struct sim_draft *draft)
{
    static const char *const conditions[] = {"NX", "XX", "GT", "LT"};
    uint64_t choice = below(draft, 10);
    if (choice < 4) {
        sim_draft_add(draft, conditions[choice]);
        if (choice >= 2 && below(draft, 4) == 0) {
            sim_draft_add(draft, "XX");
        }
    }
}

static void make_expire(struct sim_draft *draft, uint32_t key)
{
    static const char *const names[TIME_FORMS_COUNT] = {"PEXPIRE", "EXPIRE", "PEXPIREAT", "EXPIREAT"};
    const struct time_form *form = time_form(draft, below(draft, TIME_FORMS_COUNT));
    sim_draft_add(draft, names[form - time_forms]);
    sim_draft_add_key(draft, key);
    if (below(draft, 8) == 0) {
        sim_draft_add_number(draft, -(int64_t)below(draft, 3));
    } else {
        add_time(draft, form);
    }
    add_expire_condition(draft);
}

static void make_getex(struct sim_draft *draft, uint32_t key)
{
    uint64_t choice = below(draft, TIME_FORMS_COUNT + 3);
    sim_draft_add(draft, "GETEX");
    sim_draft_add_key(draft, key);
    if (choice < TIME_FORMS_COUNT) {
        sim_draft_add(draft, time_form(draft, choice)->word);
        add_time(draft, time_form(draft, choice));
    } else if (choice == TIME_FORMS_COUNT) {
        sim_draft_add(draft, "PERSIST");
    } /* else it only reads */
}

static void make_write_of_expiring(struct sim_draft *draft)
{
    uint32_t key = draw_key(draft, 'e');
    uint64_t choice = below(draft, 100);
    if (choice < 40) {
        make_set_that_expires(draft, key);
    } else if (choice < 60) {
        make_expire(draft, key);
    } else if (choice < 68) {
        sim_draft_add(draft, "PERSIST");
        sim_draft_add_key(draft, key);
    } else if (choice < 80) {
        make_getex(draft, key);
    } else {
        make_write(draft, 'e');
    }
}

/* The clients of SIM_OWN_DATABASE know in advance what it holds. */
static bool may_flush_all(const struct sim_knobs *knobs)
{
    return knobs->gateway_clients == 0 && knobs->importers == 0 && knobs->large_clients == 0 &&
           knobs->cache_fillers == 0 && knobs->silent_clients == 0 && knobs->impatient_clients == 0 &&
           knobs->module_clients == 0;
}

static void make_flush(struct sim_draft *draft)
{
    uint64_t mode = below(draft, 4);
    sim_draft_add(draft, may_flush_all(&draft->sim->knobs) ? draw_word(draft, WORDS("FLUSHALL", "FLUSHDB"))
                                                           : "FLUSHDB");
    if (mode < 2) {
        sim_draft_add(draft, mode == 0 ? "ASYNC" : "SYNC");
    }
    sim_keys_note_asked(draft->sim, sim_keys_count(draft->sim));
}

/* ---- keys that are only written together ---------------------------------------------------------- */

static uint32_t group_key(struct sim *sim, uint64_t number)
{
    char name[SIM_KEY_BYTES_MAX];
    (void)snprintf(name, sizeof name, "m%" PRIu64, number % GROUP_KEYS);
    return sim_keys_find(sim, name);
}

/* The keys of the group, beginning with any; with_values: each with the one value in the draft. */
static void add_group(struct sim_draft *draft, bool with_values)
{
    uint64_t first = below(draft, GROUP_KEYS);
    for (uint64_t n = 0; n < GROUP_KEYS; n++) {
        sim_draft_add_key(draft, group_key(draft->sim, first + n));
        if (with_values) {
            sim_draft_add_bytes(draft, draft->value, draft->value_bytes);
        }
    }
}

static void make_del_of_group(struct sim_draft *draft)
{
    sim_draft_add(draft, draw_word(draft, WORDS("DEL", "UNLINK")));
    add_group(draft, false);
}

static void make_group(struct sim_draft *draft, bool reads)
{
    uint64_t choice = below(draft, 100);
    if (reads) {
        draft->command->is_write = false;
        sim_draft_add(draft, choice >= 85 ? "EXISTS" : "MGET");
        add_group(draft, false);
    } else if (choice < 90) {
        sim_draft_draw_value(draft);
        sim_draft_add(draft, choice >= 70 ? "MSETNX" : "MSET");
        add_group(draft, true);
    } else {
        make_del_of_group(draft);
    }
}

/* ---- commands ------------------------------------------------------------------------------------ */

void sim_workload_create(struct sim *sim)
{
    for (const char *kind = "ecka"; *kind != '\0'; kind++) {
        for (uint64_t number = 0; number < sim->knobs.keys; number++) {
            char name[SIM_KEY_BYTES_MAX];
            (void)snprintf(name, sizeof name, "%c%" PRIu64, *kind, number);
            (void)sim_keys_find(sim, name);
        }
    }
    for (uint64_t number = 0; number < GROUP_KEYS && sim->knobs.groups_percent > 0; number++) {
        (void)group_key(sim, number);
    }
    sim_collections_create(sim);
}

void sim_workload_make(struct sim *sim, uint64_t client, uint64_t connection, bool reads_only,
                       struct sim_command *command, struct byte_buffer *out)
{
    struct sim_draft draft;
    sim_draft_begin(&draft, sim, client, connection, command, out);
    const struct sim_knobs *knobs = &sim->knobs;
    if (sim_ledger_is_open(sim) && below(&draft, 100) < knobs->transactions_percent) {
        sim_ledger_make(&draft, reads_only || below(&draft, 100) < knobs->reads_percent, reads_only);
        sim_draft_send(&draft);
        return;
    }
    bool of_group = knobs->groups_percent > 0 && below(&draft, 100) < knobs->groups_percent;
    char kind = below(&draft, 100) < knobs->counters_percent   ? 'c'
                : below(&draft, 100) < knobs->expiries_percent ? 'e'
                : below(&draft, 6) == 0                        ? 'a'
                                                               : 'k';
    bool reads = reads_only || below(&draft, 100) < knobs->reads_percent;
    if (!reads && sim_random_chance(&sim->random, knobs->flushes_per_mille)) {
        make_flush(&draft);
    } else if (!reads && command->databases > 1 && !sim_ledger_is_used(sim) &&
               below(&draft, SWAP_ONE_IN) == 0) {
        make_swap(&draft);
    } else if (knobs->collections_percent > 0 && below(&draft, 100) < knobs->collections_percent) {
        sim_collections_make(&draft, reads, reads_only);
    } else if (of_group) {
        make_group(&draft, reads);
    } else if (kind == 'c' && reads) {
        command->is_write = false;
        sim_draft_add(&draft, "GET");
        sim_draft_add_key(&draft, draw_key(&draft, kind));
    } else if (reads) {
        make_read(&draft, kind);
    } else if (kind == 'c') {
        make_count(&draft, kind);
    } else if (kind == 'e') {
        make_write_of_expiring(&draft);
    } else if (kind == 'a') {
        make_append(&draft);
    } else {
        make_write(&draft, kind);
    }
    sim_draft_send(&draft);
}

void sim_workload_make_increment(struct sim *sim, uint64_t client, uint64_t connection, uint32_t key,
                                 struct sim_command *command, struct byte_buffer *out)
{
    struct sim_draft draft;
    sim_draft_begin(&draft, sim, client, connection, command, out);
    sim_draft_add(&draft, "INCR");
    sim_draft_add_key(&draft, key);
    command->grows = true;
    sim_draft_send(&draft);
}

void sim_workload_make_del(struct sim *sim, uint64_t client, uint64_t connection, uint32_t key,
                           struct sim_command *command, struct byte_buffer *out)
{
    struct sim_draft draft;
    sim_draft_begin(&draft, sim, client, connection, command, out);
    if (sim_keys_name(sim, key)[0] == 'm') {
        make_del_of_group(&draft);
    } else {
        sim_draft_add(&draft, "DEL");
        sim_draft_add_key(&draft, key);
    }
    sim_draft_send(&draft);
}

static uint32_t last_reads_of_database(const struct sim *sim)
{
    return sim_keys_count(sim) + (sim_ledger_is_used(sim) ? 1 : 0);
}

uint32_t sim_workload_last_reads_count(const struct sim *sim)
{
    return last_reads_of_database(sim) * (uint32_t)sim->knobs.databases +
           (sim->knobs.plain_percent > 0 ? 1 : 0);
}

uint8_t sim_workload_last_read_database(const struct sim *sim, uint32_t number)
{
    return (uint8_t)(number / last_reads_of_database(sim) % sim->knobs.databases);
}

/* Of keys that expire as many as possible: they are the first ones, and will soon be removed. */
static void make_last_read_of_key(struct sim_draft *draft, uint32_t key)
{
    const uint32_t expiring = (uint32_t)draft->sim->knobs.keys;
    if (sim_collections_make_last(draft, key)) {
        return;
    }
    if (key >= expiring) {
        sim_draft_add(draft, "GET");
        sim_draft_add_key(draft, key);
        return;
    }
    sim_draft_add(draft, "MGET");
    for (uint32_t i = 0; i < KEYS_OF_COMMAND_MAX && key + i < expiring; i++) {
        sim_draft_add_key(draft, key + i);
    }
}

void sim_workload_make_last_read(struct sim *sim, uint64_t client, uint64_t connection, uint32_t number,
                                 struct sim_command *command, struct byte_buffer *out)
{
    struct sim_draft draft;
    if (sim->knobs.plain_percent > 0 && number + 1 == sim_workload_last_reads_count(sim)) {
        sim_workload_make_del(sim, client, connection, sim_keys_find(sim, "k0"), command, out);
        return;
    }
    sim_draft_begin(&draft, sim, client, connection, command, out);
    command->is_write = false;
    number %= last_reads_of_database(sim);
    if (number == sim_keys_count(sim)) {
        sim_ledger_make_last(&draft);
    } else {
        make_last_read_of_key(&draft, number);
    }
    sim_draft_send(&draft);
}
