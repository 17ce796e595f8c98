/* dispatch_script.c: see dispatch_script.h. */
#include "dispatch_script.h"

#include "admission.h"
#include "allocate.h"
#include "caches.h"
#include "client_description.h"
#include "dispatch_write.h"
#include "reads.h"
#include "redirect.h"
#include "replica_state.h"
#include "script_guess.h"
#include "scripting.h"
#include "shared_state.h"
#include "transaction_walk.h"
#include "writes_in_flight.h"

#include <stdlib.h>
#include <string.h>

/* A replica of Redis Cluster answers SCRIPT and ACL itself, and after READONLY all scripts that do not
 * write. */
static bool may_be_forwarded(const struct request *request)
{
    return request_may_be_forwarded(request) || request->client->info.readonly ||
           !redirect_has_key(&request->call);
}

/* The leader also gets a description of its client, and the keys that are watched. */
static enum wait_reason forward_script(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    struct byte_buffer none = {0};
    struct byte_buffer *watched =
        client_exec_has_watched(client, request->number) ? &client->transaction.watched : &none;
    struct request whole = *request;
    const char *refusal = shared_state_refuse_forwarding(replica, &request->call);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    if (byte_buffer_size(watched) > 0 && replica->is_within_entry) {
        replica->wakes_between_entries = true; /* what the leader has to look at begins there */
        return WAIT_TURN;
    }
    struct argument *arguments = allocate((request->call.count + (size_t)1) * sizeof *arguments);
    memcpy(arguments, request->call.arguments, request->call.count * sizeof *arguments);
    if (transaction_is(request->call.command)) {
        transaction_note_puts(replica->map, watched, map_moment(replica->map));
        arguments[1] =
            (struct argument){.bytes = byte_buffer_front(watched), .size = byte_buffer_size(watched)};
    }
    struct byte_buffer description = {0};
    client_description_write(&description, client, request->number);
    arguments[request->call.count] =
        (struct argument){.bytes = byte_buffer_front(&description), .size = byte_buffer_size(&description)};
    request_keep(request);
    whole.call.arguments = arguments;
    whole.call.count++;
    const enum wait_reason result = dispatch_forward(replica, &whole, false);
    byte_buffer_deinit(&description);
    free(arguments);
    client->forwards_scripts = client->proposed_count > 0;
    return result;
}

static enum wait_reason queue_script(struct replica *replica, const struct request *request)
{
    if (!script_guess_choose_path(request->client, request->number)) {
        return request_await_read_index(replica, request);
    }
    request_leave_queue(request, SLOT_SCRIPT);
    scripting_take_place(request->client, request->number);
    reads_add_unconfirmed(replica, request->client, request->number);
    return BEGUN;
}

enum wait_reason dispatch_script(struct replica *replica, const struct request *request)
{
    if (replica->raft == NULL) {
        return WAIT_LEADER;
    }
    if (!replica_leads(replica) && !may_be_forwarded(request)) {
        return request_redirect(replica, request);
    }
    if (!request_may(request, STEP_SCRIPT)) {
        return WAIT_ORDER;
    }
    if (writes_in_flight_hold_for_term(request->client)) {
        return WAIT_LEADER;
    }
    if (writes_in_flight_hold_script(request->client, request->number)) {
        return WAIT_OTHER_WRITE;
    }
    if (caches_hold_writes(replica) && request->client->kind != CLIENT_REMOTE &&
        (request->call.command->flags & COMMAND_ONLY_READS) == 0 && !command_shares(request->call.command)) {
        return WAIT_EVICTION;
    }
    if (!replica_leads(replica)) {
        return forward_script(replica, request);
    }
    if (request->client->kind == CLIENT_REMOTE) { /* whatever comes of it has to be in the log */
        return queue_script(replica, request);
    }
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *refusal = admission_refuses(replica, &request->call, buffer);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    return client_output_is_full(replica, request->client, true) ? WAIT_OUTPUT
                                                                 : queue_script(replica, request);
}
