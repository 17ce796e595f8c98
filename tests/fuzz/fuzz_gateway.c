/* fuzz_gateway.c: any bytes from applications and from nodes, with failovers between them (libFuzzer). The
 * scanner of replies also finds the same ends however the bytes arrive.
 */
#include "gateway.h"
#include "minimum.h"
#include "reply_scanner.h"

#include <assert.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { LANES = 2 };

struct world {
    struct gateway *gateway;
    struct gateway_node *node; /* the newest; NULL: it is closed */
    struct gateway_lane *lanes[LANES];
    uint64_t now_ms;
};

static void *on_connect(void *context, struct gateway_node *node, const struct gateway_address *address)
{
    (void)address;
    return ((struct world *)context)->node = node;
}

static void on_disconnect(void *context, void *connection)
{
    struct world *world = context;
    world->node = world->node == connection ? NULL : world->node;
}

static void on_ready(void *context, void *connection)
{
    (void)context;
    (void)connection;
}

static void on_log(void *context, bool is_warning, const char *event, const struct gateway_address *node,
                   const char *reason)
{
    (void)context;
    (void)is_warning;
    (void)event;
    (void)node;
    (void)reason;
}

static void hear(struct world *world, struct argument bytes)
{
    if (world->node != NULL) {
        gateway_node_input(world->node, bytes.bytes, bytes.size);
    }
    gateway_end_turn(world->gateway);
    gateway_check(world->gateway);
}

static void hear_frame(struct world *world, enum frame_kind kind, uint16_t lane, struct argument body)
{
    struct byte_buffer frame = {0};
    frame_write(&frame, kind, lane, body.bytes, body.size);
    hear(world, argument_of_buffer(&frame));
    byte_buffer_deinit(&frame);
}

static void pass_time(struct world *world)
{
    gateway_set_time(world->gateway, world->now_ms += 200);
    gateway_end_turn(world->gateway);
    gateway_check(world->gateway);
}

static void fail_over(struct world *world, uint32_t id, struct argument kept)
{
    if (world->node != NULL) {
        gateway_node_broken(world->node, "");
    }
    pass_time(world);
    hear(world, argument_of_text("+cluster leader\r\n"));
    hear(world, argument_of_text("+OK\r\n"));
    if (kept.size > 0) {
        hear_frame(world, FRAME_KEPT, 0, kept);
    }
    const uint32_t attached[] = {id, GATEWAY_LEVEL};
    hear_frame(world, FRAME_ATTACHED, 0, (struct argument){(const uint8_t *)attached, sizeof attached});
}

/* Returns how many of the bytes it has used. */
static size_t step(struct world *world, uint8_t choice, struct argument bytes)
{
    static const char *const REQUESTS[] = {"incr k\n",
                                           "get k\n",
                                           "multi\n",
                                           "exec\n",
                                           "watch k\n",
                                           "blpop l 0\n",
                                           "subscribe c\n",
                                           "hello 3 auth a b\n",
                                           "client reply skip\n",
                                           "select 1\n",
                                           "xread block 0 streams s $\n",
                                           "reset\n",
                                           "bzmpop 0 1 z min\n",
                                           "acl save\n",
                                           "discard\n",
                                           "multi\nincr k\ninfo\nexec\n"};
    static const char *const REPLIES[] = {".",      "+OK\r\n.", "-ERR\r\n.", "*2\r\n", "$1\r\nl\r\n",
                                          ">1\r\n", "@24\r\n",  "\r\n",      "_\r\n"};
    const uint16_t number = choice % LANES;
    const unsigned action = choice / LANES % 8;
    struct gateway_lane **lane = &world->lanes[number];
    *lane = *lane != NULL ? *lane : gateway_client_open(world->gateway, &(struct gateway_peer){0}, world);
    assert(*lane != NULL);
    if (action < 2) {
        const struct argument sent =
            action == 1 ? bytes
                        : argument_of_text(REQUESTS[bytes.size % (sizeof REQUESTS / sizeof *REQUESTS)]);
        gateway_client_input(*lane, sent.bytes, sent.size);
    } else if (action < 4) {
        gateway_end_turn(world->gateway);
        hear_frame(world, FRAME_DATA, number,
                   action == 3 ? bytes
                               : argument_of_text(REPLIES[bytes.size % (sizeof REPLIES / sizeof *REPLIES)]));
    } else if (action == 4) {
        pass_time(world);
    } else if (action == 5) {
        fail_over(world, 1u + number, bytes);
    } else if (action == 6) {
        gateway_client_close(*lane);
        *lane = NULL;
    } else {
        hear_frame(world, (enum frame_kind)(choice >> 4), number, bytes);
    }
    return action % 2 == 1 ? bytes.size : 0;
}

/* Returns the size of the first reply; 0: there is none. */
static size_t scan(struct argument bytes, size_t piece)
{
    struct reply_scanner scanner = {0};
    enum reply_scan result = REPLY_SCAN_NEEDS_MORE;
    size_t size = 0;
    for (size_t end = 0; end < bytes.size && result == REPLY_SCAN_NEEDS_MORE;) {
        end = min_u64(end + piece, bytes.size);
        result = reply_scanner_feed(&scanner, (struct argument){bytes.bytes, end}, &size);
    }
    return result == REPLY_SCAN_WHOLE ? size : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct gateway_options OPTIONS = {.name = "fuzzed",
                                                   .user = "",
                                                   .password = "",
                                                   .nodes_count = 1,
                                                   .node_timeout_ms = 500,
                                                   .leave_after_ms = 700,
                                                   .outage_timeout_ms = 700,
                                                   .memory_bytes_max = 4096,
                                                   .clients_max = LANES};
    const size_t whole = scan((struct argument){data, size}, size),
                 in_pieces = scan((struct argument){data, size}, 1);
    assert(whole == in_pieces && whole <= size);
    struct world world = {.now_ms = 1};
    world.gateway = gateway_create(
        &OPTIONS, &(struct gateway_io){&world, on_connect, on_disconnect, on_ready, on_ready, .log = on_log},
        world.now_ms);
    fail_over(&world, 1, (struct argument){0});
    assert(gateway_numbers(world.gateway)->is_ready);
    for (size_t at = 2; at <= size; at += 2) {
        at += step(&world, data[at - 2], (struct argument){data + at, min_u64(data[at - 1], size - at)});
    }
    for (size_t i = 0; i < LANES; i++) {
        if (world.lanes[i] != NULL) {
            gateway_client_close(world.lanes[i]);
        }
    }
    gateway_destroy(world.gateway);
    return 0;
}
