/* positions.h: what kvcli keeps in kvd by IMPORT. Its processes know of each other only through this.
 *
 * | source      | position                                                            |
 * | plan        | what is imported: identity, number of --skip patterns, their hash   |
 * | copy        | COPY_BEGUN, or COPY_WHOLE once all of a file is imported            |
 * | file, shard | struct position                                                     |
 * | switch      | a word of SWITCH_, and a random number for each attempt             |
 * | fence ADDR  | the two settings that a server had before the switch                |
 * | scripts ... | what a user of an old server could run before the switch            |
 * | database    | --database and --into, if they were given                           |
 * | repaired    | how many writes had failed when a scan began to replace all keys    |
 * | export      | the last position of `switch` that kvcli export has caught up with  |
 * | left ...    | what imports have left in Redis: see left_out.h                     |
 */
#ifndef POSITIONS_H
#define POSITIONS_H

#include "wire.h"

enum { POSITION_TEXT_BYTES = 257, POSITION_ID_BYTES = 41 };

#define POSITION_LASTING "left " /* begins the sources that outlast their import */
#define POSITION_REST    POSITION_LASTING "rest"

#define COPY_BEGUN "begun"
#define COPY_WHOLE "whole"

#define SWITCH_ASKS    "asks" /* whether a copier is up to date */
#define SWITCH_FENCING "fencing"
#define SWITCH_FENCED  "fenced" /* the source takes no writes. With a closed import, the switch is done */
#define SWITCH_UNDOING "undoing"
#define SWITCH_IS_BACK "back"

enum position_phase { PHASE_NONE, PHASE_KEYS, PHASE_COMMANDS, PHASE_BY_SCAN };

/* A place from which the same commands follow each time, and how many of them are done. */
struct place {
    uint64_t phase, offset, database, done_count;
};

struct position {
    uint64_t serial; /* random for each process, and one more with each step */
    struct place place;
    char id[POSITION_ID_BYTES]; /* the replication ID; of a copier, as `export` above */
};

void position_write(const struct position *position, char text[POSITION_TEXT_BYTES]);
struct position position_read(const char *text);
/* For a position of `switch`, and a word of SWITCH_. */
bool position_begins_with(const char *text, const char *word);

/* IMPORT STATUS, with all that was acknowledged before. It is the wire's last reply. */
const struct answer *positions_ask(struct wire *kvd);
const char *positions_get(const struct answer *status, const char *source);
bool positions_state_is(const struct answer *status, const char *state);
bool positions_switch_is(const struct answer *status, const char *word);
/* The last import may have left keys in Redis that no position names. POSITION_REST keeps that in mind. */
bool positions_were_cut_short(const struct answer *status);
/* Opens an import, or leaves it open. The lasting positions stay. */
void positions_begin(struct wire *kvd, bool follows);
/* False: it was not at `from`. `from` NULL: wherever it is. */
bool positions_set(struct wire *kvd, const char *source, const char *from, const char *to);
uint64_t positions_repaired_count(const struct answer *status);
/* Prints the kept errors, and returns the number of all, without the repaired ones. */
uint64_t positions_tell_errors(struct move *move, const struct answer *status);
/* Ends kvcli if the import is closed: well after a switch, or else as a failure. */
void positions_end_if_closed(struct move *move, const struct answer *status);
/* By a shard's INFO replication: kvd has all that it had then. */
bool positions_have_reached(const struct answer *status, const char *source, const struct answer *info);
/* The same: it has the history that kvd follows. It may be that server's primary, or its replica. */
bool positions_share_history(const struct answer *status, const char *source, const struct answer *info);

#endif
