/* dry_runs.c: writes that change nothing, as SADD of a member that is there.
 *
 * A *dry run* runs a write on a map that it cannot change, and ends at the first change (command.h).
 * If there is none, the command was a read, and its reply is right wherever a read's would be.
 *
 * The first dry run is made at once, on whatever the node has applied. It only chooses the way: so a write
 * that does change something does not wait for a read index first. The second one, after the read index,
 * decides. If that meets a change, the request goes back to its queue, and then into the log.
 *
 * SORT and GEORADIUS need no first dry run: their arguments tell whether they store anything.
 */
#include "dry_runs.h"

#include "clocks.h"
#include "map_pages.h"
#include "replica_state.h"

enum { ARGUMENTS_MAX = 64 }; /* nothing pauses a dry run */

bool dry_runs_are_worth_it(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    struct replica *replica = client->replica;
    struct slot *slot = client_slot(client, number);
    if (slot->needs_entry || client_must_log(client, number) || call->count > ARGUMENTS_MAX ||
        client->kind == CLIENT_REMOTE || !(replica_leads(replica) || client->info.is_plain) ||
        replica->is_within_command || map_is_cold(replica->map)) {
        return false;
    }
    if ((call->command->flags & COMMAND_MAY_STORE) != 0) {
        return call->command->next_odd_key(call->arguments, call->count, 0) == 0;
    }
    struct reply nobody = {.protocol = 2};
    struct command_context context =
        command_call_context(COMMAND_AS_STALE_READ, call, &nobody, replica->map, clocks_stamp_ms(replica));
    struct map_task nobody_waits = {.is_quick = true};
    struct map_task *before = map_set_task(replica->map, &nobody_waits);
    command_run(&context);
    (void)map_set_task(replica->map, before);
    slot->needs_entry = context.outcome == COMMAND_WOULD_CHANGE || nobody_waits.stop != TASK_GOES_ON;
    return !slot->needs_entry;
}
