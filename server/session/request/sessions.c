/* sessions.c: all clients of this node together, as the turn sees them. */
#include "sessions.h"

#include "access.h"
#include "answers.h"
#include "audit.h"
#include "blocking.h"
#include "channels.h"
#include "client.h"
#include "doubts.h"
#include "errands.h"
#include "held_logins.h"
#include "idle_clients.h"
#include "locked_read.h"
#include "old_rights.h"
#include "pause.h"
#include "pipeline.h"
#include "plain_clients.h"
#include "reads.h"
#include "remote_scripts.h"
#include "replica.h"
#include "replica_state.h"
#include "scripting.h"
#include "sentinel_events.h"
#include "subscribers.h"

void sessions_start(struct replica *replica)
{
    replica->requesters = &CLIENT_ANSWERS;
    replica->sessions->access = access_create();
    replica->sessions->scripting = scripting_create();
    replica->sessions->locked_read = locked_read_create();
    replica->sessions->held_logins = held_logins_create(replica->options.seed);
    replica->sessions->parked_next_ms = UINT64_MAX;
    replica->sessions->output_check_ms = UINT64_MAX;
}

void sessions_close(struct replica *replica)
{
    while (replica->sessions->clients_first != NULL) {
        replica_client_close(replica, replica->sessions->clients_first);
    }
}

void replica_tell_of_logins(struct replica *replica)
{
    audit_tick(replica, true);
}

void sessions_destroy(struct replica *replica)
{
    sessions_close(replica); /* the end of an entry may have brought errands */
    doubts_forget(replica);
    waiting_lines_deinit(&replica->sessions->blocking.lines);
    reads_destroy(replica);
    held_logins_destroy(replica);
    argument_list_deinit(&replica->sessions->arguments);
    byte_buffer_deinit(&replica->sessions->subscribers.packing);
    scripting_destroy(replica->sessions->scripting);
    locked_read_destroy(replica);
    access_destroy(replica->sessions->access);
}

void sessions_follow_users(struct replica *replica)
{
    access_follow(replica);
}

void sessions_dispatch(struct replica *replica)
{
    held_logins_tick(replica);
    old_rights_tick(replica);
    pause_tick(replica);
    blocking_tick(replica);
    pipelines_resume(replica);
}

void sessions_ask_for_reads(struct replica *replica)
{
    reads_ask(replica);
}

void sessions_serve_reads(struct replica *replica)
{
    reads_serve(replica);
    reads_ask(replica); /* there may be room for another round */
}

void sessions_expire_reads(struct replica *replica)
{
    reads_expire(replica);
}

void sessions_end_turn(struct replica *replica)
{
    sentinel_events_tick(replica);
    plain_clients_tick(replica);
    idle_clients_tick(replica);
    remote_scripts_end(replica);
    scripting_maybe_end_round(replica);
    errands_tick(replica);
    doubts_tick(replica);
    audit_tick(replica, false);
    subscribers_end_turn(replica);
    clients_shed_output(replica);
    blocking_tick(replica); /* for connections that end */
    clients_release_throttled(replica);
    clients_announce_ready(replica);
}

uint64_t sessions_deadline_ms(const struct replica *replica)
{
    uint64_t deadline_ms = clients_deadline_ms(replica);
    const uint64_t others_ms[] = {
        replica->raft == NULL ? UINT64_MAX : reads_deadline_ms(replica),
        scripting_deadline_ms(replica),
        replica->sessions->parked_next_ms,
        replica->sessions->pause.until_ms == 0 ? UINT64_MAX : replica->sessions->pause.until_ms,
        relay_deadline_ms(&replica->channels->relay),
        held_logins_deadline_ms(replica),
        blocking_deadline_ms(replica),
        doubts_deadline_ms(replica),
        replica->sessions->access->old_rights.due_ms,
        plain_clients_deadline_ms(replica),
        idle_clients_deadline_ms(replica),
        replica->sessions->login_log.due_ms == 0 ? UINT64_MAX : replica->sessions->login_log.due_ms,
    };
    for (size_t i = 0; i < sizeof others_ms / sizeof others_ms[0]; i++) {
        deadline_ms = others_ms[i] < deadline_ms ? others_ms[i] : deadline_ms;
    }
    return deadline_ms;
}

bool sessions_are_busy(const struct replica *replica)
{
    return (replica->wakes != 0 && replica->sessions->parked_first != NULL) || channels_are_busy(replica) ||
           scripting_can_go_on(replica) || locked_read_can_go_on(replica) ||
           (replica->raft != NULL && reads_are_left(replica));
}

bool sessions_have_requests(const struct replica *replica)
{
    for (const struct replica_client *client = replica->sessions->clients_first; client != NULL;
         client = client->next) {
        if (client->first_slot != client->end_slot || byte_buffer_size(&client->output) > 0 ||
            client_mail_bytes(client) > 0) {
            return true;
        }
    }
    return replica->channels->is_behind || relay_has_unsent(&replica->channels->relay) ||
           doubts_are_unsettled(replica);
}
