/* guesses.c: see guesses.h. */
#include "guesses.h"

#include "allocate.h"
#include "client_info.h"
#include "storage_hash.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

enum { FORGET_MS = 1000 / GUESSES_PER_SECOND, NETWORK_BYTES = 8 /* of an IPv6 address */ };

struct guesses_place {
    uint64_t forgotten_ms;              /* when all wrong passwords are; each adds FORGET_MS */
    uint64_t wrong[GUESSES_REMEMBERED]; /* credentials, the last one first; 0: none */
};

void guesses_init(struct guesses *guesses, uint64_t seed)
{
    *guesses = (struct guesses){.seed = seed};
}

void guesses_deinit(struct guesses *guesses)
{
    free(guesses->places);
    guesses->places = NULL;
}

static struct guesses_place *find(const struct guesses *guesses, const char *address)
{
    const size_t size = client_host_size(address);
    char host[INET6_ADDRSTRLEN] = "";
    struct in6_addr ipv6;
    uint64_t hash = storage_hash_key(guesses->seed, (const uint8_t *)address, size);
    if (size > 2 && address[0] == '[' && size - 2 < sizeof host) {
        memcpy(host, address + 1, size - 2);
        if (inet_pton(AF_INET6, host, &ipv6) == 1) {
            hash = storage_hash_key(guesses->seed, ipv6.s6_addr, NETWORK_BYTES);
        }
    }
    return &guesses->places[hash % GUESSES_PLACES];
}

/* Where it is remembered; NULL: it is not. */
static uint64_t *recall(struct guesses_place *place, uint64_t credential)
{
    for (uint32_t i = 0; i < GUESSES_REMEMBERED; i++) {
        if (place->wrong[i] == credential) {
            return &place->wrong[i];
        }
    }
    return NULL;
}

uint64_t guesses_due_ms(const struct guesses *guesses, const struct guess *guess, uint64_t now_ms)
{
    if (guesses->places == NULL) {
        return now_ms;
    }
    struct guesses_place *place = find(guesses, guess->address);
    const uint32_t free_count = GUESSES_AT_ONCE - (guess->has_failed ? GUESSES_FOR_NEWCOMERS : 0);
    const uint64_t allowed_ms = (uint64_t)(free_count - 1) * FORGET_MS;
    const bool is_free =
        recall(place, guess->credential) != NULL || place->forgotten_ms <= now_ms + allowed_ms;
    return is_free ? now_ms : place->forgotten_ms - allowed_ms;
}

void guesses_add(struct guesses *guesses, const struct guess *guess, uint64_t now_ms)
{
    if (guesses->places == NULL) {
        guesses->places = allocate_zeroed(GUESSES_PLACES, sizeof *guesses->places);
    }
    struct guesses_place *place = find(guesses, guess->address);
    if (recall(place, guess->credential) != NULL) {
        return;
    }
    memmove(place->wrong + 1, place->wrong, sizeof place->wrong - sizeof place->wrong[0]);
    place->wrong[0] = guess->credential;
    place->forgotten_ms = (place->forgotten_ms > now_ms ? place->forgotten_ms : now_ms) + FORGET_MS;
}

void guesses_take_back(struct guesses *guesses, const struct guess *guess)
{
    struct guesses_place *place = guesses->places == NULL ? NULL : find(guesses, guess->address);
    uint64_t *known = place == NULL ? NULL : recall(place, guess->credential);
    if (known != NULL) {
        *known = 0;
        place->forgotten_ms -= FORGET_MS;
    }
}
