/* left_keys.c: see left_keys.h. */
#include "left_keys.h"

#include "allocate.h"
#include "storage_hash.h"

#include <stdlib.h>

#define OF_LIBRARIES UINT64_MAX /* in place of a database */

/* ---- sets of keys ---- */

static uint64_t hash_of(uint64_t database, struct argument name)
{
    return storage_hash_key(database * UINT64_C(0x9e3779b97f4a7c15), name.bytes, name.size);
}

static struct hash_link *find(const struct hash_chains *set, uint64_t database, struct argument name)
{
    return set->count == 0 ? NULL : hash_chains_first(set, hash_of(database, name));
}

static void add(struct hash_chains *set, uint64_t database, struct argument name)
{
    if (find(set, database, name) == NULL) {
        hash_chains_add(set, allocate(sizeof(struct hash_link)), hash_of(database, name));
    }
}

static void drop(struct hash_chains *set, uint64_t database, struct argument name)
{
    struct hash_link *link = find(set, database, name);
    if (link != NULL) {
        hash_chains_remove(set, link);
        free(link);
    }
}

static bool is_covered(const struct left_keys *left, uint64_t database, struct argument name)
{
    return left_out_has(&left->record, database, name) || find(&left->unfit, database, name) != NULL;
}

bool left_keys_has(const struct left_keys *left, uint64_t database, struct argument name)
{
    return is_covered(left, database, name) && find(&left->taken, database, name) == NULL;
}

/* ---- keys that did not fit ---- */

struct search {
    struct left_keys *left;
    struct key_reader reader;
    const struct moved_key *key;
    uint64_t read_count;
};

static void on_begin(void *context, const struct moved_key *key)
{
    struct search *search = context;
    search->key = key;
}

static void on_element(void *context, const struct rdb_element *element)
{
    const struct search *search = context;
    if (key_misfit(search->key) != NULL ||
        element_misfit(search->reader.wire->move, element, (char[RDB_MODULE_REFUSAL_BYTES]){0}) != NULL) {
        add(&search->left->unfit, search->key->database, search->key->name);
    }
}

static void on_end(void *context)
{
    (void)context;
}

static bool read_batch(void *context, const struct key_batch *batch)
{
    struct search *search = context;
    key_reader_read(&search->reader, batch);
    search->read_count += batch->count;
    move_show(search->reader.wire->move, "checking",
              "Looking for the keys that did not fit into kvd: %lu keys", search->read_count);
    return true;
}

/* They may be millions, so the record has no names. The import's test finds them again. */
void left_keys_find_unfit(struct left_keys *left, struct wire *redis)
{
    struct search search = {.left = left,
                            .reader = {.wire = redis, .sink = {on_begin, on_element, on_end, &search, NULL}}};
    if (left->record.unfit_memory > 0) {
        redis->move->least_memory = left->record.unfit_memory;
        (void)key_reader_scan(redis, read_batch, &search);
        wire_require(redis);
    }
}

/* ---- keys that both sides have ---- */

/* The caller frees it. */
static bool *ask_which_exist(struct wire *wire, uint64_t database, const struct item *names, size_t count)
{
    bool *exist = allocate_zeroed(count + 1, sizeof *exist);
    if (count == 0 || (wire->is_kvd && database >= MAP_DATABASES)) {
        return exist;
    }
    wire_select(wire, database);
    for (size_t i = 0; i < count; i++) {
        const struct argument name = names[i].a;
        wire_add(wire, "EXISTS %p",
                 name.size <= MAP_KEY_BYTES_MAX ? &name : &(struct argument){name.bytes, 0});
    }
    for (size_t i = 0; i < count; i++) {
        const struct answer *reply = wire_take(wire);
        if (answer_failed(reply) && !wire->is_broken) {
            MOVE_FAIL(wire->move, "%s refuses EXISTS: %s", wire->name, reply->text);
        }
        exist[i] = reply->integer > 0 && names[i].a.size <= MAP_KEY_BYTES_MAX;
    }
    return exist;
}

static _Noreturn void refuse_key(const struct wire *redis, uint64_t database, struct argument name)
{
    MOVE_FAIL(redis->move,
              "kvd and %s both have the key %s, in database %lu there. The import left such keys out, so "
              "unless an earlier export wrote it, Redis has the only copy. To keep it, add --skip PATTERN. "
              "To overwrite such keys, add --anyway.",
              redis->name, QUOTED(name), database);
}

/* kvd has each of these, and it is a left key if Redis has it. */
static void refuse_those_that_exist(struct wire *redis, uint64_t database, struct item_list *list)
{
    const struct item *names = item_list_finish(list);
    const size_t count = move_has(redis->move, OPTION_ANYWAY) ? 0 : list->count;
    bool *exist = ask_which_exist(redis, database, names, count);
    for (size_t i = 0; i < count; i++) {
        if (exist[i]) {
            refuse_key(redis, database, names[i].a);
        }
    }
    free(exist);
}

struct survey {
    struct left_keys *left;
    struct wire *kvd, *redis;
    char example[MOVE_QUOTED_BYTES];
    uint64_t example_database;
};

static void count_kept(struct survey *survey, uint64_t database, struct argument name)
{
    if (survey->left->count++ == 0) {
        (void)move_quote(name, survey->example);
        survey->example_database = database;
    }
}

static bool survey_batch(void *context, const struct key_batch *batch)
{
    struct survey *survey = context;
    struct item_list names = {0};
    for (size_t i = 0; i < batch->count; i++) {
        const struct argument name = batch->names[i].a;
        if (!left_keys_has(survey->left, batch->database, name)) {
            continue;
        }
        if (move_skips(survey->kvd->move, name)) {
            count_kept(survey, batch->database, name);
        } else {
            item_list_add(&names, &batch->names[i]);
        }
    }
    const struct item *items = item_list_finish(&names);
    bool *in_kvd = ask_which_exist(survey->kvd, batch->database, items, names.count);
    for (size_t i = 0; i < names.count; i++) {
        if (!in_kvd[i]) {
            count_kept(survey, batch->database, items[i].a);
        } else if (!move_has(survey->kvd->move, OPTION_ANYWAY)) {
            refuse_key(survey->redis, batch->database, items[i].a);
        }
    }
    free(in_kvd);
    item_list_deinit(&names);
    return true;
}

void left_keys_survey(struct left_keys *left, struct wire *kvd, struct wire *redis)
{
    struct survey survey = {.left = left, .kvd = kvd, .redis = redis};
    const struct left_out *record = &left->record;
    left->count = 0;
    if ((record->patterns_count > 0 || record->databases_count > 0 || record->unfit_memory > 0 ||
         record->was_cut_short) &&
        key_reader_scan(redis, survey_batch, &survey) && left->count > 0) {
        move_say(
            kvd->move, "kept",
            "%s keeps %lu keys that the import left out, such as %s in database %lu. --replace-all would "
            "delete them.",
            redis->name, left->count, survey.example, survey.example_database);
    }
}

/* `covered`: names that kvd may have, or may have had. */
static void sift_covered(struct left_keys *left, struct wire *kvd, struct steps *steps,
                         const struct key_batch *covered, struct item_list *rest)
{
    const uint64_t database = covered->database;
    bool *in_kvd = ask_which_exist(kvd, database, covered->names, covered->count);
    struct item_list wanted = {0};
    for (size_t i = 0; i < covered->count && !kvd->is_broken; i++) {
        const bool is_taken = find(&left->taken, database, covered->names[i].a) != NULL;
        if (in_kvd[i] && !is_taken) {
            item_list_add(&wanted, &covered->names[i]);
        } else if (!in_kvd[i] && is_taken) {
            steps_delete(steps, database, covered->names[i].a);
        }
    }
    steps_finish(steps);
    refuse_those_that_exist(&steps->wire, database, &wanted);
    for (size_t i = 0; i < covered->count && !kvd->is_broken && !steps->wire.is_broken; i++) {
        if (in_kvd[i]) {
            add(&left->taken, database, covered->names[i].a);
            item_list_add(rest, &covered->names[i]);
        } else {
            drop(&left->taken, database, covered->names[i].a);
        }
    }
    item_list_deinit(&wanted);
    free(in_kvd);
}

void left_keys_sift(struct left_keys *left, struct wire *kvd, struct steps *steps,
                    const struct key_batch *batch, struct item_list *rest)
{
    struct item_list covered = {0};
    for (size_t i = 0; i < batch->count; i++) {
        const struct argument name = batch->names[i].a;
        item_list_add(is_covered(left, batch->database, name) && !move_skips(kvd->move, name) ? &covered
                                                                                              : rest,
                      &batch->names[i]);
    }
    if (covered.count > 0) {
        sift_covered(left, kvd, steps,
                     &(struct key_batch){batch->database, item_list_finish(&covered), covered.count}, rest);
    }
    item_list_deinit(&covered);
}

/* ---- libraries ---- */

static bool has_other_code(const struct answer *libraries, const struct answer *ours)
{
    for (size_t i = 0; i < libraries->count; i++) {
        const struct answer *theirs = &libraries->elements[i];
        if (answer_is(answer_field(theirs, "library_name"),
                      answer_text(answer_field(ours, "library_name")))) {
            return argument_compare(answer_bytes(answer_field(theirs, "library_code")),
                                    answer_bytes(answer_field(ours, "library_code"))) != 0;
        }
    }
    return false;
}

void left_keys_take_libraries(struct left_keys *left, struct wire *kvd, struct wire *redis)
{
    const struct answer *ours = wire_demand(kvd, "FUNCTION LIST WITHCODE");
    if (ours->count == 0 || move_has(kvd->move, OPTION_ANYWAY)) {
        return;
    }
    const struct answer *theirs = wire_demand(redis, "FUNCTION LIST WITHCODE");
    for (size_t i = 0; i < ours->count && !redis->is_broken; i++) {
        const struct argument name = answer_bytes(answer_field(&ours->elements[i], "library_name"));
        if (find(&left->taken, OF_LIBRARIES, name) == NULL && has_other_code(theirs, &ours->elements[i])) {
            MOVE_FAIL(kvd->move,
                      "kvd and %s have different libraries named %s, and the import left libraries out. To "
                      "overwrite the one in Redis, add --anyway.",
                      redis->name, QUOTED(name));
        }
        add(&left->taken, OF_LIBRARIES, name);
    }
}
