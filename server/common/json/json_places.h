/* json_places.h: where JSON.SET, JSON.MSET and JSON.MERGE put their values, and the edits that follow.
 *
 * All places are found in the document as it was. They take effect in the order of their values. A place
 * inside what an earlier value has replaced is looked for in that value, by the same names and indexes.
 */
#ifndef JSON_PLACES_H
#define JSON_PLACES_H

#include "json_edits.h"

enum json_condition { JSON_ALWAYS, JSON_IF_ABSENT, JSON_IF_PRESENT };

/* It begins as {.document, .edits}. A document without pieces is a key that is not there. */
struct json_places {
    struct json_document *document;
    struct json_edits *edits;
    struct json_place *list;
    uint32_t count, capacity;
};

/* `value` is as the client has sent it. */
void json_places_add(struct json_places *places, struct argument path, struct argument value,
                     enum json_condition condition);
/* Adds the edits, and frees the places. If it `merges`, there was only one value. */
void json_places_finish(struct json_places *places, bool merges);

#endif
