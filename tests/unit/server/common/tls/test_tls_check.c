/* test_tls_check.c: certificates that others would refuse are noticed by the node that shows them. */
#include "tls_check.h"

#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static char *folder;

/* "ca" signs "middle", and that signs "far". Another authority has signed "stranger". */
static int set_up(void **state)
{
    static const struct certificate_order orders[] = {
        {.name = "ca"},
        {.name = "other-ca"},
        {.name = "old-ca", .first_day = -90, .last_day = -1},
        {.name = "late-ca", .first_day = -90, .last_day = 1},
        {.name = "node", .authority = "ca"},
        {.name = "middle", .authority = "ca", .may_sign = true},
        {.name = "far", .authority = "middle"},
        {.name = "stranger", .authority = "other-ca"},
        {.name = "old", .authority = "ca", .first_day = -9, .last_day = -1},
        {.name = "late", .authority = "ca", .first_day = -80, .last_day = 8},
        {.name = "of-old-ca", .authority = "old-ca", .first_day = -9, .last_day = 90},
        {.name = "of-late-ca", .authority = "late-ca", .first_day = -9, .last_day = 90},
        {.name = "client", .authority = "ca", .usage = "clientAuth"},
        {.name = "server", .authority = "ca", .usage = "serverAuth"},
        {.name = "both", .authority = "ca", .usage = "serverAuth,clientAuth"},
    };
    (void)state;
    folder = temp_directory_create();
    for (size_t i = 0; i < sizeof orders / sizeof *orders; i++) {
        tls_certificates_make(folder, &orders[i]);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    temp_directory_remove(folder);
    return 0;
}

static struct tls_context *make(const char *name, const char *authority)
{
    return tls_certificates_context(folder, name, authority, TLS_CLIENTS_NEED_NONE);
}

/* `words` NULL: there is no problem. */
static void expect(bool is_good, const char *problem, const char *words)
{
    if (is_good != (words == NULL) || (words != NULL && strstr(problem, words) == NULL)) {
        fail_msg("'%s' does not say '%s'", is_good ? "" : problem, words == NULL ? "" : words);
    }
}

TEST(dates_count_also_those_of_the_authority)
{
    static const struct {
        const char *name, *authority, *dates, *time_left;
    } cases[] = {
        {"node", "ca", NULL, NULL},
        {"old", "ca", "the certificate has expired: it was good until ", "expires soon"},
        {"late", "ca", NULL, "the certificate expires soon: it is good until "},
        {"of-old-ca", "old-ca", "the certificate of its authority has expired", "expires soon"},
        {"of-late-ca", "late-ca", NULL, "the certificate of its authority expires soon"},
    };
    const int64_t now_s = time(NULL), day_s = 24 * 60 * 60;
    char problem[TLS_PROBLEM_BYTES_MAX] = "";
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tls_context *context = make(cases[i].name, cases[i].authority);
        expect(tls_check_dates(context, now_s, problem), problem, cases[i].dates);
        expect(tls_check_time_left(context, now_s, problem), problem, cases[i].time_left);
        tls_context_unref(context);
    }
    struct tls_context *context = make("node", "ca");
    expect(tls_check_dates(context, now_s - 2 * day_s, problem), problem, "the certificate is good from ");
    tls_context_unref(context);
}

TEST(the_first_end_counts)
{
    const int64_t now_s = time(NULL), day_s = 24 * 60 * 60;
    struct tls_context *context = make("node", "ca");
    const struct tls_time good = tls_check_get_time(context);
    assert_in_range(good.end_s, now_s + good.whole_s / 2, now_s + good.whole_s);
    tls_context_unref(context);
    context = make("of-old-ca", "old-ca");
    assert_true(tls_check_get_time(context).end_s < now_s);
    assert_true(tls_check_get_time(context).whole_s > day_s);
    tls_context_unref(context);
}

TEST(members_need_a_certificate_of_a_known_authority_and_name)
{
    static const struct {
        const char *name, *authority, *member_name, *problem;
    } cases[] = {
        {"node", "ca", "", NULL},
        {"node", "ca", "node", NULL},
        {"node", "ca", "members", "does not have the name of members, \"members\" (tls-member-name)"},
        {"stranger", "ca", "", "it is signed by \"other-ca\", whose own certificate is neither among"},
        {"far", "ca", "", "it is signed by \"middle\", whose own certificate is neither among"},
        {"both", "ca", "", NULL},
        {"client", "ca", "", "made for another use"},
        {"server", "ca", "", "made for another use"},
        {"old", "ca", "", NULL}, /* its dates are another matter */
    };
    char problem[TLS_PROBLEM_BYTES_MAX] = "";
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tls_context *context = make(cases[i].name, cases[i].authority);
        expect(tls_check_for_members(context, cases[i].member_name, problem), problem, cases[i].problem);
        tls_context_unref(context);
    }
}

TEST(clients_may_know_other_authorities)
{
    static const struct {
        const char *name, *authority, *problem;
    } cases[] = {
        {"node", "ca", NULL},
        {"far", "ca", "it is signed by \"middle\", whose own certificate is missing"},
        {"ca", "other-ca", NULL},
        {"client", "ca", "not made for servers"},
        {"server", "ca", NULL},
    };
    char problem[TLS_PROBLEM_BYTES_MAX] = "";
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tls_context *context = make(cases[i].name, cases[i].authority);
        expect(tls_check_for_clients(context, problem), problem, cases[i].problem);
        tls_context_unref(context);
    }
}

TEST(a_chain_of_its_own_is_enough_for_clients)
{
    char path[400], line[200];
    char problem[TLS_PROBLEM_BYTES_MAX] = "";
    (void)snprintf(path, sizeof path, "%s/middle.crt", folder);
    FILE *from = fopen(path, "r");
    (void)snprintf(path, sizeof path, "%s/far.crt", folder);
    FILE *to = fopen(path, "a");
    assert_true(from != NULL && to != NULL);
    while (fgets(line, sizeof line, from) != NULL) {
        assert_true(fputs(line, to) >= 0);
    }
    assert_int_equal(fclose(from) + fclose(to), 0);
    struct tls_context *known = make("far", "ca"), *unknown = make("far", "other-ca");
    expect(tls_check_for_clients(unknown, problem), problem, NULL);
    expect(tls_check_for_members(unknown, "", problem), problem, "it is signed by \"ca\"");
    expect(tls_check_for_members(known, "", problem), problem, NULL);
    struct tls_context *direct = make("node", "other-ca"), *bare = make("stranger", "ca"),
                       *client = make("client", "ca");
    expect(tls_check_renewal(unknown, direct, time(NULL), problem), problem, NULL);
    expect(tls_check_renewal(known, bare, time(NULL), problem), problem, "whose own certificate is missing");
    expect(tls_check_keeps_host(known, client, "host", problem), problem, "not made for servers");
    tls_context_unref(direct);
    tls_context_unref(bare);
    tls_context_unref(client);
    tls_context_unref(known);
    tls_context_unref(unknown);
}

TEST(another_certificate_is_told_from_the_same)
{
    struct tls_context *one = make("node", "ca"), *same = make("node", "ca"), *other = make("old", "ca");
    assert_true(tls_check_same(one, same));
    assert_false(tls_check_same(one, other));
    tls_context_unref(one);
    tls_context_unref(same);
    tls_context_unref(other);
}

TEST_GROUP("tests", set_up, tear_down)
