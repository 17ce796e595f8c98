/* checkpoint.h: when the map in memory is written to the map on disk, and how fast. See checkpoint.c. */
#ifndef CHECKPOINT_H
#define CHECKPOINT_H

#include "disk_job.h"
#include "map.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct checkpointing {
    struct map_checkpoint *frozen; /* waits for the log, or is being written; NULL: none */
    bool is_out;                   /* the disk job is running */
    uint64_t urgent_index;         /* the map on disk has to have this entry soon; 0: none */
    uint32_t part, parts;          /* the next checkpoint is due after part / parts of the usual distance */
    bool phase_is_open;     /* no command was applied since the start; see checkpoint_note_commands() */
    uint64_t replay_end;    /* the end of the log at the start */
    bool is_overdue;        /* the next checkpoint was due before replay_end */
    uint64_t last_write_ms; /* when commands were last applied */
    uint64_t begun_ms;      /* when the present checkpoint began */
    uint64_t ended_ms;      /* when the last one ended; 0: there was none */
    uint64_t saved_ms;      /* the same, or when one was asked for and there was nothing to write */
    uint64_t last_took_ms;  /* the time that the last one took; 0: there was none */
    uint64_t next_entry_us; /* meanwhile no entry is proposed before this time (proposal_pace.c) */
};

/* Called once in a turn. Begins a checkpoint that is due, and gives it to the disk when the log on disk has
 * all its entries. */
void checkpoint_tick(struct replica *replica);
void checkpoint_choose_phase(struct replica *replica); /* at the start */
/* Called before the commands of an entry are applied. `clock_ms`: the entry's log time. */
void checkpoint_note_commands(struct replica *replica, uint64_t clock_ms);
/* SAVE and its like: the map on disk is to have this entry, which is applied or being applied. */
void checkpoint_ask(struct replica *replica, uint64_t index);
bool checkpoint_has(const struct replica *replica, uint64_t index);
/* Called in every turn, and while the replica stops. */
void checkpoint_set_speed(struct replica *replica);
void checkpoint_on_done(struct replica *replica, const struct disk_job *job);
void checkpoint_on_map_replaced(struct replica *replica);
uint64_t checkpoint_deadline_ms(const struct replica *replica);

#endif
