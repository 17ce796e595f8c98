/* key_sink.c: see key_sink.h. */
#include "key_sink.h"
#include "node_memory.h"
#include "pieces.h"

_Static_assert(KVD_ELEMENT_BYTES == 64 << 20 && MAP_KEY_BYTES_MAX == 65535 && MAP_DATABASES == 256,
               "as the texts say");

const char MISFIT_TOO_LARGE[] = "has an element of over 64 MiB";

const char *key_misfit(const struct moved_key *key)
{
    return key->database >= MAP_DATABASES       ? "is in a database above 255"
           : key->name.size > MAP_KEY_BYTES_MAX ? "has a name of over 65,535 bytes"
                                                : NULL;
}

static bool fits(struct item item)
{
    return item.a.size <= KVD_ELEMENT_BYTES && item.b.size <= KVD_ELEMENT_BYTES &&
           item.a.size + item.b.size <= KVD_REQUEST_BYTES;
}

/* The limit on an argument is that of request_sizes.c. */
const char *document_misfit(struct move *move, struct argument text)
{
    enum { MEMORY_PER_BYTE = 16 };
    const bool is_too_large =
        text.size > MAP_VALUE_BYTES_MAX && text.size > node_memory_least(move) / MEMORY_PER_BYTE;
    return is_too_large ? "is a JSON document that needs a request-memory of 16 times its size on each node"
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
        return element->type == MAP_VALUE_JSON ? document_misfit(move, element->item.a) : NULL;
    }
    if (element->type == MAP_VALUE_STRING) {
        return element->string_bytes > PIECES_BYTES_MAX ? "has a value of over 512 MiB" : NULL;
    }
    const bool is_entry = element->type == MAP_VALUE_STREAM && element->part == RDB_STREAM_ENTRY;
    struct argument fields = is_entry ? element->stream->entry.fields : (struct argument){0};
    bool all_fit = fits(element->item) && fields.size <= KVD_REQUEST_BYTES;
    for (struct item field; all_fit && stream_next_field(&fields, &field);) {
        all_fit = fits(field);
    }
    return all_fit ? NULL : MISFIT_TOO_LARGE;
}
