/* rdb_pass.h: one pass over an RDB file. The first one checks everything, and the second one imports. */
#ifndef RDB_PASS_H
#define RDB_PASS_H

#include "findings.h"
#include "input_files.h"
#include "redis_shards.h"
#include "steps.h"

enum { DAMAGE_TEXT_BYTES = 1400 };

struct rdb_pass {
    struct move *move;
    struct input_file *file;
    const struct shard *shard; /* that has sent it; may be NULL */
    bool keeps_expired;
    const char *phase;               /* for progress; NULL: none is shown */
    _Atomic uint64_t *shared_offset; /* for progress too; may be NULL */
    /* Results: */
    uint64_t keys_count, strays_count, stream_database;
    char damage[DAMAGE_TEXT_BYTES];
    bool is_unknown; /* `damage` names something that kvcli cannot read, in a file that may be sound */
};

/* Sets file->keys_end. False: `damage` names the place. */
bool rdb_pass_check(struct rdb_pass *pass, struct findings *findings);
/* Of a checked file. With `steps` it continues at their position, and loads scripts and libraries too. */
void rdb_pass_read(struct rdb_pass *pass, const struct key_sink *sink, struct steps *steps);
/* Runs steps->words, which are FUNCTION or SCRIPT. A refusal needs --skip-unfit. With --database nothing
 * runs: other databases use kvd's own. */
void rdb_pass_load_code(struct steps *steps);

#endif
