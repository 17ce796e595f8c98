/* fitness.h: whether machines are fit for production. `kvcli check` asks that of a cluster, and `kvd check`
 * of one machine. Pure. The findings join those of a judgement, such as open ports and bad certificates.
 */
#ifndef FITNESS_H
#define FITNESS_H

#include "byte_buffer.h"
#include "judgement.h"

struct fitness_node {
    uint64_t id; /* 0: this machine, which has no node yet */
    bool is_voter;
    struct machine_facts facts;
};

struct fitness {
    struct fitness_node nodes[NODE_VIEW_MEMBERS_MAX];
    uint32_t count;
    struct judgement findings;
};

void fitness_judge_machines(struct fitness *fitness);
/* `backup_age_ms`: of the last one that has left its machine; UINT64_MAX: there is none. Then `has_bucket`
 * says whether uploads are being tried. */
void fitness_judge_cluster(struct fitness *fitness, uint32_t voters_count, uint64_t backup_age_ms,
                           bool has_bucket);

/* The figures, the findings and the verdict: for people, or as one line of JSON (docs/status.md). */
void fitness_write(const struct fitness *fitness, bool as_json, struct byte_buffer *to);

#endif
