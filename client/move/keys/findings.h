/* findings.h: what will fail or differ in kvd. Findings of one kind are counted, and keep a few examples. */
#ifndef FINDINGS_H
#define FINDINGS_H

#include "key_sink.h"

enum severity { WILL_FAIL, DIFFERS, NOT_CHECKED };

struct findings {
    struct move *move;
    struct finding *items;
    uint32_t count, capacity;
    /* Of findings_sink(): */
    uint64_t keys_count, bytes;
    unsigned types; /* the bit 1 << type for each that was met */
    const struct moved_key *key;
    const char *misfit; /* of the last key */
    char misfit_room[RDB_MODULE_REFUSAL_BYTES];
};

/* `what` and `advice` are static. An example that is shown already does not count again. */
void findings_add(struct findings *findings, enum severity severity, const char *what, const char *advice,
                  const char *example_format, ...) MOVE_FORMAT(5);
/* Checks keys against kvd's limits. */
struct key_sink findings_sink(struct findings *findings);
/* Prints and forgets them. Returns how many will fail. */
uint64_t findings_print(struct findings *findings);

#endif
