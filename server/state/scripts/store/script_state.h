/* script_state.h: the store of scripts beside the map's row of changes (struct map_row), which is the
 * replicated state. The store follows the row: it carries out what was added, or starts anew.
 *
 * On the leader the store may be ahead of the row: a change is seen by the scripts behind it before its entry
 * is applied, as what they write is (map_draft_on()). If the entry is lost, the store starts anew.
 */
#ifndef SCRIPT_STATE_H
#define SCRIPT_STATE_H

#include "map_meta.h"
#include "resp_parser.h"
#include "script_store.h"

struct script_state {
    struct script_store store;
    /* The part of the row that the store has carried out. */
    uint64_t begun_index;
    size_t size;
    /* What it has carried out beyond that: the end of the next row, or all of it. */
    struct byte_buffer ahead;
    bool ahead_replaces;
};

void script_state_init(struct script_state *state);
void script_state_deinit(struct script_state *state);

/* While nothing is in the log that is not applied. */
void script_state_follow(struct script_state *state, const struct map_row *row);

/* What the log needs, so that the map's row tells of a change. */
struct script_state_entry {
    uint16_t opcode;       /* COMMAND_OPCODE_ADD_SCRIPTS, or COMMAND_OPCODE_REPLACE_SCRIPTS */
    struct argument bytes; /* valid until the next call */
};
/* Carries out a change that script_commands_manage() has made. A row much longer than the state is replaced
 * by the state. */
struct script_state_entry script_state_change(struct script_state *state, const struct byte_buffer *change);

#endif
