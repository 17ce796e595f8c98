/* read_run.c: see read_run.h. */
#include "read_run.h"

#include "access.h"
#include "apply_waiters.h"
#include "batch.h"
#include "blocked_reads.h"
#include "client.h"
#include "clocks.h"
#include "forwarding.h"
#include "leader_commands.h"
#include "local_command.h"
#include "modules.h"
#include "monitors.h"
#include "patience.h"
#include "pipeline_order.h"
#include "pubsub.h"
#include "replica_state.h"
#include "subscribers.h"
#include "tracking.h"
#include "watching.h"

/* When a key is over. Log time moves with entries only, and stands still while nobody leads. So a key's time
 * may have ended though log time has not come so far, and such a read waits for an entry. A follower that has
 * just started may not know what time it is: any key's time may have ended. */
static void set_time(const struct replica *replica, struct reader reader, struct command_context *context)
{
    context->log_time_ms = map_get_meta(replica->map)->log_time_ms;
    context->clock_ms = clocks_stamp_ms(replica);
    if (reader.is_stale) { /* waits for nobody */
        context->log_time_ms = context->clock_ms;
    } else if (!replica_leads(replica) && clocks_told_ms(replica) == 0) {
        context->clock_ms = UINT64_MAX;
    }
}

/* By our clock a key has expired, but log time has not come so far. So the read takes a place in the log,
 * behind what removes such keys. The entry's time stamp decides. If it cannot go there now, it is
 * queued again. */
static void ride_after_expiry(struct replica *replica, struct replica_client *client, uint64_t number,
                              const struct command_context *context)
{
    const struct requester requester = {client, number};
    const bool leads = replica_leads(replica);
    if (!pipeline_order_allows(client, number, STEP_READ_IN_LOG) ||
        (!leads && !(replica_has_fresh_leader(replica) && forwarding_has_room(replica)))) {
        client_requeue_slot(replica, client, number, NULL);
        return;
    }
    patience_begin(replica, client_slot(client, number));
    const struct command_call call = command_call_of(context);
    if (leads) {
        leader_commands_purge(replica);
        batch_add_read(replica, requester, &call);
    } else {
        forwarding_add(replica, requester, &call, (call.command->flags & COMMAND_WRITE) == 0);
    }
    client_note_proposed(replica, client, number);
}

/* A write comes here as a dry run (dry_runs.c). */
static void run_in_log(struct replica *replica, struct replica_client *client, uint64_t number,
                       const struct command_context *context)
{
    if (command_is_dry_run(context)) {
        client_slot(client, number)->needs_entry = true;
        client_requeue_slot(replica, client, number, NULL);
    } else {
        ride_after_expiry(replica, client, number, context);
    }
}

bool read_run_begin(struct replica *replica, struct read_run *run, struct reader reader,
                    const struct argument_list *arguments, struct byte_buffer *out)
{
    struct replica_client *client = reader.client;
    const struct slot *slot = client_slot(client, reader.slot);
    const struct command *command = slot->command;
    tracking_begin_run(client, reader.slot, slot);
    const struct command_call call = {command, arguments->items, arguments->count,
                                      client->info.selection.database};
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *refusal = access_refuses(client, &call, RIGHTS_AT_COMMAND);
    if (refusal == NULL && modules_matter(command)) {
        refusal = modules_refuse(replica->map, &call, buffer);
    }
    if (refusal != NULL) {
        client_answer_error(replica, client, reader.slot, refusal);
        return false;
    }
    run->reader = reader;
    run->reply = (struct reply){out, client->info.protocol};
    run->selection = client->info.selection;
    run->draws = map_work_bytes(replica->map) ^ replica->process_id << 32;
    request_memory_init(&run->memory, replica_request_bytes_max(replica), byte_buffer_size(out));
    run->watched_size = byte_buffer_size(&client->transaction.watched);
    run->context = (struct command_context){
        .command = command,
        .arguments = arguments->items,
        .arguments_count = arguments->count,
        .mode = reader.is_stale ? COMMAND_AS_STALE_READ : COMMAND_AS_READ,
        .reply = &run->reply,
        .database = client->info.selection.database,
        .session.selection = &run->selection,
        .map = replica->map,
        .read.draws = &run->draws,
        .read.is_polling = apply_waiters_is_polling,
        .session.replica = replica,
        .read.touches_nothing = client->info.no_touch,
        .write.may_block = client->wait != NULL,
        .write.has_waited = client_is_blocked(client),
        .memory = &run->memory,
        .encodings = replica->options.encodings,
        .session.watched = &client->transaction.watched,
        .session.run_inside = local_command_run_inside,
        .counts.capitals = client_begin_run(client, reader.slot),
        .session.handle = client,
    };
    set_time(replica, reader, &run->context);
    if ((command->flags & COMMAND_LOCAL) != 0) { /* about users: it asked for the newest */
        local_command_fill(client, &run->context, &run->local);
    }
    return true;
}

void read_run_undo(struct read_run *run)
{
    struct replica_client *client = run->reader.client;
    struct byte_buffer *watched = &client->transaction.watched;
    run->reply.out->end = run->reply.out->start + run->memory.reply_begin;
    if (byte_buffer_size(watched) > run->watched_size) {
        watched->end = watched->start + run->watched_size;
    }
    if (client->subscribers->uses_channels) {
        pubsub_end_read(client, true);
    }
}

void read_run_end(struct replica *replica, struct read_run *run)
{
    struct replica_client *client = run->reader.client;
    const uint64_t number = run->reader.slot;
    if (run->context.outcome == COMMAND_MET_DUE_KEY || run->context.outcome == COMMAND_WOULD_CHANGE) {
        read_run_undo(run);
        run_in_log(replica, client, number, &run->context);
        return;
    }
    const struct command_call call = command_call_as_run(&run->context);
    if (client->info.tracking.is_on) {
        tracking_note_read(client, &call, true);
    }
    if (run->context.outcome == COMMAND_MUST_BLOCK) {
        blocked_reads_sleep(replica, (struct requester){client, number}, &run->reply,
                            run->memory.reply_begin);
        return;
    }
    if (client->subscribers->uses_channels) {
        pubsub_end_read(client, false);
    }
    struct byte_buffer *target = client_reply_target(client, number);
    const bool is_large = target != run->reply.out &&
                          byte_buffer_size(run->reply.out) > REQUESTER_REPLY_BYTES_MAX &&
                          client->wait == NULL;
    if (target != run->reply.out && target != NULL && !is_large) {
        byte_buffer_move(target, run->reply.out);
    }
    client->info.selection = run->selection;
    if (!run->context.write.has_waited) {
        monitors_tell(replica, client, &call);
    }
    watching_maybe_begin(replica, client);
    if (is_large) {
        replica->requesters->answer_in_parts(client, number, run->reply.out, &(struct byte_buffer){0});
    } else {
        client_finish_slot(replica, client, number);
    }
}
