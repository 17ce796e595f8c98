/* blocking.h: clients that wait for items. See blocking.c. */
#ifndef BLOCKING_H
#define BLOCKING_H

#include "client.h"
#include "pop_ticket.h"

enum { BLOCKING_DESTINATIONS = 1024 };

struct blocking {
    struct waiting_lines lines;
    uint64_t last_number;                     /* of this process' tickets */
    uint32_t turns_count;                     /* clients of this node whose turn it is */
    uint64_t turns_index;                     /* while there are some: the entry since which there are */
    uint32_t moves_to[BLOCKING_DESTINATIONS]; /* those of them that move items, by a hash of the key */
    uint64_t pop_us;                          /* how long their pops take, smoothed */
    uint64_t shed_ms;                         /* when it may be looked again who holds too much memory */
    uint64_t reads_ms;                        /* when reads wait no longer for these pops; 0: none does */
    bool listens; /* to changed keys: from the first place in a line until nobody waits */
    bool leads;   /* this node, when it was looked last */
};

struct client_blocking {
    uint64_t pops_end; /* the number behind its last blocking command */
};

/* NULL: the client's first request is no blocking command. */
static inline struct blocked *blocked_of(const struct replica_client *client)
{
    return (struct blocked *)client->wait;
}

/* How long the pop of a waiter may take whose turn it is: a little, and a few times what they have taken. */
static inline uint64_t blocking_turn_ms(const struct replica *replica)
{
    enum { TURN_MS_MIN = 5, POP_TIMES = 3 };
    return TURN_MS_MIN + POP_TIMES * replica->sessions->blocking->pop_us / 1000;
}

static inline uint32_t *blocking_moves_to(const struct replica *replica, const struct argument *key)
{
    return &replica->sessions->blocking
                ->moves_to[map_hash_key(replica->map, key->bytes, key->size) % BLOCKING_DESTINATIONS];
}

/* True: this request of the client does not begin. It sleeps, or stands behind a blocking command. The client
 * need not be parked. */
static inline bool blocking_holds(const struct replica_client *client, uint64_t number)
{
    return client->wait != NULL && (client->wait->is_asleep || number != client->first_slot);
}

/* The client's first request is one that may wait (pop_ticket_is_needed()). True: `pop` is to be sent.
 * False: the request is over. */
bool blocking_begin(struct replica *replica, struct replica_client *client, const struct command_call *call,
                    struct ticketed_pop *pop);
/* For disk_waits.h: the client's first request comes again after `ms`. Its time-out (0: none) counts from the
 * first call. False: that is over, or the client is gone. */
bool blocking_sleep(struct replica *replica, struct replica_client *client, uint64_t timeout_ms, uint64_t ms);
/* CLIENT UNBLOCK. False: the client does not wait. */
bool blocking_unblock(struct replica *replica, struct replica_client *client, bool with_error);

/* For requester.h. */
void blocking_on_pop(struct replica *replica, struct requester requester, const struct command_call *call,
                     const struct byte_buffer *reply);

#endif
