/* locked_read.c: see locked_read.h. */
#include "locked_read.h"

#include "client.h"
#include "long_reads.h"
#include "replica_state.h"
#include "snapshot.h"
#include "statistics.h"
#include "subscribers.h"
#include "task.h"
#include "transaction_walk.h"

#include <stdlib.h>

/* It has its own copy of all that may move or be used by others while it has paused. */
struct locked_read {
    struct task task;
    struct read_run run;
    uint8_t *encoded;
    struct argument_list arguments;
    struct byte_buffer reply;
    struct byte_buffer kept_back; /* its messages: see pubsub_end_read() */
};

static void destroy(struct replica *replica)
{
    task_deinit(&replica->sessions->locked_read->task);
}

bool locked_read_may_begin(const struct replica *replica)
{
    return !replica->sessions->locked_read->task.is_paused && !snapshot_is_taking_over(replica);
}

static void run_command(void *context)
{
    struct replica *replica = context;
    struct locked_read *read = replica->sessions->locked_read;
    (void)map_set_task(replica->map, &read->task.map);
    statistics_run(replica, &read->run.context, &read->run.reader.client->info);
    (void)map_set_task(replica->map, NULL);
}

static void start(struct replica *replica)
{
    task_init(&replica->sessions->locked_read->task, replica, run_command, NULL, replica);
}

static void release(struct locked_read *read)
{
    free(read->encoded);
    argument_list_deinit(&read->arguments);
    byte_buffer_deinit(&read->reply);
}

static void end(struct replica *replica, struct locked_read *read)
{
    struct replica_client *client = read->run.reader.client;
    if (read->task.map.stop == TASK_ABANDONED && replica_is_repairing(replica) &&
        client_takes_replies(client) && read->task.map.is_quick) {
        read_run_undo(&read->run);
        client_requeue_slot(replica, client, read->run.reader.slot, NULL);
    } else if (read->task.map.stop == TASK_ABANDONED || !client_takes_replies(client)) {
        read_run_undo(&read->run);
        client_answer_error(replica, client, read->run.reader.slot,
                            replica_task_error(replica, &read->task.map));
        client_maybe_free(replica, client);
    } else if (read->task.map.stop == TASK_TOO_LONG) {
        long_reads_take_over(replica, &read->run);
    } else {
        read_run_end(replica, &read->run);
    }
    release(read);
}

static void run_part(struct replica *replica, struct locked_read *read)
{
    struct byte_buffer *kept_back = &replica->sessions->subscribers->kept_back;
    *kept_back = read->kept_back;
    read->kept_back = (struct byte_buffer){0};
    if (task_run(&read->task)) {
        end(replica, read);
    } else {
        read->kept_back = *kept_back;
        *kept_back = (struct byte_buffer){0};
    }
}

void locked_read_begin(struct replica *replica, struct reader reader, const uint64_t *draws)
{
    struct locked_read *read = replica->sessions->locked_read;
    const struct slot *slot = client_slot(reader.client, reader.slot);
    assert(locked_read_may_begin(replica));
    read->encoded = client_copy_encoded(slot);
    (void)command_call_read_own(read->encoded, &read->arguments);
    reader.cold = NULL;
    if (!read_run_begin(replica, &read->run, reader, &read->arguments, &read->reply)) {
        release(read);
        return;
    }
    const struct command_call call = command_call_of(&read->run.context);
    read->task.map.is_quick = reader.client->wait == NULL && !transaction_has_local_command(&call);
    read->task.map.checks_all = draws != NULL;
    read->run.draws = draws != NULL ? *draws : read->run.draws;
    run_part(replica, read);
}

static bool can_go_on(const struct replica *replica)
{
    const struct locked_read *read = replica->sessions->locked_read;
    return read->task.is_paused && task_can_go_on(&read->task);
}

void locked_read_go_on(struct replica *replica)
{
    struct locked_read *read = replica->sessions->locked_read;
    if (read->task.is_paused &&
        (!client_takes_replies(read->run.reader.client) || page_reads_hang(replica))) {
        locked_read_abandon(replica);
    } else if (can_go_on(replica)) {
        run_part(replica, read);
    }
}

void locked_read_abandon(struct replica *replica)
{
    struct locked_read *read = replica->sessions->locked_read;
    if (read->task.is_paused) {
        task_abandon(&read->task);
        run_part(replica, read);
    }
}

const struct feature locked_read_feature = {
    .node_bytes = sizeof(struct locked_read), .start = start, .destroy = destroy, .is_busy = can_go_on};
