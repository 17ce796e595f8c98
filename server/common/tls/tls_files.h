/* tls_files.h: certificates and keys, from files as people save them: with a byte-order mark, in UTF-16, with
 * Windows line ends, indented, key and certificate in one file, and those that follow in any order.
 *
 * The server and kvcli share it, so that both say the same of the same mistake. A problem is a sentence
 * without its full stop, which begins with the name of the setting or flag.
 */
#ifndef TLS_FILES_H
#define TLS_FILES_H

#include "tls_problem.h"

#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A file, and the setting or flag that names it. */
struct tls_file {
    const char *name, *path;
};

struct tls_identity_files {
    struct tls_file certificate, key;
    const char *pass_name, *pass; /* of the key; "": none */
};

/* What one side of a connection shows, and the key with which it proves that this is its own. */
struct tls_identity {
    X509 *certificate;
    STACK_OF(X509) * chain; /* the others of the file: first whoever signed it, then whoever signed that */
    EVP_PKEY *key;
};

/* False: `problem` says why not, and there is nothing to deinit. */
bool tls_identity_read(struct tls_identity *identity, const struct tls_identity_files *files,
                       char problem[TLS_PROBLEM_BYTES_MAX]) __attribute__((warn_unused_result));
/* The problem is that both can be read, but the key is that of another certificate. */
bool tls_files_is_other_key(const char *problem);
void tls_identity_deinit(struct tls_identity *identity); /* {0} is fine */

/* Puts them into a context, which keeps its own references. */
bool tls_files_load_identity(SSL_CTX *context, const struct tls_identity_files *files,
                             char problem[TLS_PROBLEM_BYTES_MAX]) __attribute__((warn_unused_result));
/* Their signature counts from now on in this store. */
bool tls_files_load_authorities(X509_STORE *store, const struct tls_file *file,
                                char problem[TLS_PROBLEM_BYTES_MAX]) __attribute__((warn_unused_result));
/* That call has loaded this certificate, from the file of the setting `name`. */
bool tls_files_is_from(X509 *authority, const char *name);
bool tls_files_load_directory(X509_STORE *store, const struct tls_file *directory,
                              char problem[TLS_PROBLEM_BYTES_MAX]) __attribute__((warn_unused_result));
/* For SSL_CTX_set_client_CA_list(): the names of the authorities in the store, and in the directory ("":
 * none), by which clients choose among their certificates. None if they are too many for one message. */
STACK_OF(X509_NAME) * tls_files_name_authorities(X509_STORE *store, const char *directory);

/* A number that changes when one of these files or directories does. A path may be NULL or "". */
uint64_t tls_files_stamp(const char *const *paths, size_t count);

/* The key can be read with a password only. */
bool tls_files_key_is_encrypted(const char *path);

#endif
