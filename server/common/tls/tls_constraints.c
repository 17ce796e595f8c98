/* tls_constraints.c: see tls_constraints.h. */
#include "tls_constraints.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

/* For calls that fail only when memory runs out. */
static void must(bool has_worked)
{
    if (!has_worked) {
        abort();
    }
}

/* The chain that OpenSSL builds. NULL: it refuses the certificate. */
static STACK_OF(X509) * verify(X509 *certificate, const struct tls_identity *authority, const char *directory)
{
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *check = X509_STORE_CTX_new();

    must(store != NULL && check != NULL && X509_STORE_add_cert(store, authority->certificate) == 1);
    for (int i = 0; i < sk_X509_num(authority->chain); i++) {
        must(X509_STORE_add_cert(store, sk_X509_value(authority->chain, i)) == 1);
    }
    const bool is_loaded = directory[0] == '\0' || X509_STORE_load_path(store, directory) == 1;

    must(X509_STORE_CTX_init(check, store, certificate, NULL) == 1);
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
    STACK_OF(X509) *chain =
        is_loaded && X509_verify_cert(check) == 1 ? X509_STORE_CTX_get1_chain(check) : NULL;

    X509_STORE_CTX_free(check);
    X509_STORE_free(store);
    return chain;
}

static bool is_allowed_by(X509 *certificate, const X509 *authority)
{
    NAME_CONSTRAINTS *constraints = X509_get_ext_d2i(authority, NID_name_constraints, NULL, NULL);
    const bool is_allowed =
        constraints == NULL || NAME_CONSTRAINTS_check(certificate, constraints) == X509_V_OK;

    NAME_CONSTRAINTS_free(constraints);
    return is_allowed;
}

/* A renewed or cross-signed CA has several copies. OpenSSL has chosen one, and a client may choose another.
 * `chain` grows by all that could be above the certificate. */
static bool do_copies_allow(X509 *certificate, STACK_OF(X509) * chain, const struct tls_identity *authority)
{
    for (int below = 0; below < sk_X509_num(chain); below++) {
        for (int i = -1; i < sk_X509_num(authority->chain); i++) {
            X509 *copy = i < 0 ? authority->certificate : sk_X509_value(authority->chain, i);

            if (X509_check_issued(copy, sk_X509_value(chain, below)) != X509_V_OK) {
                continue;
            }
            if (!is_allowed_by(certificate, copy)) {
                return false;
            }
            must(X509_add_cert(chain, copy, X509_ADD_FLAG_UP_REF | X509_ADD_FLAG_NO_DUP) == 1);
        }
    }
    return true;
}

bool tls_constraints_allow(X509 *certificate, const struct tls_identity *authority, const char *directory)
{
    STACK_OF(X509) *chain = verify(certificate, authority, directory);
    const bool is_allowed = chain != NULL && do_copies_allow(certificate, chain, authority);

    sk_X509_pop_free(chain, X509_free);
    ERR_clear_error();
    return is_allowed;
}
