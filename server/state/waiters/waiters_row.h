/* waiters_row.h: the table of waiters as a row of the map. It is written at each freeze, so checkpoints,
 * snapshots and backups have it. Numbers are little-endian:
 *
 *     u64 sequence | u32 number of processes | the processes | the waiters, the oldest first
 *     a process: u64 id | u64 node id | u64 seen | u64 late
 *     a waiter:  u64 order | u64 taken | u8 state | u32 size of the reply | reply | command (command_codec.h)
 *
 * The state has 128 added if the waiter `is_flushed`. If its ticket has a rank, the command is followed
 * by u64 poll of the rank | u64 expiry | u8 is_paused.
 */
#ifndef WAITERS_ROW_H
#define WAITERS_ROW_H

#include "waiters.h"

size_t waiters_row_size(const struct waiters *waiters);
void waiters_row_write(const struct waiters *waiters, uint8_t *bytes);
/* Replaces the table. No bytes are an empty one. False: they have a wrong form, and the table is empty. */
bool waiters_row_read(struct waiters *waiters, const uint8_t *bytes, size_t size);

/* Before map_freeze(). */
void waiters_row_store(struct waiters *waiters, struct map *map);
/* From a map that was just opened. */
enum storage_status waiters_row_load(struct waiters *waiters, const struct map *map,
                                     struct storage_error *error) STORAGE_MUST_CHECK;
/* Of what the row would have. Commands are left out, and of a reply only its size counts. */
uint64_t waiters_row_digest(const struct waiters *waiters);

#endif
