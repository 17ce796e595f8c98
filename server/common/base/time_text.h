/* time_text.h: moments as people read and type them. Numbers are milliseconds of Unix time. */
#ifndef TIME_TEXT_H
#define TIME_TEXT_H

#include <stdbool.h>
#include <stdint.h>

enum { TIME_TEXT_BYTES = 40 };

/* "2026-12-28T17:42:38Z", and "2026-12-28T17:42:38.250Z". Both return `text`. */
const char *time_text_seconds(uint64_t ms, char text[TIME_TEXT_BYTES]);
const char *time_text_milliseconds(uint64_t ms, char text[TIME_TEXT_BYTES]);

/* Takes these, "2026-12-28 18:42 +01:00" and its like, Unix time, and what `date` prints in English. A time
 * without a zone is local time. */
bool time_text_read(const char *text, uint64_t *ms) __attribute__((warn_unused_result));

#endif
