/* ticket_reports.h: the tickets of this process, and what it reports of them to the log (settlement.h).
 *
 * A ticket outlives its request. It is confirmed when the socket has taken its reply, and abandoned if that
 * will never happen. Its fate is reported again and again, until the table of waiters does not have it.
 */
#ifndef TICKET_REPORTS_H
#define TICKET_REPORTS_H

#include "client.h"
#include "settlement.h"

TAILQ_HEAD(own_tickets, own_ticket);

/* Each waiter of this process in the table has one. tickets.c and ticket_reports.c assert what the comments
 * say. */
struct own_ticket {
    struct hash_link link;   /* its hash is the ticket's number */
    struct blocked *blocked; /* NULL: its request is over or only tries, and it is on a list */
    /* With `blocked`: its pop was applied, and has found nothing. Its client sleeps. The table has it, and
     * not as claimed. */
    bool is_in_line;
    bool is_revoked;          /* its user has lost the right to it, ... */
    uint64_t allowed_until;   /* ... so it gets only what was taken for it up to this sequence */
    enum ticket_fate fate;    /* with `blocked`: TICKET_OPEN or TICKET_CANCELLED. The others are final */
    uint64_t reply_end;       /* its reply has left when its client's sent_bytes have come so far */
    uint64_t kept_until_ms;   /* if it is kept: then it is withdrawn */
    struct own_tickets *list; /* that it is on; NULL: none */
    TAILQ_ENTRY(own_ticket) of_list;
};

struct own_ticket *ticket_reports_add(struct replica *replica, uint64_t number);
struct own_ticket *ticket_reports_find(const struct replica *replica, uint64_t number); /* NULL: none */
void ticket_reports_remove(struct replica *replica, struct own_ticket *ticket);
/* NULL: the table does not have it. */
const struct pop_waiter *ticket_reports_waiter(const struct replica *replica,
                                               const struct own_ticket *ticket);

void ticket_reports_set_fate(struct replica *replica, struct own_ticket *ticket, enum ticket_fate fate);
/* It is confirmed or abandoned with the reply to the client's request that has its number. */
void ticket_reports_await_reply(struct replica_client *client, struct own_ticket *ticket);
/* That reply is the last one in the client's output. */
void ticket_reports_await_socket(struct replica_client *client, const struct slot *slot);
/* It loses its request, and stays paused for the next one (polling.h). */
void ticket_reports_keep(struct replica *replica, struct own_ticket *ticket, uint64_t until_ms);
struct own_ticket *ticket_reports_find_kept(const struct replica *replica, uint64_t number); /* NULL: none */
void ticket_reports_resume(struct own_ticket *ticket, struct blocked *blocked);
void ticket_reports_withdraw_kept(struct replica *replica);

/* The number of a ticket that the next pop can confirm; 0: none. */
uint64_t ticket_reports_take_confirmed(struct replica *replica);
/* The sequence up to which this node's reports have claimed its offers. */
uint64_t ticket_reports_claimed(const struct replica *replica);
/* A node that stops should wait for them. */
bool ticket_reports_are_due(const struct replica *replica);

#endif
