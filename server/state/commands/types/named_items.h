/* named_items.h: commands that add or remove the items in their arguments, behind their key. */
#ifndef NAMED_ITEMS_H
#define NAMED_ITEMS_H

#include "open_key.h"

/* The arguments behind the key as items: field and value for a hash, otherwise one for each. `room` is for
 * them, and the caller releases it. */
struct item *named_items_read(const struct command_context *context, enum collection_type type,
                              struct byte_buffer *room, size_t *count);

/* The whole of HDEL, SREM and ZREM. */
void named_items_remove(struct command_context *context, enum collection_type type, const char *event);
/* The whole of HLEN, LLEN, SCARD and ZCARD. */
void named_items_count(struct command_context *context, enum collection_type type);
/* HMGET, SMISMEMBER, ZMSCORE. tell() replies for one name; value.bytes is NULL if it is not there. */
void named_items_tell(struct command_context *context, enum collection_type type,
                      void (*tell)(struct open_key *open, struct argument value));
/* HGET, SISMEMBER, ZSCORE: the same for one name, and without an array. */
void named_items_tell_one(struct command_context *context, enum collection_type type,
                          void (*tell)(struct open_key *open, struct argument value));

#endif
