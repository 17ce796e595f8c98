/* data_model.h: what the commands of clients do to strings, hashes, lists, sets and sorted sets, as Redis
 * documents them. It is a second opinion: it shares no code with the commands of kvd. It knows the commands
 * and options that the simulator's clients ask, and scores that are whole numbers.
 *
 * Writes are carried out one after the other, as the log has them, by log time: what comes of them is
 * certain. A read goes by the clock of the node that answers. So of a key that expires it is known only from
 * when to when it may vanish, by the time of the world. But once somebody has found it gone, nobody who asks
 * later finds it. Of the fields of a hash a read misses the first few that may have expired.
 *
 * SPOP takes the members that its answer names. If nobody has the answer, the set notes how many of its
 * members are gone, and what is read must be that many fewer. That is enough for a set that only gets members
 * which it never had, and is asked nothing but SPOP, SCARD and SMEMBERS.
 */
#ifndef DATA_MODEL_H
#define DATA_MODEL_H

#include "answer.h"
#include "byte_buffer.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* When a client asked and got its answer, by the time of the world. UINT64_MAX: it got none. */
struct data_asker {
    uint64_t asked_us, answered_us;
};

struct data_expiry {
    uint64_t at_ms;       /* 0: the key stays */
    bool is_wall_clock;   /* else it is log time */
    uint64_t log_time_ms; /* when it was set */
    struct data_asker set_by;
};

struct data_window {
    uint64_t earliest_us, latest_us;
};

/* From when to when a key with this expiry may vanish for those who read. */
typedef struct data_window data_window_function(const void *context, const struct data_expiry *expiry);

enum data_type { DATA_STRING, DATA_HASH, DATA_LIST, DATA_SET, DATA_SORTED_SET };

/* Of a collection. Its bytes are the model's, and stay until data_model_deinit(). */
struct data_item {
    struct argument name, value; /* field, element or member; the value of a field */
    int64_t score;
    struct data_expiry expiry; /* of a field */
};

struct data_key {
    struct data_key *next;
    uint8_t database;
    enum data_type type;
    struct byte_buffer name, value;
    struct data_item *items; /* those of a list or a sorted set in their order */
    size_t items_count;
    size_t popped_count; /* so many of the items are gone, and nobody knows which */
    bool exists;
    struct data_expiry expiry;
    uint64_t alive_us; /* the latest time at which somebody asked who found it */
    uint64_t gone_us;  /* the earliest time at which somebody knew that it was gone */
};

/* {0} holds nothing. The caller sets the times and the database before each command, and the function
 * once. */
struct data_model {
    uint8_t database;
    uint64_t log_time_ms;
    int64_t clock_offset_ms; /* by which the wall clock is ahead of log time */
    data_window_function *window;
    const void *context;
    const struct answer *told; /* what kvd answered to the next command; NULL: it is not known */
    struct data_key *keys;
    struct data_text *texts;
    struct data_view *view; /* NULL, unless it is a copy on which a read is tried */
};

void data_model_deinit(struct data_model *model);

/* Carries out a write, or a read of a collection that stands in the log; the name is the first argument.
 * Release *answer with answer_deinit(). False: the model does not know it. */
bool data_model_write(struct data_model *model, const struct argument *arguments, uint32_t count,
                      struct data_asker asker, struct answer *answer);
/* kvd removes what has expired by then, and by log time. It does not come back when the wall clock is set
 * back. */
void data_model_purge(struct data_model *model, uint64_t until_ms);
/* Whether a command with the model's answer could have got the other one. */
bool data_model_is_same(const struct answer *answer, const struct answer *other);
/* Release it with answer_deinit(). */
struct answer data_model_copy_answer(const struct answer *answer);
/* Whether a read can have got this answer now. */
bool data_model_explains(struct data_model *model, const struct argument *arguments, uint32_t count,
                         struct data_asker asker, const struct answer *answer);

/* Whether it is the name of a command for hashes, lists, sets or sorted sets. */
bool data_model_is_of_collections(const struct argument *name);

struct data_step {
    const struct argument *arguments;
    uint32_t count;
    const struct answer *answer;
};

/* Whether these commands for collections can all have got their answers now, and have changed nothing. They
 * may be writes. data_model_explains() does the same for one. */
bool data_model_explains_all(struct data_model *model, const struct data_step *steps, size_t count,
                             struct data_asker asker);

#endif
