/* stream_id.h: the ID of a stream's entry, and its text. */
#ifndef STREAM_ID_H
#define STREAM_ID_H

#include "number_parse.h"
#include "resp_parser.h"

struct stream_id {
    uint64_t ms, sequence;
};

#define STREAM_ID_MIN ((struct stream_id){0, 0}) /* no entry has it */
#define STREAM_ID_MAX ((struct stream_id){UINT64_MAX, UINT64_MAX})

enum { STREAM_ID_TEXT_BYTES_MAX = 2 * NUMBER_TEXT_BYTES_MAX + 1 };

static inline bool stream_id_is_below(struct stream_id id, struct stream_id other)
{
    return id.ms != other.ms ? id.ms < other.ms : id.sequence < other.sequence;
}

static inline bool stream_id_is(struct stream_id id, struct stream_id other)
{
    return id.ms == other.ms && id.sequence == other.sequence;
}

static inline struct stream_id stream_id_higher(struct stream_id id, struct stream_id other)
{
    return stream_id_is_below(id, other) ? other : id;
}

/* Both: false if there is no such ID. Then it has wrapped around. */
static inline bool stream_id_increase(struct stream_id *id)
{
    return ++id->sequence != 0 || ++id->ms != 0;
}

static inline bool stream_id_decrease(struct stream_id *id)
{
    return id->sequence-- != 0 || id->ms-- != 0;
}

/* "5-1", or "5", which gets `sequence`. False: it is no ID. */
bool stream_id_read(struct argument text, uint64_t sequence, struct stream_id *id);
/* The result lies in `room`. */
struct argument stream_id_write(struct stream_id id, char room[STREAM_ID_TEXT_BYTES_MAX]);

#endif
