/* scrub_progress.c: see scrub_progress.h. */
#include "scrub_progress.h"

#include "storage_bytes.h"

#include <assert.h>

static bool has_passed(const struct scrub_progress *progress, unsigned part, const uint8_t *name,
                       size_t name_size)
{
    if (progress->part != part || progress->table != SCRUB_DATA || !progress->has_begun) {
        return progress->part == part && progress->table != SCRUB_DATA;
    }
    assert(progress->position_size > 0);
    return map_name_compare(name, name_size, progress->position, progress->position_size) <= 0;
}

static bool has_met_row(const struct scrub_progress *progress, enum scrub_table index, uint64_t number,
                        const uint8_t *name, size_t name_size)
{
    const uint64_t last =
        index == SCRUB_SCAN ? progress->number : storage_get_u64_big((const uint8_t *)&progress->number);

    if (progress->table != index || !progress->has_begun) {
        return progress->table > index;
    }
    return number != last
               ? number < last
               : map_name_compare(name, name_size, progress->position, progress->position_size) <= 0;
}

uint64_t scrub_progress_unmet_rows(const struct scrub_progress *progress, const uint8_t *name,
                                   size_t name_size, const struct map_record *record)
{
    if (record == NULL) {
        return 0;
    }
    const uint64_t hash = map_name_hash(progress->hash_seed, name, name_size),
                   expiry_ms = record->value.expiry_ms;

    return (has_met_row(progress, SCRUB_SCAN, hash, name, name_size) ? 0 : hash) +
           (expiry_ms != 0 && !has_met_row(progress, SCRUB_EXPIRY, expiry_ms, name, name_size));
}

void scrub_progress_note_change(const struct scrub_progress *progress, unsigned part, const uint8_t *name,
                                size_t name_size, const struct map_record *old_value,
                                const struct map_record *new_value, struct scrub_sum *change)
{
    if (!has_passed(progress, part, name, name_size)) {
        return;
    }
    change->unmet_rows += scrub_progress_unmet_rows(progress, name, name_size, new_value) -
                          scrub_progress_unmet_rows(progress, name, name_size, old_value);
    if (old_value != NULL) {
        change->digest -= old_value->hash;
        change->keys--;
        change->expiring -= old_value->value.expiry_ms != 0 ? 1 : 0;
    }
    if (new_value != NULL) {
        change->digest += new_value->hash;
        change->keys++;
        change->expiring += new_value->value.expiry_ms != 0 ? 1 : 0;
    }
}

void scrub_progress_note_node(const struct scrub_progress *progress, const uint8_t *key, uint64_t old_hash,
                              uint64_t new_hash, struct scrub_sum *change)
{
    if (progress->is_in_tree && map_node_is_same_tree(key, progress->node.bytes) &&
        map_node_get_number(key) <= map_node_get_number(progress->node.bytes)) {
        change->nodes += new_hash - old_hash;
    }
}

void scrub_progress_note_commit(struct scrub_progress *progress, bool cleared, const struct scrub_sum *change)
{
    if (cleared) {
        progress->sum = (struct scrub_sum){0};
    }
    progress->sum.digest += change->digest;
    progress->sum.nodes += change->nodes;
    progress->sum.unmet_rows += change->unmet_rows;
    progress->sum.keys += change->keys;
    progress->sum.expiring += change->expiring;
}
