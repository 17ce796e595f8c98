/* test_config_tls.c: listeners with TLS; what TLS between members needs, and what is warned of. */
#include "config.h"
#include "config_warnings.h"

#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 24, WORD_BYTES_MAX = 200 };

/* A node whose ports are open to the network, with these settings: "NAME=VALUE NAME=VALUE". In a value, @ is
 * the folder. */
struct trial {
    char words[WORDS_MAX][WORD_BYTES_MAX];
    char *arguments[WORDS_MAX + 1];
    struct config config;
    struct config_errors errors;
    bool fine;
};

static void begin(struct trial *trial, const char *folder, const char *settings)
{
    char *const environment[] = {NULL};
    enum config_request request;
    int count = 0;
    *trial = (struct trial){0};
    (void)snprintf(trial->words[count++], WORD_BYTES_MAX, "kvd");
    (void)snprintf(trial->words[count++], WORD_BYTES_MAX, "--cluster=1=a:17000,2=b:17000");
    while (*settings != '\0') {
        const size_t size = strcspn(settings, " "), before = strcspn(settings, "@ ");
        const bool has_folder = before < size;
        assert_true(count < WORDS_MAX);
        (void)snprintf(trial->words[count++], WORD_BYTES_MAX, "--%.*s%s%.*s", (int)before, settings,
                       has_folder ? folder : "", has_folder ? (int)(size - before - 1) : 0,
                       settings + before + has_folder);
        settings += size + strspn(settings + size, " ");
    }
    for (int i = 0; i < count; i++) {
        trial->arguments[i] = trial->words[i];
    }
    trial->fine = config_read(&trial->config, count, trial->arguments, environment, &request, &trial->errors);
}

static void end(struct trial *trial)
{
    config_errors_deinit(&trial->errors);
    config_deinit(&trial->config);
}

static void expect_error(const char *folder, const char *settings, const char *words)
{
    struct trial trial;
    begin(&trial, folder, settings);
    assert_false(trial.fine);
    if (strstr(trial.errors.text, words) == NULL) {
        fail_msg("%s: %s", settings, trial.errors.text);
    }
    end(&trial);
}

static void expect_warnings(const char *folder, const char *settings, const char *expected)
{
    char names[CONFIG_WARNING_NAMES_BYTES_MAX];
    struct trial trial;
    begin(&trial, folder, settings);
    if (!trial.fine) {
        fail_msg("%s: %s", settings, trial.errors.text);
    }
    config_name_warnings(&trial.config, &(struct config_facts){0}, names);
    assert_string_equal(names, expected);
    end(&trial);
}

#define FILES "tls-cert-file=@/node.crt tls-key-file=@/node.key "
#define ALL   FILES "tls-ca-cert-file=@/ca.crt "

TEST(members_need_certificates_and_their_authority)
{
    const char *folder = *state;
    expect_error(folder, "tls-replication=yes", "set tls-ca-cert-file or tls-ca-cert-dir");
    expect_error(folder, "tls-replication=optional " FILES, "set tls-ca-cert-file or tls-ca-cert-dir");
    expect_error(folder, "tls-replication=yes tls-ca-cert-file=@/ca.crt",
                 "set tls-cert-file and tls-key-file");
    expect_error(folder, "tls-replication=perhaps", "is not one of");
}

TEST(settings_of_tls_that_do_too_little_are_warned_of)
{
    const char *folder = *state;
    expect_warnings(folder, ALL "tls-auth-clients-user=CN tls-auth-clients=no", "no-login-by-certificate");
    expect_warnings(folder, ALL "tls-auth-clients-user=CN tls-auth-clients=optional", "");
    expect_warnings(folder, ALL "tls-replication=optional", "tls-is-optional");
    expect_warnings(folder, ALL "tls-replication=yes", "");
}

#define SECRET "cluster-secret=0123456789abcdef "
#define MUTUAL ALL "tls-replication=yes tls-listen=127.0.0.1:1 "

TEST(the_bus_faces_the_network_only_with_a_secret_or_mutual_tls)
{
    static const struct {
        const char *settings, *advice; /* NULL: the node may start */
    } CASES[] = {
        {"", "secret-file"},
        {"requirepass=password bus-listen=0.0.0.0:1", "docs/releases.md"},
        {"bus-listen=127.example.org:1", "secret-file"},
        {"old-secret-file=none", "secret-file"},
        {"old-secret-file=@/ca.crt", "secret-file"},
        {ALL "tls-replication=optional tls-member-name=node", "tls-replication yes"},
        {MUTUAL, "tls-member-name"},
        {MUTUAL "tls-auth-clients=optional", "tls-member-name"},
        {"bus-listen=127.0.0.2:1", NULL},
        {"bus-listen=[::1]:1", NULL},
        {SECRET, NULL},
        {SECRET "old-secret-file=none", NULL},
        {ALL "tls-replication=yes", NULL},
        {MUTUAL SECRET, NULL},
        {MUTUAL "tls-member-name=node", NULL},
        {MUTUAL "tls-auth-clients=no", NULL},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        char problem[512] = "";
        struct trial trial;
        begin(&trial, *state, CASES[i].settings);
        assert_true(trial.fine);
        if (config_check_bus(&trial.config, problem, sizeof problem) != (CASES[i].advice == NULL) ||
            (CASES[i].advice != NULL && strstr(problem, CASES[i].advice) == NULL)) {
            fail_msg("%s: %s", CASES[i].settings, problem);
        }
        end(&trial);
    }
}

TEST(no_change_opens_the_bus)
{
    static const struct {
        const char *settings;
        struct config_change change;
    } CASES[] = {
        {SECRET, {"cluster-secret", ""}},
        {SECRET "old-secret-file=none", {"cluster-secret", ""}},
        {MUTUAL SECRET, {"cluster-secret", ""}},
        {MUTUAL "tls-auth-clients=no", {"tls-replication", "optional"}},
        {MUTUAL "tls-auth-clients=no", {"tls-auth-clients", "optional"}},
        {MUTUAL "tls-member-name=node", {"tls-member-name", ""}},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        char problem[512] = "";
        struct trial trial;
        begin(&trial, *state, CASES[i].settings);
        assert_false(
            config_change(&trial.config, &CASES[i].change, 1, &(uint32_t){0}, problem, sizeof problem));
        assert_non_null(strstr(problem, "other machines could reach the bus"));
        assert_true(config_check_bus(&trial.config, problem, sizeof problem));
        end(&trial);
    }
}

static void expect_listeners(const char *folder, const char *settings, const char *expected)
{
    char text[300] = "";
    struct trial trial;
    begin(&trial, folder, settings);
    if (!trial.fine) {
        fail_msg("%s: %s", settings, trial.errors.text);
    }
    for (uint32_t i = 0; i < trial.config.listeners_count; i++) {
        const struct config_listener *listener = &trial.config.listeners[i];
        const size_t size = strlen(text);
        (void)snprintf(text + size, sizeof text - size, "%s%u%s%s ", listener->announced.name,
                       (unsigned)listener->bind_port, listener->is_plain ? " plain" : "",
                       listener->is_encrypted ? " encrypted" : "");
    }
    assert_string_equal(text, expected);
    end(&trial);
}

TEST(plain_listeners_on_every_interface_tell_the_host_of_their_like)
{
    struct trial trial;
    begin(&trial, *state, ALL "listen=a:1,x=b:2 tls-listen=c:3 plain-listen=*:4,d:5 tls-plain-listen=*:6");
    assert_true(trial.fine);
    assert_string_equal(trial.config.listeners[3].announced.host, "a");
    assert_string_equal(trial.config.listeners[4].announced.host, "d");
    assert_string_equal(trial.config.listeners[5].announced.host, "c");
    assert_int_equal(trial.config.listeners[5].announced.port, 6);
    end(&trial);
}

TEST(listeners_with_tls_have_names_of_their_own)
{
    const char *folder = *state;
    expect_listeners(folder, ALL "plain-listen=a:1 tls-plain-listen=a:2 listen=a:3 tls-listen=a:4",
                     "client3 tls:client4 encrypted 1 plain 2 plain encrypted ");
    expect_listeners(folder, ALL "listen=inside=a:1 tls-listen=inside=a:2,outside=a:3",
                     "inside1 tls:inside2 encrypted tls:outside3 encrypted ");
    expect_error(folder, ALL "tls-listen=a=a:1,a=a:2",
                 "tls-listen: there are two listeners with the name \"a\"");
    expect_error(folder, ALL "listen=a:1 tls-listen=a:1",
                 "tls-listen: another listener for clients has port 1 already");
    expect_error(folder, ALL "tls-listen=a-name-of-28-characters-which=a:1", "is not of the form");
    expect_error(folder, ALL "tls-listen=a:1 listen=tls:b=a:2", "is not of the form");
}

TEST(whoever_wants_tls_gets_no_other_port_unasked)
{
    const char *folder = *state;
    expect_listeners(folder, ALL "tls-listen=a:1", "tls:client1 encrypted ");
    expect_listeners(folder, ALL "tls-plain-listen=a:1", "client7000 1 plain encrypted ");
    expect_listeners(folder, ALL, "client7000 ");
}

TEST(listeners_need_certificates)
{
    const char *folder = *state;
    expect_error(folder, "tls-listen=a:1", "set tls-cert-file and tls-key-file");
    expect_error(folder, "tls-plain-listen=a:1 " FILES,
                 "set tls-ca-cert-file or tls-ca-cert-dir, or tls-auth-clients no");
    expect_listeners(folder, "tls-listen=a:1 tls-auth-clients=no " FILES, "tls:client1 encrypted ");
}

TEST(certificates_that_expire_are_warned_of)
{
    const char *folder = *state;
    static const struct {
        int first_day, last_day;
        const char *warning;
    } CASES[] = {
        {-80, 11, ""},
        {-80, 8, "certificate-expires-soon"},
        {-20, -1, "certificate-is-not-valid"},
        {1, 30, "certificate-is-not-valid"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        tls_certificates_make(folder, &(struct certificate_order){.name = "other",
                                                                  .authority = "ca",
                                                                  .first_day = CASES[i].first_day,
                                                                  .last_day = CASES[i].last_day});
        expect_warnings(folder,
                        "tls-cert-file=@/other.crt tls-key-file=@/other.key tls-ca-cert-file=@/ca.crt "
                        "tls-replication=yes",
                        CASES[i].warning);
    }
}

static void make(const char *folder, const char *name, const char *authority, int first_day, int last_day)
{
    tls_certificates_make(folder, &(struct certificate_order){.name = name,
                                                              .authority = authority,
                                                              .may_sign = strncmp(name, "ca-", 3) == 0,
                                                              .first_day = first_day,
                                                              .last_day = last_day});
}

static void add_file(const char *folder, const char *name, const char *to_name, const char *mode)
{
    char path[400], bytes[8000];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *from = fopen(path, "r");
    (void)snprintf(path, sizeof path, "%s/%s", folder, to_name);
    FILE *to = fopen(path, mode);
    assert_true(from != NULL && to != NULL);
    const size_t size = fread(bytes, 1, sizeof bytes, from);
    assert_int_equal(fwrite(bytes, 1, size, to), size);
    assert_int_equal(fclose(from) | fclose(to), 0);
}

static void expect_cases(const struct trial *trial, const struct tls_context *in_force, const char *expected)
{
    char names[CONFIG_WARNING_NAMES_BYTES_MAX];
    assert_true(trial->fine);
    config_name_certificate_warnings(&trial->config, in_force, names);
    assert_string_equal(names, expected);
}

#define OTHER     "tls-cert-file=@/other.crt tls-key-file=@/other.key tls-ca-cert-file=@/ca.crt "
#define NOT_VALID "certificate-is-not-valid,"

TEST(a_ca_is_named_with_the_setting_that_has_it)
{
    static const struct {
        int first_day, last_day;
        const char *name;
    } CASES[] = {
        {-900, 110, NULL},
        {-900, 90, "certificate-expires-soon,ca-expires-soon"},
        {-10, 10, NULL},
        {-10, 8, "certificate-expires-soon,ca-expires-soon"},
        {-10, -1, NOT_VALID "ca-has-expired"},
        {1, 100, NOT_VALID "certificate-is-not-valid-yet"},
    };
    static const struct {
        const char *settings, *named;
    } PLACES[] = {
        {OTHER "tls-replication=yes", "tls-cert-file"},
        {"tls-ca-cert-file=@/chain.crt tls-ca-key-file=@/ca-middle.key tls-replication=yes",
         "tls-ca-cert-file"},
    };
    const char *folder = *state;
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        make(folder, "ca-middle", "ca", CASES[i].first_day, CASES[i].last_day);
        make(folder, "other", "ca-middle", -1, 30);
        add_file(folder, "ca-middle.crt", "other.crt", "a");
        add_file(folder, "ca-middle.crt", "chain.crt", "w");
        add_file(folder, "ca.crt", "chain.crt", "a");
        for (size_t k = 0; k < sizeof PLACES / sizeof *PLACES; k++) {
            char expected[200] = "";
            struct trial trial;
            if (CASES[i].name != NULL) {
                (void)snprintf(expected, sizeof expected, "%s@%s", CASES[i].name, PLACES[k].named);
            }
            begin(&trial, folder, PLACES[k].settings);
            expect_cases(&trial, NULL, expected);
            end(&trial);
        }
    }
}

TEST(the_certificate_in_use_is_told_apart_from_that_in_the_files)
{
    const char *folder = *state;
    char problem[TLS_PROBLEM_BYTES_MAX];
    struct trial trial;
    make(folder, "other", "ca", -9, -1);
    begin(&trial, folder, OTHER "tls-replication=yes");
    struct tls_context *expired = config_make_tls(&trial.config, problem);
    make(folder, "other", "ca", -1, 30);
    struct tls_context *good = config_make_tls(&trial.config, problem);
    expect_cases(&trial, expired,
                 NOT_VALID "bus-certificate-has-expired@tls-cert-file,certificate-is-not-loaded");

    make(folder, "other", "ca", -9, -1);
    expect_cases(&trial, good, NOT_VALID "certificate-has-expired@tls-cert-file,certificate-is-not-loaded");
    make(folder, "other", "ca", 1, 9);
    expect_cases(&trial, good,
                 NOT_VALID "certificate-is-not-valid-yet@tls-cert-file,certificate-is-not-loaded");
    add_file(folder, "ca.key", "other.key", "w");
    expect_cases(&trial, good, NOT_VALID "key-does-not-match@tls-key-file");
    add_file(folder, "ca.key", "other.crt", "w");
    expect_cases(&trial, good, NOT_VALID "tls-file-is-unreadable@tls-cert-file");
    expect_cases(&trial, expired,
                 NOT_VALID "bus-certificate-has-expired@tls-cert-file,tls-file-is-unreadable@tls-cert-file");
    tls_context_unref(expired);
    tls_context_unref(good);
    end(&trial);
}

TEST(certificates_that_others_refuse_are_warned_of)
{
    static const struct {
        const char *settings, *warnings;
    } CASES[] = {
        {"tls-replication=yes", "certificate-is-refused"},
        {"tls-replication=optional", "tls-is-optional,certificate-is-refused"},
        {"tls-listen=127.0.0.1:1", "certificate-may-be-refused"},
        {"", ""}, /* nobody sees it */
    };
    const char *folder = *state;
    char settings[400];
    tls_certificates_make(folder, &(struct certificate_order){.name = "another-ca"});
    tls_certificates_make(folder, &(struct certificate_order){.name = "other", .authority = "another-ca"});
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        (void)snprintf(settings, sizeof settings,
                       "tls-cert-file=@/other.crt tls-key-file=@/other.key tls-ca-cert-file=@/ca.crt %s",
                       CASES[i].settings);
        expect_warnings(folder, settings, CASES[i].warnings);
    }
    expect_warnings(folder, ALL "tls-replication=yes tls-member-name=members", "certificate-is-refused");
}

static int make_folder(void **state)
{
    *state = temp_directory_create();
    tls_certificates_make_usual(*state);
    return 0;
}

static int remove_folder(void **state)
{
    temp_directory_remove(*state);
    return 0;
}

TEST_GROUP("tests", make_folder, remove_folder)
