/* sim_wrong_data.c: see sim_wrong_data.h. */
#include "sim_wrong_data.h"

#include "sim_damage.h"
#include "sim_marks.h"

#include "map_inspection.h"
#include "map_internal.h"
#include "page_reads.h"
#include "replica_state.h"
#include "scrub.h"
#include "storage_bytes.h"

#include <inttypes.h>
#include <string.h>

enum { KEY_BYTES = sizeof SIM_MARKS_FIXED_KEY - 1, VALUE_BYTES = sizeof SIM_MARKS_RIGHT - 1 };

enum { KILLED_PER_MILLE = 400 }; /* as soon as it knows, and before it has a copy */

struct sim_wrong_data {
    struct sim_node *node;
    bool is_on_disk;
    uint64_t surplus;     /* of the wrong value's hash over the right one's */
    uint64_t known_us;    /* 0: the node does not know of it */
    uint64_t right_index; /* the value is right again in checkpoints from this entry on; 0: in none */
};

static const uint8_t KEY[] = SIM_MARKS_FIXED_KEY;

static bool get(const struct sim_node *node, struct map_value *value)
{
    return sim_node_raft(node) != NULL &&
           map_get(replica_map(node->replica), SIM_OWN_DATABASE, KEY, KEY_BYTES, value);
}

static bool is_between_entries(const struct sim_node *node)
{
    return sim_node_listens(node) && sim_node_raft(node) != NULL &&
           !map_is_in_entry(replica_map(node->replica)) && map_damage(replica_map(node->replica)) == NULL &&
           !map_is_full(replica_map(node->replica)) && node->replica->page_reads->locks_count == 0;
}

/* As a part of the last entry. */
static void put(const struct sim_node *node, const struct map_value *value)
{
    struct map *map = replica_map(node->replica);
    map->meta.applied_index--;
    map_begin_entry(map, map->meta.applied_index + 1, map->meta.applied_term, 0);
    map_put(map, SIM_OWN_DATABASE, KEY, KEY_BYTES, value);
    map_end_entry(map, 0);
}

/* On the disk, the hash of a record stands before its value. */
static uint64_t write_record(uint8_t *bytes, struct map_value *value, const char *text)
{
    value->bytes = (const uint8_t *)text;
    const uint64_t hash = map_record_hash(KEY, KEY_BYTES, value);
    storage_put_u64(bytes, hash);
    memcpy(bytes + sizeof hash, text, VALUE_BYTES);
    return hash;
}

void sim_wrong_data_make(struct sim_node *node, bool is_on_disk)
{
    struct sim *sim = node->sim;
    struct sim_flip flip = {.size = sizeof(uint64_t) + VALUE_BYTES};
    struct map_value value;
    if (sim->wrong_data != NULL || !is_between_entries(node) || !get(node, &value)) {
        return;
    }
    const uint64_t right = write_record(flip.sound, &value, SIM_MARKS_RIGHT);
    const uint64_t wrong = write_record(flip.damaged, &value, SIM_MARKS_WRONG);
    if (is_on_disk && !sim_damage_flip_in_map(node, &flip)) {
        return;
    }
    if (!is_on_disk) {
        put(node, &value);
    }
    sim_trace(sim, node, SIM_TRACE_STORY, "a value in its %s is wrong now, with a right checksum",
              is_on_disk ? "data file" : "memory");
    node->hits.map_was_hit = true;
    sim->wrong_data = sim_keep(sim, sizeof *sim->wrong_data);
    *sim->wrong_data = (struct sim_wrong_data){node, is_on_disk, wrong - right, 0, 0};
}

bool sim_wrong_data_was_made(const struct sim *sim)
{
    return sim->wrong_data != NULL;
}

bool sim_wrong_data_was_in_memory(const struct sim_node *node)
{
    const struct sim_wrong_data *wrong = node->sim->wrong_data;
    return wrong != NULL && wrong->node == node && !wrong->is_on_disk;
}

bool sim_wrong_data_is_in(const struct sim_node *node)
{
    struct map_value value;
    return node->sim->wrong_data != NULL && node->sim->wrong_data->node == node && get(node, &value) &&
           memcmp(value.bytes, SIM_MARKS_WRONG, VALUE_BYTES) == 0;
}

struct sim_node *sim_wrong_data_find(const struct sim *sim)
{
    return sim->wrong_data != NULL && sim_wrong_data_is_in(sim->wrong_data->node) ? sim->wrong_data->node
                                                                                  : NULL;
}

void sim_wrong_data_watch(struct sim_node *node)
{
    struct sim_wrong_data *wrong = node->sim->wrong_data;
    if (wrong != NULL && wrong->node == node && !node->silent && wrong->known_us == 0 &&
        (node->replica->differs ||
         (node->replica->scrub->map.damage == SCRUB_WHOLE && !node->replica->lacks_map))) {
        wrong->known_us = node->sim->now_us;
        if (sim_random_chance(&node->sim->random, KILLED_PER_MILLE)) {
            node->silent = true;
            node->start_again_in_us = 1;
        }
    }
}

bool sim_wrong_data_may_be_served(const struct sim *sim, uint64_t asked_us)
{
    const struct sim_wrong_data *wrong = sim->wrong_data;
    return wrong != NULL && (wrong->known_us == 0 || asked_us <= wrong->known_us);
}

uint64_t sim_wrong_data_right_digest(const struct sim_node *node)
{
    const struct map *map = replica_map(node->replica);
    uint64_t digest = map->meta.digest;
    if (!sim_wrong_data_is_in(node) || node->sim->wrong_data->is_on_disk) {
        return digest;
    }
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        struct map_database database = map->parts[i].is;
        if (database.number == SIM_OWN_DATABASE) {
            digest -= map_database_digest(&database);
            database.digest -= node->sim->wrong_data->surplus;
            digest += map_database_digest(&database);
        }
    }
    return digest;
}

bool sim_wrong_data_may_be_sent(const struct sim_node *node)
{
    const struct sim_wrong_data *wrong = node->sim->wrong_data;
    return wrong == NULL || wrong->node != node || wrong->is_on_disk ||
           (!sim_wrong_data_is_in(node) &&
            map_durable_index(replica_map(node->replica)) >= wrong->right_index);
}

void sim_wrong_data_end(struct sim *sim)
{
    struct sim_wrong_data *wrong = sim->wrong_data;
    struct map_value value;
    if (wrong != NULL && !wrong->is_on_disk && wrong->known_us == 0 && is_between_entries(wrong->node) &&
        sim_wrong_data_is_in(wrong->node) && get(wrong->node, &value)) {
        sim_trace(sim, wrong->node, SIM_TRACE_STORY, "its wrong value is right again");
        value.bytes = (const uint8_t *)SIM_MARKS_RIGHT;
        put(wrong->node, &value);
        wrong->right_index = map_get_meta(replica_map(wrong->node->replica))->applied_index + 1;
    }
}
