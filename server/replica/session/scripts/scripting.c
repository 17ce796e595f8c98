/* scripting.c: clients' scripts, run on the leader before the log, in rounds (script_rounds.c), and over
 * several turns if need be (script_turns.c).
 *
 * The log gets what a script did: the writes that it called, as one transaction, with its reply. So nothing
 * but the leader has to run Lua, and whatever a script does, it is done once.
 *
 * A script that only read is answered at once, like a read, unless it saw a draft, which is not committed, or
 * its text is new to the cluster (sent_scripts.c).
 */
#include "scripting.h"
#include "scripting_internal.h"

#include "access.h"
#include "bus_message.h"
#include "monitors.h"
#include "replica_state.h"
#include "script_guess.h"

#include "command_codec.h"
#include "script_commands.h"
#include "transaction_walk.h"

#include <string.h>

_Static_assert(SCRIPT_OUTPUT_BYTES_MAX + COMMAND_REQUEST_BYTES_MAX + 1024 * 1024 < BUS_FRAME_BYTES_MAX,
               "an entry with as many bytes as entry-bytes may have, and one more script");

static void start(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    scripting->engine = script_engine_create();
    script_turns_init(replica);
    script_state_init(&scripting->state);
    script_texts_init(&scripting->unkept.texts);
}

static void destroy(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    task_deinit(&scripting->task);
    script_engine_destroy(scripting->engine);
    script_state_deinit(&scripting->state);
    script_texts_clear(&scripting->unkept.texts);
    users_ahead_forget(&scripting->users_ahead);
    byte_buffer_deinit(&scripting->writes.commands);
    byte_buffer_deinit(&scripting->transaction.commands);
}

const struct feature scripting_feature = {
    .node_bytes = sizeof(struct scripting),
    .client_bytes = sizeof(struct client_scripting),
    .start = start,
    .destroy = destroy,
    .end_turn = scripting_maybe_end_round,
    .deadline_ms = scripting_deadline_ms,
    .is_busy = scripting_can_go_on,
    .check = scripting_check,
};

/* The scripts as this node knows them now. While a script runs or the map is within an entry, they stay as
 * they were. */
static struct script_store *newest_scripts(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    const bool is_ahead = byte_buffer_size(&scripting->state.ahead) > 0 && replica_leads(replica);
    if (replica->map != NULL && !replica->is_within_entry && !is_ahead && !scripting->task.is_paused) {
        const struct map_row row = map_get_row(replica->map, MAP_ROW_SCRIPTS);
        script_state_follow(&scripting->state, &row);
    }
    return &scripting->state.store;
}

bool scripting_only_reads(struct replica *replica, const struct argument *arguments, uint32_t count)
{
    if (scripting_is_busy(replica)) {
        return false; /* the engine is in use; it is asked again */
    }
    const struct script_commands commands = {.engine = replica->sessions->scripting->engine,
                                             .store = newest_scripts(replica)};
    const struct script_request request = {.arguments = arguments, .count = count};
    return script_commands_only_reads(&commands, &request);
}

void scripting_fill_view(struct replica *replica, struct node_view *view)
{
    const struct script_store *store = newest_scripts(replica);
    view->scripts_count = store->texts.count + store->sent.count;
    view->functions_count = store->functions_count;
    view->libraries_count = store->libraries_count;
    view->scripts_bytes = store->texts.bytes + store->sent.bytes;
    view->functions_bytes = store->bytes - store->texts.bytes;
}

/* The arguments of a request. They stay valid until it is answered, wherever the slot moves. */
static void read_arguments(const struct slot *slot, uint8_t room[SLOT_ROOM_BYTES],
                           struct argument_list *arguments)
{
    const uint8_t *encoded = slot->encoded;
    const size_t size = command_codec_whole_size(encoded);
    uint16_t opcode;
    if (size <= SLOT_ROOM_BYTES) {
        memcpy(room, encoded, size);
        encoded = room;
    }
    const size_t read = command_codec_read(encoded, size, &opcode, arguments);
    assert(read == size && arguments->items != NULL);
    arguments->items[0] = command_name_argument(slot->command);
}

/* SCRIPT KILL and its like, while a job is paused. */
static void run_beside_job(struct replica *replica, struct replica_client *client, uint64_t number)
{
    struct scripting *scripting = replica->sessions->scripting;
    const struct slot *slot = client_slot(client, number);
    struct argument_list arguments = {0};
    struct byte_buffer answer = {0};
    struct reply reply = {.out = &answer, .protocol = client->info.protocol};
    uint8_t room[SLOT_ROOM_BYTES];
    read_arguments(slot, room, &arguments);
    const struct command_call call = {slot->command, arguments.items, arguments.count,
                                      client->info.selection.database};
    const char *refusal = access_refuses(client, &call, RIGHTS_AT_COMMAND);
    monitors_tell(replica, client, &call);
    if (refusal != NULL) {
        reply_error(&reply, refusal);
    } else {
        running_script_answer(scripting, &arguments.items[1], &reply);
    }
    if (client->kind == CLIENT_REMOTE || client_must_log(client, number)) { /* answered from the log */
        const struct argument told = {.bytes = byte_buffer_front(&answer), .size = byte_buffer_size(&answer)};
        const struct script_output nothing = {.count = 0};
        scripting->round.is_on = true;
        script_job_propose(replica, client, number, command_by_opcode(COMMAND_OPCODE_EFFECTS), told,
                           &nothing);
    } else {
        script_job_answer(replica, client, number, &answer);
    }
    argument_list_deinit(&arguments);
    byte_buffer_deinit(&answer);
}

void scripting_run(struct replica *replica, struct replica_client *client, uint64_t number)
{
    struct scripting *scripting = replica->sessions->scripting;
    const struct slot *slot = client_slot(client, number);
    assert(replica_leads(replica) && slot->state == SLOT_SCRIPT);
    if (scripting->task.is_paused) {
        run_beside_job(replica, client, number);
        return;
    }
    if (client->kind != CLIENT_REMOTE) {
        transaction_note_puts(replica->map, &client->transaction.watched, map_moment(replica->map));
    }
    struct script_job *job = &scripting->job;
    *job = (struct script_job){
        .number = number,
        .command = slot->command,
        .was_counted = slot->guess == GUESS_HAS_READ,
        .is_unconfirmed = script_guess_skips_read_index(client, slot),
        .shows_calls = client->scripting->is_monitored_elsewhere,
        .saw_draft = script_rounds_enter(replica),
        .reply = {.out = &job->answer, .protocol = client->info.protocol},
    };
    read_arguments(slot, job->room, &job->arguments);
    if (client->access->account != NULL) {
        job->account = client->access->account;
        user_account_hold(job->account);
    }
    script_calls_begin(replica, client);
    scripting->selection = client->info.selection;
    script_turns_begin(scripting);
}
