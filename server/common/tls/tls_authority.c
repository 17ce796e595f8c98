/* tls_authority.c: see tls_authority.h. */
#include "tls_authority.h"

#include "allocate.h"
#include "tls_constraints.h"

#include <assert.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DAY_S = 86400, AUTHORITY_DAYS = 20 * 365, SERIAL_BITS = 127, NAME_BYTES_MAX = 32 };

/* For calls that fail only when memory or random numbers run out. */
static void must(bool has_worked)
{
    assert(has_worked);
}

/* ---- making certificates ------------------------------------------------------------------------- */

static void add_extension(X509 *certificate, X509 *issuer, int kind, const char *value)
{
    X509V3_CTX context;

    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, kind, value);

    must(extension != NULL && X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
}

/* It is valid from `first_s` to `last_s`, counted from now. It still needs an issuer and a signature. */
static struct tls_identity begin(const char *name, long first_s, long last_s)
{
    const struct tls_identity identity = {.certificate = X509_new(),
                                          .key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256")};
    X509 *certificate = identity.certificate;
    BIGNUM *serial = BN_new();

    must(certificate != NULL && identity.key != NULL && serial != NULL);
    must(BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1);
    must(BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate)) != NULL);
    must(X509_set_version(certificate, X509_VERSION_3) == 1);
    must(X509_set_pubkey(certificate, identity.key) == 1);
    must(X509_gmtime_adj(X509_getm_notBefore(certificate), first_s) != NULL);
    must(X509_gmtime_adj(X509_getm_notAfter(certificate), last_s) != NULL);
    must(X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName, MBSTRING_ASC,
                                    (const unsigned char *)name, -1, -1, 0) == 1);
    add_extension(certificate, NULL, NID_subject_key_identifier, "hash");
    BN_free(serial);
    return identity;
}

/* Without a digest, OpenSSL takes the one that fits the key. */
static bool sign(X509 *certificate, const struct tls_identity *authority)
{
    must(X509_set_issuer_name(certificate, X509_get_subject_name(authority->certificate)) == 1);
    return X509_sign(certificate, authority->key, NULL) > 0;
}

void tls_authority_create(struct tls_identity *authority)
{
    char name[NAME_BYTES_MAX]; /* two CAs in one file need two names */

    (void)snprintf(name, sizeof name, "kvd CA %08x", (unsigned)randombytes_random());
    *authority = begin(name, -DAY_S, (long)AUTHORITY_DAYS * DAY_S);
    add_extension(authority->certificate, NULL, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    add_extension(authority->certificate, NULL, NID_key_usage, "critical,keyCertSign,cRLSign");
    must(sign(authority->certificate, authority));
}

static void add_hosts(X509 *certificate, const struct tls_wanted_certificate *wanted)
{
    GENERAL_NAMES *names = GENERAL_NAMES_new();

    for (size_t i = 0; i < wanted->hosts_count; i++) {
        ASN1_OCTET_STRING *address = a2i_IPADDRESS(wanted->hosts[i]);
        GENERAL_NAME *name =
            a2i_GENERAL_NAME(NULL, NULL, NULL, address != NULL ? GEN_IPADD : GEN_DNS, wanted->hosts[i], 0);

        must(names != NULL && name != NULL && sk_GENERAL_NAME_push(names, name) > 0);
        ASN1_OCTET_STRING_free(address);
    }
    must(wanted->hosts_count == 0 || X509_add1_ext_i2d(certificate, NID_subject_alt_name, names, 0, 0) == 1);
    GENERAL_NAMES_free(names);
}

static bool issue(const struct tls_identity *authority, const struct tls_wanted_certificate *wanted,
                  struct tls_identity *issued, char problem[TLS_PROBLEM_BYTES_MAX])
{
    const long first_s = -wanted->lifetime_s / 4;

    if (X509_check_ca(authority->certificate) == 0) {
        return tls_problem_say(problem, "tls-ca-key-file: its certificate is not that of a CA");
    }
    /* With its blank it is no user's name, and no DNS name that a CA's constraints would apply to. */
    *issued = begin("kvd node", first_s, first_s + wanted->lifetime_s);
    add_extension(issued->certificate, authority->certificate, NID_authority_key_identifier, "keyid,issuer");
    add_extension(issued->certificate, NULL, NID_basic_constraints, "critical,CA:FALSE");
    add_extension(issued->certificate, NULL, NID_key_usage, "critical,digitalSignature");
    add_extension(issued->certificate, NULL, NID_ext_key_usage, "serverAuth,clientAuth");
    add_hosts(issued->certificate, wanted);
    if (!sign(issued->certificate, authority)) {
        tls_identity_deinit(issued);
        return tls_problem_say(problem, "tls-ca-key-file: this key cannot sign: %s", tls_problem_of_call());
    }
    return true;
}

/* True: a certificate with all these hosts has taken the place of `issued`. */
static bool maybe_replace(const struct tls_identity *authority, const struct tls_wanted_certificate *wanted,
                          struct tls_identity *issued)
{
    char problem[TLS_PROBLEM_BYTES_MAX];
    struct tls_identity trial = {0};

    if (!issue(authority, wanted, &trial, problem) ||
        !tls_constraints_allow(trial.certificate, authority, wanted->directory)) {
        tls_identity_deinit(&trial);
        return false;
    }
    tls_identity_deinit(issued);
    *issued = trial;
    return true;
}

bool tls_authority_issue(const struct tls_identity *authority, const struct tls_wanted_certificate *wanted,
                         struct tls_identity *issued, char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct tls_wanted_certificate allowed = *wanted;

    assert(wanted->needed_count <= wanted->hosts_count);
    allowed.hosts_count = wanted->needed_count;
    if (!issue(authority, &allowed, issued, problem)) {
        return false;
    }
    if (wanted->needed_count == wanted->hosts_count || maybe_replace(authority, wanted, issued)) {
        return true;
    }
    const char **hosts = allocate_copy(wanted->hosts, wanted->hosts_count * sizeof *hosts);

    allowed.hosts = hosts;
    for (size_t i = wanted->needed_count; i < wanted->hosts_count; i++) {
        hosts[allowed.hosts_count++] = wanted->hosts[i];
        if (!maybe_replace(authority, &allowed, issued)) {
            allowed.hosts_count--;
        }
    }
    free(hosts);
    return true;
}

/* ---- handing it on ------------------------------------------------------------------------------- */

static void take_text(BIO *memory, struct byte_buffer *to)
{
    char *text = NULL;
    const long size = BIO_get_mem_data(memory, &text);

    byte_buffer_append(to, text, (size_t)size);
    BIO_free(memory);
}

void tls_authority_write_certificates(const struct tls_identity *authority, struct byte_buffer *to)
{
    BIO *memory = BIO_new(BIO_s_mem());

    must(memory != NULL && PEM_write_bio_X509(memory, authority->certificate) == 1);
    for (int i = 0; i < sk_X509_num(authority->chain); i++) {
        must(PEM_write_bio_X509(memory, sk_X509_value(authority->chain, i)) == 1);
    }
    take_text(memory, to);
}

void tls_authority_write_key(const struct tls_identity *authority, struct byte_buffer *to)
{
    BIO *memory = BIO_new(BIO_s_mem());

    must(memory != NULL && PEM_write_bio_PrivateKey(memory, authority->key, NULL, NULL, 0, NULL, NULL) == 1);
    take_text(memory, to);
}

/* ---- knowing it by its fingerprint --------------------------------------------------------------- */

void tls_authority_fingerprint(const X509 *certificate, char to[TLS_FINGERPRINT_BYTES])
{
    uint8_t digest[SHA256_DIGEST_LENGTH];

    must(X509_digest(certificate, EVP_sha256(), digest, NULL) == 1);
    (void)sodium_bin2hex(to, TLS_FINGERPRINT_BYTES, digest, sizeof digest);
}

/* `text` may have capitals and colons, as openssl prints it. */
static bool has_fingerprint(const X509 *certificate, const char *text)
{
    uint8_t digest[SHA256_DIGEST_LENGTH], wanted[SHA256_DIGEST_LENGTH];
    size_t size = 0;

    return sodium_hex2bin(wanted, sizeof wanted, text, strlen(text), ":", &size, NULL) == 0 &&
           size == sizeof wanted && X509_digest(certificate, EVP_sha256(), digest, NULL) == 1 &&
           memcmp(digest, wanted, size) == 0;
}

static int verify_pinned(X509_STORE_CTX *check, void *fingerprint)
{
    STACK_OF(X509) *sent = X509_STORE_CTX_get0_untrusted(check), *trusted = sk_X509_new_null();

    must(trusted != NULL);
    for (int i = 0; i < sk_X509_num(sent); i++) {
        if (has_fingerprint(sk_X509_value(sent, i), fingerprint)) {
            must(sk_X509_push(trusted, sk_X509_value(sent, i)) > 0);
        }
    }
    X509_STORE_CTX_set0_trusted_stack(check, trusted);
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN); /* it may be an intermediate CA */
    const bool is_trusted = X509_verify_cert(check) == 1;

    sk_X509_free(trusted);
    return is_trusted;
}

void tls_authority_pin(SSL_CTX *context, char *fingerprint)
{
    SSL_CTX_set_cert_verify_callback(context, verify_pinned, fingerprint);
}
