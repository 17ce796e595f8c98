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
        {.name = "early", .authority = "ca", .first_day = 1, .last_day = 30},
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
        const char *name, *authority, *own, *ca;
    } cases[] = {
        {"node", "ca", NULL, NULL},
        {"old", "ca", "tls-cert-file: the certificate has expired: it was good until ", NULL},
        {"late", "ca", "tls-cert-file: the certificate expires soon: it is good until ", NULL},
        {"early", "ca", "tls-cert-file: the certificate is good from ", NULL},
        {"of-old-ca", "old-ca", NULL, "tls-ca-cert-file: the CA \"old-ca\" has expired"},
        {"of-late-ca", "late-ca", NULL, "tls-ca-cert-file: the CA \"late-ca\" expires soon"},
    };
    const int64_t now_s = time(NULL);
    char problem[TLS_PROBLEM_BYTES_MAX] = "";
    struct tls_spans spans;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tls_context *context = make(cases[i].name, cases[i].authority);
        tls_check_get_spans(context, now_s, &spans);
        for (int is_ca = 0; is_ca <= 1; is_ca++) {
            const struct tls_span *span = tls_span_find_worst(&spans, is_ca != 0, now_s);
            expect(tls_span_age(span, now_s) == TLS_AGE_GOOD || tls_span_say(span, now_s, problem), problem,
                   is_ca ? cases[i].ca : cases[i].own);
        }
        tls_context_unref(context);
    }
}

TEST(the_first_end_counts)
{
    const int64_t now_s = time(NULL);
    struct tls_spans spans;
    struct tls_context *context = make("of-old-ca", "old-ca");
    tls_check_get_spans(context, now_s, &spans);
    assert_true(tls_span_find_worst(&spans, false, now_s)->last_s > now_s);
    assert_in_range(tls_span_first_end_s(&spans), 1, now_s);
    tls_context_unref(context);
}

TEST(a_ca_ends_soon_in_its_last_tenth_and_at_least_in_its_last_9_days)
{
    enum { DAY_S = 86400 };
    static const struct {
        bool is_ca;
        int64_t days, notice_days;
    } cases[] = {{true, 3650, 365}, {true, 30, 9}, {false, 30, 3}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const int64_t end_s = cases[i].days * DAY_S, notice_s = end_s - cases[i].notice_days * DAY_S;
        const struct tls_span span = {.is_ca = cases[i].is_ca, .last_s = end_s, .whole_s = end_s};
        assert_int_equal(tls_span_age(&span, notice_s), TLS_AGE_GOOD);
        assert_int_equal(tls_span_age(&span, notice_s + 1), TLS_AGE_ENDS_SOON);
        assert_int_equal(tls_span_age(&span, end_s), TLS_AGE_ENDS_SOON);
        assert_int_equal(tls_span_age(&span, end_s + 1), TLS_AGE_EXPIRED);
    }
}

/* The root has a year left, of more than ten. The intermediate ends before it, but is young. */
TEST(a_ca_is_warned_of_although_another_ends_first)
{
    const struct tls_spans spans = {{{.is_ca = true, .last_s = 200 * 86400, .whole_s = 200 * 86400},
                                     {.is_ca = true, .last_s = 365 * 86400, .whole_s = 4000 * 86400}},
                                    2};
    assert_ptr_equal(tls_span_find_worst(&spans, true, 0), &spans.list[1]);
    assert_ptr_equal(tls_span_find_worst(&spans, true, 201 * 86400), &spans.list[0]);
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
