/* rdb_output.h: writes the RDB file that move->argument names, for the server that --for names. The file gets
 * its name only when it is complete. */
#ifndef RDB_OUTPUT_H
#define RDB_OUTPUT_H

#include "key_sink.h"

struct rdb_output {
    struct move *move;
    unsigned version;
    uint64_t stripped_count; /* of streams that lose their tokens */
    unsigned module_types;   /* the bit 1 << type for each that was written */
    char *part_path;
    FILE *file;
    struct byte_buffer bytes; /* not written yet */
    uint64_t checksum, size, keys_count, database, database_max;
};

void rdb_output_open(struct rdb_output *output, struct move *move);
void rdb_output_library(struct rdb_output *output, struct argument code);
void rdb_output_bytes(struct rdb_output *output, const struct moved_key *key, enum map_value_type type,
                      const struct pieces *value);
/* `clock_offset_ms` turns its log times into times of the wall clock. */
void rdb_output_collection(struct rdb_output *output, const struct moved_key *key, struct collection *it,
                           int64_t clock_offset_ms);
void rdb_output_finish(struct rdb_output *output);

#endif
