/* pop_room.c: see pop_room.h. */
#include "pop_room.h"

#include "client.h"
#include "minimum.h"
#include "replica.h"
#include "replica_state.h"
#include "waiters.h"

enum {
    MEMORY_PARTS = 16, /* of request-memory */
    /* Each member holds the rooms of all, and a checkpoint copies them twice. A request may need the rest. */
    ROOM_BYTES_MAX = 8 << 20,
    UNREAD_MS_MAX = 2000, /* that others wait for a worker who takes nothing of its job */
    SLOW_MS_MAX = 5000,   /* ... and for one who takes less than ... */
    BYTES_PER_MS_MIN = 250,
    LOOK_MS = 100,
};

struct pop_room {
    uint64_t look_ms; /* 0: nobody waits for room */
    uint64_t full_ms; /* since when they do */
    bool is_overdue;  /* the last look has found such a worker */
};

struct client_pop_room {
    uint64_t ms, sent_bytes;
};

uint32_t pop_room_bytes(const struct replica *replica)
{
    const uint64_t set = replica->options.pop_room_bytes;
    return (uint32_t)(set != 0 ? min_u64(set, WAITERS_BYTES_MAX)
                               : min_u64(replica_write_bytes_max(replica) / MEMORY_PARTS, ROOM_BYTES_MAX));
}

bool pop_room_is_full(const struct replica *replica)
{
    return !waiters_have_room(waiters_find_process(replica->waiters, replica->process_id),
                              pop_room_bytes(replica));
}

/* Without a leader no room is freed, and pops wait for one as all writes do. */
bool pop_room_holds(struct replica *replica)
{
    struct pop_room *room = replica->sessions->pop_room;
    const bool holds =
        pop_room_is_full(replica) && (replica_leads(replica) || replica_has_fresh_leader(replica));
    if (holds && room->look_ms == 0) {
        *room = (struct pop_room){.look_ms = replica->now_ms + LOOK_MS, .full_ms = replica->now_ms};
    }
    return holds;
}

/* At a usual pace it keeps its job. Otherwise two could take a large one from each other for ever. */
static bool is_too_slow(const struct replica *replica, const struct replica_client *client)
{
    struct client_pop_room *first_look = client->pop_room;
    if (first_look->ms < replica->sessions->pop_room->full_ms) {
        *first_look = (struct client_pop_room){replica->now_ms, client->sent_bytes};
    }
    const uint64_t ms = replica->now_ms - first_look->ms;
    return replica_client_takes_nothing_ms(replica, client) >= UNREAD_MS_MAX ||
           (ms >= SLOW_MS_MAX && client->sent_bytes - first_look->sent_bytes < ms * BYTES_PER_MS_MIN);
}

/* Their jobs go back. It takes two looks, in case this node itself stood still. */
static void cut_off_stuck_workers(struct replica *replica, struct pop_room *room)
{
    bool has_one = false;
    FOR_EACH_CLIENT (client, replica) {
        if (client->tells_of_sent && client->output_counted > 0 && is_too_slow(replica, client)) {
            has_one = true;
            if (room->is_overdue) {
                replica_client_cut_off(replica, client);
            }
        }
    }
    room->is_overdue = has_one && !room->is_overdue;
}

static void tick(struct replica *replica)
{
    struct pop_room *room = replica->sessions->pop_room;
    if (room->look_ms != 0 && !pop_room_holds(replica)) {
        room->look_ms = 0;
        replica_wake(replica);
    } else if (room->look_ms != 0 && replica->now_ms >= room->look_ms) {
        room->look_ms = replica->now_ms + LOOK_MS;
        cut_off_stuck_workers(replica, room);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const uint64_t look_ms = replica->sessions->pop_room->look_ms;
    return look_ms == 0 ? UINT64_MAX : pop_room_is_full(replica) ? look_ms : replica->now_ms;
}

const struct feature pop_room_feature = {.node_bytes = sizeof(struct pop_room),
                                         .client_bytes = sizeof(struct client_pop_room),
                                         .tick = tick,
                                         .deadline_ms = deadline_ms};
