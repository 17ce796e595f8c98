/* long_reads.c: see long_reads.h. */
#include "long_reads.h"

#include <stdlib.h>

#include "allocate.h"
#include "client.h"
#include "compaction.h"
#include "disk_space.h"
#include "invalidations.h"
#include "large_replies.h"
#include "local_command.h"
#include "map_pace.h"
#include "map_readers.h"
#include "map_view.h"
#include "minimum.h"
#include "monitors.h"
#include "replica_state.h"
#include "statistics.h"
#include "task.h"
#include "tracking.h"
#include "transaction_walk.h"

enum {
    RUNNING_MAX = 64,
    VIEWS_MAX = 1024, /* a read that has a place in the log cannot wait for its view */
    PART_BYTES = 256 * 1024,
    PARTS_PER_TURN = 8,
    STALLED_MS = 5000,
    LOOK_MS = 500,
};

struct long_read {
    struct reply_stream stream; /* first: see send() */
    TAILQ_ENTRY(long_read) link;
    struct replica_client *client;
    uint64_t number;
    struct byte_buffer unsent;
    uint64_t turn;    /* in which it ran last */
    bool is_sending;  /* it goes on when `unsent` is empty */
    uint64_t size;    /* of the reply, if its command has run before; else 0 */
    bool is_whole;    /* all of it is in `unsent`, or is being copied there */
    bool cannot_fail; /* it has written or sent something, so no error can be its reply */

    /* Until its command has ended: */
    struct map_view *view;
    struct map *map; /* that the view is of */
    struct task task;
    uint8_t *encoded;
    struct argument_list arguments;
    struct byte_buffer written, deferred; /* of a write, in place of a command */
    struct read_run run;
};

struct long_reads {
    TAILQ_HEAD(, long_read) all; /* the oldest first */
    uint32_t count;
    uint64_t turns_count;
    bool is_awaited; /* the end of a reply */
};

/* NOLINTBEGIN(bugprone-macro-parentheses): it declares `read` */
#define FOR_EACH_LONG_READ(read, replica)                                                                    \
    for (struct long_read *read = TAILQ_FIRST(&(replica)->sessions->long_reads->all); read != NULL;          \
         read = TAILQ_NEXT(read, link))
/* NOLINTEND(bugprone-macro-parentheses) */

static bool is_first(const struct long_read *read)
{
    return read->number == read->client->first_slot;
}

bool long_reads_have_room(const struct replica *replica)
{
    uint32_t count = 0;
    FOR_EACH_LONG_READ (read, replica) {
        count += is_first(read) ? 1 : 0;
    }
    return count < RUNNING_MAX;
}

static uint64_t whole_reply_bytes(const struct long_read *read)
{
    return read->is_whole ? read->size : 0;
}

static uint64_t count_unsent(const struct replica *replica, bool only_whole)
{
    uint64_t bytes = 0;
    FOR_EACH_LONG_READ (read, replica) {
        bytes += only_whole ? whole_reply_bytes(read) : read->size;
    }
    return bytes;
}

bool long_reads_hold_reply(struct replica *replica, uint64_t bytes)
{
    const uint64_t unsent = bytes > REQUESTER_REPLY_BYTES_MAX ? count_unsent(replica, false) : 0;
    const bool holds = unsent > 0 && unsent + bytes > replica_request_bytes_max(replica) / 2;
    replica->sessions->long_reads->is_awaited |= holds;
    return holds;
}

/* ---- within its task ---- */

static void send(struct reply_stream *stream)
{
    struct long_read *read = (struct long_read *)(void *)stream;
    if (!read->is_whole) {
        const struct replica *replica = read->client->replica;
        const uint64_t begun_us = replica_now_us(replica);

        stream->uncounted_bytes += byte_buffer_size(&read->unsent);
        read->is_sending = true;
        map_pause(read->map);
        stream->uncounted_wait_ns += (replica_now_us(replica) - begun_us) * 1000;
    }
    if (!read->is_whole) {
        reply_cut(&read->run.reply, 0);
    }
}

static void run_command(void *context)
{
    struct long_read *read = context;
    (void)map_set_task(read->map, &read->task.map);
    if (read->encoded != NULL) {
        statistics_run(read->client->replica, &read->run.context, &read->client->info);
    } else {
        large_reply_send_deferred(&read->run.context, &read->written, &read->deferred);
        if (read->run.context.refusal != NULL) {
            task_abandon(&read->task);
        }
    }
    (void)map_set_task(read->map, NULL);
}

/* ---- beginning and end ---- */

static struct long_read *add(struct replica_client *client, uint64_t number)
{
    struct replica *replica = client->replica;
    struct long_read *read = allocate_zeroed(1, sizeof *read);
    const uint32_t test_bytes = map_node_bytes(replica->map);
    read->stream =
        (struct reply_stream){.part_bytes = test_bytes != 0 ? test_bytes : PART_BYTES, .send = send};
    read->client = client;
    read->number = number;
    client_begin_long_reply(client, number);
    TAILQ_INSERT_TAIL(&replica->sessions->long_reads->all, read, link);
    replica->sessions->long_reads->count++;
    return read;
}

static void open_view(struct replica *replica, struct long_read *read)
{
    read->map = replica->map;
    read->view = map_view_open(replica->map);
    map_readers_add(replica);
    task_init(&read->task, replica, run_command, NULL, read);
    read->task.is_on_view = true;
}

static void prepare_run(struct long_read *read, const struct command_context *quick)
{
    struct read_run *run = &read->run;
    struct command_call call = command_call_of(quick);
    const size_t size = command_call_size(&call);
    read->encoded = allocate(size);
    command_call_write(read->encoded, &call);
    (void)command_call_read(read->encoded, size, &read->arguments, &call);
    run->reply = (struct reply){&read->unsent, quick->reply->protocol};
    run->draws = map_work_bytes(read->map) ^ read->client->replica->process_id << 32;
    request_memory_init(&run->memory, quick->memory->bytes_max, 0);
    struct command_context *context = &run->context;
    *context = command_call_context(COMMAND_ON_VIEW, &call, &run->reply, NULL, quick->log_time_ms);
    context->clock_ms = quick->clock_ms;
    context->memory = &run->memory;
    context->encodings = quick->encodings;
    context->write.has_waited = quick->write.has_waited;
    context->read.draws = &run->draws;
    context->read.stream = &read->stream;
    context->counts.capitals = quick->counts.capitals;
    context->session.handle = read->client;
    context->session.watched = &read->client->replica->sessions->nothing;
    context->session.run_inside = local_command_run_inside;
}

void long_reads_begin(struct replica_client *client, uint64_t number, const struct command_context *quick)
{
    struct replica *replica = client->replica;
    const struct command_call call = command_call_of(quick);
    if (replica->sessions->long_reads->count >= VIEWS_MAX) {
        client_answer_error(
            replica, client, number,
            "TRYAGAIN this node has 1024 large reads in flight: send fewer of them behind writes");
        client_maybe_free(replica, client);
        return;
    }
    if (!quick->write.has_waited) {
        monitors_tell(replica, client, &call);
    }
    if (quick->write.may_block && client->wait != NULL) { /* XREAD BLOCK has found its entries */
        client->wait->end(replica, client);
    }
    struct long_read *read = add(client, number);
    open_view(replica, read);
    prepare_run(read, quick);
    if (client->info.tracking.is_on) {
        FOR_EACH_COMMAND (walk, &call) {
            tracking_note_read(client, &walk.call, false);
        }
    }
}

void long_reads_take_reply(struct replica_client *client, uint64_t number, struct byte_buffer *reply,
                           struct byte_buffer *deferred)
{
    struct long_read *read = add(client, number);
    read->cannot_fail = true;
    read->size = byte_buffer_size(reply) + large_reply_deferred_bytes(deferred);
    read->is_whole = read->is_sending = byte_buffer_size(deferred) == 0;
    byte_buffer_move(read->is_sending ? &read->unsent : &read->written, reply);
    if (!read->is_sending) {
        byte_buffer_move(&read->deferred, deferred);
        open_view(client->replica, read);
        read->run.reply = (struct reply){&read->unsent, client->info.protocol};
        read->run.context =
            (struct command_context){.command = command_by_opcode(COMMAND_OPCODE_READ_TRANSACTION),
                                     .mode = COMMAND_ON_VIEW,
                                     .reply = &read->run.reply,
                                     .read.stream = &read->stream};
    }
}

/* True also if damage hides the answer. */
static bool has_key_due(struct map *map, uint64_t clock_ms)
{
    struct map_task task = {.blocks = true}, *before = map_set_task(map, &task);
    uint64_t due_ms;
    const bool is_due = map_next_expiry(map, &due_ms) && due_ms <= clock_ms;
    (void)map_set_task(map, before);
    return is_due || task.has_met_damage;
}

/* A reply that has begun cannot wait for log time. So if any key is due, the read takes a place in the
 * log. */
void long_reads_take_over(struct replica *replica, struct read_run *run)
{
    struct command_context *quick = &run->context;
    const bool has_due_key = quick->mode == COMMAND_AS_READ && quick->clock_ms > quick->log_time_ms &&
                             has_key_due(replica->map, quick->clock_ms);
    if (has_due_key || (quick->command->flags & (COMMAND_WRITE | COMMAND_MAY_STORE)) == COMMAND_WRITE) {
        command_end_as(quick, has_due_key ? COMMAND_MET_DUE_KEY : COMMAND_WOULD_CHANGE);
        read_run_end(replica, run);
    } else {
        read_run_undo(run);
        long_reads_begin(run->reader.client, run->reader.slot, quick);
    }
}

static void end_command(struct replica *replica, struct long_read *read)
{
    task_deinit(&read->task);
    map_view_close(read->view);
    map_readers_remove(replica, read->map);
    free(read->encoded);
    byte_buffer_deinit(&read->written);
    byte_buffer_deinit(&read->deferred);
    argument_list_deinit(&read->arguments);
    read->view = NULL;
    read->is_sending = true;
}

/* False: the read has failed. */
static bool run_part(struct replica *replica, struct long_read *read)
{
    read->run.context.map = map_view_enter(read->view);
    const bool has_ended = task_run(&read->task);
    map_view_leave(read->view);
    const bool is_well = !task_is_stopped(&read->task) && map_error(read->map) == NULL;
    if (has_ended) {
        end_command(replica, read);
    }
    return is_well;
}

/* It must not see later writes of its client. */
static bool can_wait_for_repair(const struct replica *replica, const struct long_read *read)
{
    const struct slot *slot = client_slot(read->client, read->number);

    return replica_is_repairing(replica) && client_takes_replies(read->client) && !read->cannot_fail &&
           slot->encoded != NULL && read->client->next_slot == read->number + 1;
}

/* `error`: NULL if all of its reply has left. */
static void end(struct replica *replica, struct long_read *read, const char *error)
{
    struct replica_client *client = read->client;
    if (read->task.is_paused) {
        task_abandon(&read->task);
        (void)run_part(replica, read);
    } else if (read->view != NULL) {
        end_command(replica, read);
    }
    assert(read->view == NULL);
    error = client_slot(client, read->number)->is_silent ? NULL : error;
    if (error != NULL && read->cannot_fail && client_takes_replies(client)) {
        replica_client_cut_off(replica, client);
    }
    if (error != NULL && can_wait_for_repair(replica, read)) {
        client_requeue_slot(replica, client, read->number, NULL);
    } else if (error != NULL && client_takes_replies(client)) {
        client_answer_error(replica, client, read->number, error);
    } else {
        client_finish_slot(replica, client, read->number);
    }
    client_end_long_reply(replica, client);
    invalidations_release(replica);
    client_maybe_free(replica, client);
    TAILQ_REMOVE(&replica->sessions->long_reads->all, read, link);
    replica->sessions->long_reads->count--;
    replica->sessions->long_reads->is_awaited = false;
    replica_wake(replica);
    byte_buffer_deinit(&read->unsent);
    free(read);
}

/* ---- the turn ---- */

static bool has_output_room(const struct long_read *read)
{
    return byte_buffer_size(&read->client->output) < 2 * read->stream.part_bytes;
}

/* Commands that sort or combine keep copies. Only the one that has most may go far. */
static bool waits_for_memory(const struct replica *replica, const struct long_read *read)
{
    const uint64_t kept = read->run.memory.kept_bytes, share = read->run.memory.bytes_max / 4;
    uint64_t most = 0, all = 0;
    if (kept > share / RUNNING_MAX) {
        FOR_EACH_LONG_READ (other, replica) {
            most = max_u64(most, other->run.memory.kept_bytes);
            all += other->run.memory.kept_bytes;
        }
    }
    return kept < most && all - most > share;
}

static bool can_go_on(const struct replica *replica, const struct long_read *read)
{
    return (is_first(read) || (read->is_whole && read->view != NULL)) &&
           (read->is_sending ? has_output_room(read)
                             : task_can_go_on(&read->task) && !waits_for_memory(replica, read));
}

static void send_part(struct replica *replica, struct long_read *read)
{
    struct replica_client *client = read->client;
    const size_t size = min_u64(byte_buffer_size(&read->unsent), 2 * read->stream.part_bytes);
    byte_buffer_append(&client->output, byte_buffer_front(&read->unsent), size);
    client_count_output(replica, client);
    client_mark_ready(replica, client);
    byte_buffer_consume(&read->unsent, size);
    read->cannot_fail = true;
    read->is_sending = byte_buffer_size(&read->unsent) > 0;
    if (!read->is_sending && read->view == NULL) {
        end(replica, read, NULL);
    }
}

/* The one that ran least recently. */
static struct long_read *find_next(const struct replica *replica)
{
    struct long_read *next = NULL;
    FOR_EACH_LONG_READ (read, replica) {
        next = (next == NULL || read->turn < next->turn) && can_go_on(replica, read) ? read : next;
    }
    return next;
}

static bool others_wait(const struct replica *replica)
{
    bool wait = replica->sessions->long_reads->is_awaited || !long_reads_have_room(replica) ||
                disk_space_refuses_growth(replica) != NULL || replica->disk_space->checkpoint_is_full ||
                replica->compaction->state == COMPACTION_WAITING;
    FOR_EACH_LONG_READ (read, replica) {
        wait = wait || waits_for_memory(replica, read);
    }
    return wait;
}

static bool keeps_old_data(const struct replica *replica, const struct long_read *read)
{
    const uint64_t pinned_max =
        replica->options.pinned_bytes_max != 0 ? replica->options.pinned_bytes_max : UINT64_C(8) << 30;
    return read->view != NULL && (map_views_keep_too_much(read->map, replica_request_bytes_max(replica)) ||
                                  map_view_growth_bytes(read->view) > pinned_max);
}

/* Why it has to end; NULL: it need not. `unsent_bytes`: of this one and all newer ones. */
static const char *find_error(const struct replica *replica, const struct long_read *read,
                              uint64_t unsent_bytes)
{

    if (!client_takes_replies(read->client) || read->client->is_deaf ||
        client_slot(read->client, read->number)->is_silent ||
        (page_reads_hang(replica) && !task_can_go_on(&read->task))) {
        return REPLICA_CLUSTERDOWN_ERROR;
    }
    const bool keeps_too_much =
        read->is_whole ? unsent_bytes > replica_request_bytes_max(replica) && unsent_bytes > read->size
                       : keeps_old_data(replica, read);
    const bool is_stalled =
        !has_output_room(read) && replica_client_takes_nothing_ms(replica, read->client) >= STALLED_MS;
    return keeps_too_much || (is_stalled && others_wait(replica))
               ? "TRYAGAIN the read has kept old data for too long (request-memory, snapshot-pinned-bytes)"
               : NULL;
}

static void end_failed(struct replica *replica)
{
    FOR_EACH_LONG_READ (read, replica) {
        if (read->size > 0 && read->size <= replica_request_bytes_max(replica) &&
            keeps_old_data(replica, read)) {
            read->is_whole = true;
            read->is_sending = false;
        }
    }
    uint64_t unsent_bytes = count_unsent(replica, true);
    for (struct long_read *read = TAILQ_FIRST(&replica->sessions->long_reads->all), *next; read != NULL;
         read = next) {
        const char *error = find_error(replica, read, unsent_bytes);
        next = TAILQ_NEXT(read, link);
        unsent_bytes -= whole_reply_bytes(read);
        if (error != NULL) {
            end(replica, read, error);
        }
    }
}

void long_reads_go_on(struct replica *replica)
{
    struct long_read *read;
    end_failed(replica);
    for (int parts = 0; parts < PARTS_PER_TURN && (read = find_next(replica)) != NULL; parts++) {
        read->turn = ++replica->sessions->long_reads->turns_count;
        if (!read->is_sending && !run_part(replica, read)) {
            end(replica, read, replica_task_error(replica, &read->task.map));
        } else if (!read->is_sending) {
            return; /* it has worked for a whole turn, or waits for the disk */
        } else if (can_go_on(replica, read)) {
            send_part(replica, read);
        }
    }
}

static bool is_busy(const struct replica *replica)
{
    return find_next(replica) != NULL;
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return replica->sessions->long_reads->count > 0 ? replica->now_ms + LOOK_MS : UINT64_MAX;
}

static void start(struct replica *replica)
{
    TAILQ_INIT(&replica->sessions->long_reads->all);
}

const struct feature long_reads_feature = {
    .node_bytes = sizeof(struct long_reads),
    .start = start,
    .destroy = end_failed,
    .deadline_ms = deadline_ms,
    .is_busy = is_busy,
};
