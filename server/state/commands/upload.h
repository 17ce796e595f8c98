/* upload.h: a large write goes through the log in pieces, so that other writes pass between them.
 *
 * The pieces are gathered as a string under a key that no client sees. So checkpoints, snapshots and restarts
 * keep them as they keep any data, and they expire if their sender dies. One last, short command then carries
 * out the write. If a piece is missing, as after FLUSHALL, it does nothing, and its sender begins again.
 *
 * If one value is most of the request, the string is that value alone, and gets its key or its collection in
 * O(1). Otherwise it is the whole encoded request, which each node puts together in memory.
 *
 * All three commands have a label as their first argument. The second is: of a piece, its bytes; of the last
 * command, the request without its value, or nothing.
 */
#ifndef UPLOAD_H
#define UPLOAD_H

#include "command.h"

enum {
    UPLOAD_LANES_PER_NODE = 4,
    UPLOAD_LANES = 16 * UPLOAD_LANES_PER_NODE,
};

/* In the log as it is in memory. */
struct upload_label {
    uint64_t lane; /* names the key */
    uint64_t id;
    uint64_t size; /* of the pieces before this command */
    uint64_t memory_bytes_max;
    uint64_t argument; /* for which the pieces stand; 0: they are the whole request */
};

void upload_add_piece(struct command_context *context);
void upload_carry_out(struct command_context *context);
void upload_drop(struct command_context *context);

/* How many bytes of it the map has. */
uint64_t upload_size(struct map *map, uint8_t database, const struct upload_label *label);
/* How many of the database's keys are uploads. */
uint64_t upload_count_keys(struct map *map, uint8_t database);

/* For statistics, of such a command: its request, encoded, if that is at hand; the size of what was sent
 * ahead. */
struct argument upload_request(const struct command_context *context, uint64_t *size);

#endif
