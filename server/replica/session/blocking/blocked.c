/* blocked.c: see blocked.h. */
#include "blocked.h"

#include "copies.h"
#include "minimum.h"
#include "monitors.h"
#include "patience.h"
#include "replica_state.h"
#include "statistics.h"

bool blocked_time_is_over(const struct blocked *blocked)
{
    return blocked->client->replica->now_ms >= blocked->ends_ms || blocked->unblocking != BLOCKED_GOES_ON;
}

bool blocked_may_time_out(const struct blocked *blocked)
{
    return blocked_time_is_over(blocked) && (!blocked->needs_pop || blocked->unblocking != BLOCKED_GOES_ON);
}

bool blocked_is_misplaced(const struct blocked *blocked)
{
    return !blocked->client->info.is_plain && !replica_leads(blocked->client->replica) &&
           blocked->wait.kind == WAITS_FOR_ITEMS && !(blocked->only_reads && blocked->client->info.readonly);
}

void blocked_look_at(struct blocked *blocked, uint64_t due_ms)
{
    timers_set(&blocked->client->replica->sessions->blocking->timers, &blocked->timer, due_ms);
}

void blocked_sleep_on(struct blocked *blocked)
{
    enum { IDLE_LOOK_MS = 50 };
    const uint64_t now_ms = blocked->client->replica->now_ms;
    const uint64_t next_ms =
        blocked->awaits_idle ? min_u64(now_ms + IDLE_LOOK_MS, blocked->ends_ms) : blocked->ends_ms;
    blocked_look_at(blocked,
                    blocked_time_is_over(blocked) || blocked_is_misplaced(blocked) ? now_ms : next_ms);
}

void blocked_wake(struct blocked *blocked)
{
    struct replica *replica = blocked->client->replica;
    if (blocked->wait.is_asleep) {
        assert(!blocked_has_pop_in_flight(blocked));
        blocked->wait.is_asleep = false;
        patience_give_new_time(replica, blocked->client);
        client_mark_parked(replica, blocked->client);
        replica_wake(replica);
    }
}

void blocked_sleep_for_items(struct blocked *blocked)
{
    struct replica *replica = blocked->client->replica;
    assert(!blocked->wait.is_asleep && blocked->wait.kind != WAITS_FOR_DISKS);
    blocked->wait.kind = WAITS_FOR_ITEMS;
    blocked->wait.is_asleep = true;
    replica->sessions->blocking->leads |= replica_leads(replica);
    blocked_sleep_on(blocked);
}

void blocked_fall_asleep(struct blocked *blocked)
{
    client_requeue_slot(blocked->client->replica, blocked->client, blocked->client->first_slot, NULL);
    blocked_sleep_for_items(blocked);
}

void blocked_set_rank(struct blocked *blocked, struct wait_rank rank)
{
    blocked->rank = rank;
    client_note_rank(blocked->client, rank);
}

void blocked_tell_monitors(const struct replica_client *client, uint64_t number)
{
    const struct slot *slot = client_slot(client, number);
    const struct argument_list *sent = client_decode(client->replica, slot->command, slot->encoded);
    monitors_tell(client->replica, client,
                  &(struct command_call){slot->command, sent->items, sent->count,
                                         command_codec_database(slot->encoded)});
}

void blocked_answer(struct replica_client *client, uint64_t number, const struct byte_buffer *reply)
{
    const bool is_spared = client_may_get_any_reply(client->replica, client);
    struct byte_buffer *out = client_reply_target(client, number);
    if (out != NULL) {
        byte_buffer_append(out, byte_buffer_front(reply), byte_buffer_size(reply));
    }
    client->info.written_index = copies_index_now(client->replica);
    client_finish_slot(client->replica, client, number);
    if (!is_spared) {
        client_limit_output(client->replica, client);
    }
}

void blocked_time_out(struct replica_client *client)
{
    const uint64_t number = client->first_slot;
    if (blocked_of(client)->unblocking == BLOCKED_IS_SHED) {
        client_answer_error(
            client->replica, client, number,
            "UNBLOCKED too many requests wait on this node: send fewer behind a blocking command");
        return;
    }
    if (blocked_of(client)->unblocking == BLOCKED_ENDS_WITH_ERROR) {
        struct byte_buffer error = {0};
        reply_error(&(struct reply){&error, 2}, "UNBLOCKED client unblocked via CLIENT UNBLOCK");
        statistics_note_reply(client->replica, client_slot(client, number)->command, &error);
        blocked_answer(client, number, &error);
        byte_buffer_deinit(&error);
        return;
    }
    struct reply reply = {client_reply_target(client, number), client->info.protocol};
    reply_null_array(&reply);
    client->blocking->last_timeout =
        (struct last_timeout){blocked_of(client)->command_hash, number, client->replica->now_ms};
    statistics_note_done(client->replica, client_slot(client, number)->command);
    client_finish_slot(client->replica, client, number);
}

void blocked_disconnect(struct replica_client *client)
{
    client_drop_behind(client->replica, client, client->first_slot);
    client->closing = client->lane.is_unanswered = true;
    client_finish_slot(client->replica, client, client->first_slot);
}
