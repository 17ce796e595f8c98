/* key_pages.h: reads a key page by page, with HSCAN, LRANGE and their like. That needs no format, and works
 * for any size. If the key changes meanwhile, the result is a mix, but still a valid value.
 */
#ifndef KEY_PAGES_H
#define KEY_PAGES_H

#include "key_sink.h"
#include "wire.h"

/* Only sink->element is called. The wire has selected the database. */
void key_pages_read(struct wire *wire, struct argument name, enum map_value_type type,
                    const struct key_sink *sink);
/* A stream without its entries and tokens. */
void key_pages_read_groups(struct wire *wire, struct argument name, const struct key_sink *sink);

#endif
