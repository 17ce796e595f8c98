/* replica_cluster_snapshots.c: snapshots on their way between the nodes of replica_cluster: chunk by chunk in
 * virtual time, by the real storage at both ends. */
#include "replica_cluster_internal.h"

#include "map_loader.h"
#include "map_snapshot.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { CHUNK_BYTES = MAP_CHUNK_BYTES_MAX };

void cluster_send_snapshot(void *context, const struct snapshot_order *order)
{
    struct cluster_node *node = context;
    struct cluster *cluster = node->cluster;
    struct cluster_stream *stream = calloc(1, sizeof *stream);
    unsigned place = 0;
    assert_non_null(stream);
    stream->from = node;
    stream->to = cluster_node(cluster, order->peer);
    assert_int_equal(sscanf(order->address.bus_host, "node%u", &place), 1);
    assert_int_equal(place, stream->to->lives_at != 0 ? stream->to->lives_at : stream->to->id);
    stream->order = *order;
    stream->due_ms = cluster->now_ms + 1;
    stream->next = cluster->streams;
    cluster->streams = stream;
    cluster->streams_total++;
}

static void set_time(struct cluster_node *node)
{
    replica_set_time(node->replica, node->cluster->now_ms, cluster_node_wall_ms(node));
    node->has_input = true;
}

static void end_stream(struct cluster_stream *stream, bool ok, const char *reason)
{
    bool was_loading = stream->loader != NULL;
    stream->is_over = true;
    map_snapshot_close(stream->snapshot);
    stream->snapshot = NULL;
    map_loader_destroy(stream->loader);
    stream->loader = NULL;
    if (stream->to->running && was_loading) {
        set_time(stream->to);
        if (ok) {
            replica_on_snapshot_loaded(stream->to->replica, &stream->meta);
        } else {
            replica_on_snapshot_failed(stream->to->replica, reason);
        }
    }
    if (stream->from->running) {
        set_time(stream->from);
        replica_on_snapshot_sent(stream->from->replica, stream->order.peer, stream->upto, ok, reason);
    }
}

static void begin_stream(struct cluster_stream *stream)
{
    struct storage_error error;
    assert_int_equal(map_snapshot_open(stream->order.map, &stream->snapshot, &error), STORAGE_OK);
    const struct map_meta *meta = map_snapshot_get_meta(stream->snapshot);
    stream->upto = (struct raft_entry_id){.term = meta->applied_term, .index = meta->applied_index};
    set_time(stream->from);
    replica_on_snapshot_opened(stream->from->replica, stream->order.peer, stream->upto);
}

/* NULL: accepted. */
static const char *introduce(struct cluster_stream *stream)
{
    struct cluster_node *to = stream->to;
    struct storage_error error;
    uint64_t generation = 0;
    set_time(to);
    const char *reason = world_offer_snapshot(&stream->order, stream->snapshot, to->replica, &generation);
    if (reason != NULL) {
        return reason;
    }
    struct map_loader_options options = {.directory = data_directory_map_path(to->data, generation),
                                         .map_bytes = to->cluster->data_map_bytes};
    assert_int_equal(map_loader_create(&options, &stream->loader, &error), STORAGE_OK);
    return NULL;
}

static void move_chunk(struct cluster_stream *stream)
{
    static uint8_t chunk[CHUNK_BYTES];
    struct storage_error error;
    size_t size = 0;
    bool finished = false;
    assert_int_equal(map_snapshot_read(stream->snapshot, chunk, sizeof chunk, &size, &error), STORAGE_OK);
    if (size > 0) {
        assert_int_equal(map_loader_add(stream->loader, chunk, size, &error), STORAGE_OK);
        stream->meta = *map_loader_get_meta(stream->loader);
        stream->chunks++;
        return;
    }
    assert_true(map_loader_is_complete(stream->loader));
    while (!finished) {
        assert_int_equal(map_loader_finish(stream->loader, &finished, &error), STORAGE_OK);
    }
    end_stream(stream, true, "");
}

static void move_stream(struct cluster_stream *stream)
{
    struct cluster *cluster = stream->from->cluster;
    bool cut = cluster_are_apart(cluster, stream->from->id, stream->to->id);
    stream->due_ms = cluster->now_ms + 1 + cluster->stream_chunk_ms;
    if (cut || !cluster_can_talk(stream->to)) {
        end_stream(stream, false, "the connection broke");
    } else if (stream->snapshot == NULL) {
        begin_stream(stream);
    } else if (stream->loader == NULL) {
        const char *reason = introduce(stream);
        if (reason != NULL) {
            end_stream(stream, false, reason);
        }
    } else if (!replica_wants_snapshot_still(stream->to->replica)) {
        end_stream(stream, false, "it is not wanted any more");
    } else if (!cluster->hold_streams || stream->chunks == 0) {
        move_chunk(stream);
    }
}

static bool free_over(struct cluster *cluster)
{
    bool any = false;
    for (struct cluster_stream **at = &cluster->streams; *at != NULL;) {
        struct cluster_stream *stream = *at;
        if (stream->is_over) {
            *at = stream->next;
            free(stream);
            any = true;
        } else {
            at = &stream->next;
        }
    }
    return any;
}

bool cluster_move_streams(struct cluster *cluster, uint64_t *next_ms)
{
    bool moved = false;
    for (struct cluster_stream *stream = cluster->streams; stream != NULL; stream = stream->next) {
        if (!stream->is_over && stream->due_ms <= cluster->now_ms && cluster_can_talk(stream->from)) {
            move_stream(stream);
            moved = true;
        }
        if (!stream->is_over && stream->due_ms > cluster->now_ms && stream->due_ms < *next_ms) {
            *next_ms = stream->due_ms;
        }
    }
    return free_over(cluster) || moved;
}

void cluster_streams_of_node_end(struct cluster_node *node)
{
    for (struct cluster_stream *stream = node->cluster->streams; stream != NULL; stream = stream->next) {
        if (!stream->is_over && (stream->from == node || stream->to == node)) {
            end_stream(stream, false, "a node ended");
        }
    }
    (void)free_over(node->cluster);
}
