/* move.c: see move.h. */
#include "move.h"

#include "deadline.h"
#include "glob.h"
#include "minimum.h"
#include "text.h"

#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

enum { LINE_BYTES = PROGRESS_TEXT_BYTES_MAX };

bool move_skips(const struct move *move, struct argument key)
{
    const struct move_options *options = &move->options->move;
    for (size_t i = 0; i < options->skips_count; i++) {
        const struct argument pattern = argument_of_text(options->skips[i]);
        if (glob_match(pattern.bytes, pattern.size, key.bytes, key.size, false)) {
            return true;
        }
    }
    return false;
}

static void __attribute__((format(printf, 2, 0)))
write_line(char line[LINE_BYTES], const char *format, va_list values)
{
    (void)vsnprintf(line, LINE_BYTES, format, values);
    for (; *line != '\0'; line++) {
        if ((uint8_t)*line < ' ' || *line == '\x7f') {
            *line = '?';
        }
    }
}

void move_say(struct move *move, const char *phase, const char *format, ...)
{
    char line[LINE_BYTES];
    va_list values;
    va_start(values, format);
    write_line(line, format, values);
    va_end(values);
    pthread_mutex_lock(&move->lock);
    progress_say(&move->progress, phase, "%s", line);
    pthread_mutex_unlock(&move->lock);
}

void move_show(struct move *move, const char *phase, const char *format, ...)
{
    char line[LINE_BYTES];
    va_list values;
    va_start(values, format);
    write_line(line, format, values);
    va_end(values);
    pthread_mutex_lock(&move->lock);
    progress_show(&move->progress, deadline_clock_ms(), phase, "%s", line);
    pthread_mutex_unlock(&move->lock);
}

void move_end(struct move *move, int exit_code, const char *format, ...)
{
    char line[LINE_BYTES];
    va_list values;
    va_start(values, format);
    write_line(line, format, values);
    va_end(values);
    pthread_mutex_lock(&move->lock); /* other threads say nothing more */
    if (exit_code == EXIT_CODE_OK || move->progress.json) {
        progress_say(&move->progress, exit_code == EXIT_CODE_OK ? "done" : "failed", "%s", line);
    } else {
        progress_end(&move->progress);
        (void)fprintf(stderr, "kvcli: %s\n", line);
    }
    void (*undo)(void *context) = move->undo;
    if (exit_code != EXIT_CODE_OK && undo != NULL) {
        move->undo = NULL;
        pthread_mutex_unlock(&move->lock);
        undo(move->undo_context);
    }
    _exit(exit_code); /* exit() would clean up under those threads */
}

const char *move_quote(struct argument bytes, char room[MOVE_QUOTED_BYTES])
{
    enum { SHOWN_MAX = 120 };
    struct byte_buffer text = {0};
    text_append_escaped(&text, bytes.bytes, min_u64(bytes.size, SHOWN_MAX), true);
    (void)snprintf(room, MOVE_QUOTED_BYTES, "%s%s", text_c_string(&text),
                   bytes.size > SHOWN_MAX ? "..." : "");
    byte_buffer_deinit(&text);
    return room;
}

void move_sleep(uint64_t milliseconds)
{
    (void)poll(NULL, 0, (int)milliseconds);
}

uint64_t move_random(void)
{
    uint64_t number;
    if (getrandom(&number, sizeof number, 0) != sizeof number) {
        abort();
    }
    return number;
}

pthread_t move_start_thread(struct move *move, void *(*run)(void *context), void *context)
{
    pthread_t thread;
    const int error = pthread_create(&thread, NULL, run, context);
    if (error != 0) {
        MOVE_FAIL(move, "cannot start a thread: %s", strerror(error));
    }
    return thread;
}

bool word_is_among(struct argument word, const char *words)
{
    while (*words != '\0') {
        const size_t size = strcspn(words, " ");
        if (size == word.size && strncasecmp(words, (const char *)word.bytes, size) == 0) {
            return true;
        }
        words += size + (words[size] == ' ');
    }
    return false;
}

struct argument word_next(const char **line)
{
    const char *begin = *line + strspn(*line, " ");
    *line = begin + strcspn(begin, " ");
    return (struct argument){(const uint8_t *)begin, (size_t)(*line - begin)};
}
