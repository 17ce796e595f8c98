/* tls_files.c: see tls_files.h. */
#include "tls_files.h"

#include "allocate.h"
#include "typed_text.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define OTHER_KEY " does not belong to the certificate in "

enum {
    FILE_BYTES_MAX = 16 << 20,
    NAMES_BYTES_MAX = 16 << 10, /* Java takes 32 KiB, with all else that is in the message */
};

/* ---- reading --------------------------------------------------------------------------------------- */

struct bytes {
    uint8_t *bytes; /* malloc'ed */
    size_t size;
};

static void forget_bytes(struct bytes *file)
{
    explicit_bzero(file->bytes, file->size); /* there may be a key in it */
    free(file->bytes);
    *file = (struct bytes){0};
}

static bool read_bytes(const struct tls_file *file, struct bytes *to, char problem[TLS_PROBLEM_BYTES_MAX])
{
    *to = (struct bytes){
        .bytes = allocate_zeroed(1, FILE_BYTES_MAX + 1)}; /* the system gives what is used of it */
    FILE *opened = fopen(file->path, "re");
    to->size = opened == NULL ? 0 : fread(to->bytes, 1, FILE_BYTES_MAX + 1, opened);
    const char *reason = opened == NULL || ferror(opened) ? strerror(errno)
                         : to->size == 0                  ? "it is empty"
                         : to->size > FILE_BYTES_MAX      ? "it is too large"
                                                          : NULL;
    if (opened != NULL) {
        (void)fclose(opened);
    }
    if (reason != NULL) {
        forget_bytes(to);
        (void)tls_problem_say(problem, "%s: cannot read %.400s: %s", file->name, file->path, reason);
    }
    return reason == NULL;
}

/* How long the end of a line is that begins here; 0: none does. JSON and variables have "\n" for it. */
static size_t line_end_size(const char *at)
{
    static const char *const ends[] = {"\r\n", "\n", "\r", "\\r\\n", "\\n"};
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        if (strncmp(at, ends[i], strlen(ends[i])) == 0) {
            return strlen(ends[i]);
        }
    }
    return 0;
}

/* OpenSSL knows the ends of Unix and Windows, and wants lines that are not indented, as they are in YAML. */
static void tidy_lines(char *text)
{
    char *to = text;
    for (const char *at = text; *at != '\0';) {
        const size_t end = line_end_size(at);
        const bool is_indent = (*at == ' ' || *at == '\t') && (to == text || to[-1] == '\n');
        const char c = end > 0 ? '\n' : *at;
        at += end > 0 ? end : 1;
        if (!is_indent) {
            *to++ = c;
        }
    }
    *to = '\0';
}

/* ---- what is there instead ------------------------------------------------------------------------- */

enum kind { CERTIFICATE, KEY };

static const char *const kind_names[] = {"certificate", "key"};

/* NULL: it is none of these. The command writes PEM. */
static const char *find_binary(const struct bytes *file, const char **command)
{
    const unsigned char *at = file->bytes;
    if (file->bytes[0] != 0x30) { /* a sequence */
        return NULL;
    }
    X509 *certificate = d2i_X509(NULL, &at, (long)file->size);
    X509_free(certificate);
    if (certificate != NULL) {
        *command = "openssl x509 -inform DER";
        return "a certificate in DER form";
    }
    at = file->bytes;
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &at, (long)file->size);
    EVP_PKEY_free(key);
    if (key != NULL) {
        *command = "openssl pkey -inform DER";
        return "a key in DER form";
    }
    at = file->bytes;
    PKCS12 *archive = d2i_PKCS12(NULL, &at, (long)file->size);
    PKCS12_free(archive);
    *command = "openssl pkcs12 -nodes";
    return archive != NULL ? "a PKCS#12 archive" : NULL;
}

static const char KEY_ITSELF[] = "a key";

static const char *find_other(const char *text)
{
    static const struct {
        const char *label, *what;
    } others[] = {
        {"CERTIFICATE REQUEST-----", "a request, which an authority has yet to sign"},
        {"BEGIN OPENSSH PRIVATE KEY-----", "a key of OpenSSH"},
        {"PRIVATE KEY-----", KEY_ITSELF},
        {"PUBLIC KEY-----", "a public key"},
        {"BEGIN CERTIFICATE-----", "a certificate"},
        {"BEGIN PKCS7-----", "PKCS#7: convert it with openssl pkcs7 -print_certs"},
    };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        if (strstr(text, others[i].label) != NULL) {
            return others[i].what;
        }
    }
    return NULL;
}

static bool say_missing(const struct tls_file *file, enum kind kind, const char *other, const char *command,
                        char problem[TLS_PROBLEM_BYTES_MAX])
{
    ERR_clear_error();
    return tls_problem_say(problem, "%s: there is no %s in PEM form in %.400s%s%s%s%s", file->name,
                           kind_names[kind], file->path, other == NULL ? "" : ", but ",
                           other == NULL ? "" : other, command == NULL ? "" : ": convert it with ",
                           command == NULL ? "" : command);
}

static bool say_damaged(const struct tls_file *file, enum kind kind, char problem[TLS_PROBLEM_BYTES_MAX])
{
    return tls_problem_say(problem, "%s: the %s in %.300s is damaged: %s", file->name, kind_names[kind],
                           file->path, tls_problem_of_call());
}

/* *text is to be freed by OpenSSL. */
static BIO *open_text(const struct tls_file *file, enum kind kind, char **text,
                      char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct bytes bytes;
    const char *reason, *command = NULL;
    if (!read_bytes(file, &bytes, problem)) {
        return NULL;
    }
    const char *binary = find_binary(&bytes, &command);
    *text = binary == NULL ? typed_text_decode(bytes.bytes, bytes.size, &reason) : NULL;
    forget_bytes(&bytes);
    if (*text == NULL) {
        (void)say_missing(file, kind, binary, binary == NULL ? NULL : command, problem);
        return NULL;
    }
    tidy_lines(*text);
    BIO *opened = BIO_new_mem_buf(*text, -1);
    if (opened == NULL) {
        abort(); /* out of memory */
    }
    ERR_clear_error();
    return opened;
}

static void close_text(BIO *opened, char *text)
{
    BIO_free(opened);
    explicit_bzero(text, strlen(text));
    free(text);
    ERR_clear_error();
}

/* ---- certificates ---------------------------------------------------------------------------------- */

/* All of the file, in its order: at least one. NULL: `problem` says why. */
static STACK_OF(X509) * read_certificates(const struct tls_file *file, char problem[TLS_PROBLEM_BYTES_MAX])
{
    char *text;
    BIO *opened = open_text(file, CERTIFICATE, &text, problem);
    if (opened == NULL) {
        return NULL;
    }
    STACK_OF(X509) *all = sk_X509_new_null();
    for (X509 *one; (one = PEM_read_bio_X509_AUX(opened, NULL, NULL, NULL)) != NULL;) {
        if (all == NULL || sk_X509_push(all, one) == 0) {
            abort();
        }
    }
    const unsigned long error = ERR_peek_last_error();
    const bool is_whole = ERR_GET_LIB(error) == ERR_LIB_PEM && ERR_GET_REASON(error) == PEM_R_NO_START_LINE;
    if (is_whole && sk_X509_num(all) > 0) {
        close_text(opened, text);
        return all;
    }
    if (is_whole) {
        (void)say_missing(file, CERTIFICATE, find_other(text), NULL, problem);
    } else {
        (void)say_damaged(file, CERTIFICATE, problem);
    }
    close_text(opened, text);
    sk_X509_pop_free(all, X509_free);
    return NULL;
}

/* Takes the certificate that fits the key out of all of them. NULL: there is none. */
static X509 *take_own(STACK_OF(X509) * all, EVP_PKEY *key)
{
    for (int i = 0; i < sk_X509_num(all); i++) {
        if (X509_check_private_key(sk_X509_value(all, i), key) == 1) {
            return sk_X509_delete(all, i);
        }
    }
    ERR_clear_error();
    return NULL;
}

/* Each behind the one that it has signed, as TLS 1.2 wants it; then those that have signed none of them. */
static void sort_chain(X509 *own, STACK_OF(X509) * chain)
{
    X509 *last = own;
    for (int sorted = 0; sorted < sk_X509_num(chain); sorted++) {
        int at = sorted;
        while (at < sk_X509_num(chain) && X509_check_issued(sk_X509_value(chain, at), last) != X509_V_OK) {
            at++;
        }
        if (at == sk_X509_num(chain)) {
            return;
        }
        last = sk_X509_delete(chain, at);
        if (sk_X509_insert(chain, last, sorted) == 0) {
            abort();
        }
    }
}

/* ---- the key --------------------------------------------------------------------------------------- */

struct pass {
    const char *text;
    bool was_asked_for;
};

static int give_pass(char *to, int size, int is_for_writing, void *context)
{
    struct pass *pass = context;
    const size_t length = strlen(pass->text);
    (void)is_for_writing;
    pass->was_asked_for = true;
    if (length == 0 || length > (size_t)size) {
        return -1;
    }
    memcpy(to, pass->text, length);
    return (int)length;
}

static EVP_PKEY *read_key(const struct tls_identity_files *files, char problem[TLS_PROBLEM_BYTES_MAX])
{
    char *text;
    struct pass pass = {.text = files->pass};
    BIO *opened = open_text(&files->key, KEY, &text, problem);
    if (opened == NULL) {
        return NULL;
    }
    EVP_PKEY *key = PEM_read_bio_PrivateKey(opened, NULL, give_pass, &pass);
    if (key == NULL && pass.was_asked_for) {
        (void)tls_problem_say(problem,
                              files->pass[0] == '\0'
                                  ? "%s: the key in %.400s needs a password, and there is none"
                                  : "%s: this is not the password of the key in %.400s",
                              files->pass_name, files->key.path);
    } else if (key == NULL) {
        const char *other = find_other(text);
        (void)(other == KEY_ITSELF ? say_damaged(&files->key, KEY, problem)
                                   : say_missing(&files->key, KEY, other, NULL, problem));
    }
    close_text(opened, text);
    return key;
}

bool tls_files_key_is_encrypted(const char *path)
{
    char problem[TLS_PROBLEM_BYTES_MAX], *text;
    BIO *opened = open_text(&(struct tls_file){"", path}, KEY, &text, problem);
    const bool is_encrypted = opened != NULL && strstr(text, "ENCRYPTED") != NULL;
    if (opened != NULL) {
        close_text(opened, text);
    }
    return is_encrypted;
}

/* ---- the interface --------------------------------------------------------------------------------- */

bool tls_identity_read(struct tls_identity *identity, const struct tls_identity_files *files,
                       char problem[TLS_PROBLEM_BYTES_MAX])
{
    *identity = (struct tls_identity){0};
    identity->chain = read_certificates(&files->certificate, problem);
    identity->key = identity->chain == NULL ? NULL : read_key(files, problem);
    if (identity->key != NULL) {
        identity->certificate = take_own(identity->chain, identity->key);
        if (identity->certificate != NULL) {
            sort_chain(identity->certificate, identity->chain);
            return true;
        }
        (void)tls_problem_say(problem, "%s: the key in %.400s" OTHER_KEY "%s", files->key.name,
                              files->key.path, files->certificate.name);
    }
    tls_identity_deinit(identity);
    return false;
}

bool tls_files_is_other_key(const char *problem)
{
    const char *words = strstr(problem, OTHER_KEY);
    return words != NULL && strchr(words + strlen(OTHER_KEY), ' ') == NULL; /* only a setting follows */
}

void tls_identity_deinit(struct tls_identity *identity)
{
    X509_free(identity->certificate);
    sk_X509_pop_free(identity->chain, X509_free);
    EVP_PKEY_free(identity->key);
    *identity = (struct tls_identity){0};
}

bool tls_files_load_identity(SSL_CTX *context, const struct tls_identity_files *files,
                             char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct tls_identity identity;
    if (!tls_identity_read(&identity, files, problem)) {
        return false;
    }
    /* Without a chain OpenSSL adds the authorities that it knows. */
    STACK_OF(X509) *chain = sk_X509_num(identity.chain) > 0 ? identity.chain : NULL;
    const bool is_loaded =
        SSL_CTX_use_cert_and_key(context, identity.certificate, identity.key, chain, 1) == 1;
    tls_identity_deinit(&identity);
    return is_loaded ||
           tls_problem_say(problem, "%s: OpenSSL refuses the certificate in %.300s: %s",
                           files->certificate.name, files->certificate.path, tls_problem_of_call());
}

static bool is_authority(X509 *certificate)
{
    return X509_check_ca(certificate) != 0 || X509_self_signed(certificate, 0) == 1;
}

bool tls_files_load_authorities(X509_STORE *store, const struct tls_file *file,
                                char problem[TLS_PROBLEM_BYTES_MAX])
{
    STACK_OF(X509) *all = read_certificates(file, problem);
    bool has_authority = false;
    for (int i = 0; i < sk_X509_num(all); i++) {
        X509 *one = sk_X509_value(all, i);
        has_authority |= is_authority(one);
        if (X509_alias_set1(one, (const unsigned char *)file->name, -1) != 1 ||
            X509_STORE_add_cert(store, one) != 1) {
            abort(); /* out of memory: one that is there twice is none the less added */
        }
    }
    sk_X509_pop_free(all, X509_free);
    return all != NULL &&
           (has_authority ||
            tls_problem_say(problem, "%s: there is no authority in %.400s, only whom one has certified",
                            file->name, file->path));
}

bool tls_files_is_from(X509 *authority, const char *name)
{
    int size = 0;
    const unsigned char *alias = X509_alias_get0(authority, &size);
    return alias != NULL && (size_t)size == strlen(name) && memcmp(alias, name, (size_t)size) == 0;
}

/* "5ed36f99.0": how OpenSSL finds the certificate of an authority. */
static bool is_hash(const char *name)
{
    enum { DIGITS = 8 };
    return strspn(name, "0123456789abcdef") == DIGITS && name[DIGITS] == '.' &&
           name[DIGITS + 1 + strspn(name + DIGITS + 1, "0123456789")] == '\0';
}

bool tls_files_load_directory(X509_STORE *store, const struct tls_file *directory,
                              char problem[TLS_PROBLEM_BYTES_MAX])
{
    DIR *opened = opendir(directory->path);
    bool has_hashes = false;
    if (opened == NULL) {
        return tls_problem_say(problem, "%s: cannot read %.400s: %s", directory->name, directory->path,
                               strerror(errno));
    }
    for (const struct dirent *entry; !has_hashes && (entry = readdir(opened)) != NULL;) {
        has_hashes = is_hash(entry->d_name);
    }
    (void)closedir(opened);
    if (!has_hashes) {
        return tls_problem_say(problem,
                               "%s: OpenSSL finds no certificate in %.400s: run openssl rehash on it",
                               directory->name, directory->path);
    }
    return X509_STORE_load_path(store, directory->path) == 1 ||
           tls_problem_say(problem, "%s: %.300s: %s", directory->name, directory->path,
                           tls_problem_of_call());
}

/* OpenSSL itself reads a file when it looks for its authority. */
static void read_directory(X509_STORE *store, const char *path)
{
    DIR *opened = path[0] == '\0' ? NULL : opendir(path);
    char file[PATH_MAX];
    if (opened == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(opened)) != NULL;) {
        if (is_hash(entry->d_name) && snprintf(file, sizeof file, "%s/%s", path, entry->d_name) < PATH_MAX) {
            (void)X509_STORE_load_file(store, file);
        }
    }
    (void)closedir(opened);
    ERR_clear_error();
}

STACK_OF(X509_NAME) * tls_files_name_authorities(X509_STORE *store, const char *directory)
{
    STACK_OF(X509_NAME) *names = sk_X509_NAME_new_null();
    int bytes = 0;
    read_directory(store, directory);
    STACK_OF(X509) *all = X509_STORE_get1_all_certs(store);
    if (names == NULL || all == NULL) {
        abort(); /* out of memory */
    }
    for (int i = 0; i < sk_X509_num(all); i++) {
        X509 *one = sk_X509_value(all, i);
        X509_NAME *name = is_authority(one) ? X509_NAME_dup(X509_get_subject_name(one)) : NULL;
        if (name != NULL && sk_X509_NAME_push(names, name) == 0) {
            abort();
        }
        bytes += name == NULL ? 0 : i2d_X509_NAME(name, NULL);
    }
    while (bytes > NAMES_BYTES_MAX && sk_X509_NAME_num(names) > 0) {
        X509_NAME_free(sk_X509_NAME_pop(names));
    }
    sk_X509_pop_free(all, X509_free);
    return names;
}

uint64_t tls_files_stamp(const char *const *paths, size_t count)
{
    const uint64_t prime = 0x100000001b3;
    uint64_t stamp = 0;
    for (size_t i = 0; i < count; i++) {
        struct stat status = {0};
        if (paths[i] != NULL && stat(paths[i], &status) == 0 && S_ISFIFO(status.st_mode)) {
            return 0; /* it cannot be read again */
        }
        const uint64_t parts[] = {(uint64_t)status.st_ino, (uint64_t)status.st_size,
                                  (uint64_t)status.st_ctim.tv_sec, (uint64_t)status.st_ctim.tv_nsec};
        for (size_t k = 0; k < sizeof parts / sizeof *parts; k++) {
            stamp = (stamp ^ parts[k]) * prime + 1;
        }
    }
    return stamp;
}
