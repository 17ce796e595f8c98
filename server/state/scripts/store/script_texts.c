/* script_texts.c: see script_texts.h. */
#include "script_texts.h"

#include "allocate.h"
#include "script_limits.h"

#include <stdlib.h>
#include <string.h>

size_t script_texts_bytes_of(size_t size)
{
    return size + SCRIPT_STORE_ITEM_BYTES;
}

void script_texts_init(struct script_texts *texts)
{
    *texts = (struct script_texts){.by_use = TAILQ_HEAD_INITIALIZER(texts->by_use)};
}

void script_texts_clear(struct script_texts *texts)
{
    for (struct script_text *text = TAILQ_FIRST(&texts->by_use), *next; text != NULL; text = next) {
        next = TAILQ_NEXT(text, by_use);
        free(text);
    }
    free(texts->table.chains);
    script_texts_init(texts);
}

struct script_text *script_texts_find(const struct script_texts *texts, const char *sha1)
{
    for (struct hash_link *link = hash_chains_first(&texts->table, sha1_hash(sha1)); link != NULL;
         link = link->next) {
        struct script_text *text = HASH_CHAINS_ITEM(link, struct script_text, link);
        if (memcmp(text->sha1, sha1, SHA1_HEX_BYTES) == 0) {
            return text;
        }
    }
    return NULL;
}

struct script_text *script_texts_use(struct script_texts *texts, const char *sha1)
{
    struct script_text *text = script_texts_find(texts, sha1);
    if (text != NULL) {
        TAILQ_REMOVE(&texts->by_use, text, by_use);
        TAILQ_INSERT_TAIL(&texts->by_use, text, by_use);
    }
    return text;
}

void script_texts_add(struct script_texts *texts, const char *sha1, const struct argument *text)
{
    if (script_texts_use(texts, sha1) != NULL) {
        return;
    }
    struct script_text *added = allocate(sizeof *added + text->size);
    memcpy(added->sha1, sha1, sizeof added->sha1);
    added->size = text->size;
    memcpy(added->bytes, text->bytes, text->size);
    hash_chains_add(&texts->table, &added->link, sha1_hash(sha1));
    TAILQ_INSERT_TAIL(&texts->by_use, added, by_use);
    texts->count++;
    texts->bytes += script_texts_bytes_of(text->size);
}

void script_texts_remove(struct script_texts *texts, const char *sha1)
{
    struct script_text *text = script_texts_find(texts, sha1);
    if (text != NULL) {
        hash_chains_remove(&texts->table, &text->link);
        TAILQ_REMOVE(&texts->by_use, text, by_use);
        texts->count--;
        texts->bytes -= script_texts_bytes_of(text->size);
        free(text);
    }
}
