/* test_storage_map_model.c: random histories, applied to a plain model and to two maps that freeze, write,
 * crash, are replaced by what is loaded from a snapshot of themselves, and replay, at different moments. All
 * three must agree on every answer after every entry: content, meta, expiry order, purged keys, scans,
 * rows beside the keys, nodes of trees (pitfalls 11 and 30). Some entries are tried in a draft first.
 */
#include "map_record.h"
#include "map_walk.h"
#include "storage_snapshots.h"
#include "storage_trees.h"
#include "unit_test.h"
#include "write_buffer.h"

#include <assert.h>

enum {
    KEYS_COUNT = 120,
    ENTRIES_COUNT = 1500,
    COMMANDS_MAX = 6,
    VALUE_BYTES_MAX = 3000,
    SEEDS_COUNT = 6,
    DATABASES = 4,
    TREE_NODES = 6,
    ROW_BYTES_MAX = ENTRIES_COUNT * COMMANDS_MAX * 30,
};

enum operation {
    OPERATION_PUT,
    OPERATION_PUT_TREE,
    OPERATION_SET_NODE,  /* or puts a tree, if the key has none */
    OPERATION_LOSE_TREE, /* makes one that gets no key */
    OPERATION_RENAME,
    OPERATION_EXPIRE,
    OPERATION_DELETE,
    OPERATION_CLEAR,
    OPERATION_CLEAR_ALL,
    OPERATION_SWAP,
    OPERATION_PURGE,
    OPERATION_CLOCK,
    OPERATION_ADD_TO_ROW,
    OPERATION_REPLACE_ROW
};

struct command {
    enum operation operation;
    size_t key;
    size_t size;
    uint8_t byte;
    uint64_t expiry_ms; /* or until when to purge */
    int64_t offset_ms;  /* of the clock, when it is set */
};

struct entry {
    uint64_t term;
    uint64_t log_time_ms;
    size_t commands_count;
    struct command commands[COMMANDS_MAX];
};

struct model_value {
    bool present;
    struct map_version version;
    uint64_t expiry_ms;
    uint8_t byte;
    size_t size;
    bool has_nodes;
    struct map_root root;
    size_t node_sizes[TREE_NODES]; /* 0: there is none */
};

static const unsigned FIRST_DATABASES[DATABASES] = {0, 1, 7, 255};

struct model {
    struct model_value values[KEYS_COUNT];
    unsigned databases[DATABASES]; /* of every fourth key */
    int64_t clock_offset_ms;
    struct map_tree next_tree;
    struct map_row rows[MAP_ROW_DATABASES]; /* the kinds before the map's own */
    uint8_t rows_bytes[MAP_ROW_DATABASES][ROW_BYTES_MAX];
};

struct node {
    char *directory;
    struct map *map;
    struct map_checkpoint *checkpoint;
    bool written;
    uint64_t random;
    uint64_t written_index;
    uint64_t loads_count;
    unsigned databases[DATABASES]; /* of every fourth key */
};

/* Of 120 keys no more than 96 are remembered (hash_cache.h). */
static struct map *open_map(const char *directory)
{
    return testing_open_map_with(directory, TESTING_MAP_BYTES, 2048);
}

struct keys {
    uint8_t bytes[KEYS_COUNT][MAP_KEY_BYTES_MAX];
    size_t sizes[KEYS_COUNT];
};

static size_t choose_size(size_t number, uint64_t *random)
{
    static const size_t most[] = {20, 20, 20, 20, MAP_SHORT_KEY_BYTES_MAX - 2, 2000};
    return number < 12    ? number
           : number == 12 ? MAP_KEY_BYTES_MAX
                          : 3 + testing_random_below(random, most[number / DATABASES % 6]);
}

/* Keys of all lengths, among them the empty one and ones that are beginnings of others. Each is in all
 * databases. Some differ at their very end. */
static void make_keys(struct keys *keys, uint64_t *random)
{
    for (size_t i = 0; i < KEYS_COUNT; i += DATABASES) {
        const size_t size = choose_size(i, random);
        uint8_t *bytes = keys->bytes[i];
        if (i >= 12) {
            uint8_t *different = bytes + (size > MAP_SHORT_KEY_BYTES_MAX ? size - 3 : 0);
            different[0] = (uint8_t)testing_random_below(random, 3);
            different[1] = (uint8_t)i;
            different[2] = 0xFF;
        }
        for (size_t j = 0; j < DATABASES; j++) {
            memcpy(keys->bytes[i + j], bytes, size);
            keys->sizes[i + j] = size;
        }
    }
}

/* SWAPDB. */
static void exchange(unsigned databases[DATABASES], const struct command *command)
{
    unsigned *const left = &databases[command->key % DATABASES];
    unsigned *const right = &databases[command->byte % DATABASES];
    const unsigned database = *left;
    *left = *right;
    *right = database;
}

static void fill_value(uint8_t *bytes, uint8_t byte, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (uint8_t)(byte + i);
    }
}

static struct map_value model_to_value(const struct model_value *value, uint8_t *bytes)
{
    if (value->has_nodes) {
        testing_write_root(bytes, &value->root);
        return (struct map_value){.type = (enum map_value_type)(MAP_VALUE_HASH + value->byte % 4),
                                  .has_nodes = true,
                                  .version = value->version,
                                  .expiry_ms = value->expiry_ms,
                                  .bytes = bytes,
                                  .size = MAP_ROOT_BYTES};
    }
    fill_value(bytes, value->byte, value->size);
    return (struct map_value){.type = value->byte % 2 == 0 ? MAP_VALUE_STRING : MAP_VALUE_ANSWER,
                              .version = value->version,
                              .expiry_ms = value->expiry_ms,
                              .bytes = bytes,
                              .size = value->size};
}

static enum map_row_kind row_of(const struct command *command)
{
    return (enum map_row_kind)(command->key % MAP_ROW_DATABASES);
}

/* A key in the same database. */
static size_t new_name_of(const struct command *command)
{
    return (size_t)command->byte % (KEYS_COUNT / DATABASES) * DATABASES + command->key % DATABASES;
}

/* Of a new tree, from node 0 on. */
static size_t first_node_size(const struct command *command, size_t node)
{
    return (command->byte >> node & 1) != 0 ? 0 : command->size + node;
}

static size_t changed_node_size(const struct command *command)
{
    return command->size % 4 == 0 ? 0 : command->size;
}

static bool is_for_drafts(const struct command *command)
{
    return command->operation < OPERATION_PURGE;
}

static struct entry make_entry(uint64_t *random, uint64_t index)
{
    struct entry entry = {.term = 1 + index / 100, .log_time_ms = index * 10};
    entry.commands_count = testing_random_below(random, COMMANDS_MAX + 1);
    for (size_t i = 0; i < entry.commands_count; i++) {
        struct command *command = &entry.commands[i];
        uint64_t choice = testing_random_below(random, 1000);
        command->operation = choice < 330   ? OPERATION_PUT
                             : choice < 370 ? OPERATION_PUT_TREE
                             : choice < 500 ? OPERATION_SET_NODE
                             : choice < 510 ? OPERATION_LOSE_TREE
                             : choice < 550 ? OPERATION_RENAME
                             : choice < 650 ? OPERATION_EXPIRE
                             : choice < 850 ? OPERATION_DELETE
                             : choice < 854 ? OPERATION_CLEAR
                             : choice < 855 ? OPERATION_CLEAR_ALL
                             : choice < 860 ? OPERATION_SWAP
                             : choice < 870 ? OPERATION_CLOCK
                             : choice < 890 ? OPERATION_ADD_TO_ROW
                             : choice < 892 ? OPERATION_REPLACE_ROW
                                            : OPERATION_PURGE;
        command->key = testing_random_below(random, KEYS_COUNT);
        command->byte = (uint8_t)testing_random(random);
        const bool is_large =
            testing_random_below(random, 10) == 0 && command->operation < OPERATION_ADD_TO_ROW;
        command->size = testing_random_below(random, is_large ? VALUE_BYTES_MAX : 30);
        /* Few different times, so that many keys share one. */
        command->expiry_ms =
            testing_random_below(random, 3) == 0 ? 0 : index * 10 + testing_random_below(random, 40) * 50;
        command->offset_ms = (int64_t)testing_random_below(random, 30) * 100 - 1500;
        if (command->expiry_ms != 0 && testing_random_below(random, 3) == 0) {
            command->expiry_ms |= MAP_EXPIRY_IS_WALL_CLOCK;
        }
        if (command->operation == OPERATION_PURGE) {
            command->expiry_ms = index * 10;
            command->size = 1 + testing_random_below(random, 4);
        }
    }
    return entry;
}

/* ---- the model ---- */

static uint64_t model_due_ms(const struct model *model, size_t key)
{
    return map_expiry_due_ms(model->values[key].expiry_ms, model->clock_offset_ms);
}

/* Is this key purged before that one? Log times go first when a moment is due with them. */
static bool model_is_before(const struct model *model, const struct keys *keys, size_t left, size_t right)
{
    const uint64_t left_ms = model->values[left].expiry_ms, right_ms = model->values[right].expiry_ms;
    if (map_expiry_kind(left_ms) != map_expiry_kind(right_ms)) {
        const bool is_moment = map_expiry_kind(left_ms) == MAP_EXPIRY_WALL_CLOCK;
        return model_due_ms(model, left) + (is_moment ? 1 : 0) <= model_due_ms(model, right);
    }
    if (left_ms != right_ms) {
        return left_ms < right_ms;
    }
    if (left % DATABASES != right % DATABASES) {
        return model->databases[left % DATABASES] < model->databases[right % DATABASES];
    }
    uint8_t left_name[MAP_NAME_BYTES_MAX], right_name[MAP_NAME_BYTES_MAX];
    const size_t left_size = map_name_make(left_name, keys->bytes[left], keys->sizes[left]);
    const size_t right_size = map_name_make(right_name, keys->bytes[right], keys->sizes[right]);
    return map_name_compare(left_name, left_size, right_name, right_size) < 0;
}

/* The key that expires first; KEYS_COUNT: none. */
static size_t model_first_expiry(const struct model *model, const struct keys *keys)
{
    size_t first = KEYS_COUNT;
    for (size_t i = 0; i < KEYS_COUNT; i++) {
        const struct model_value *value = &model->values[i];
        if (!value->present || value->expiry_ms == 0) {
            continue;
        }
        if (first == KEYS_COUNT || model_is_before(model, keys, i, first)) {
            first = i;
        }
    }
    return first;
}

static void model_clear(struct model *model, size_t key)
{
    for (size_t i = key % DATABASES; i < KEYS_COUNT; i += DATABASES) {
        model->values[i] = (struct model_value){0};
    }
}

static void model_set_node(struct model_value *value, size_t node, size_t size)
{
    uint8_t bytes[VALUE_BYTES_MAX + TREE_NODES];
    value->node_sizes[node] = size;
    value->root.nodes_sum = value->root.items_bytes = 0;
    for (size_t i = 0; i < TREE_NODES; i++) {
        if (value->node_sizes[i] > 0) {
            const struct map_node_key key = map_node_make_key(0, value->root.tree, i + 1);
            testing_fill_node(bytes, i + 1, value->node_sizes[i]);
            value->root.nodes_sum += map_node_hash(key.bytes, bytes, value->node_sizes[i]);
            value->root.items_bytes += value->node_sizes[i];
        }
    }
}

static void model_change_tree(struct model *model, const struct command *command, struct map_version version)
{
    struct model_value *value = &model->values[command->key];
    if (command->operation == OPERATION_SET_NODE && value->present && value->has_nodes) {
        model_set_node(value, command->byte % TREE_NODES, changed_node_size(command));
        value->version = version;
        return;
    }
    if (command->operation != OPERATION_LOSE_TREE) {
        *value = (struct model_value){.present = true,
                                      .version = version,
                                      .expiry_ms = command->expiry_ms,
                                      .byte = command->byte,
                                      .size = MAP_ROOT_BYTES,
                                      .has_nodes = true,
                                      .root.tree = model->next_tree};
        for (size_t i = 0; i < TREE_NODES; i++) {
            model_set_node(value, i, first_node_size(command, i));
        }
    }
    model->next_tree.number++;
}

static void model_rename(struct model *model, const struct command *command, struct map_version version)
{
    struct model_value moved = model->values[command->key];
    if (moved.present) {
        moved.version = version;
        model->values[command->key].present = false;
        model->values[new_name_of(command)] = moved;
    }
}

static struct model_value model_string(const struct command *command, struct map_version version)
{
    return (struct model_value){.present = true,
                                .version = version,
                                .expiry_ms = command->expiry_ms,
                                .byte = command->byte,
                                .size = command->size};
}

static void model_apply(struct model *model, const struct keys *keys, const struct entry *entry,
                        uint64_t index)
{
    for (size_t i = 0; i < entry->commands_count; i++) {
        const struct command *command = &entry->commands[i];
        struct model_value *value = &model->values[command->key];
        const struct map_version version = {.index = index, .command = (uint32_t)i};
        const enum map_row_kind row = row_of(command);
        switch (command->operation) {
        case OPERATION_PUT:
            *value = model_string(command, version);
            break;
        case OPERATION_PUT_TREE:
        case OPERATION_SET_NODE:
        case OPERATION_LOSE_TREE:
            model_change_tree(model, command, version);
            break;
        case OPERATION_RENAME:
            model_rename(model, command, version);
            break;
        case OPERATION_EXPIRE:
            value->version = version;
            value->expiry_ms = command->expiry_ms;
            break;
        case OPERATION_DELETE:
            value->present = false;
            break;
        case OPERATION_CLEAR:
            model_clear(model, command->key);
            break;
        case OPERATION_CLEAR_ALL:
            memset(model->values, 0, sizeof model->values);
            break;
        case OPERATION_SWAP:
            exchange(model->databases, command);
            break;
        case OPERATION_CLOCK:
            model->clock_offset_ms = command->offset_ms;
            break;
        case OPERATION_PURGE:
            for (size_t n = 0; n < command->size; n++) {
                size_t first = model_first_expiry(model, keys);
                if (first < KEYS_COUNT && model_due_ms(model, first) <= command->expiry_ms) {
                    model->values[first].present = false;
                }
            }
            break;
        case OPERATION_REPLACE_ROW:
            model->rows[row] = (struct map_row){.begun_index = index};
            /* fall through */
        case OPERATION_ADD_TO_ROW:
            fill_value(model->rows_bytes[row] + model->rows[row].size, command->byte, command->size);
            model->rows[row].size += command->size;
            break;
        }
    }
}

/* ---- the maps ---- */

static void node_change_tree(struct map *map, unsigned database, const struct keys *keys,
                             const struct command *command, struct map_version version)
{
    const uint8_t *key = keys->bytes[command->key];
    uint8_t bytes[MAP_ROOT_BYTES];
    struct testing_tree tree = {.database = database};
    struct map_value value;
    if (command->operation == OPERATION_SET_NODE &&
        map_get(map, database, key, keys->sizes[command->key], &value) && value.has_nodes) {
        tree.root = map_root_read((const uint8_t *)"k", 1, &value);
        testing_set_node(map, &tree, 1 + command->byte % TREE_NODES, changed_node_size(command));
    } else {
        value = model_to_value(&(struct model_value){.has_nodes = true, .byte = command->byte}, bytes);
        value.expiry_ms = command->expiry_ms;
        tree.root.tree = MAP_NODE_CALLS.new_tree(map);
        for (size_t i = 0; i < TREE_NODES; i++) {
            testing_set_node(map, &tree, i + 1, first_node_size(command, i));
        }
    }
    testing_write_root(bytes, &tree.root);
    value.bytes = bytes;
    value.version = version;
    if (command->operation != OPERATION_LOSE_TREE) {
        map_put(map, database, key, keys->sizes[command->key], &value);
    } else if (command->size % 2 == 0) {
        map_drop_tree(map, database, tree.root.tree);
    }
}

static void node_run(struct node *node, const struct keys *keys, const struct entry *entry, uint64_t index)
{
    for (size_t i = 0; i < entry->commands_count; i++) {
        const struct command *command = &entry->commands[i];
        const uint8_t *key = keys->bytes[command->key];
        size_t key_size = keys->sizes[command->key];
        const struct map_version version = {.index = index, .command = (uint32_t)i};
        uint8_t bytes[VALUE_BYTES_MAX];
        const struct model_value put = model_string(command, version);
        const unsigned database = node->databases[command->key % DATABASES];
        struct map_value value;
        switch (command->operation) {
        case OPERATION_PUT:
            value = model_to_value(&put, bytes);
            map_put(node->map, database, key, key_size, &value);
            break;
        case OPERATION_PUT_TREE:
        case OPERATION_SET_NODE:
        case OPERATION_LOSE_TREE:
            node_change_tree(node->map, database, keys, command, version);
            break;
        case OPERATION_RENAME:
            map_rename(node->map, database, key, key_size, keys->bytes[new_name_of(command)],
                       keys->sizes[new_name_of(command)], version);
            break;
        case OPERATION_EXPIRE:
            map_put_expiry(node->map, database, key, key_size, version, command->expiry_ms);
            break;
        case OPERATION_DELETE:
            map_delete(node->map, database, key, key_size);
            break;
        case OPERATION_CLEAR:
            map_clear(node->map, database);
            break;
        case OPERATION_CLEAR_ALL:
            map_clear_all(node->map);
            break;
        case OPERATION_SWAP:
            map_swap_databases(node->map, database, node->databases[command->byte % DATABASES]);
            exchange(node->databases, command);
            break;
        case OPERATION_PURGE:
            map_purge(node->map, command->expiry_ms, command->size, NULL, NULL);
            break;
        case OPERATION_CLOCK:
            map_set_clock_offset(node->map, command->offset_ms);
            break;
        case OPERATION_ADD_TO_ROW:
            fill_value(bytes, command->byte, command->size);
            map_append_row(node->map, row_of(command), bytes, command->size);
            break;
        case OPERATION_REPLACE_ROW:
            fill_value(bytes, command->byte, command->size);
            map_replace_row(node->map, row_of(command), bytes, command->size);
            break;
        }
    }
}

static void node_apply(struct node *node, const struct keys *keys, const struct entry *entry, uint64_t index)
{
    map_begin_entry(node->map, index, entry->term, entry->log_time_ms);
    node_run(node, keys, entry, index);
    map_end_entry(node->map, 100);
}

/* Opens the node's map anew and applies what it had applied. */
static void node_replay(struct node *node, const struct keys *keys, const struct entry *entries,
                        uint64_t applied)
{
    node->checkpoint = NULL;
    node->map = open_map(node->directory);
    assert_int_equal(map_get_meta(node->map)->applied_index, node->written_index);
    testing_assert_counts(node->map);
    memcpy(node->databases, FIRST_DATABASES, sizeof FIRST_DATABASES);
    for (uint64_t index = 1; index <= node->written_index; index++) {
        for (size_t i = 0; i < entries[index].commands_count; i++) {
            if (entries[index].commands[i].operation == OPERATION_SWAP) {
                exchange(node->databases, &entries[index].commands[i]);
            }
        }
    }
    for (uint64_t index = node->written_index + 1; index <= applied; index++) {
        node_apply(node, keys, &entries[index], index);
    }
}

/* What is durable of the map is streamed and loaded, in chunks and with memory of any size, and takes its
 * place. */
static void node_load(struct node *node, const struct keys *keys, const struct entry *entries)
{
    uint64_t applied = map_get_meta(node->map)->applied_index;
    size_t capacity = 64 + testing_random_below(&node->random, 5000);
    struct testing_chunks *chunks = testing_take_snapshot(node->map, capacity);
    map_close(node->map);
    char name[16];
    snprintf(name, sizeof name, "-%d", (int)++node->loads_count);
    char *directory = malloc(strlen(node->directory) + sizeof name);
    sprintf(directory, "%s%s", node->directory, name);
    testing_load(chunks, directory, testing_random_below(&node->random, 3) * 5000);
    testing_chunks_free(chunks);
    free(node->directory);
    node->directory = directory;
    node_replay(node, keys, entries, applied);
}

/* Freezes, writes, finishes, crashes or loads, as chance has it. */
static void node_disturb(struct node *node, const struct keys *keys, const struct entry *entries)
{
    struct storage_error error = {{0}};
    uint64_t choice = testing_random_below(&node->random, 100);
    if (choice < 8 && node->checkpoint == NULL) {
        node->checkpoint = map_freeze(node->map);
        node->written = false;
    } else if (choice < 20 && node->checkpoint != NULL && !node->written) {
        assert_ok(map_checkpoint_write(node->checkpoint, &error), error);
        node->written = true;
        node->written_index = map_checkpoint_index(node->checkpoint);
    } else if (choice < 35 && node->checkpoint != NULL && node->written) {
        map_checkpoint_finish(node->map, node->checkpoint);
        node->checkpoint = NULL;
        assert_int_equal(map_durable_index(node->map), node->written_index);
    } else if (choice < 40 && node->checkpoint != NULL && !node->written) {
        node->checkpoint = map_thaw(node->map, node->checkpoint) ? NULL : node->checkpoint;
    } else if (choice < 42) {
        uint64_t applied = map_get_meta(node->map)->applied_index;
        map_close(node->map);
        node_replay(node, keys, entries, applied);
    } else if (choice < 43) {
        node_load(node, keys, entries);
    }
}

struct scanned {
    size_t count;
    uint64_t ordered; /* depends on the order */
    uint64_t digest;
};

static void scan_one(void *context, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    struct scanned *scanned = context;
    uint64_t hash = map_record_hash(key, key_size, value);
    scanned->count++;
    scanned->digest += hash;
    scanned->ordered = scanned->ordered * 31 + hash;
}

static struct scanned scan_all(struct map *map, unsigned database, uint64_t *random)
{
    struct scanned scanned = {0};
    uint64_t cursor = 0;
    do {
        cursor =
            map_scan(map, database, cursor, testing_random_below(random, 12), UINT64_MAX, scan_one, &scanned);
    } while (cursor != 0);
    return scanned;
}

static bool wants_even(void *context, const uint8_t *key, size_t key_size)
{
    (void)context, (void)key;
    return key_size % 2 == 0;
}

/* Those keys of an even length that begin as any of them does. */
static void compare_walk(struct node *node, const struct model *model, const struct keys *keys)
{
    const size_t chosen = testing_random_below(&node->random, KEYS_COUNT);
    const size_t prefix_size = testing_random_below(&node->random, keys->sizes[chosen] + 1);
    const uint8_t *prefix = keys->bytes[chosen];
    struct scanned expected = {0}, walked = {0};
    uint8_t bytes[VALUE_BYTES_MAX];
    for (size_t i = chosen % DATABASES; i < KEYS_COUNT; i += DATABASES) {
        if (model->values[i].present && keys->sizes[i] >= prefix_size && keys->sizes[i] % 2 == 0 &&
            memcmp(keys->bytes[i], prefix, prefix_size) == 0) {
            const struct map_value value = model_to_value(&model->values[i], bytes);
            scan_one(&expected, keys->bytes[i], keys->sizes[i], &value);
        }
    }
    const struct map_walk walk = {.database = model->databases[chosen % DATABASES],
                                  .prefix = prefix,
                                  .prefix_size = prefix_size,
                                  .wants = wants_even,
                                  .visit = scan_one,
                                  .context = &walked};
    assert_true(map_walk_keys(node->map, &walk));
    assert_int_equal(walked.count, expected.count);
    assert_int_equal(walked.digest, expected.digest);
}

static void compare_rows(const struct node *node, const struct model *model)
{
    for (int kind = 0; kind < MAP_ROW_DATABASES; kind++) {
        const struct map_row row = map_get_row(node->map, (enum map_row_kind)kind);
        assert_int_equal(row.begun_index, model->rows[kind].begun_index);
        assert_int_equal(row.size, model->rows[kind].size);
        if (row.size > 0) {
            assert_memory_equal(row.bytes, model->rows_bytes[kind], row.size);
        }
    }
}

static void compare_values(struct map *map, const struct model *model, const struct keys *keys)
{
    uint8_t bytes[VALUE_BYTES_MAX];
    for (size_t i = 0; i < KEYS_COUNT; i++) {
        const struct model_value *expected = &model->values[i];
        const unsigned database = model->databases[i % DATABASES];
        struct map_value found;
        assert_int_equal(map_get(map, database, keys->bytes[i], keys->sizes[i], &found), expected->present);
        if (!expected->present) {
            continue;
        }
        assert_int_equal(found.type, model_to_value(expected, bytes).type);
        assert_int_equal(found.has_nodes, expected->has_nodes);
        assert_int_equal(found.size, expected->size);
        assert_int_equal(found.expiry_ms, expected->expiry_ms);
        assert_int_equal(found.version.index, expected->version.index);
        assert_int_equal(found.version.command, expected->version.command);
        if (found.has_nodes && map_draft_is_on(map)) { /* a draft has no hashes */
            storage_put_u64(bytes + 32, storage_get_u64(found.bytes + 32));
        }
        if (found.size > 0) {
            assert_memory_equal(found.bytes, bytes, found.size);
        }
        for (size_t node = 0; node < TREE_NODES && expected->has_nodes; node++) {
            testing_assert_node(map, database, expected->root.tree, node + 1, expected->node_sizes[node]);
        }
    }
}

/* Some entries of a draft are seen in it, and leave nothing behind. */
static void compare_draft(struct node *node, const struct model *model, const struct keys *keys,
                          uint64_t index)
{
    struct model *drafted = malloc(sizeof *drafted);
    struct node drafting = *node;
    *drafted = *model;
    map_draft_on(node->map);
    drafted->next_tree = MAP_NODE_CALLS.new_tree(node->map);
    drafted->next_tree.number++;
    for (uint64_t i = 1; i <= 20; i++) {
        struct entry entry = make_entry(&node->random, index + i);
        size_t count = 0;
        while (count < entry.commands_count && is_for_drafts(&entry.commands[count])) {
            count++;
        }
        entry.commands_count = count;
        model_apply(drafted, keys, &entry, index + i);
        node_run(&drafting, keys, &entry, index + i);
    }
    compare_values(node->map, drafted, keys);
    map_draft_off(node->map);
    compare_values(node->map, model, keys);
    map_draft_drop(node->map);
    free(drafted);
}

/* In the end the disk has the nodes of the model, and no others. */
static void compare_stored_nodes(struct node *node, const struct model *model)
{
    struct storage_error error = {{0}};
    uint64_t count = 0;
    for (size_t i = 0; i < KEYS_COUNT; i++) {
        const struct model_value *value = &model->values[i];
        for (size_t j = 0; j < TREE_NODES; j++) {
            count += value->present && value->has_nodes && value->node_sizes[j] > 0 ? 1 : 0;
        }
    }
    if (node->checkpoint != NULL) {
        assert_ok(node->written ? STORAGE_OK : map_checkpoint_write(node->checkpoint, &error), error);
        map_checkpoint_finish(node->map, node->checkpoint);
    }
    testing_sweep(node->map);
    assert_int_equal(map_stored_nodes(node->map), count);
}

static void compare(struct node *node, const struct model *model, const struct keys *keys, bool thoroughly)
{
    struct scanned expected_of[DATABASES] = {{0}};
    uint64_t expiring_keys[DATABASES] = {0};
    uint8_t bytes[VALUE_BYTES_MAX];
    for (size_t i = 0; i < KEYS_COUNT; i++) {
        const struct model_value *expected = &model->values[i];
        const size_t group = i % DATABASES;
        struct map_value value = {0};
        if (expected->present) {
            value = model_to_value(expected, bytes);
            expiring_keys[group] += value.expiry_ms != 0 ? 1 : 0;
            scan_one(&expected_of[group], keys->bytes[i], keys->sizes[i], &value);
        }
    }
    assert_null(map_error(node->map));
    for (size_t i = 0; i < DATABASES; i++) {
        const unsigned database = model->databases[i];
        assert_int_equal(map_keys(node->map, database), expected_of[i].count);
        assert_int_equal(map_expiring_keys(node->map, database), expiring_keys[i]);
        if (thoroughly) {
            const struct scanned scanned = scan_all(node->map, database, &node->random);
            assert_int_equal(scanned.count, expected_of[i].count);
            assert_int_equal(scanned.digest, expected_of[i].digest);
        }
    }
    size_t first = model_first_expiry(model, keys);
    uint64_t expiry_ms = 0;
    assert_int_equal(map_next_expiry(node->map, &expiry_ms), first < KEYS_COUNT);
    if (first < KEYS_COUNT) {
        assert_int_equal(expiry_ms, model_due_ms(model, first));
    }
    compare_walk(node, model, keys);
    compare_rows(node, model);
    if (thoroughly) {
        compare_values(node->map, model, keys);
        testing_assert_counts(node->map);
    }
}

static void run_history(const char *directory, uint64_t seed)
{
    uint64_t random = seed;
    struct keys *keys = calloc(1, sizeof *keys);
    struct model *model = calloc(1, sizeof *model);
    struct entry *entries = calloc(ENTRIES_COUNT + 1, sizeof *entries);
    struct node nodes[2] = {{.random = seed * 2 + 1000}, {.random = seed * 2 + 1001}};
    make_keys(keys, &random);
    memcpy(model->databases, FIRST_DATABASES, sizeof FIRST_DATABASES);
    for (size_t i = 0; i < 2; i++) {
        char name[32];
        snprintf(name, sizeof name, "map-%d-%d", (int)seed, (int)i);
        nodes[i].directory = temp_directory_join(directory, name);
        nodes[i].map = open_map(nodes[i].directory);
        memcpy(nodes[i].databases, FIRST_DATABASES, sizeof FIRST_DATABASES);
    }
    for (uint64_t index = 1; index <= ENTRIES_COUNT; index++) {
        entries[index] = make_entry(&random, index);
        model->next_tree = (struct map_tree){.entry = index};
        model_apply(model, keys, &entries[index], index);
        for (size_t i = 0; i < 2; i++) {
            node_apply(&nodes[i], keys, &entries[index], index);
            node_disturb(&nodes[i], keys, entries);
            if (i == 0 && index % 46 == 0) {
                compare_draft(&nodes[i], model, keys, index);
            }
            compare(&nodes[i], model, keys, index % 23 == 0);
        }
        assert_memory_equal(map_get_meta(nodes[0].map), map_get_meta(nodes[1].map), sizeof(struct map_meta));
        if (index % 50 == 0) {
            for (size_t i = 0; i < DATABASES; i++) {
                const struct scanned left = scan_all(nodes[0].map, FIRST_DATABASES[i], &random);
                const struct scanned right = scan_all(nodes[1].map, FIRST_DATABASES[i], &random);
                assert_int_equal(left.ordered, right.ordered);
            }
        }
    }
    for (size_t i = 0; i < 2; i++) {
        compare_stored_nodes(&nodes[i], model);
        map_close(nodes[i].map);
        free(nodes[i].directory);
    }
    free(entries);
    free(model);
    free(keys);
}

TEST_IN_DIRECTORY(pitfall_30_random_histories_agree_with_the_model_whatever_is_written_when)
{
    const char *wanted = getenv("KVD_TEST_SEED"); /* one seed, to look closer */
    if (wanted != NULL) {
        run_history(*state, strtoull(wanted, NULL, 10));
        return;
    }
    for (uint64_t seed = 1; seed <= SEEDS_COUNT; seed++) {
        print_message("seed %d\n", (int)seed);
        run_history(*state, seed);
    }
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
