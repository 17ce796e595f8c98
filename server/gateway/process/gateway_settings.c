/* gateway_settings.c: see gateway_settings.h. */
#include "gateway_settings.h"

#include "config_internal.h"
#include "number_parse.h"
#include "process_memory.h"
#include "typed_text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
    NODE_PORT = 7000,
};

static const char *const TIMEOUT_CHOICES[] = {"default", "raised", NULL};

#define ROW(name, ...)                                                                                       \
    {                                                                                                        \
        "Settings", name, false, __VA_ARGS__                                                                 \
    }

static const struct setting ROWS[] = {
    ROW("nodes", SETTING_LIST, AT(gateway.nodes), "127.0.0.1:7000", 0, 0, NULL, "HOST:PORT,...",
        "Cluster ports or standalone ports of some nodes. Without a port: 7000. The gateway learns the other "
        "nodes."),
    ROW("listen", SETTING_LIST, AT(listen), "", 0, 0, NULL, "[HOST:]PORT,...",
        "Where applications connect. Without a host: loopback only. Empty: 127.0.0.1:6379, unless "
        "`unixsocket` or `tls-listen` is set."),
    ROW("unixsocket", SETTING_PATH, AT(gateway.unix_socket), "", 0, 0, NULL, "FILE",
        "A Unix socket for applications."),
    ROW("unixsocketperm", SETTING_TEXT, AT(gateway.unix_socket_mode), "660", 0, 0, NULL, "OCTAL",
        "The permissions of `unixsocket`."),
    ROW("http-listen", SETTING_TEXT, AT(http_listen), "", 0, 0, NULL, "[HOST:]PORT",
        "The port for /live, /ready and /metrics."),
    ROW("name", SETTING_TEXT, AT(gateway.name), "", 0, 0, NULL, "TEXT",
        "The gateway's name in `kvcli status` and the web UI. Empty: the host name."),
    ROW("user", SETTING_TEXT, AT(gateway.user), "", 0, 0, NULL, "NAME",
        "The user as which the gateway itself logs in. It needs only the permission +gateway. Empty: the "
        "user default."),
    ROW("password-file", SETTING_PATH, AT(gateway.password_file), "", 0, 0, NULL, "FILE",
        "A file with the password of `user`."),
    ROW("password", SETTING_SECRET, AT(gateway.password), "", 0, 0, NULL, "TEXT",
        "The password of `user`, instead of `password-file`."),
    ROW("state-file", SETTING_PATH, AT(gateway.state_file), "", 0, 0, NULL, "FILE",
        "A file in which the gateway records takeovers. It then also remembers its cluster and the members, "
        "in FILE.members. Empty: it records only takeovers, in " GATEWAY_TAKEOVERS_FILE
        " in its working directory."),
    ROW("outage-timeout", SETTING_DURATION, AT(gateway.outage_timeout_ms), "", 500, DAY_MS, NULL, "TIME",
        "A command gets an error when it has waited this long in an outage. Keep it below your client "
        "library's timeout. Not set: commands wait."),
    ROW("library-timeouts", SETTING_CHOICE, AT(gateway.has_raised_timeouts), "default", 0, 0, TIMEOUT_CHOICES,
        "default|raised",
        "Whether GLIDE, redis-rs, StackExchange.Redis, Lettuce and Redisson have their default timeouts. "
        "raised: the "
        "gateway lets their commands wait in an outage like all others."),
    ROW("node-timeout", SETTING_DURATION, AT(gateway.node_timeout_ms), "500ms", 200, DAY_MS, NULL, "TIME",
        "If the node that the gateway uses is silent for this long, the gateway looks for another one."),
    ROW("keep-subscribers", SETTING_CHOICE, AT(gateway.keeps_subscribers), "yes", 0, 0, yes_choices, "yes|no",
        "Whether subscribers stay connected at a failover. no: they are disconnected."),
    ROW("max-clients", SETTING_NUMBER, AT(clients_max), "10000", 1, 60000, NULL, "NUMBER",
        "The maximum number of clients. Further ones get an error."),
    ROW("client-memory", SETTING_SIZE, AT(client_memory_bytes), "1GiB", 1 << 20, INT64_MAX, NULL, "SIZE",
        "Memory for all requests and replies in the gateway. When a third of it is in use, large ones wait "
        "for their turn. When all of it is in use, the client that takes the most is disconnected. If you "
        "do not set it, it is at most half of the machine's memory."),
    ROW("tls-nodes", SETTING_CHOICE, AT(gateway.has_tls_to_nodes), "no", 0, 0, yes_choices, "yes|no",
        "Whether the ports of `nodes` use TLS."),
    ROW("tls-node-name", SETTING_TEXT, AT(gateway.node_name), "", 0, 0, NULL, "NAME",
        "The name that the nodes' certificates must have. Empty: the host that the gateway connects to."),
    ROW("tls-listen", SETTING_LIST, AT(tls_listen), "", 0, 0, NULL, "[HOST:]PORT,...",
        "Like `listen`, with TLS."),
    ROW("tls-auth-clients", SETTING_CHOICE, AT(tls_auth_clients), "yes", 0, 0, tls_auth_clients_choices,
        "yes|no|optional", "Whether applications must show a certificate at `tls-listen`."),
    ROW("tls-ca-cert-file", SETTING_PATH, AT(tls_ca_cert_file), "", 0, 0, NULL, "FILE",
        "The CAs that the gateway trusts."),
    ROW("tls-cert-file", SETTING_PATH, AT(tls_cert_file), "", 0, 0, NULL, "FILE",
        "The gateway's certificate, for applications and for nodes that ask for one."),
    ROW("tls-key-file", SETTING_PATH, AT(tls_key_file), "", 0, 0, NULL, "FILE",
        "The private key of `tls-cert-file`."),
    ROW("tls-key-file-pass", SETTING_SECRET, AT(tls_key_file_pass), "", 0, 0, NULL, "TEXT",
        "The password of encrypted keys."),
    ROW("tls-client-cert-file", SETTING_PATH, AT(tls_client_cert_file), "", 0, 0, NULL, "FILE",
        "A separate certificate to show to the nodes."),
    ROW("tls-client-key-file", SETTING_PATH, AT(tls_client_key_file), "", 0, 0, NULL, "FILE",
        "The private key of `tls-client-cert-file`."),
    ROW("log-level", SETTING_CHOICE, AT(log_level), "info", 0, 0, log_level_choices,
        "debug|info|warning|error", "The least important messages that are written to standard error."),
    ROW("log-format", SETTING_CHOICE, AT(log_format), "text", 0, 0, log_format_choices, "text|json",
        "The format of log lines. Each event is one line, with key=value pairs or a JSON object."),
};

static const struct setting_table TABLE = {ROWS, sizeof ROWS / sizeof ROWS[0], "kvd gateway",
                                           CONFIG_GATEWAY_PREFIX};

static const char HELP[] =
    "kvd gateway: runs beside an application, and hides the failure of any node from it.\n"
    "\n"
    "  kvd gateway --nodes node1,node2,node3    the application connects to 127.0.0.1:6379\n"
    "\n"
    "Settings are flags, environment variables (KVD_GATEWAY_NAME), or lines of the file that\n"
    "--config or KVD_GATEWAY_CONFIG names. --check-config prints them.\n";

/* A port alone is on loopback. `default_port`: for a host alone; 0: it needs one. */
static bool parse_address(const char *text, size_t size, uint16_t default_port,
                          struct gateway_address *address)
{
    _Static_assert((int)GATEWAY_HOST_BYTES_MAX > (int)BUS_HOST_BYTES_MAX, "any host fits");
    char whole[CONFIG_TEXT_BYTES_MAX];
    if (number_parse_uint64((const uint8_t *)text, size, &(uint64_t){0})) {
        (void)snprintf(whole, sizeof whole, "127.0.0.1:%.*s", (int)size, text);
    } else {
        (void)snprintf(whole, sizeof whole, "%.*s:%u", (int)size, text, default_port);
    }
    return (config_parse_address(text, size, address->host, &address->port, 1) ||
            config_parse_address(whole, strlen(whole), address->host, &address->port, 1)) &&
           (default_port == 0 || address->host[0] != '\0');
}

/* Returns how many there are. */
static uint32_t read_addresses(struct config *config, struct config_errors *errors, const char *name,
                               struct gateway_address *addresses, uint32_t room)
{
    const char *list = *config_text(config, config_find_in(&TABLE, name)), *part;
    const uint16_t default_port = list == config->gateway.nodes ? NODE_PORT : 0;
    uint32_t count = 0;
    size_t size;
    while (config_next_part(&list, &part, &size)) {
        if (count == room) {
            config_complain(config, errors, name, "has too many addresses: %u are possible.", room);
            break;
        }
        if (!parse_address(part, size, default_port, &addresses[count++])) {
            config_complain(config, errors, name, "\"%.*s\" is no address: write HOST:PORT.", (int)size,
                            part);
        }
    }
    return count;
}

bool gateway_settings_read_password(struct gateway_settings *settings, char problem[TLS_PROBLEM_BYTES_MAX])
{
    const char *path = settings->config.gateway.password_file, *reason = "is empty or too long";
    uint8_t bytes[sizeof settings->password / 2];
    if (path[0] == '\0') {
        (void)snprintf(settings->password, sizeof settings->password, "%s",
                       settings->config.gateway.password);
        return true;
    }
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return tls_problem_say(problem, "password-file: %.300s cannot be read: %s", path, strerror(errno));
    }
    const size_t size = fread(bytes, 1, sizeof bytes, file);
    (void)fclose(file);
    char *text = size == 0 || size == sizeof bytes ? NULL : typed_text_decode(bytes, size, &reason);
    if (text == NULL) {
        return tls_problem_say(problem, "password-file: %.300s %s", path, reason);
    }
    (void)snprintf(settings->password, sizeof settings->password, "%.*s", (int)strcspn(text, "\r\n"), text);
    free(text);
    return true;
}

bool gateway_settings_use_tls(const struct gateway_settings *settings)
{
    return settings->ports_count > settings->plain_ports_count ||
           settings->config.gateway.has_tls_to_nodes != 0;
}

struct tls_context *gateway_settings_make_tls(const struct gateway_settings *settings,
                                              char problem[TLS_PROBLEM_BYTES_MAX])
{
    const struct config *config = &settings->config;
    const bool only_dials = settings->ports_count == settings->plain_ports_count;
    const struct tls_options options = {
        .cert_file = config->tls_cert_file,
        .key_file = config->tls_key_file,
        .key_file_pass = config->tls_key_file_pass,
        .client_cert_file = config->tls_client_cert_file,
        .client_key_file = config->tls_client_key_file,
        .client_key_file_pass = config->tls_key_file_pass,
        .ca_cert_file = config->tls_ca_cert_file,
        .ca_cert_dir = "",
        .protocols = "",
        .ciphers = "",
        .ciphersuites = "",
        .clients = only_dials ? TLS_CLIENTS_NEED_NONE : (enum tls_clients)config->tls_auth_clients,
        .only_dials = only_dials,
    };
    return tls_context_create(&options, problem);
}

static void check_secrets(struct gateway_settings *settings, struct config_errors *errors)
{
    const struct config *config = &settings->config;
    char problem[TLS_PROBLEM_BYTES_MAX];
    if (config->gateway.password[0] != '\0' && config->gateway.password_file[0] != '\0') {
        config_complain(config, errors, "password", "password-file is set too; give one of them.");
    } else if (!gateway_settings_read_password(settings, problem)) {
        config_error_add(errors, "%s.", problem);
    }
    if (config->gateway.has_tls_to_nodes != 0 && config->tls_ca_cert_file[0] == '\0') {
        config_complain(config, errors, "tls-nodes",
                        "needs tls-ca-cert-file, to check the nodes' certificates.");
    } else if (gateway_settings_use_tls(settings)) {
        struct tls_context *context = gateway_settings_make_tls(settings, problem);
        if (context == NULL) {
            config_error_add(errors, "%s.", problem);
        }
        tls_context_unref(context);
    } else if (config->tls_ca_cert_file[0] != '\0' || config->tls_cert_file[0] != '\0') {
        config_error_add(errors,
                         "Certificates are set, but nothing uses TLS: set tls-nodes yes, or tls-listen.");
    }
}

static void finish(struct gateway_settings *settings, struct config_errors *errors)
{
    struct config *config = &settings->config;
    const char *mode = config->gateway.unix_socket_mode;
    const bool has_host_name = gethostname(settings->name, sizeof settings->name) == 0 &&
                               gateway_name_is_valid(argument_of_text(settings->name));
    config_fit_size(config, "client-memory", process_memory_limit_bytes() / 2 >> 20 << 20);
    const uint64_t outage_ms = config->gateway.outage_timeout_ms;
    settings->options = (struct gateway_options){
        .name = config->gateway.name[0] != '\0' ? config->gateway.name
                : has_host_name                 ? settings->name
                                                : "gateway",
        .user = config->gateway.user,
        .password = settings->password,
        .node_timeout_ms = config->gateway.node_timeout_ms,
        .leave_after_ms = GATEWAY_LEAVE_AFTER_MS,
        .outage_timeout_ms = outage_ms,
        .close_after_ms = GATEWAY_CLOSE_AFTER_MS,
        .has_raised_timeouts = config->gateway.has_raised_timeouts != 0,
        .memory_bytes_max = config->client_memory_bytes,
        .clients_max = config->clients_max,
        .has_certificate = config->gateway.has_tls_to_nodes != 0 &&
                           (config->tls_cert_file[0] != '\0' || config->tls_client_cert_file[0] != '\0'),
        .keeps_subscribers = config->gateway.keeps_subscribers != 0};
    settings->options.nodes_count =
        read_addresses(config, errors, "nodes", settings->options.nodes, GATEWAY_NODES_MAX);
    settings->plain_ports_count =
        read_addresses(config, errors, "listen", settings->ports, GATEWAY_PORTS_MAX / 2);
    settings->ports_count =
        settings->plain_ports_count + read_addresses(config, errors, "tls-listen",
                                                     settings->ports + settings->plain_ports_count,
                                                     GATEWAY_PORTS_MAX / 2);
    (void)read_addresses(config, errors, "http-listen", &settings->http, 1);
    if (settings->ports_count == 0 && config->gateway.unix_socket[0] == '\0') {
        settings->ports[0] = (struct gateway_address){"127.0.0.1", 6379};
        settings->ports_count = settings->plain_ports_count = 1;
    }
    if (outage_ms != 0 && config->gateway.node_timeout_ms > outage_ms) {
        config_complain(config, errors, "node-timeout", "must not be longer than outage-timeout.");
    }
    if (settings->options.nodes_count == 0) {
        config_complain(config, errors, "nodes", "has no address.");
    }
    if (!gateway_name_is_valid(argument_of_text(settings->options.name))) {
        config_complain(config, errors, "name",
                        "may have up to 63 letters, digits and characters of \".-_:/\".");
    }
    settings->socket_mode = (mode_t)strtoul(mode, NULL, 8);
    if (mode[strspn(mode, "01234567")] != '\0' || strlen(mode) > strlen("0777") ||
        settings->socket_mode > 0777) {
        config_complain(config, errors, "unixsocketperm", "is no mode such as 660.");
    }
    check_secrets(settings, errors);
}

bool gateway_settings_read(struct gateway_settings *settings, int arguments_count, char *const *arguments,
                           char *const *environment, int *code)
{
    struct config_errors errors;
    enum config_request request;
    if (config_read_values(&settings->config, &TABLE, arguments_count, arguments, environment, &request,
                           &errors)) {
        finish(settings, &errors);
    }
    *code = errors.count > 0 ? REPLICA_EXIT_USAGE : REPLICA_EXIT_OK;
    if (errors.count > 0) {
        (void)fprintf(stderr, "kvd gateway: bad settings:\n%s\nkvd gateway --help explains them all.\n",
                      errors.text);
    } else if (request == CONFIG_CHECK) {
        config_print_effective(&settings->config, stdout);
    } else if (request == CONFIG_PRINT_TABLE) {
        config_print_table(&settings->config, stdout);
    } else if (request == CONFIG_VERSION) {
        (void)printf("kvd %s (%s)\n", KVD_VERSION, KVD_BUILD);
    } else if (request != CONFIG_RUN) {
        (void)fputs(HELP, stdout);
        config_print_settings(&settings->config, stdout);
    }
    config_errors_deinit(&errors);
    return *code == REPLICA_EXIT_OK && request == CONFIG_RUN;
}
