/* fence.c: see fence.h. The old names of the settings work in all versions. */
#include "fence.h"

#include "allocate.h"
#include "positions.h"
#include "script_fence.h"

#include <stdlib.h>

enum { REPLY_MS_MAX = 3000, REPLICAS_NEEDED = 1000 };

static const char NOTE[] = "fence ";

static struct wire *add_server(struct fence *fence)
{
    fence->servers = allocate_resized(fence->servers, fence->count + 1, sizeof *fence->servers);
    return &fence->servers[fence->count++];
}

static void require_primary(struct wire *server)
{
    const struct answer *info = wire_demand(server, "INFO replication");
    wire_require(server);
    if (info_is_of_replica(info)) {
        const char *host = info_after(info, "master_host:");
        MOVE_FAIL(server->move, "%s is a replica. Switch its primary, which it reaches at %.*s port %lu.",
                  server->name, (int)strcspn(host, "\r\n"), host, info_number(info, "master_port:"));
    }
}

void fence_init(struct fence *fence, const struct redis *redis)
{
    *fence = (struct fence){.redis = redis};
    for (uint32_t i = 0; i < redis->shards_count; i++) {
        struct wire *server = add_server(fence);
        shard_connect(&redis->shards[i], server);
        server->timeout_ms = REPLY_MS_MAX;
        require_primary(server);
    }
}

static bool has_server(const struct fence *fence, const struct endpoint *address)
{
    for (size_t i = 0; i < fence->count; i++) {
        if (endpoint_equal(&fence->servers[i].connection.peer, address)) {
            return true;
        }
    }
    return false;
}

static void add_replicas(struct fence *fence, const struct answer *info)
{
    struct move *move = fence->redis->move;
    struct endpoint address;
    for (size_t at = 0; info_next_replica(info, &at, &address);) {
        if (has_server(fence, &address)) {
            continue;
        }
        struct wire *replica = add_server(fence);
        wire_init(replica, move);
        replica->timeout_ms = REPLY_MS_MAX;
        if (wire_open(replica, &fence->redis->access, &address) &&
            !answer_failed(wire_ask(replica, "PING"))) {
            continue;
        }
        if (!move_has(move, OPTION_ANYWAY)) {
            MOVE_FAIL(move,
                      "a replica cannot be closed, and could take writes after a failover. Stop it, or add "
                      "--anyway. %s",
                      replica->error);
        }
        wire_deinit(replica);
        fence->count--;
    }
}

static uint64_t setting_of(struct wire *server, const char *name)
{
    const struct answer *pair = wire_ask(server, "CONFIG GET %s", name);
    wire_require(server);
    if (pair->count != 2 || answer_failed(pair)) {
        MOVE_FAIL(server->move,
                  "%s refuses CONFIG, so kvcli cannot close it. Stop all writers, and add --writers-stopped.",
                  server->name);
    }
    return answer_number(answer_at(pair, 1));
}

void fence_prepare(struct fence *fence, struct wire *kvd)
{
    for (size_t i = 0; i < fence->count; i++) {
        struct wire *server = &fence->servers[i];
        char *source = allocate_format("%s%s", NOTE, server->name);
        const uint64_t count = setting_of(server, "min-slaves-to-write"),
                       lag = setting_of(server, "min-slaves-max-lag");
        char *settings = allocate_format("%lu %lu", count, lag);
        if (answer_failed(wire_ask(server, "CONFIG SET min-slaves-max-lag %lu", lag))) {
            MOVE_FAIL(server->move, "%s refuses CONFIG SET. Stop all writers, and add --writers-stopped.",
                      server->name);
        }
        (void)positions_set(kvd, source, "", settings); /* the note of an interrupted switch stays */
        free(source);
        free(settings);
        script_fence_prepare(server, kvd);
        if (info_after(wire_demand(server, "INFO replication"), "connected_slaves:")[0] == '\0') {
            wire_require(server);
            move_say(server->move, "warning", "%s does not name its replicas, so they stay open.",
                     server->name);
        }
        struct answer info = wire_keep(server);
        add_replicas(fence, &info);
        answer_deinit(&info);
    }
}

static bool configure(struct wire *server, uint64_t count, uint64_t lag)
{
    return !answer_failed(wire_ask(server, "CONFIG SET min-slaves-max-lag %lu", lag)) &&
           !answer_failed(wire_ask(server, "CONFIG SET min-slaves-to-write %lu", count));
}

void fence_close(struct fence *fence, const struct answer *notes)
{
    for (uint32_t i = 0; i < fence->redis->shards_count; i++) {
        (void)wire_ask(&fence->servers[i], "CLIENT PAUSE 10000 WRITE");
    }
    for (struct wire *server = fence->servers; server < fence->servers + fence->count; server++) {
        /* A lag of 0 would turn it off. */
        if (!configure(server, REPLICAS_NEEDED, 10) || !script_fence_close(server, notes)) {
            MOVE_FAIL(server->move, "cannot close %s: %s", server->name, server->answer.text);
        }
        if (answer_failed(wire_ask(server, "CONFIG REWRITE"))) {
            move_say(server->move, "warning", "%s would take writes again after a restart: %s", server->name,
                     server->answer.text);
        }
    }
}

void fence_require_closed(struct fence *fence)
{
    for (struct wire *server = fence->servers; server < fence->servers + fence->redis->shards_count;
         server++) {
        require_primary(server);
        if (setting_of(server, "min-slaves-to-write") != REPLICAS_NEEDED) {
            MOVE_FAIL(server->move,
                      "%s takes writes again, so it may have data that kvd lacks. See kvcli diff.",
                      server->name);
        }
    }
}

void fence_dismiss_clients(struct fence *fence)
{
    for (struct wire *server = fence->servers; server < fence->servers + fence->count; server++) {
        (void)wire_ask(server, "CLIENT KILL TYPE normal");
        (void)wire_ask(server, "CLIENT KILL TYPE pubsub");
        (void)wire_ask(server, "CLIENT UNPAUSE");
    }
}

static bool is_note(const struct answer *source)
{
    return strncmp(answer_text(source), NOTE, strlen(NOTE)) == 0;
}

static bool open_server(const struct redis *redis, const struct answer *status, const char *name,
                        const char *settings)
{
    char *rest;
    const uint64_t count = strtoull(settings, &rest, 10), lag = strtoull(rest, NULL, 10);
    struct endpoint address;
    struct wire server;
    wire_init(&server, redis->move);
    server.timeout_ms = REPLY_MS_MAX;
    if (strchr(name, '/') != NULL ? endpoint_set_socket(&address, name)
                                  : endpoint_parse(name, strlen(name), 0, &address)) {
        (void)wire_open(&server, &redis->access, &address);
    }
    const bool is_open = configure(&server, count, lag) && script_fence_open(&server, status);
    if (!is_open) {
        move_say(redis->move, "warning",
                 "%s may still be closed. It needs min-replicas-to-write %lu, and before Redis 6.2.7 its "
                 "users' EVAL and EVALSHA. %s",
                 name, count, server.answer.text);
    }
    (void)wire_ask(&server, "CLIENT UNPAUSE");
    (void)wire_ask(&server, "CONFIG REWRITE");
    wire_deinit(&server);
    return is_open;
}

bool fence_open(const struct redis *redis, const struct answer *status)
{
    const struct answer *positions = answer_field(status, "positions");
    bool are_all_open = true;
    for (size_t i = 0; i < positions->count; i += 2) {
        if (is_note(&positions->elements[i])) {
            are_all_open &= open_server(redis, status, positions->elements[i].text + strlen(NOTE),
                                        answer_text(answer_at(positions, i + 1)));
        }
    }
    return are_all_open;
}

void fence_forget(struct wire *kvd, const struct answer *status)
{
    const struct answer *positions = answer_field(status, "positions");
    for (size_t i = 0; i < positions->count; i += 2) {
        if (is_note(&positions->elements[i]) ||
            position_begins_with(positions->elements[i].text, SCRIPT_FENCE_NOTE)) {
            (void)positions_set(kvd, positions->elements[i].text, NULL, "");
        }
    }
}
