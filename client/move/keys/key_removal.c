/* key_removal.c: see key_removal.h. */
#include "key_removal.h"

#include "key_reader.h"

struct removal {
    struct move *move;
    struct steps *steps;       /* NULL: it only counts */
    const struct shard *shard; /* NULL: by --skip */
    uint64_t database;
    uint64_t count;
};

static bool on_keys(void *context, const struct key_batch *batch)
{
    struct removal *removal = context;
    for (size_t i = 0;
         i < batch->count && (removal->database == ALL_DATABASES || removal->database == batch->database);
         i++) {
        const struct argument name = batch->names[i].a;
        const bool is_meant =
            removal->shard != NULL ? shard_has_key(removal->shard, name) : move_skips(removal->move, name);
        removal->count += is_meant;
        if (is_meant && removal->steps != NULL) {
            steps_delete(removal->steps, batch->database, name);
        }
    }
    return true;
}

static uint64_t run(struct removal removal)
{
    struct wire kvd;
    wire_init(&kvd, removal.move);
    if (removal.steps != NULL) {
        steps_finish(removal.steps); /* SCAN must see what came before */
    }
    do {
        removal.count = 0;
        (void)wire_ask_kvd(&kvd, "DBSIZE"); /* so that INFO is up to date */
    } while (!key_reader_scan(&kvd, on_keys, &removal));
    wire_deinit(&kvd);
    return removal.count;
}

uint64_t key_removal_count(struct move *move, const struct shard *shard)
{
    return run((struct removal){.move = move, .shard = shard, .database = ALL_DATABASES});
}

void key_removal_of_shard(struct steps *steps, const struct shard *shard, uint64_t database)
{
    struct move *move = steps->wire.move;
    if (shard != NULL && shard->redis->is_cluster) {
        (void)run((struct removal){.move = move, .steps = steps, .shard = shard, .database = database});
    } else if (database == ALL_DATABASES && !move->has_one_database) {
        steps_add(steps, 0, "FLUSHALL");
    } else {
        steps_add(steps, move->has_one_database ? move->database : database, "FLUSHDB");
    }
}

void key_removal_of_skipped(struct steps *steps)
{
    (void)run((struct removal){.move = steps->wire.move, .steps = steps, .database = ALL_DATABASES});
    steps_finish(steps);
}
