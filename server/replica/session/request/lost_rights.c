/* lost_rights.c: a blocked pop takes nothing that is written after its user has lost the right to it.
 *
 * A write serves the table of waiters on every node, and asks for no rights. So such a pop has to leave the
 * table first:
 * - The leader judges the waiters of all nodes, by the logins in their tickets. It cancels them in the entry
 *   that follows the change of users, so later writes do not find them.
 * - Each node judges its own, before it applies the next entry. That covers tickets without a login, and a
 *   leader that fails between the two entries. What was taken for the pop since goes back.
 *
 * Then the request begins again, and is refused like any other. XREAD is judged whenever it runs.
 */
#include "access.h"
#include "batch.h"
#include "changed_users.h"
#include "replica_state.h"
#include "settling.h"
#include "ticket_reports.h"
#include "tickets.h"

/* `sequence`: of the table, before the users changed. */
static void judge_own(struct replica *replica, uint64_t sequence)
{
    FOR_EACH_CLIENT (client, replica) {
        struct blocked *blocked = blocked_of(client);
        if (blocked != NULL && tickets_is_in_line(blocked)) {
            const struct slot *slot = client_slot(client, client->first_slot);
            const struct argument_list *sent = client_decode(replica, slot->command, slot->encoded);
            if (!access_allows(client, &(struct command_call){slot->command, sent->items, sent->count,
                                                              command_codec_database(slot->encoded)})) {
                tickets_revoke(blocked, sequence);
            }
        }
    }
}

static struct ticket_login login_of(const struct pop_waiter *waiter)
{
    return pop_ticket_login(command_codec_first_argument(waiter->encoded));
}

static void for_each_account(const struct replica *replica, void (*function)(struct user_account *account))
{
    FOR_EACH_WAITER (waiter, replica->waiters) {
        struct user_account *account = access_find_login(replica->sessions->access, login_of(waiter));
        if (account != NULL) {
            function(account);
        }
    }
}

static bool may_wait(const struct replica *replica, const struct pop_waiter *waiter)
{
    struct user_account *account = access_find_login(replica->sessions->access, login_of(waiter));
    if (account == NULL) {
        return login_of(waiter).kind == TICKET_LOGIN_UNKNOWN;
    }
    struct argument_list arguments = {0};
    const struct command_call call = command_call_read_own(waiter->encoded, &arguments);
    const bool may = access_allows_account(account, &call);
    argument_list_deinit(&arguments);
    return may;
}

static void cancel_refused(struct replica *replica, const struct pop_process *process)
{
    struct byte_buffer report = {0};
    settlement_begin(&report, SETTLEMENT_REPORT, process->id, 0);
    FOR_EACH_WAITER (waiter, replica->waiters) {
        if (waiter->process == process && waiter->state == POP_WAITING && !may_wait(replica, waiter)) {
            settlement_add(&report, TICKET_CANCELLED, waiter->member.ticket.number);
        }
    }
    if (byte_buffer_size(&report) > SETTLEMENT_HEAD_BYTES) {
        settling_send(replica, &report);
    }
    byte_buffer_deinit(&report);
}

static void note_users(struct replica *replica)
{
    judge_own(replica, replica->waiters->sequence);
    if (replica->raft != NULL && replica_can_propose(replica)) {
        for_each_account(replica, user_account_hold); /* so each user's rules are read once */
        FOR_EACH_PROCESS (process, replica->waiters) {
            cancel_refused(replica, process);
        }
        for_each_account(replica, user_account_release);
        if (replica->batches->unsealed.first != NULL) {
            replica->batches->unsealed.first->was_overtaken = true; /* so scripts stay behind it, too */
        }
    }
}

/* A snapshot does not tell whether an offer or the change came first. Only what this node has claimed is
 * surely older. */
static void note_snapshot(struct replica *replica)
{
    changed_users_follow(replica);
    judge_own(replica, ticket_reports_claimed(replica));
}

const struct feature lost_rights_feature = {.note_users = note_users, .note_snapshot = note_snapshot};
