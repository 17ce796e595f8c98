/* tracking_commands.c: see tracking_commands.h. The errors are those that clients know from Redis. */
#include "tracking_commands.h"

#include "broadcasts.h"
#include "command_local.h"
#include "command_rows.h"
#include "command_text.h"
#include "invalidations.h"
#include "monitors.h"
#include "number_parse.h"
#include "statistics.h"
#include "tracking.h"

/* ---- CLIENT TRACKING ---- */

struct tracking_request {
    struct tracking_options options;
    struct replica_client *target; /* of REDIRECT */
    struct prefix_list prefixes;
};

/* These functions return the error, or NULL. */
static const char *read_redirect(struct replica *replica, const struct argument *word,
                                 struct tracking_request *request)
{
    int64_t id;
    if (request->target != NULL) {
        return "ERR A client can only redirect to a single other client";
    }
    if (!number_parse_int64(word->bytes, word->size, &id)) {
        return ERROR_NOT_AN_INTEGER;
    }
    FOR_EACH_CLIENT (client, replica) {
        if (client_is_connected(client) && client->info.id == (uint64_t)id) {
            request->target = client;
            request->options.redirect_id = client->info.id;
            return NULL;
        }
    }
    return "ERR The client ID you want redirect to does not exist";
}

static const char *read_request(struct replica *replica, const struct command_context *context,
                                struct tracking_request *request)
{
    struct tracking_options *options = &request->options;
    const char *error = NULL;
    for (uint32_t i = 3; i < context->arguments_count && error == NULL; i++) {
        const struct argument *word = &context->arguments[i];
        const bool has_value = i + 1 < context->arguments_count;
        if (command_word_is(word, "bcast")) {
            options->is_bcast = true;
        } else if (command_word_is(word, "optin")) {
            options->is_optin = true;
        } else if (command_word_is(word, "optout")) {
            options->is_optout = true;
        } else if (command_word_is(word, "noloop")) {
            options->is_noloop = true;
        } else if (has_value && command_word_is(word, "redirect")) {
            error = read_redirect(replica, &context->arguments[++i], request);
        } else if (!has_value || !command_word_is(word, "prefix")) {
            error = ERROR_SYNTAX;
        } else if (request->prefixes.count == BROADCASTS_PREFIXES_MAX) {
            error = ERROR_TOO_MANY_PREFIXES;
        } else {
            request->prefixes.items[request->prefixes.count++] = context->arguments[++i];
        }
    }
    options->is_on = command_word_is(&context->arguments[2], "on");
    return error != NULL || options->is_on || command_word_is(&context->arguments[2], "off") ? error
                                                                                             : ERROR_SYNTAX;
}

#define TURN_OFF_FIRST                                                                                       \
    " before disabling tracking for this client, and then re-enabling it with a different mode."

static const char *check_modes(const struct tracking_options *now, const struct tracking_request *request)
{
    const struct tracking_options *next = &request->options;
    if (request->prefixes.count > 0 && !next->is_bcast) {
        return "ERR PREFIX option requires BCAST mode to be enabled";
    }
    if (now->is_on && now->is_bcast != next->is_bcast) {
        return "ERR You can't switch BCAST mode on/off" TURN_OFF_FIRST;
    }
    if (next->is_bcast && (next->is_optin || next->is_optout)) {
        return "ERR OPTIN and OPTOUT are not compatible with BCAST";
    }
    if (next->is_optin && next->is_optout) {
        return "ERR You can't specify both OPTIN mode and OPTOUT mode";
    }
    const bool switches = (now->is_optin && next->is_optout) || (now->is_optout && next->is_optin);
    return switches ? "ERR You can't switch OPTIN/OPTOUT mode" TURN_OFF_FIRST : NULL;
}

static void run_tracking(struct replica_client *client, struct command_context *context)
{
    struct tracking_request request = {0};
    const char *error = read_request(client->replica, context, &request);
    if (error == NULL && request.options.is_on) {
        error = check_modes(&client->info.tracking, &request);
    }
    if (error != NULL) {
        reply_error(context->reply, error);
    } else if (!request.options.is_on || !client->open) { /* its EXEC may outlive it */
        tracking_turn_off(client);
        client->running.caching = 0;
        reply_simple(context->reply, "OK");
    } else if (!request.options.is_bcast || broadcasts_join(client, &request.prefixes, context->reply)) {
        tracking_turn_on(client, request.options);
        if (request.target != NULL) {
            invalidations_open(request.target);
        }
        reply_simple(context->reply, "OK");
    }
}

/* ---- CLIENT CACHING ---- */

static bool is_within_exec(const struct command_context *context)
{
    return context->session.run_inside != NULL;
}

/* The CACHING_ bit that it asks for; 0: it is another request. */
static uint8_t read_caching(const struct command_call *call)
{
    if (call->command->opcode != OPCODE_client || call->count != 3 ||
        !command_word_is(&call->arguments[1], "caching")) {
        return 0;
    }
    return command_word_is(&call->arguments[2], "yes")  ? CACHING_YES
           : command_word_is(&call->arguments[2], "no") ? CACHING_NO
                                                        : 0;
}

static const char *check_caching(const struct tracking_options *options, uint8_t caching)
{
    if (!options->is_on) {
        return "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or "
               "OPTOUT mode enabled";
    }
    if (caching == CACHING_YES && !options->is_optin) {
        return "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.";
    }
    if (caching == CACHING_NO && !options->is_optout) {
        return "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.";
    }
    return caching == 0 ? ERROR_SYNTAX : NULL;
}

static void run_caching(struct replica_client *client, struct command_context *context)
{
    const struct command_call call = command_call_of(context);
    const uint8_t caching = read_caching(&call);
    const char *error = check_caching(&client->info.tracking, caching);
    if (error != NULL) {
        reply_error(context->reply, error);
        return;
    }
    if (is_within_exec(context)) {
        client->running.caching |= caching;
    }
    reply_simple(context->reply, "OK");
}

/* As in Redis, the mark lasts through a transaction and through other CLIENT commands. Whether it fits the
 * mode is not known yet. So a NO ends where the mode may change: to track too much is safe. */
void tracking_commands_note_arrival(struct replica_client *client, const struct command_call *call,
                                    bool is_accepted)
{
    if (call->command == NULL || call->command->opcode != OPCODE_client) {
        client->caching = client->transaction.is_open ? client->caching : 0;
    } else if (call->count > 2 && command_word_is(&call->arguments[1], "tracking")) {
        client->caching &= is_accepted && command_word_is(&call->arguments[2], "off") ? 0 : CACHING_YES;
    } else if (is_accepted) {
        client->caching |= read_caching(call);
    }
}

bool tracking_commands_is_bad_caching(const struct replica_client *client, const struct command_call *call)
{
    return call->command->opcode == OPCODE_client && call->count == 3 &&
           command_word_is(&call->arguments[1], "caching") &&
           check_caching(&client->info.tracking, read_caching(call)) != NULL;
}

bool tracking_commands_answer_ahead(struct replica_client *client, uint64_t number,
                                    const struct command_call *call)
{
    struct replica *replica = client->replica;
    if (check_caching(&client->info.tracking, read_caching(call)) != NULL) {
        return false;
    }
    struct reply reply = {client_reply_target(client, number), client->info.protocol};
    struct command_context context = command_call_context(COMMAND_AS_LOCAL, call, &reply, NULL, 0);
    context.counts.capitals = client_begin_run(client, number);
    context.session.handle = client;
    context.local = &(struct command_local){.run_tracking = tracking_commands_run};
    statistics_run(replica, &context, &client->info);
    monitors_tell(replica, client, call);
    client_finish_slot(replica, client, number);
    return true;
}

/* ---- CLIENT TRACKINGINFO ---- */

static void reply_flags(struct reply *reply, const struct tracking_options *options, uint8_t caching)
{
    const char *const flags[] = {
        options->is_on ? "on" : "off",
        options->is_bcast ? "bcast" : NULL,
        options->is_optin ? "optin" : NULL,
        options->is_optin && (caching & CACHING_YES) != 0 ? "caching-yes" : NULL,
        options->is_optout ? "optout" : NULL,
        options->is_optout && (caching & CACHING_NO) != 0 ? "caching-no" : NULL,
        options->is_noloop ? "noloop" : NULL,
        options->has_broken_redirect ? "broken_redirect" : NULL,
    };
    size_t count = 0;
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        count += flags[i] != NULL;
    }
    reply_set(reply, count);
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        if (flags[i] != NULL) {
            reply_bulk_text(reply, flags[i]);
        }
    }
}

static void run_info(const struct replica_client *client, struct command_context *context)
{
    struct reply *reply = context->reply;
    struct prefix_list prefixes;
    broadcasts_list(client, &prefixes);
    reply_map(reply, 3);
    reply_bulk_text(reply, "flags");
    reply_flags(reply, &client->info.tracking,
                is_within_exec(context) ? client->running.caching
                                        : client_slot(client, client->first_slot)->caching);
    reply_field_integer(reply, "redirect", client_info_redirect(&client->info));
    reply_bulk_text(reply, "prefixes");
    reply_array(reply, prefixes.count);
    for (uint32_t i = 0; i < prefixes.count; i++) {
        reply_bulk(reply, prefixes.items[i].bytes, prefixes.items[i].size);
    }
}

void tracking_commands_run(struct command_context *context)
{
    struct replica_client *client = context->session.handle;
    if (context->command->opcode == OPCODE_reset) {
        tracking_turn_off(client);
    } else if (command_word_is(&context->arguments[1], "caching")) {
        run_caching(client, context);
    } else if (command_word_is(&context->arguments[1], "tracking")) {
        run_tracking(client, context);
    } else {
        run_info(client, context);
    }
}
