/* screen.h: a terminal on which a command draws again and again, and which it leaves as it was. */
#ifndef SCREEN_H
#define SCREEN_H

#include "byte_buffer.h"
#include "interrupt.h"
#include "options.h"

#include <stdio.h>
#include <termios.h>

struct screen {
    bool drawing; /* `out` is a terminal */
    bool keys;    /* stdin is a terminal; `before` is what it was */
    struct termios before;
    struct interrupt interrupt;
    char key; /* that has ended the last wait; 0: none */
};

void screen_begin(struct screen *screen, FILE *out, enum output_form form);
void screen_end(struct screen *screen, FILE *out);
/* A key ends the wait early. False: somebody wants an end. */
bool screen_wait(struct screen *screen, uint64_t milliseconds);
void screen_draw(const struct byte_buffer *text, FILE *out);

#endif
