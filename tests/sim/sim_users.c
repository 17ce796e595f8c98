/* sim_users.c: see sim_users.h. */
#include "sim_users.h"

#include "sim_check.h"
#include "sim_client.h"
#include "sim_entries.h"
#include "sim_faults.h"
#include "sim_routine.h"
#include "sim_sites.h"
#include "sim_workload.h"

#include "command.h"
#include "command_codec.h"
#include "user_change.h"

#include "transaction_walk.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ASKED_MAX = 8, ORDER_US = 100000, JOB_US = 20000, LOCKED_FEEDS = 15 };

enum role { ASKS, ASKS_TOO, READS, WORKS, SUBSCRIBES, GUESTS };
enum asked { LOGIN = 1, WRITE, READ, POP };

/* What the administrator does for a user, one after the other. He leaves out STRIP for half of them, and then
 * REMOVE comes before MARK. A third get LOCK, and are fed on for a while. */
enum stage { MAKE = 1, FEED, LOCK, STRIP, MARK, REMOVE, CLEAN };

struct guest {
    struct sim_routine routine;
    struct person *person;
    enum role role;
    uint64_t sent_us; /* all that is open, at once */
    uint64_t opened_us;
    bool listens;
};

/* A place for one user after the other: u<number>x<life>. */
struct person {
    struct sim_routine administrator;
    uint32_t number, life;
    enum stage stage;
    bool is_stripped, is_locked, was_served;
    uint64_t locked_us;             /* when the loss of his login was acknowledged; 0: it was not */
    uint64_t ended_us, ended_index; /* when the loss of his rights was acknowledged; 0: it was not */
    const struct sim_connection *ended_by;
    struct guest guests[GUESTS];
};

struct sim_users {
    struct sim_random random;
    struct person *persons;
    uint32_t count;
};

/* The name of a user, which is also that of his channel. His keys are NAME:n, NAME:end and qNAME. */
struct name {
    char text[24];
};

static struct name name_of(const struct person *person)
{
    struct name name;
    (void)snprintf(name.text, sizeof name.text, "u%" PRIu32 "x%" PRIu32, person->number, person->life);
    return name;
}

/* ---- guests -------------------------------------------------------------------------------------- */

static bool has_mark(const struct answer *answer)
{
    bool has = answer->type == ANSWER_STRING && answer_is(answer, "late");
    for (size_t i = 0; i < answer->count; i++) {
        has |= has_mark(&answer->elements[i]);
    }
    return has;
}

static void on_guest_answer(void *owner, uint32_t asked, const struct answer *answer)
{
    struct guest *guest = owner;
    struct person *person = guest->person;
    if (answer->type == ANSWER_ERROR && (asked == LOGIN || guest->role >= WORKS)) {
        sim_routine_leave(&guest->routine); /* or it would go on as the default user */
        return;
    }
    if (has_mark(answer)) {
        sim_routine_fail(&guest->routine, "a user gets what was %s after he had lost his rights",
                         asked == READ  ? "written"
                         : asked == POP ? "pushed"
                                        : "published");
    }
    const struct sim_connection *connection = guest->routine.caller.connection;
    if (answer->type == ANSWER_ERROR || asked == LOGIN ||
        (asked == READ && connection->gateway == NULL &&
         sim_sites_was_cut_off(connection->node, guest->sent_us))) {
        return; /* a node that is behind may let him in, but carries nothing out */
    }
    if (person->locked_us != 0 && guest->opened_us > person->locked_us) {
        sim_routine_fail(&guest->routine, "%s is served, and came %" PRIu64 " us after he had lost his login",
                         name_of(person).text, guest->opened_us - person->locked_us);
    }
    if (asked != SIM_CALLER_UNASKED && person->ended_us != 0 && guest->sent_us > person->ended_us) {
        sim_routine_fail(&guest->routine,
                         "what %s sent %" PRIu64 " us after he had lost his rights is carried out",
                         name_of(person).text, guest->sent_us - person->ended_us);
    }
    person->was_served |= asked != SIM_CALLER_UNASKED;
}

static void ask(struct guest *guest, const char *name)
{
    struct sim_caller *caller = &guest->routine.caller;
    for (uint64_t left = 1 + sim_routine_draw(&guest->routine, ASKED_MAX); left > 0; left--) {
        const uint64_t form = guest->role == READS ? 2 : sim_routine_draw(&guest->routine, 3);
        if (form == 0) {
            sim_caller_send(caller, WRITE, "INCR %s:n", name);
        } else if (form == 1) {
            sim_caller_send(caller, WRITE, "EVAL \"return redis.call('INCR', KEYS[1])\" 1 %s:n", name);
        } else {
            sim_caller_send(caller, READ, "GET %s:end", name);
        }
    }
}

static void guest_step(void *owner)
{
    struct guest *guest = owner;
    struct sim_caller *caller = &guest->routine.caller;
    const struct name name = name_of(guest->person);
    guest->sent_us = caller->sim->now_us;
    if (guest->routine.is_new) {
        guest->listens = false;
        guest->opened_us = guest->sent_us;
        if (guest->role == READS && caller->connection->gateway == NULL &&
            sim_routine_draw(&guest->routine, 2) == 0) {
            caller->connection->is_plain = false;
            sim_caller_send(caller, SIM_CALLER_IGNORED, "READONLY");
        }
        sim_caller_send(caller, LOGIN, "AUTH %s pw", name.text);
    } else if (guest->role == WORKS) {
        sim_caller_send(caller, POP, "BLPOP q%s 0", name.text);
    } else if (guest->role != SUBSCRIBES) {
        ask(guest, name.text);
    } else if (!guest->listens) {
        guest->listens = true;
        sim_caller_send(caller, SIM_CALLER_UNASKED, "%sSUBSCRIBE %s",
                        sim_routine_draw(&guest->routine, 2) == 0 ? "P" : "", name.text);
    }
}

/* ---- the administrator --------------------------------------------------------------------------- */

/* Also after a failure: the order may still be on its way. */
static void begin_life(struct person *person)
{
    person->life++;
    person->ended_us = person->locked_us = 0;
    person->is_locked = sim_routine_draw(&person->administrator, 3) == 0;
    person->was_served = false;
    person->is_stripped = sim_routine_draw(&person->administrator, 2) == 0;
    for (uint32_t i = 0; i < GUESTS; i++) {
        sim_routine_leave(&person->guests[i].routine);
    }
}

static bool knows_of_end(const struct person *person, const struct sim_connection *connection)
{
    return connection == person->ended_by ||
           (connection->gateway == NULL && sim_node_raft(connection->node) != NULL &&
            map_get_meta(replica_map(connection->node->replica))->applied_index >= person->ended_index);
}

static void send_marks(struct person *person, const char *name, const char *mark)
{
    struct sim_caller *caller = &person->administrator.caller;
    if (person->stage == FEED || knows_of_end(person, caller->connection)) {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "PUBLISH %s %s", name, mark);
    }
    if (person->stage == MARK) {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "RPUSH q%s %s", name, mark);
        sim_caller_send(caller, MARK, "SET %s:end %s", name, mark);
    } else {
        sim_caller_send(caller, FEED, "RPUSH q%s %s", name, mark);
    }
}

/* By chance, a stale reader would hardly ever be cut off just before it loses its rights. */
static void maybe_cut_reader_off(const struct person *person)
{
    const struct sim_connection *own = person->administrator.caller.connection;
    const struct sim_connection *reader = person->guests[READS].routine.caller.connection;
    if (own->sim->sites != NULL && own->sim->faults_may_begin &&
        person->stage == (person->is_stripped ? STRIP : REMOVE) && reader != NULL &&
        reader->gateway == NULL && reader->node != own->node &&
        sim_routine_draw(&person->administrator, 2) == 0) {
        sim_faults_isolate(reader->node);
    }
}

static void order(void *owner)
{
    struct person *person = owner;
    struct sim_caller *caller = &person->administrator.caller;
    if (person->stage == MAKE) {
        begin_life(person);
    }
    maybe_cut_reader_off(person);
    const struct name name = name_of(person);
    switch (person->stage) {
    case MAKE:
        sim_caller_send(caller, MAKE, "ACL SETUSER %s on >pw +@all ~%s:* ~q%s &%s", name.text, name.text,
                        name.text, name.text);
        break;
    case FEED:
    case MARK:
        send_marks(person, name.text, person->stage == MARK ? "late" : "early");
        break;
    case LOCK:
        sim_caller_send(caller, LOCK, "ACL SETUSER %s %s", name.text,
                        person->life % 2 == 0 ? "off" : "resetpass >other");
        break;
    case STRIP:
        sim_caller_send(caller, STRIP, "ACL SETUSER %s resetkeys resetchannels", name.text);
        break;
    case REMOVE:
        sim_caller_send(caller, REMOVE, "ACL DELUSER %s", name.text);
        break;
    case CLEAN:
        if (sim_workload_has_small_map(caller->sim)) { /* the marks would fill it for good */
            sim_caller_send(caller, SIM_CALLER_IGNORED, "DEL %s:end q%s", name.text, name.text);
        }
        sim_caller_send(caller, CLEAN, "DEL %s:n", name.text);
        break;
    }
}

static enum stage next_stage(const struct person *person)
{
    switch (person->stage) {
    case MAKE:
    case LOCK:
        return FEED;
    case FEED:
        if (sim_routine_draw(&person->administrator, person->locked_us != 0 ? LOCKED_FEEDS : 2) != 0) {
            return FEED;
        }
        return person->is_locked && person->locked_us == 0 ? LOCK : person->is_stripped ? STRIP : REMOVE;
    case STRIP:
        return MARK;
    case MARK:
        return person->is_stripped ? REMOVE : CLEAN;
    case REMOVE:
        return person->is_stripped ? CLEAN : MARK;
    case CLEAN:
        break;
    }
    return MAKE;
}

static void on_order_answer(void *owner, uint32_t stage, const struct answer *answer)
{
    struct person *person = owner;
    struct sim *sim = person->administrator.caller.sim;
    person->administrator.pause_us = ORDER_US;
    if (answer->type == ANSWER_ERROR) {
        sim_routine_leave(&person->administrator);
        return;
    }
    if (stage == LOCK) {
        person->locked_us = sim->now_us;
        for (uint32_t i = 0; i < GUESTS; i++) {
            if (i != ASKS) {
                sim_routine_leave(&person->guests[i].routine);
            }
        }
    }
    person->stage = next_stage(person);
    if (person->stage == MARK) {
        person->ended_us = sim->now_us;
        person->ended_index = sim_check_known_committed(sim);
        person->ended_by = person->administrator.caller.connection;
        person->administrator.pause_us = 0;
        sim->counts.work[SIM_FEATURE_USERS] += person->was_served;
    }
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

static void read_commands(void *context, const struct sim_logged *logged)
{
    FOR_EACH_COMMAND (walk, &logged->call) {
        read_command(context, logged->place.index, &walk.call);
    }
}

void sim_users_check(struct sim *sim)
{
    struct reading reading = {.sim = sim, .lives_max = 1};
    if (sim->users == NULL) {
        return;
    }
    for (uint32_t i = 0; i < sim->users->count; i++) {
        if (reading.lives_max <= sim->users->persons[i].life) {
            reading.lives_max = sim->users->persons[i].life + 1;
        }
    }
    reading.removed = sim_allocate((size_t)sim->users->count * reading.lives_max * sizeof(bool));
    sim_entries_walk(sim, read_commands, &reading);
    free(reading.removed);
}

/* ---- all of them --------------------------------------------------------------------------------- */

static void start_person(struct sim *sim, struct person *person)
{
    static const struct sim_routine_functions of_administrator = {order, on_order_answer, NULL};
    static const struct sim_routine_functions of_guest = {guest_step, on_guest_answer, NULL};
    struct sim_caller caller = {.sim = sim,
                                .random = &sim->users->random,
                                .wishes = {.takes_any_gateway = true, .database = SIM_OWN_DATABASE}};
    person->stage = MAKE;
    person->administrator =
        (struct sim_routine){&of_administrator, person, ORDER_US, sim_client_writers_wait, .caller = caller};
    sim_routine_start(&person->administrator);
    caller.wishes.has_own_login = true;
    for (enum role role = 0; role < GUESTS; role++) {
        struct guest *guest = &person->guests[role];
        const uint64_t pause_us = role < WORKS ? sim->knobs.think_ms * 100 : JOB_US;
        *guest = (struct guest){{&of_guest, guest, pause_us, sim_client_writers_wait, .caller = caller},
                                .person = person,
                                .role = role};
        sim_routine_start(&guest->routine);
    }
}

void sim_users_end(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->users->count; i++) {
        sim_routine_leave(&sim->users->persons[i].administrator);
        begin_life(&sim->users->persons[i]);
    }
}

void sim_users_start(struct sim *sim)
{
    if (sim->knobs.users == 0) {
        return;
    }
    struct sim_users *users = sim->users = sim_keep(sim, sizeof *users);
    users->random = sim_random_for(sim, 7);
    users->count = (uint32_t)sim->knobs.users;
    users->persons = sim_keep(sim, users->count * sizeof *users->persons);
    for (uint32_t i = 0; i < users->count; i++) {
        users->persons[i].number = i;
        start_person(sim, &users->persons[i]);
    }
}
