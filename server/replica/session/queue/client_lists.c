/* client_lists.c: the lists that clients are on: whose connection has to hear something, whose requests wait
 * to begin.
 */
#include "allocate.h"
#include "client.h"
#include "minimum.h"
#include "patience.h"
#include "replica.h"
#include "replica_state.h"

#include <stdlib.h>

void client_mark_ready(struct replica *replica, struct replica_client *client)
{
    replica->sessions->has_leavers |= client->wait != NULL && (client->closing || client->has_hung_up);
    if (client->is_paused && client->has_hung_up) {
        replica_wake(replica);
    }
    if (client->open && !client->ready) {
        client->ready = true;
        TAILQ_INSERT_TAIL(&replica->sessions->ready, client, of_ready);
    }
}

void client_mark_parked(struct replica *replica, struct replica_client *client)
{
    if (!client->parked) {
        client->parked = true;
        TAILQ_INSERT_TAIL(&replica->sessions->parked, client, of_parked);
    }
    /* Makes sure that the time-out of the waiting command is noticed. If an earlier request must be answered
     * first, this is called again when it is. */
    if (client->next_slot < client->end_slot && client->next_slot == client->first_slot) {
        uint64_t due_ms = client_slot(client, client->next_slot)->waiting_since_ms +
                          patience_leader_wait_ms(replica, client);
        due_ms = max_u64(due_ms, client_patient_until_ms(client));
        if (due_ms < replica->sessions->parked_next_ms) {
            replica->sessions->parked_next_ms = due_ms;
        }
    }
}

struct parked_client {
    struct replica_client *client;
    uint32_t age;   /* of its next request, in requests that came after it */
    uint32_t place; /* in the list */
};

static int compare_ages(const void *left, const void *right)
{
    const struct parked_client *one = left, *other = right;
    if (one->age != other->age) {
        return one->age > other->age ? -1 : 1;
    }
    return (one->place > other->place) - (one->place < other->place);
}

void clients_sort_by_arrival(struct client_list *parked, uint32_t arrived)
{
    struct replica_client *client;
    uint32_t count = 0;
    TAILQ_FOREACH(client, parked, of_parked)
    {
        count++;
    }
    struct parked_client *all = allocate_zeroed(count + 1, sizeof *all);
    count = 0;
    TAILQ_FOREACH(client, parked, of_parked)
    {
        const bool has_next = client->next_slot < client->end_slot;
        all[count] = (struct parked_client){
            client, has_next ? arrived - client_slot(client, client->next_slot)->arrival : 0, count};
        count++;
    }
    qsort(all, count, sizeof *all, compare_ages);
    TAILQ_INIT(parked);
    for (uint32_t i = 0; i < count; i++) {
        TAILQ_INSERT_TAIL(parked, all[i].client, of_parked);
    }
    free(all);
}

void clients_take_parked(struct replica *replica, struct client_list *to)
{
    struct sessions *sessions = replica->sessions;
    TAILQ_CONCAT(to, &sessions->parked, of_parked);
    while (sessions->parked_next_one != NULL && TAILQ_FIRST(to) != sessions->parked_next_one) {
        struct replica_client *first = TAILQ_FIRST(to); /* it had some the last time */
        TAILQ_REMOVE(to, first, of_parked);
        TAILQ_INSERT_TAIL(to, first, of_parked);
    }
    sessions->parked_next_one = NULL;
}

void clients_announce_ready(struct replica *replica)
{
    struct replica_client *client;
    while ((client = TAILQ_FIRST(&replica->sessions->ready)) != NULL) {
        assert(client->open && client->ready);
        TAILQ_REMOVE(&replica->sessions->ready, client, of_ready);
        client->ready = false;
        if (client_is_lane(client)) {
            replica->sessions->lane_ready(client->lane.own);
        } else if (client->connection != NULL) {
            replica->io.client_ready(replica->io.context, client, client->connection);
        }
    }
}

void client_end_wait(const struct replica *replica, struct replica_client *client)
{
    if (client_is_blocked(client)) {
        patience_give_new_time(replica, client);
    }
    client->wait = NULL;
    client->patient_until_ms = 0;
}

void client_leave_lists(struct replica *replica, struct replica_client *client)
{
    struct sessions *sessions = replica->sessions;
    TAILQ_REMOVE(&sessions->clients, client, of_all);
    sessions->clients_count--;
    if (client->ready) {
        TAILQ_REMOVE(&sessions->ready, client, of_ready);
    }
    if (sessions->parked_next_one == client) {
        sessions->parked_next_one = TAILQ_NEXT(client, of_parked);
    }
    if (client->parked) {
        TAILQ_REMOVE(&sessions->parked, client, of_parked);
    }
    client->ready = client->parked = false;
}
