/* plain_copies.c: see plain_copies.h. */
#include "plain_copies.h"

#include "allocate.h"

#include <stdlib.h>

enum { BYTES_PER_WORK = 8 }; /* whoever uses the bytes counts them again */

struct plain_copy {
    struct hash_link link;
    struct plain_copy *before;
    const uint8_t *source;
    uint64_t mark;
    size_t size;
    uint8_t bytes[];
};

static bool is_copy_of(const struct plain_copy *copy, const uint8_t *source, uint64_t hash)
{
    return copy != NULL && copy->source == source && copy->link.hash == hash;
}

static struct plain_copy *find(const struct plain_copies *copies, const uint8_t *source, uint64_t hash)
{
    if (is_copy_of(copies->newest, source, hash)) {
        return copies->newest;
    }
    for (struct hash_link *link = hash_chains_first(&copies->older, hash); link != NULL; link = link->next) {
        struct plain_copy *copy = HASH_CHAINS_ITEM(link, struct plain_copy, link);

        if (is_copy_of(copy, source, hash)) {
            return copy;
        }
    }
    return NULL;
}

const uint8_t *plain_copies_get(struct plain_copies *copies, struct codec *codec,
                                struct compressed compressed, uint64_t hash, uint64_t *work)
{
    struct plain_copy *copy = find(copies, compressed.bytes, hash);

    if (copy != NULL) {
        return copy->bytes;
    }
    const size_t size = compressed_plain_size(compressed);

    copy = allocate(sizeof *copy + size);
    *copy = (struct plain_copy){{.hash = hash}, copies->newest, compressed.bytes, *work, size};
    if (!codec_decompress(codec, compressed, copy->bytes)) {
        free(copy);
        return NULL;
    }
    if (copy->before != NULL) {
        hash_chains_add(&copies->older, &copy->before->link, copy->before->link.hash);
    }
    copies->newest = copy;
    copies->bytes += size;
    *work += 1 + size / BYTES_PER_WORK;
    return copy->bytes;
}

void plain_copies_release(struct plain_copies *copies, uint64_t mark)
{
    while (copies->newest != NULL && copies->newest->mark >= mark) {
        struct plain_copy *copy = copies->newest;

        copies->newest = copy->before;
        copies->bytes -= copy->size;
        if (copy->before != NULL) {
            hash_chains_remove(&copies->older, &copy->before->link);
        }
        free(copy);
    }
}
