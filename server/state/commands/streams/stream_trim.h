/* stream_trim.h: MAXLEN and MINID, for XTRIM and XADD. */
#ifndef STREAM_TRIM_H
#define STREAM_TRIM_H

#include "open_stream.h"
#include "stream_words.h"

struct stream_trim {
    enum { TRIM_NOTHING, TRIM_BY_LENGTH, TRIM_BY_ID } kind;
    uint64_t length_max;
    struct stream_id id_min;
    bool is_approximate, has_limit;
    uint64_t limit; /* 0: none */
    enum stream_references references;
};

/* Reads the option at *at, and moves to its last word. False: it is none of trimming. A wrong one refuses the
 * command. */
bool stream_trim_take_option(struct command_context *context, uint32_t *at, struct stream_trim *trim);
/* After all options. False: the command is refused. */
bool stream_trim_check(struct command_context *context, const struct stream_trim *trim);
/* Appends `added`, unless that is NULL, and trims. Returns how many entries have gone. It may refuse the
 * command, and has changed nothing then. */
uint64_t stream_trim_run(struct open_stream *open, const struct stream_trim *trim,
                         const struct stream_entry *added);

#endif
