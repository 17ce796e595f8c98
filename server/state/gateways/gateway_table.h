/* gateway_table.h: the gateways of a cluster, and the replies that they may not have received.
 *
 * The table is part of the replicated state: only applying an entry changes it. Gateways, generations,
 * flights and places are the same on all nodes. The bytes of replies need not be, and no decision depends
 * on them.
 */
#ifndef GATEWAY_TABLE_H
#define GATEWAY_TABLE_H

#include "gateway_frames.h"
#include "hash_chains.h"

#include <sys/queue.h>

/* The last flight of a lane that has reached the log. */
struct kept_flight {
    struct hash_link by_lane;
    uint64_t number;
    uint16_t lane;
    uint32_t count;             /* of its replies: one at least */
    uint32_t end;               /* behind the place of its last reply */
    struct byte_buffer replies; /* each struct kept_reply with its bytes, by rising place */
    uint64_t expiry_ms;         /* of the key from which its pop has taken; 0: none */
    LIST_ENTRY(kept_flight) of_gateway;
    TAILQ_ENTRY(kept_flight) by_age; /* while it has any bytes of replies */
};

/* In the log and on disk as it is in memory. */
struct gateway_record {
    uint8_t secret_hash[32];
    uint32_t id; /* never used again */
    uint32_t generation;
    uint64_t node_id, process_id; /* that it is attached to; zeros: none */
    char name[GATEWAY_NAME_BYTES_MAX];
};

struct known_gateway {
    struct hash_link by_id;
    struct gateway_record is;
    bool has_key;
    uint8_t key[32]; /* with which nodes sign the tokens of its lanes. It never gets it */
    struct gateway_sighting {
        uint64_t node_id; /* where it was last; 0: it is not missed */
        uint32_t missed_seconds;
    } seen; /* by this node, and not replicated: see gateway_story.h */
    LIST_HEAD(, kept_flight) flights;
    TAILQ_ENTRY(known_gateway) of_all;
};

struct gateway_table {
    TAILQ_HEAD(, known_gateway) gateways; /* the one that has written last is last */
    TAILQ_HEAD(, kept_flight) by_age;
    struct hash_chains by_id, by_lane;
    uint32_t last_id;
    uint64_t replies_count, replies_bytes;
    uint64_t bytes_max; /* of replies, on this node. At most GATEWAY_KEPT_BYTES_MAX, which a row may bring */
    bool has_changed;   /* since the row was written */
};

/* The argument of COMMAND_OPCODE_GATEWAY is one of these in a byte, and a struct gateway_record. */
enum gateway_change {
    GATEWAY_ATTACHES, /* void unless the generation is a new one. The others need the present one */
    GATEWAY_DETACHES,
    GATEWAY_LEAVES,
    GATEWAY_RELEASES,        /* struct frame_release for each lane follows */
    GATEWAY_GETS_KEY,        /* from rules version 10 on. The key follows. Void if it has one */
    GATEWAY_GETS_SECRET_KEY, /* the same from rules version 11 on, but RAFT LOG shows zeros for it */
};

#define FOR_EACH_GATEWAY(gateway, table)                                                                     \
    for (struct known_gateway * (gateway) = TAILQ_FIRST(&(table)->gateways); (gateway) != NULL;              \
         (gateway) = TAILQ_NEXT(gateway, of_all))
#define FOR_EACH_FLIGHT(flight, gateway)                                                                     \
    for (struct kept_flight * (flight) = LIST_FIRST(&(gateway)->flights); (flight) != NULL;                  \
         (flight) = LIST_NEXT(flight, of_gateway))

void gateway_table_init(struct gateway_table *table);
void gateway_table_clear(struct gateway_table *table);
/* Asserts what the comments above say, the sums and the limits. */
void gateway_table_check(const struct gateway_table *table);

/* Both return NULL if there is none. */
struct known_gateway *gateway_table_find(const struct gateway_table *table, uint32_t id);
struct known_gateway *gateway_table_find_secret(const struct gateway_table *table,
                                                const struct gateway_record *record);
struct known_gateway *gateway_table_add(struct gateway_table *table, const struct gateway_record *record);

/* Returns the id of a gateway whose earlier generations it has ended, or 0. */
uint32_t gateway_table_change(struct gateway_table *table, struct argument change);

/* False: to release these would change nothing. */
bool gateway_table_keeps_any(const struct gateway_table *table, uint32_t id, struct argument releases);

/* The fence. False: the gateway has moved on, and the command must not run. */
bool gateway_table_admits(const struct gateway_table *table, const struct lane_mark *mark);
/* The command has run. An empty reply counts as dropped. Nothing happens without a mark, or a second time. */
void gateway_table_keep(struct gateway_table *table, const struct lane_mark *mark, struct argument reply);
/* After that, for a pop. Its gateway may push the items back in the lane's next flight, and that push
 * asks. */
void gateway_table_keep_expiry(struct gateway_table *table, const struct lane_mark *mark, uint64_t expiry_ms);
uint64_t gateway_table_find_expiry(const struct gateway_table *table, const struct lane_mark *mark);
/* The last command of a flight was undone: a pop whose items went back. */
void gateway_table_take_back(struct gateway_table *table, const struct lane_mark *mark);

static inline bool gateway_table_has_any(const struct gateway_table *table)
{
    return !TAILQ_EMPTY(&table->gateways);
}

#endif
