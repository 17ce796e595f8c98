/* scripting_check.c: what must hold of scripts between two turns. The rules stand beside the fields in
 * scripting_internal.h and scripting.h. */
#include "scripting_internal.h"

#include "batch.h"
#include "replica_state.h"
#include "scripting.h"

static void check_output(const struct script_output *output, bool may_have_commands)
{
    assert(may_have_commands || output->count == 0);
    assert((output->count == 0) == (byte_buffer_size(&output->commands) == 0));
    assert(output->messages_count + output->reads_count <= output->count);
    assert(output->keys_count == 0 || output->keys_at < byte_buffer_size(&output->commands));
}

static void check_job(const struct scripting *scripting)
{
    const struct script_job *job = &scripting->job;
    check_output(&scripting->writes, scripting->task.is_paused);
    check_output(&scripting->transaction, scripting->task.is_paused && transaction_is(job->command));
    if (!scripting->task.is_paused) {
        assert(scripting->running.count == 0 && !scripting->task.locks_map);
        assert(byte_buffer_size(&job->shown) == 0);
        return;
    }
    const struct replica_client *client = scripting->client;
    assert(client->first_slot <= job->number && job->number < client->end_slot);
    const struct slot *slot = client_slot(client, job->number);
    assert(slot->state == SLOT_SCRIPT && slot->command == job->command);
    assert(!job->is_lost && job->term <= raft_get_term(scripting->replica->raft));
    assert(!job->shows_calls || client->kind == CLIENT_REMOTE);
}

static void check_round(const struct replica *replica, const struct scripting *scripting)
{
    const struct users_ahead *users = &scripting->users_ahead;
    assert(scripting->round.is_on || (!scripting->round.is_over && !batch_has_scripts(replica)));
    assert(scripting->round.is_on || scripting->task.is_paused || users->client == NULL);
    assert(users->client != NULL || (!users->has_store && byte_buffer_size(&users->changes) == 0));
    assert(scripting->task.is_paused || !ready_keys_are_left(&scripting->round.waiters.ready));
}

static void check_store(const struct scripting *scripting)
{
    const struct script_state *state = &scripting->state;
    assert(state->store.texts.bytes <= state->store.bytes && state->store.bytes <= SCRIPT_STORE_BYTES_MAX);
    assert(state->store.sent.bytes <= SCRIPT_STORE_SENT_BYTES_MAX);
    assert(scripting->unkept.texts.bytes <= SCRIPT_STORE_SENT_BYTES_MAX);
    assert(!state->ahead_replaces || byte_buffer_size(&state->ahead) > 0);
}

void scripting_check(const struct replica *replica)
{
    const struct scripting *scripting = replica->sessions->scripting;
    check_job(scripting);
    check_round(replica, scripting);
    check_store(scripting);
    FOR_EACH_CLIENT (client, replica) {
        const struct client_scripting *own = client->scripting;
        assert(own->round <= scripting->round.number && own->round_end <= client->end_slot);
        assert(client->kind == CLIENT_REMOTE || (!own->is_tracked_elsewhere && !own->is_monitored_elsewhere));
    }
}
