/* test_lane_opening.c: the frame with which a gateway brings a client. */
#include "lane_opening.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

/* A whole frame has a token and watched keys behind its origin. `missing`: bytes cut from its end. */
static bool read_frame(struct lane_opening *opening, const char *host, size_t missing)
{
    static uint8_t bytes[sizeof(struct frame_open) + sizeof(struct lane_origin) + sizeof "tokenkeys"];
    const struct frame_open open = {.port = 4711};
    struct lane_origin origin = {.token_bytes = sizeof "token" - 1};
    (void)snprintf(origin.host, sizeof origin.host, "%s", host);
    memcpy(bytes, &open, sizeof open);
    memcpy(bytes + sizeof open, &origin, sizeof origin);
    memcpy(bytes + sizeof open + sizeof origin, "tokenkeys", sizeof "tokenkeys");
    return lane_opening_read(opening,
                             (struct frame){.kind = FRAME_OPEN, .body = {bytes, sizeof bytes - 1 - missing}});
}

TEST(the_token_and_the_watched_keys_are_told_apart)
{
    struct lane_opening opening;
    assert_true(read_frame(&opening, "[::1]", 0));
    assert_int_equal(opening.open.port, 4711);
    assert_int_equal(opening.token.size, 5);
    assert_memory_equal(opening.token.bytes, "token", 5);
    assert_int_equal(opening.watched.size, 4);
    assert_memory_equal(opening.watched.bytes, "keys", 4);
}

TEST(a_frame_that_ends_before_its_token_does_is_refused)
{
    const size_t all = sizeof(struct frame_open) + sizeof(struct lane_origin) + strlen("tokenkeys");
    struct lane_opening opening;
    for (size_t missing = 0; missing <= all; missing++) {
        assert_int_equal(read_frame(&opening, "10.0.0.1", missing), missing <= strlen("keys"));
    }
}

TEST(a_host_that_is_no_address_is_refused)
{
    struct lane_opening opening;
    assert_true(read_frame(&opening, "", 0));
    assert_false(read_frame(&opening, "10.0.0.1 user=x", 0));
    assert_false(read_frame(&opening, "10.0.0.1\n", 0));
}
