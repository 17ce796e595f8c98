/* tls_certificates_context.c: contexts of the server; apart, for tests that do not link it. */
#include "tls_certificates.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { PATH_BYTES_MAX = 512 };

struct tls_options tls_certificates_no_options(void)
{
    return (struct tls_options){.cert_file = "",
                                .key_file = "",
                                .key_file_pass = "",
                                .client_cert_file = "",
                                .client_key_file = "",
                                .client_key_file_pass = "",
                                .ca_cert_file = "",
                                .ca_cert_dir = "",
                                .protocols = "",
                                .ciphers = "",
                                .ciphersuites = ""};
}

struct tls_context *tls_certificates_context(const char *folder, const char *name, const char *authority,
                                             enum tls_clients clients)
{
    char cert_file[PATH_BYTES_MAX], key_file[PATH_BYTES_MAX], ca_file[PATH_BYTES_MAX];
    char problem[TLS_PROBLEM_BYTES_MAX] = "";
    struct tls_options options = tls_certificates_no_options();
    (void)snprintf(cert_file, sizeof cert_file, "%s/%s.crt", folder, name);
    (void)snprintf(key_file, sizeof key_file, "%s/%s.key", folder, name);
    (void)snprintf(ca_file, sizeof ca_file, "%s/%s.crt", folder, authority);
    options.cert_file = cert_file;
    options.key_file = key_file;
    options.ca_cert_file = ca_file;
    options.clients = clients;
    struct tls_context *context = tls_context_create(&options, problem);
    if (context == NULL) {
        fail_msg("%s", problem);
    }
    return context;
}
