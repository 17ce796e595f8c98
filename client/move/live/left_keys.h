/* left_keys.h: keeps an export away from the keys and libraries that imports have left in Redis.
 *
 * The record (left_out.h) *covers* a key by its name or database, or because kvd could not hold it. A covered
 * key in Redis is *left*, until this export has *taken* its name for a key of kvd. A left key is never
 * deleted. The export takes a name only if Redis has no such key, or with --anyway. Otherwise it ends.
 *
 * Databases have Redis' numbers. Any wire may break in these functions; then they take and delete nothing.
 */
#ifndef LEFT_KEYS_H
#define LEFT_KEYS_H

#include "hash_chains.h"
#include "key_reader.h"
#include "left_out.h"
#include "steps.h"

/* {0}: nothing is left. */
struct left_keys {
    struct left_out record;
    uint64_t count;                  /* at the last survey */
    struct hash_chains unfit, taken; /* private: hashes of keys */
};

/* Once, before the rest. If the record has keys that did not fit, it reads all of Redis to find them. */
void left_keys_find_unfit(struct left_keys *left, struct wire *redis);
/* Before anything is written: counts the left keys, and ends kvcli if one is in the way. */
void left_keys_survey(struct left_keys *left, struct wire *kvd, struct wire *redis);
bool left_keys_has(const struct left_keys *left, uint64_t database, struct argument name);
/* Puts the names that may be copied as usual into `rest`. Of the others, it deletes the taken ones that kvd
 * no longer has. `steps` lead to Redis. */
void left_keys_sift(struct left_keys *left, struct wire *kvd, struct steps *steps,
                    const struct key_batch *batch, struct item_list *rest);
/* Before kvd's libraries are added to those of Redis. It takes their names. */
void left_keys_take_libraries(struct left_keys *left, struct wire *kvd, struct wire *redis);

#endif
