/* tls_users.c: see tls_users.h. */
#include "tls_users.h"

#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

static void add_name(const ASN1_STRING *name, char to[TLS_USERS_BYTES_MAX])
{
    unsigned char *text = NULL;
    const int size = ASN1_STRING_to_UTF8(&text, name);
    const size_t used = strlen(to);
    if (size > 0 && used + (size_t)size + 1 < TLS_USERS_BYTES_MAX &&
        memchr(text, ' ', (size_t)size) == NULL && memchr(text, '\0', (size_t)size) == NULL) {
        (void)snprintf(to + used, TLS_USERS_BYTES_MAX - used, "%.*s ", size, (const char *)text);
    }
    OPENSSL_free(text);
}

static void add_common_name(const X509 *certificate, char to[TLS_USERS_BYTES_MAX])
{
    const X509_NAME *subject = X509_get_subject_name(certificate);
    const int place = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (place >= 0) {
        add_name(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, place)), to);
    }
}

static void add_uris(const X509 *certificate, char to[TLS_USERS_BYTES_MAX])
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type == GEN_URI) {
            add_name(name->d.uniformResourceIdentifier, to);
        }
    }
    GENERAL_NAMES_free(names);
}

void tls_users_write(const X509 *certificate, enum tls_user_field field, char to[TLS_USERS_BYTES_MAX])
{
    to[0] = '\0';
    if (field == TLS_USER_CN) {
        add_common_name(certificate, to);
    } else if (field == TLS_USER_URI) {
        add_uris(certificate, to);
    }
}
