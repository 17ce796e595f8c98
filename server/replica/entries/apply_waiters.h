/* apply_waiters.h: what a command of an entry does to the table of waiters (server/state/waiters). */
#ifndef APPLY_WAITERS_H
#define APPLY_WAITERS_H

#include "held_items.h"
#include "pop_ticket.h"

struct key_change;
struct replica;

/* A COMMAND_OPCODE_POP while it is applied. */
struct applied_pop {
    struct pop_content content;
    bool has_command;
    /* It does nothing, and its node sends it again: its ticket is of old rules, or its node has no room. */
    bool is_void;
    bool runs;
    const struct byte_buffer *reply; /* NULL: there was nothing to pop */
};

/* Clients of other nodes may wait for what an entry does. */
bool apply_waiters_are_elsewhere(const struct replica *replica);
/* For struct key_events. */
void apply_waiters_note_change(struct replica *replica, const struct key_change *change);
void apply_waiters_note_expiry(struct replica *replica, uint8_t database, const struct argument *key,
                               uint64_t expiry_ms);
/* Before the pop runs. False: it must not. pop_ticket_end() follows. */
bool apply_waiters_begin_pop(struct replica *replica, struct command_context *context,
                             struct applied_pop *pop);
/* After any command, and before anybody sees the map. `pop` is NULL for all others. */
void apply_waiters_end_command(struct replica *replica, const struct command_context *context,
                               struct applied_pop *pop, uint64_t term);

/* For `read.is_polling` of a context that has `session.replica`. */
bool apply_waiters_is_polling(const struct command_context *context, const struct argument *key,
                              struct argument group, struct argument consumer);

/* Before a command with LANE_MARK_PUTS_BACK. held_items_end_return() follows it. */
struct returned_key apply_waiters_begin_return(const struct replica *replica,
                                               const struct command_context *context);

#endif
