/* senders.c: the leader takes the commands of each process in order and each one once, within its term. */
#include "senders.h"

#include "replica_state.h"

struct sender *senders_find(struct replica *replica, const struct bus_commands *commands)
{
    struct senders *senders = replica->senders;
    uint32_t place = PEERS_MAX;
    for (uint32_t i = 0; i < PEERS_MAX && place == PEERS_MAX; i++) {
        place = senders->list[i].process_id == commands->process_id ? i : place;
    }
    for (uint32_t i = 0; i < PEERS_MAX && place == PEERS_MAX; i++) {
        place = senders->list[i].term < commands->term ? i : place;
    }
    if (place == PEERS_MAX) {
        return NULL;
    }
    struct sender *sender = &senders->list[place];
    if (sender->process_id != commands->process_id || sender->term != commands->term) {
        *sender = (struct sender){.process_id = commands->process_id, .term = commands->term};
    }
    if (sender->next < commands->begin) { /* those before are never sent again */
        sender->next = commands->begin;
    }
    return sender;
}
