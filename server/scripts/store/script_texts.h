/* script_texts.h: the texts of SCRIPT LOAD, found by their SHA-1, in the order in which they were used.
 *
 * Which texts there are is replicated state, and changes by the log only (script_store.h). Their order is
 * what this node knows: when each was loaded, and which of them it has run since. */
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

void script_texts_init(struct script_texts *texts);
void script_texts_clear(struct script_texts *texts);
/* A copy, as the one used last. If it is there already, it counts as used. */
void script_texts_add(struct script_texts *texts, const struct argument *text);
/* By the SHA-1 in lower case. NULL: it is not there. */
struct script_text *script_texts_find(const struct script_texts *texts, const char *sha1);
void script_texts_note_use(struct script_texts *texts, struct script_text *text);

#endif
