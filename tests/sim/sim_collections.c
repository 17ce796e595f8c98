/* sim_collections.c: see sim_collections.h. A table has the forms of all commands. */
#include "sim_collections.h"

#include "sim_draft.h"
#include "sim_history.h"
#include "sim_keys.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    KEYS_MAX = 3, /* of each kind */
    REPEATS_MAX = 12,
    SCORES = 20,
    TTL_MS_MAX = 4000,
    NUMBER_BYTES = 24,
    TRANSACTIONS_PERCENT = 12,
    SCRIPTS_PERCENT = 12,
};

static const char KINDS[] = "hlszp";

enum form_flag {
    READS = 1,
    FREES = 2, /* it is never refused for want of room */
    ALONE = 4, /* not in a transaction or a script */
    ANY_TYPE = 8,
    BEGINS_SCRIPT = 16, /* and stands nowhere else */
    NEEDS_DATABASES = 32,
    TIMES_FIELDS = 64,
};

/* Words in capitals and numbers are sent as they are; of words with | between them, one. Small letters:
 *
 *   k  a key of the kind        o  another one        x  a key of another kind
 *   e  an element               v  one of three       u  one that nobody else writes
 *   i  a position               n  a count            s  a score
 *   t  a time to live           d  another database        f  a time to live of a field
 *
 * What stands behind * comes once or several times. */
struct form {
    const char *kinds; /* of keys */
    unsigned weight, flags;
    const char *words;
};

static const struct form FORMS[] = {
    {"h", 40, 0, "HSET k * e v"},
    {"h", 8, 0, "HSET k e e"},
    {"h", 8, 0, "HSETNX k e v"},
    {"h", 10, 0, "HINCRBY k e s"},
    {"h", 30, FREES, "HDEL k * e"},
    {"h", 10, READS, "HGET|HEXISTS k e"},
    {"h", 5, READS, "HMGET k * e"},
    {"h", 15, READS, "HGETALL|HLEN k"},
    {"h", 12, TIMES_FIELDS, "HPEXPIRE k f FIELDS 2 e e"},
    {"h", 8, TIMES_FIELDS, "HPEXPIRE k f NX|XX FIELDS 3 e e e"},
    {"h", 8, TIMES_FIELDS, "HPERSIST k FIELDS 3 e e e"},
    {"h", 20, TIMES_FIELDS, "HSETEX k PX f FIELDS 2 e v e v"},

    {"l", 32, 0, "LPUSH|RPUSH k * e"},
    {"l", 3, 0, "LPUSHX|RPUSHX k e"},
    {"l", 10, FREES, "LPOP|RPOP k"},
    {"l", 10, FREES, "LPOP|RPOP k n"},
    {"l", 12, 0, "LMOVE k k LEFT|RIGHT LEFT|RIGHT"},
    {"l", 8, 0, "LSET k i e"},
    {"l", 8, 0, "LINSERT k BEFORE|AFTER e e"},
    {"l", 8, FREES, "LREM k 0|1|2|-1|-2 e"},
    {"l", 3, FREES, "LTRIM k n -1|-2|-9"},
    {"l", 2, FREES, "LTRIM k i i"},
    {"l", 8, READS, "LRANGE k 0 -1"},
    {"l", 6, READS, "LRANGE k i i"},
    {"l", 8, READS, "LINDEX k i"},
    {"l", 4, READS, "LPOS k e"},
    {"l", 4, READS, "LLEN k"},

    {"s", 45, 0, "SADD k * e"},
    {"s", 25, FREES, "SREM k * e"},
    {"s", 12, 0, "SMOVE k k e"},
    {"s", 8, 0, "SUNIONSTORE|SINTERSTORE|SDIFFSTORE k k k"},
    {"s", 25, FREES | BEGINS_SCRIPT, "SPOP k"},
    {"s", 25, FREES | BEGINS_SCRIPT, "SPOP k n"},
    {"s", 10, READS, "SISMEMBER k e"},
    {"s", 3, READS, "SRANDMEMBER k"},
    {"s", 3, READS, "SRANDMEMBER k n"},
    {"sp", 15, READS, "SMEMBERS|SCARD k"},
    {"p", 45, 0, "SADD k * u"},
    {"p", 25, FREES, "SPOP k"},
    {"p", 25, FREES, "SPOP k n"},

    {"z", 32, 0, "ZADD k * s e"},
    {"z", 12, 0, "ZADD k NX|XX|GT|LT CH * s e"},
    {"z", 10, 0, "ZINCRBY k s e"},
    {"z", 18, FREES, "ZREM k * e"},
    {"z", 5, FREES, "ZPOPMIN|ZPOPMAX k"},
    {"z", 5, FREES, "ZPOPMIN|ZPOPMAX k n"},
    {"z", 3, FREES, "ZREMRANGEBYRANK k i i"},
    {"z", 3, FREES, "ZREMRANGEBYSCORE k s s"},
    {"z", 5, 0, "ZUNIONSTORE|ZINTERSTORE k 2 k k AGGREGATE MIN|MAX"},
    {"z", 2, 0, "ZUNIONSTORE k 2 k x AGGREGATE MIN|MAX"},
    {"z", 10, READS, "ZSCORE|ZRANK k e"},
    {"z", 8, READS, "ZRANGE k 0 -1 WITHSCORES"},
    {"z", 3, READS, "ZRANGE k i i REV"},
    {"z", 3, READS, "ZRANGE k s s BYSCORE"},
    {"z", 3, READS, "ZCOUNT k s s"},
    {"z", 3, READS, "ZCARD k"},

    {KINDS, 2, ANY_TYPE | FREES | ALONE, "DEL|UNLINK k"}, /* a script would join several */
    {KINDS, 1, ANY_TYPE | FREES, "DEL k o"},
    {KINDS, 3, ANY_TYPE, "RENAME|RENAMENX k o"},
    {KINDS, 1, ANY_TYPE, "COPY k o"},
    {KINDS, 2, ANY_TYPE, "COPY k o REPLACE"},
    {KINDS, 1, ANY_TYPE | NEEDS_DATABASES | ALONE, "COPY k k DB d REPLACE"},
    {KINDS, 2, ANY_TYPE | NEEDS_DATABASES | ALONE, "MOVE k d"},
    {KINDS, 2, ANY_TYPE, "PEXPIRE k t"},
    {KINDS, 1, ANY_TYPE, "PERSIST k"},
    {KINDS, 1, ANY_TYPE | ALONE, "SET k v PX 50"},
    {"hs", 1, ANY_TYPE, "RENAME x k"},
    {KINDS, 3, ANY_TYPE | READS | ALONE, "TYPE|EXISTS|PTTL k"},
};

/* Carries out the commands among its arguments, each of which ends with ";". It does nothing if the cluster
 * does not know them yet. */
static const char SCRIPT[] =
    "local r, from = {}, 1 "
    "for i, word in ipairs(ARGV) do if word == ';' then "
    "local a = redis.pcall(unpack(ARGV, from, i - 1)) "
    "if type(a) == 'table' and a.err and a.err:find(' needs rules version ') then return a end "
    "r[#r + 1], from = a, i + 1 end end return r";

/* ---- keys ---------------------------------------------------------------------------------------- */

/* At least two, so that there is another one. */
static uint64_t keys_count(const struct sim *sim)
{
    return sim->knobs.keys < KEYS_MAX ? 2 : KEYS_MAX;
}

static uint32_t find_key(struct sim *sim, char kind, uint64_t number)
{
    char name[SIM_KEY_BYTES_MAX];
    (void)snprintf(name, sizeof name, "%c%" PRIu64, kind, number % keys_count(sim));
    return sim_keys_find(sim, name);
}

void sim_collections_create(struct sim *sim)
{
    for (const char *kind = KINDS; *kind != '\0' && sim->knobs.collections_percent > 0; kind++) {
        for (uint64_t number = 0; number < keys_count(sim); number++) {
            (void)find_key(sim, *kind, number);
        }
    }
}

uint64_t sim_collections_command_bytes(const struct sim *sim)
{
    return sim->knobs.collections_percent == 0 ? 0 : REPEATS_MAX * (sim->knobs.element_bytes + NUMBER_BYTES);
}

/* ---- words --------------------------------------------------------------------------------------- */

struct words {
    struct sim_draft *draft;
    char kind;
    uint64_t key; /* the number of the last one */
};

static uint64_t below(struct sim_draft *draft, uint64_t limit)
{
    return sim_random_below(&draft->sim->random, limit);
}

/* Each has a length of its own. Every third one has its number at the end, behind what others have too.
 * Number 0 is empty. */
static void add_element(struct sim_draft *draft, uint64_t number)
{
    const size_t longest = draft->sim->knobs.element_bytes, room = longest + NUMBER_BYTES;
    char digits[NUMBER_BYTES];
    if (draft->large_value == NULL) {
        draft->large_value = sim_allocate(SIM_DRAFT_WORDS_MAX * room);
    }
    char *text = draft->large_value + draft->count * room;
    const size_t digits_size = (size_t)snprintf(digits, sizeof digits, "e%" PRIu64, number);
    const size_t wanted = number * 37 % (longest + 1), size = wanted > digits_size ? wanted : digits_size;
    memset(text, '.', size);
    memcpy(text + (number % 3 == 0 ? size - digits_size : 0), digits, digits_size);
    sim_draft_add_bytes(draft, text, number == 0 ? 0 : size);
}

static void add_drawn(struct words *words, char letter)
{
    struct sim_draft *draft = words->draft;
    struct sim *sim = draft->sim;
    const struct sim_command *command = draft->command;
    const uint64_t elements = sim->knobs.elements;
    switch (letter) {
    case 'k':
        words->key = below(draft, keys_count(sim));
        sim_draft_add_key(draft, find_key(sim, words->kind, words->key));
        break;
    case 'o':
        sim_draft_add_key(draft,
                          find_key(sim, words->kind, words->key + 1 + below(draft, keys_count(sim) - 1)));
        break;
    case 'x':
        sim_draft_add_key(draft,
                          find_key(sim, words->kind == 'z' ? 's' : 'l', below(draft, keys_count(sim))));
        break;
    case 'e':
        add_element(draft, below(draft, elements));
        break;
    case 'u':
        add_element(draft, ++sim->counts.values);
        break;
    case 'v':
        sim_draft_add_number(draft, (int64_t)below(draft, 3));
        break;
    case 'i':
        sim_draft_add_number(draft, (int64_t)below(draft, 2 * elements) - (int64_t)elements);
        break;
    case 'n':
        sim_draft_add_number(draft, (int64_t)sim_random_scale(&sim->random, 1, 2 * REPEATS_MAX) - 1);
        break;
    case 's':
        sim_draft_add_number(draft, (int64_t)below(draft, SCORES) - SCORES / 2);
        break;
    case 't':
        sim_draft_add_number(draft, 1 + (int64_t)below(draft, TTL_MS_MAX));
        break;
    case 'f':
        sim_draft_add_number(draft, 1 + (int64_t)below(draft, sim->knobs.field_ms));
        break;
    default: /* d */
        sim_draft_add_number(
            draft,
            (int64_t)((command->database + 1 + below(draft, command->databases - 1U)) % command->databases));
    }
}

static void add_one_of(struct sim_draft *draft, const char *word, size_t size)
{
    uint64_t count = 1;
    for (size_t i = 0; i < size; i++) {
        count += word[i] == '|' ? 1 : 0;
    }
    for (uint64_t n = below(draft, count); n > 0; n--) {
        word += strcspn(word, "|") + 1;
    }
    sim_draft_add_bytes(draft, word, strcspn(word, "| "));
}

static void add_words(struct words *words, const char *text)
{
    for (size_t size = 0; *text != '\0'; text += size + (text[size] == ' ' ? 1 : 0)) {
        size = strcspn(text, " ");
        if (*text == '*') {
            for (uint64_t n = sim_random_scale(&words->draft->sim->random, 1, REPEATS_MAX); n > 1; n--) {
                add_words(words, text + 2);
            }
        } else if (*text >= 'a') {
            add_drawn(words, *text);
        } else {
            add_one_of(words->draft, text, size);
        }
    }
}

/* ---- commands ------------------------------------------------------------------------------------ */

static unsigned weight_of(const struct form *form, char kind, bool reads, unsigned unwanted)
{
    const bool fits = strchr(form->kinds, kind) != NULL && ((form->flags & READS) != 0) == reads;
    return fits && (form->flags & unwanted) == 0 ? form->weight : 0;
}

/* `unwanted`: flags that it must not have. */
static void add_command(struct sim_draft *draft, char kind, bool reads, unsigned unwanted)
{
    uint64_t all = 0;
    unwanted |= draft->command->databases > 1 ? 0 : (unsigned)NEEDS_DATABASES;
    unwanted |= draft->sim->knobs.field_ms > 0 ? 0 : (unsigned)TIMES_FIELDS;
    for (size_t i = 0; i < sizeof FORMS / sizeof FORMS[0]; i++) {
        all += weight_of(&FORMS[i], kind, reads, unwanted);
    }
    const struct form *form = FORMS;
    for (uint64_t left = below(draft, all); left >= weight_of(form, kind, reads, unwanted); form++) {
        left -= weight_of(form, kind, reads, unwanted);
    }
    draft->command->grows = draft->command->grows || (form->flags & (READS | FREES)) == 0;
    add_words(&(struct words){.draft = draft, .kind = kind}, form->words);
}

static char draw_kind(struct sim_draft *draft)
{
    return KINDS[below(draft, sizeof KINDS - 1)];
}

/* Most steps are about keys of one kind, so that they see what those before them did. */
static void add_step(struct sim_draft *draft, char kind, bool reads, unsigned unwanted)
{
    struct argument arguments[SIM_DRAFT_WORDS_MAX];
    const uint32_t first = draft->count;
    if (below(draft, 4) == 0) {
        kind = draw_kind(draft);
    }
    add_command(draft, kind, reads, unwanted | ALONE);
    sim_history_add_step(draft->sim, draft->command->asked, arguments,
                         sim_draft_arguments(draft, first, arguments));
}

static void send_first(struct sim_draft *draft)
{
    sim_draft_send(draft);
    draft->command->answers_before++;
}

static void make_transaction(struct sim_draft *draft, char kind, bool reads)
{
    struct sim_command *command = draft->command;
    command->asked =
        sim_history_ask_steps(draft->sim, draft->client, draft->connection, command->database, false);
    sim_draft_add(draft, "MULTI");
    send_first(draft);
    for (uint64_t i = 0, count = 1 + below(draft, CLIENT_HISTORY_STEPS_MAX); i < count; i++) {
        add_step(draft, kind, reads || (i > 0 && below(draft, 3) == 0), BEGINS_SCRIPT);
        send_first(draft);
    }
    sim_draft_add(draft, "EXEC");
}

static void make_script(struct sim_draft *draft, char kind, bool reads)
{
    struct sim_command *command = draft->command;
    command->is_write = true; /* also one that reads may find its outcome unknown */
    command->asked =
        sim_history_ask_steps(draft->sim, draft->client, draft->connection, command->database, true);
    sim_draft_add(draft, "EVAL");
    sim_draft_add(draft, SCRIPT);
    draft->shown[1] = "each";
    sim_draft_add(draft, "0");
    for (uint64_t i = 0, count = 1 + below(draft, CLIENT_HISTORY_STEPS_MAX); i < count; i++) {
        add_step(draft, kind, reads || (i > 0 && below(draft, 3) == 0), i == 0 ? ANY_TYPE : BEGINS_SCRIPT);
        sim_draft_add(draft, ";");
    }
}

/* A script that is refused room for its first write goes on with the others, which the history cannot
 * follow. */
void sim_collections_make(struct sim_draft *draft, bool reads, bool only_reads_of_keys)
{
    const char kind = draw_kind(draft);
    const uint64_t choice = below(draft, 100);
    draft->command->is_write = !reads;
    if (choice < TRANSACTIONS_PERCENT && !sim_ledger_watches(draft)) {
        make_transaction(draft, kind, reads);
    } else if (choice >= 100 - SCRIPTS_PERCENT && !only_reads_of_keys &&
               !sim_workload_may_lack_room(draft->sim)) {
        make_script(draft, kind, reads);
    } else {
        add_command(draft, kind, reads, BEGINS_SCRIPT);
    }
}

bool sim_collections_make_last(struct sim_draft *draft, uint32_t key)
{
    static const char *const names[] = {"HGETALL", "LRANGE", "SMEMBERS", "ZRANGE", "SMEMBERS"};
    static const char *const options[] = {"", "0 -1", "", "0 -1 WITHSCORES", ""};
    const char *kind = strchr(KINDS, sim_keys_name(draft->sim, key)[0]);
    if (kind != NULL) {
        sim_draft_add(draft, names[kind - KINDS]);
        sim_draft_add_key(draft, key);
        add_words(&(struct words){.draft = draft}, options[kind - KINDS]);
    }
    return kind != NULL;
}
