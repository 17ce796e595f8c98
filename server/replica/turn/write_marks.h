/* write_marks.h: what the writes of an entry do to the marks of a salvaged map (salvage_marks.h).
 *
 * A write that names a marked key may end otherwise than it did at the node. So all keys that it may change
 * get that mark. A write that replaces a key without a look at it takes the mark away, but only if it is
 * certain that it ran. What a script has read is no matter: the log has its writes, with their values.
 */
#ifndef WRITE_MARKS_H
#define WRITE_MARKS_H

#include "entry_commands.h"
#include "salvage_marks.h"

struct replica;

/* A write has given its keys this mark. SALVAGE_SOUND: it has replaced a key that was lost. */
typedef void write_marks_tell(void *context, uint64_t index, const struct command_call *call,
                              enum salvage_mark mark);

struct write_marks {
    struct replica *replica;
    struct salvage_marks *marks;
    write_marks_tell *tell;
    void *context;
    /* A blocked client has waited for a marked key. Nobody knows since who was served, and from which key. */
    bool doubts_pops;
    bool has_looked_at_pops;
};

/* False: the entry has a write whose keys cannot be told. */
bool write_marks_can_follow(const struct write_marks *writes, const struct entry_commands *commands);
/* Right before the entry is applied. */
void write_marks_follow(struct write_marks *writes, uint64_t index, const struct entry_commands *commands);
/* The entry is not applied. So the keys that it names are outdated. */
void write_marks_leave_out(struct write_marks *writes, uint64_t index, const struct entry_commands *commands);
/* After the last entry: a feed may lack the changes of marked keys. */
void write_marks_doubt_feeds(struct write_marks *writes);

#endif
