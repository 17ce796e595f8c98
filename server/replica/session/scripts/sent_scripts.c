/* sent_scripts.c: what EVAL has sent is known to every later leader.
 *
 * Libraries send a script's text once for each connection, and then only its SHA-1. A connection may outlive
 * the leader, and even its own node. So a new text goes into the log, in the entry that answers its EVAL.
 *
 * It is a command of its own there. So it stays if the script is stopped, and counts for none of the script's
 * limits. While the store cannot take the text, the leader holds it for the end of a later job.
 */
#include "scripting_internal.h"

#include "batch.h"
#include "disk_space.h"
#include "replica_state.h"

struct script_texts *sent_scripts_unkept(struct scripting *scripting)
{
    if (scripting->unkept.clears != scripting->state.store.clears) { /* SCRIPT FLUSH */
        scripting->unkept.clears = scripting->state.store.clears;
        script_texts_clear(&scripting->unkept.texts);
    }
    return &scripting->unkept.texts;
}

/* The whole store may go into the entry, too. */
static bool leaves_room(const struct scripting *scripting)
{
    _Static_assert(SCRIPT_STORE_BYTES_MAX + SCRIPT_STORE_SENT_BYTES_MAX < SCRIPT_OUTPUT_BYTES_MAX / 2,
                   "it fits");
    return script_output_size(scripting->job.is_exec ? &scripting->transaction : &scripting->writes) +
               byte_buffer_size(&scripting->job.answer) <=
           SCRIPT_OUTPUT_BYTES_MAX / 2;
}

/* The scripts of a library fit into the reserve of a full disk. Those that free room must stay known. */
static bool disk_has_room(const struct scripting *scripting, const struct script_texts *unkept)
{
    enum { RESERVE_BYTES = 512 * 1024 };
    const struct script_store *store = &scripting->state.store;
    return store->sent.bytes + unkept->bytes <= RESERVE_BYTES ||
           disk_space_refuses_growth(scripting->replica) == NULL;
}

bool sent_scripts_are_due(struct scripting *scripting)
{
    const struct script_texts *unkept = sent_scripts_unkept(scripting);
    const bool is_store_wrong =
        scripting->was_stopped && scripting->changes_scripts; /* until the next round */
    return unkept->count > 0 && !is_store_wrong && leaves_room(scripting) && disk_has_room(scripting, unkept);
}

void sent_scripts_propose(struct scripting *scripting)
{
    struct script_texts *unkept = &scripting->unkept.texts;
    struct byte_buffer change = {0};
    assert(unkept->count > 0 && batch_has_scripts(scripting->replica));
    script_store_write_sent(&scripting->state.store, unkept, &change);
    const struct script_state_entry entry = script_state_change(&scripting->state, &change);
    const struct command *command = command_by_opcode(entry.opcode);
    const struct argument arguments[] = {command_name_argument(command), entry.bytes};
    batch_add_script(scripting->replica, (struct requester){0}, (struct script_origin){0},
                     &(struct command_call){command, arguments, 2, 0}, scripting->round.clock_ms);
    script_texts_clear(unkept);
    byte_buffer_deinit(&change);
}
