/* gateway_nodes.c: chooses the node, and attaches to it.
 *
 * While its node is lost, silent or without a leader, the gateway asks all nodes at once. Only one that
 * can serve answers. The old connection is kept meanwhile, so a slow moment of the cluster moves nobody.
 */
#include "allocate.h"
#include "gateway_internal.h"
#include "minimum.h"
#include "number_parse.h"
#include "typed_text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    PING_MS = 100,
    LEADER_WAIT_MS = 30,             /* after a follower has answered */
    RECOVERY_WAIT_MS = PING_MS + 20, /* ... if the old node still talks, and may have found the leader too */
    FIRST_WAIT_MS = 1000,            /* at the start, for a far site that may have taken over */
    OBJECTION_MS = 2000,             /* for the answers that may end it; then the log tells of it */
    CANDIDATE_MS_MAX = 5000,
    RETRY_MS = 50,
    REFUSED_RETRY_MS = 1000,
    LOG_AGAIN_MS = 10 * 1000,
    ATTACH_DOUBLINGS_MAX = 4,
};

static const char REPLACED[] = REPLACED_CLUSTERS_PROBLEM
    ". Put the new cluster into nodes. If that was only a rehearsal, delete the state-file and "
    "the file " GATEWAY_TAKEOVERS_FILE " in the working directory, and restart the gateway";

static void send_words(struct gateway_node *node, const struct argument *words, size_t count)
{
    reply_bulks(&(struct reply){&node->output, 2}, words, count);
    node->gateway->io.node_ready(node->gateway->io.context, node->connection);
    node->heard_ms = node->gateway->now_ms;
}

static void ask(struct gateway_node *node)
{
    node->stage = NODE_IS_ASKED;
    send_words(node, (const struct argument[]){argument_of_text("gateway"), argument_of_text("nodes")}, 2);
}

static void log_in(struct gateway_node *node)
{
    const struct gateway_options *options = &node->gateway->options;
    const struct argument words[] = {argument_of_text("auth"),
                                     argument_of_text(options->user[0] == '\0' ? "default" : options->user),
                                     argument_of_text(options->password)};
    node->stage = NODE_LOGS_IN;
    node->has_sent_login = true;
    send_words(node, words, sizeof words / sizeof *words);
}

const struct gateway_address *gateway_known_address(const struct gateway *gateway, uint32_t number)
{
    return number < gateway->candidates_count ? &gateway->candidates[number].address : NULL;
}

void gateway_node_doubt(struct gateway_node *node)
{
    node->is_doubted = node->gateway->id != 0;
}

static void open_candidate(struct gateway *gateway, uint32_t place)
{
    const struct gateway_options *options = &gateway->options;
    struct candidate *candidate = &gateway->candidates[place];
    struct gateway_node *node = candidate->node = allocate(sizeof *node);
    *node = (struct gateway_node){.gateway = gateway, .address = candidate->address, .place = place};
    candidate->next_ms = gateway->now_ms + RETRY_MS;
    node->connection = gateway->io.connect(gateway->io.context, node, &node->address);
    if (options->password[0] == '\0' && (options->user[0] == '\0' || options->has_certificate)) {
        ask(node);
    } else {
        log_in(node);
    }
}

static void close_node(struct gateway_node *node)
{
    struct gateway *gateway = node->gateway;
    *(node == gateway->node ? &gateway->node : &gateway->candidates[node->place].node) = NULL;
    if (node->stage == NODE_IS_ATTACHED) {
        gateway->numbers.is_ready = false;
        failover_begin(gateway);
    }
    gateway->io.disconnect(gateway->io.context, node->connection);
    byte_buffer_deinit(&node->input);
    byte_buffer_deinit(&node->output);
    free(node);
}

void gateway_node_broken(struct gateway_node *node, const char *reason)
{
    struct gateway *gateway = node->gateway;
    struct candidate *candidate = &gateway->candidates[node->place];
    if (node->stage == NODE_IS_ATTACHED) {
        if (gateway->life != GATEWAY_HAS_LEFT) {
            gateway->io.log(gateway->io.context, true, "node-lost", &node->address, reason);
        }
    } else if (gateway->numbers.is_ready) {
        probe_note_failure(node, reason);
    } else {
        clusters_note_failure(node, reason);
        if (candidate->logged_ms == 0 || gateway->now_ms - candidate->logged_ms >= LOG_AGAIN_MS) {
            candidate->logged_ms = gateway->now_ms;
            gateway->io.log(gateway->io.context, true, "node-unavailable", &node->address, reason);
        }
    }
    close_node(node);
}

static void close_candidates(struct gateway *gateway)
{
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        if (gateway->candidates[i].node != NULL) {
            close_node(gateway->candidates[i].node);
        }
        assert(gateway->candidates[i].node == NULL);
    }
}

static void forget_tries(struct gateway *gateway)
{
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        gateway->candidates[i].found = FOUND_NOT_YET;
    }
}

void nodes_close_all(struct gateway *gateway)
{
    close_candidates(gateway);
    if (gateway->node != NULL) {
        close_node(gateway->node);
    }
}

/* ---- what nodes answer ---- */

static const char *take_error(struct gateway_node *node, const char *error)
{
    node->has_no_leader = strncmp(error, "CLUSTERDOWN", strlen("CLUSTERDOWN")) == 0;
    if (!node->has_no_leader && node->stage == NODE_IS_ASKED && !node->has_sent_login &&
        node->gateway->options.user[0] != '\0') {
        log_in(node); /* its certificate was not enough, but its user may need no password */
        return NULL;
    }
    node->refuses_login = !node->has_no_leader;
    if (!node->has_no_leader) {
        node->gateway->candidates[node->place].next_ms = node->gateway->now_ms + REFUSED_RETRY_MS;
    }
    if (strncmp(error, "WRONGPASS", strlen("WRONGPASS")) == 0 &&
        typed_text_has_outer_blank(node->gateway->options.password)) {
        return "WRONGPASS invalid username-password pair or user is disabled. " TYPED_TEXT_BLANK_IN_PASSWORD;
    }
    return strstr(error, "unknown command") != NULL
               ? "this server does not know GATEWAY: it is no kvd, or it has to be upgraded"
           : strncmp(error, "NOAUTH", strlen("NOAUTH")) == 0
               ? "the node asks for a login: set user and password-file"
               : error;
}

static void learn_replaced(struct gateway *gateway, const char *line)
{
    if (replaced_clusters_learn(&gateway->options.replaced, line, GATEWAY_REPLACES) &&
        gateway->io.keep_replaced != NULL) {
        gateway->io.keep_replaced(gateway->io.context, &gateway->options.replaced);
    }
}

static bool is_replaced(const struct gateway_node *node)
{
    return replaced_clusters_have(&node->gateway->options.replaced, node->cluster_id);
}

/* A standby that is not among the given addresses is far away, so it is used only after a takeover. */
static bool is_far(const struct gateway *gateway, uint32_t place)
{
    return place >= gateway->options.nodes_count && gateway->candidates[place].is_standby;
}

static const char *refuse(struct gateway_node *node, const char *reason)
{
    node->gateway->candidates[node->place].next_ms = node->gateway->now_ms + REFUSED_RETRY_MS;
    return reason;
}

/* While all is well, what another cluster says does not count. What a stranger says never does. */
static const char *take_cluster(struct gateway_node *node, const char *line)
{
    struct gateway *gateway = node->gateway;
    const bool is_own = strcmp(node->cluster_id, gateway->cluster_id) == 0;
    if (is_replaced(node)) {
        return refuse(node, REPLACED);
    }
    if (!is_own && node->is_doubted) {
        return refuse(node, "it belongs to another cluster");
    }
    node->is_of_probe = gateway->numbers.is_ready;
    clusters_note_answer(node, line);
    if (is_own && is_far(gateway, node->place)) {
        members_add_named(gateway, line); /* all others that were known may be gone, or it may vote now */
        return refuse(node, "it is a standby, and has not taken over");
    }
    if (!node->is_of_probe && node->found != FOUND_STRANGER) {
        learn_replaced(gateway, line);
    }
    node->stage = NODE_CAN_SERVE;
    return NULL;
}

const char *nodes_take_line(struct gateway_node *node, char *line)
{
    char role[sizeof "follower"];
    if (line[0] == '-') {
        return take_error(node, line + 1);
    }
    if (node->stage == NODE_LOGS_IN && line[0] == '+') {
        ask(node);
    } else if (node->stage == NODE_ATTACHES && line[0] == '+') {
        node->stage = NODE_SENDS_KEPT;
    } else if (node->stage != NODE_IS_ASKED || sscanf(line, "+%32s %8s", node->cluster_id, role) != 2) {
        return "this is no client port of kvd";
    } else {
        node->leads = strcmp(role, "leader") == 0;
        return take_cluster(node, line);
    }
    return NULL;
}

void nodes_note_attached(struct gateway *gateway, uint32_t id)
{
    struct gateway_node *node = gateway->node;
    const bool is_known =
        gateway->id == 0 || (id == gateway->id && strcmp(node->cluster_id, gateway->cluster_id) == 0);
    assert(node->stage == NODE_SENDS_KEPT);
    node->stage = NODE_IS_ATTACHED;
    node->is_in_contact = true;
    gateway->io.log(gateway->io.context, !is_known, "attached", &node->address,
                    is_known ? NULL : "the cluster did not know this gateway any more");
    clusters_note_attached(gateway);
    outage_end(gateway, is_known);
    failover_end(gateway, is_known);
    probe_note_attached(gateway);
    gateway->linked_ms = gateway->now_ms;
    gateway->numbers.failovers_total += gateway->id != 0;
    gateway->id = id;
    gateway->tries_count = 0;
    gateway->ping_ms = gateway->now_ms;
}

/* ---- once in a turn ---- */

static bool is_silent(const struct gateway_node *node)
{
    return node->gateway->now_ms - node->heard_ms >= node->gateway->options.node_timeout_ms;
}

void nodes_give_up(struct gateway *gateway)
{
    gateway_node_broken(gateway->node,
                        is_silent(gateway->node) ? "it does not answer" : "it has no working leader");
    assert(gateway->node == NULL);
}

static void attach(struct gateway *gateway, struct gateway_node *node)
{
    char generation[NUMBER_TEXT_BYTES_MAX];
    const struct argument words[] = {
        argument_of_text("gateway"),
        argument_of_text("attach"),
        argument_of_text(GATEWAY_PROTOCOL),
        {gateway->options.secret, GATEWAY_SECRET_BYTES},
        {(const uint8_t *)generation, number_write_uint64(generation, ++gateway->generation)},
        argument_of_text(gateway->options.name)};
    if (gateway->node != NULL) {
        nodes_give_up(gateway);
    }
    assert(node->stage == NODE_CAN_SERVE && gateway->candidates[node->place].node == node);
    gateway->candidates[node->place].node = NULL;
    close_candidates(gateway);
    gateway->node = node;
    gateway->tries_count++;
    node->stage = NODE_ATTACHES;
    send_words(node, words, sizeof words / sizeof *words);
}

static void search(struct gateway *gateway)
{
    uint64_t wait_ms = gateway->node != NULL && !is_silent(gateway->node) ? RECOVERY_WAIT_MS : 0;
    struct gateway_node *best = NULL;
    for (uint32_t i = 0; i < gateway->candidates_count; i++) {
        struct gateway_node *node = gateway->candidates[i].node;
        if (node == NULL) {
            if (gateway->now_ms >= gateway->candidates[i].next_ms) {
                open_candidate(gateway, i);
            }
        } else if (gateway->now_ms - node->heard_ms >= CANDIDATE_MS_MAX) {
            gateway_node_broken(node, "it does not answer");
        } else if (is_replaced(node)) {
            gateway_node_broken(node, REPLACED);
        } else if (node->is_of_probe && node->found != FOUND_OWN) {
            close_node(node); /* it is asked again, so that its answer counts */
        } else if (node->stage == NODE_CAN_SERVE) {
            const char *objection = clusters_find_objection(node);
            if (objection == NULL) {
                best = best == NULL || node->leads ? node : best;
            } else if (gateway->now_ms - node->heard_ms >= OBJECTION_MS) {
                gateway_node_broken(node, objection);
            }
        } else if (gateway->generation == 0 && gateway->candidates[i].logged_ms == 0) {
            wait_ms = FIRST_WAIT_MS;
        }
    }
    if (best != NULL && gateway->now_ms - best->heard_ms >= wait_ms + (best->leads ? 0 : LEADER_WAIT_MS)) {
        attach(gateway, best);
    }
}

static void follow_probe(struct gateway *gateway)
{
    const enum probe_step step = probe_tick(gateway);
    if (step != PROBE_GOES_ON) {
        close_candidates(gateway);
    }
    for (uint32_t i = 0; i < gateway->candidates_count && step == PROBE_BEGINS; i++) {
        if (!is_far(gateway, i)) {
            open_candidate(gateway, i);
        }
    }
}

static void send_ping(struct gateway *gateway)
{
    struct byte_buffer ping = {0};
    gateway->ping_ms = gateway->now_ms + PING_MS;
    byte_buffer_append(&ping, &(uint8_t){gateway->numbers.is_locked_out ? gateway->lockout : 0}, 1);
    meter_write_ping(gateway, &ping);
    frame_write(&gateway->frames, FRAME_PING, 0, byte_buffer_front(&ping), byte_buffer_size(&ping));
    byte_buffer_deinit(&ping);
}

static void watch_attached(struct gateway *gateway)
{
    const bool was_ready = gateway->numbers.is_ready;
    gateway->numbers.is_ready = gateway->node->is_in_contact && !is_silent(gateway->node);
    if (gateway->numbers.is_ready && !was_ready) {
        forget_tries(gateway);
    }
    if (gateway->now_ms >= gateway->ping_ms) {
        send_ping(gateway);
    }
    if (gateway->numbers.is_ready) {
        gateway->ready_ms = gateway->node->heard_ms;
        follow_probe(gateway);
    } else if (gateway->now_ms - gateway->ready_ms >= outage_leave_ms(gateway)) {
        nodes_give_up(gateway);
    } else if (was_ready) {
        close_candidates(gateway); /* what they have answered to a probe is old */
        caches_flush_all(gateway);
        FOR_EACH_LANE (lane, gateway) {
            lane_mark_due(lane); /* its MULTI may wait for this node */
        }
    }
}

void nodes_tick(struct gateway *gateway)
{
    if (!gateway->numbers.is_ready && gateway->node != NULL && is_replaced(gateway->node)) {
        gateway_node_broken(gateway->node, REPLACED);
        assert(gateway->node == NULL);
    } else if (gateway_is_attached(gateway)) {
        watch_attached(gateway);
    } else if (gateway->node != NULL) { /* on a slow cluster each try has more time */
        if (gateway->now_ms - gateway->node->heard_ms <
            gateway->options.node_timeout_ms << min_u64(gateway->tries_count, ATTACH_DOUBLINGS_MAX)) {
            return;
        }
        nodes_give_up(gateway);
    }
    if (!gateway->numbers.is_ready && gateway->life != GATEWAY_HAS_LEFT) {
        search(gateway);
    }
}
