/* broadcasts.h: tracking with BCAST. The changed keys of a log entry are gathered. Then each client gets one
 * message for each of its prefixes, with the keys that its user may read. */
#ifndef BROADCASTS_H
#define BROADCASTS_H

#include "tracking_state.h"

enum {
    BROADCASTS_PREFIXES_MAX = 1024,          /* of one client: each is compared with all others */
    BROADCASTS_BYTES_MAX = 16 * 1024 * 1024, /* of all prefixes of a node */
};

struct prefix_list {
    struct argument items[BROADCASTS_PREFIXES_MAX];
    uint32_t count;
};

/* Those of this client, sorted. They are borrowed until it leaves. */
void broadcasts_list(const struct replica_client *client, struct prefix_list *list);
/* Adds prefixes; none stands for the empty one. False: nothing was added, and `reply` has the error. */
bool broadcasts_join(struct replica_client *client, const struct prefix_list *added, struct reply *reply);
void broadcasts_leave(struct replica_client *client);

/* `writer_id`: 0 unless it is a client with NOLOOP. */
void broadcasts_note_change(struct tracking *tracking, uint8_t database, const struct argument *key,
                            uint64_t writer_id);
void broadcasts_send(struct replica *replica);

#define ERROR_TOO_MANY_PREFIXES "ERR too many prefixes: 1024 for a client and 16 MiB for a node are possible"

#endif
