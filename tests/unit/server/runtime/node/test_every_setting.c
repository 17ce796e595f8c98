/* test_every_setting.c: walks the table of settings on a running node. Each one is set, set to the same
 * value, changed and reloaded. After each step the node uses what it has, so that a sanitizer sees what was
 * freed. */
#include "runtime_child.h"

#include "config_internal.h"
#include "reply_scanner.h"
#include "shared_row.h"
#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PASSWORD "a-password-for-tests"

/* Two values, where the table's row does not tell any. Paths start in the test's directory. */
static const char *const EXAMPLES[][3] = {
    {"secret-file", "secret-1", "secret-2"},
    {"old-secret-file", "secret-1", "secret-2"},
    {"cluster-secret", "the-first-secret-of-the-members", "the-second-secret-of-the-members"},
    {"requirepass", PASSWORD, "another-password"},
    {"log-tail-bytes", "2MiB", "3MiB"},
    {"snapshot-pinned-bytes", "2MiB", "3MiB"},
    {"timeout", "1000", "2000"},
    {"member-addresses", "2=127.0.0.1:1", "3=127.0.0.1:2"},
    {"queues", "mail", "orders"},
    {"cache-databases", "1,2", "3"},
    {"notify-keyspace-events", "$lK", "xE"},
    {"maxmemory", "500000000", "600000000"},
    {"tls-cert-file", "./node.crt", "node.crt"},
    {"tls-key-file", "./node.key", "node.key"},
    {"tls-key-file-pass", "one", "two"},
    {"tls-client-cert-file", "./node.crt", "node.crt"},
    {"tls-client-key-file", "./node.key", "node.key"},
    {"tls-client-key-file-pass", "one", "two"},
    {"tls-ca-cert-file", "./ca.crt", "ca.crt"},
    {"tls-ca-key-file", "./ca.key", "ca.key"},
    {"tls-ca-cert-dir", ".", "./."},
    {"tls-member-name", "node", "localhost"},
    {"tls-protocols", "TLSv1.2", "TLSv1.3"},
    {"tls-ciphers", "HIGH", "ECDHE"},
    {"tls-ciphersuites", "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"},
};

/* What the file says while other settings are tried. */
static const char *const USUAL[][2] = {
    {"tls-cert-file", "node.crt"},       {"tls-key-file", "node.key"},   {"tls-client-cert-file", "node.crt"},
    {"tls-client-key-file", "node.key"}, {"tls-ca-cert-file", "ca.crt"},
};

struct node {
    struct runtime_child child;
    int client;
    bool shares; /* the client came by a standalone port, and not by the admin socket */
    FILE *log;
    char reply[1 << 16];
};

/* ---- the node ---- */

/* The reply lives until the next call. */
__attribute__((format(printf, 2, 3))) static const char *ask(struct node *node, const char *format, ...)
{
    char line[2 * CONFIG_TEXT_BYTES_MAX];
    struct reply_scanner scanner = {0};
    struct argument got = {(const uint8_t *)node->reply, 0};
    size_t size = 0;
    va_list arguments;
    va_start(arguments, format);
    const int length = vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    line[length] = '\n';
    runtime_child_send(node->client, line, (size_t)length + 1);
    do {
        const ssize_t more = read(node->client, node->reply + got.size, sizeof node->reply - got.size - 1);
        if (more <= 0) {
            fail_msg("no reply to %.*s: see %s/log", length, line, node->child.directory);
        }
        got.size += (size_t)more;
    } while (reply_scanner_feed(&scanner, got, &size) != REPLY_SCAN_WHOLE);
    node->reply[size] = '\0';
    return node->reply;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", part, text);
    }
}

static void write_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_true(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
}

/* `name` may be empty. */
static void write_settings(const char *name, const char *value)
{
    char text[2 * CONFIG_TEXT_BYTES_MAX];
    size_t size = name[0] == '\0' ? 0 : (size_t)snprintf(text, sizeof text, "%s \"%s\"\n", name, value);
    for (size_t i = 0; i < sizeof USUAL / sizeof *USUAL; i++) {
        if (strcmp(USUAL[i][0], name) != 0) {
            size += (size_t)snprintf(text + size, sizeof text - size, "%s %s\n", USUAL[i][0], USUAL[i][1]);
        }
    }
    write_file("kvd.conf", text);
}

static void reload(struct node *node, const char *name, const char *value)
{
    char line[2 * CONFIG_TEXT_BYTES_MAX] = "";
    write_settings(name, value);
    assert_int_equal(kill(node->child.pid, SIGHUP), 0);
    for (int tries = 0; strstr(line, " what=settings") == NULL; tries++) {
        assert_true(tries < 100000);
        const long start = ftell(node->log);
        if (fgets(line, sizeof line, node->log) == NULL || feof(node->log)) {
            line[0] = '\0'; /* a line that crosses a page of the file appears in two steps */
            assert_int_equal(fseek(node->log, start, SEEK_SET), 0);
            (void)usleep(300);
        }
    }
    assert_has(line, "event=reloaded");
}

static struct node *start(bool shares, bool uses_tls)
{
    struct node *node = calloc(1, sizeof *node);
    const uint16_t plain_port = runtime_child_free_port();
    char plain[32], tls[32];
    (void)snprintf(plain, sizeof plain, "127.0.0.1:%u", plain_port);
    (void)snprintf(tls, sizeof tls, "127.0.0.1:%u", runtime_child_free_port());
    node->child.directory = temp_directory_create();
    assert_int_equal(chdir(node->child.directory), 0);
    tls_certificates_make_usual(".");
    assert_int_equal(symlink("ca.crt", "00000000.0"), 0); /* for tls-ca-cert-dir */
    write_file("secret-1", "the-first-secret-of-the-members");
    write_file("secret-2", "the-second-secret-of-the-members");
    write_settings("", "");
    runtime_child_try_start(&node->child, node->child.directory,
                            (const char *[]){"--config", "kvd.conf", "--plain-listen", plain,
                                             uses_tls ? "--tls-listen" : NULL, tls, NULL});
    assert_int_not_equal(node->child.port, 0);
    node->client = shares ? runtime_child_connect(plain_port) : runtime_child_try_socket("data/admin.sock");
    node->shares = shares;
    node->log = fopen("log", "r");
    assert_true(runtime_child_logs(&node->child, "role=leader"));
    assert_has(ask(node, "CONFIG SET cache-databases 1"), "+OK");
    assert_has(ask(node, "HSET hash a 1"), ":1");
    return node;
}

static void stop(struct node *node)
{
    assert_true(close(node->client) == 0 && fclose(node->log) == 0 && chdir("/") == 0);
    runtime_child_stop(&node->child);
    free(node);
}

/* ---- one setting ---- */

static void get(struct node *node, const char *name, char value[CONFIG_TEXT_BYTES_MAX])
{
    const char *at = ask(node, "CONFIG GET %s", name);
    assert_has(at, name);
    for (int i = 0; i < 4; i++) {
        at = strchr(at, '\n') + 1;
    }
    (void)snprintf(value, CONFIG_TEXT_BYTES_MAX, "%.*s", (int)strcspn(at, "\r"), at);
}

static void expect_in_force(struct node *node, const struct setting *setting, const char *value)
{
    char shown[CONFIG_TEXT_BYTES_MAX];
    get(node, setting->name, shown);
    if (strcmp(shown, setting->type == SETTING_SECRET && value[0] != '\0' ? "(is set, and not shown)"
                                                                          : value) != 0) {
        fail_msg("%s is \"%s\", and not \"%s\"", setting->name, shown, value);
    }
    assert_has(ask(node, "INFO everything"), strcmp(setting->name, "queues") == 0 ? value : "# Server");
    assert_has(ask(node, "OBJECT ENCODING hash"), "$");
}

static void set(struct node *node, const struct setting *setting, const char *value)
{
    assert_string_equal(ask(node, "CONFIG SET %s \"%s\"", setting->name, value), "+OK\r\n");
    expect_in_force(node, setting, value);
}

/* The first or the second one to try. */
static void choose_value(const struct setting *setting, const char *usual, unsigned which,
                         char value[CONFIG_VALUE_BYTES_MAX])
{
    for (size_t i = 0; i < sizeof EXAMPLES / sizeof *EXAMPLES; i++) {
        if (strcmp(EXAMPLES[i][0], setting->name) == 0) {
            (void)snprintf(value, CONFIG_VALUE_BYTES_MAX, "%s", EXAMPLES[i][1 + which]);
            return;
        }
    }
    if (config_is_text(setting)) {
        if (setting->is_changeable) {
            fail_msg("%s needs a row in EXAMPLES", setting->name);
        }
        (void)snprintf(value, CONFIG_VALUE_BYTES_MAX, "other-%u", which);
        return;
    }
    static struct config config;
    char problem[CONFIG_TEXT_BYTES_MAX];
    assert_true(config_set(&config, setting, usual, problem, sizeof problem));
    const uint64_t number = *config_number(&config, setting);
    const uint64_t near = number < setting->min + 2 ? number + 1 + which : number - 1 - which;
    config_format_value(setting, setting->type == SETTING_CHOICE ? (number == 0) ^ which : near, value);
}

static void try_setting(struct node *node, const struct setting *setting)
{
    char usual[CONFIG_TEXT_BYTES_MAX], first[CONFIG_VALUE_BYTES_MAX], second[CONFIG_VALUE_BYTES_MAX];
    get(node, setting->name, usual);
    choose_value(setting, usual, 0, first);
    choose_value(setting, usual, 1, second);
    set(node, setting, usual);
    if (!setting->is_changeable) {
        assert_has(ask(node, "CONFIG SET %s %s", setting->name, first), "immutable");
        reload(node, setting->name, first);
        expect_in_force(node, setting, usual);
        return;
    }
    set(node, setting, first);
    set(node, setting, first);
    set(node, setting, second);
    /* The cluster's value overrides the file, and so does a flag of runtime_child.c. */
    const bool stays = node->shares || config_is_first_value(setting->name) ||
                       strcmp(setting->name, "log-level") == 0 ||
                       strcmp(setting->name, "log-tail-bytes") == 0;
    for (int i = 0; i < 2; i++) {
        reload(node, setting->name, first);
        expect_in_force(node, setting, stays ? second : first);
    }
    set(node, setting, usual);
}

/* ---- the tests ---- */

TEST(every_setting_of_one_node)
{
    struct node *node = start(false, false);
    for (size_t i = 0; i < config_settings_count; i++) {
        try_setting(node, &config_settings[i]);
    }
    const char *all = ask(node, "CONFIG GET *");
    for (size_t i = 0; i < config_settings_count; i++) {
        assert_has(all, config_settings[i].name);
    }
    stop(node);
}

TEST(every_shared_setting)
{
    struct node *node = start(true, false);
    for (size_t i = 0; i < config_settings_count; i++) {
        const struct argument name = argument_of_text(config_settings[i].name);
        if (shared_setting_name(&name) != NULL) {
            char own[CONFIG_TEXT_BYTES_MAX], other[CONFIG_VALUE_BYTES_MAX];
            get(node, config_settings[i].name, own);
            choose_value(&config_settings[i], own, 0, other);
            set(node, &config_settings[i], other);
            assert_has(ask(node, "CONFIG UNSET %s", config_settings[i].name), "+OK");
            expect_in_force(node, &config_settings[i], own);
            try_setting(node, &config_settings[i]);
        }
    }
    stop(node);
}

/* Each change makes the node read its certificates, which is slow. So they change together. */
TEST(every_setting_of_tls_while_it_is_used)
{
    struct node *node = start(false, true);
    for (unsigned step = 0; step < 3; step++) {
        char pairs[CONFIG_TEXT_BYTES_MAX], value[CONFIG_VALUE_BYTES_MAX];
        size_t size = 0;
        for (const struct setting *row = config_settings; row < config_settings + config_settings_count;
             row++) {
            if (config_is_of_tls(row->name) && strcmp(row->name, "tls-ca-key-file") != 0) {
                choose_value(row, row->default_text, step / 2, value);
                size += (size_t)snprintf(pairs + size, sizeof pairs - size, " %s %s", row->name, value);
                assert_true(size < sizeof pairs);
            }
        }
        assert_has(ask(node, "CONFIG SET%s", pairs), "+OK");
        assert_has(ask(node, "INFO everything"), "# Server");
    }
    reload(node, "tls-ciphers", "HIGH");
    expect_in_force(node, config_find_setting("tls-ciphers"), "HIGH");
    assert_has(ask(node, "CONFIG SET tls-ca-key-file ca.key"), "in place of tls-cert-file");
    assert_has(ask(node, "CONFIG SET tls-ca-key-file ca.key tls-cert-file \"\""), "+OK");
    stop(node);
}

/* It has more names: those of Redis, and older ones. */
TEST(all_that_config_get_shows_can_be_set_again_at_once)
{
    struct node *node = start(true, false);
    char *pairs;
    const long count = strtol(ask(node, "CONFIG GET *") + 1, &pairs, 10);
    assert_true(dprintf(node->client, "*%ld\r\n$6\r\nCONFIG\r\n$3\r\nSET%s", count + 2, pairs) > 0);
    runtime_child_expect(node->client, "+OK\r\n");
    stop(node);
}

static void expect_for_newcomer(const struct node *node, const char *reply)
{
    const int file = runtime_child_connect(node->child.port);
    runtime_child_send_text(file, "PING\r\n");
    runtime_child_expect(file, reply);
    (void)close(file);
}

TEST(an_empty_requirepass_lets_clients_in_or_is_refused)
{
    static const char *const CLOSING[] = {"ACL SETUSER default resetpass", "ACL SETUSER default >" PASSWORD,
                                          "CONFIG SET requirepass " PASSWORD};
    for (int shares = 0; shares < 2; shares++) {
        struct node *node = start(shares, false);
        for (size_t i = 0; i < sizeof CLOSING / sizeof *CLOSING; i++) {
            assert_has(ask(node, "%s", CLOSING[i]), "+OK");
            assert_has(ask(node, "CONFIG SET requirepass \"\""), "ACL SETUSER default");
        }
        assert_has(ask(node, "ACL SETUSER default nopass"), "+OK");
        expect_for_newcomer(node, "-NOAUTH");
        assert_has(ask(node, "CONFIG SET requirepass \"\""), "+OK");
        expect_for_newcomer(node, "+PONG");
        stop(node);
    }
}
