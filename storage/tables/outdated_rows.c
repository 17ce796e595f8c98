/* outdated_rows.c: see outdated_rows.h. */
#include "outdated_rows.h"

#include "map_record.h"
#include "storage_bytes.h"
#include "storage_hash.h"

#include <assert.h>
#include <string.h>

MDB_val outdated_rows_make_key(uint8_t room[MAP_NAME_BYTES_MAX], unsigned run, struct expiry_row row)
{
    assert(run < OUTDATED_RUNS && row.name.mv_size <= OUTDATED_NAME_BYTES_MAX);
    room[0] = (uint8_t)run;
    storage_put_u64_big(room + 1, row.expiry_ms);
    memcpy(room + OUTDATED_HEAD_BYTES, row.name.mv_data, row.name.mv_size);
    return (MDB_val){OUTDATED_HEAD_BYTES + row.name.mv_size, room};
}

uint64_t outdated_rows_checksum(MDB_val key)
{
    return storage_hash_chain(0, key.mv_data, key.mv_size);
}

static bool is_sound(MDB_val key, MDB_val value)
{
    return key.mv_size > OUTDATED_HEAD_BYTES && key.mv_size <= MAP_NAME_BYTES_MAX &&
           value.mv_size == sizeof(uint64_t) && storage_get_u64(value.mv_data) == outdated_rows_checksum(key);
}

unsigned outdated_rows_find(const struct lmdb_tree *table, struct expiry_row row)
{
    uint8_t room[MAP_NAME_BYTES_MAX];

    if (table->records_count == 0 || row.name.mv_size > OUTDATED_NAME_BYTES_MAX) {
        return OUTDATED_RUNS;
    }
    for (unsigned run = 0; run < OUTDATED_RUNS; run++) {
        const MDB_val key = outdated_rows_make_key(room, run, row);
        MDB_val value;

        if (lmdb_tree_get(table, &key, &value, &(const uint8_t *){NULL}) == 0 && is_sound(key, value)) {
            return run;
        }
    }
    return OUTDATED_RUNS;
}

bool outdated_rows_have(const struct lmdb_tree *table, const MDB_val *key, const MDB_val *value)
{
    return key->mv_size == sizeof(uint64_t) &&
           outdated_rows_find(table, (struct expiry_row){storage_get_u64_big(key->mv_data), *value}) <
               OUTDATED_RUNS;
}

/* ---- all runs in one order ---- */

struct run {
    struct lmdb_cursor cursor;
    struct expiry_row row; /* without a name: it has ended */
};

static bool is_before(struct expiry_row left, struct expiry_row right)
{
    return left.expiry_ms != right.expiry_ms ? left.expiry_ms < right.expiry_ms
                                             : map_name_compare(left.name.mv_data, left.name.mv_size,
                                                                right.name.mv_data, right.name.mv_size) < 0;
}

/* `moved`: the result of its cursor. */
static int take_row(struct run *run, unsigned number, int moved)
{
    run->row = (struct expiry_row){0};
    if (moved != 0 || !is_sound(run->cursor.key, run->cursor.value)) {
        return moved == MDB_NOTFOUND ? MDB_SUCCESS : MDB_CORRUPTED;
    }
    uint8_t *key = run->cursor.key.mv_data;

    if (key[0] == number) {
        run->row.expiry_ms = storage_get_u64_big(key + 1);
        run->row.name = (MDB_val){run->cursor.key.mv_size - OUTDATED_HEAD_BYTES, key + OUTDATED_HEAD_BYTES};
    }
    return MDB_SUCCESS;
}

static int open_run(struct run *run, unsigned number, const struct lmdb_tree *table, struct expiry_row from)
{
    uint8_t room[MAP_NAME_BYTES_MAX];
    const MDB_val key = outdated_rows_make_key(room, number, from);
    int moved = lmdb_cursor_seek(&run->cursor, table, &key, NULL);

    if (moved == 0 &&
        map_name_compare(run->cursor.key.mv_data, run->cursor.key.mv_size, room, key.mv_size) < 0) {
        moved = lmdb_cursor_next(&run->cursor);
    }
    return take_row(run, number, moved);
}

/* OUTDATED_RUNS: all have ended. */
static unsigned find_first(const struct run runs[OUTDATED_RUNS])
{
    unsigned first = OUTDATED_RUNS;

    for (unsigned i = 0; i < OUTDATED_RUNS; i++) {
        if (runs[i].row.name.mv_size > 0 &&
            (first == OUTDATED_RUNS || is_before(runs[i].row, runs[first].row))) {
            first = i;
        }
    }
    return first;
}

int outdated_rows_list(const struct lmdb_tree *table, struct expiry_row from, struct expiry_row *rows,
                       size_t *count)
{
    struct run runs[OUTDATED_RUNS];
    const size_t count_max = *count;
    int result = MDB_SUCCESS;

    for (unsigned i = 0; i < OUTDATED_RUNS && result == 0; i++) {
        result = open_run(&runs[i], i, table, from);
    }
    for (*count = 0; *count < count_max && result == 0; ++*count) {
        const unsigned first = find_first(runs);

        if (first == OUTDATED_RUNS) {
            break;
        }
        rows[*count] = runs[first].row;
        result = take_row(&runs[first], first, lmdb_cursor_next(&runs[first].cursor));
    }
    return result;
}
