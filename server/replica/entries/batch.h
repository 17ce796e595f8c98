/* batch.h: gathers commands into log entries, and keeps the clients that wait for them. See batch.c. */
#ifndef BATCH_H
#define BATCH_H

#include "byte_buffer.h"
#include "command_call.h"
#include "raft.h"
#include "requester.h"
#include "versions.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* Waits for a command of an entry, or for a riding read. */
struct waiter {
    struct requester requester; /* .client is NULL: nobody waits, or it has its answer */
    uint32_t offset;            /* of the encoded command, in `payload` or `reads` */
    bool is_read;               /* a riding read: see batch.c */
};

/* The commands for one entry, and later that entry on its way. */
struct batch {
    struct batch *next;
    uint64_t number; /* 1, 2, 3, ...; 0: it holds what scripts wrote */
    struct raft_payload *payload;
    struct byte_buffer reads; /* the encoded riding reads */
    struct waiter *waiters;   /* in order: one for each command, and the riding reads between them */
    uint32_t waiters_count, waiters_capacity;
    uint32_t commands_count;
    uint64_t copied, largest; /* of its commands: see write_cost.h */
    uint64_t disk_bytes;      /* that they may take of a checkpoint: see disk_steps.h */
    uint64_t clients_bytes;   /* of those of this node's clients */
    /* The last kvd.origin in it: where its count stands, and what would continue it. */
    struct {
        uint64_t process_id, next;
        uint32_t count_at, end; /* 0: there is none */
    } origin;
    struct { /* see eviction.c */
        uint64_t keys, bytes;
        uint32_t first_choice;
        uint32_t encoded_bytes; /* of these commands, which may be added to a full batch */
    } evicts;
    uint64_t script_clock_ms; /* it holds what scripts wrote, who saw this log time; 0: it does not */
    bool changes_users;       /* one of these did: see users_mark.h */
    bool was_overtaken;       /* scripts went first once; the next ones wait for it */
    bool has_first_values;    /* see first_values.h */
    bool may_fill;            /* a key for which clients of other nodes wait */
    bool publishes;           /* for a client of this node, on a long link */
    uint64_t early_news;      /* the change that has told of it (early_news.h); 0: none has */
    struct entry_rules rules;
    uint32_t clients_writes; /* of its commands: not the purge, which nobody waits for */
    struct raft_entry_id id; /* once proposed */
    uint64_t opened_us;
    uint64_t look_ms; /* when somebody in it may have waited too long: no sooner */
};

struct batch_list {
    struct batch *first, *last;
    uint32_t count;
};

struct batches {
    struct batch_list unsealed;  /* not proposed; the last one takes further commands */
    struct batch_list in_flight; /* proposed by this node, outcome unknown; ascending index */
    struct batch *spare_batches; /* kept for reuse */
    uint32_t spare_batches_count;
    uint64_t last_number;            /* of a batch */
    uint32_t users_changes;          /* batches with `changes_users` that are not applied */
    uint64_t large_entries_until_ms; /* large entries may be on their way until then: see patience.c */
    uint64_t announcements_until_ms; /* a new cluster's first entry waits no longer; 0: it has not waited */
    uint64_t sealed_us;              /* when the last entry left: see link_time.h */
    uint64_t busy_ms;                /* when a large entry was committed last: see patience.c */
    uint64_t work_seen;              /* of map_work_bytes(), when the last entry was committed */
    bool purge_in_flight;
    uint64_t memory_again_ms; /* no kvd.memory is proposed before this */
    bool is_paused;           /* CLIENT PAUSE: no keys are removed because they are due, or to make room */
    bool all_are_paused;      /* ... and the clients of other nodes write nothing either */
    bool has_only_scripts;    /* since their round began: nothing else has left, and none was given back */
};

/* False: so many commands of this node's clients wait to be proposed that others have to wait with them. */
bool batch_has_room(const struct replica *replica);
/* This node's clients have filled the queue so far that some of them may be waiting for room. */
bool batch_is_crowded(const struct replica *replica);

uint64_t batch_disk_bytes(const struct batch_list *list);

/* Nobody requests kvd's own commands. */
void batch_add_write(struct replica *replica, struct requester requester, const struct command_call *call);
/* It passes the commands that wait: nodes refuse writes if many entries come without an eviction (caches.c).
 * Returns the batch that has it. */
struct batch *batch_add_eviction(struct replica *replica, const struct command_call *call);
/* A command of another node's client, with the number that it has there. */
void batch_add_forwarded(struct replica *replica, struct script_origin origin,
                         const struct command_call *call);
/* What a script wrote, at this log time: part of the next entry. `origin`: has a process only if it is for
 * another node. */
void batch_add_script(struct replica *replica, struct requester requester, struct script_origin origin,
                      const struct command_call *call, uint64_t clock_ms);
/* ... which has not left yet. */
bool batch_has_scripts(const struct replica *replica);
bool batch_was_overtaken(const struct replica *replica); /* is it true of the first unsealed batch? */
/* All batches up to this number have left, or were given back. */
bool batch_have_left(const struct replica *replica, uint64_t number);
/* What was added last changes users. */
void batch_note_users_change(struct replica *replica);
/* A read that is run at this place of the log. */
void batch_add_read(struct replica *replica, struct requester requester, const struct command_call *call);
uint64_t batch_bytes_on_way(const struct replica *replica); /* of entries that are not applied */
uint32_t batch_commands_bytes(const struct batch *batch);   /* without the header of an entry */
/* Nobody sends again in this term what a leader has taken from other nodes. */
bool batch_has_forwarded(const struct batch_list *list);
void batch_note_sealed(struct replica *replica);     /* the first unsealed one was proposed */
void batch_return_unsealed(struct replica *replica); /* when this node does not lead any more */
/* Users have changed. Commands of other nodes are dropped: those send them again. */
void batch_judge_anew(struct replica *replica);
void batch_expire(struct replica *replica); /* answers waiters whose time is over */
uint64_t batch_deadline_ms(const struct replica *replica);
/* Takes the batch of this committed entry off the list; NULL: there is none. Batches that are lost, because
 * this entry is of another term, go back to their clients' queues. */
struct batch *batch_take_committed(struct replica *replica, struct raft_entry_id id);
/* Undoes batch_take_committed(). */
void batch_put_back(struct replica *replica, struct batch *batch);
/* This node will not apply the entries up to this one. The last request hears of it first, so that the reads
 * at the end of a pipeline can begin again. */
void batch_give_up_waiters(struct replica *replica, uint64_t upto_index);
/* A snapshot has brought the state up to this entry. The outcome of earlier commands stays unknown. */
void batch_forget(struct replica *replica, uint64_t upto_index);
void batch_release(struct replica *replica, struct batch *batch);
void batches_destroy(struct replica *replica);

#endif
