/* pieces.c: see pieces.h. */
#include "pieces.h"

#include <assert.h>

#include "minimum.h"
#include "prefetch.h"
#include "storage_bytes.h"

enum { PIECES_AHEAD = 64, LISTED_PIECES = 8 * PIECES_LIST_BYTES };

static const uint8_t ZEROS[MAP_NODE_PIECE_BYTES];

struct pieces pieces_create(const struct tree_home *home)
{
    return (struct pieces){
        .home = home, .tree = home->calls->new_tree(home->map), .piece_bytes = home->piece_bytes};
}

struct pieces pieces_read_root(const struct tree_home *home, const uint8_t root[PIECES_ROOT_BYTES])
{
    return (struct pieces){
        .home = home,
        .tree = {storage_get_u64(root), storage_get_u32(root + 8)},

        .piece_bytes = max_u64(1, min_u64(storage_get_u32(root + 12), MAP_NODE_PIECE_BYTES)),
        .size = storage_get_u64(root + 16),
        .stored_bytes = storage_get_u64(root + 24),
        .hash_sum = storage_get_u64(root + 32),
        .has_list = root[48] != 0,
        .lists_count = storage_get_u32(root + 52),
    };
}

void pieces_write_root(const struct pieces *pieces, uint8_t root[PIECES_ROOT_BYTES])
{
    memset(root, 0, PIECES_ROOT_BYTES);
    storage_put_u64(root, pieces->tree.entry);
    storage_put_u32(root + 8, pieces->tree.number);
    storage_put_u32(root + 12, (uint32_t)pieces->piece_bytes);
    storage_put_u64(root + 16, pieces->size);
    storage_put_u64(root + 24, pieces->stored_bytes);
    storage_put_u64(root + 32, pieces->hash_sum);
    root[48] = pieces->has_list;
    storage_put_u32(root + 52, pieces->lists_count);
}

/* ---- reading ---- */

static uint64_t number_of(const struct pieces *pieces, uint64_t index)
{
    return 1 + index + (pieces->has_list ? 1 + index / LISTED_PIECES : 0);
}

static uint64_t number_of_list(uint64_t list)
{
    return 1 + list * (LISTED_PIECES + 1);
}

/* The byte that has this piece's bit. */
static uint8_t get_listing(const struct pieces *pieces, uint64_t index)
{
    const struct tree_home *home = pieces->home;
    struct map_node list;
    if (index / LISTED_PIECES < pieces->lists_count) {
        if (home->calls->get(home->map, home->database, pieces->tree, number_of_list(index / LISTED_PIECES),
                             &list) &&
            list.size == PIECES_LIST_BYTES) {
            return list.bytes[index % LISTED_PIECES / 8];
        }
        home->calls->report_loss(home->map);
    }
    return 0;
}

/* Empty if it is not there. */
static struct map_node get_piece(const struct pieces *pieces, uint64_t index)
{
    const struct tree_home *home = pieces->home;
    struct map_node node;
    if (index * pieces->piece_bytes < pieces->size) {
        if (home->calls->get(home->map, home->database, pieces->tree, number_of(pieces, index), &node) &&
            node.size <= pieces->piece_bytes) {
            return node;
        }
        if (pieces->stored_bytes == pieces->size || (get_listing(pieces, index) >> index % 8 & 1) != 0) {
            home->calls->report_loss(home->map);
        }
    }
    return (struct map_node){.bytes = ZEROS};
}

uint8_t pieces_get_byte(const struct pieces *pieces, uint64_t at)
{
    assert(at < pieces->size);
    if (pieces->home == NULL) {
        return pieces->bytes[at];
    }
    const uint32_t size = (uint32_t)pieces->piece_bytes, index = (uint32_t)at / size,
                   within = (uint32_t)at % size;
    const struct map_node node = get_piece(pieces, index);
    return within < node.size ? node.bytes[within] : 0;
}

void pieces_ask(const struct pieces *pieces, uint64_t at)
{
    const struct tree_home *home = pieces->home;
    (void)home->calls->ask(home->map, home->database, pieces->tree,
                           number_of(pieces, at / pieces->piece_bytes));
}

static void read_ahead(struct pieces_walk *walk, uint64_t index)
{
    const struct pieces *pieces = walk->pieces;
    const struct tree_home *home = pieces->home;
    if (index < walk->asked_end || home->calls->reads_ahead == NULL) {
        return;
    }
    for (walk->asked_end = index;
         walk->asked_end < index + PIECES_AHEAD && walk->asked_end * pieces->piece_bytes < walk->end &&
         home->calls->reads_ahead(home->map);
         walk->asked_end++) {
        (void)home->calls->ask(home->map, home->database, pieces->tree, number_of(pieces, walk->asked_end));
    }
}

bool pieces_walk_next(struct pieces_walk *walk)
{
    const struct pieces *pieces = walk->pieces;
    const uint64_t end = min_u64(walk->end, pieces->size);
    if (pieces->home != NULL && walk->part.size == 0) {
        walk->mark = tree_home_mark(pieces->home);
    } else if (pieces->home != NULL) {
        tree_home_release(pieces->home, walk->mark);
    }
    walk->at += walk->part.size;
    if (walk->at >= end) {
        return false;
    }
    if (pieces->home == NULL) {
        walk->part = (struct argument){pieces->bytes + walk->at, end - walk->at};
        return true;
    }
    const uint64_t index = walk->at / pieces->piece_bytes, within = walk->at % pieces->piece_bytes;
    read_ahead(walk, index);
    const struct map_node node = get_piece(pieces, index);
    walk->part = within < node.size ? (struct argument){node.bytes + within, node.size - within}
                                    : (struct argument){ZEROS, pieces->piece_bytes - within};
    walk->part.size = min_u64(walk->part.size, end - walk->at);
    if (!pace_note(pieces->home->pace, pieces->piece_bytes - node.size)) { /* the map has counted the rest */
        tree_home_release(pieces->home, walk->mark);
        return false;
    }
    return true;
}

void pieces_read(const struct pieces *pieces, uint64_t at, uint8_t *to, size_t size)
{
    memset(to, 0, size);
    FOR_EACH_PART (walk, pieces, at, at + size) {
        memcpy(to + (walk.at - at), walk.part.bytes, walk.part.size);
    }
}

void pieces_append_to(const struct pieces *pieces, struct byte_buffer *to)
{
    (void)byte_buffer_reserve(to, pieces->size);
    FOR_EACH_PART (walk, pieces, 0, pieces->size) {
        byte_buffer_append(to, walk.part.bytes, walk.part.size);
    }
}

struct argument pieces_join(const struct pieces *pieces, struct byte_buffer *room)
{
    if (pieces->home == NULL) {
        return (struct argument){pieces->bytes, pieces->size};
    }
    byte_buffer_consume(room, byte_buffer_size(room));
    pieces_append_to(pieces, room);
    return (struct argument){byte_buffer_front(room), byte_buffer_size(room)};
}

bool pieces_equal(const struct pieces *pieces, struct argument bytes)
{
    if (pieces->size != bytes.size) {
        return false;
    }
    FOR_EACH_PART (walk, pieces, 0, bytes.size) {
        if (memcmp(walk.part.bytes, bytes.bytes + walk.at, walk.part.size) != 0) {
            return false;
        }
    }
    return true;
}

/* ---- writing ---- */

static void add_to_list(struct pieces *pieces, uint64_t index)
{
    const struct tree_home *home = pieces->home;
    const uint8_t byte = (uint8_t)(get_listing(pieces, index) | 1 << index % 8);
    while (pieces->lists_count <= index / LISTED_PIECES) {
        pieces->hash_sum += home->calls->put(home->map, home->database, pieces->tree,
                                             number_of_list(pieces->lists_count++), ZEROS, PIECES_LIST_BYTES);
    }
    pieces->hash_sum +=
        home->calls->overwrite(home->map, home->database, pieces->tree, number_of_list(index / LISTED_PIECES),
                               index % LISTED_PIECES / 8, &byte, 1);
}

static void write_piece(struct pieces *pieces, uint64_t index, struct map_node old, size_t within,
                        struct argument bytes)
{
    const struct tree_home *home = pieces->home;
    const uint64_t number = number_of(pieces, index);
    const size_t end = within + bytes.size;
    uint8_t joined[MAP_NODE_PIECE_BYTES];
    if (end <= old.size) {
        pieces->hash_sum += home->calls->overwrite(home->map, home->database, pieces->tree, number, within,
                                                   bytes.bytes, bytes.size);
        return;
    }
    if (within > 0) {
        memset(joined, 0, within);
        memcpy(joined, old.bytes, old.size);
        memcpy(joined + within, bytes.bytes, bytes.size);
    }
    pieces->hash_sum += home->calls->put(home->map, home->database, pieces->tree, number,
                                         within > 0 ? joined : bytes.bytes, end) -
                        old.hash;
    if (pieces->has_list && old.size == 0) {
        add_to_list(pieces, index);
    }
    pieces->stored_bytes += end - old.size;
}

/* Each step is taken for all bits, so that their cache misses overlap. */
void pieces_set_bits(struct pieces *pieces, const uint64_t *bits, size_t count)
{
    enum { CACHED_BYTES = 2 << 20, HASHED_BYTES = 128 };
    const struct tree_home *home = pieces->home;
    struct map_next_node next[PIECES_BITS_MAX];
    struct map_node old[PIECES_BITS_MAX];
    uint32_t index[PIECES_BITS_MAX], within[PIECES_BITS_MAX];
    uint64_t written = 0; /* a bit for each piece, by its index modulo 64 */
    assert(count > 0 && count <= PIECES_BITS_MAX);
    for (size_t i = 0; i < count; i++) {
        index[i] = (uint32_t)(bits[i] / 8) / (uint32_t)pieces->piece_bytes;
        within[i] = (uint32_t)(bits[i] / 8) % (uint32_t)pieces->piece_bytes;
        next[i] = (struct map_next_node){pieces->tree, number_of(pieces, index[i]), home->database};
    }
    if (pieces->stored_bytes > CACHED_BYTES && !pieces_may_be_cold(pieces)) {
        home->calls->prefetch(home->map, next, count);
    }
    for (size_t i = 0; i < count; i++) {
        old[i] = get_piece(pieces, index[i]);
        const size_t block = min_u64(within[i] - within[i] % HASHED_BYTES, old[i].size);
        prefetch_bytes(old[i].bytes + block, min_u64(HASHED_BYTES, old[i].size - block));
    }
    for (size_t i = 0; i < count; i++) {
        const struct map_node node =
            (written >> index[i] % 64 & 1) != 0 ? get_piece(pieces, index[i]) : old[i];
        const uint8_t before = within[i] < node.size ? node.bytes[within[i]] : 0;
        const uint8_t after = (uint8_t)(before | 1 << bits[i] % 8);
        if (after != before) {
            write_piece(pieces, index[i], node, within[i], (struct argument){&after, 1});
            written |= UINT64_C(1) << index[i] % 64;
        }
    }
}

void pieces_write(struct pieces *pieces, uint64_t at, struct argument bytes)
{
    assert(pieces->piece_bytes > 0 && pieces->piece_bytes <= MAP_NODE_PIECE_BYTES);
    const uint64_t mark = tree_home_mark(pieces->home);
    for (size_t done = 0; done < bytes.size && pace_note(pieces->home->pace, PACE_LOOKUP);) {
        const size_t within = (at + done) % pieces->piece_bytes;
        const size_t size = min_u64(bytes.size - done, pieces->piece_bytes - within);
        const uint64_t index = (at + done) / pieces->piece_bytes;
        write_piece(pieces, index, get_piece(pieces, index), within,
                    (struct argument){bytes.bytes + done, size});
        tree_home_release(pieces->home, mark);
        done += size;
        pieces->size = max_u64(pieces->size, at + done);
    }
}

void pieces_copy(struct pieces *to, const struct pieces *from)
{
    FOR_EACH_PART (walk, from, 0, from->size) {
        if (walk.part.bytes != ZEROS) {
            pieces_write(to, walk.at, walk.part);
        }
    }
    to->size = from->size;
}
