/* commands_replication.c: ROLE, REPLICAOF, WAIT and WAITAOF: what clients of Redis say about replicas. */
#include "command_local.h"
#include "command_text.h"
#include "node_rows.h"
#include "node_view.h"
#include "number_parse.h"

static void reply_copy(struct reply *reply, const char *host, uint16_t port, uint64_t offset)
{
    reply_array(reply, 3);
    reply_bulk_text(reply, host);
    reply_unsigned_text(reply, port);
    reply_unsigned_text(reply, offset);
}

static void reply_master(struct reply *reply, const struct node_view *node)
{
    const uint32_t count =
        node->is_plain ? sentinel_view_copies_count(&node->sentinel) : node_view_count_listed(node) - 1;
    reply_array(reply, 3);
    reply_bulk_text(reply, "master");
    reply_integer(reply, (int64_t)node->commit_index);
    reply_array(reply, count);
    for (uint32_t i = 0; i < count && node->is_plain; i++) {
        const struct sentinel_view_node *copy = &node->sentinel.replicas[i];
        reply_copy(reply, copy->host, copy->port, copy->applied_index);
    }
    for (uint32_t i = 0; i < node->members_count && !node->is_plain; i++) {
        const struct node_view_member *member = &node->members[i];
        if (!member->is_self && node_view_is_listed(member)) {
            reply_copy(reply, member->host, member->port, member->match_index);
        }
    }
}

static void reply_replica(struct reply *reply, const struct node_view *node, const char *master_host,
                          uint16_t master_port, bool is_connected)
{
    reply_array(reply, 5);
    reply_bulk_text(reply, "slave");
    reply_bulk_text(reply, master_host);
    reply_integer(reply, master_port);
    reply_bulk_text(reply, is_connected ? "connected" : "connect");
    reply_integer(reply, (int64_t)node->applied_index);
}

/* Says what INFO replication says. */
void command_role(struct command_context *context)
{
    static const struct node_view_member nobody = {.host = ""};
    const struct node_view *node = context->local->node;
    const struct node_view_member *leader = &nobody;
    for (uint32_t i = 0; i < node->members_count; i++) {
        leader = node->members[i].is_leader ? &node->members[i] : leader;
    }
    if (node->is_sentinel) {
        reply_array(context->reply, 2);
        reply_bulk_text(context->reply, "sentinel");
        reply_array(context->reply, 1);
        reply_bulk_text(context->reply, node->sentinel.name);
        return;
    }
    if (node->is_replica) {
        reply_replica(context->reply, node, node->sentinel.followed.host, node->sentinel.followed.port,
                      !node->tells_role || node->sentinel.has_leader);
    } else if (node->is_plain || leader->is_self) {
        reply_master(context->reply, node);
    } else {
        reply_replica(context->reply, node, leader->host, leader->port, leader->connected);
    }
}

/* It changes nothing. So it says OK only where ROLE says "master" already. */
void command_replicaof(struct command_context *context)
{
    const struct node_view *node = context->local->node;
    if (!node->is_plain) {
        reply_error(context->reply, "ERR REPLICAOF not allowed in cluster mode.");
    } else if (!command_word_is(&context->arguments[1], "no") ||
               !command_word_is(&context->arguments[2], "one")) {
        reply_error(context->reply, "ERR kvd cannot be a replica. Use kvcli import to follow a Redis, or "
                                    "RAFT ADD for one more node.");
    } else if (node->is_replica) {
        reply_error(context->reply, "ERR The nodes elect their primary. Use RAFT TRANSFER to change it.");
    } else {
        reply_simple(context->reply, "OK");
    }
}

static const char *read_numbers_of_waitaof(const struct argument *arguments, struct command_copies *wanted)
{
    int64_t local;
    if (!number_parse_int64(arguments[1].bytes, arguments[1].size, &local)) {
        return ERROR_NOT_AN_INTEGER;
    }
    if (local < 0 || local > 1) {
        return "ERR value is out of range, value must between 0 and 1";
    }
    wanted->is_local = local == 1;
    return number_parse_int64(arguments[2].bytes, arguments[2].size, &wanted->others) && wanted->others >= 0
               ? NULL
               : "ERR value is out of range, must be positive";
}

const char *command_read_wait(const struct argument *arguments, uint32_t count, struct command_copies *wanted,
                              int64_t *timeout_ms)
{
    enum { COUNT_OF_WAITAOF = 4 };
    const struct argument *timeout = &arguments[count - 1];
    const char *error = NULL;
    *wanted = (struct command_copies){0};
    if (count == COUNT_OF_WAITAOF) {
        error = read_numbers_of_waitaof(arguments, wanted);
    } else if (!number_parse_int64(arguments[1].bytes, arguments[1].size, &wanted->others)) {
        error = ERROR_NOT_AN_INTEGER;
    }
    if (error != NULL) {
        return error;
    }
    if (!number_parse_int64(timeout->bytes, timeout->size, timeout_ms)) {
        return "ERR timeout is not an integer or out of range";
    }
    return *timeout_ms < 0 ? "ERR timeout is negative" : NULL;
}

/* The session has waited, if there was a reason to. */
void command_wait(struct command_context *context)
{
    struct command_copies wanted;
    int64_t timeout_ms;
    context->refusal = command_read_wait(context->arguments, context->arguments_count, &wanted, &timeout_ms);
    reply_integer(context->reply, context->local->copies.others);
}

void command_waitaof(struct command_context *context)
{
    reply_array(context->reply, 2);
    reply_integer(context->reply, context->local->copies.is_local ? 1 : 0);
    command_wait(context);
}
