/* first_values.c: see first_values.h. */
#include "first_values.h"

#include "batch.h"
#include "cluster_settings.h"
#include "command_text.h"
#include "eviction_policy.h"
#include "member_story.h"
#include "replica.h"
#include "replica_state.h"

static bool is_new(const struct replica *replica)
{
    return map_get_meta(replica->map)->rules_version == 0;
}

/* A bit for each setting that this node was given, and of which the map has another value. */
static unsigned find_differences(const struct replica *replica)
{
    unsigned differences = 0;
    for (enum cluster_setting setting = 0; setting < CLUSTER_SETTINGS_COUNT; setting++) {
        if ((replica->options.first_values_given >> setting & 1) != 0 &&
            replica->options.first_values[setting] != cluster_setting(replica->map, setting)) {
            differences |= 1U << setting;
        }
    }
    return differences;
}

bool first_values_are_due(const struct replica *replica)
{
    return replica->options.first_values_given != 0 && replica->raft != NULL && is_new(replica) &&
           replica_is_leader(replica) && find_differences(replica) != 0;
}

static bool are_on_their_way(const struct batches *batches)
{
    return batches->in_flight.first != NULL ||
           (batches->unsealed.first != NULL && batches->unsealed.first->has_first_values);
}

/* The writes of other nodes may be waiting already. */
static void add_in_front(struct replica *replica, const struct command_call *call)
{
    struct batch_list *unsealed = &replica->batches->unsealed;
    const struct batch_list behind = *unsealed;
    *unsealed = (struct batch_list){0};
    batch_add_write(replica, (struct requester){0}, call);
    assert(unsealed->count == 1 && unsealed->first != NULL);
    unsealed->first->has_first_values = true;
    if (behind.first != NULL) {
        unsealed->first->number = behind.first->number; /* numbers never fall along the list */
        unsealed->first->next = behind.first;
        unsealed->last = behind.last;
        unsealed->count += behind.count;
    }
}

/* A reload may bring values while the first writes are under way. Then they come too late. */
void first_values_maybe_add(struct replica *replica)
{
    if (!first_values_are_due(replica) || are_on_their_way(replica->batches) || batch_has_scripts(replica)) {
        return;
    }
    const unsigned differences = find_differences(replica);
    const struct command *command = command_by_opcode(COMMAND_OPCODE_CLUSTER_CONFIG);
    struct argument arguments[2 + 2 * CLUSTER_SETTINGS_COUNT] = {command_name_argument(command),
                                                                 argument_of_text("set")};
    char texts[CLUSTER_SETTINGS_COUNT][CLUSTER_SETTING_TEXT_BYTES_MAX];
    uint32_t count = 2;
    for (enum cluster_setting setting = 0; setting < CLUSTER_SETTINGS_COUNT; setting++) {
        if ((differences >> setting & 1) != 0) {
            CLUSTER_SETTING_FORMS[setting].write(texts[setting], replica->options.first_values[setting]);
            arguments[count++] = argument_of_text(CLUSTER_SETTING_FORMS[setting].name);
            arguments[count++] = argument_of_text(texts[setting]);
        }
    }
    add_in_front(replica, &(struct command_call){command, arguments, count, 0});
}

/* ---- warnings: a node that is behind would judge by old values ---- */

unsigned replica_overridden_first_values(const struct replica *replica)
{
    return replica->options.first_values_given != 0 && member_story_has_caught_up(replica) && !is_new(replica)
               ? find_differences(replica)
               : 0;
}

bool replica_lacks_caches(const struct replica *replica)
{
    return replica->options.eviction_policy != EVICT_NOTHING && member_story_has_caught_up(replica) &&
           (is_new(replica) ? replica->options.first_values[CLUSTER_SETTING_CACHES]
                            : cluster_setting(replica->map, CLUSTER_SETTING_CACHES)) == 0;
}
