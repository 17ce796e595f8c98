/* test_tls_context.c: what is wrong with certificates and keys is said with the file and the setting. */
#include "tls_context.h"

#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char *folder;

static int set_up(void **state)
{
    (void)state;
    folder = temp_directory_create();
    tls_certificates_make_usual(folder);
    tls_certificates_make(folder, &(struct certificate_order){.name = "other", .authority = "ca"});
    tls_certificates_make(
        folder, &(struct certificate_order){.name = "locked", .authority = "ca", .key_pass = "pa55"});
    char *path = temp_directory_join(folder, "text");
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs("no certificate\n", file) >= 0);
    assert_int_equal(fclose(file), 0);
    free(path);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    temp_directory_remove(folder);
    return 0;
}

/* As in the settings, without the folder. */
struct row {
    const char *cert, *key, *pass, *ca, *protocols, *ciphers, *ciphersuites;
    enum tls_clients clients;
    const char *problem; /* NULL: it is good; the folder stands as @ */
};

static char *join(const char *name)
{
    char *path = name == NULL ? strdup("") : temp_directory_join(folder, name);
    assert_non_null(path);
    return path;
}

static struct tls_context *make(const struct row *row, char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct tls_options options = tls_certificates_no_options();
    char *cert = join(row->cert), *key = join(row->key), *ca = join(row->ca);
    options.cert_file = cert;
    options.key_file = key;
    options.ca_cert_file = ca;
    options.key_file_pass = row->pass == NULL ? "" : row->pass;
    options.protocols = row->protocols == NULL ? "" : row->protocols;
    options.ciphers = row->ciphers == NULL ? "" : row->ciphers;
    options.ciphersuites = row->ciphersuites == NULL ? "" : row->ciphersuites;
    options.clients = row->clients;
    problem[0] = '\0';
    struct tls_context *context = tls_context_create(&options, problem);
    free(cert);
    free(key);
    free(ca);
    return context;
}

static void check(const struct row *row)
{
    char problem[TLS_PROBLEM_BYTES_MAX], shown[2 * TLS_PROBLEM_BYTES_MAX] = "";
    struct tls_context *context = make(row, problem);
    const char *at = strstr(problem, folder);
    if (at == NULL) {
        (void)snprintf(shown, sizeof shown, "%s", problem);
    } else {
        (void)snprintf(shown, sizeof shown, "%.*s@%s", (int)(at - problem), problem, at + strlen(folder));
    }
    assert_string_equal(shown, row->problem == NULL ? "" : row->problem);
    assert_int_equal(context != NULL, row->problem == NULL);
    tls_context_unref(context);
}

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(each_problem_names_its_file_and_setting)
{
    static const struct row rows[] = {
        {.cert = "node.crt", .key = "node.key"},
        {.cert = "node.crt", .key = "node.key", .ca = "ca.crt", .clients = TLS_CLIENTS_MUST_SHOW},
        {.cert = "locked.crt", .key = "locked.key", .pass = "pa55"},
        {.cert = "node.crt", .key = "node.key", .protocols = "tlsv1.3"},
        {.cert = "node.crt", .key = "node.key", .protocols = " TLSv1.2 TLSv1.3 "},
        {.cert = "node.crt", .key = "node.key", .ciphers = "HIGH", .ciphersuites = "TLS_AES_128_GCM_SHA256"},
        {.problem = "TLS needs a certificate and its key: set tls-cert-file and tls-key-file"},
        {.cert = "node.crt",
         .problem = "TLS needs a certificate and its key: set tls-cert-file and "
                    "tls-key-file"},
        {.cert = "none",
         .key = "node.key",
         .problem = "tls-cert-file: cannot read @/none: No such file or "
                    "directory"},
        {.cert = "node.crt",
         .key = "none",
         .problem = "tls-key-file: cannot read @/none: No such file or "
                    "directory"},
        {.cert = "text",
         .key = "node.key",
         .problem = "tls-cert-file: there is no certificate in PEM form "
                    "in @/text"},
        {.cert = "node.key",
         .key = "node.key",
         .problem = "tls-cert-file: there is no certificate in PEM form in @/node.key, but a key"},
        {.cert = "node.crt", .key = "text", .problem = "tls-key-file: there is no key in PEM form in @/text"},
        {.cert = "node.crt",
         .key = "node.crt",
         .problem = "tls-key-file: there is no key in PEM form in @/node.crt, but a certificate"},
        {.cert = "other.crt",
         .key = "node.key",
         .problem = "tls-key-file: the key in @/node.key does not "
                    "belong to the certificate in tls-cert-file"},
        {.cert = "locked.crt",
         .key = "locked.key",
         .problem = "tls-key-file-pass: the key in @/locked.key "
                    "needs a password, and there is none"},
        {.cert = "locked.crt",
         .key = "locked.key",
         .pass = "wrong",
         .problem = "tls-key-file-pass: this is not the password of the key in @/locked.key"},
        {.cert = "node.crt",
         .key = "node.key",
         .ca = "text",
         .problem = "tls-ca-cert-file: there is no "
                    "certificate in PEM form in @/text"},
        {.cert = "node.crt",
         .key = "node.key",
         .clients = TLS_CLIENTS_MUST_SHOW,
         .problem =
             "to check the certificates of clients, TLS needs their authority: set tls-ca-cert-file or "
             "tls-ca-cert-dir, or tls-auth-clients no"},
        {.cert = "node.crt",
         .key = "node.key",
         .protocols = "TLSv1.3 TLSv1.1",
         .problem = "tls-protocols: \"TLSv1.1\" is none of TLSv1.2 and TLSv1.3"},
        {.cert = "node.crt",
         .key = "node.key",
         .ciphers = "NONE-SUCH",
         .problem = "tls-ciphers: OpenSSL knows none of \"NONE-SUCH\""},
        {.cert = "node.crt",
         .key = "node.key",
         .ciphersuites = "NONE-SUCH",
         .problem = "tls-ciphersuites: OpenSSL does not know all of \"NONE-SUCH\""},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        check(&rows[i]);
    }
}
