/* test_resolver.c: names to addresses, off the loop. Needs no name server: "localhost" is in every hosts
 * file. */
#include "resolver.h"
#include "unit_test.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <netdb.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

struct outcome {
    int calls;
    struct resolved resolved;
};

static atomic_bool lookup_blocked_signals; /* in the last lookup */

/* In the place of the C library's. */
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found)
{
    int (*look_up)(const char *, const char *, const struct addrinfo *, struct addrinfo **) = NULL;
    sigset_t blocked;

    *(void **)&look_up = dlsym(RTLD_NEXT, "getaddrinfo");
    (void)pthread_sigmask(SIG_BLOCK, NULL, &blocked);
    atomic_store(&lookup_blocked_signals, sigismember(&blocked, SIGTERM) == 1);
    return look_up(host, service, hints, found);
}

static void note(void *context, const struct resolved *resolved)
{
    struct outcome *outcome = context;

    outcome->calls++;
    outcome->resolved = *resolved;
}

static void wait_for(struct event_base *base, const struct outcome *outcome)
{
    for (int i = 0; i < 1000 && outcome->calls == 0; i++) {
        assert_true(event_base_loop(base, EVLOOP_ONCE) >= 0);
    }
    assert_int_equal(outcome->calls, 1);
}

TEST(numbers_and_names_are_resolved_later_on_the_loop)
{
    static const char *const hosts[] = {"127.0.0.1", "::1", "localhost"};

    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        struct event_base *base = event_base_new();
        struct resolver *resolver = resolver_create(base);
        struct outcome outcome = {0};

        assert_non_null(resolver_start(resolver, hosts[i], 7000, note, &outcome));
        assert_int_equal(outcome.calls, 0);
        wait_for(base, &outcome);
        assert_int_equal(outcome.resolved.problem, 0);
        assert_true(outcome.resolved.count >= 1);
        const struct sockaddr_storage *address = &outcome.resolved.addresses[0].address;
        uint16_t port = address->ss_family == AF_INET6
                            ? ((const struct sockaddr_in6 *)(const void *)address)->sin6_port
                            : ((const struct sockaddr_in *)(const void *)address)->sin_port;

        assert_int_equal(ntohs(port), 7000);
        resolver_destroy(resolver);
        event_base_free(base);
    }
}

/* Such a thread can outlive the loop. If it took a late signal, that would end the process. */
TEST(the_thread_of_a_lookup_takes_no_signals)
{
    struct event_base *base = event_base_new();
    struct resolver *resolver = resolver_create(base);
    struct outcome outcome = {0};

    assert_non_null(resolver_start(resolver, "localhost", 1, note, &outcome));
    wait_for(base, &outcome);
    assert_true(atomic_load(&lookup_blocked_signals));
    resolver_destroy(resolver);
    event_base_free(base);
}

TEST(what_is_no_name_is_a_problem)
{
    struct event_base *base = event_base_new();
    struct resolver *resolver = resolver_create(base);
    struct outcome outcome = {0};

    assert_non_null(resolver_start(resolver, "no such name", 1, note, &outcome));
    wait_for(base, &outcome);
    assert_int_not_equal(outcome.resolved.problem, 0);
    assert_int_equal(outcome.resolved.count, 0);
    resolver_destroy(resolver);
    event_base_free(base);
}

TEST(a_cancelled_lookup_does_not_call_back)
{
    struct event_base *base = event_base_new();
    struct resolver *resolver = resolver_create(base);
    struct outcome cancelled = {0}, wanted = {0};

    struct resolver_lookup *lookup = resolver_start(resolver, "127.0.0.1", 1, note, &cancelled);

    resolver_cancel(lookup);
    resolver_start(resolver, "127.0.0.1", 2, note, &wanted);
    wait_for(base, &wanted);
    assert_int_equal(cancelled.calls, 0);
    resolver_destroy(resolver);
    event_base_free(base);
}

TEST(the_resolver_may_go_while_lookups_run)
{
    struct event_base *base = event_base_new();
    struct outcome outcome = {0};

    for (int i = 0; i < 20; i++) {
        struct resolver *resolver = resolver_create(base);

        assert_non_null(resolver_start(resolver, "localhost", 1, note, &outcome));
        assert_non_null(resolver_start(resolver, "127.0.0.1", 1, note, &outcome));
        resolver_destroy(resolver);
    }
    assert_int_equal(outcome.calls, 0);
    event_base_free(base);
}
