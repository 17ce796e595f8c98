/* field_times.c: see field_times.h. The items of the second order; times are big-endian:
 *
 * | a                    | b        |
 * | 'f', field           | time (8) |
 * | 't', time (8), field |          |
 */
#include "field_times.h"

#include "collection_internal.h"
#include "tree_change.h"

enum { TIME_BYTES = 8 };

/* Borrowed until the next call. `field` must not lie in the collection's own key. */
static struct argument make_key(struct collection *it, uint8_t kind, uint64_t due_ms, struct argument field)
{
    uint8_t head[1 + TIME_BYTES] = {kind};
    storage_put_u64_big(head + 1, due_ms);
    byte_buffer_consume(&it->key, byte_buffer_size(&it->key));
    byte_buffer_append(&it->key, head, kind == FIELD_TIMES_BY_TIME ? sizeof head : 1);
    byte_buffer_append(&it->key, field.bytes, field.size);
    return (struct argument){byte_buffer_front(&it->key), byte_buffer_size(&it->key)};
}

static uint64_t expiring_count(const struct collection *it)
{
    return it->members.count / 2;
}

static uint64_t find_time(struct collection *it, struct argument field, struct tree_path *path,
                          struct tree_place *place)
{
    if (!collection_has_times(it) ||
        !tree_find(&it->members, make_key(it, FIELD_TIMES_BY_FIELD, 0, field), path, place) ||
        !place->is_there) {
        return 0;
    }
    return place->item.b.size == TIME_BYTES ? storage_get_u64_big(place->item.b.bytes)
                                            : tree_nodes_damaged(&it->nodes);
}

uint64_t field_times_get(struct collection *it, struct argument field)
{
    struct tree_path path;
    struct tree_place place;
    return find_time(it, field, &path, &place);
}

bool field_times_is_due(struct collection *it, struct argument field)
{
    const uint64_t due_ms = it->due_count == 0 ? 0 : field_times_get(it, field);
    return due_ms != 0 && due_ms <= it->nodes.home->now_ms;
}

/* The field that expires as the n-th, from 0 on. False: it is damaged. */
static bool read_by_time(struct collection *it, uint64_t n, uint64_t *due_ms, struct argument *field)
{
    struct tree_walk walk;
    struct item item;
    tree_walk_begin(&walk, &it->members, expiring_count(it) + n, false);
    if (!tree_walk_next(&walk, &item) || item.a.size < 1 + TIME_BYTES ||
        item.a.bytes[0] != FIELD_TIMES_BY_TIME) {
        return tree_nodes_damaged(&it->nodes);
    }
    *due_ms = storage_get_u64_big(item.a.bytes + 1);
    *field = (struct argument){item.a.bytes + 1 + TIME_BYTES, item.a.size - 1 - TIME_BYTES};
    return true;
}

/* ---- changes ---- */

void field_times_clear(struct collection *it, struct argument field)
{
    struct tree_path path;
    struct tree_place place;
    const uint64_t due_ms = find_time(it, field, &path, &place);
    if (due_ms == 0) {
        return;
    }
    const bool is_due = due_ms <= it->nodes.home->now_ms;
    tree_splice(&it->members, &path, &(struct tree_splice){.from = place.from, .to = place.to, .removed = 1});
    if (!collection_take_out(&it->members, make_key(it, FIELD_TIMES_BY_TIME, due_ms, field)) ||
        (is_due && (it->due_count == 0 || !collection_take_out(&it->items, field)))) {
        (void)tree_nodes_damaged(&it->nodes);
        return;
    }
    it->due_count -= is_due ? 1 : 0;
    if (it->members.count == 0) {
        it->members.levels = 0;
    }
}

/* The leaf of a small hash becomes a node, or several: it may be larger than a node is. */
static void begin_times(struct collection *it)
{
    struct tree_nodes *nodes = &it->nodes;
    if (!nodes->has_id) {
        it->items.top = nodes->next++;
        tree_nodes_put(nodes, it->items.top, 0, nodes->small.bytes, nodes->small.size);
        struct tree_path path;
        if (tree_seek_position(&it->items, 0, &path)) {
            tree_splice(&it->items, &path,
                        &(struct tree_splice){.from = NODE_HEAD_BYTES, .to = NODE_HEAD_BYTES});
        }
    }
    it->members.order = TREE_BY_BYTES;
    tree_reset(&it->members);
}

void field_times_set(struct collection *it, struct argument field, uint64_t due_ms)
{
    uint8_t time[TIME_BYTES];
    assert(it->type == COLLECTION_HASH && (due_ms == 0 || due_ms > it->nodes.home->now_ms));
    field_times_clear(it, field);
    if (due_ms == 0 || it->nodes.state != TREE_USABLE) {
        return;
    }
    if (!collection_has_times(it)) {
        begin_times(it);
    }
    storage_put_u64_big(time, due_ms);
    (void)collection_put_in(
        &it->members, &(struct item){make_key(it, FIELD_TIMES_BY_FIELD, 0, field), {time, sizeof time}});
    (void)collection_put_in(&it->members,
                            &(struct item){.a = make_key(it, FIELD_TIMES_BY_TIME, due_ms, field)});
}

bool field_times_remove_due(struct collection *it)
{
    const uint64_t before = it->due_count;
    struct byte_buffer copy = {0};
    struct argument field = {0};
    uint64_t due_ms;
    if (before == 0 || !read_by_time(it, 0, &due_ms, &field)) {
        return false;
    }
    byte_buffer_append(&copy, field.bytes, field.size);
    field_times_clear(it, (struct argument){byte_buffer_front(&copy), field.size});
    byte_buffer_deinit(&copy);
    return it->due_count < before || tree_nodes_damaged(&it->nodes);
}

/* ---- the root ---- */

struct field_times_root field_times_read_root(const uint8_t *root)
{
    const uint8_t *at = root + COLLECTION_ROOT_BYTES;
    return (struct field_times_root){storage_get_u64(at), storage_get_u64(at + 8), storage_get_u64(at + 16),
                                     storage_get_u64(at + 24)};
}

void field_times_write_root(uint8_t *root, const struct field_times_root *times)
{
    uint8_t *at = root + COLLECTION_ROOT_BYTES;
    storage_put_u64(at, times->count);
    storage_put_u64(at + 8, times->first_ms);
    storage_put_u64(at + 16, times->last_ms);
    storage_put_u64(at + 24, times->key_ms);
}

static uint64_t earlier(uint64_t left_ms, uint64_t right_ms)
{
    return left_ms == 0 || (right_ms != 0 && right_ms < left_ms) ? right_ms : left_ms;
}

uint64_t field_times_next_ms(const struct field_times_root *times)
{
    return earlier(times->key_ms, times->first_ms);
}

uint64_t field_times_end_ms(const struct field_times_root *times)
{
    return earlier(times->key_ms, times->last_ms);
}

bool field_times_open(struct collection *it, const uint8_t *root)
{
    const struct field_times_root times = field_times_read_root(root);
    const uint64_t now_ms = it->nodes.home->now_ms;
    uint64_t rank;
    it->members.order = TREE_BY_BYTES;
    it->members.count = 2 * times.count;
    if (times.count == 0 || times.count > it->items.count) {
        return false;
    }
    if (times.first_ms > now_ms) {
        return true;
    }
    if (!tree_rank(&it->members, make_key(it, FIELD_TIMES_BY_TIME, now_ms + 1, (struct argument){0}),
                   &rank)) {
        return false;
    }
    it->due_count = rank - times.count;
    return it->due_count > 0 && it->due_count <= times.count;
}

void field_times_finish_root(struct collection *it)
{
    struct field_times_root times = {.count = expiring_count(it)};
    struct argument field;
    (void)read_by_time(it, 0, &times.first_ms, &field);
    if (times.count == it->items.count) {
        (void)read_by_time(it, times.count - 1, &times.last_ms, &field);
    }
    field_times_write_root(it->root, &times);
}
