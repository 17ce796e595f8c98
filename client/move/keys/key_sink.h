/* key_sink.h: a key on its way. Files and servers produce keys; commands, digests and checks consume them. */
#ifndef KEY_SINK_H
#define KEY_SINK_H

#include "move.h"
#include "rdb_value.h"

struct moved_key {
    uint64_t database;
    struct argument name;
    uint64_t expiry_ms; /* by the wall clock; 0: none */
    size_t index;       /* in its batch */
};

/* The key stays valid until end(). A key without elements does not exist. */
struct key_sink {
    void (*begin)(void *context, const struct moved_key *key);
    rdb_element_visit *element;
    void (*end)(void *context);
    void *context;
    /* Is offered what DUMP has answered. True: it has taken that instead of the calls above. May be NULL. */
    bool (*payload)(void *context, const struct moved_key *key, enum map_value_type type,
                    struct argument payload);
};

/* Why kvd cannot hold it, as the end of a sentence that begins with the key. NULL: it can. */
const char *key_misfit(const struct moved_key *key);
const char *element_misfit(struct move *move, const struct rdb_element *element,
                           char room[RDB_MODULE_REFUSAL_BYTES]);
/* For the bytes of a command's largest argument, and of all. If they are many, it asks the nodes for their
 * memory. */
const char *size_misfit(struct move *move, uint64_t largest, uint64_t all);
/* The same for a write that ends so far into a string. */
const char *reach_misfit(struct move *move, uint64_t bytes);

/* These fit into a step, if the nodes have enough memory. */
enum { KVD_ELEMENT_BYTES = 64 << 20, KVD_REQUEST_BYTES = 70 << 20, KVD_REQUEST_WORDS = 1000000 };

#endif
