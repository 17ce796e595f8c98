/* redis_modules.h: JSON and Bloom filters at a source, and kvd's settings `json` and `bloom`.
 *
 * A set of modules has the bit 1 << type for each.
 */
#ifndef REDIS_MODULES_H
#define REDIS_MODULES_H

#include "findings.h"
#include "wire.h"

enum { MODULES_JSON = 1 << MAP_VALUE_JSON, MODULES_BLOOM = 1 << MAP_VALUE_BLOOM };

/* Those that kvd has, with blanks between. Its COMMAND hides them while their setting is off. */
extern const char REDIS_MODULES_WRITES[];
/* 0: it is none of these writes, and none of their reads. */
unsigned redis_modules_of_command(struct argument name);

/* What the same commands mean at a source. */
struct dialect {
    bool is_known, is_valkey;
    unsigned of_redis_8; /* modules */
};

struct dialect redis_modules_dialect(uint64_t major_version, bool is_valkey);

/* ---- these use the wire ---- */

/* For a command that needs arguments. */
bool redis_modules_knows(struct wire *source, const char *command);
/* Those that an application finds there. */
unsigned redis_modules_probe(struct wire *source);
struct dialect redis_modules_ask_dialect(struct wire *source);
/* Ends kvcli if the source's writes would have other results in kvd. */
void redis_modules_require_replay(struct wire *source);
void redis_modules_check_source(struct findings *findings, struct wire *source);
void redis_modules_add_search(struct findings *findings, const char *example);

/* Adds a finding for each of findings->types that is off in kvd, and that an import cannot turn on. */
void redis_modules_check_kvd(struct findings *findings, struct wire *kvd);
/* Before an import. If kvd has keys, their applications rely on the settings, so those stay. */
void redis_modules_set(struct wire *kvd, unsigned modules);

#endif
