/* script_texts.h: texts of scripts, found by their SHA-1, in the order in which they were used.
 *
 * Which texts the store has is replicated state, and changes by the log only (script_store.h). Their order is
 * what this node knows: when each was added, and which of them it has run since. */
#ifndef SCRIPT_TEXTS_H
#define SCRIPT_TEXTS_H

#include "hash_chains.h"
#include "resp_parser.h"
#include "sha1.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct script_text {
    struct hash_link link;
    TAILQ_ENTRY(script_text) by_use;
    char sha1[SHA1_HEX_BYTES];
    size_t size;
    uint8_t bytes[];
};

struct script_texts {
    struct hash_chains table;
    TAILQ_HEAD(script_text_list, script_text) by_use; /* the oldest first */
    uint32_t count;
    size_t bytes; /* each with SCRIPT_STORE_ITEM_BYTES more */
};

/* What a text of this size adds to `bytes`. */
size_t script_texts_bytes_of(size_t size);

void script_texts_init(struct script_texts *texts);
void script_texts_clear(struct script_texts *texts);
/* A copy, as the one used last. If it is there already, it counts as used. */
void script_texts_add(struct script_texts *texts, const char *sha1, const struct argument *text);
void script_texts_remove(struct script_texts *texts, const char *sha1); /* if it is there */
/* By the SHA-1 in lower case. NULL: it is not there. */
struct script_text *script_texts_find(const struct script_texts *texts, const char *sha1);
/* The same, and it counts as used. */
struct script_text *script_texts_use(struct script_texts *texts, const char *sha1);

#endif
