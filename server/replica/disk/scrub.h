/* scrub.h: reads log and map again, to find what the disk has altered. It also checks what others have met.
 * See scrub.c. */
#ifndef SCRUB_H
#define SCRUB_H

#include "disk_job.h"
#include "suspicion.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum scrub_damage {
    SCRUB_SOUND,
    SCRUB_RECORDS, /* some entries or keys. Whoever reads one notices it, so the others can be used */
    SCRUB_WHOLE,   /* a log that no snapshot mends; a map that may give old values */
};

/* What is known of the log, or of the map. */
struct scrub_part {
    enum scrub_damage damage;
    struct storage_error found; /* its sentence */
    bool is_checked;            /* somebody has met damage, so it is read at full speed */
    bool is_unreadable;         /* that is the damage */
    bool pass_found_damage;
    bool is_held;                /* the pass repeats the damaged slice, until that reads well */
    struct suspicion suspicion;  /* of the slice that is repeated */
    bool reads_disk;             /* in the next slice */
    struct storage_error met;    /* by whoever asked for the last check */
    struct suspicion recurrence; /* of that, although the checks find nothing */
    uint64_t cleared_ms;
};

struct replica_scrub {
    bool is_out;        /* a slice is with the disk */
    bool is_outdated;   /* ... and a check has begun since */
    bool is_in_map;     /* the pass has come to the map; before that, it reads the log */
    uint64_t log_index; /* the next entry to read; 0: the beginning of the log */
    uint64_t log_end;   /* the last entry that this pass has to read */
    uint64_t next_ms;
    uint64_t found_ms;
    struct scrub_part log, map;
    bool begins_map;               /* the next slice begins a new pass over it */
    struct map_suspect suspect;    /* it is read first */
    bool suspects_old_data;        /* in the map, by a slice that is being repeated */
    struct storage_error lost;     /* files, as lost_files.c has found; "": none */
    struct storage_error obstacle; /* to the repair, as repair.c has found; "": none */
    struct storage_error damage;   /* what is shown of all that */
    uint64_t passes_total;
};

void scrub_start(struct replica *replica);
/* After `lost` or `obstacle` has changed. */
void scrub_show_damage(struct replica *replica);

/* Somebody has met what looks like damage. `suspect` may be NULL. */
void scrub_check_map(struct replica *replica, const char *met, const struct map_suspect *suspect);
void scrub_check_log(struct replica *replica, const char *met, uint64_t from_index);
/* Something is being read again, and is not known to be damaged yet. */
bool scrub_is_checking(const struct replica *replica);
/* For damage that needs no check (suspicion.h). It is logged and shown. */
void scrub_note_damage(struct replica *replica, struct scrub_part *part, enum scrub_damage damage,
                       const char *found);

void scrub_tick(struct replica *replica);
/* A pass that was in the map begins anew. */
void scrub_on_map_replaced(struct replica *replica);
void scrub_on_log_done(struct replica *replica, const struct disk_job *job);
void scrub_on_map_done(struct replica *replica, const struct disk_job *job);
uint64_t scrub_deadline_ms(const struct replica *replica);

#endif
