/* key_sink.c: see key_sink.h. */
#include "key_sink.h"
#include "minimum.h"
#include "node_memory.h"
#include "pieces.h"

_Static_assert(KVD_ELEMENT_BYTES == 64 << 20 && KVD_REQUEST_BYTES == 70 << 20 && MAP_KEY_BYTES_MAX == 65535 &&
                   MAP_DATABASES == 256,
               "as the texts say");

const char *key_misfit(const struct moved_key *key)
{
    return key->database >= MAP_DATABASES       ? "is in a database above 255"
           : key->name.size > MAP_KEY_BYTES_MAX ? "has a name of over 65,535 bytes"
                                                : NULL;
}

/* The limits of request_sizes.c. A step is a transaction, and needs a part of the spare bytes itself. */
enum { VALUE_COPIES = 2, WHOLE_COPIES = 16, SPARE_BYTES = 8 << 20, STEP_BYTES = 512 << 10 };

const char *size_misfit(struct move *move, uint64_t largest, uint64_t all)
{
    if (largest > KVD_ELEMENT_BYTES || all > KVD_REQUEST_BYTES) {
        return largest > KVD_ELEMENT_BYTES ? "has an element of over 64 MiB"
                                           : "needs a command of over 70 MiB";
    }
    const uint64_t bytes = max_u64(largest + SPARE_BYTES, all + STEP_BYTES) - SPARE_BYTES;
    return bytes > MAP_VALUE_BYTES_MAX && bytes > node_memory_least(move) / WHOLE_COPIES
               ? "has an element or document that needs a request-memory of 16 times its size on each node"
               : NULL;
}

const char *reach_misfit(struct move *move, uint64_t bytes)
{
    return bytes > MAP_VALUE_BYTES_MAX && bytes + SPARE_BYTES > node_memory_least(move) / VALUE_COPIES
               ? "is written at an offset that needs more request-memory on each node"
               : NULL;
}

const char *element_misfit(struct move *move, const struct rdb_element *element,
                           char room[RDB_MODULE_REFUSAL_BYTES])
{
    if (element->refusal != NULL) {
        (void)snprintf(room, RDB_MODULE_REFUSAL_BYTES, "%s", element->refusal);
        return room;
    }
    if (value_type(element->type)->module != NULL) { /* its reader knows the fixed limits */
        return element->type == MAP_VALUE_JSON ? size_misfit(move, element->item.a.size, 0) : NULL;
    }
    if (element->type == MAP_VALUE_STRING) { /* it goes in pieces, which any node takes */
        return element->string_bytes > PIECES_BYTES_MAX ? "has a value of over 512 MiB" : NULL;
    }
    const bool is_entry = element->type == MAP_VALUE_STREAM && element->part == RDB_STREAM_ENTRY;
    struct argument fields = is_entry ? element->stream->entry.fields : (struct argument){0};
    const uint64_t all = max_u64(element->item.a.size + element->item.b.size, fields.size);
    uint64_t largest = max_u64(element->item.a.size, element->item.b.size);
    for (struct item field; stream_next_field(&fields, &field);) {
        largest = max_u64(largest, max_u64(field.a.size, field.b.size));
    }
    return size_misfit(move, largest, all);
}
