/* pop_ticket.h: a blocking command as it goes into the log, with its ticket (blocking_pop.h).
 *
 * The ticket's size tells its form. Numbers are little-endian:
 * - from rules version 11 on: that of version 10 | struct wait_rank. A flag says so;
 * - under version 10: that of version 9 | u32 room | u8 flags | u8 kind of login | the user's name;
 * - under version 9: u64 process id | u64 number | u64 led_term | u64 confirmed |
 *   u8 puts_back | u8 protocol | u64 node id;
 * - under version 8: 33 bytes, which are only applied. Such a pop takes what is there, and never waits. It
 *   may have no command.
 */
#ifndef POP_TICKET_H
#define POP_TICKET_H

#include "blocking_pop.h"
#include "command_call.h"
#include "command_categories.h"
#include "once.h"
#include "stream_read.h"
#include "transaction_walk.h"
#include "wait_rank.h"

enum {
    POP_TICKET_BYTES = 42,
    POP_TICKET_LOGIN_AT = 47,
    POP_TICKET_V8_BYTES = 33,
    POP_TICKET_NAME_BYTES_MAX = 510
};

/* Names one blocking command in the whole cluster. */
struct ticket {
    uint64_t process_id, number;
};

/* As whom its client is logged in. So the leader can tell when it may not wait any more. */
struct ticket_login {
    enum ticket_login_kind { /* on-disk numbers */
                             TICKET_LOGIN_UNKNOWN,
                             TICKET_LOGIN_NONE, /* it is the default user only while he needs no password */
                             TICKET_LOGIN_USER,
    } kind;
    struct argument name; /* of TICKET_LOGIN_USER; borrowed */
};

/* What a ticket tells beside its name. */
struct ticket_news {
    bool puts_back; /* pops-in-doubt */
    bool is_v8;
    /* From version 9 on: */
    uint8_t protocol; /* of its client */
    uint64_t node_id;
    uint64_t led_term;  /* its process leads in this term; 0: it does not */
    uint64_t confirmed; /* the number of an earlier ticket whose reply has left; 0: none */
    /* From version 10 on, else 0: */
    uint32_t room_bytes;       /* for the replies that the table holds for its process */
    bool polls;                /* it may stay in line for later requests of its client */
    bool only_tries;           /* if it finds nothing, it does not wait, and its node sends it again */
    bool is_final;             /* ... and what it finds is not held. Only 0.5.0 writes this */
    struct ticket_login login; /* only to write it: see pop_ticket_login() */
    /* From version 11 on: */
    bool has_rank;
    struct wait_rank rank; /* zeros: it goes to the end of its lines */
};

/* `call` borrows the rest, and the arguments that it was made of. It must not move. */
struct ticketed_pop {
    struct command_call call;
    struct argument arguments[TRANSACTION_FIRST_COMMAND + 2];
    uint8_t ticket[POP_TICKET_LOGIN_AT + 1 + POP_TICKET_NAME_BYTES_MAX + sizeof(struct wait_rank)];
};

/* What is in one. It borrows the bytes of its arguments. */
struct pop_content {
    struct ticket ticket;
    struct ticket_news news;
    uint8_t database;
    struct lane_mark mark;   /* pop_ticket_read() leaves it empty */
    uint64_t expiry_ms;      /* ... and this, too: see held_items_find_expiry() */
    struct blocking_pop pop; /* of a stream: only keys, type and timeout */
    struct stream_read read; /* of a stream; else zeros */
    bool is_once;
    struct once once;
    struct transaction_walk walk; /* its `call` is the blocking command */
};

/* True: a pop or a read that waits if it finds nothing. */
static inline bool pop_ticket_may_wait(const struct command_call *call)
{
    return (call->command->flags & COMMAND_BLOCKS) != 0 &&
           (call->command->group != GROUP_STREAM || stream_read_blocks(call));
}

bool pop_ticket_is_needed_inside(const struct command_call *call);

/* True: a blocking command by itself, or behind ONCE without MULTI. Only a write gets the ticket. */
static inline bool pop_ticket_is_needed(const struct command_call *call)
{
    return transaction_is(call->command) ? pop_ticket_is_needed_inside(call) : pop_ticket_may_wait(call);
}

/* True: what the pop has taken is nowhere but in this reply. It was not moved, nor kept by ONCE, nor
 * is it in a stream. */
static inline bool pop_ticket_reply_has_items(const struct pop_content *content, const uint8_t *reply)
{
    return reply[0] != '-' && !content->is_once && content->pop.destination == NULL &&
           content->pop.type != MAP_VALUE_STREAM;
}

/* `call`: one that needs a ticket. `encoded` is the same as bytes. */
void pop_ticket_write(struct ticketed_pop *pop, struct ticket ticket, const struct ticket_news *news,
                      const struct command_call *call, const uint8_t *encoded);
/* NULL: it has a sound command. Otherwise an error, and only the ticket is known. Either way
 * pop_ticket_end() follows. */
const char *pop_ticket_read(struct pop_content *content, const struct command_call *call);
/* `ticket`: the first argument of a pop. */
struct ticket_login pop_ticket_login(struct argument ticket);
/* Fills in `pop` and `read` from the blocking command itself. NULL, or the error. */
const char *pop_content_read_command(struct pop_content *content, const struct command_call *call);
void pop_ticket_end(struct pop_content *content);

#endif
