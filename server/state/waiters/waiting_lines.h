/* waiting_lines.h: who waits for which key, and in which order. Only an index: its members are parts of their
 * owners' structs. No order in it depends on the seed.
 */
#ifndef WAITING_LINES_H
#define WAITING_LINES_H

#include "hash_chains.h"
#include "pop_ticket.h"

#include <sys/queue.h>

struct waiting_place {
    TAILQ_ENTRY(waiting_place) of_line;
    struct waiting_line *line;
    struct line_member *member;
    enum map_value_type type; /* that it waits for */
};

/* Those who wait for one key, by their rank. It is freed when the last one leaves. */
struct waiting_line {
    struct argument key;
    uint8_t database;
    TAILQ_HEAD(waiting_places, waiting_place) places;
    uint32_t streams_count; /* of these places wait for a stream */
    /* Its owner may note up to which of its places a search can skip, and for how long that holds. NULL: not
     * at all. */
    struct waiting_place *skipped;
    uint64_t skipped_version;
    struct hash_link link;
};

struct line_member {
    struct ticket ticket;
    struct wait_rank rank;        /* equal ones stand by their tickets, or else as they came */
    struct waiting_place *places; /* NULL: it stands in no line */
    uint32_t places_count;
    struct stream_wish wish; /* of XREADGROUP, while it has places */
    uint64_t poller;         /* ... and the hash of its consumer, if its ticket polls; else 0 */
    struct hash_link link;
    TAILQ_ENTRY(line_member) of_all;
};

struct waiting_lines {
    uint64_t seed;
    struct hash_chains by_key, by_ticket;
    uint64_t streams_count;        /* of lines in which somebody waits for a stream */
    TAILQ_HEAD(, line_member) all; /* in the order in which they were added */
};

/* Without members it holds no memory. */
void waiting_lines_init(struct waiting_lines *lines, uint64_t seed);

/* The member has its ticket, and no places. */
void waiting_lines_add(struct waiting_lines *lines, struct line_member *member);
void waiting_lines_remove(struct waiting_lines *lines, struct line_member *member);
/* NULL: there is none. */
struct line_member *waiting_lines_find(const struct waiting_lines *lines, struct ticket ticket);

/* True: this consumer waits for the stream with a ticket that polls. */
bool waiting_lines_have_poller(const struct waiting_lines *lines, uint8_t database,
                               const struct argument *key, struct argument group, struct argument consumer);

/* Gives it a place in the line of each key, and of the token of ONCE. */
void waiting_lines_join(struct waiting_lines *lines, struct line_member *member,
                        const struct pop_content *content);
void waiting_lines_leave(struct waiting_lines *lines, struct line_member *member);
/* NULL: nobody waits for this key. */
struct waiting_line *waiting_lines_of_key(const struct waiting_lines *lines, uint8_t database,
                                          const struct argument *key);

/* For tests and the simulator: the first is called for each member, with one tally, and then the second. */
struct lines_tally {
    uint64_t lines_count, streams_count;
    uint64_t places_of_members, places_in_lines;
};
void waiting_lines_check_member(const struct waiting_lines *lines, const struct line_member *member,
                                struct lines_tally *tally);
void waiting_lines_check_tally(const struct waiting_lines *lines, const struct lines_tally *tally);

#endif
