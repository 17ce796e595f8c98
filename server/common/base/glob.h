/* glob.h: Redis' glob patterns: * ? [a-z] [^a], and \ before a character to be taken as it is. */
#ifndef GLOB_H
#define GLOB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

bool glob_match(const uint8_t *pattern, size_t pattern_size, const uint8_t *bytes, size_t size,
                bool ignore_case);
/* The same, and adds to *steps how much work it was. 500 or more take a microsecond. A text of 64 KiB and a
 * pattern of 1 KiB take at most 2 million, and 3 ms. */
bool glob_match_counted(const uint8_t *pattern, size_t pattern_size, const uint8_t *bytes, size_t size,
                        bool ignore_case, uint64_t *steps);

#endif
