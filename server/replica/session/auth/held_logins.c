/* held_logins.c: see held_logins.h.
 *
 * Each password counts as a wrong one until it turns out to be right: so those that wait go one after the
 * other, though a wrong one is known to be wrong only when the leader has answered.
 */
#include "held_logins.h"

#include "client.h"
#include "guesses.h"
#include "patience.h"
#include "replica_state.h"

#include "allocate.h"
#include "storage_hash.h"

#include <assert.h>
#include <stdlib.h>

struct held_logins {
    struct guesses guesses;
    struct requester *list; /* in the order in which they came */
    uint32_t count, capacity;
    uint64_t due_ms; /* when the first of them may go; UINT64_MAX: there are none */
};

static void start(struct replica *replica)
{
    replica->sessions->held_logins->due_ms = UINT64_MAX;
    guesses_init(&replica->sessions->held_logins->guesses, replica->options.seed);
}

static void destroy(struct replica *replica)
{
    struct held_logins *held = replica->sessions->held_logins;
    for (uint32_t i = 0; i < held->count; i++) {
        client_finish_slot(replica, held->list[i].client, held->list[i].number);
        client_maybe_free(replica, held->list[i].client);
    }
    free(held->list);
    guesses_deinit(&held->guesses);
}

static struct guess guess_of(const struct replica_client *client)
{
    return (struct guess){client->info.address, client->held_logins->has_failed_login,
                          client->held_logins->credential};
}

/* It counts. False: not yet. */
static bool try_now(struct held_logins *held, const struct replica_client *client, uint64_t now_ms,
                    uint64_t *due_ms)
{
    const struct guess guess = guess_of(client);
    *due_ms = guesses_due_ms(&held->guesses, &guess, now_ms);
    if (*due_ms <= now_ms) {
        guesses_add(&held->guesses, &guess, now_ms);
    }
    return *due_ms <= now_ms;
}

bool held_logins_admit(struct replica_client *client, const struct argument *user,
                       const struct argument *password)
{
    struct held_logins *held = client->replica->sessions->held_logins;
    const uint64_t name = storage_hash_key(held->guesses.seed, user->bytes, user->size);
    uint64_t due_ms;
    client->held_logins->credential = storage_hash_chain(name, password->bytes, password->size);
    return client->info.is_administrator || try_now(held, client, client->replica->now_ms, &due_ms);
}

void held_logins_note_right(const struct replica_client *client)
{
    const struct guess guess = guess_of(client);
    guesses_take_back(&client->replica->sessions->held_logins->guesses, &guess);
}

void held_logins_add(struct replica *replica, struct requester requester)
{
    struct held_logins *held = replica->sessions->held_logins;
    const struct guess guess = guess_of(requester.client);
    const uint64_t due_ms = guesses_due_ms(&held->guesses, &guess, replica->now_ms);
    assert(client_slot(requester.client, requester.number)->state == SLOT_DELAYED);
    held->due_ms = due_ms < held->due_ms ? due_ms : held->due_ms;
    held->list = allocate_reserve(held->list, &held->capacity, held->count + 1, sizeof *held->list);
    held->list[held->count++] = requester;
}

/* True: it does not wait any more. */
static bool let_go(struct replica *replica, struct requester requester, uint64_t *due_ms)
{
    struct replica_client *client = requester.client;
    if (!client_takes_replies(client)) {
        client_finish_slot(replica, client, requester.number);
        client_maybe_free(replica, client);
        return true;
    }
    if (!try_now(replica->sessions->held_logins, client, replica->now_ms, due_ms)) {
        return false;
    }
    client_requeue_slot(replica, client, requester.number, NULL);
    patience_note_wait(replica, client_slot(client, requester.number),
                       WAIT_TURN); /* it was held on purpose */
    return true;
}

static void tick(struct replica *replica)
{
    struct held_logins *held = replica->sessions->held_logins;
    if (replica->now_ms < held->due_ms) {
        return;
    }
    uint32_t kept = 0;
    held->due_ms = UINT64_MAX;
    for (uint32_t i = 0; i < held->count; i++) {
        const struct requester requester = held->list[i];
        uint64_t due_ms;
        if (!let_go(replica, requester, &due_ms)) {
            held->list[kept++] = requester;
            held->due_ms = due_ms < held->due_ms ? due_ms : held->due_ms;
        }
    }
    held->count = kept;
}

static uint64_t deadline_ms(const struct replica *replica)
{
    return replica->sessions->held_logins->due_ms;
}

const struct feature held_logins_feature = {
    .node_bytes = sizeof(struct held_logins),
    .client_bytes = sizeof(struct client_held_logins),
    .start = start,
    .destroy = destroy,
    .tick = tick,
    .deadline_ms = deadline_ms,
};
