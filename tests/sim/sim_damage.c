/* sim_damage.c: see sim_damage.h. */
#include "sim_damage.h"

#include "sim_check.h"
#include "sim_marks.h"
#include "sim_operator.h"
#include "sim_promise.h"
#include "sim_rejoin.h"
#include "sim_situation.h"
#include "sim_wrong_data.h"

#include "map_inspection.h"
#include "minimum.h"
#include "replica_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    MINUTE_US = 60 * 1000 * 1000,
    WATCH_US = 200000,
    HOPELESS_US = 6000000, /* a node has found its damage by then, and has had time to act */
    NODES_MIN = 3,
    NODES_MAX = SIM_NODES_MAX - SIM_DAMAGE_NEW_IDS - SIM_DAMAGE_NEWCOMERS,
    SCRUB_RATE_MIN = 100000,
    DIGEST_INTERVAL_MAX = 50,
    FLIPS_MAX = SIM_MARKS_KEYS + 1,
    FOLDER_BYTES = 200,
    ENTRIES_SEARCHED_MAX = 40,
};

struct sim_damage {
    struct sim *sim;
    struct sim_random random;
    struct sim_flip flips[SIM_NODES_MAX][FLIPS_MAX]; /* in the live map of each node */
    uint32_t flips_count[SIM_NODES_MAX];
    uint32_t hit_keys; /* a bit for each */
    uint32_t ids_left, newcomers_count;
    uint64_t hopeless_us; /* since then; 0: repairs can end */
};

void sim_damage_fit_knobs(struct sim_knobs *knobs)
{
    /* The leader chooses new ids here, so no operator may. Marks must stay as they are, to be found. */
    static const enum sim_knob_number DROPPED[] = {SIM_KNOB_changes_per_minute,
                                                   SIM_KNOB_wipes_per_minute,
                                                   SIM_KNOB_old_copies_per_minute,
                                                   SIM_KNOB_twins_per_minute,
                                                   SIM_KNOB_two_disks,
                                                   SIM_KNOB_sites,
                                                   SIM_KNOB_compression,
                                                   SIM_KNOB_flushes_per_mille,
                                                   SIM_KNOB_node_bytes,
                                                   SIM_KNOB_map_kib,
                                                   SIM_KNOB_large_values,
                                                   SIM_KNOB_link_bytes_per_ms,
                                                   SIM_KNOB_faults_at_formation};
    for (size_t i = 0; i < sizeof DROPPED / sizeof *DROPPED; i++) {
        sim_knob_set(knobs, DROPPED[i], sim_knob_neutral(DROPPED[i]));
    }
    knobs->snapshots = 1;
    knobs->nodes = min_u64(max_u64(knobs->nodes, NODES_MIN), NODES_MAX);
    knobs->scrub_rate = max_u64(knobs->scrub_rate, SCRUB_RATE_MIN);
    knobs->digest_interval = min_u64(knobs->digest_interval, DIGEST_INTERVAL_MAX);
}

static uint64_t draw(struct sim_damage *damage, uint64_t limit)
{
    return sim_random_below(&damage->random, limit);
}

/* ---- files --------------------------------------------------------------------------------------- */

struct folder {
    char path[FOLDER_BYTES];
};

static struct folder map_folder(const struct sim_node *node)
{
    struct folder folder;
    (void)snprintf(folder.path, sizeof folder.path, "%s/map-%" PRIu64, node->directory, node->map_generation);
    return folder;
}

/* A compaction copies a damaged record as it is, and the map goes over to the copy before that is renamed. */
static struct folder compacted_folder(const struct sim_node *node)
{
    struct folder folder;
    (void)snprintf(folder.path, sizeof folder.path, "%s/map-%" PRIu64 ".new", node->directory,
                   node->map_generation);
    return folder;
}

static struct folder log_folder(const struct sim_node *node)
{
    struct folder folder;
    (void)snprintf(folder.path, sizeof folder.path, "%s/log", node->directory);
    return folder;
}

static void for_each_flip(struct sim_node *node, size_t (*change)(const struct sim_flip *, const char *))
{
    const struct sim_damage *damage = node->sim->damage;
    for (uint32_t i = 0; damage != NULL && i < damage->flips_count[node->number]; i++) {
        (void)change(&damage->flips[node->number][i], map_folder(node).path);
        (void)change(&damage->flips[node->number][i], compacted_folder(node).path);
    }
}

bool sim_damage_flip_in_map(struct sim_node *node, const struct sim_flip *flip)
{
    struct sim_damage *damage = node->sim->damage;
    struct sim_flip *flips = damage->flips[node->number];
    uint32_t *count = &damage->flips_count[node->number];
    if (sim_flip_make(flip, map_folder(node).path) == 0) {
        return false;
    }
    uint32_t at = 0;
    while (at < *count && memcmp(flips[at].sound, flip->sound, sizeof flip->sound) != 0) {
        at++;
    }
    flips[at] = *flip;
    *count += at == *count;
    node->hits.map_was_hit = true;
    return true;
}

/* A later value of a key that was hit has the same mark. So only what was flipped may flip again. */
void sim_damage_look_past(struct sim_node *node, void (*check)(struct sim_node *node))
{
    const struct sim_damage *damage = node->sim->damage;
    struct sim_flip_places places = {0};
    for (uint32_t i = 0; damage != NULL && i < damage->flips_count[node->number]; i++) {
        sim_flip_hide(&damage->flips[node->number][i], map_folder(node).path, &places);
        sim_flip_hide(&damage->flips[node->number][i], compacted_folder(node).path, &places);
    }
    check(node);
    sim_flip_show(&places);
}

void sim_damage_forget_map(struct sim_node *node)
{
    if (node->sim->damage != NULL) {
        node->sim->damage->flips_count[node->number] = 0;
    }
}

static void mend_map(struct sim_node *node)
{
    for_each_flip(node, sim_flip_undo);
    sim_damage_forget_map(node);
}

static void mend_entries(struct sim_node *node)
{
    const struct sim_flip flip = sim_flip_of_text(SIM_MARKS_BEGIN);
    (void)sim_flip_undo(&flip, log_folder(node).path);
    node->hits.entry_index = 0;
}

bool sim_damage_has_hit_key(const struct sim *sim, unsigned key)
{
    return (sim->damage->hit_keys >> key & 1) != 0;
}

bool sim_damage_explains(const struct sim_node *node, const struct disk_job *job)
{
    return job->status == STORAGE_CORRUPT &&
           (job->map != NULL ? node->hits.map_was_hit : node->hits.log_was_hit);
}

/* ---- the kinds of damage ------------------------------------------------------------------------- */

static void hit_value(struct sim_node *node, unsigned key)
{
    char mark[SIM_MARKS_TEXT_BYTES];
    (void)snprintf(mark, sizeof mark, SIM_MARKS_OF_KEY, key);
    const struct sim_flip flip = sim_flip_of_text(mark);
    if (sim_damage_flip_in_map(node, &flip)) {
        sim_trace(node->sim, node, SIM_TRACE_STORY, "a bit flips in its data file, in the key target:%u",
                  key);
        node->sim->damage->hit_keys |= 1U << key;
    }
}

/* A node whose log is hit may come back under a new id. */
static bool take_id(struct sim_node *node)
{
    struct sim_damage *damage = node->sim->damage;
    if (!node->hits.log_was_hit && damage->ids_left > 0) {
        damage->ids_left--;
        node->hits.log_was_hit = true;
    }
    return node->hits.log_was_hit;
}

/* Not the last write: that would be a log in doubt, which no flipped bit tells from a torn write. */
static void hit_entry(struct sim_node *node, uint64_t before_end)
{
    struct sim *sim = node->sim;
    const uint64_t last = min_u64(sim_check_committed(sim), node->hits.index_before_write);
    const uint64_t base = sim_promise_base_index(node);
    for (uint64_t back = before_end; back < before_end + ENTRIES_SEARCHED_MAX && base + back < last; back++) {
        const struct raft_entry *entry = sim_promise_committed_entry(sim, last - back);
        const char *found = entry == NULL || entry->payload == NULL || !sim_promise_holds(node, entry->id)
                                ? NULL
                                : memmem(entry->payload->bytes, entry->payload->size, SIM_MARKS_BEGIN,
                                         strlen(SIM_MARKS_BEGIN));
        if (found == NULL) {
            continue;
        }
        char mark[sizeof SIM_MARKS_EXAMPLE] = "";
        memcpy(mark, found, sizeof mark - 1);
        const struct sim_flip flip = sim_flip_of_text(mark);
        if (take_id(node) && sim_flip_make(&flip, log_folder(node).path) > 0) {
            sim_trace(sim, node, SIM_TRACE_STORY, "a bit flips in its log, in entry %" PRIu64,
                      entry->id.index);
            node->hits.entry_index = max_u64(node->hits.entry_index, entry->id.index);
        }
        return;
    }
}

static void hit_log(struct sim_node *node)
{
    if (take_id(node)) {
        sim_trace(node->sim, node, SIM_TRACE_STORY, "its log cannot be opened any more");
        node->hits.log_is_unreadable = true;
        sim_node_kill(node, "");
        sim_node_start_in(node, sim_around(node->sim, node->sim->knobs.down_ms * 1000));
    }
}

static bool has_files(const struct sim_node *node)
{
    return node->runs && node->map_generation != 0 && !node->rejoin.stands_in;
}

static struct sim_node *draw_node(struct sim_damage *damage)
{
    struct sim *sim = damage->sim;
    struct sim_node *nodes[SIM_NODES_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (has_files(sim->nodes[i])) {
            nodes[count++] = sim->nodes[i];
        }
    }
    return count == 0 ? NULL : nodes[draw(damage, count)];
}

/* Nodes that are hit together lose the same key or entry, or each another one. */
static void hit_nodes(struct sim_damage *damage, struct sim_node *first, uint64_t others_percent)
{
    enum kind { VALUE, ENTRY, LOG, KINDS };
    struct sim *sim = damage->sim;
    const bool is_same = draw(damage, 3) == 0, is_mixed = draw(damage, 4) == 0;
    uint64_t kind = draw(damage, KINDS), place = draw(damage, SIM_MARKS_KEYS);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct sim_node *node = sim->nodes[i];
        if (!has_files(node) || (node != first && draw(damage, 100) >= others_percent)) {
            continue;
        }
        kind = is_mixed ? draw(damage, KINDS) : kind;
        place = is_same ? place : draw(damage, SIM_MARKS_KEYS);
        if (kind == VALUE) {
            hit_value(node, (unsigned)place);
        } else if (kind == ENTRY) {
            hit_entry(node, place * place);
        } else {
            hit_log(node);
        }
    }
}

static void plan(struct sim_damage *damage, sim_event_function *fire, uint64_t mean_us)
{
    sim_after(damage->sim, mean_us / 4 + draw(damage, mean_us * 3 / 2 + 1), fire, damage, 0);
}

/* SPOP draws by the digest, so one wrong value in memory would soon be many. */
static void on_wrong_data(void *target, uint64_t is_on_disk)
{
    struct sim_node *node = target;
    if (node->sim->faults_may_begin) {
        sim_wrong_data_make(node, is_on_disk != 0 || node->sim->knobs.collections_percent > 0);
    }
}

/* In half of the cases all nodes have found a damaged key by then, so that the node gets no copy. */
static void plan_wrong_data(struct sim_damage *damage, struct sim_node *node)
{
    struct sim *sim = damage->sim;
    const bool lacks_copy = !sim_wrong_data_was_made(sim) && damage->hopeless_us == 0 && draw(damage, 2) == 0;
    for (uint32_t i = 0; i < sim->nodes_count && lacks_copy; i++) {
        if (has_files(sim->nodes[i])) {
            hit_value(sim->nodes[i], (unsigned)draw(damage, SIM_MARKS_KEYS) | 1);
        }
    }
    sim_after(sim, lacks_copy ? HOPELESS_US / 2 : 1, on_wrong_data, node, draw(damage, 2));
}

static void on_damage(void *target, uint64_t number)
{
    static const uint64_t OTHERS_PERCENTS[] = {0, 0, 0, 35, 35, 100};
    struct sim_damage *damage = target;
    struct sim *sim = damage->sim;
    struct sim_node *node = draw_node(damage);
    (void)number;
    if (!sim->faults_may_begin) {
        return;
    }
    sim_note(sim, 42, 0);
    if (node != NULL && draw(damage, 100) < sim->knobs.wrong_data_percent) {
        plan_wrong_data(damage, node);
    } else if (node != NULL && damage->hopeless_us == 0) {
        hit_nodes(damage, node, OTHERS_PERCENTS[draw(damage, sizeof OTHERS_PERCENTS / sizeof(uint64_t))]);
    }
    plan(damage, on_damage, MINUTE_US / sim->knobs.damage_per_minute);
}

/* ---- what is left of it -------------------------------------------------------------------------- */

static void ignore_entry(void *context, const struct log_entry *entry)
{
    (void)context;
    (void)entry;
}

/* A bit in the journal matters only to a start after a crash, and not at all once LMDB has the entry. */
static bool has_harmless_flips(const struct sim_node *node)
{
    struct storage_error error;
    return !node->sim->faults_may_begin && node->log != NULL &&
           log_store_read(node->log, sim_promise_base_index(node) + 1, node->hits.entry_index, SIZE_MAX,
                          ignore_entry, NULL, &error) == STORAGE_OK;
}

/* Later writes take the place of damaged values, and the log drops old entries. */
static void forget_what_is_gone(struct sim_node *node)
{
    if (node->hits.entry_index != 0 &&
        (node->hits.entry_index <= sim_promise_base_index(node) || has_harmless_flips(node))) {
        mend_entries(node);
    }
    if (node->sim->damage->flips_count[node->number] > 0 && sim_node_raft(node) != NULL &&
        map_damage(replica_map(node->replica)) == NULL && !sim_wrong_data_is_in(node) &&
        !map_has_damaged_record(replica_map(node->replica))) {
        mend_map(node);
    }
}

static bool has_sound_log(const struct sim_node *node)
{
    return node->runs && !node->hits.log_is_unreadable && !node->rejoin.stands_in &&
           node->hits.entry_index == 0;
}

static bool is_sound(const struct sim_node *node)
{
    return has_sound_log(node) && node->sim->damage->flips_count[node->number] == 0 &&
           !sim_wrong_data_is_in(node) &&
           (sim_node_raft(node) == NULL || !replica_is_repairing(node->replica));
}

/* Otherwise it needs a snapshot itself, and is no copy for the others. */
static bool can_catch_up(const struct sim_node *node)
{
    const struct sim *sim = node->sim;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const uint64_t base = has_sound_log(sim->nodes[i]) ? sim_promise_base_index(sim->nodes[i]) : 0;
        if (!sim_promise_holds(node, (struct raft_entry_id){sim_check_committed_term(sim, base), base})) {
            return false;
        }
    }
    return true;
}

/* A wrong value that was put right in memory stays in the node's last checkpoint until more is committed. */
static bool can_give_copy(const struct sim_node *node)
{
    return is_sound(node) && can_catch_up(node) &&
           (sim_node_raft(node) == NULL || sim_wrong_data_may_be_sent(node));
}

/* By each configuration that may count. */
static bool can_repairs_end(const struct sim *sim)
{
    const uint64_t committed = sim_members_committed(sim)->id.index;
    const struct sim_configuration *other;
    uint64_t logs = 0, sound = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        logs |= (uint64_t)has_sound_log(sim->nodes[i]) << i;
        sound |= (uint64_t)can_give_copy(sim->nodes[i]) << i;
    }
    for (size_t i = 0; (other = sim_members_at(sim, i)) != NULL; i++) {
        if (other->id.index >= committed && (!sim_members_is_majority(&other->membership, logs) ||
                                             sim_members_count(&other->membership, sound) == 0)) {
            return false;
        }
    }
    return true;
}

static void mend_all(struct sim *sim)
{
    sim_trace(sim, NULL, SIM_TRACE_STORY, "too much is damaged: now all disks read right again");
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct sim_node *node = sim->nodes[i];
        if (node->runs && node->map_generation != 0 && !is_sound(node) && node->rejoin.number == 0) {
            sim_node_kill(node, "");
            mend_map(node);
            mend_entries(node);
            node->hits.log_is_unreadable = false;
            sim_node_start_in(node, 1);
        }
    }
}

static void let_join(struct sim_damage *damage, uint64_t in_us)
{
    const struct sim *sim = damage->sim;
    if (damage->ids_left > 0 && damage->newcomers_count < SIM_DAMAGE_NEWCOMERS) {
        damage->ids_left--;
        sim_rejoin_start_newcomer(sim->nodes[sim->nodes_count - ++damage->newcomers_count], in_us);
    }
}

/* That leader may not have written a checkpoint since it joined. */
static void on_new_leader(void *target, uint64_t number)
{
    struct sim_damage *damage = target;
    struct sim_node *node = draw_node(damage);
    (void)number;
    if (!damage->sim->faults_may_begin || node == NULL || damage->hopeless_us != 0) {
        return;
    }
    if (draw(damage, 2) == 0) {
        let_join(damage, 1);
    } else if (node != sim_find_leader(damage->sim)) {
        hit_nodes(damage, node, 0);
    }
}

static void let_joined_node_lead(struct sim_damage *damage)
{
    struct sim_node *leader = sim_find_leader(damage->sim), *node = draw_node(damage);
    if (leader != NULL && !leader->joins && sim_node_listens(leader) && node != NULL && node->joins) {
        sim_node_set_time(leader);
        if (replica_transfer_leadership(leader->replica, node->id)) {
            sim_trace(damage->sim, leader, SIM_TRACE_STORY,
                      "hands over to node %" PRIu64 ", which has joined", node->id);
            if (draw(damage, 2) == 0) {
                plan(damage, on_new_leader, WATCH_US);
            }
        }
        sim_node_wake(leader);
    }
}

static void on_watch(void *target, uint64_t number)
{
    struct sim_damage *damage = target;
    struct sim *sim = damage->sim;
    (void)number;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (has_files(sim->nodes[i])) {
            forget_what_is_gone(sim->nodes[i]);
        }
    }
    if (can_repairs_end(sim)) {
        damage->hopeless_us = 0;
    } else if (damage->hopeless_us == 0) {
        damage->hopeless_us = sim->now_us;
    } else if (sim->now_us - damage->hopeless_us > HOPELESS_US) {
        mend_all(sim);
        damage->hopeless_us = 0;
    }
    sim_rejoin_remove_abandoned(sim);
    if (sim->faults_may_begin) {
        let_joined_node_lead(damage);
    }
    sim_after(sim, WATCH_US, on_watch, damage, 0);
}

void sim_damage_begin(struct sim *sim)
{
    if (sim->knobs.damage == 0) {
        return;
    }
    struct sim_damage *damage = sim->damage = sim_keep(sim, sizeof *damage);
    damage->sim = sim;
    damage->random = sim_random_for(sim, 2210);
    damage->ids_left = SIM_DAMAGE_NEW_IDS;
    if (draw(damage, 3) != 0) {
        let_join(damage, 1 + draw(damage, sim->knobs.duration_ms * 1000 / 2 + 1));
    }
    plan(damage, on_damage, MINUTE_US / sim->knobs.damage_per_minute);
    sim_after(sim, WATCH_US, on_watch, damage, 0);
}

bool sim_damage_is_over(struct sim *sim)
{
    sim_wrong_data_end(sim);
    for (uint32_t i = 0; i < sim->nodes_count && sim->damage != NULL; i++) {
        const struct sim_node *node = sim->nodes[i];
        if (node->runs &&
            (sim_node_raft(node) == NULL || !is_sound(node) || node->replica->is_damaged ||
             node->replica->differs || !sim_wrong_data_may_be_sent(node) || sim_rejoin_is_under_way(node))) {
            return false;
        }
    }
    return true;
}
