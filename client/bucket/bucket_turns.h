/* bucket_turns.h: only one machine writes to a folder, even if it was cloned with all that it knows.
 *
 * rclone cannot write an object only if it is new. So the writer works in numbered turns. It writes a claim
 * for the next turn, with a random token, and then lists the claims. It may send files only if no other claim
 * has that number or a higher one. Of two machines that try at once, at least one sees the other, and leaves
 * the folder. A turn ends with an index (bucket_index.h), unless that would say nothing new.
 *
 *   indexes/GROUP/NUMBER-TOKEN.claim
 *   indexes/GROUP/NUMBER-TOKEN.index.BYTES
 *
 * A group has 500 turns, so that a listing stays short in a store that never deletes.
 */
#ifndef BUCKET_TURNS_H
#define BUCKET_TURNS_H

#include "bucket_work.h"

struct bucket_turn {
    uint64_t number, token;
};

/* A claim or an index. */
struct bucket_turn_object {
    struct bucket_turn turn;
    uint64_t bytes; /* as its name says; 0: it is a claim */
    bool is_whole;
};

/* {0} is empty. */
struct bucket_turns {
    struct bucket_turn_object *items; /* by number */
    uint32_t count, capacity;
};

void bucket_turns_deinit(struct bucket_turns *turns); /* it is empty then */
enum storage_status bucket_turns_list(struct bucket_work *work, const char *folder,
                                      struct bucket_turns *turns) STORAGE_MUST_CHECK;
/* The caller frees it. */
char *bucket_turns_path(const char *folder, const struct bucket_turn_object *object);

/* NULL: there is none. */
const struct bucket_turn_object *bucket_turns_last_index(const struct bucket_turns *turns);
bool bucket_turns_have(const struct bucket_turns *turns, struct bucket_turn turn);
/* Another writer has claimed the turn `from`, or a later one. */
bool bucket_turns_have_rival(const struct bucket_turns *turns, uint64_t from, struct bucket_turn own);

/* Writes the claim, and brings `turns` up to date. The caller then looks for a rival. */
enum storage_status bucket_turns_claim(struct bucket_work *work, const char *folder,
                                       struct bucket_turns *turns,
                                       struct bucket_turn turn) STORAGE_MUST_CHECK;
enum storage_status bucket_turns_write_index(struct bucket_work *work, const char *folder,
                                             struct bucket_turns *turns, struct bucket_turn turn,
                                             const char *text) STORAGE_MUST_CHECK;
/* Keeps the last two indexes and the last turn. It removes at most BUCKET_REMOVALS_MAX objects. */
enum storage_status bucket_turns_remove_old(struct bucket_work *work, const char *folder,
                                            struct bucket_turns *turns) STORAGE_MUST_CHECK;

#endif
