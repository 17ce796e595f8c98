/* crash_note.h: finds out that a node dies at the same command of the log again and again, and says so.
 *
 * The file <data>/RUNNING exists while a node runs, and is left behind if it dies. It says which command was
 * being applied then, and how often the node has died there. A fatal signal's handler writes that into it.
 *
 * SIGKILL has no handler, and that is how a node without memory ends. So a node that finds the file notes
 * each command in it through a mapping, until it has applied what its log held at the start. It does not do
 * that always, because a store to a mapped file can wait for the disk.
 *
 * The file is never synced. A node that cannot write it runs all the same.
 */
#ifndef CRASH_NOTE_H
#define CRASH_NOTE_H

#include "log_line.h"
#include "skip_rule.h"

#include <limits.h>

struct crash_note_file {
    struct running_command running; /* when the last process ended */
    struct running_command fatal;   /* the last one that it has died at */
    uint64_t deaths_count;          /* at that one */
};

/* {0}: not open. */
struct crash_note {
    char path[PATH_MAX];
    struct crash_note_file *file;           /* mapped; NULL: it cannot be written */
    uint64_t fatal_index;                   /* as in the file, which a turn must not wait for */
    uint64_t watched_index;                 /* up to this entry, commands are noted in the file */
    struct running_command running;         /* where they are noted otherwise */
    char advice[SKIP_RULE_BYTES_MAX + 256]; /* the handler's line if the node dies at `file->fatal` again */
};

/* Logs where the last process has died, if that was within a command. */
void crash_note_open(struct crash_note *note, const char *data, struct log_store *store,
                     const struct log *log);
/* For a restore, which has no file. After the command, the handler says `advice`. */
void crash_note_open_offline(struct crash_note *note, const char *advice);
/* Where the replica is to note its commands, when it has applied so much. Only the thread of the loop. */
struct running_command *crash_note_place(struct crash_note *note, uint64_t applied_index);
/* For a signal's handler. If its thread is applying a command: notes that, and says it. */
void crash_note_on_signal(void (*say)(const char *line));
/* Removes the file. */
void crash_note_close(struct crash_note *note);

#endif
