/* key_reader.h: lists and reads the keys of a live server, Redis or kvd, in batches.
 *
 * Small keys, and all of modules, come by DUMP. Large ones, and unknown formats, come in pages. A key's value
 * and expiry are not read at one moment: callers read a key again if it changes. If the wire breaks, keys may
 * be cut short.
 */
#ifndef KEY_READER_H
#define KEY_READER_H

#include "key_sink.h"
#include "wire.h"

/* Names are the `a` of items, all in one database. */
struct key_batch {
    uint64_t database;
    const struct item *names;
    size_t count;
};

/* All keys that --database and --pattern allow, some perhaps twice. visit() may use the wire, and returns
 * false to stop. Returns false if it has not come to the end. */
bool key_reader_scan(struct wire *wire, bool (*visit)(void *context, const struct key_batch *batch),
                     void *context);
/* Only those for which TYPE answers this; NULL: all. */
bool key_reader_scan_type(struct wire *wire, const char *type,
                          bool (*visit)(void *context, const struct key_batch *batch), void *context);

struct key_reader {
    struct wire *wire;
    struct key_sink sink;
    /* Asked for each key that exists. False: it is not read. May be NULL. */
    bool (*wants)(void *context, const struct moved_key *key, enum map_value_type type, bool is_large);
    void *context;
    bool wants_tokens; /* a large stream that has some comes by DUMP too, if it is not too large for that */
    const char *expiry_command; /* private */
};

/* The sink gets the keys in any order, also those that do not exist. It gets none that --skip names. */
void key_reader_read(struct key_reader *reader, const struct key_batch *batch);

#endif
