/* test_client_deadline.c: waiting with an end. */
#include "deadline.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

TEST(the_earlier_end_counts)
{
    struct deadline far = deadline_in(100000, 7);
    struct deadline near = deadline_within(&far, 10);
    assert_true(near.at_ms < far.at_ms);
    assert_int_equal(near.cancel_fd, 7);
    assert_true(deadline_within(&near, 100000).at_ms == near.at_ms);
    assert_true(deadline_remaining_ms(&far) > 90000);
}

TEST(waiting_ends_in_one_of_three_ways)
{
    int fd = eventfd(0, EFD_CLOEXEC);
    int set = eventfd(1, EFD_CLOEXEC);
    struct deadline soon = deadline_in(20, -1);
    struct deadline far = deadline_in(100000, -1);
    struct deadline cancelled = deadline_in(100000, set);
    assert_int_equal(deadline_wait(&soon, fd, POLLIN), DEADLINE_PASSED);
    assert_int_equal(deadline_remaining_ms(&soon), 0);
    assert_int_equal(deadline_wait(&far, set, POLLIN), DEADLINE_READY);
    assert_int_equal(deadline_wait(&cancelled, fd, POLLIN), DEADLINE_CANCELLED);
    assert_int_equal(deadline_wait(&cancelled, set, POLLIN), DEADLINE_CANCELLED);
    /* What has passed is still looked at once. */
    assert_int_equal(deadline_wait(&soon, set, POLLIN), DEADLINE_READY);
    close(fd);
    close(set);
}

TEST(sleeping_ends_with_the_nap_or_the_deadline)
{
    struct deadline far = deadline_in(100000, -1);
    struct deadline soon = deadline_in(10, -1);
    assert_int_equal(deadline_sleep(&far, 5), DEADLINE_READY);
    assert_int_equal(deadline_sleep(&soon, 100000), DEADLINE_PASSED);
}
