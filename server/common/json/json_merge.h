/* json_merge.h: a merge patch (RFC 7396) as edits, so that only what it names is written. */
#ifndef JSON_MERGE_H
#define JSON_MERGE_H

#include "json_edits.h"

struct json_patch {
    struct json_document text;
    uint32_t at; /* the same text stands here in the edits' `texts`, which may move */
};

/* Adds the edits, in the order of the text. */
void json_merge(struct json_edits *edits, struct json_document *document, struct json_value *target,
                struct json_patch *patch);

#endif
