/* dispatch_write.c: see dispatch_write.h. */
#include "dispatch_write.h"

#include "admission.h"
#include "batch.h"
#include "caches.h"
#include "client.h"
#include "disk_space.h"
#include "forwarding.h"
#include "old_rules.h"
#include "patience.h"
#include "put_back.h"
#include "replica_state.h"
#include "uploads.h"
#include "versions.h"

void dispatch_keep(struct slot *slot, const struct request *request)
{
    if (slot->encoded != NULL) {
        return;
    }
    command_call_write(client_keep_encoded(slot, command_call_size(&request->call)), &request->call);
}

enum begin_result dispatch_refuse(struct replica *replica, const struct request *request, const char *refusal)
{
    if (versions_are_awaited(replica, &request->call) &&
        !patience_with_leader_is_over(replica, request->client)) {
        return WAIT_LEADER;
    }
    client_answer_error(
        replica, request->client, request->number,
        admission_word_refusal(refusal, client_slot(request->client, request->number)->replies_alone));
    return BEGUN;
}

static bool is_never_refused(const struct request *request)
{
    return (request->client->kind == CLIENT_INTERNAL &&
            request->call.command->opcode != COMMAND_OPCODE_PIECE) ||
           (request->client->lane.puts_back && put_back_is_push(&request->call));
}

enum begin_result dispatch_forward(struct replica *replica, const struct request *request, bool is_read)
{
    struct replica_client *client = request->client;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (!replica_has_fresh_leader(replica) || !old_rules_allow_forwarding(replica)) {
        return WAIT_LEADER;
    }
    if (!forwarding_has_room(replica)) {
        return WAIT_ROOM;
    }
    const char *refusal =
        is_never_refused(request) ? NULL : admission_refuses(replica, &request->call, buffer);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    patience_begin(replica, client_slot(client, request->number));
    forwarding_add(replica, (struct requester){client, request->number}, &request->call, is_read);
    client_note_proposed(replica, client, request->number);
    return BEGUN;
}

static inline enum begin_result propose(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    if (replica->caches->holds_writes && client->kind != CLIENT_INTERNAL && admission_grows(&request->call)) {
        return WAIT_ROOM;
    }
    if (!replica_leads(replica)) {
        return dispatch_forward(replica, request, false);
    }
    if (!batch_has_room(replica)) {
        return WAIT_ROOM;
    }
    if (disk_space_may_hand_over(replica) && admission_grows(&request->call)) {
        return WAIT_ORDER;
    }
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *refusal =
        is_never_refused(request) ? NULL : admission_refuses(replica, &request->call, buffer);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    patience_begin(replica, client_slot(client, request->number));
    batch_add_write(replica, (struct requester){client, request->number}, &request->call);
    client_note_proposed(replica, client, request->number);
    return BEGUN;
}

static bool is_uploaded(const struct request *request)
{
    return client_slot(request->client, request->number)->bytes >
               sizeof(struct slot) + uploads_threshold_bytes(request->client) &&
           request->client->kind == CLIENT_LOCAL && request->call.command->opcode != COMMAND_OPCODE_POP &&
           request->call.command->opcode != COMMAND_OPCODE_CLUSTER_CONFIG;
}

static enum begin_result begin_upload(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    struct slot *slot = client_slot(client, request->number);
    struct request last = *request;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (request->number != client->first_slot) {
        return WAIT_ORDER;
    }
    if (!replica_leads(replica) && !replica_has_fresh_leader(replica)) {
        return WAIT_LEADER;
    }
    const char *refusal = admission_refuses(replica, &request->call, buffer);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    dispatch_keep(slot, request);
    const enum upload_step step = uploads_continue(client, &request->call, &last.call);
    slot->is_uploaded = true;
    return step == UPLOAD_GOES_ON ? WAIT_ORDER
           : step == UPLOAD_FAILS ? dispatch_refuse(replica, request, ERROR_UPLOAD)
                                  : propose(replica, &last);
}

enum begin_result dispatch_write(struct replica *replica, const struct request *request)
{
    return is_uploaded(request) ? begin_upload(replica, request) : propose(replica, request);
}
