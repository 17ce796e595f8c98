/* gateway_state.c: what a connection needs at the next node: its login, what the node has told of it, its
 * subscriptions, and an open transaction.
 */
#include "command_text.h"
#include "commands_databases.h"
#include "gateway_internal.h"
#include "node_rows.h"
#include "storage_bytes.h"
#include "storage_hash.h"
#include "transaction_rows.h"
#include "transaction_walk.h"

#include <string.h>

static void keep_login(struct gateway_lane *lane, const struct argument *words, uint32_t count)
{
    struct reply request = {&lane->login, 2};
    byte_buffer_deinit(&lane->login);
    lane->has_logged_in = true;
    lane->login_hash = storage_get_u64(lane->gateway->options.secret);
    for (uint32_t i = 0; i < count; i++) {
        lane->login_hash = storage_hash_key(lane->login_hash, words[i].bytes, words[i].size);
    }
    if (byte_buffer_size(&lane->token) > 0) {
        return;
    }
    reply_array(&request, 1 + (size_t)count);
    reply_bulk_text(&request, "auth");
    for (uint32_t i = 0; i < count; i++) {
        reply_bulk(&request, words[i].bytes, words[i].size);
    }
}

static void follow_call(struct gateway_lane *lane, const struct command_call *call)
{
    const uint16_t opcode = call->command->opcode;
    if (opcode == OPCODE_auth) {
        keep_login(lane, call->arguments + 1, call->count - 1);
    } else if (opcode == OPCODE_reset) {
        lane->has_logged_in = false;
        lane->login_hash = 0;
        byte_buffer_deinit(&lane->login);
        subscription_set_clear(&lane->subscriptions);
    } else if ((call->command->flags & COMMAND_SUBSCRIBES) != 0) {
        subscription_set_follow(&lane->subscriptions, call, storage_get_u64(lane->gateway->options.secret));
    }
    for (uint32_t i = 2; opcode == OPCODE_hello && i + 2 < call->count; i += 2) {
        if (command_word_is(&call->arguments[i], "auth")) {
            keep_login(lane, &call->arguments[++i], 2);
        }
    }
}

void lane_state_follow(struct gateway_lane *lane, struct argument request, unsigned traits, bool has_failed)
{
    static const char ABORTS[] = "*1\r\n$0\r\n\r\n"; /* an unknown command */
    if ((traits & REQUEST_PREPARES) == 0) {
        if (lane->state.is_tracking) {
            caches_note_answered(lane, argument_of_buffer(&lane->prepared), request);
        }
        byte_buffer_consume(&lane->prepared, byte_buffer_size(&lane->prepared));
        lane->prepared_count = 0;
    } else if (!has_failed || (traits & (REQUEST_IS_QUEUED | REQUEST_IS_IGNORED)) == REQUEST_IS_QUEUED) {
        request = has_failed ? argument_of_text(ABORTS) : request;
        byte_buffer_append(&lane->prepared, request.bytes, request.size);
        lane->prepared_count++;
    }
    if ((traits & REQUEST_CHANGES_STATE) != 0 && !has_failed) {
        const struct command_call call = request_traits_parse(&lane->gateway->parser, &request);
        follow_call(lane, &call);
        foreseen_note_change(lane, &call);
    }
}

bool lane_state_take_note(struct gateway_lane *lane, struct argument note)
{
    const uint32_t kept_bytes = note.bytes[0] == NOTE_MORE_STATE ? lane->state.watched_bytes : 0;
    struct argument content = reply_scanner_content(note);
    struct lane_state state;
    if (!frame_take_fixed(&content, &state, sizeof state) || state.watched_bytes > content.size ||
        state.watched_bytes > TRANSACTION_WATCHED_BYTES_MAX - kept_bytes) {
        return false;
    }
    lane->state = state;
    lane->select_bytes = 0;
    lane->state.watched_bytes += kept_bytes;
    lane->state_bytes.end = lane->state_bytes.start + kept_bytes;
    byte_buffer_append(&lane->state_bytes, content.bytes, content.size);
    caches_note_state(lane);
    return true;
}

void lane_state_take_token(struct gateway_lane *lane, struct argument token)
{
    if (byte_buffer_size(&lane->login) > 0) {
        explicit_bzero(lane->login.bytes, lane->login.end);
    }
    byte_buffer_deinit(&lane->login);
    byte_buffer_deinit(&lane->token);
    byte_buffer_append(&lane->token, token.bytes, token.size);
}

void lane_state_select(struct gateway_lane *lane, uint8_t database)
{
    lane->state.commands_count += lane->select_bytes == 0;
    lane->state_bytes.end -= lane->select_bytes;
    const size_t before = byte_buffer_size(&lane->state_bytes);
    request_write_select(&lane->state_bytes, database);
    lane->select_bytes = (uint32_t)(byte_buffer_size(&lane->state_bytes) - before);
}

void lane_state_end_exec(struct gateway_lane *lane, bool has_run)
{
    byte_buffer_consume(&lane->state_bytes, lane->state.watched_bytes);
    lane->state.watched_bytes = 0;
    for (struct argument rest = argument_of_buffer(&lane->prepared); has_run && rest.size > 0;) {
        const struct command_call call = request_traits_parse(&lane->gateway->parser, &rest);
        struct selection chosen;
        if (call.command != NULL && command_selects(&call, &chosen)) {
            lane_state_select(lane, chosen.database);
        } else if (request_traits_find(&(struct request_mode){0}, &call) == REQUEST_CHANGES_STATE &&
                   call.command != NULL && call.command->opcode != OPCODE_unwatch) {
            lane->has_lost_state = true;
        }
    }
}

bool lane_state_can_move(const struct gateway_lane *lane)
{
    const size_t count = lane->subscriptions.by_name.count;
    return !lane->state.is_monitor && !lane->has_lost_state && !messages_are_lost(lane) &&
           count == lane->state.subscriptions_count &&
           (count == 0 || lane->gateway->options.keeps_subscribers ||
            subscription_set_only_invalidates(&lane->subscriptions));
}

uint32_t lane_state_write(struct gateway_lane *lane)
{
    struct byte_buffer *to = &lane->restore;
    const size_t commands_bytes = byte_buffer_size(&lane->state_bytes) - lane->state.watched_bytes;
    byte_buffer_append(to, byte_buffer_front(&lane->login), byte_buffer_size(&lane->login));
    if (commands_bytes > 0) {
        byte_buffer_append(to, byte_buffer_front(&lane->state_bytes) + lane->state.watched_bytes,
                           commands_bytes);
    }
    const uint32_t subscriptions_count = subscription_set_write(&lane->subscriptions, to);
    byte_buffer_append(to, byte_buffer_front(&lane->prepared), byte_buffer_size(&lane->prepared));
    return (byte_buffer_size(&lane->login) > 0) + lane->state.commands_count + subscriptions_count +
           lane->prepared_count;
}

uint32_t lane_state_count_queued(struct gateway_lane *lane)
{
    struct argument rest = argument_of_buffer(&lane->prepared);
    for (uint32_t left = lane->prepared_count; left > 0; left--) {
        const struct command *command = request_traits_parse(&lane->gateway->parser, &rest).command;
        if (command != NULL && command->opcode == OPCODE_multi) {
            return left - 1;
        }
    }
    return lane->prepared_count;
}
