/* commands_sentinel.c: SENTINEL, the questions that clients of Redis Sentinel ask. Who is named in the
 * answers is decided in server/replica/session/sentinel/sentinel.c.
 *
 * Tables have the fields of Redis, in its order, and all values are texts: some clients read them by
 * position.
 */
#include "command_local.h"
#include "command_text.h"
#include "node_rows.h"
#include "node_view.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { COMMON_FIELDS = 11 };

static void reply_number_field(struct reply *reply, const char *name, uint64_t value)
{
    reply_bulk_text(reply, name);
    reply_unsigned_text(reply, value);
}

/* Begins a table, which has `more` fields behind these. */
static void reply_common(struct reply *reply, const struct sentinel_view *view,
                         const struct sentinel_view_node *node, const char *name, const char *role,
                         size_t more)
{
    char flags[sizeof "s_down,sentinel,disconnected"];
    (void)snprintf(flags, sizeof flags, node->is_down ? "s_down,%s,disconnected" : "%s", role);
    reply_map(reply, COMMON_FIELDS + more);
    reply_field_text(reply, "name", name);
    reply_field_text(reply, "ip", node->host);
    reply_number_field(reply, "port", node->port);
    reply_field_text(reply, "runid", node->hex_id);
    reply_field_text(reply, "flags", flags);
    reply_field_text(reply, "link-pending-commands", "0");
    reply_field_text(reply, "link-refcount", "1");
    reply_field_text(reply, "last-ping-sent", "0");
    reply_number_field(reply, "last-ok-ping-reply", node->silent_ms);
    reply_number_field(reply, "last-ping-reply", node->silent_ms);
    reply_number_field(reply, "down-after-milliseconds", view->down_after_ms);
}

static void reply_master(struct reply *reply, const struct sentinel_view *view)
{
    reply_common(reply, view, &view->master, view->name, "master", 9);
    reply_number_field(reply, "info-refresh", view->master.silent_ms);
    reply_field_text(reply, "role-reported", "master");
    reply_number_field(reply, "role-reported-time", view->master.silent_ms);
    reply_number_field(reply, "config-epoch", view->term);
    reply_number_field(reply, "num-slaves", view->replicas_count);
    reply_number_field(reply, "num-other-sentinels", view->sentinels_count);
    reply_number_field(reply, "quorum", view->quorum);
    reply_number_field(reply, "failover-timeout", view->election_timeout_ms);
    reply_field_text(reply, "parallel-syncs", "1");
}

static void reply_replica(struct reply *reply, const struct sentinel_view *view,
                          const struct sentinel_view_node *node)
{
    char name[NODE_HOST_BYTES_MAX + sizeof "[]:65535"];
    (void)snprintf(name, sizeof name, strchr(node->host, ':') != NULL ? "[%s]:%u" : "%s:%u", node->host,
                   (unsigned)node->port);
    reply_common(reply, view, node, name, "slave", 10);
    reply_number_field(reply, "info-refresh", node->silent_ms);
    reply_field_text(reply, "role-reported", "slave");
    reply_number_field(reply, "role-reported-time", node->silent_ms);
    reply_field_text(reply, "master-link-down-time", "0");
    reply_field_text(reply, "master-link-status", "ok");
    reply_field_text(reply, "master-host", view->master.host);
    reply_number_field(reply, "master-port", view->master.port);
    reply_field_text(reply, "slave-priority", "100");
    reply_number_field(reply, "slave-repl-offset", node->applied_index);
    reply_field_text(reply, "replica-announced", "1");
}

static void reply_sentinel(struct reply *reply, const struct sentinel_view *view,
                           const struct sentinel_view_node *node)
{
    reply_common(reply, view, node, node->hex_id, "sentinel", 3);
    reply_number_field(reply, "last-hello-message", node->silent_ms);
    reply_field_text(reply, "voted-leader", "?");
    reply_field_text(reply, "voted-leader-epoch", "0");
}

/* NULL: the error was sent. */
static const struct sentinel_view *find_view(struct command_context *context)
{
    if (context->local->node->sentinel.name == NULL) {
        reply_error(context->reply,
                    "ERR SENTINEL is answered at the ports of plain-listen and sentinel-listen");
        return NULL;
    }
    return &context->local->node->sentinel;
}

static bool is_named(const struct command_context *context, const struct sentinel_view *view)
{
    const struct argument *name = &context->arguments[2];
    return name->size == strlen(view->name) && memcmp(name->bytes, view->name, name->size) == 0;
}

/* The same, for those that name the master. */
static const struct sentinel_view *find_named_view(struct command_context *context)
{
    const struct sentinel_view *view = find_view(context);
    if (view != NULL && !is_named(context, view)) {
        reply_error(context->reply, "ERR No such master with that name");
        return NULL;
    }
    return view;
}

static void sentinel_address(struct command_context *context)
{
    const struct sentinel_view *view = find_view(context);
    if (view != NULL && is_named(context, view)) {
        reply_array(context->reply, 2);
        reply_bulk_text(context->reply, view->master.host);
        reply_unsigned_text(context->reply, view->master.port);
    } else if (view != NULL) {
        reply_null_array(context->reply);
    }
}

static void sentinel_master(struct command_context *context)
{
    const struct sentinel_view *view = find_named_view(context);
    if (view != NULL) {
        reply_master(context->reply, view);
    }
}

static void sentinel_masters(struct command_context *context)
{
    const struct sentinel_view *view = find_view(context);
    if (view != NULL) {
        reply_array(context->reply, 1);
        reply_master(context->reply, view);
    }
}

static void sentinel_replicas(struct command_context *context)
{
    const struct sentinel_view *view = find_named_view(context);
    if (view != NULL) {
        reply_array(context->reply, view->replicas_count);
        for (uint32_t i = 0; i < view->replicas_count; i++) {
            reply_replica(context->reply, view, &view->replicas[i]);
        }
    }
}

static void sentinel_sentinels(struct command_context *context)
{
    const struct sentinel_view *view = find_named_view(context);
    if (view != NULL) {
        reply_array(context->reply, view->sentinels_count);
        for (uint32_t i = 0; i < view->sentinels_count; i++) {
            reply_sentinel(context->reply, view, &view->sentinels[i]);
        }
    }
}

static void sentinel_myid(struct command_context *context)
{
    const struct sentinel_view *view = find_view(context);
    if (view != NULL) {
        reply_bulk_text(context->reply, view->own_hex_id);
    }
}

static void sentinel_ckquorum(struct command_context *context)
{
    const struct sentinel_view *view = find_named_view(context);
    char text[128];
    if (view != NULL && view->voters_up >= view->quorum) {
        (void)snprintf(text, sizeof text,
                       "OK %" PRIu32 " usable Sentinels. Quorum and failover authorization can be reached",
                       view->voters_up);
        reply_simple(context->reply, text);
    } else if (view != NULL) {
        reply_error_format(context->reply,
                           "NOQUORUM %" PRIu32 " usable Sentinels. Not enough available Sentinels to reach "
                           "the majority and authorize a failover",
                           view->voters_up);
    }
}

void command_write_sentinel(struct byte_buffer *text, const struct node_view *node)
{
    const struct sentinel_view *view = &node->sentinel;
    command_text_append(text, "sentinel_masters:1\r\nsentinel_tilt:0\r\nsentinel_tilt_since_seconds:-1\r\n"
                              "sentinel_running_scripts:0\r\nsentinel_scripts_queue_length:0\r\n"
                              "sentinel_simulate_failure_flags:0\r\n");
    command_text_append(
        text, "master0:name=%s,status=%s,address=%s:%u,slaves=%" PRIu32 ",sentinels=%" PRIu32 "\r\n",
        view->name, view->has_leader ? "ok" : "sdown", view->master.host, (unsigned)view->master.port,
        view->replicas_count, view->sentinels_count + 1);
}

enum { FLAGS = COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION };

const struct command_subcommand COMMAND_SENTINEL_SUBCOMMANDS[] = {
    {"ckquorum", 3, FLAGS, sentinel_ckquorum, "Tells whether this node reaches a majority of the voters.",
     "name", NULL, NULL},
    {"get-master-addr-by-name", 3, FLAGS, sentinel_address,
     "Returns the address that a Sentinel client should use as the master.", "name", NULL, NULL},
    {"get-primary-addr-by-name", 3, FLAGS, sentinel_address,
     "Another name for SENTINEL GET-MASTER-ADDR-BY-NAME.", "name", NULL, NULL},
    {"help", 2, FLAGS, command_help, "Prints this help.", "", NULL, NULL},
    {"master", 3, FLAGS, sentinel_master,
     "Describes the node that a Sentinel client should use as the master.", "name", NULL, NULL},
    {"masters", 2, FLAGS, sentinel_masters,
     "Returns the reply of SENTINEL MASTER as a list with one element.", "", NULL, NULL},
    {"myid", 2, FLAGS, sentinel_myid, "Returns this node's id.", "", NULL, NULL},
    {"primaries", 2, FLAGS, sentinel_masters, "Another name for SENTINEL MASTERS.", "", NULL, NULL},
    {"primary", 3, FLAGS, sentinel_master, "Another name for SENTINEL MASTER.", "name", NULL, NULL},
    {"replicas", 3, FLAGS, sentinel_replicas, "Lists the ports that a Sentinel client can use as replicas.",
     "name", NULL, "O(N) where N is the number of nodes"},
    {"sentinels", 3, FLAGS, sentinel_sentinels, "Lists the other nodes that answer Sentinel commands.",
     "name", NULL, "O(N) where N is the number of nodes"},
    {"slaves", 3, FLAGS, sentinel_replicas, "Another name for SENTINEL REPLICAS.", "name", NULL,
     "O(N) where N is the number of nodes"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
