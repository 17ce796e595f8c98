/* batch.c: gathers commands into log entries, and keeps the clients that wait for them.
 *
 * Writes are encoded one behind the other into the open batch. Sealing proposes it as one entry. Then the
 * batch, with its clients, waits until the entry is committed. There is no timer: the next batch gathers
 * while entries are on their way, and after answers until those clients have sent their next commands
 * (returning_clients.c).
 *
 * What a client is told (design, "Answers"):
 * - Its entry is applied, with the term in which it was proposed: the result.
 * - A committed entry of another term stands in its place: the command is certainly lost, and goes back to
 *   the front of its client's queue.
 * - The time is over before either is known (patience.c): -UNKNOWN, and the connection stays open (pitfall
 *   5).
 * - The time is over before the command could be proposed: -CLUSTERDOWN, because it was certainly not
 *   appended.
 *
 * Truncation of this node's log proves nothing. That holds too when a leader without a majority drops its own
 * entries: a follower may have them.
 *
 * A *riding read* takes a place among the writes of an entry. It is not replicated: this node runs it when it
 * applies the entry. It must arrive before the batch is sealed. Otherwise a leader that was paused could find
 * old acknowledgements in its sockets, apply that entry, and answer a new read with old data.
 */
#include "batch.h"

#include "allocate.h"
#include "disk_steps.h"
#include "entry_codec.h"
#include "link_time.h"
#include "minimum.h"
#include "proposal_pace.h"
#include "replica_state.h"
#include "transaction_walk.h"
#include "versions.h"
#include "write_cost.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

enum {
    PAYLOAD_CAPACITY_MIN = 2048,
    SPARE_BATCHES_MAX = 16,
    WAITERS_KEEP_MAX = 4096,
    READS_KEEP_BYTES = 64 * 1024,
    BUSY_WORK_BYTES = 64 * 1024, /* for an entry */
};

/* ---- lists --------------------------------------------------------------------------------------- */

static void list_append(struct batch_list *list, struct batch *batch)
{
    batch->next = NULL;
    if (list->last == NULL) {
        list->first = batch;
    } else {
        list->last->next = batch;
    }
    list->last = batch;
    list->count++;
}

void batch_put_back(struct replica *replica, struct batch *batch)
{
    struct batch_list *list = &replica->batches->in_flight;
    batch->next = list->first;
    list->first = batch;
    list->last = list->last == NULL ? batch : list->last;
    list->count++;
}

static struct batch *list_take_first(struct batch_list *list)
{
    struct batch *batch = list->first;
    assert(batch != NULL && list->count > 0);
    list->first = batch->next;
    if (list->first == NULL) {
        list->last = NULL;
    }
    list->count--;
    batch->next = NULL;
    return batch;
}

static struct batch *batch_create(struct replica *replica)
{
    struct batch *batch = replica->batches->spare_batches;
    if (batch != NULL) {
        replica->batches->spare_batches = batch->next;
        replica->batches->spare_batches_count--;
    } else {
        batch = allocate_zeroed(1, sizeof *batch);
    }
    batch->payload = raft_payload_create(PAYLOAD_CAPACITY_MIN);
    batch->payload->size = ENTRY_HEADER_BYTES;
    batch->look_ms = UINT64_MAX;
    batch->opened_us = replica_now_us(replica);
    return batch;
}

void batch_release(struct replica *replica, struct batch *batch)
{
    raft_payload_unref(batch->payload);
    batch->payload = NULL;
    batch->waiters_count = 0;
    batch->commands_count = batch->clients_writes = 0;
    batch->copied = batch->largest = batch->disk_bytes = batch->clients_bytes = 0;
    batch->evicts.keys = batch->evicts.bytes = batch->evicts.encoded_bytes = 0;
    batch->rules = (struct entry_rules){0};
    batch->script_clock_ms = batch->number = 0;
    replica->batches->users_changes -= batch->changes_users;
    batch->changes_users = batch->may_fill = batch->was_overtaken = batch->publishes = false;
    batch->has_first_values = false;
    batch->early_news = 0;
    memset(&batch->origin, 0, sizeof batch->origin);
    batch->id = (struct raft_entry_id){0, 0};
    byte_buffer_consume(&batch->reads, byte_buffer_size(&batch->reads));
    byte_buffer_trim(&batch->reads, READS_KEEP_BYTES);
    if (replica->batches->spare_batches_count >= SPARE_BATCHES_MAX ||
        batch->waiters_capacity > WAITERS_KEEP_MAX) {
        byte_buffer_deinit(&batch->reads);
        free(batch->waiters);
        free(batch);
        return;
    }
    batch->next = replica->batches->spare_batches;
    replica->batches->spare_batches = batch;
    replica->batches->spare_batches_count++;
}

/* ---- filling ------------------------------------------------------------------------------------- */

static uint64_t list_largest(const struct batch_list *list)
{
    uint64_t largest = 0;
    for (const struct batch *batch = list->first; batch != NULL; batch = batch->next) {
        largest = max_u64(largest, batch->largest);
    }
    return largest;
}

/* A command that copies a key may find any value that is not applied yet, and may pass it on. That counts
 * half, or a steady stream of such commands would never get lighter. */
static struct write_cost guess_cost(const struct replica *replica, const struct command_call *call)
{
    struct write_cost cost = write_cost_guess(replica->map, call, NULL);
    if (cost.copies_count > 0) {
        const uint64_t pending =
            max_u64(list_largest(&replica->batches->unsealed), list_largest(&replica->batches->in_flight));
        cost.copied = max_u64(cost.copied, cost.copies_count * pending);
        cost.largest = max_u64(cost.largest, pending / 2);
    }
    return cost;
}

/* Scripts are measured instead: script_calls_check_disk(). */
static struct write_cost guess_with_disk(const struct replica *replica, const struct command_call *call)
{
    struct write_cost cost = guess_cost(replica, call);
    cost.disk = disk_steps_guess(replica, call);
    return cost;
}

static bool is_too_costly(const struct replica *replica, const struct batch *batch,
                          const struct write_cost *cost)
{
    return batch->copied + cost->copied > ENTRY_COPIED_BYTES_MAX ||
           (cost->disk > 0 && batch->disk_bytes + cost->disk > disk_steps_limits(replica)->entry);
}

/* The batch for the next command, which has `bytes` bytes. */
static struct batch *open_batch(struct replica *replica, size_t bytes, const struct write_cost *cost)
{
    struct batch *batch = replica->batches->unsealed.last;
    if (batch == NULL || batch->script_clock_ms != 0 ||
        (batch->waiters_count > 0 && (batch->payload->size + bytes > replica->options.entry_bytes_max ||
                                      is_too_costly(replica, batch, cost)))) {
        batch = batch_create(replica);
        batch->number = ++replica->batches->last_number;
        list_append(&replica->batches->unsealed, batch);
    }
    return batch;
}

static void add_waiter(const struct replica *replica, struct batch *batch, struct waiter waiter)
{
    batch->waiters = allocate_reserve(batch->waiters, &batch->waiters_capacity, batch->waiters_count + 1,
                                      sizeof *batch->waiters);
    batch->waiters[batch->waiters_count++] = waiter;
    if (waiter.requester.client != NULL) {
        uint64_t due_ms = replica->requesters->due_ms(replica, waiter.requester);
        batch->look_ms = due_ms < batch->look_ms ? due_ms : batch->look_ms;
    }
}

/* A script in a transaction is a transaction in it. */
static bool has_message(const struct command_call *call)
{
    bool has = false;
    FOR_EACH_COMMAND (walk, call) {
        has =
            has || (transaction_is(walk.call.command) ? has_message(&walk.call)
                                                      : (walk.call.command->flags & COMMAND_PUBLISHES) != 0);
    }
    return has;
}

static void add_command(struct replica *replica, struct batch *batch, struct requester requester,
                        const struct command_call *call, const struct lane_mark *mark,
                        const struct write_cost *cost)
{
    size_t needed = batch->payload->size + command_call_size(call) + command_codec_mark_size(mark);
    assert(needed <= UINT32_MAX / 2);
    if (needed > batch->payload->capacity) {
        uint32_t doubled = batch->payload->capacity * 2;
        batch->payload = raft_payload_grow(batch->payload, needed > doubled ? (uint32_t)needed : doubled);
    }
    uint32_t offset = batch->payload->size;
    command_call_write(batch->payload->bytes + offset, call);
    command_codec_add_mark(batch->payload->bytes + offset, mark);
    batch->payload->size = (uint32_t)needed;
    batch->commands_count++;
    batch->copied += cost->copied;
    batch->disk_bytes += cost->disk;
    batch->largest =
        max_u64(batch->largest, min_u64(max_u64(cost->largest, needed - offset), ENTRY_COPIED_BYTES_MAX));
    batch->may_fill |= (call->command->flags & (COMMAND_COLLECTION | COMMAND_TRANSACTION)) != 0 ||
                       call->command->opcode == COMMAND_OPCODE_SETTLE ||
                       call->command->opcode == COMMAND_OPCODE_UPLOADED;
    if (requester.client != NULL && !batch->publishes && link_time_is_long(replica)) {
        batch->publishes = has_message(call);
    }
    batch->clients_writes += requester.client != NULL ? 1 : 0;
    versions_note_command(replica, &batch->rules, call);
    add_waiter(replica, batch, (struct waiter){.requester = requester, .offset = offset});
}

void batch_add_write(struct replica *replica, struct requester requester, const struct command_call *call)
{
    const size_t bytes = command_call_size(call);
    const struct write_cost cost = guess_with_disk(replica, call);
    struct batch *batch = open_batch(replica, bytes, &cost);
    const struct lane_mark mark = replica->requesters->mark(requester);
    add_command(replica, batch, requester, call, &mark, &cost);
    batch->clients_bytes += bytes;
}

struct batch *batch_add_eviction(struct replica *replica, const struct command_call *call)
{
    const struct write_cost cost = guess_with_disk(replica, call);
    struct batch *batch = replica->batches->unsealed.first;
    while (batch != NULL &&
           (batch->script_clock_ms != 0 || batch->evicts.keys > 0 || is_too_costly(replica, batch, &cost))) {
        batch = batch->next;
    }
    batch = batch != NULL ? batch : open_batch(replica, command_call_size(call), &cost);
    add_command(replica, batch, (struct requester){0}, call, NULL, &cost);
    return batch;
}

static void begin_origin(struct replica *replica, struct batch *batch, uint64_t process_id, uint64_t number)
{
    const uint64_t numbers[] = {htole64(process_id), htole64(number)};
    uint8_t bytes[COMMAND_ORIGIN_BYTES] = {0};
    memcpy(bytes, numbers, sizeof numbers);
    const struct command *command = command_by_opcode(COMMAND_OPCODE_ORIGIN);
    const struct argument arguments[] = {command_name_argument(command),
                                         {.bytes = bytes, .size = sizeof bytes}};
    add_command(replica, batch, (struct requester){0}, &(struct command_call){command, arguments, 2, 0}, NULL,
                &(struct write_cost){0});
    batch->origin.process_id = process_id;
    batch->origin.next = number;
    batch->origin.end = batch->payload->size;
    batch->origin.count_at = batch->payload->size - (uint32_t)sizeof(uint32_t);
}

/* How many commands follow stands at the end of its argument. */
static void add_to_origin(struct batch *batch)
{
    uint32_t count;
    memcpy(&count, batch->payload->bytes + batch->origin.count_at, sizeof count);
    count = htole32(le32toh(count) + 1);
    memcpy(batch->payload->bytes + batch->origin.count_at, &count, sizeof count);
    batch->origin.next++;
    batch->origin.end = batch->payload->size;
}

bool batch_has_scripts(const struct replica *replica)
{
    const struct batch *first = replica->batches->unsealed.first;
    return first != NULL && first->script_clock_ms != 0;
}

bool batch_was_overtaken(const struct replica *replica)
{
    const struct batch *first = replica->batches->unsealed.first;
    return first != NULL && first->was_overtaken;
}

bool batch_have_left(const struct replica *replica, uint64_t number)
{
    const struct batch *first = replica->batches->unsealed.first;
    first = batch_has_scripts(replica) ? first->next : first;
    return first == NULL || first->number > number;
}

void batch_add_script(struct replica *replica, struct requester requester, struct script_origin origin,
                      const struct command_call *call, uint64_t clock_ms)
{
    struct batch_list *list = &replica->batches->unsealed;
    if (!batch_has_scripts(replica)) {
        struct batch *batch = batch_create(replica);
        batch->script_clock_ms = clock_ms;
        batch->next = list->first;
        list->first = batch;
        list->last = list->last == NULL ? batch : list->last;
        list->count++;
    }
    if (origin.process_id != 0) {
        begin_origin(replica, list->first, origin.process_id, origin.number);
    }
    const struct write_cost cost = guess_cost(replica, call);
    add_command(replica, list->first, requester, call, &origin.mark, &cost);
    if (origin.process_id != 0) {
        add_to_origin(list->first);
    }
}

void batch_note_users_change(struct replica *replica)
{
    struct batch *batch = replica->batches->unsealed.first;
    assert(batch_has_scripts(replica));
    replica->batches->users_changes += !batch->changes_users;
    batch->changes_users = true;
}

void batch_add_forwarded(struct replica *replica, struct script_origin origin,
                         const struct command_call *call)
{
    const size_t bytes = command_call_size(call);
    const struct write_cost cost = guess_with_disk(replica, call);
    struct batch *batch = open_batch(replica, bytes, &cost);
    if (batch->origin.end == 0 || batch->origin.end != batch->payload->size ||
        batch->origin.process_id != origin.process_id || batch->origin.next != origin.number) {
        begin_origin(replica, batch, origin.process_id, origin.number);
    }
    add_command(replica, batch, (struct requester){0}, call, &origin.mark, &cost);
    add_to_origin(batch);
}

void batch_add_read(struct replica *replica, struct requester requester, const struct command_call *call)
{
    struct batch *batch = open_batch(replica, 0, &(struct write_cost){0});
    size_t offset = byte_buffer_size(&batch->reads);
    assert(offset <= UINT32_MAX);
    command_call_append(&batch->reads, call);
    add_waiter(replica, batch,
               (struct waiter){.requester = requester, .offset = (uint32_t)offset, .is_read = true});
}

/* ---- sealing ------------------------------------------------------------------------------------- */

uint32_t batch_commands_bytes(const struct batch *batch)
{
    return batch->payload->size - ENTRY_HEADER_BYTES;
}

bool batch_has_forwarded(const struct batch_list *list)
{
    const struct batch *batch = list->first;
    while (batch != NULL && batch->origin.end == 0) {
        batch = batch->next;
    }
    return batch != NULL;
}

void batch_note_sealed(struct replica *replica)
{
    struct batch_list *unsealed = &replica->batches->unsealed;
    if (batch_has_scripts(replica) && unsealed->count > 1) {
        unsealed->first->next->was_overtaken = true;
    }
    list_append(&replica->batches->in_flight, list_take_first(unsealed));
}

/* ---- giving back --------------------------------------------------------------------------------- */

static const uint8_t *waiter_encoded(const struct batch *batch, const struct waiter *waiter)
{
    return waiter->is_read ? byte_buffer_front(&batch->reads) + waiter->offset
                           : batch->payload->bytes + waiter->offset;
}

/* Sends all commands back to their clients' queues, and frees the batch. */
static void return_batch(struct replica *replica, struct batch *batch)
{
    for (uint32_t i = 0; i < batch->waiters_count; i++) {
        const struct waiter *waiter = &batch->waiters[i];
        if (waiter->requester.client != NULL) {
            replica->requesters->give_back(replica, waiter->requester, waiter_encoded(batch, waiter));
        }
    }
    batch_release(replica, batch);
}

void batch_judge_anew(struct replica *replica)
{
    while (replica->batches->unsealed.first != NULL) {
        return_batch(replica, list_take_first(&replica->batches->unsealed));
    }
    replica->batches->purge_in_flight = replica->batches->has_only_scripts = false;
}

void batch_return_unsealed(struct replica *replica)
{
    if (replica_is_leader(replica) && batch_has_forwarded(&replica->batches->unsealed)) {
        return; /* it is handing over, and may yet go on */
    }
    batch_judge_anew(replica);
}

/* Terms never go back along a log. Once an entry of term T is committed at index i, no other entry can be
 * committed there, and none of an older term at i or behind it. Batches are in the order in which they were
 * proposed, so their terms ascend, and none stands before the entry that is being applied. */
struct batch *batch_take_committed(struct replica *replica, struct raft_entry_id id)
{
    const uint64_t work = map_work_bytes(replica->map);
    if (work - replica->batches->work_seen >= BUSY_WORK_BYTES) {
        replica->batches->busy_ms = replica->now_ms;
    }
    replica->batches->work_seen = work;
    while (replica->batches->in_flight.first != NULL) {
        struct batch *first = replica->batches->in_flight.first;
        assert(first->id.index >= id.index);
        bool same_index = first->id.index == id.index;
        if (same_index && first->id.term == id.term) {
            return list_take_first(&replica->batches->in_flight);
        }
        if (!same_index && first->id.term >= id.term) {
            break;
        }
        replica->batches->purge_in_flight = false;
        return_batch(replica, list_take_first(&replica->batches->in_flight));
    }
    return NULL;
}

/* ---- time-out ------------------------------------------------------------------------------------ */

/* True: the time of this waiter is over. Otherwise the batch is looked at again when it will be. */
static bool is_due(const struct replica *replica, struct batch *batch, const struct waiter *waiter)
{
    uint64_t due_ms = replica->requesters->due_ms(replica, waiter->requester);
    if (due_ms > replica->now_ms && due_ms < batch->look_ms) {
        batch->look_ms = due_ms;
    }
    return due_ms <= replica->now_ms;
}

/* For a batch that was proposed: tells those whose time is over, or `all`, that their outcome is unknown. */
static void expire_waiters(struct replica *replica, struct batch *batch, bool all)
{
    batch->look_ms = UINT64_MAX;
    for (uint32_t i = 0; i < batch->waiters_count; i++) {
        struct waiter *waiter = &batch->waiters[all ? batch->waiters_count - 1 - i : i];
        const struct requester requester = waiter->requester;
        if (requester.client == NULL || (!all && !is_due(replica, batch, waiter))) {
            continue;
        }
        waiter->requester.client = NULL;
        replica->requesters->leave_unknown(replica, requester, waiter->is_read,
                                           waiter_encoded(batch, waiter));
    }
}

/* Commands must not wait for ever to be proposed. The leader may find no place for them if nobody
 * acknowledges its entries, or if the map is full. Those whose time is over leave the batch. */
static void refuse_unsealed(struct replica *replica, struct batch *batch)
{
    uint32_t kept = 0, size = ENTRY_HEADER_BYTES;
    uint8_t *bytes = batch->payload->bytes;
    batch->look_ms = UINT64_MAX;
    for (uint32_t i = 0; i < batch->waiters_count; i++) {
        struct waiter waiter = batch->waiters[i];
        if (waiter.requester.client != NULL && is_due(replica, batch, &waiter)) {
            batch->commands_count -= waiter.is_read ? 0 : 1;
            batch->clients_writes -= waiter.is_read ? 0 : 1;
            replica->requesters->refuse(replica, waiter.requester);
            continue;
        }
        if (!waiter.is_read) {
            uint32_t command_bytes = (uint32_t)command_codec_whole_size(bytes + waiter.offset);
            memmove(bytes + size, bytes + waiter.offset, command_bytes);
            waiter.offset = size;
            size += command_bytes;
        }
        batch->waiters[kept++] = waiter;
    }
    batch->payload->size = size;
    batch->waiters_count = kept;
    batch->origin.process_id = 0; /* its place has changed: the next command of another node begins one */
}

static uint64_t list_look_ms(const struct batch_list *list)
{
    uint64_t look_ms = UINT64_MAX;
    for (const struct batch *batch = list->first; batch != NULL; batch = batch->next) {
        look_ms = batch->look_ms < look_ms ? batch->look_ms : look_ms;
    }
    return look_ms;
}

/* A batch that was proposed stays until its outcome is known, even if nobody waits for it any more. */
void batch_expire(struct replica *replica)
{
    for (struct batch *batch = replica->batches->in_flight.first; batch != NULL; batch = batch->next) {
        if (batch->look_ms <= replica->now_ms) {
            expire_waiters(replica, batch, false);
        }
    }
    if (list_look_ms(&replica->batches->unsealed) > replica->now_ms) {
        return;
    }
    for (uint32_t count = replica->batches->unsealed.count; count > 0; count--) {
        struct batch *batch = list_take_first(&replica->batches->unsealed);
        if (batch->look_ms <= replica->now_ms && batch->script_clock_ms != 0) {
            expire_waiters(replica, batch, false); /* later scripts have seen its writes: they stay */
        } else if (batch->look_ms <= replica->now_ms) {
            refuse_unsealed(replica, batch);
        }
        if (batch->waiters_count > 0) {
            list_append(&replica->batches->unsealed, batch);
        } else {
            batch_release(replica, batch);
        }
    }
}

void batch_give_up_waiters(struct replica *replica, uint64_t upto_index)
{
    for (const struct batch *done = NULL; done != replica->batches->in_flight.first;) {
        struct batch *batch = replica->batches->in_flight.first;

        while (batch->next != done) {
            batch = batch->next;
        }
        if (batch->id.index <= upto_index) {
            expire_waiters(replica, batch, true);
        }
        done = batch;
    }
}

void batch_forget(struct replica *replica, uint64_t upto_index)
{
    batch_give_up_waiters(replica, upto_index);
    while (replica->batches->in_flight.first != NULL &&
           replica->batches->in_flight.first->id.index <= upto_index) {
        batch_release(replica, list_take_first(&replica->batches->in_flight));
    }
}

uint64_t batch_deadline_ms(const struct replica *replica)
{
    uint64_t deadline_ms =
        replica->batches->unsealed.first == NULL ? UINT64_MAX : proposal_pace_deadline_ms(replica);
    const uint64_t in_flight_ms = list_look_ms(&replica->batches->in_flight);
    const uint64_t unsealed_ms = list_look_ms(&replica->batches->unsealed);
    deadline_ms = in_flight_ms < deadline_ms ? in_flight_ms : deadline_ms;
    return unsealed_ms < deadline_ms ? unsealed_ms : deadline_ms;
}

void batches_destroy(struct replica *replica)
{
    struct batch_list *lists[] = {&replica->batches->unsealed, &replica->batches->in_flight};
    for (size_t l = 0; l < 2; l++) {
        while (lists[l]->first != NULL) {
            return_batch(replica, list_take_first(lists[l]));
        }
    }
    while (replica->batches->spare_batches != NULL) {
        struct batch *batch = replica->batches->spare_batches;
        replica->batches->spare_batches = batch->next;
        byte_buffer_deinit(&batch->reads);
        free(batch->waiters);
        free(batch);
    }
    replica->batches->spare_batches_count = 0;
}
