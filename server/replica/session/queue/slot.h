/* slot.h: one request, from its arrival until its reply is in the client's output. pipeline_order.c draws its
 * states. */
#ifndef SLOT_H
#define SLOT_H

#include "byte_buffer.h"
#include "request_plan.h"

enum slot_state {
    SLOT_QUEUED,    /* it has not begun, or has to begin again */
    SLOT_PROPOSED,  /* on its way into the log: a write, or a read that takes a place there */
    SLOT_READING,   /* it waits for a read index, and then for its turn */
    SLOT_SCRIPT,    /* at the leader: the same for a script, which may then run for many turns */
    SLOT_STREAMING, /* a long read runs, or a large reply leaves in parts: see long_reads.h */
    SLOT_DELAYED,   /* a login after wrong passwords, or RAFT LOG while the disk is read */
    SLOT_DONE,      /* its reply is complete, but earlier ones are not */
};

/* How a request has left the usual way of its route. */
enum slot_detour {
    DETOUR_NONE,
    DETOUR_AHEAD,        /* a SELECT has run before earlier writes were answered: see databases.c */
    DETOUR_UPLOAD,       /* a large write has gone into the log in pieces: see uploads.h */
    DETOUR_WITH_SCRIPTS, /* it runs among the scripts of its pipeline: see joined_commands.h */
};

/* What a script is expected to do: see script_guess.h. */
enum script_guess_kind {
    GUESS_WRITES,
    GUESS_READS,
    GUESS_HAS_READ, /* it has run once without a read index, and was counted then */
};

enum { SLOT_ROOM_BYTES = 48 }; /* most reads fit: a command with one key of 32 bytes */

enum { CACHING_YES = 1, CACHING_NO = 2 }; /* bits: what CLIENT CACHING has said of a request */

/* The earlier writes that a request must not pass, by their serial numbers: see writes_in_flight.h. */
struct awaited_writes {
    uint32_t latest; /* 0: there are none */
    uint32_t others_count;
    uint32_t *others; /* its capacity follows from the count, which keeps slots small */
};

struct slot {
    /* In all states: */
    const struct command *command; /* NULL: it was answered when it arrived, so SLOT_DONE */
    enum slot_state state;
    uint32_t bytes;           /* counted in pending_bytes */
    struct byte_buffer reply; /* empty in the first slot, which writes into the output, unless is_silent */
    uint64_t ticket;          /* of a pop that only tries (tried_pops.h), or is answered; 0: none */
    struct request_plan plan;
    uint8_t detour;                    /* enum slot_detour */
    uint8_t database_before, database; /* with DETOUR_AHEAD */
    bool is_silent;                    /* CLIENT REPLY: its reply is thrown away */
    bool ends_watch;                   /* an EXEC behind WATCH */
    /* Before SLOT_DONE: */
    bool replies_alone;  /* an EXEC that stands for one command: see led_requests.h */
    bool ends_silent;    /* an EXEC whose last command is CLIENT REPLY OFF: see silence.c */
    bool needs_audit;    /* the server's log has yet to tell of it: see audit.h */
    bool was_begun;      /* it has left SLOT_QUEUED, and may have come back */
    bool needs_entry;    /* a write or script that goes into the log, whatever it changes: see dry_runs.c */
    bool is_taken;       /* `encoded` lies within the memory of its connection, whose address is in `room` */
    uint8_t guess;       /* of a script: enum script_guess_kind */
    uint8_t caching;     /* CACHING_ bits */
    uint32_t arrival;    /* counts the requests of this node, and wraps */
    uint32_t capitals;   /* in its name, as it was sent: see command_spell() */
    uint32_t judged;     /* its client's access->version when it was found to be allowed; 0: never */
    uint32_t renewed_ms; /* how far the next one was moved because the cluster was busy */
    uint64_t waiting_since_ms; /* when its time began. Only patience.c sets these two, and `was_begun` */
    uint64_t arrived_ns;       /* to measure how long its client waits; 0: it is not measured */
    struct awaited_writes awaited;
    uint32_t write_serial; /* see writes_in_flight.h; 0: it is no write */
    uint32_t reply_guess;  /* counted in its client's `reply_guesses` */
    /* In SLOT_PROPOSED: */
    uint32_t work; /* counted in work_in_flight; 0: it is no long write (write_preflight.c) */
    /* In SLOT_READING and SLOT_SCRIPT: */
    uint32_t round_place;  /* in the list of its read round */
    uint64_t behind_batch; /* a script runs when the batches up to this one have left */
    /* waiting_since_ms when it asked for a read index. Before that: when it got `awaited`. */
    uint64_t read_begun_ms;
    /* As command_codec.h writes it, in `room` if it fits. In SLOT_PROPOSED only scripts, uploads and blocking
     * commands have it. It may be gone in SLOT_STREAMING, and is gone in SLOT_DONE. */
    uint8_t *encoded;
    uint8_t room[SLOT_ROOM_BYTES];
};

/* It has begun, and has no answer yet. */
static inline bool slot_is_in_flight(const struct slot *slot)
{
    return slot->state != SLOT_QUEUED && slot->state != SLOT_DONE;
}

#endif
