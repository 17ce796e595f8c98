/* sim_ledger.c: see sim_ledger.h. */
#include "sim_ledger.h"

#include "sim_draft.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MARK_BYTES = 8, OPERATIONS_MAX = 1000, KEYS_OF_COMMAND_MAX = 4 };

struct script {
    const char *text;
    const char *function, *library; /* which is the same; NULL: there is none */
};

/* Each returns what it saw, as strings. */
#define SCRIPT(text_, name_)                                                                                 \
    {                                                                                                        \
        .text = (text_), .function = (name_),                                                                \
        .library =                                                                                           \
            "#!lua name=" name_ "\nredis.register_function('" name_ "', function(KEYS, ARGV) " text_ " end)" \
    }
#define READ_ALL "local r = {} for i, k in ipairs(KEYS) do r[i] = redis.call('GET', k) or '' end "
#define SET_ALL  "for i, k in ipairs(KEYS) do redis.call('SET', k, r[i] .. ARGV[1]) end "
static const struct script READ_SCRIPT = SCRIPT("return redis.call('MGET', unpack(KEYS))", "read");
static const struct script SET_SCRIPT = SCRIPT(READ_ALL SET_ALL "return r", "set");
static const struct script SET_IF_EVEN_SCRIPT =
    SCRIPT(READ_ALL "if #r[1] % 16 == 0 then " SET_ALL "end return r", "set_if_even");
static const struct script SELECT_SCRIPT =
    SCRIPT("redis.call('SELECT', ARGV[2]) " READ_ALL SET_ALL "return r", "select");
static const struct script ENDLESS_SCRIPT = {.text = READ_ALL SET_ALL "while true do end"};

/* What a client's connection watches. */
struct watch {
    uint64_t connection; /* 0: nothing */
    bool is_known;       /* what the keys held */
    struct sim_transaction of;
};

struct sim_ledger {
    struct serial_history *history;
    uint32_t keys_count, operations_count; /* keys of a database */
    struct watch *watches;                 /* by client */
    size_t watches_count;
};

void sim_ledger_create(struct sim *sim)
{
    const struct sim_knobs *knobs = &sim->knobs;
    struct sim_ledger *ledger = sim_allocate(sizeof *ledger);
    const bool is_used = knobs->transactions_percent > 0 && knobs->flushes_per_mille == 0;
    sim->ledger = ledger;
    ledger->keys_count = !is_used                            ? 0
                         : knobs->keys > SIM_LEDGER_KEYS_MAX ? SIM_LEDGER_KEYS_MAX
                                                             : (uint32_t)knobs->keys;
    ledger->history = serial_history_create(ledger->keys_count * (uint32_t)knobs->databases);
}

void sim_ledger_destroy(struct sim *sim)
{
    serial_history_destroy(sim->ledger->history);
    free(sim->ledger->watches);
    free(sim->ledger);
}

bool sim_ledger_is_used(const struct sim *sim)
{
    return sim->ledger->keys_count > 0;
}

bool sim_ledger_is_open(const struct sim *sim)
{
    return sim_ledger_is_used(sim) && sim->ledger->operations_count < OPERATIONS_MAX;
}

/* ---- what is asked ------------------------------------------------------------------------------- */

static uint64_t below(struct sim_draft *draft, uint64_t limit)
{
    return sim_random_below(&draft->sim->random, limit);
}

static uint32_t key_in(const struct sim_draft *draft, uint32_t database, uint32_t key)
{
    const uint32_t keys = draft->sim->ledger->keys_count;
    return database * keys + key % keys;
}

static void begin(struct sim_draft *draft, enum sim_ledger_form form, uint32_t keys_max)
{
    struct sim_ledger *ledger = draft->sim->ledger;
    struct sim_transaction *of = &draft->command->transaction;
    const uint32_t first = (uint32_t)below(draft, ledger->keys_count);
    of->form = form;
    of->count = 1 + (uint32_t)below(draft, keys_max < ledger->keys_count ? keys_max : ledger->keys_count);
    for (uint32_t i = 0; i < of->count; i++) {
        of->keys[i] = key_in(draft, draft->command->database, first + i);
    }
    of->operation = serial_history_begin(ledger->history, draft->connection, draft->sim->now_us);
    ledger->operations_count++;
    (void)snprintf(draft->command->text, SIM_COMMAND_TEXT_BYTES, "#%" PRIu32, of->operation);
}

/* The operation, which has just begun, is about keys of any database. */
static void choose_database(struct sim_draft *draft)
{
    struct sim_transaction *of = &draft->command->transaction;
    if (draft->command->databases > 1) {
        const uint32_t database = (uint32_t)below(draft, draft->command->databases);
        for (uint32_t i = 0; i < of->count; i++) {
            of->keys[i] = key_in(draft, database, of->keys[i]);
        }
    }
}

static uint32_t database_of_keys(const struct sim_draft *draft)
{
    return draft->command->transaction.keys[0] / draft->sim->ledger->keys_count;
}

static void add_key(struct sim_draft *draft, uint32_t key)
{
    static const char *const names[SIM_LEDGER_KEYS_MAX] = {"t0", "t1", "t2", "t3", "t4", "t5", "t6", "t7"};
    sim_draft_add(draft, names[key % draft->sim->ledger->keys_count]);
}

static void add_keys(struct sim_draft *draft)
{
    for (uint32_t i = 0; i < draft->command->transaction.count; i++) {
        add_key(draft, draft->command->transaction.keys[i]);
    }
}

static void add_mark(struct sim_draft *draft)
{
    char *memory = draft->memory[draft->count];
    (void)snprintf(memory, SIM_DRAFT_WORD_BYTES, "%07" PRIu32 ";", draft->command->transaction.operation);
    sim_draft_add(draft, memory);
}

static void note_write(struct sim_draft *draft, uint32_t key)
{
    draft->command->grows = true;
    serial_history_writes(draft->sim->ledger->history, draft->command->transaction.operation, key);
}

static void note_writes(struct sim_draft *draft)
{
    for (uint32_t i = 0; i < draft->command->transaction.count; i++) {
        note_write(draft, draft->command->transaction.keys[i]);
    }
}

/* A request whose answer comes before the one that counts. */
static void send_first(struct sim_draft *draft)
{
    sim_draft_send(draft);
    draft->command->answers_before++;
}

static void make_one(struct sim_draft *draft, bool reads)
{
    begin(draft, SIM_LEDGER_ONE, 1);
    sim_draft_add(draft, reads ? "GET" : "APPEND");
    add_keys(draft);
    if (!reads) {
        add_mark(draft);
        note_writes(draft);
    }
}

static void make_mget(struct sim_draft *draft)
{
    begin(draft, SIM_LEDGER_EACH, SIM_LEDGER_KEYS_MAX);
    sim_draft_add(draft, "MGET");
    add_keys(draft);
}

/* As a function it can be called wherever its library was loaded before, which does not change it. */
static void make_script(struct sim_draft *draft, enum sim_ledger_form form, const struct script *script)
{
    begin(draft, form, KEYS_OF_COMMAND_MAX);
    if (script == &SELECT_SCRIPT) {
        choose_database(draft);
    }
    draft->command->is_write = true; /* also one that reads may find its outcome unknown */
    const bool is_function = script->library != NULL && below(draft, 3) == 0;
    if (is_function) {
        sim_draft_add(draft, "FUNCTION");
        sim_draft_add(draft, "LOAD");
        sim_draft_add(draft, "REPLACE");
        sim_draft_add(draft, script->library);
        send_first(draft);
    }
    sim_draft_add(draft, is_function ? "FCALL" : "EVAL");
    sim_draft_add(draft, is_function ? script->function : script->text);
    sim_draft_add_number(draft, draft->command->transaction.count);
    add_keys(draft);
    add_mark(draft);
    if (script == &SELECT_SCRIPT) {
        sim_draft_add_number(draft, database_of_keys(draft));
    }
    if (script != &READ_SCRIPT && form != SIM_LEDGER_STOPPED) {
        note_writes(draft);
    }
    /* Above maxmemory a function is refused unless it has the flag no-writes, as in Redis. */
    draft->command->grows = script != &READ_SCRIPT || (is_function && draft->sim->knobs.cache_fillers > 0);
}

static struct watch *watch_of(struct sim_draft *draft)
{
    struct sim_ledger *ledger = draft->sim->ledger;
    ledger->watches =
        sim_grow_to(ledger->watches, draft->client, &ledger->watches_count, sizeof *ledger->watches);
    return &ledger->watches[draft->client];
}

bool sim_ledger_watches(struct sim_draft *draft)
{
    return watch_of(draft)->connection == draft->connection;
}

static void make_watch(struct sim_draft *draft)
{
    begin(draft, SIM_LEDGER_WATCHED, KEYS_OF_COMMAND_MAX);
    sim_draft_add(draft, "WATCH");
    add_keys(draft);
    send_first(draft);
    sim_draft_add(draft, "MGET");
    add_keys(draft);
    *watch_of(draft) = (struct watch){draft->connection, false, draft->command->transaction};
}

/* Whatever is watched on the connection is from now on no more. */
static void begin_multi(struct sim_draft *draft)
{
    struct watch *watch = watch_of(draft);
    if (watch->connection == draft->connection) {
        serial_history_depends(draft->sim->ledger->history, draft->command->transaction.operation,
                               watch->of.operation);
    }
    *watch = (struct watch){0};
    sim_draft_add(draft, "MULTI");
    send_first(draft);
    draft->command->transaction.selects = database_of_keys(draft) != draft->command->database;
    if (draft->command->transaction.selects) {
        sim_draft_add(draft, "SELECT");
        sim_draft_add_number(draft, database_of_keys(draft));
        send_first(draft);
    }
}

static void end_multi(struct sim_draft *draft)
{
    if (draft->command->transaction.selects) {
        sim_draft_add(draft, "SELECT");
        sim_draft_add_number(draft, draft->command->database);
        send_first(draft);
    }
    sim_draft_add(draft, "EXEC");
}

/* Reads some keys, and writes the others. */
static void make_exec(struct sim_draft *draft, enum sim_ledger_form form, bool reads)
{
    begin(draft, form, KEYS_OF_COMMAND_MAX);
    choose_database(draft);
    begin_multi(draft);
    for (uint32_t i = 0; i < draft->command->transaction.count; i++) {
        const uint32_t key = draft->command->transaction.keys[i];
        const bool is_read = reads || below(draft, 3) == 0;
        sim_draft_add(draft, is_read ? "GET" : "APPEND");
        add_key(draft, key);
        if (!is_read) {
            add_mark(draft);
            draft->command->grows = true;
        }
        if (!is_read && form != SIM_LEDGER_REFUSED) {
            note_write(draft, key);
        }
        send_first(draft);
    }
    if (form == SIM_LEDGER_REFUSED) {
        sim_draft_add(draft, "GET"); /* of what? */
        send_first(draft);
    }
    end_multi(draft);
}

/* Sets the keys that are watched to what they held, and the own number. */
static void make_exec_of_watched(struct sim_draft *draft)
{
    const struct serial_history *history = draft->sim->ledger->history;
    const struct watch watch = *watch_of(draft);
    struct sim_transaction *of = &draft->command->transaction;
    char *values[SIM_LEDGER_KEYS_MAX];
    begin(draft, SIM_LEDGER_ALL, 1);
    of->count = watch.of.count;
    memcpy(of->keys, watch.of.keys, sizeof of->keys);
    begin_multi(draft);
    sim_draft_add(draft, "MSET");
    for (uint32_t i = 0; i < of->count; i++) {
        size_t count;
        const uint32_t *numbers = serial_history_list(history, of->keys[i], &count);
        count = serial_history_seen(history, watch.of.operation, of->keys[i]);
        values[i] = sim_allocate((count + 1) * MARK_BYTES + 1);
        for (size_t n = 0; n <= count; n++) {
            (void)snprintf(values[i] + n * MARK_BYTES, MARK_BYTES + 1, "%07" PRIu32 ";",
                           n == count ? of->operation : numbers[n]);
        }
        add_key(draft, of->keys[i]);
        sim_draft_add(draft, values[i]);
    }
    note_writes(draft);
    send_first(draft);
    for (uint32_t i = 0; i < of->count; i++) {
        free(values[i]);
    }
    end_multi(draft);
}

static void make_read(struct sim_draft *draft, bool only_reads_of_keys)
{
    const uint64_t choice = below(draft, only_reads_of_keys ? 80 : 100);
    draft->command->is_write = false;
    if (choice < 20) {
        make_one(draft, true);
    } else if (choice < 50) {
        make_mget(draft);
    } else if (choice < 80) {
        make_exec(draft, SIM_LEDGER_EACH, true);
    } else {
        make_script(draft, SIM_LEDGER_EACH, &READ_SCRIPT);
    }
}

static void make_write(struct sim_draft *draft)
{
    const struct watch *watch = watch_of(draft);
    const bool watches = sim_ledger_watches(draft);
    const uint64_t choice = below(draft, 100);
    if (watches && watch->is_known && choice < 70) {
        make_exec_of_watched(draft);
    } else if (choice < 15) {
        make_one(draft, false);
    } else if (choice < 40 || (watches && choice >= 75)) {
        make_exec(draft, SIM_LEDGER_EACH, false);
    } else if (choice < 60) {
        make_script(draft, SIM_LEDGER_EACH, draft->command->databases > 1 ? &SELECT_SCRIPT : &SET_SCRIPT);
    } else if (choice < 70) {
        make_script(draft, SIM_LEDGER_IF_EVEN, &SET_IF_EVEN_SCRIPT);
    } else if (choice < 72) {
        make_script(draft, SIM_LEDGER_STOPPED, &ENDLESS_SCRIPT);
    } else if (choice < 75) {
        make_exec(draft, SIM_LEDGER_REFUSED, false);
    } else {
        draft->command->is_write = false;
        make_watch(draft);
    }
}

void sim_ledger_make(struct sim_draft *draft, bool reads, bool only_reads_of_keys)
{
    if (reads) {
        make_read(draft, only_reads_of_keys);
    } else {
        make_write(draft);
    }
}

void sim_ledger_make_last(struct sim_draft *draft)
{
    struct sim_transaction *of = &draft->command->transaction;
    draft->command->is_write = false;
    begin(draft, SIM_LEDGER_EACH, 1);
    of->count = draft->sim->ledger->keys_count;
    for (uint32_t i = 0; i < of->count; i++) {
        of->keys[i] = key_in(draft, draft->command->database, i);
    }
    sim_draft_add(draft, "MGET");
    add_keys(draft);
}

/* ---- what is answered ---------------------------------------------------------------------------- */

static void __attribute__((noreturn))
fail(struct sim *sim, const struct sim_command *command, const struct answer *answer)
{
    sim_fail(sim, SIM_HISTORY, "%s got an answer that cannot be: %.200s", command->text,
             answer_has_text(answer) ? answer->text : "not text");
}

static void take_numbers(struct sim *sim, const struct sim_command *command, uint32_t key,
                         const struct answer *answer)
{
    const size_t count = answer->size / MARK_BYTES;
    uint32_t *numbers = sim_allocate((count + 1) * sizeof *numbers);
    for (size_t i = 0; i < count; i++) {
        numbers[i] = (uint32_t)strtoul(answer->text + i * MARK_BYTES, NULL, 10);
    }
    serial_history_saw(sim->ledger->history, command->transaction.operation, key, numbers, count);
    free(numbers);
}

static void take_one(struct sim *sim, const struct sim_command *command, uint32_t key,
                     const struct answer *answer)
{
    const uint32_t operation = command->transaction.operation;
    if (answer->type == ANSWER_NIL) {
        serial_history_saw(sim->ledger->history, operation, key, NULL, 0);
    } else if (answer->type == ANSWER_STRING && answer->size % MARK_BYTES == 0) {
        take_numbers(sim, command, key, answer);
    } else if (answer->type == ANSWER_INTEGER && answer->integer % MARK_BYTES == 0) {
        serial_history_was_told(sim->ledger->history, operation, key, (size_t)answer->integer / MARK_BYTES);
    } else {
        fail(sim, command, answer);
    }
}

static void take_each(struct sim *sim, const struct sim_command *command, const struct answer *answer)
{
    const struct sim_transaction *of = &command->transaction;
    const uint32_t selects = of->selects ? 1 : 0;
    if (answer->type != ANSWER_ARRAY ||
        answer->count != (of->form == SIM_LEDGER_ALL ? 1 : of->count) + 2 * selects) {
        fail(sim, command, answer);
    }
    for (uint32_t i = 0; i < of->count && of->form != SIM_LEDGER_ALL; i++) {
        take_one(sim, command, of->keys[i], &answer->elements[i + selects]);
    }
}

static void note_watched(struct sim *sim, const struct sim_command *command)
{
    struct sim_ledger *ledger = sim->ledger;
    if (command->answer_before_failed) {
        return;
    }
    serial_history_has_watched(ledger->history, command->transaction.operation);
    for (size_t i = 0; i < ledger->watches_count; i++) {
        struct watch *watch = &ledger->watches[i];
        watch->is_known = watch->is_known || watch->of.operation == command->transaction.operation;
    }
}

static bool begins(const struct answer *answer, const char *words)
{
    return answer->type == ANSWER_ERROR && strncmp(answer->text, words, strlen(words)) == 0;
}

static enum serial_outcome take(struct sim *sim, const struct sim_command *command,
                                const struct answer *answer)
{
    const struct sim_transaction *of = &command->transaction;
    switch (of->form) {
    case SIM_LEDGER_ONE:
        take_one(sim, command, of->keys[0], answer);
        return SERIAL_DONE;
    case SIM_LEDGER_EACH:
    case SIM_LEDGER_ALL:
        if (answer->type == ANSWER_NIL && command->answers_before > 0) {
            serial_history_forgot_absent(sim->ledger->history, of->operation, command->snapshot_us);
            return SERIAL_CALLED_OFF;
        }
        take_each(sim, command, answer);
        return SERIAL_DONE;
    case SIM_LEDGER_WATCHED:
        take_each(sim, command, answer);
        note_watched(sim, command);
        return SERIAL_DONE;
    case SIM_LEDGER_IF_EVEN:
        take_each(sim, command, answer);
        return answer->elements[0].size / MARK_BYTES % 2 == 0 ? SERIAL_DONE : SERIAL_NOTHING;
    case SIM_LEDGER_STOPPED:
        if (!begins(answer, "ERR Script ran for too long")) {
            fail(sim, command, answer);
        }
        return SERIAL_NOTHING;
    case SIM_LEDGER_REFUSED:
        if (!begins(answer, "EXECABORT ")) {
            fail(sim, command, answer);
        }
        return SERIAL_NOTHING;
    }
    abort();
}

void sim_ledger_answer(struct sim *sim, const struct sim_command *command, const struct answer *answer)
{
    if (command->answer_before_failed && begins(answer, "ERR Function not found")) {
        sim_ledger_end(sim, command, SERIAL_NOTHING);
        return;
    }
    sim_ledger_end(sim, command, take(sim, command, answer));
}

void sim_ledger_end(struct sim *sim, const struct sim_command *command, enum serial_outcome outcome)
{
    if (command->transaction.operation != 0) {
        serial_history_end(sim->ledger->history, command->transaction.operation, outcome, sim->now_us);
    }
}

void sim_ledger_check(struct sim *sim)
{
    char reason[SERIAL_REASON_BYTES];
    if (serial_history_check(sim->ledger->history, reason) != NULL) {
        sim_fail(sim, SIM_HISTORY, "the transactions are not serializable: %s", reason);
    }
}
