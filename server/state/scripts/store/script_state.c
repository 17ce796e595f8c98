/* script_state.c: see script_state.h. */
#include "script_state.h"

#include "command.h"

#include <assert.h>
#include <string.h>

enum { SPARE_BYTES = 64 * 1024 }; /* of a row that is never replaced, however small the state */

_Static_assert(2 * (SCRIPT_STORE_BYTES_MAX + SCRIPT_STORE_SENT_BYTES_MAX + SPARE_BYTES) +
                       COMMAND_REQUEST_BYTES_MAX <
                   MAP_ROW_BYTES_MAX,
               "a row that is not replaced yet, and one more change");

void script_state_init(struct script_state *state)
{
    *state = (struct script_state){0};
    script_store_init(&state->store);
}

void script_state_deinit(struct script_state *state)
{
    script_store_deinit(&state->store);
    byte_buffer_deinit(&state->ahead);
}

/* Its entry has come to the row. Then it does not matter who brought it. */
static bool has_come(const struct script_state *state, const struct map_row *row)
{
    const size_t ahead_size = byte_buffer_size(&state->ahead), from = state->ahead_replaces ? 0 : state->size;
    return (state->ahead_replaces || row->begun_index == state->begun_index) && row->size >= from &&
           row->size - from >= ahead_size &&
           memcmp(row->bytes + from, byte_buffer_front(&state->ahead), ahead_size) == 0;
}

static void drop_ahead(struct script_state *state)
{
    byte_buffer_deinit(&state->ahead);
    state->ahead_replaces = false;
}

void script_state_follow(struct script_state *state, const struct map_row *row)
{
    const size_t ahead_size = byte_buffer_size(&state->ahead);
    bool goes_on = row->begun_index == state->begun_index && row->size >= state->size;
    if (ahead_size > 0) {
        goes_on = has_come(state, row);
        state->size = (state->ahead_replaces ? 0 : state->size) + ahead_size;
        drop_ahead(state);
    }
    if (!goes_on) {
        script_store_deinit(&state->store);
        script_store_init(&state->store);
        state->size = 0;
    }
    if (row->size > state->size) {
        const bool is_change =
            script_store_apply(&state->store, row->bytes + state->size, row->size - state->size);
        assert(is_change);
    }
    state->begun_index = row->begun_index;
    state->size = row->size;
}

struct script_state_entry script_state_change(struct script_state *state, const struct byte_buffer *change)
{
    const size_t change_size = byte_buffer_size(change);
    const size_t row_size =
        (state->ahead_replaces ? 0 : state->size) + byte_buffer_size(&state->ahead) + change_size;
    const bool is_change = script_store_apply(&state->store, byte_buffer_front(change), change_size);
    assert(is_change);
    const bool replaces = row_size > 2 * (state->store.bytes + state->store.sent.bytes + SPARE_BYTES);
    if (replaces) {
        drop_ahead(state);
        state->ahead_replaces = true;
        script_store_write(&state->store, &state->ahead);
    } else {
        byte_buffer_append(&state->ahead, byte_buffer_front(change), change_size);
    }
    const size_t size = replaces ? byte_buffer_size(&state->ahead) : change_size;
    return (struct script_state_entry){
        .opcode = replaces ? COMMAND_OPCODE_REPLACE_SCRIPTS : COMMAND_OPCODE_ADD_SCRIPTS,
        .bytes = {.bytes = byte_buffer_front(&state->ahead) + byte_buffer_size(&state->ahead) - size,
                  .size = size}};
}
