/* trials.c: writes that change nothing, as SADD of a member that is there.
 *
 * A *trial* runs a write on a map that it cannot change, and ends at the first change (context->trial.is_on).
 * If there is none, the command was a read, and its reply is right wherever a read's would be.
 *
 * The first trial is made at once, on whatever the node has applied. It only chooses the way: so a write that
 * does change something does not wait for a read index first. The second one, after the read index, decides.
 * If that meets a change, the request goes back to its queue, and then into the log.
 *
 * SORT and GEORADIUS need no first trial: their arguments tell whether they store anything.
 */
#include "trials.h"

#include "clocks.h"
#include "map_pages.h"
#include "replica_state.h"

enum { ARGUMENTS_MAX = 64 }; /* nothing pauses a trial */

bool trials_are_worth_it(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    struct replica *replica = client->replica;
    struct slot *slot = client_slot(client, number);
    if (slot->needs_entry || client_must_log(client, number) || call->count > ARGUMENTS_MAX ||
        client->proposed_count > 0 || client->kind == CLIENT_REMOTE ||
        !(replica_leads(replica) || client->info.is_plain) || replica->is_within_command ||
        map_is_cold(replica->map)) {
        return false;
    }
    if ((call->command->flags & COMMAND_MAY_STORE) != 0) {
        return call->command->next_odd_key(call->arguments, call->count, 0) == 0;
    }
    struct reply nobody = {.protocol = 2};
    struct command_context context = {
        .command = call->command,
        .arguments = call->arguments,
        .arguments_count = call->count,
        .reply = &nobody,
        .database = call->database,
        .map = replica->map,
        .log_time_ms = clocks_stamp_ms(replica),
        .trial.is_on = true,
    };
    struct page_waiter nobody_waits = {.is_quick = true};
    struct page_waiter *before = map_set_waiter(replica->map, &nobody_waits);
    command_run(&context);
    (void)map_set_waiter(replica->map, before);
    slot->needs_entry = context.trial.would_change || nobody_waits.has_missed;
    return !slot->needs_entry;
}
