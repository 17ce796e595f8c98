/* answer_parts.h: looks into replies of any shape. A missing part is nil, empty or 0. Pure. */
#ifndef ANSWER_PARTS_H
#define ANSWER_PARTS_H

#include "answer.h"
#include "endpoint.h"
#include "resp_parser.h"

static inline bool answer_failed(const struct answer *answer)
{
    return answer->type == ANSWER_ERROR;
}
static inline const char *answer_text(const struct answer *answer)
{
    return answer->text == NULL ? "" : answer->text;
}
static inline struct argument answer_bytes(const struct answer *answer)
{
    return (struct argument){(const uint8_t *)answer_text(answer), answer->size};
}

const struct answer *answer_at(const struct answer *answer, size_t index);
const struct answer *answer_field(const struct answer *map, const char *name);
/* Of an integer, or of digits. A negative one is 0. */
uint64_t answer_number(const struct answer *answer);

/* In a reply to INFO: what follows a line's `beginning`, up to the end of the reply. */
const char *info_after(const struct answer *info, const char *beginning);
uint64_t info_number(const struct answer *info, const char *beginning);

/* Of Redis, or the one that Valkey says it is like. 0: it is not told. */
#define REDIS_VERSION(major, minor, patch) (((major)*1000 + (minor)) * UINT64_C(1000) + (patch))
uint64_t info_version(const struct answer *info);
bool info_is_of_replica(const struct answer *info);
/* By INFO replication. *at is 0 at first. kvcli itself names no port, and is left out. */
bool info_next_replica(const struct answer *info, size_t *at, struct endpoint *address);

/* The databases that have keys, by INFO keyspace. */
struct info_database {
    uint64_t number, keys_count, expiring_count;
    size_t at; /* 0 at first */
};
bool info_next_database(const struct answer *info, struct info_database *database);
#define FOR_EACH_DATABASE(database, info)                                                                    \
    for (struct info_database database = {0}; info_next_database(info, &(database));)
uint64_t info_keys_count(const struct answer *info);

#endif
