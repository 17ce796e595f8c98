/* held_items.c: see held_items.h. */
#include "held_items.h"

#include "feeding.h"
#include "key_access.h"
#include "put_back.h"

static struct command_context in_database(const struct command_context *context, uint8_t database)
{
    const struct command_call call = {.command = command_by_opcode(COMMAND_OPCODE_SETTLE),
                                      .database = database};
    return command_call_caused_by(context, &call, NULL);
}

uint64_t held_items_find_expiry(const struct command_context *context, const struct pop_content *content)
{
    if (!content->news.has_rank || content->pop.type == MAP_VALUE_STREAM) {
        return 0;
    }
    struct command_context look = in_database(context, content->database);
    struct map_value value;
    for (uint32_t i = 0; i < content->pop.keys_count; i++) {
        if (key_look(&look, &content->pop.keys[i], &value)) {
            return value.expiry_ms;
        }
    }
    return 0;
}

void held_items_begin_return(const struct command_context *context, struct returned_key *returned)
{
    struct command_context look = in_database(context, returned->database);
    if (returned->expiry_ms != 0 && key_look(&look, &returned->key, &(struct map_value){0})) {
        returned->expiry_ms = 0;
    }
}

static bool has_passed(const struct command_context *context, uint64_t expiry_ms)
{
    return expiry_ms != 0 && key_due_ms(context, expiry_ms) <= key_expired_until_ms(context);
}

bool held_items_have_expired(const struct waiters *waiters, const struct command_context *context,
                             const struct pop_waiter *waiter, const struct pop_content *content)
{
    const struct argument key = put_back_key(&content->pop, &waiter->reply);
    struct command_context look = in_database(context, content->database);
    return has_passed(context, waiter->expiry_ms) && !key_look(&look, &key, &(struct map_value){0}) &&
           waiting_lines_of_key(&waiters->lines, content->database, &key) == NULL;
}

/* A lock's signal may expire after a millisecond. It must still reach the next waiter, in this step. */
void held_items_end_return(const struct waiters *waiters, const struct command_context *context,
                           const struct returned_key *returned)
{
    struct command_context write = in_database(context, returned->database);
    struct map_value value;
    if (returned->expiry_ms != 0 && key_look(&write, &returned->key, &value)) {
        const bool is_awaited =
            waiting_lines_of_key(&waiters->lines, returned->database, &returned->key) != NULL;
        key_store_expiry(&write, &returned->key, value,
                         is_awaited && has_passed(context, returned->expiry_ms) ? context->log_time_ms + 1
                                                                                : returned->expiry_ms);
        feeding_append(&write);
    }
}

uint64_t held_items_return(struct waiters *waiters, const struct command_context *context,
                           const struct pop_waiter *waiter, const struct pop_content *content)
{
    if (waiter->is_flushed || held_items_have_expired(waiters, context, waiter, content)) {
        return 0;
    }
    struct returned_key returned = {content->database, put_back_key(&content->pop, &waiter->reply),
                                    waiter->expiry_ms};
    held_items_begin_return(context, &returned);
    const uint64_t count = put_back(context, content, &waiter->reply);
    held_items_end_return(waiters, context, &returned);
    if (count > 0) {
        gateway_table_take_back(waiters->gateways, &content->mark);
    }
    return count;
}

/* False: a retry with the same token was quicker, and its answer counts. */
static bool keep_answer(const struct command_context *context, const struct pop_waiter *waiter,
                        const struct pop_content *content, struct byte_buffer *answer)
{
    struct reply reply = {answer, content->news.protocol};
    struct command_context pop = command_call_caused_by(context, &content->walk.call, &reply);
    const struct once once = {.token = content->once.token, .milliseconds = content->once.milliseconds};
    pop.write.may_block = true;
    if (once_answer(&pop, &once)) {
        return false;
    }
    once_keep(&pop, &once, &waiter->reply, true);
    return true;
}

uint64_t held_items_claim(struct waiters *waiters, const struct command_context *context,
                          struct pop_waiter *waiter)
{
    assert(waiter->state == POP_OFFERED);
    struct pop_content content;
    struct byte_buffer answer = {0};
    uint64_t count = 0;
    waiters_read(waiter, &content);
    if (!content.is_once) {
        waiters_set_state(waiters, waiter, &content, POP_CLAIMED, NULL);
    } else if (waiters->bytes >= waiters->bytes_max) { /* the answer may be larger than the offer */
        count = held_items_return(waiters, context, waiter, &content);
        waiters_remove(waiters, waiter);
    } else {
        if (!keep_answer(context, waiter, &content, &answer)) {
            count = held_items_return(waiters, context, waiter, &content);
        }
        waiters_set_state(waiters, waiter, &content, POP_CLAIMED, &answer);
    }
    waiters->note_ticket(waiters->listener, content.ticket);
    pop_ticket_end(&content);
    return count;
}

bool held_items_may_stay_moved(const struct command_context *context, const struct pop_content *content)
{
    return content->pop.destination != NULL &&
           map_get_meta(context->map)->rules_version >= COMMAND_RULES_VERSION_OF_KEPT_MOVES;
}

bool held_items_may_be_retried(const struct command_context *context, const struct pop_content *content)
{
    return content->is_once && held_items_may_stay_moved(context, content);
}

void held_items_claim_for_retry(struct waiters *waiters, const struct command_context *context,
                                const struct pop_content *retry)
{
    struct pop_waiter *offered =
        held_items_may_be_retried(context, retry) ? waiters_find_offer(waiters, retry) : NULL;
    if (offered != NULL) {
        (void)held_items_claim(waiters, context, offered);
    }
}
