/* tls_certificates.c: see tls_certificates.h. */
#include "tls_certificates.h"

#include "temp_directory.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { DAY_S = 24 * 60 * 60, PATH_BYTES_MAX = 512 };

static FILE *open_file(const char *folder, const char *name, const char *ending, const char *mode)
{
    char path[PATH_BYTES_MAX];
    (void)snprintf(path, sizeof path, "%s/%s.%s", folder, name, ending);
    FILE *file = fopen(path, mode);
    assert_non_null(file);
    return file;
}

static void add_extension(X509 *certificate, int which, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, which, value);
    assert_non_null(extension);
    assert_int_equal(X509_add_ext(certificate, extension, -1), 1);
    X509_EXTENSION_free(extension);
}

static void set_name(X509_NAME *name, const char *text)
{
    assert_int_equal(
        X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)text, -1, -1, 0), 1);
}

static void write_files(const char *folder, const struct certificate_order *order, X509 *certificate,
                        EVP_PKEY *key)
{
    FILE *file = open_file(folder, order->name, "crt", "w");
    assert_int_equal(PEM_write_X509(file, certificate), 1);
    assert_int_equal(fclose(file), 0);
    file = open_file(folder, order->name, "key", "w");
    const EVP_CIPHER *cipher = order->key_pass == NULL ? NULL : EVP_aes_256_cbc();
    assert_int_equal(PEM_write_PKCS8PrivateKey(file, key, cipher, order->key_pass,
                                               order->key_pass == NULL ? 0 : (int)strlen(order->key_pass),
                                               NULL, NULL),
                     1);
    assert_int_equal(fclose(file), 0);
}

void tls_certificates_make(const char *folder, const struct certificate_order *order)
{
    static long serial;
    const bool is_default = order->first_day == 0 && order->last_day == 0;
    const char *authority = order->authority == NULL ? order->name : order->authority;
    EVP_PKEY *key = EVP_EC_gen("P-256"), *authority_key = key;
    X509 *certificate = X509_new();
    assert_true(key != NULL && certificate != NULL);
    assert_int_equal(X509_set_version(certificate, X509_VERSION_3), 1);
    assert_int_equal(ASN1_INTEGER_set(X509_get_serialNumber(certificate), ++serial), 1);
    assert_non_null(
        X509_gmtime_adj(X509_getm_notBefore(certificate), is_default ? -DAY_S : order->first_day * DAY_S));
    assert_non_null(
        X509_gmtime_adj(X509_getm_notAfter(certificate), is_default ? 10 * DAY_S : order->last_day * DAY_S));
    set_name(X509_get_subject_name(certificate), order->name);
    set_name(X509_get_issuer_name(certificate), authority);
    assert_int_equal(X509_set_pubkey(certificate, key), 1);
    add_extension(certificate, NID_basic_constraints,
                  order->authority == NULL || order->may_sign ? "CA:TRUE" : "CA:FALSE");
    if (order->usage != NULL) {
        add_extension(certificate, NID_ext_key_usage, order->usage);
    }
    if (order->authority != NULL) {
        FILE *file = open_file(folder, order->authority, "key", "r");
        authority_key = PEM_read_PrivateKey(file, NULL, NULL, NULL);
        assert_non_null(authority_key);
        assert_int_equal(fclose(file), 0);
    }
    assert_true(X509_sign(certificate, authority_key, EVP_sha256()) > 0);
    write_files(folder, order, certificate, key);
    if (authority_key != key) {
        EVP_PKEY_free(authority_key);
    }
    EVP_PKEY_free(key);
    X509_free(certificate);
}

void tls_certificates_make_usual(const char *folder)
{
    tls_certificates_make(folder, &(struct certificate_order){.name = "ca"});
    tls_certificates_make(folder, &(struct certificate_order){.name = "node", .authority = "ca"});
}
