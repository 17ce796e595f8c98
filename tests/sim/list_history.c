/* list_history.c: see list_history.h. */
#include "list_history.h"

uint64_t list_history_run(struct list_state *state, enum list_verb verb, uint32_t item)
{
    if (verb == LIST_PUSH) {
        state->items = state->items * 10 + item;
        state->pushes_count++;
    }
    uint64_t length = 1, head = state->items, weight = 1;
    for (; head >= 10; head /= 10) {
        length++;
        weight *= 10;
    }
    if (verb == LIST_POP) {
        state->items %= weight;
        return head;
    }
    return verb == LIST_PUSH ? length : state->items;
}

/* Of the calls that have no place yet, `due` must run and `optional` may. */
static bool search(const struct list_history *history, struct list_state state, uint32_t due,
                   uint32_t optional)
{
    if (due == 0 && state.items == history->end.items && state.pushes_count == history->end.pushes_count) {
        return true;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct list_call *call = &history->calls[i];
        const uint32_t bit = 1U << i;
        if (((due | optional) & bit) == 0 || (call->after & due) != 0) {
            continue;
        }
        struct list_state next = state;
        const uint64_t reply = list_history_run(&next, call->verb, call->item);
        const bool fits = call->outcome == LIST_DONE ? reply == call->reply : next.items != state.items;
        if (fits && search(history, next, due & ~bit, optional & ~bit)) {
            return true;
        }
    }
    return false;
}

bool list_history_has_order(const struct list_history *history)
{
    uint32_t by_outcome[LIST_NOT_DONE + 1] = {0};
    for (uint32_t i = 0; i < history->count; i++) {
        by_outcome[history->calls[i].outcome] |= 1U << i;
    }
    return search(history, (struct list_state){0}, by_outcome[LIST_DONE], by_outcome[LIST_UNKNOWN]);
}
