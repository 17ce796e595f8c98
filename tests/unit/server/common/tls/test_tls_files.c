/* test_tls_files.c: certificates and keys as people save them are read, and what cannot be is named. */
#include "tls_files.h"

#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

enum { PATH_BYTES_MAX = 400, TEXT_BYTES_MAX = 20000 };

static char *folder;

static FILE *open_file(const char *name, const char *mode)
{
    char path[PATH_BYTES_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, mode);
    assert_non_null(file);
    return file;
}

/* ---- other forms of the same --------------------------------------------------------------------------- */

/* What stands in these files, one behind the other. */
static void join_texts(char text[TEXT_BYTES_MAX], const char *first, const char *second)
{
    const char *const names[] = {first, second};
    size_t size = 0;
    for (size_t i = 0; i < 2 && names[i] != NULL; i++) {
        FILE *file = open_file(names[i], "r");
        size += fread(text + size, 1, TEXT_BYTES_MAX - 1 - size, file);
        assert_int_equal(fclose(file), 0);
    }
    text[size] = '\0';
}

/* Each line begins with `indent` and ends with `line_end`. */
static void write_text(const char *name, const char *text, const char *mark, const char *indent,
                       const char *line_end)
{
    FILE *file = open_file(name, "w");
    (void)fputs(mark, file);
    for (const char *at = text; *at != '\0'; at += strcspn(at, "\n") + 1) {
        assert_true(fprintf(file, "%s%.*s%s", indent, (int)strcspn(at, "\n"), at, line_end) > 0);
    }
    assert_int_equal(fclose(file), 0);
}

static void write_utf16(const char *name, const char *text)
{
    FILE *file = open_file(name, "w");
    assert_true(fputs("\xff\xfe", file) >= 0);
    for (; *text != '\0'; text++) {
        assert_int_equal(fputc(*text, file), *text);
        assert_int_equal(fputc('\0', file), 0);
    }
    assert_int_equal(fclose(file), 0);
}

static void make_forms(void)
{
    char certificate[TEXT_BYTES_MAX], key[TEXT_BYTES_MAX], text[TEXT_BYTES_MAX];
    join_texts(certificate, "node.crt", "middle.crt");
    join_texts(key, "node.key", NULL);
    write_text("windows.crt", certificate, "\xef\xbb\xbf", "", "\r\n");
    write_text("windows.key", key, "\xef\xbb\xbf", "", "\r\n");
    write_text("mac.crt", certificate, "", "", "\r");
    write_text("json.crt", certificate, "", "", "\\n");
    write_utf16("powershell.crt", certificate);
    write_utf16("powershell.key", key);
    write_text("indented.crt", certificate, "", "    ", "\n");
    write_text("indented.key", key, "", "\t", "\n");
    join_texts(text, "node.key", "node.crt");
    write_text("both.pem", text, "", "", "\n");
    join_texts(text, "middle.crt", "node.crt");
    write_text("upside-down.crt", text, "", "", "\n");
}

static void make_other_kinds(void)
{
    char certificate_text[TEXT_BYTES_MAX], key_text[TEXT_BYTES_MAX];
    join_texts(certificate_text, "node.crt", NULL);
    join_texts(key_text, "node.key", NULL);
    BIO *certificate_bio = BIO_new_mem_buf(certificate_text, -1), *key_bio = BIO_new_mem_buf(key_text, -1);
    X509 *certificate = PEM_read_bio_X509(certificate_bio, NULL, NULL, NULL);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(key_bio, NULL, NULL, NULL);
    PKCS12 *archive = PKCS12_create("pa55", "node", key, certificate, NULL, 0, 0, 0, 0, 0);
    FILE *file = open_file("der.crt", "w");
    assert_int_equal(i2d_X509_fp(file, certificate), 1);
    assert_int_equal(fclose(file), 0);
    file = open_file("der.key", "w");
    assert_int_equal(i2d_PrivateKey_fp(file, key), 1);
    assert_int_equal(fclose(file), 0);
    file = open_file("node.pfx", "w");
    assert_int_equal(i2d_PKCS12_fp(file, archive), 1);
    assert_int_equal(fclose(file), 0);
    PKCS12_free(archive);
    EVP_PKEY_free(key);
    X509_free(certificate);
    BIO_free(key_bio);
    BIO_free(certificate_bio);
    write_text("text", "hello\n", "", "", "\n");
    write_text("damaged.crt", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", "", "", "\n");
    write_text("request.crt",
               "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n", "", "",
               "\n");
    write_text("damaged.key", "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n", "", "", "\n");
    write_text("empty", "", "", "", "");
}

static int set_up(void **state)
{
    (void)state;
    folder = temp_directory_create();
    tls_certificates_make(folder, &(struct certificate_order){.name = "ca"});
    tls_certificates_make(folder,
                          &(struct certificate_order){.name = "middle", .authority = "ca", .may_sign = true});
    tls_certificates_make(folder, &(struct certificate_order){.name = "node", .authority = "middle"});
    tls_certificates_make(
        folder, &(struct certificate_order){.name = "locked", .authority = "ca", .key_pass = "pa55"});
    make_forms();
    make_other_kinds();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    temp_directory_remove(folder);
    return 0;
}

/* ---- cases ------------------------------------------------------------------------------------------- */

static bool read_identity(struct tls_identity *identity, const char *certificate, const char *key,
                          const char *pass, char problem[TLS_PROBLEM_BYTES_MAX])
{
    char certificate_path[PATH_BYTES_MAX], key_path[PATH_BYTES_MAX];
    (void)snprintf(certificate_path, sizeof certificate_path, "%s/%s", folder, certificate);
    (void)snprintf(key_path, sizeof key_path, "%s/%s", folder, key);
    problem[0] = '\0';
    return tls_identity_read(
        identity,
        &(struct tls_identity_files){{"--cert", certificate_path}, {"--key", key_path}, "--pass", pass},
        problem);
}

TEST(files_are_read_as_people_save_them)
{
    static const struct {
        const char *certificate, *key;
        int others;
    } cases[] = {
        {"node.crt", "node.key", 0},
        {"windows.crt", "windows.key", 1},
        {"powershell.crt", "powershell.key", 1},
        {"indented.crt", "indented.key", 1},
        {"both.pem", "both.pem", 0},
        {"mac.crt", "node.key", 1},
        {"json.crt", "node.key", 1},
        {"upside-down.crt", "node.key", 1},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tls_identity identity;
        char problem[TLS_PROBLEM_BYTES_MAX];
        if (!read_identity(&identity, cases[i].certificate, cases[i].key, "", problem)) {
            fail_msg("%s", problem);
        }
        assert_int_equal(
            X509_check_host(identity.certificate, "node", 0, X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT, NULL), 1);
        assert_int_equal(sk_X509_num(identity.chain), cases[i].others);
        tls_identity_deinit(&identity);
    }
}

TEST(a_chain_is_sorted)
{
    char first[TEXT_BYTES_MAX], second[TEXT_BYTES_MAX], problem[TLS_PROBLEM_BYTES_MAX];
    struct tls_identity identity;
    join_texts(first, "locked.crt", "ca.crt"); /* the first one has nothing to do with the others */
    join_texts(second, "middle.crt", "node.crt");
    (void)strncat(first, second, sizeof first - strlen(first) - 1);
    write_text("mixed.crt", first, "", "", "\n");
    assert_true(read_identity(&identity, "mixed.crt", "node.key", "", problem));
    assert_int_equal(sk_X509_num(identity.chain), 3);
    assert_int_equal(X509_check_issued(sk_X509_value(identity.chain, 0), identity.certificate), X509_V_OK);
    assert_int_equal(X509_check_issued(sk_X509_value(identity.chain, 1), sk_X509_value(identity.chain, 0)),
                     X509_V_OK);
    tls_identity_deinit(&identity);
}

TEST(what_cannot_be_used_is_named)
{
    static const struct {
        const char *certificate, *key, *pass, *problem; /* @: the folder */
    } cases[] = {
        {"none", "node.key", "", "--cert: cannot read @/none: No such file or directory"},
        {"", "node.key", "", "--cert: cannot read @/: Is a directory"},
        {"empty", "node.key", "", "--cert: cannot read @/empty: it is empty"},
        {"text", "node.key", "", "--cert: there is no certificate in PEM form in @/text"},
        {"node.key", "node.crt", "", "--cert: there is no certificate in PEM form in @/node.key, but a key"},
        {"node.crt", "node.crt", "", "--key: there is no key in PEM form in @/node.crt, but a certificate"},
        {"request.crt", "node.key", "",
         "--cert: there is no certificate in PEM form in @/request.crt, but a request, which an authority "
         "has "
         "yet to sign"},
        {"der.crt", "node.key", "",
         "--cert: there is no certificate in PEM form in @/der.crt, but a certificate in DER form: convert "
         "it "
         "with openssl x509 -inform DER"},
        {"node.crt", "der.key", "",
         "--key: there is no key in PEM form in @/der.key, but a key in DER form: convert it with openssl "
         "pkey "
         "-inform DER"},
        {"node.pfx", "node.pfx", "",
         "--cert: there is no certificate in PEM form in @/node.pfx, but a PKCS#12 archive: convert it with "
         "openssl pkcs12 -nodes"},
        {"node.crt", "ca.key", "", "--key: the key in @/ca.key does not belong to the certificate in --cert"},
        {"locked.crt", "locked.key", "",
         "--pass: the key in @/locked.key needs a password, and there is none"},
        {"locked.crt", "locked.key", "no", "--pass: this is not the password of the key in @/locked.key"},
        {"locked.crt", "locked.key", "pa55", ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tls_identity identity = {0};
        char problem[TLS_PROBLEM_BYTES_MAX], shown[2 * TLS_PROBLEM_BYTES_MAX];
        const bool is_read =
            read_identity(&identity, cases[i].certificate, cases[i].key, cases[i].pass, problem);
        const char *at = strstr(problem, folder);
        (void)snprintf(shown, sizeof shown, "%.*s%s%s", at == NULL ? 0 : (int)(at - problem), problem,
                       at == NULL ? "" : "@", at == NULL ? problem : at + strlen(folder));
        assert_string_equal(shown, cases[i].problem);
        assert_int_equal(is_read, cases[i].problem[0] == '\0');
        tls_identity_deinit(&identity);
    }
}

TEST(what_is_damaged_is_refused)
{
    char problem[TLS_PROBLEM_BYTES_MAX];
    struct tls_identity identity;
    assert_false(read_identity(&identity, "damaged.crt", "node.key", "", problem));
    assert_non_null(strstr(problem, "--cert: the certificate in "));
    assert_non_null(strstr(problem, " is damaged: "));
    assert_false(read_identity(&identity, "node.crt", "damaged.key", "", problem));
    assert_non_null(strstr(problem, "--key: the key in "));
    assert_non_null(strstr(problem, " is damaged: "));
}

TEST(a_directory_without_hashes_helps_nobody)
{
    char problem[TLS_PROBLEM_BYTES_MAX] = "", text[TEXT_BYTES_MAX];
    X509_STORE *store = X509_STORE_new();
    assert_false(tls_files_load_directory(store, &(struct tls_file){"--cacertdir", folder}, problem));
    assert_non_null(strstr(problem, "run openssl rehash on it"));
    join_texts(text, "ca.crt", NULL);
    write_text("0123abcd.0", text, "", "", "\n");
    assert_true(tls_files_load_directory(store, &(struct tls_file){"--cacertdir", folder}, problem));
    X509_STORE_free(store);
}

TEST(who_was_certified_is_no_authority)
{
    char problem[TLS_PROBLEM_BYTES_MAX] = "", path[PATH_BYTES_MAX];
    X509_STORE *store = X509_STORE_new();
    (void)snprintf(path, sizeof path, "%s/node.crt", folder);
    assert_false(tls_files_load_authorities(store, &(struct tls_file){"--cacert", path}, problem));
    assert_non_null(strstr(problem, "--cacert: there is no authority in "));
    (void)snprintf(path, sizeof path, "%s/middle.crt", folder);
    assert_true(tls_files_load_authorities(store, &(struct tls_file){"--cacert", path}, problem));
    (void)snprintf(path, sizeof path, "%s/ca.crt", folder);
    assert_true(tls_files_load_authorities(store, &(struct tls_file){"--cacert", path}, problem));
    assert_true(tls_files_load_authorities(store, &(struct tls_file){"--cacert", path}, problem));
    X509_STORE_free(store);
}

static int count_names(X509_STORE *store)
{
    STACK_OF(X509_NAME) *names = tls_files_name_authorities(store, "");
    const int count = sk_X509_NAME_num(names);
    sk_X509_NAME_pop_free(names, X509_NAME_free);
    return count;
}

/* With more of them, clients would refuse the handshake. */
TEST(authorities_are_named_while_their_names_fit_into_a_message)
{
    enum { FEW = 100, MANY = 300 };
    X509_STORE *store = X509_STORE_new();
    char name[65], path[PATH_BYTES_MAX], problem[TLS_PROBLEM_BYTES_MAX];
    assert_non_null(store);
    for (int i = 1; i <= MANY; i++) {
        (void)snprintf(name, sizeof name, "authority with a long name as they like to have it, number %d", i);
        tls_certificates_make(folder, &(struct certificate_order){.name = name});
        (void)snprintf(path, sizeof path, "%s/%s.crt", folder, name);
        assert_true(tls_files_load_authorities(store, &(struct tls_file){"it", path}, problem));
        assert_true(i != FEW || count_names(store) == FEW);
    }
    assert_int_equal(count_names(store), 0);
    X509_STORE_free(store);
}

TEST(a_key_tells_whether_it_needs_a_password)
{
    char path[PATH_BYTES_MAX];
    (void)snprintf(path, sizeof path, "%s/locked.key", folder);
    assert_true(tls_files_key_is_encrypted(path));
    (void)snprintf(path, sizeof path, "%s/node.key", folder);
    assert_false(tls_files_key_is_encrypted(path));
    assert_false(tls_files_key_is_encrypted("/nowhere"));
}

TEST_GROUP("tests", set_up, tear_down)
