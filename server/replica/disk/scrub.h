/* scrub.h: reads log and map again, slowly, to find what the disk has altered. See scrub.c. */
#ifndef SCRUB_H
#define SCRUB_H

#include "disk_job.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct replica_scrub {
    bool is_out;        /* a slice is with the disk */
    bool is_in_map;     /* the pass has come to the map; before that, it reads the log */
    uint64_t log_index; /* the next entry to read; 0: the beginning of the log */
    uint64_t next_ms;
    uint64_t found_ms;
    bool pass_found_damage;
    bool is_log_unusable;        /* `found` is more than damaged entries */
    struct storage_error found;  /* the first damage found; "": none since the last pass without damage */
    struct storage_error lost;   /* files, as lost_files.c has found; "": none */
    struct storage_error damage; /* what is shown of the two */
    uint64_t passes_total;
};

void scrub_start(struct replica *replica);
/* Other files are lost now. */
void scrub_show_damage(struct replica *replica);
/* Logs it and shows it, whoever has found it. */
void scrub_note_damage(struct replica *replica, const char *damage);
void scrub_tick(struct replica *replica);
/* A pass that was in the map begins anew. */
void scrub_on_map_replaced(struct replica *replica);
void scrub_on_log_done(struct replica *replica, const struct disk_job *job);

void scrub_on_map_done(struct replica *replica, const struct disk_job *job);
uint64_t scrub_deadline_ms(const struct replica *replica);

#endif
