/* test_bus_link.c: what a link leaves behind. The leak sanitizer looks at it when this program ends. */
#include "bus_link.h"
#include "unit_test.h"

#include <sys/socket.h>
#include <unistd.h>

TEST(a_link_whose_socket_was_taken_leaves_nothing_else)
{
    static const struct bus_link_handlers handlers = {0};
    const struct bus_message said = {.type = BUS_MESSAGE_PROOF};
    struct loop loop = {.base = loop_make_base()};
    int files[2];

    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, files), 0);
    struct bus_link *link = bus_link_create(&loop, &handlers, NULL, transport_plain(files[0]), false, 1000);

    bus_link_queue(link, &said);
    bus_link_flush(link);
    bus_link_pause(link);
    assert_int_equal(bus_link_take_transport(link).file, files[0]);
    bus_link_destroy(link);
    assert_int_equal(close(files[0]), 0); /* it was left open */
    (void)close(files[1]);
    event_base_free(loop.base);
}
