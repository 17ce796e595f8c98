/* tls_check.c: see tls_check.h. */
#include "tls_check.h"

#include "tls_files.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { NAME_BYTES_MAX = TLS_SPAN_NAME_BYTES_MAX };

/* What a check depends on. */
struct wish {
    int64_t now_s;
    const char *member_name;
};

/* What one side shows. */
struct shown {
    const char *setting;
    SSL_CTX *ssl;
    X509 *certificate;
    STACK_OF(X509) * chain; /* the certificate, whoever signed it, and so on, as far as they are known */
    long result;            /* X509_V_OK: the authorities here vouch for it */
    bool dials, knows_authorities;
};

/* Dates are told apart, but OpenSSL chooses among the copies of a renewed authority by them. */
static int pass_dates(int is_good, X509_STORE_CTX *check)
{
    const int error = X509_STORE_CTX_get_error(check);
    return is_good || error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
}

/* Fills in the chain that OpenSSL builds at that time. */
static struct shown look_at(struct shown shown, int64_t now_s)
{
    STACK_OF(X509) *sent = NULL;
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    shown.certificate = SSL_CTX_get0_certificate(shown.ssl);
    (void)SSL_CTX_get0_chain_certs(shown.ssl, &sent);
    if (check == NULL ||
        X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(shown.ssl), shown.certificate, sent) != 1) {
        abort(); /* out of memory */
    }
    (void)X509_STORE_CTX_set_default(check, shown.dials ? "ssl_client" : "ssl_server");
    X509_STORE_CTX_set_time(check, 0, (time_t)now_s);
    X509_STORE_CTX_set_verify_cb(check, pass_dates);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check), SSL_CTX_get_security_level(shown.ssl));
    shown.result = X509_verify_cert(check) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check);
    shown.chain = X509_STORE_CTX_get1_chain(check);
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return shown;
}

static struct shown look(const struct tls_context *context, enum tls_role role, int64_t now_s)
{
    struct shown shown = {.dials = role == TLS_DIAL,
                          .knows_authorities = tls_context_has_authorities(context)};
    shown.ssl = tls_context_side(context, role, &shown.setting);
    return look_at(shown, now_s);
}

/* ---- dates --------------------------------------------------------------------------------------- */

/* For people: "kvd authority". */
static void write_name(const X509_NAME *from, char name[NAME_BYTES_MAX])
{
    if (X509_NAME_get_text_by_NID(from, NID_commonName, name, NAME_BYTES_MAX) < 0) {
        (void)X509_NAME_oneline(from, name, NAME_BYTES_MAX);
    }
}

static const char *find_setting(const struct shown *shown, X509 *certificate)
{
    STACK_OF(X509) *sent = NULL;
    bool is_sent = certificate == shown->certificate;
    (void)SSL_CTX_get0_chain_certs(shown->ssl, &sent);
    for (int i = 0; i < sk_X509_num(sent); i++) {
        is_sent = is_sent || sk_X509_value(sent, i) == certificate;
    }
    return is_sent || !shown->knows_authorities                 ? shown->setting
           : tls_files_is_from(certificate, "tls-ca-cert-file") ? "tls-ca-cert-file"
                                                                : "tls-ca-cert-dir";
}

static struct tls_span read_span(const struct shown *shown, int place)
{
    X509 *certificate = sk_X509_value(shown->chain, place);
    struct tls_span span = {.is_ca = place > 0,
                            .setting = place > 0 ? find_setting(shown, certificate) : shown->setting};
    struct tm first = {0}, last = {0};
    (void)ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &first);
    (void)ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &last);
    span.first_s = timegm(&first);
    span.last_s = timegm(&last);
    span.whole_s = span.last_s - span.first_s;
    write_name(X509_get_subject_name(certificate), span.name);
    return span;
}

/* A renewed copy of a CA may take its place when it ends. True: one does, and *span now ends with it. */
static bool maybe_extend(const struct shown *shown, int place, struct tls_span *span)
{
    const struct shown later = look_at(*shown, span->last_s + 1);
    const int top = sk_X509_num(later.chain) - 1; /* a root may take the place of a cross-signed copy */
    struct tls_span next = {0};
    if (later.result == shown->result && top > 0) {
        next = read_span(&later, place < top ? place : top);
    }
    sk_X509_pop_free(later.chain, X509_free);
    if (!next.is_ca || next.last_s <= span->last_s || next.first_s > span->last_s + 1) {
        return false;
    }
    next.first_s = span->first_s;
    *span = next;
    return true;
}

static void add_spans(const struct shown *shown, struct tls_spans *spans)
{
    for (int i = 0; i < sk_X509_num(shown->chain) && i < TLS_SPANS_MAX / 2; i++) { /* there are two sides */
        struct tls_span *span = &spans->list[spans->count++];
        *span = read_span(shown, i);
        for (bool goes_on = span->is_ca; goes_on;) {
            goes_on = maybe_extend(shown, i, span);
        }
    }
}

static bool check_dates(const struct shown *shown, int64_t now_s, char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct tls_spans spans = {0};
    add_spans(shown, &spans);
    for (uint32_t i = 0; i < spans.count; i++) {
        if (tls_span_age(&spans.list[i], now_s) >= TLS_AGE_TOO_EARLY) {
            return tls_span_say(&spans.list[i], now_s, problem);
        }
    }
    return true;
}

/* ---- who signed it ------------------------------------------------------------------------------- */

static void name_issuer(const X509 *certificate, char name[NAME_BYTES_MAX])
{
    write_name(X509_get_issuer_name(certificate), name);
}

static bool check_for_members(const struct shown *shown, const struct wish *wish,
                              char problem[TLS_PROBLEM_BYTES_MAX])
{
    char name[NAME_BYTES_MAX];
    const int known = sk_X509_num(shown->chain);
    if (shown->result == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
        shown->result == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE) {
        name_issuer(sk_X509_value(shown->chain, known - 1), name);
        return tls_problem_say(problem,
                               "%s: members would refuse the certificate: it is signed by \"%s\", whose own "
                               "certificate is neither among the authorities here nor behind it in the file",
                               shown->setting, name);
    }
    if (shown->result != X509_V_OK) {
        return tls_problem_say(problem, "%s: members would refuse this node: %s", shown->setting,
                               tls_problem_of_certificate(shown->result));
    }
    return wish->member_name[0] == '\0' || tls_certificate_has_name(shown->certificate, wish->member_name) ||
           tls_problem_say(problem,
                           "%s: members would refuse the certificate: it does not have the name of members, "
                           "\"%.200s\" (tls-member-name)",
                           shown->setting, wish->member_name);
}

/* Authorities that have others between themselves and a certificate say where to get those. */
static bool has_issuer_to_fetch(const X509 *certificate)
{
    return X509_get_ext_by_NID(certificate, NID_info_access, -1) >= 0;
}

static bool check_for_clients(const struct shown *shown, const struct wish *wish,
                              char problem[TLS_PROBLEM_BYTES_MAX])
{
    char name[NAME_BYTES_MAX];
    X509 *certificate = shown->certificate;
    (void)wish;
    if (X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) != 1) {
        return tls_problem_say(problem,
                               "%s: clients may refuse the certificate: it is not made for servers (extended "
                               "key usage)",
                               shown->setting);
    }
    if (sk_X509_num(shown->chain) > 1 || X509_self_signed(certificate, 0) == 1 ||
        (!shown->knows_authorities && !has_issuer_to_fetch(certificate))) {
        return true;
    }
    name_issuer(certificate, name);
    return tls_problem_say(problem,
                           "%s: clients may refuse the certificate: it is signed by \"%s\", whose own "
                           "certificate is missing: put it behind that of this node",
                           shown->setting, name);
}

/* ---- renewals ------------------------------------------------------------------------------------ */

static X509 *top_of(const struct shown *shown)
{
    return sk_X509_value(shown->chain, sk_X509_num(shown->chain) - 1);
}

/* An authority that is not known here may be known to clients. So it counts only if the old chain was known,
 * or had an intermediate. */
static bool check_chain_is_whole(const struct shown *old, const struct shown *new,
                                 char problem[TLS_PROBLEM_BYTES_MAX])
{
    char name[NAME_BYTES_MAX];
    const bool has_shrunk = sk_X509_num(new->chain) == 1 && sk_X509_num(old->chain) > 1;
    if (top_of(old) == NULL || top_of(new) == NULL || new->result == X509_V_OK ||
        X509_self_signed(top_of(new), 0) == 1 || X509_issuer_name_cmp(top_of(old), top_of(new)) == 0 ||
        (old->result != X509_V_OK && !has_shrunk)) {
        return true;
    }
    name_issuer(top_of(new), name);
    return tls_problem_say(
        problem,
        "%s: the new certificate is signed by \"%s\", whose own certificate is missing: add it to the file",
        new->setting, name);
}

static bool check_renewed(SSL_CTX *in_force, struct shown side, int64_t now_s,
                          char problem[TLS_PROBLEM_BYTES_MAX])
{
    const struct shown new = look_at(side, now_s);
    side.ssl = in_force;
    const struct shown old = look_at(side, now_s);
    const bool has_old_ended = !check_dates(&old, now_s, problem);
    const bool is_same =
        old.certificate != NULL && new.certificate != NULL &&X509_cmp(old.certificate, new.certificate) == 0;
    const bool is_good = check_dates(&new, now_s, problem) &&
                         (has_old_ended || is_same || check_chain_is_whole(&old, &new, problem));
    sk_X509_pop_free(old.chain, X509_free);
    sk_X509_pop_free(new.chain, X509_free);
    return is_good;
}

bool tls_check_renewal_of_client(SSL_CTX *in_force, SSL_CTX *renewed, int64_t now_s,
                                 char problem[TLS_PROBLEM_BYTES_MAX])
{
    return check_renewed(in_force, (struct shown){.setting = "--cert", .ssl = renewed, .dials = true}, now_s,
                         problem);
}

bool tls_check_renewal(const struct tls_context *in_force, const struct tls_context *renewed, int64_t now_s,
                       char problem[TLS_PROBLEM_BYTES_MAX])
{
    static const enum tls_role SIDES[] = {TLS_ACCEPT_CLIENT, TLS_DIAL};
    bool is_good = true;
    for (size_t i = 0; i < sizeof SIDES / sizeof *SIDES && is_good; i++) {
        struct shown side = {.dials = SIDES[i] == TLS_DIAL,
                             .knows_authorities = tls_context_has_authorities(renewed)};
        SSL_CTX *old = tls_context_side(in_force != NULL ? in_force : renewed, SIDES[i], &side.setting);
        side.ssl = tls_context_side(renewed, SIDES[i], &side.setting);
        is_good = check_renewed(old, side, now_s, problem);
    }
    return is_good;
}

bool tls_check_keeps_host(const struct tls_context *in_force, const struct tls_context *renewed,
                          const char *host, char problem[TLS_PROBLEM_BYTES_MAX])
{
    const char *setting;
    X509 *old = SSL_CTX_get0_certificate(tls_context_side(in_force, TLS_ACCEPT_CLIENT, &setting));
    X509 *new = SSL_CTX_get0_certificate(tls_context_side(renewed, TLS_ACCEPT_CLIENT, &setting));
    if (X509_cmp(old, new) != 0 && tls_check_for_clients(in_force, problem) &&
        !tls_check_for_clients(renewed, problem)) {
        return false;
    }
    return !tls_certificate_is_for_host(old, host) || tls_certificate_is_for_host(new, host) ||
           tls_problem_say(problem,
                           "%s: the new certificate is not for %s, which this node announces to its clients",
                           setting, host);
}

/* ---- the interface ------------------------------------------------------------------------------- */

typedef bool tls_check(const struct shown *shown, const struct wish *wish,
                       char problem[TLS_PROBLEM_BYTES_MAX]);

static bool check_side(const struct tls_context *context, enum tls_role role, tls_check *check,
                       const struct wish *wish, char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct shown shown = look(context, role, wish->now_s);
    const bool is_good = check(&shown, wish, problem);
    sk_X509_pop_free(shown.chain, X509_free);
    return is_good;
}

static bool check_sides(const struct tls_context *context, tls_check *check, const struct wish *wish,
                        char problem[TLS_PROBLEM_BYTES_MAX])
{
    return check_side(context, TLS_ACCEPT_MEMBER, check, wish, problem) &&
           check_side(context, TLS_DIAL, check, wish, problem);
}

bool tls_check_for_members(const struct tls_context *context, const char *member_name,
                           char problem[TLS_PROBLEM_BYTES_MAX])
{
    return check_sides(context, check_for_members, &(struct wish){time(NULL), member_name}, problem);
}

bool tls_check_for_clients(const struct tls_context *context, char problem[TLS_PROBLEM_BYTES_MAX])
{
    return check_side(context, TLS_ACCEPT_CLIENT, check_for_clients, &(struct wish){.now_s = time(NULL)},
                      problem);
}

void tls_check_get_spans(const struct tls_context *context, int64_t now_s, struct tls_spans *spans)
{
    static const enum tls_role SIDES[] = {TLS_ACCEPT_MEMBER, TLS_DIAL};
    spans->count = 0;
    for (size_t i = 0; i < sizeof SIDES / sizeof *SIDES; i++) {
        const struct shown shown = look(context, SIDES[i], now_s);
        add_spans(&shown, spans);
        sk_X509_pop_free(shown.chain, X509_free);
    }
}

bool tls_check_same(const struct tls_context *one, const struct tls_context *other)
{
    const char *setting;
    for (enum tls_role role = TLS_ACCEPT_CLIENT; role <= TLS_DIAL; role++) {
        if (X509_cmp(SSL_CTX_get0_certificate(tls_context_side(one, role, &setting)),
                     SSL_CTX_get0_certificate(tls_context_side(other, role, &setting))) != 0) {
            return false;
        }
    }
    return true;
}
