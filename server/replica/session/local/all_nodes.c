/* all_nodes.c: see all_nodes.h. A message is a struct head, and then the encoded command, or the text of
 * its reply. */
#include "all_nodes.h"

#include "access.h"
#include "command_local.h"
#include "command_text.h"
#include "gateway_frames.h"
#include "minimum.h"
#include "node_rows.h"
#include "peers.h"
#include "replica_state.h"
#include "request_memory.h"
#include "transaction_walk.h"

#include <stdlib.h>
#include <string.h>

enum {
    ANSWER_MS_MAX = 1000,
    SILENT_MS_MAX = 2500, /* members send each other something every second */
    TEXT_BYTES_MAX = 64 << 20,
};

struct head {
    uint64_t process_id, number; /* of the question */
    uint64_t count;              /* its reply, if that is a number */
    uint64_t applied_index;      /* of the node that asks */
    uint8_t is_answer;
} __attribute__((packed));

struct client_all_nodes {
    struct replica_client *client; /* NULL: it has asked nothing */
    uint64_t slot, number, due_ms;
    uint32_t awaited_count;
    uint64_t count;
    struct byte_buffer text;
    LIST_ENTRY(client_all_nodes) of_asking;
};

struct all_nodes {
    uint64_t last_number;
    LIST_HEAD(, client_all_nodes) asking;
};

static void send_to(struct replica *replica, uint64_t node_id, struct head head, struct argument rest)
{
    const uint32_t size = (uint32_t)(sizeof head + rest.size);
    const struct bus_message message = {.type = BUS_MESSAGE_CLIENTS, .bytes = raft_payload_create(size)};
    memcpy(message.bytes->bytes, &head, sizeof head);
    if (rest.size > 0) {
        memcpy(message.bytes->bytes + sizeof head, rest.bytes, rest.size);
    }
    message.bytes->size = size;
    if (!replica->stopping) {
        replica->io.send(replica->io.context, node_id, &message);
    }
    raft_payload_unref(message.bytes);
}

static bool is_about_clients(const struct command_call *call)
{
    return call->command->opcode == OPCODE_client && call->count > 1 &&
           (command_word_is(&call->arguments[1], "list") || command_word_is(&call->arguments[1], "kill") ||
            command_word_is(&call->arguments[1], "unblock"));
}

static bool is_about_slow_log(const struct command_call *call)
{
    return call->command->opcode == OPCODE_slowlog;
}

/* ---- the node that asks ---- */

static void forget(struct replica *replica, struct replica_client *client)
{
    struct client_all_nodes *question = client->all_nodes;
    (void)replica;
    if (question->client != NULL) {
        LIST_REMOVE(question, of_asking);
        byte_buffer_deinit(&question->text);
        *question = (struct client_all_nodes){0};
    }
}

static bool may_answer(const struct replica *replica, const struct peer *peer)
{
    return !peer->is_self && peer->dialled && peer->hello_known &&
           replica->now_ms - peer->heard_ms <= SILENT_MS_MAX;
}

static void ask(struct replica_client *client, const struct command_call *call)
{
    struct replica *replica = client->replica;
    struct all_nodes *all = replica->sessions->all_nodes;
    struct client_all_nodes *question = client->all_nodes;
    struct byte_buffer encoded = {0};
    forget(replica, client);
    *question = (struct client_all_nodes){
        .client = client,
        .slot = client->first_slot,
        .number = ++all->last_number,
        .due_ms = replica->now_ms + min_u64(ANSWER_MS_MAX, replica->options.command_timeout_ms / 2)};
    LIST_INSERT_HEAD(&all->asking, question, of_asking);
    command_call_append(&encoded, call);
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        if (may_answer(replica, &replica->peers->list[i])) {
            question->awaited_count++;
            send_to(replica, replica->peers->list[i].member.node_id,
                    (struct head){.process_id = replica->process_id,
                                  .number = question->number,
                                  .applied_index =
                                      replica->map == NULL ? 0 : map_get_meta(replica->map)->applied_index},
                    argument_of_buffer(&encoded));
        }
    }
    byte_buffer_deinit(&encoded);
}

static bool has_asked(const struct replica_client *client)
{
    return client->all_nodes->client != NULL && client->all_nodes->slot == client->first_slot;
}

bool all_nodes_hold(struct replica_client *client, const struct command_call *call)
{
    const struct client_info *info = &client->info;
    const bool sees_one_server = info->is_plain && !info->is_administrator && !info->is_sentinel;
    if (!(is_about_clients(call) && sees_one_server) &&
        !(is_about_slow_log(call) && client_is_lane(client))) {
        return false;
    }
    if (!has_asked(client)) {
        ask(client, call);
    }
    return client->all_nodes->awaited_count > 0;
}

bool all_nodes_are_needed_by_exec(const struct command_call *call)
{
    bool are_needed = false;

    FOR_EACH_COMMAND (walk, call) {
        are_needed = are_needed || is_about_slow_log(&walk.call);
    }
    return are_needed;
}

bool all_nodes_hold_exec(struct replica_client *client)
{
    const struct command *command = command_by_opcode(OPCODE_slowlog);
    const struct argument arguments[] = {command_name_argument(command), argument_of_text("get"),
                                         argument_of_text("-1")};

    return all_nodes_hold(client, &(struct command_call){command, arguments, 3, 0});
}

void all_nodes_note_run_inside(struct replica_client *client, const struct command_call *call)
{
    if (is_about_slow_log(call) && has_asked(client) && call->count == 2 &&
        command_word_is(&call->arguments[1], "reset")) {
        ask(client, call);
        forget(client->replica, client);
    }
}

struct node_view_others all_nodes_answers(const struct replica_client *client)
{
    const struct client_all_nodes *question = client->all_nodes;
    struct node_view_others others = {.part =
                                          client_is_lane(client) ? OTHERS_ARE_ASKED : OTHERS_ARE_LEFT_OUT};

    if (has_asked(client)) {
        others.lines = argument_of_buffer(&question->text);
        others.count = question->count;
    }
    return others;
}

static void take_answer(struct replica *replica, struct head head, struct argument text)
{
    struct client_all_nodes *question = LIST_FIRST(&replica->sessions->all_nodes->asking);
    while (question != NULL && question->number != head.number) {
        question = LIST_NEXT(question, of_asking);
    }
    if (question != NULL && head.process_id == replica->process_id && question->awaited_count > 0) {
        byte_buffer_append(&question->text, text.bytes, text.size);
        question->count += head.count;
        question->awaited_count--;
        replica_wake(replica);
    }
}

static void tick(struct replica *replica)
{
    for (struct client_all_nodes *question = LIST_FIRST(&replica->sessions->all_nodes->asking), *next;
         question != NULL; question = next) {
        next = LIST_NEXT(question, of_asking);
        if (!has_asked(question->client)) {
            forget(replica, question->client);
        } else if (question->awaited_count > 0 && replica->now_ms >= question->due_ms) {
            question->awaited_count = 0;
            replica_wake(replica);
        }
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    uint64_t due_ms = UINT64_MAX;
    for (const struct client_all_nodes *question = LIST_FIRST(&replica->sessions->all_nodes->asking);
         question != NULL; question = LIST_NEXT(question, of_asking)) {
        due_ms = question->awaited_count > 0 ? min_u64(due_ms, question->due_ms) : due_ms;
    }
    return due_ms;
}

/* ---- the other members ---- */

/* The asking node finds the same errors. */
static void answer(struct replica *replica, uint64_t node_id, struct head head,
                   const struct command_call *call)
{
    struct byte_buffer out = {0};
    struct node_view *view = &replica->sessions->view;
    struct argument text = {0};
    replica_fill_view(replica, 0, view);
    view->others.part = OTHERS_ASK;
    struct command_context context =
        command_call_context(COMMAND_AS_LOCAL, call, &(struct reply){&out, 2}, NULL, 0);
    context.local = &(struct command_local){.client = &(struct client_info){0}, .node = view};
    command_run(&context);
    byte_buffer_append(&out, "", 1);
    const char *reply = (const char *)byte_buffer_front(&out);
    char *end = NULL;
    const uint64_t number = strtoull(reply + 1, &end, 10);
    if (reply[0] == '$' && number <= TEXT_BYTES_MAX) {
        text = (struct argument){(const uint8_t *)end + 2, number};
    }
    head.count = reply[0] == ':' ? number : reply[0] == '+';
    head.is_answer = true;
    send_to(replica, node_id, head, text);
    byte_buffer_deinit(&out);
}

void all_nodes_on_message(struct replica *replica, uint64_t node_id, const struct raft_payload *message)
{
    struct argument rest = {message->bytes, message->size};
    struct argument_list arguments = {0};
    struct command_call call;
    struct head head;
    if (!frame_take_fixed(&rest, &head, sizeof head)) {
        return;
    }
    if (head.is_answer != 0) {
        take_answer(replica, head, rest);
    } else if (head.applied_index < replica->sessions->access->changed_index) {
        head.is_answer = true; /* it may have let its client in by old users */
        send_to(replica, node_id, head, (struct argument){0});
    } else if (command_call_read(rest.bytes, rest.size, &arguments, &call) > 0 &&
               (is_about_clients(&call) || is_about_slow_log(&call))) {
        answer(replica, node_id, head, &call);
    }
    argument_list_deinit(&arguments);
}

const struct feature all_nodes_feature = {.node_bytes = sizeof(struct all_nodes),
                                          .client_bytes = sizeof(struct client_all_nodes),
                                          .close = forget,
                                          .tick = tick,
                                          .deadline_ms = deadline_ms};
