/* held_items.c: see held_items.h. */
#include "held_items.h"

#include "put_back.h"

uint64_t held_items_return(struct waiters *waiters, const struct command_context *context,
                           const struct pop_waiter *waiter, const struct pop_content *content)
{
    const uint64_t count = waiter->is_flushed ? 0 : put_back(context, content, &waiter->reply);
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
