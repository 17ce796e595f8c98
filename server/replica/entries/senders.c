/* senders.c: the leader takes the commands of each process in order and each one once, within its term. */
#include "senders.h"

#include "allocate.h"
#include "replica_state.h"

#include <stdlib.h>

static struct sender *find_or_add(struct senders *senders, uint64_t process_id)
{
    for (uint32_t i = senders->count; i > 0; i--) {
        if (senders->list[i - 1].process_id == process_id) {
            return &senders->list[i - 1];
        }
    }
    senders->list =
        allocate_reserve(senders->list, &senders->capacity, senders->count + 1, sizeof *senders->list);
    senders->list[senders->count] = (struct sender){.process_id = process_id};
    return &senders->list[senders->count++];
}

struct sender *senders_find(struct replica *replica, const struct bus_commands *commands)
{
    struct senders *senders = replica->senders;
    if (senders->term != commands->term) {
        senders->term = commands->term;
        senders->count = 0;
    }
    struct sender *sender = find_or_add(senders, commands->process_id);
    if (sender->next < commands->begin) { /* those before are never sent again */
        sender->next = commands->begin;
    }
    return sender;
}

void senders_destroy(struct replica *replica)
{
    free(replica->senders->list);
}
