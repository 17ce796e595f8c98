/* pattern_list.h: the patterns of the keys, or of the channels, that a user may name. */
#ifndef PATTERN_LIST_H
#define PATTERN_LIST_H

#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

struct pattern {
    uint8_t *bytes;
    uint32_t size;
    uint32_t literal_size; /* so many bytes of its beginning stand for themselves */
    uint8_t access;        /* keys: bits of enum command_key_access; channels: 0 */
};

struct pattern_list {
    struct pattern *items; /* no two have the same bytes */
    uint32_t count;
};

void pattern_list_clear(struct pattern_list *list);
/* One that is there already gets the access as well. */
void pattern_list_add(struct pattern_list *list, const uint8_t *bytes, size_t size, uint8_t access);

/* One pattern matches the text and has all these bits. Adds to *steps how much work it was. Beyond
 * PATTERN_STEPS_MAX nothing matches. */
bool pattern_list_matches(const struct pattern_list *list, const struct argument *text, uint8_t access,
                          uint64_t *steps);
/* One pattern is exactly this text. */
bool pattern_list_has(const struct pattern_list *list, const struct argument *text);

#endif
