/* gateway_row.h: the table of gateways in checkpoints, snapshots and backups: the map's row
 * MAP_ROW_GATEWAYS.
 *
 * It is the last id (u32), and frames (gateway_frames.h). Each gateway has a FRAME_ATTACHED with its
 * struct gateway_record and its key, if it has one, and then a FRAME_KEPT for each lane. From rules version
 * 11 on, a FRAME_DATA with u64 flight | u64 expiry follows for each lane that has an expiry.
 */
#ifndef GATEWAY_ROW_H
#define GATEWAY_ROW_H

#include "gateway_table.h"
#include "map.h"

/* Appends its FRAME_KEPTs. */
void gateway_row_write_flights(const struct known_gateway *gateway, struct byte_buffer *to);
/* Before the map is frozen. */
void gateway_row_store(struct gateway_table *table, struct map *map);
/* Replaces all that the table has. */
enum storage_status gateway_row_load(struct gateway_table *table, const struct map *map,
                                     struct storage_error *error) STORAGE_MUST_CHECK;
/* With its key, a gateway could log in as any user. So backups and archives get zeros. A restored cluster
 * knows no gateway of the old one. */
void gateway_row_erase_keys(uint8_t *row, size_t size);
void gateway_row_erase_logged_key(uint8_t *change, size_t size);
/* Of what is the same on all nodes: not the bytes of replies. */
uint64_t gateway_row_digest(const struct gateway_table *table);

#endif
