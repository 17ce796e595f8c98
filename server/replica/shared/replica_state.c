/* replica_state.c: see replica_state.h. */
#include "replica_state.h"

#include "suspicion.h"

#include <stdarg.h>
#include <stdio.h>

void replica_log(struct replica *replica, enum replica_log_level level, const char *event, const char *format,
                 ...)
{
    char fields[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(fields, sizeof fields, format, arguments);
    va_end(arguments);
    replica->io.log(replica->io.context, level, event, fields);
}

void replica_submit(struct replica *replica, struct disk_job *job)
{
    if (job->kind == DISK_JOB_CHECKPOINT || job->kind == DISK_JOB_MAP_ROOM) {
        assert(replica->map_write == NULL);
        replica->map_write = job;
    }
    replica->jobs_out++;
    replica->map_jobs_out += job->map != NULL ? 1 : 0;
    replica->io.submit(replica->io.context, job);
}

void replica_stop(struct replica *replica, enum replica_exit code, const char *reason)
{
    if (!replica->stopping) {
        replica->stopping = true;
        replica->io.stop(replica->io.context, code, reason);
    }
}

void replica_try_restart(struct replica *replica, enum storage_part part, enum restart_cause cause,
                         const char *reason)
{
    const bool can_repair = replica->options.self_repair && !replica->is_alone;

    if ((can_repair || cause == RESTART_SUSPECTED) && replica->io.restart != NULL && !replica->stopping &&
        !replica->shutting_down) {
        replica->io.restart(replica->io.context, part, cause, reason);
    }
}

void replica_note_map_failure(struct replica *replica, enum storage_status status, const char *reason)
{
    if (suspicion_is_raised_by(status)) {
        replica->has_lost_checkpoint = true;
        map_note_damage(replica->map, reason);
    } else {
        replica_stop(replica, REPLICA_EXIT_DISK, reason);
    }
}

void replica_stop_for_damage(struct replica *replica, enum replica_exit code, const char *found)
{
    char reason[sizeof(struct storage_error) + sizeof STORAGE_DAMAGED_ADVICE + sizeof STORAGE_ALONE_ADVICE];

    (void)snprintf(reason, sizeof reason, "%s. %s", storage_without_advice(found).text,
                   replica->is_alone ? STORAGE_ALONE_ADVICE : STORAGE_DAMAGED_ADVICE);
    replica_stop(replica, code, reason);
}

void replica_stop_for_storage(struct replica *replica, enum storage_part part, enum storage_status status,
                              const char *reason)
{
    if (suspicion_is_raised_by(status)) { /* the start itself counts the blocks that it cannot read */
        replica_try_restart(replica, status == STORAGE_CORRUPT ? part : STORAGE_PART_NONE, RESTART_SUSPECTED,
                            reason);
    }
    if (status == STORAGE_CORRUPT && !replica->shutting_down) {
        replica_stop_for_damage(replica, REPLICA_EXIT_CORRUPT, reason);
    } else {
        replica_stop(replica, REPLICA_EXIT_DISK, storage_without_advice(reason).text);
    }
}

enum replica_exit replica_exit_at_start(enum storage_status status)
{
    assert(status != STORAGE_OK);
    return status == STORAGE_CORRUPT ? REPLICA_EXIT_CORRUPT : REPLICA_EXIT_START;
}

bool replica_is_leader(const struct replica *replica)
{
    return replica->raft != NULL && raft_get_role(replica->raft) == RAFT_LEADER;
}

/* A node that is about to hand leadership over takes no new commands. If it is alone, it goes on: there is
 * nobody to hand over to. */
bool replica_can_propose(const struct replica *replica)
{
    return replica_is_leader(replica) && raft_transferee(replica->raft) == RAFT_NODE_NONE;
}

bool replica_leads(const struct replica *replica)
{
    return replica_can_propose(replica) && (!replica->shutting_down || replica->is_alone);
}

void replica_look_for_pause(struct replica *replica, uint64_t clock_ms)
{
    if (replica->raft != NULL && clock_ms >= replica->now_ms + replica->options.election_timeout_ms) {
        raft_note_pause(replica->raft);
        replica->awake_ms = clock_ms;
    }
}

/* True: clients can be redirected to the leader. It is another node, and was heard of recently. If two nodes
 * redirected to each other, redis-cli would loop for ever (contract, rule 7), so an old hint does not count.
 * The Raft core forgets a leader whose connection broke until it hears of it again. */
bool replica_has_fresh_leader(const struct replica *replica)
{
    raft_node_id leader = replica->raft == NULL ? RAFT_NODE_NONE : raft_leader(replica->raft);
    if (leader == RAFT_NODE_NONE || leader == replica->options.node_id) {
        return false;
    }
    return replica->now_ms - raft_leader_contact_ms(replica->raft) <=
           replica->options.election_timeout_ms / 2;
}

bool replica_transfer_leadership(struct replica *replica, uint64_t target)
{
    return replica->raft != NULL && replica_leads(replica) && raft_transfer_leadership(replica->raft, target);
}

void replica_hand_over(struct replica *replica, const char *reason)
{
    if (replica_transfer_leadership(replica, RAFT_NODE_NONE)) {
        replica_log(replica, REPLICA_LOG_WARNING, "handing-over", "reason=%s", reason);
    }
}
