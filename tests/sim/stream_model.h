/* stream_model.h: streams and consumer groups as Redis documents them, with kvd's rule for `~`. It shares no
 * code with kvd's commands, and knows the forms that sim_consumers sends.
 *
 * The keys are qs0 to qs2, the groups g0 and g1, the consumers c0 and so on. An entry is `v <number>`.
 * Commands are text in lower case. An answer is its strings and numbers, each with a space behind it; of an
 * error it is the code. `?` stands for any word.
 */
#ifndef STREAM_MODEL_H
#define STREAM_MODEL_H

#include "byte_buffer.h"

#include <inttypes.h>
#include <stdbool.h>

enum { MODEL_STREAMS = 3, MODEL_GROUPS = 2, MODEL_TEXT_BYTES = 160, MODEL_SEQUENCE_BITS = 20 };

/* An ID is one number. */
#define MODEL_ID           "%" PRIu64 "-%" PRIu64
#define MODEL_ID_PARTS(id) (id) >> MODEL_SEQUENCE_BITS, (id) % (1 << MODEL_SEQUENCE_BITS)
uint64_t stream_model_id(const char *text);

/* These have no padding, so that memcmp() finds changes. */
struct model_group {
    uint64_t exists, last_id, consumers; /* a bit for each */
};

struct model_stream {
    uint64_t exists, last_id, expiry_ms;
    struct model_group groups[MODEL_GROUPS];
    struct model_entry *entries; /* all that were ever added */
    size_t count;
};

/* XREAD or XREADGROUP. */
struct model_read {
    uint32_t keys[MODEL_STREAMS], keys_count, group, consumer;
    uint64_t ids[MODEL_STREAMS], count, idle_ms;
    bool has_group, wants_new, needs_no_ack, claims;
};

/* An entry that a group has delivered for the first time. */
struct model_delivery {
    uint64_t id;
    uint32_t key;
};

/* The caller sets the first four. */
struct stream_model {
    uint64_t log_time_ms;
    int64_t clock_offset_ms;
    void (*on_change)(void *owner, uint32_t key); /* that blocked clients hear of */
    void *owner;
    struct model_stream streams[MODEL_STREAMS];
    struct byte_buffer answer;
    struct model_delivery *deliveries; /* all so far */
    size_t deliveries_count, deliveries_capacity;
    uint64_t returns_count;
};

/* Runs commands that are separated by "; ". The answer lasts until the next call. */
const char *stream_model_run(struct stream_model *model, const char *commands);
/* The same on a copy. NULL: they would change something. */
const char *stream_model_try(struct stream_model *model, const char *commands);
bool stream_model_is_same(const char *answer, const char *told);

struct model_read stream_model_parse_read(const char *command);
/* The key has entries for this read, or its group is gone. */
bool stream_model_is_due(struct stream_model *model, const struct model_read *read, uint32_t key);
/* The read's client never got this entry, so it is new again. False: somebody has used it since. */
bool stream_model_return(struct stream_model *model, const struct model_read *read,
                         struct model_delivery delivery);

void stream_model_remove(struct model_stream *stream);
void stream_model_deinit(struct stream_model *model);

#endif
