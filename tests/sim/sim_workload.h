/* sim_workload.h: what clients ask: commands of all kinds on a few keys, as the knobs say; and what an answer
 * means for each key.
 *
 * Kinds of keys: c<n> counters, which are only counted up and down; k<n> values; a<n> values that grow
 * (APPEND); e<n> values that expire; m<n>, three keys that are only written and read together, all of them
 * with one value, so that nobody may ever see two of them differ. They are apart, and there are not too many
 * commands on one key, so that the histories can be decided. Collections have keys of their own
 * (sim_collections.h).
 */
#ifndef SIM_WORKLOAD_H
#define SIM_WORKLOAD_H

#include "answer.h"
#include "byte_buffer.h"
#include "sim_ledger.h"
#include "sim_witness.h"

enum { SIM_COMMAND_TEXT_BYTES = 120 };

struct sim_command {
    bool is_write;
    bool grows; /* may be refused for want of room */
    uint64_t sent_us;
    uint64_t committed; /* entries that some node took for committed then */
    uint8_t database;   /* that is selected; the client sets both before it asks */
    uint8_t databases;  /* that the node knows */
    bool selects;       /* SELECT: it cannot be refused */
    /* Of MULTI and what stands behind it; the next answer is the one that counts. */
    uint32_t answers_before, answers_before_taken;
    bool answer_before_failed;
    uint64_t snapshot_us;               /* the last one of its node, when the answer came; 0: none */
    struct sim_transaction transaction; /* of one operation on several keys; or: */
    size_t asked;                       /* its number in sim_history; 0: neither, it is READONLY */
    char text[SIM_COMMAND_TEXT_BYTES];  /* for the trace */
};

/* Makes up a command, records what it asks, and appends its bytes. reads_only: of a client that sent
 * READONLY. */
void sim_workload_make(struct sim *sim, uint64_t client, uint64_t connection, bool reads_only,
                       struct sim_command *command, struct byte_buffer *out);
/* INCR of a counter. */
void sim_workload_make_increment(struct sim *sim, uint64_t client, uint64_t connection, uint32_t key,
                                 struct sim_command *command, struct byte_buffer *out);
/* DEL of a key, and of those that are only written together with it. */
void sim_workload_make_del(struct sim *sim, uint64_t client, uint64_t connection, uint32_t key,
                           struct sim_command *command, struct byte_buffer *out);
/* What is asked at each node at the end: in each database a read of each key, and one command for all that
 * transactions write; with plain clients a write. */
uint32_t sim_workload_last_reads_count(const struct sim *sim);
/* That is to be selected for it. */
uint8_t sim_workload_last_read_database(const struct sim *sim, uint32_t number);
void sim_workload_make_last_read(struct sim *sim, uint64_t client, uint64_t connection, uint32_t number,
                                 struct sim_command *command, struct byte_buffer *out);

/* Registers all keys: a FLUSHALL is about those too that are not there yet. */
void sim_workload_create(struct sim *sim);

enum sim_told {
    SIM_TOLD_DONE,
    SIM_TOLD_MOVED,   /* certainly not executed; the answer says where to go */
    SIM_TOLD_DOWN,    /* certainly not executed */
    SIM_TOLD_FULL,    /* certainly not executed: there is no room */
    SIM_TOLD_EARLY,   /* certainly not executed: some member may not know it, or a gateway lost the reason */
    SIM_TOLD_UNKNOWN, /* may have been executed */
};

/* The map is small, disks may be full, or there is a maxmemory. */
bool sim_workload_may_lack_room(const struct sim *sim);
/* The first of these: then room may lack for good. */
bool sim_workload_has_small_map(const struct sim *sim);
/* -DONE: a gateway has not kept the reply. It counts as an unknown outcome. */
bool sim_workload_is_dropped(const struct answer *answer);
/* It is an error that begins with these words. */
bool sim_workload_is_error(const struct answer *answer, const char *words);

/* SIM_TOLD_DONE: any other answer, errors too. */
enum sim_told sim_workload_told(const struct answer *answer);
/* The same, but -EXECABORT may stand for -OOM: maxmemory refuses commands when they are queued, as in Redis,
 * and a gateway may have lost the reason. */
enum sim_told sim_workload_told_on(const struct sim_connection *connection, const struct answer *answer);
/* Records what the answer says, which is the last one that the connection has got. */
enum sim_told sim_workload_answer(struct sim *sim, const struct sim_command *command,
                                  const struct answer *answer, const struct sim_connection *connection);
/* There will be no answer. */
void sim_workload_lost(struct sim *sim, const struct sim_command *command);

#endif
