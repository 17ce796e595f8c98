/* storage_hash.h: the hashes that storage relies on, all XXH3.
 *
 * - Checksums of records, against disk rot (LMDB 0.9 has no page checksums: pitfall 27). Not against malice.
 * - hash64 of a key: the order of SCAN and of the write buffer, seeded per cluster so that nobody outside
 *   can choose keys that fall together.
 *
 * The results are on disk and in SCAN cursors: they must never change.
 */
#ifndef STORAGE_HASH_H
#define STORAGE_HASH_H

#include <stddef.h>
#include <stdint.h>

/* Hash of `bytes`, continued from `previous` (0 at the start): chaining covers several pieces without copying
 * them together. Pieces of different lengths must be told apart by the pieces themselves or their sizes. */
uint64_t storage_hash_chain(uint64_t previous, const void *bytes, size_t size);

/* A sum over the blocks of 128 bytes that `bytes` are made of: of those that have a byte in [from, to). So
 * whoever changes a few bytes hashes their blocks again, and not all of them. */
uint64_t storage_hash_blocks(uint64_t seed, const uint8_t *bytes, size_t size, size_t from, size_t to);

/* The place of a key in the order of SCAN. */
uint64_t storage_hash_key(uint64_t seed, const uint8_t *key, size_t key_size);

/* 128 bits: enough to take equal hashes for equal bytes. */
void storage_hash_wide(const uint8_t *bytes, size_t size, uint64_t hash[2]);

/* storage_hash_chain() from 0, of bytes that come in several parts. The end frees it. */
struct storage_hasher;
struct storage_hasher *storage_hasher_begin(void);
void storage_hasher_add(struct storage_hasher *hasher, const void *bytes, size_t size);
uint64_t storage_hasher_end(struct storage_hasher *hasher);

#endif
