/* waiting_lines.h: who waits for which key, in which order, and until when. Only a table: blocking.c says
 * what it means.
 */
#ifndef WAITING_LINES_H
#define WAITING_LINES_H

#include "client.h"
#include "hash_chains.h"
#include "map_meta.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

struct blocked;
struct replica_client;

/* Names one blocking command in the whole cluster. */
struct ticket {
    uint64_t process_id, number;
};

struct waiting_place {
    TAILQ_ENTRY(waiting_place) of_line;
    struct waiting_line *line;
    struct blocked *blocked;
    enum map_value_type type; /* that it waits for */
};

/* Those who wait for one key, in the order in which they came. */
struct waiting_line {
    struct argument key;
    uint8_t database;
    TAILQ_HEAD(, waiting_place) places;
    struct hash_link link;
    bool is_changed;
    TAILQ_ENTRY(waiting_line) of_all, of_changed;
};

/* A blocking command of a client of this node, or of another one. */
struct blocked {
    struct client_wait wait; /* first: the client's pointer to it leads here */
    struct ticket ticket;
    struct hash_link link;
    struct replica_client *client; /* NULL: of another node, or the command is over */
    struct waiting_place *places;  /* NULL: it stands in no line */
    uint32_t places_count;
    uint64_t takes;                   /* items, at most */
    const struct waiting_place *turn; /* an item of this line is meant for it; NULL: none is */
    uint64_t ends_ms;                 /* its time-out; UINT64_MAX: none */
    uint64_t due_ms;                  /* when it is looked at: waiting_lines_set_due() */
    uint32_t heap_place;
    bool is_late; /* of another node, which has not used a turn in time */
    /* Of this node's only: */
    uint32_t *moves_to; /* counts it while it has its turn; NULL: it is no move */
    uint64_t index;     /* WAITS_FOR_DISKS: the entry that members are to have */
    enum { BLOCKED_GOES_ON, BLOCKED_ENDS_WITH_NIL, BLOCKED_ENDS_WITH_ERROR } unblocking;
};

struct waiting_lines {
    uint64_t seed;
    struct hash_chains by_key, by_ticket;
    struct blocked **heap; /* all, the first that is due on top */
    uint32_t count, capacity;
    TAILQ_HEAD(, waiting_line) all, changed;
};

void waiting_lines_init(struct waiting_lines *lines, uint64_t seed);
void waiting_lines_deinit(struct waiting_lines *lines);

/* A new one, in no line and never due. */
struct blocked *waiting_lines_add(struct waiting_lines *lines, struct ticket ticket);
struct blocked *waiting_lines_find(const struct waiting_lines *lines, struct ticket ticket); /* NULL: none */
/* Frees it. Its lines are changed. */
void waiting_lines_remove(struct waiting_lines *lines, struct blocked *blocked);
/* Gives it a place at the end of the line of each key, and of `token`, which may be NULL. */
void waiting_lines_join(struct waiting_lines *lines, struct blocked *blocked, uint8_t database,
                        const struct argument *keys, uint32_t keys_count, enum map_value_type type,
                        const struct argument *token);

void waiting_lines_set_due(struct waiting_lines *lines, struct blocked *blocked, uint64_t due_ms);
struct blocked *waiting_lines_first_due(const struct waiting_lines *lines); /* NULL: there are none */

/* NULL: nobody waits for this key. */
struct waiting_line *waiting_lines_of_key(const struct waiting_lines *lines, uint8_t database,
                                          const struct argument *key);
void waiting_lines_note_change(struct waiting_lines *lines, struct waiting_line *line);
void waiting_lines_change_all(struct waiting_lines *lines);
/* The next line that has changed, and is not empty. NULL: there is none. */
struct waiting_line *waiting_lines_take_changed(struct waiting_lines *lines);

#endif
