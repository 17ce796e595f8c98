/* commands_connection.c: PING, ECHO, HELLO, AUTH, QUIT, RESET, MONITOR, READONLY, READWRITE, ASKING:
 * they touch nothing but what is known of the connection. */
#include "command_local.h"
#include "command_text.h"
#include "commands_pubsub.h"
#include "modules.h"
#include "node_rows.h"
#include "node_view.h"
#include "number_parse.h"

#include <stdio.h>
#include <string.h>

#define ERROR_NO_PASSWORD                                                                                    \
    "ERR AUTH <password> called without any password configured for the default user. "                      \
    "Are you sure your configuration is correct?"
#define ERROR_HELLO_NEEDS_LOGIN                                                                              \
    "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH "   \
    "<user> <pass> option can be used to authenticate the client and select the RESP protocol version at "   \
    "the same time"

const char *command_check_ping(const struct command *command, const struct argument *arguments,
                               uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)arguments;
    if (count <= 2) {
        return NULL;
    }
    snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR wrong number of arguments for '%s' command",
             command->name);
    return buffer;
}

void command_ping(struct command_context *context)
{
    const bool listens = context->local != NULL && client_info_is_subscriber(context->local->client);
    if (listens && context->local->client->protocol == 2 &&
        context->arguments_count <= 2) { /* as a message */
        const struct argument text =
            context->arguments_count == 2 ? context->arguments[1] : (struct argument){(const uint8_t *)"", 0};
        reply_array(context->reply, 2);
        reply_bulk_text(context->reply, "pong");
        reply_bulk(context->reply, text.bytes, text.size);
    } else if (context->arguments_count == 1) {
        reply_simple(context->reply, "PONG");
    } else if (context->arguments_count == 2) {
        reply_bulk(context->reply, context->arguments[1].bytes, context->arguments[1].size);
    } else {
        reply_error(context->reply, "ERR wrong number of arguments for 'ping' command");
    }
}

void command_echo(struct command_context *context)
{
    reply_bulk(context->reply, context->arguments[1].bytes, context->arguments[1].size);
}

/* ---- AUTH, HELLO ---- */

/* False: this is not the end of it, or the error was sent. */
static bool log_in(struct command_context *context, const struct argument *user,
                   const struct argument *password)
{
    switch (context->local->log_in(context, user, password)) {
    case COMMAND_LOGIN_DONE:
        return true;
    case COMMAND_LOGIN_WRONG:
        reply_error(context->reply, "WRONGPASS invalid username-password pair or user is disabled.");
        break;
    case COMMAND_LOGIN_NEEDLESS:
        reply_error(context->reply, ERROR_NO_PASSWORD);
        break;
    case COMMAND_LOGIN_LATER:
        break;
    }
    return false;
}

void command_auth(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    const uint32_t count = context->arguments_count;
    if (count > 3) {
        reply_error(context->reply, ERROR_SYNTAX);
    } else if (log_in(context, count == 3 ? &arguments[1] : NULL, &arguments[count - 1])) {
        reply_simple(context->reply, "OK");
    }
}

static void reply_hello(struct command_context *context)
{
    struct reply *reply = context->reply;
    bool leads = context->local->client->is_plain ||
                 (context->local->node->leader_id != 0 &&
                  context->local->node->leader_id == context->local->node->node_id);
    const bool is_sentinel = context->local->client->is_sentinel; /* which has no role */
    reply_map(reply, is_sentinel ? 6 : 7);
    reply_field_text(reply, "server", "redis");
    reply_field_text(reply, "version", COMMAND_REDIS_VERSION);
    reply_field_integer(reply, "proto", reply->protocol);
    reply_field_integer(reply, "id", (int64_t)context->local->client->id);
    reply_field_text(reply, "mode",
                     is_sentinel                        ? "sentinel"
                     : context->local->client->is_plain ? "standalone"
                                                        : "cluster");
    if (!is_sentinel) {
        reply_field_text(reply, "role", leads && !context->local->node->is_replica ? "master" : "replica");
    }
    reply_bulk_text(reply, "modules");
    if (is_sentinel) {
        reply_array(reply, 0);
    } else {
        modules_reply(context->map, reply);
    }
}

void command_hello(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    uint32_t count = context->arguments_count;
    int64_t version = 0;
    if (count >= 2) {
        if (!number_parse_int64(arguments[1].bytes, arguments[1].size, &version)) {
            reply_error(context->reply, "ERR Protocol version is not an integer or out of range");
            return;
        }
        if (version < 2 || version > 3) {
            reply_error(context->reply, "NOPROTO unsupported protocol version");
            return;
        }
    }
    const struct argument *name = NULL, *user = NULL;
    for (uint32_t i = 2; i < count; i++) {
        const struct argument *word = &arguments[i];
        if (command_word_is(word, "auth") && i + 2 < count) {
            user = &arguments[i + 1];
            i += 2;
            continue;
        }
        if (!command_word_is(word, "setname") || i + 1 >= count) {
            int size = word->size > 128 ? 128 : (int)word->size;
            reply_error_format(context->reply, "ERR Syntax error in HELLO option '%.*s'", size,
                               (const char *)word->bytes);
            return;
        }
        name = &arguments[++i];
        if (!command_check_client_name(context, name)) {
            return;
        }
    }
    if (user != NULL && !log_in(context, user, user + 1)) {
        return;
    }
    if (context->local->client->is_stranger &&
        !(context->local->client->is_sentinel && context->local->node->sentinel.is_open)) {
        reply_error(context->reply, ERROR_HELLO_NEEDS_LOGIN);
        return;
    }
    if (name != NULL) {
        command_set_client_name(context, name);
    }
    if (version != 0) {
        context->local->client->protocol = (int)version;
        context->reply->protocol = (int)version;
    }
    reply_hello(context);
}

/* ---- the rest ---- */

void command_quit(struct command_context *context)
{
    reply_simple(context->reply, "OK");
    context->local->close_client = true;
}

void command_reset(struct command_context *context)
{
    if (context->session.watched != NULL) {
        byte_buffer_deinit(context->session.watched);
    }
    if (context->local->pubsub != NULL) {
        context->local->pubsub->reset(context);
    }
    if (context->local->run_tracking != NULL) {
        context->local->run_tracking(context);
    }
    struct client_info *client = context->local->client;
    client->name[0] = '\0';
    client->protocol = 2;
    client->readonly = false;
    client->asking = client->no_evict = client->no_touch = false;
    client->is_monitor = false;
    *context->session.selection = (struct selection){0};
    context->reply->protocol = 2;
    (void)context->local->log_in(context, NULL, NULL);
    reply_simple(context->reply, "RESET");
}

/* The session does it. Once more gets no answer, as in Redis. */
void command_monitor(struct command_context *context)
{
    if (!context->local->client->is_monitor) {
        context->local->client->is_monitor = true;
        reply_simple(context->reply, "OK");
    }
}

void command_readonly(struct command_context *context)
{
    context->local->client->readonly = true;
    reply_simple(context->reply, "OK");
}

void command_readwrite(struct command_context *context)
{
    context->local->client->readonly = false;
    reply_simple(context->reply, "OK");
}

void command_asking(struct command_context *context)
{
    context->local->client->asking = true;
    reply_simple(context->reply, "OK");
}
