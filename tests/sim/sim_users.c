/* sim_users.c: see sim_users.h. */
#include "sim_users.h"

#include "sim_client.h"
#include "sim_connection.h"
#include "sim_entries.h"

#include "command.h"
#include "command_codec.h"
#include "user_change.h"

#include "transaction_walk.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    GUESTS = 3, /* of each user */
    ASKED_MAX = 8,
    PATIENCE_US = 3000000,
    AGAIN_US = 50000,
    LIFE_US = 400000,
};

enum asked { ASKED_LOGIN, ASKED_WRITE, ASKED_SCRIPT, ASKED_READ };

struct guest {
    struct person *person;
    struct sim_connection *connection; /* NULL: none */
    enum asked asked[ASKED_MAX];       /* commands that wait for answers */
    uint64_t sent_us;                  /* all of them at once */
    uint32_t asked_count, answered_count;
    uint64_t step;
};

/* What the administrator does for a user, one after the other. After making him and at the end he lets
   some time pass. */
enum stage { STAGE_MAKE, STAGE_REMOVE, STAGE_MARK };

/* A place for one user after the other: u<number>x<life>. */
struct person {
    struct sim *sim;
    uint32_t number, life;
    enum stage stage;
    struct sim_connection *connection; /* of the administrator */
    uint64_t step;
    uint64_t removed_us; /* when that was acknowledged; 0: it was not */
    struct guest guests[GUESTS];
};

struct sim_users {
    struct sim_random random;
    struct person *persons;
    uint32_t count;
};

/* The name of a user, or of a key of his. */
struct name {
    char text[40];
};

static void on_guest_step(void *target, uint64_t step);
static void on_order_step(void *target, uint64_t step);

static uint64_t around(struct sim *sim, uint64_t mean_us)
{
    return sim_random_between(&sim->users->random, 1 + mean_us / 4, 1 + mean_us * 2);
}

static struct name name_of(const struct person *person, const char *key)
{
    struct name name;
    snprintf(name.text, sizeof name.text, "u%" PRIu32 "x%" PRIu32 "%s", person->number, person->life, key);
    return name;
}

/* At any node that runs, as a plain client. NULL: there is none. */
static struct sim_connection *connect_somewhere(struct sim *sim, void *owner, void (*on_bytes)(void *owner),
                                                void (*on_end)(void *owner))
{
    struct sim_node *node = sim->nodes[sim_random_below(&sim->users->random, sim->nodes_count)];
    if (node->state == SIM_NODE_DOWN) {
        return NULL;
    }
    struct sim_connection *connection = sim_connection_open(sim, NULL, node, false);
    connection->is_plain = true;
    connection->owner = owner;
    connection->on_bytes = on_bytes;
    connection->on_end = on_end;
    return connection;
}

static void hang_up(struct sim_connection **connection)
{
    if (*connection != NULL) {
        sim_connection_close(*connection);
        *connection = NULL;
    }
}

/* ---- guests -------------------------------------------------------------------------------------- */

static void step_in(struct guest *guest, uint64_t in_us)
{
    sim_after(guest->person->sim, in_us, on_guest_step, guest, ++guest->step);
}

static void leave(struct guest *guest)
{
    hang_up(&guest->connection);
    guest->asked_count = guest->answered_count = 0;
    step_in(guest, around(guest->person->sim, AGAIN_US));
}

static void on_guest_end(void *owner)
{
    struct guest *guest = owner;
    guest->connection = NULL;
    leave(guest);
}

static void check_answer(const struct guest *guest, enum asked asked, const struct answer *answer)
{
    const struct person *person = guest->person;
    if (answer->type == ANSWER_ERROR || asked == ASKED_LOGIN) {
        return; /* a node that is behind may let him in, but carries nothing out */
    }
    if (person->removed_us != 0 && guest->sent_us > person->removed_us) {
        sim_fail(person->sim, SIM_HISTORY,
                 "node %" PRIu64 " carried out what %s sent %" PRIu64 " us after he was removed",
                 guest->connection->node->id, name_of(person, "").text, guest->sent_us - person->removed_us);
    }
    if (asked == ASKED_READ && answer_has_text(answer)) {
        sim_fail(person->sim, SIM_HISTORY,
                 "%s read at node %" PRIu64 " what was written after he was removed",
                 name_of(person, "").text, guest->connection->node->id);
    }
}

static void on_guest_bytes(void *owner)
{
    struct guest *guest = owner;
    struct sim *sim = guest->person->sim;
    struct answer answer = {0};
    while (guest->connection != NULL &&
           answer_reader_next(&guest->connection->reader, &answer) == ANSWER_READER_ANSWER) {
        if (guest->answered_count == guest->asked_count) {
            sim_fail(sim, SIM_HISTORY, "a user got an answer that he did not ask for");
        }
        const enum asked asked = guest->asked[guest->answered_count++];
        const bool is_out = asked == ASKED_LOGIN && answer.type == ANSWER_ERROR;
        check_answer(guest, asked, &answer);
        answer_deinit(&answer);
        if (is_out) { /* and would go on as the default user */
            leave(guest);
        } else if (guest->answered_count == guest->asked_count) {
            guest->asked_count = guest->answered_count = 0;
            step_in(guest, asked == ASKED_LOGIN ? 0 : around(sim, sim->knobs.think_ms * 100));
        }
    }
}

static void ask(struct guest *guest, struct byte_buffer *out, enum asked asked)
{
    char line[120];
    int size = 0;
    switch (asked) {
    case ASKED_LOGIN:
        size = snprintf(line, sizeof line, "AUTH %s pw\r\n", name_of(guest->person, "").text);
        break;
    case ASKED_WRITE:
        size = snprintf(line, sizeof line, "INCR %s\r\n", name_of(guest->person, ":n").text);
        break;
    case ASKED_SCRIPT:
        size = snprintf(line, sizeof line, "EVAL \"return redis.call('INCR', KEYS[1])\" 1 %s\r\n",
                        name_of(guest->person, ":n").text);
        break;
    case ASKED_READ:
        size = snprintf(line, sizeof line, "GET %s\r\n", name_of(guest->person, ":end").text);
        break;
    }
    byte_buffer_append(out, line, (size_t)size);
    guest->asked[guest->asked_count++] = asked;
}

static void on_guest_step(void *target, uint64_t step)
{
    struct guest *guest = target;
    struct sim *sim = guest->person->sim;
    struct byte_buffer out = {0};
    if (step != guest->step || !sim->clients_may_begin) {
        return;
    }
    if (guest->asked_count > 0) { /* it has waited for long enough */
        leave(guest);
        return;
    }
    if (sim_client_somebody_lags(sim)) {
        step_in(guest, around(sim, AGAIN_US));
        return;
    }
    if (guest->connection == NULL) {
        guest->connection = connect_somewhere(sim, guest, on_guest_bytes, on_guest_end);
        if (guest->connection == NULL) {
            step_in(guest, around(sim, AGAIN_US));
            return;
        }
        ask(guest, &out, ASKED_LOGIN);
    } else {
        for (uint64_t i = sim_random_between(&sim->users->random, 1, ASKED_MAX); i > 0; i--) {
            ask(guest, &out, (enum asked)sim_random_between(&sim->users->random, ASKED_WRITE, ASKED_READ));
        }
    }
    guest->sent_us = sim->now_us;
    sim_connection_send(guest->connection, byte_buffer_front(&out), byte_buffer_size(&out));
    byte_buffer_deinit(&out);
    step_in(guest, PATIENCE_US);
}

/* ---- the administrator --------------------------------------------------------------------------- */

static void order_in(struct person *person, uint64_t in_us)
{
    sim_after(person->sim, in_us, on_order_step, person, ++person->step);
}

static void on_order_end(void *owner)
{
    struct person *person = owner;
    person->connection = NULL;
    order_in(person, around(person->sim, AGAIN_US));
}

/* The next user. */
static void begin_life(struct person *person)
{
    person->life++;
    person->removed_us = 0;
    for (uint32_t i = 0; i < GUESTS; i++) {
        leave(&person->guests[i]);
    }
}

static void on_order_bytes(void *owner)
{
    struct person *person = owner;
    struct sim *sim = person->sim;
    struct answer answer = {0};
    if (person->connection == NULL ||
        answer_reader_next(&person->connection->reader, &answer) != ANSWER_READER_ANSWER) {
        return;
    }
    const bool is_done = answer.type != ANSWER_ERROR;
    sim_trace(sim, NULL, SIM_TRACE_COMMANDS, "user %s: stage %d %s", name_of(person, "").text,
              (int)person->stage, is_done ? "is done" : "failed");
    answer_deinit(&answer);
    hang_up(&person->connection);
    if (!is_done) {
        order_in(person, around(sim, AGAIN_US));
        return;
    }
    switch (person->stage) {
    case STAGE_MAKE:
        person->stage = STAGE_REMOVE;
        order_in(person, around(sim, LIFE_US));
        return;
    case STAGE_REMOVE:
        person->removed_us = sim->now_us;
        person->stage = STAGE_MARK;
        order_in(person, 0);
        return;
    case STAGE_MARK:
        person->stage = STAGE_MAKE;
        order_in(person, around(sim, LIFE_US)); /* in which his guests still try */
        return;
    }
}

static int write_order(const struct person *person, char *line, size_t capacity)
{
    const struct name name = name_of(person, "");
    switch (person->stage) {
    case STAGE_MAKE:
        return snprintf(line, capacity, "ACL SETUSER %s on >pw +@all ~%s:*\r\n", name.text, name.text);
    case STAGE_REMOVE:
        return snprintf(line, capacity, "ACL DELUSER %s\r\n", name.text);
    case STAGE_MARK:
        return snprintf(line, capacity, "SET %s:end 1\r\n", name.text);
    }
    return 0;
}

static void on_order_step(void *target, uint64_t step)
{
    struct person *person = target;
    struct sim *sim = person->sim;
    if (step != person->step || !sim->clients_may_begin) {
        return;
    }
    hang_up(&person->connection); /* it has waited for long enough */
    if (person->stage == STAGE_MAKE) {
        begin_life(person); /* also after a failure: the order may still be on its way */
    }
    person->connection = connect_somewhere(sim, person, on_order_bytes, on_order_end);
    if (person->connection == NULL) {
        order_in(person, around(sim, AGAIN_US));
        return;
    }
    char line[120];
    const int size = write_order(person, line, sizeof line);
    sim_connection_send(person->connection, (const uint8_t *)line, (size_t)size);
    order_in(person, PATIENCE_US);
}

/* ---- the log ------------------------------------------------------------------------------------- */

struct reading {
    struct sim *sim;
    uint32_t lives_max;
    bool *removed; /* [number * lives_max + life]: the log has removed him */
};

/* The flag of "u3x7", and of his keys. NULL: that is no name of a user here. */
static bool *removed_of(const struct reading *reading, const struct argument *name)
{
    uint32_t number, life;
    char text[40];
    const size_t bytes = name->size < sizeof text - 1 ? name->size : sizeof text - 1;
    memcpy(text, name->bytes, bytes);
    text[bytes] = '\0';
    if (sscanf(text, "u%" SCNu32 "x%" SCNu32, &number, &life) != 2 || number >= reading->sim->users->count ||
        life >= reading->lives_max) {
        return NULL;
    }
    return &reading->removed[number * reading->lives_max + life];
}

static void read_users(struct reading *reading, const struct argument *change)
{
    struct argument_list arguments = {0};
    for (size_t at = 0; at < change->size; arguments.count = 0) {
        uint16_t step;
        at += command_codec_read(change->bytes + at, change->size - at, &step, &arguments);
        bool *removed = step == USER_CHANGE_REMOVE ? removed_of(reading, &arguments.items[1]) : NULL;
        if (removed != NULL) {
            *removed = true;
        }
    }
    argument_list_deinit(&arguments);
}

static void read_command(void *context, uint64_t index, const struct command_call *call)
{
    struct reading *reading = context;
    const struct command *command = call->command;
    const struct argument *first = &call->arguments[1];
    if (command->opcode == COMMAND_OPCODE_ADD_USERS || command->opcode == COMMAND_OPCODE_REPLACE_USERS) {
        read_users(reading, first);
        return;
    }
    const bool *removed = strcmp(command->name, "incr") == 0 ? removed_of(reading, first) : NULL;
    if (removed != NULL && *removed) {
        sim_fail(reading->sim, SIM_CORRECTNESS,
                 "entry %" PRIu64 " writes to %.*s, whose user was removed before", index, (int)first->size,
                 (const char *)first->bytes);
    }
}

static void read_commands(void *context, uint64_t index, const struct command_call *call)
{
    FOR_EACH_COMMAND (walk, call) {
        read_command(context, index, &walk.call);
    }
}

void sim_users_check(struct sim *sim)
{
    struct reading reading = {.sim = sim, .lives_max = 1};
    for (uint32_t i = 0; i < sim->users->count; i++) {
        if (reading.lives_max <= sim->users->persons[i].life) {
            reading.lives_max = sim->users->persons[i].life + 1;
        }
    }
    reading.removed = sim_allocate((size_t)sim->users->count * reading.lives_max * sizeof(bool));
    if (sim->users->count > 0) {
        sim_entries_walk(sim, read_commands, &reading);
    }
    free(reading.removed);
}

/* ---- all of them --------------------------------------------------------------------------------- */

void sim_users_create(struct sim *sim)
{
    sim->users = sim_allocate(sizeof *sim->users);
    sim->users->random.state = sim->seed * UINT64_C(0x9E6C63D0676A9A99) + 7;
    sim->users->count = (uint32_t)sim->knobs.users;
    sim->users->persons = sim_allocate(sim->users->count * sizeof *sim->users->persons);
}

void sim_users_destroy(struct sim *sim)
{
    free(sim->users->persons);
    free(sim->users);
}

void sim_users_start(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->users->count; i++) {
        struct person *person = &sim->users->persons[i];
        person->sim = sim;
        person->number = i;
        for (uint32_t g = 0; g < GUESTS; g++) {
            person->guests[g].person = person;
        }
        order_in(person, around(sim, AGAIN_US));
    }
}
