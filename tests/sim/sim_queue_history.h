/* sim_queue_history.h: what workers and pushers asked and were told, and whether the log explains it.
 *
 * Each item is pushed by one request only, and has that one's number in its name. Each pop has its number in
 * the last digits of its time-out. So the log says who pushed and who popped, and the model
 * (sim_queue_model.h) says what came out. What must hold:
 * - A push that was acknowledged is in the log once, one that was refused never, any other once at most.
 * - A push behind WATCH finds as many items as its client counted.
 * - A pop gets items once at most, however often it is in the log, and its client is told just these. Under
 *   ONCE that holds for all requests with one token together.
 * - A pop that was answered without items takes nothing afterwards, and has kept nothing from before. If it
 *   has timed out, its keys were empty at some moment after it was asked.
 * - Items whose reply did not leave are put back, once, at the same end and in their old order. They may be
 *   lost only if the client's node has died.
 * - With pops-in-doubt put-back they are never lost. They may come again, but only after a failure.
 * - Under ONCE nothing is put back, and nothing is lost.
 * - Behind a gateway nothing is lost and nothing comes again. The gateway pushes back what it gets for a
 *   worker who has left.
 * - What was sent behind a pop comes after it.
 * - The keys hold what the model has at the end.
 */
#ifndef SIM_QUEUE_HISTORY_H
#define SIM_QUEUE_HISTORY_H

#include "sim_connection.h"
#include "sim_waiters.h"

enum {
    SIM_QUEUE_KEYS_MAX = 3,
    SIM_QUEUE_ITEMS_MAX = 3,
    SIM_QUEUE_KEY_BYTES = 16,
    SIM_QUEUE_TEXT_BYTES = 128
};

/* Item k of push number n is "i<n * SIM_QUEUE_ITEMS_MAX + k>". */
struct sim_queue_items {
    char key[SIM_QUEUE_KEY_BYTES]; /* "": it is not named */
    uint32_t count, numbers[SIM_QUEUE_ITEMS_MAX];
};

enum sim_queue_told {
    SIM_QUEUE_UNANSWERED,
    SIM_QUEUE_DONE,
    SIM_QUEUE_NOTHING, /* it was refused, or its waiting has ended */
    SIM_QUEUE_UNKNOWN,
};

struct sim_queue_pop {
    char keys[SIM_QUEUE_KEYS_MAX][SIM_QUEUE_KEY_BYTES];
    uint32_t keys_count, items_max;
    bool is_sorted;
    bool is_left;                          /* or the least score */
    char destination[SIM_QUEUE_KEY_BYTES]; /* of a move, at its right end; "": none */
    uint32_t token;                        /* of ONCE, "qo<number of the first request with it>"; 0: none */
};

struct sim_queue_request {
    char text[SIM_QUEUE_TEXT_BYTES]; /* as the log must have it */
    struct sim_queue_pop pop;        /* without keys: it is a push */
    uint64_t timeout_ms;
    uint32_t behind; /* the pop that it was sent behind; 0: none */
    struct sim_connection *connection;
    uint64_t asked_us;
    uint64_t committed_before, committed_after; /* when it was asked, and answered */
    /* A poll has the same words, and so the same record. What was committed between the last two: */
    uint64_t pause_begin, pause_end;
    enum sim_queue_told told;
    bool has_timed_out;
    bool is_heard;
    bool may_be_lost;             /* with its node */
    bool may_be_doubted;          /* by other nodes: its own may be silent for long */
    struct sim_queue_items items; /* of the answer */
    int64_t length;               /* of the answer to a push; 0: it had none */
    uint32_t answers_before; /* that are still to come: of WATCH, and of the count of the key behind it */
    int64_t watched_count;   /* -1: the key is not watched, or not counted */
};

/* Its score in a sorted set. */
uint32_t sim_queue_score(uint32_t item);
/* The key and the items that an answer names. False: they are too many. */
bool sim_queue_read_items(const struct answer *answer, struct sim_queue_items *items);
/* Whether the leader has this key; false if nobody leads. */
bool sim_queue_exists(struct sim *sim, const char *key);

/* For sim_replay. They fail the run if the log does not explain the requests, of which [0] is not used. */
struct sim_queue_history *sim_queue_history_begin(struct sim *sim, struct sim_waiters *waiters,
                                                  const struct sim_queue_request *requests, size_t count);
void sim_queue_history_go_to(struct sim_queue_history *replay, struct sim_place place);
void sim_queue_history_follow(struct sim_queue_history *replay, const struct sim_logged *logged);
/* Frees it. */
void sim_queue_history_end(struct sim_queue_history *replay);

#endif
