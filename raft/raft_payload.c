/* raft_payload.c: the reference-counted bytes of entries (contract in raft.h).
 *
 * Invariant: 1 <= references; size <= capacity. Bytes do not change once references > 1.
 */
#include <stdlib.h>
#include <string.h>

#include "allocate.h"
#include "raft.h"
#include "raft_assert.h"

struct raft_payload *raft_payload_create(uint32_t capacity)
{
    struct raft_payload *payload = allocate(sizeof *payload + capacity);
    payload->references = 1;
    payload->size = 0;
    payload->capacity = capacity;
    return payload;
}

struct raft_payload *raft_payload_copy(const void *bytes, uint32_t size)
{
    struct raft_payload *payload = raft_payload_create(size);
    if (size > 0) {
        memcpy(payload->bytes, bytes, size);
    }
    payload->size = size;
    return payload;
}

struct raft_payload *raft_payload_grow(struct raft_payload *payload, uint32_t capacity)
{
    raft_assert(payload->references == 1);
    raft_assert(payload->size <= payload->capacity);
    if (capacity <= payload->capacity) {
        return payload;
    }
    struct raft_payload *grown = allocate_resized(payload, sizeof *grown + capacity, 1);
    grown->capacity = capacity;
    return grown;
}

struct raft_payload *raft_payload_ref(struct raft_payload *payload)
{
    if (payload == NULL) {
        return NULL;
    }
    raft_assert(payload->references > 0);
    raft_assert(payload->references < UINT32_MAX);
    payload->references++;
    return payload;
}

void raft_payload_unref(struct raft_payload *payload)
{
    if (payload == NULL) {
        return;
    }
    raft_assert(payload->references > 0);
    raft_assert(payload->size <= payload->capacity);
    payload->references--;
    if (payload->references == 0) {
        free(payload);
    }
}
