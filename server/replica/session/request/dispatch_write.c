/* dispatch_write.c: see dispatch_write.h. */
#include "dispatch_write.h"

#include "admission.h"
#include "batch.h"
#include "caches.h"
#include "disk_space.h"
#include "forwarding.h"
#include "old_rules.h"
#include "patience.h"
#include "put_back.h"
#include "replica_state.h"
#include "uploads.h"
#include "versions.h"

enum wait_reason dispatch_refuse(struct replica *replica, const struct request *request, const char *refusal)
{
    if (versions_are_awaited(replica, &request->call) &&
        !patience_with_leader_is_over(replica, request->client)) {
        return WAIT_VERSION;
    }
    client_answer_error(replica, request->client, request->number,
                        admission_word_refusal(refusal, request->slot->replies_alone));
    return BEGUN;
}

static bool is_never_refused(const struct request *request)
{
    return (request->client->kind == CLIENT_INTERNAL &&
            request->call.command->opcode != COMMAND_OPCODE_PIECE) ||
           (request->client->lane.puts_back && put_back_is_push(&request->call));
}

enum wait_reason dispatch_forward(struct replica *replica, const struct request *request, bool is_read)
{
    struct replica_client *client = request->client;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (!replica_has_fresh_leader(replica) || !old_rules_allow_forwarding(replica)) {
        return WAIT_LEADER;
    }
    if (!forwarding_has_room(replica)) {
        return forwarding_is_stuck(replica) ? WAIT_LEADER : WAIT_ROOM;
    }
    const char *refusal =
        is_never_refused(request) ? NULL : admission_refuses(replica, &request->call, buffer);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    patience_begin(replica, request->slot);
    forwarding_add(replica, (struct requester){client, request->number}, &request->call, is_read);
    client_note_proposed(replica, client, request->number);
    return BEGUN;
}

static inline enum wait_reason propose(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    if (caches_hold_writes(replica) && client->kind != CLIENT_INTERNAL && admission_grows(&request->call)) {
        return WAIT_EVICTION;
    }
    if (!replica_leads(replica)) {
        return dispatch_forward(replica, request, false);
    }
    if (!batch_has_room(replica)) {
        return WAIT_ROOM;
    }
    if (disk_space_may_hand_over(replica) && admission_grows(&request->call)) {
        return WAIT_NODES;
    }
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *refusal =
        is_never_refused(request) ? NULL : admission_refuses(replica, &request->call, buffer);
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    patience_begin(replica, request->slot);
    batch_add_write(replica, (struct requester){client, request->number}, &request->call);
    client_note_proposed(replica, client, request->number);
    return BEGUN;
}

static bool is_uploaded(const struct request *request)
{
    return request->slot->bytes > sizeof(struct slot) + uploads_threshold_bytes(request->client) &&
           request->client->kind == CLIENT_LOCAL && request->call.command->opcode != COMMAND_OPCODE_POP &&
           request->call.command->opcode != COMMAND_OPCODE_CLUSTER_CONFIG;
}

static enum wait_reason begin_upload(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    struct slot *slot = request->slot;
    struct request last = *request;
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (!request_may(request, STEP_ALONE)) {
        return WAIT_ORDER;
    }
    if (!replica_leads(replica) && !replica_has_fresh_leader(replica)) {
        return WAIT_LEADER;
    }
    const char *refusal = admission_refuses(replica, &request->call, buffer);
    if (refusal == NULL && slot->detour != DETOUR_UPLOAD && admission_grows(&request->call)) {
        refusal = disk_space_refuses_upload(replica, command_call_size(&request->call));
    }
    if (refusal != NULL) {
        return dispatch_refuse(replica, request, refusal);
    }
    request_keep(request);
    const enum upload_step step = uploads_continue(client, &request->call, &last.call);
    slot->detour = DETOUR_UPLOAD;
    pipeline_order_note(client, request->number, MARK_BARRIER); /* it begins again if its pieces are gone */
    return step == UPLOAD_GOES_ON ? WAIT_UPLOAD
           : step == UPLOAD_FAILS ? dispatch_refuse(replica, request, ERROR_UPLOAD)
                                  : propose(replica, &last);
}

enum wait_reason dispatch_write(struct replica *replica, const struct request *request)
{
    return is_uploaded(request) ? begin_upload(replica, request) : propose(replica, request);
}
