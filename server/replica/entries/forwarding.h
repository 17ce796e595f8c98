/* forwarding.h: commands of plain clients, on their way through the leader's log. See forwarding.c. */
#ifndef FORWARDING_H
#define FORWARDING_H

#include "bus_message.h"
#include "command_call.h"
#include "requester.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum { FORWARDING_BYTES_PER_MS = 1000 }; /* that a slow link carries */

/* A command that this node has sent, or will send, to the leader. */
struct forwarded {
    struct requester requester; /* .client is NULL: it was told that nobody knows */
    uint64_t term;              /* in which it is sent */
    bool is_read;               /* the leader only gives it a place in the log */
    bool is_script;             /* the leader runs it, and judges it then */
    uint32_t abandoned_bytes;   /* its size, if only its place is kept */
    uint8_t *encoded;           /* command_codec form; owned */
};

struct forwarding {
    /* Numbers [first, end) are undecided; number n is at list[n & (capacity - 1)]. */
    struct forwarded *list;
    uint32_t capacity;
    uint64_t first, end;
    uint64_t sent_end; /* those before were sent, in this term */
    uint64_t begin;    /* the first one of this term that is not decided yet */
    uint64_t term;     /* the last one in which any was sent */
    uint64_t bytes;    /* of their encoded forms */
    uint64_t moved_ms; /* when one was decided last, or all were sent again */
    uint64_t look_ms;  /* when somebody may have waited too long */

    uint64_t abandoned_bytes; /* of those that nobody waits for, which may be in the leader's queue */
};

/* False: too much is on its way; later. */
bool forwarding_has_room(const struct replica *replica);
/* Most of what is on its way has timed out. */
bool forwarding_is_stuck(const struct replica *replica);
/* A command is undecided that went to a leader before this term. */
bool forwarding_has_term_before(const struct replica *replica, uint64_t term);
/* Sends a command with the end of the turn. */
void forwarding_add(struct replica *replica, struct requester requester, const struct command_call *call,
                    bool is_read);
void forwarding_tick(struct replica *replica);
uint64_t forwarding_deadline_ms(const struct replica *replica);
/* Leader: takes those that it has not taken yet. */
void forwarding_on_commands(struct replica *replica, const struct bus_commands *commands);
/* A committed entry of this term is about to be applied: what was sent in earlier terms, and has not come by
 * now, never will. */
void forwarding_note_term(struct replica *replica, uint64_t term);
/* Users have changed: what was judged by others, and has not come by now, is in no log. The leader judges
 * scripts itself; `also_scripts`: it has dropped them. */
void forwarding_judge_anew(struct replica *replica, bool also_scripts);
/* The command with this number is decided. Perhaps nobody waits for it any more. The caller frees what is
 * encoded. */
struct forwarded forwarding_take(struct replica *replica, uint64_t number);
/* Gives up all forwarded commands, because a snapshot may include some of them. It goes from the last to the
 * first, like batch_give_up_waiters(). */
void forwarding_forget(struct replica *replica);
void forwarding_destroy(struct replica *replica);

#endif
