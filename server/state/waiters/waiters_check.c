/* waiters_check.c: what must hold of the table of waiters, also while a command is paused. The rules stand
 * beside the fields in waiters.h. */
#include "waiters.h"

#include <assert.h>

static void check_waiter(const struct waiters *waiters, const struct pop_waiter *waiter)
{
    const bool waits = waiter->state == POP_WAITING;
    assert(waiter->state < POP_STATES);
    assert(waiters_find(waiters, waiter->member.ticket) == waiter);
    assert(waiters_find_process(waiters, waiter->member.ticket.process_id) == waiter->process);
    assert(waiter->member.rank.order <= waiters->sequence && waiter->taken <= waiters->sequence);
    assert(waits == (byte_buffer_size(&waiter->reply) == 0));
    assert(waits == (waiter->member.places != NULL));
    assert(waiter->has_rank || (!waiter->is_paused && waiter->expiry_ms == 0));
    assert(!waits || !waiter->is_flushed);
    assert(!waiter->is_in_doubt || waiter->state == POP_CLAIMED);
}

static void check_offers(const struct pop_process *process)
{
    uint64_t count = 0, taken = 0;
    for (const struct pop_waiter *offer = TAILQ_FIRST(&process->offers); offer != NULL;
         offer = TAILQ_NEXT(offer, of_offers)) {
        assert(offer->process == process && offer->state == POP_OFFERED && offer->taken > taken);
        taken = offer->taken;
        count++;
    }
    assert(count == process->counts[POP_OFFERED]);
}

static void check_process(const struct waiters *waiters, const struct pop_process *process)
{
    uint32_t counts[POP_STATES] = {0}, in_doubt_count = 0;
    uint64_t reply_bytes = 0;
    FOR_EACH_WAITER (waiter, waiters) {
        counts[waiter->state] += waiter->process == process;
        in_doubt_count += waiter->process == process && waiter->is_in_doubt;
        reply_bytes += waiter->process == process ? byte_buffer_size(&waiter->reply) : 0;
    }
    for (int state = 0; state < POP_STATES; state++) {
        assert(counts[state] == process->counts[state]);
    }
    assert(counts[POP_WAITING] + counts[POP_OFFERED] + counts[POP_CLAIMED] > 0);
    assert(in_doubt_count == process->in_doubt_count && reply_bytes == process->reply_bytes);
    assert(process->seen <= waiters->sequence && process->late <= waiters->sequence);
    check_offers(process);
}

void waiters_check(const struct waiters *waiters)
{
    struct lines_tally tally = {0};
    uint64_t count = 0, bytes = 0, command_bytes = 0;
    FOR_EACH_WAITER (waiter, waiters) {
        check_waiter(waiters, waiter);
        waiting_lines_check_member(&waiters->lines, &waiter->member, &tally);
        bytes += waiters_bytes_of(waiter);
        command_bytes += waiters_command_bytes_of(waiter);
        count++;
    }
    assert(command_bytes == waiters->command_bytes);
    assert(bytes == waiters->bytes && count == waiters->lines.by_ticket.count);
    waiting_lines_check_tally(&waiters->lines, &tally);
    FOR_EACH_PROCESS (process, waiters) {
        check_process(waiters, process);
    }
}
