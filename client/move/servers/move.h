/* move.h: what all parts of import, export, diff, switch and pull share: options, output and failure.
 *
 * kvcli may be killed at any moment of a migration, so nothing depends on a clean end. A failure therefore
 * ends the process where it is found. All functions are thread-safe.
 */
#ifndef MOVE_H
#define MOVE_H

#include "options.h"
#include "progress.h"
#include "resp_parser.h"

#include <inttypes.h>
#include <pthread.h>

struct move {
    const struct options *options;
    const char *argument; /* a file or URL; may be NULL */
    /* --database and --into. All code goes by the other side's number, and kvd's wires translate it. */
    bool has_one_database;
    uint64_t database, database_in_kvd;
    bool waits_for_kvd;          /* without a timeout */
    void (*undo)(void *context); /* runs once after a failure; may be NULL */
    void *undo_context;
    pthread_mutex_t lock;       /* of the rest */
    struct endpoint_list nodes; /* of kvd, as far as they have been found */
    uint64_t least_memory;      /* see node_memory.h; 0: not asked yet */
    struct progress progress;
};

static inline const char *move_option(const struct move *move, enum option_code code)
{
    return move_options_get(&move->options->move, code);
}
static inline bool move_has(const struct move *move, enum option_code code)
{
    return move_option(move, code) != NULL;
}
static inline bool move_replaces(const struct move *move)
{
    return move_has(move, OPTION_REPLACE) || move_has(move, OPTION_REPLACE_ALL);
}
static inline bool move_takes_database(const struct move *move, uint64_t database)
{
    return !move->has_one_database || database == move->database;
}
/* It matches a pattern of --skip. */
bool move_skips(const struct move *move, struct argument key);

#define MOVE_FORMAT(at) __attribute__((format(printf, at, (at) + 1)))
/* A line that stays, and progress. `phase` is a word for --json. Control characters become '?'. */
void move_say(struct move *move, const char *phase, const char *format, ...) MOVE_FORMAT(3);
void move_show(struct move *move, const char *phase, const char *format, ...) MOVE_FORMAT(3);
_Noreturn void move_end(struct move *move, int exit_code, const char *format, ...) MOVE_FORMAT(3);
#define MOVE_FAIL(move, ...) move_end(move, EXIT_CODE_SERVER_ERROR, __VA_ARGS__)

/* The first bytes, escaped and in quotes. */
enum { MOVE_QUOTED_BYTES = 1024 };
const char *move_quote(struct argument bytes, char room[MOVE_QUOTED_BYTES]);
#define QUOTED(bytes)    move_quote(bytes, (char[MOVE_QUOTED_BYTES]){0})
#define SIZE_TEXT(bytes) progress_format_size(bytes, (char[PROGRESS_SIZE_BYTES_MAX]){0})

void move_sleep(uint64_t milliseconds);
uint64_t move_random(void);
pthread_t move_start_thread(struct move *move, void *(*run)(void *context), void *context);

static inline void bytes_clear(struct byte_buffer *buffer)
{
    byte_buffer_consume(buffer, byte_buffer_size(buffer));
}
/* It is one of the words, which blanks separate. Case does not matter. */
bool word_is_among(struct argument word, const char *words);
/* Leaves *line behind it. It is empty at the end. */
struct argument word_next(const char **line);

#endif
