/* screen.c: see screen.h. */
#include "screen.h"

#include "deadline.h"

#include <poll.h>
#include <unistd.h>

void screen_begin(struct screen *screen, FILE *out, enum output_form form)
{
    interrupt_begin(&screen->interrupt);
    screen->drawing = isatty(fileno(out)) && form != OUTPUT_JSON;
    screen->keys = screen->drawing && tcgetattr(STDIN_FILENO, &screen->before) == 0;
    if (screen->keys) {
        struct termios keys = screen->before;
        keys.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        keys.c_cc[VMIN] = 1;
        keys.c_cc[VTIME] = 0;
        tcsetattr(STDIN_FILENO, TCSANOW, &keys);
    }
    if (screen->drawing) {
        fputs("\033[?1049h\033[?25l", out); /* alternate screen, no cursor */
        fflush(out);
    }
}

void screen_end(struct screen *screen, FILE *out)
{
    if (screen->drawing) {
        fputs("\033[?25h\033[?1049l", out);
        fflush(out);
    }
    if (screen->keys) {
        tcsetattr(STDIN_FILENO, TCSANOW, &screen->before);
    }
    interrupt_end(&screen->interrupt);
}

bool screen_wait(struct screen *screen, uint64_t milliseconds)
{
    struct deadline deadline = deadline_in(milliseconds, screen->interrupt.fd);

    screen->key = 0;
    switch (deadline_wait(&deadline, screen->keys ? STDIN_FILENO : -1, POLLIN)) {
    case DEADLINE_PASSED:
        return true;
    case DEADLINE_CANCELLED:
        return false;
    case DEADLINE_READY:
        break;
    }
    return read(STDIN_FILENO, &screen->key, 1) == 1 && screen->key != 'q' && screen->key != 'Q';
}

/* Ends each line by clearing what an older, longer one left, and clears below: no flicker. */
void screen_draw(const struct byte_buffer *text, FILE *out)
{
    const uint8_t *at = byte_buffer_front(text);
    fputs("\033[H", out);
    for (size_t i = 0; i < byte_buffer_size(text); i++) {
        if (at[i] == '\n') {
            fputs("\033[K", out);
        }
        fputc(at[i], out);
    }
    fputs("\033[J", out);
}
