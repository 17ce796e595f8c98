/* sim_job_lists.c: see sim_job_lists.h. Nobody waits for the list that BLMOVE fills, or takes from it. */
#include "sim_job_lists.h"

#include <stdlib.h>
#include <string.h>

static struct sim_job_list *find(struct sim_job_lists *lists, struct argument key)
{
    struct sim_job_list wanted = {0};
    (void)snprintf(wanted.key, sizeof wanted.key, "%.*s", (int)key.size, (const char *)key.bytes);
    for (size_t i = 0; i < lists->count; i++) {
        if (strcmp(lists->all[i].key, wanted.key) == 0) {
            return &lists->all[i];
        }
    }
    lists->all = sim_grow(lists->all, lists->count, &lists->capacity, sizeof wanted);
    lists->all[lists->count] = wanted;
    return &lists->all[lists->count++];
}

static void change(struct sim_job_lists *lists, struct sim_job_list *list, int64_t by)
{
    list->length += (uint64_t)by;
    if (list->length > 0) {
        sim_waiters_note_change(lists->waiters, list->key);
    }
}

static bool is_due(void *owner, const struct sim_waiter *waiter, const char *key)
{
    (void)waiter;
    return find(owner, argument_of_text(key))->length > 0;
}

static enum pop_state take(void *owner, struct sim_waiter *waiter)
{
    struct sim_job_list *list = find(owner, argument_of_text(waiter->keys[0]));
    if (list->length == 0) {
        return POP_WAITING;
    }
    change(owner, list, -1);
    memcpy(waiter->got_key, list->key, sizeof list->key);
    return POP_OFFERED;
}

static bool put_back(void *owner, const struct sim_waiter *waiter)
{
    change(owner, find(owner, argument_of_text(waiter->keys[0])), 1);
    return true;
}

static void ignore(void *owner, const struct sim_waiter *waiter)
{
    (void)owner, (void)waiter;
}

static void pop(struct sim_job_lists *lists, const struct sim_logged *logged, const struct sim_job_list *list)
{
    static const struct sim_waiter_functions functions = {is_due, take, put_back, ignore, ignore};
    struct sim_waiter waiter = {.functions = &functions, .owner = lists, .keys_count = 1};
    struct pop_content content;
    memcpy(waiter.keys[0], list->key, sizeof list->key);
    if (pop_ticket_read(&content, &logged->call) == NULL) {
        waiter.is_move = content.pop.destination != NULL;
        waiter.is_only_in_reply = !waiter.is_move;
        sim_waiters_pop(lists->waiters, waiter, &content, logged);
    }
    pop_ticket_end(&content);
}

void sim_job_lists_follow(struct sim_job_lists *lists, const struct sim_logged *logged)
{
    FOR_EACH_COMMAND (walk, &logged->call) {
        const struct command_call *call = &walk.call;
        const char *name = call->command->name;
        if (strcmp(name, "flushall") == 0) {
            lists->count = 0;
        }
        if (call->database != SIM_OWN_DATABASE || call->command->group != GROUP_LIST ||
            call->arguments[1].bytes[0] != 'q') {
            continue;
        }
        struct sim_job_list *list = find(lists, call->arguments[1]);
        if (name[0] == 'b') {
            pop(lists, logged, list);
        } else if (strcmp(name + 1, "push") == 0) {
            change(lists, list, call->count - 2);
        } else if (strcmp(name, "lpop") == 0 && list->length > 0) {
            change(lists, list, -1);
        }
    }
}

void sim_job_lists_deinit(struct sim_job_lists *lists)
{
    free(lists->all);
}
