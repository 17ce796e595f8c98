/* gateway_command.c: see gateway_command.h. */
#include "gateway_command.h"

#include "backup_file.h"
#include "command_local.h"
#include "command_text.h"
#include "links.h"
#include "map.h"
#include "number_parse.h"
#include "old_rules.h"
#include "replica_state.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

/* Only a node that could answer a read answers this. */
static void run_nodes(const struct replica_client *client, struct command_context *context)
{
    struct byte_buffer text = {0};
    if (!context->local->is_up_to_date) {
        relay_note_gateway(client->replica, &client->replica->channels->relay);
        command_end_as(context, COMMAND_NEEDS_READ_INDEX);
        return;
    }
    links_describe_nodes(client, &text);
    command_text_append(&text, " " GATEWAY_ORIGIN " %016" PRIx64,
                        backup_origin_of(map_get_meta(client->replica->map)));
    byte_buffer_append(&text, "", 1);
    reply_simple(context->reply, (const char *)byte_buffer_front(&text));
    byte_buffer_deinit(&text);
}

static const char *read_record(const struct replica *replica, const struct argument *arguments,
                               struct gateway_record *record)
{
    const struct argument *secret = &arguments[3], *name = &arguments[5];
    uint64_t generation;
    if (!command_word_is(&arguments[2], GATEWAY_PROTOCOL)) {
        return "ERR this node does not know the protocol of the gateway: upgrade the nodes first";
    }
    if (secret->size != GATEWAY_SECRET_BYTES ||
        !number_parse_uint64(arguments[4].bytes, arguments[4].size, &generation) || generation == 0 ||
        generation > UINT32_MAX || !gateway_name_is_valid(*name)) {
        return ERROR_SYNTAX;
    }
    *record = (struct gateway_record){.generation = (uint32_t)generation,
                                      .node_id = replica->options.node_id,
                                      .process_id = replica->process_id};
    memcpy(record->name, name->bytes, name->size);
    /* With the cluster's id, so that no secret opens the replies in a restored backup. */
    (void)crypto_generichash(record->secret_hash, sizeof record->secret_hash, secret->bytes, secret->size,
                             (const uint8_t *)replica->identity.cluster_id,
                             sizeof replica->identity.cluster_id);
    return NULL;
}

/* Nothing but frames may come or go from then on. */
static bool can_become_link(const struct replica_client *client)
{
    return client->connection != NULL && !client->closing && client->mail == NULL &&
           !client->info.is_monitor && client->first_slot + 1 == client->end_slot;
}

static void run_attach(struct replica_client *client, struct command_context *context)
{
    struct gateway_record record;
    const char *error = !can_become_link(client) ? "ERR a gateway needs a new connection to a node"
                        : old_rules_are_in_force(client->replica)
                            ? OLD_RULES_ERROR
                            : read_record(client->replica, context->arguments, &record);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    reply_simple(context->reply, "OK");
    links_open(client, &record);
}

void gateway_command_run(struct command_context *context)
{
    struct replica_client *client = context->session.handle;
    if (!links_are_taken(client->replica)) {
        reply_error(context->reply, "CLUSTERDOWN this node is stopping");
    } else if (client->replica->raft == NULL) {
        reply_error(context->reply, "CLUSTERDOWN the cluster has not formed yet");
    } else if (command_word_is(&context->arguments[1], "nodes")) {
        run_nodes(client, context);
    } else {
        run_attach(client, context);
    }
}
