/* script_texts.c: see script_texts.h. */
#include "script_texts.h"

#include "script_limits.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { BUCKETS_COUNT = 16 * 1024 }; /* for SCRIPT_STORE_BYTES_MAX / SCRIPT_STORE_ITEM_BYTES texts at most */

static struct script_text **bucket_of(const struct script_texts *texts, const char *sha1)
{
    uint64_t number;
    memcpy(&number, sha1, sizeof number);
    number *= UINT64_C(0x9e3779b97f4a7c15); /* the digits are letters: most of their bits are the same */
    return &texts->buckets[(number >> 32) % BUCKETS_COUNT];
}

void script_texts_clear(struct script_texts *texts)
{
    while (texts->oldest != NULL) {
        struct script_text *text = texts->oldest;
        texts->oldest = text->newer;
        free(text);
    }
    free(texts->buckets);
    *texts = (struct script_texts){0};
}

struct script_text *script_texts_find(const struct script_texts *texts, const char *sha1)
{
    struct script_text *text = texts->buckets == NULL ? NULL : *bucket_of(texts, sha1);
    while (text != NULL && memcmp(text->sha1, sha1, SHA1_HEX_BYTES) != 0) {
        text = text->next_in_bucket;
    }
    return text;
}

static void put_at_end(struct script_texts *texts, struct script_text *text)
{
    text->older = texts->newest;
    text->newer = NULL;
    *(texts->newest == NULL ? &texts->oldest : &texts->newest->newer) = text;
    texts->newest = text;
}

void script_texts_note_use(struct script_texts *texts, struct script_text *text)
{
    if (text == texts->newest) {
        return;
    }
    *(text->older == NULL ? &texts->oldest : &text->older->newer) = text->newer;
    text->newer->older = text->older;
    put_at_end(texts, text);
}

void script_texts_add(struct script_texts *texts, const struct argument *text)
{
    char sha1[SHA1_HEX_BYTES];
    sha1_hex(text->bytes, text->size, sha1);
    struct script_text *known = script_texts_find(texts, sha1);
    if (known != NULL) {
        script_texts_note_use(texts, known);
        return;
    }
    if (texts->buckets == NULL) {
        texts->buckets = calloc(BUCKETS_COUNT, sizeof(struct script_text *));
    }
    struct script_text *added = malloc(sizeof *added + text->size);
    if (texts->buckets == NULL || added == NULL) {
        abort();
    }
    memcpy(added->sha1, sha1, sizeof sha1);
    added->size = text->size;
    memcpy(added->bytes, text->bytes, text->size);
    struct script_text **bucket = bucket_of(texts, sha1);
    added->next_in_bucket = *bucket;
    *bucket = added;
    put_at_end(texts, added);
    texts->count++;
    texts->bytes += text->size + SCRIPT_STORE_ITEM_BYTES;
}
