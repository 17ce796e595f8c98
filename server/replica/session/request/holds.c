/* holds.c: see holds.h. */
#include "holds.h"

#include "access.h"
#include "blocking.h"
#include "first_values.h"
#include "late_messages.h"
#include "late_writes.h"
#include "old_rules.h"
#include "pause.h"
#include "provisional_logins.h"
#include "redirect.h"
#include "repair_waits.h"
#include "replica_state.h"
#include "role_ports.h"
#include "standby.h"
#include "subscribers.h"
#include "writes_in_flight.h"

/* The clients of a gateway that still wait end with its connection. */
static enum wait_reason drop(struct replica *replica, const struct request *request)
{
    struct replica_client *client = request->client;
    if (!request_may(request, STEP_ALONE) || (client_is_lane(client) && !late_writes_has_given_up(client))) {
        return WAIT_ORDER;
    }
    if (late_writes_are_dropped(client)) {
        client_answer_error(replica, client, request->number, REPLICA_CLUSTERDOWN_ERROR);
    } else {
        role_ports_drop_request(client);
    }
    return BEGUN;
}

/* A blocking command waits for the cluster as long as it would for an item. */
static enum wait_reason wait_with_own_timeout(const struct request *request, enum wait_reason reason)
{
    if (request_may(request, STEP_ALONE) && request_plan_blocks_on_keys(request->slot->plan) &&
        access_allows(request->client, &request->call)) {
        request_keep(request);
        return blocking_start_time(request->client, &request->call) ? reason : BEGUN;
    }
    return reason;
}

static bool awaits_first_values(const struct replica *replica, const struct command_call *call)
{
    return first_values_are_due(replica) && !command_is_local(call->command, call->arguments, call->count);
}

static bool node_holds(struct replica *replica, const struct request *request, enum wait_reason *reason)
{
    struct replica_client *client = request->client;

    if (late_writes_forbid(client, request->call.command) || role_ports_must_drop(client, request->slot)) {
        *reason = drop(replica, request);
    } else if (late_writes_hold(client, request->call.command)) {
        *reason = late_writes_is_out_of_touch(replica) ? WAIT_LEADER : WAIT_INPUT;
    } else if (repair_waits_hold(client, &request->call)) {
        const bool stays = request_may_be_forwarded(request) || !redirect_has_key(&request->call);
        *reason = stays ? wait_with_own_timeout(request, WAIT_REPAIR) : request_redirect(replica, request);
    } else if (old_rules_hold(client, &request->call) || awaits_first_values(replica, &request->call)) {
        *reason = WAIT_VERSION;
    } else if (replica->is_suspended || standby_is_awaited(replica)) {
        *reason = WAIT_NODES;
    } else {
        return false;
    }
    return true;
}

/* A gateway takes PING and SELECT for accepted if a write behind them has run (lanes_note_refusal()). */
static bool would_mislead_gateway(const struct request *request)
{
    struct replica_client *client = request->client;

    return client_must_log(client, request->number) && request->slot->plan.route == ROUTE_LOCAL &&
           !request_plan_only_publishes(request->slot->plan) &&
           request->slot->judged != client->access->version && !access_allows(client, &request->call);
}

static enum wait_reason refuse_and_close(const struct request *request)
{
    struct replica_client *client = request->client;

    if (!request_may(request, STEP_ALONE) || !request_may(request, STEP_READ)) {
        return WAIT_ORDER;
    }
    client_drop_behind(client->replica, client, request->number);
    client->closing = true;
    (void)access_judge(client, request->number, &request->call);
    return BEGUN;
}

static bool rights_hold(const struct request *request, enum wait_reason *reason)
{
    struct replica_client *client = request->client;
    const enum users_wait wait = client->access->provisional == NULL
                                     ? USERS_ARE_KNOWN
                                     : provisional_logins_hold(client, &request->call);

    if (wait != USERS_ARE_KNOWN) {
        *reason = wait_with_own_timeout(request, request_await_users(wait));
    } else if (client->access->is_limited && old_rights_hold(client, request->number, &request->call)) {
        *reason = WAIT_USERS;
    } else if (client->access->is_limited && would_mislead_gateway(request)) {
        *reason = refuse_and_close(request);
    } else if (client->access->is_limited && !access_judge(client, request->number, &request->call)) {
        *reason = BEGUN;
    } else {
        return false;
    }
    return true;
}

bool holds_apply(struct replica *replica, const struct request *request, enum wait_reason *reason)
{
    if (node_holds(replica, request, reason) || rights_hold(request, reason)) {
        return true;
    }
    *reason = WAIT_PAUSE;
    return pause_holds(replica, request->client, &request->call);
}

bool holds_apply_to_messages(struct replica *replica, const struct request *request, bool needs_log,
                             enum wait_reason *reason)
{
    struct replica_client *client = request->client;
    const bool uses_channels = client->subscribers->uses_channels;

    if (uses_channels && (writes_in_flight_hold_unsubscribe(client, request->number) ||
                          subscribers_hold(replica, client, request->call.command, needs_log))) {
        subscribers_note_waiting(client, request->number, &request->call);
        *reason = subscribers_lack_leader(client) ? WAIT_LEADER : WAIT_MESSAGES;
    } else if ((uses_channels || request->slot->plan.route == ROUTE_SCRIPT) &&
               subscribers_are_ahead(client, request->number, &request->call)) {
        *reason = WAIT_SUBSCRIBER;
    } else if (uses_channels && late_messages_hold(replica, request->call.command, needs_log)) {
        *reason = WAIT_OLD_MESSAGES;
    } else {
        return false;
    }
    return true;
}
