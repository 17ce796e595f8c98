/* strangers.c: see strangers.h. */
#include "strangers.h"

#include "log_line.h"
#include "loop.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static struct stranger make(uint64_t node_id, const char *address, const char *reason)
{
    struct stranger stranger = {.node_id = node_id};
    char *port;

    (void)snprintf(stranger.host, sizeof stranger.host, "%s", address);
    (void)snprintf(stranger.reason, sizeof stranger.reason, "%s", reason);
    port = strrchr(stranger.host, ':');
    if (port != NULL) {
        *port = '\0';
    }
    return stranger;
}

static bool is_same(const struct stranger *one, const struct stranger *other)
{
    return one->node_id == other->node_id && strcmp(one->host, other->host) == 0 &&
           strcmp(one->reason, other->reason) == 0;
}

/* It, or the place of the one that was told the longest ago. */
static struct stranger *find(struct strangers *strangers, const struct stranger *wanted)
{
    struct stranger *oldest = &strangers->known[0];

    for (uint32_t i = 0; i < STRANGERS_MAX; i++) {
        struct stranger *known = &strangers->known[i];

        if (known->told_ms != 0 && is_same(known, wanted)) {
            return known;
        }
        oldest = known->told_ms < oldest->told_ms ? known : oldest;
    }
    return oldest;
}

bool strangers_take(struct strangers *strangers, uint64_t node_id, const char *address, const char *reason,
                    uint64_t now_ms, uint64_t *left_out)
{
    struct stranger stranger = make(node_id, address, reason);
    struct stranger *place = find(strangers, &stranger);
    bool is_known = place->told_ms != 0 && is_same(place, &stranger);

    assert(now_ms != 0 && now_ms >= strangers->told_ms);
    if ((is_known && now_ms - place->told_ms < STRANGER_INTERVAL_MS) ||
        (strangers->told_ms != 0 && now_ms - strangers->told_ms < STRANGERS_INTERVAL_MS)) {
        place->left_out += is_known;
        return false;
    }
    *left_out = is_known ? place->left_out : 0;
    stranger.told_ms = strangers->told_ms = now_ms;
    *place = stranger;
    return true;
}

void strangers_log_handshake(struct strangers *strangers, struct loop *loop, const char *address,
                             const char *problem)
{
    struct log_fields fields = {0};
    uint64_t left_out = 0;
    if (strangers_take(strangers, RAFT_NODE_NONE, address, problem, loop->now_ms, &left_out)) {
        log_fields_add_text(&fields, "client", address);
        log_fields_add_text(&fields, "reason", problem);
        if (left_out > 0) {
            log_fields_add_number(&fields, "more", left_out);
        }
        log_event(loop->log, REPLICA_LOG_WARNING, "tls-handshake-failed", fields.text);
    }
}
