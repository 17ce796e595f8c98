/* scrub_progress.c: see scrub_progress.h. */
#include "scrub_progress.h"

#include <assert.h>

static bool has_passed(const struct scrub_progress *progress, unsigned part, const uint8_t *name,
                       size_t name_size)
{
    if (progress->part != part || progress->table != SCRUB_DATA || !progress->has_begun) {
        return false; /* the sum was compared already, or begins with the next slice */
    }
    assert(progress->position_size > 0);
    return map_name_compare(name, name_size, progress->position, progress->position_size) <= 0;
}

void scrub_progress_note_change(const struct scrub_progress *progress, unsigned part, const uint8_t *name,
                                size_t name_size, const struct map_record *old_value,
                                const struct map_record *new_value, struct scrub_sum *change)
{
    if (!has_passed(progress, part, name, name_size)) {
        return;
    }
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
    progress->sum.keys += change->keys;
    progress->sum.expiring += change->expiring;
}
