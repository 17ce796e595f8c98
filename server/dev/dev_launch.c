/* dev_launch.c: see dev_launch.h. */
#include "dev_launch.h"

#include "allocate.h"
#include "byte_buffer.h"
#include "config_internal.h"
#include "data_directory.h"
#include "dev_output.h"
#include "gateway_settings.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- the user's settings ---- */

#define FOR_EACH_NODE      "kvd dev sets it for each node."
#define NO_CLUSTER_TO_JOIN "kvd dev forms a cluster of its own."
#define OWN_PORTS          "each node needs a port of its own. Use --port and --bind."
#define READS_LOGS         "kvd dev reads the log as text."

/* A setting that kvd dev chooses itself. Each list ends with an empty row. */
struct choice {
    const char *name, *reason;
};

static const struct choice NODE_CHOICES[] = {{"id", FOR_EACH_NODE},
                                             {"data", "each node needs a folder of its own. Use --data."},
                                             {"admin-socket", FOR_EACH_NODE},
                                             {"bus-listen", FOR_EACH_NODE},
                                             {"cluster", FOR_EACH_NODE},
                                             {"member-addresses", FOR_EACH_NODE},
                                             {"join", NO_CLUSTER_TO_JOIN},
                                             {"join-as", NO_CLUSTER_TO_JOIN},
                                             {"listen", OWN_PORTS},
                                             {"plain-listen", OWN_PORTS},
                                             {"http-listen", OWN_PORTS},
                                             {"sentinel-listen", OWN_PORTS},
                                             {"role-listen", OWN_PORTS},
                                             {"log-format", READS_LOGS},
                                             {0}};

static const struct choice GATEWAY_CHOICES[] = {
    {"listen", "the gateway listens 40 above --port, on the address of --bind. For 6379, use --port 6339."},
    {"nodes", "kvd dev gives the gateway its own nodes."},
    {"state-file", "with it, the gateway would refuse the new cluster of the next run."},
    {"log-format", READS_LOGS},
    {0}};

static void refuse_choices(const struct config *config, const struct choice *choices,
                           struct config_errors *errors)
{
    for (; choices->name != NULL; choices++) {
        if (config_is_set(config, choices->name)) {
            config_complain(config, errors, choices->name, "cannot be given: %s", choices->reason);
        }
    }
}

/* The image sets these for a node that runs alone (deploy/Dockerfile). They are no wish of the user. */
static void add_all_but_those_of_image(struct dev_words *to, char *const *environment)
{
    for (; *environment != NULL; environment++) {
        if (strcmp(*environment, "KVD_DATA=/var/lib/kvd") != 0 &&
            strcmp(*environment, "KVD_LISTEN=0.0.0.0:7000") != 0) {
            dev_words_add(to, "%s", *environment);
        }
    }
}

static void take_node_settings(struct dev_launch *launch, const struct config *config)
{
    if (config->requirepass[0] != '\0') {
        char hidden[CONFIG_HIDDEN_PASSWORD_BYTES + 1];
        config_hide_password(config->requirepass, hidden);
        launch->password =
            strcmp(hidden, config->requirepass) != 0 ? allocate_format("%s", config->requirepass) : NULL;
    }
    launch->node_log_level = (enum replica_log_level)config->log_level;
    launch->chooses_priorities = !config_is_set(config, "leader-priority");
    /* Whoever asks for another address wants to be served there. With a password, that is so anyway. */
    if (!config_host_is_loopback(launch->options->hosts.listening) && config->requirepass[0] == '\0' &&
        !config_is_set(config, "protected-mode")) {
        dev_words_add(&launch->defaults, "--protected-mode=no");
    }
    /* Temporary data may have to fit into a container's /dev/shm. */
    if (launch->options->data == NULL && !config_is_set(config, "disk-reserve")) {
        dev_words_add(&launch->defaults, "--disk-reserve=1MiB");
    }
    if (dev_launch_prefers_first(launch) && !config_is_set(config, "leader-priority-delay")) {
        dev_words_add(&launch->defaults, "--leader-priority-delay=2s");
    }
}

static bool read_node_settings(struct dev_launch *launch)
{
    struct dev_words arguments = {0}, environment = {0};
    struct config config;
    struct config_errors errors;
    enum config_request request;
    dev_words_add(&arguments, "kvd");
    dev_words_add_all(&arguments, launch->options->node_flags.items);
    add_all_but_those_of_image(&environment, launch->environment);
    (void)config_read_values(&config, &CONFIG_NODE_TABLE, (int)arguments.count, arguments.items,
                             environment.items, &request, &errors);
    refuse_choices(&config, NODE_CHOICES, &errors);
    const bool is_sound = errors.count == 0 && request == CONFIG_RUN;
    if (is_sound) {
        take_node_settings(launch, &config);
    } else {
        (void)dev_output_fail(
            "bad settings:\n%s\nkvd dev --help lists its own flags, and kvd --help the others.",
            errors.count > 0 ? errors.text : "One of these flags does not start a node.");
    }
    config_errors_deinit(&errors);
    config_deinit(&config);
    dev_words_deinit(&environment);
    dev_words_deinit(&arguments);
    return is_sound;
}

static bool read_gateway_settings(struct dev_launch *launch)
{
    struct gateway_settings *settings = allocate_zeroed(1, sizeof *settings);
    const struct config *config = &settings->config;
    struct config_errors errors = {0};
    char name[] = "gateway";
    bool is_sound =
        gateway_settings_read(settings, 1, (char *[]){name, NULL}, launch->environment, &(int){0});
    refuse_choices(config, GATEWAY_CHOICES, &errors);
    if (errors.count > 0) {
        is_sound = dev_output_fail("bad settings of the gateway:\n%s", errors.text);
    }
    launch->gateway_log_level = (enum replica_log_level)config->log_level;
    launch->names_gateway = !config_is_set(config, "name");
    launch->gives_gateway_password = launch->password != NULL && !config_is_set(config, "password") &&
                                     !config_is_set(config, "password-file");
    config_errors_deinit(&errors);
    config_deinit(&settings->config);
    free(settings);
    return is_sound;
}

bool dev_launch_init(struct dev_launch *launch)
{
    launch->program = realpath("/proc/self/exe", NULL);
    if (launch->program == NULL) {
        return dev_output_fail("cannot find its own program, /proc/self/exe: %s", strerror(errno));
    }
    return read_node_settings(launch) && read_gateway_settings(launch);
}

void dev_launch_deinit(struct dev_launch *launch)
{
    free(launch->program);
    free(launch->password);
    dev_words_deinit(&launch->defaults);
}

bool dev_launch_prefers_first(const struct dev_launch *launch)
{
    return launch->options->command == NULL && !launch->options->has_faults && launch->chooses_priorities;
}

/* ---- arguments and environments ---- */

struct list {
    char text[DEV_NODES_MAX * (sizeof(struct dev_hosts) + 16)];
};

/* Of the bus: "1=127.0.0.1:17000,2=...". Otherwise: "127.0.0.1:7000,...". */
static struct list list_nodes(const struct dev_ports *ports, enum dev_port kind)
{
    struct list list = {""};
    for (unsigned node = 1; node <= ports->nodes_count; node++) {
        char *end = strchr(list.text, '\0');
        const size_t room = sizeof list.text - (size_t)(end - list.text);
        const char *comma = node > 1 ? "," : "";
        const unsigned port = dev_ports_of(ports, kind, node);
        if (kind == DEV_PORT_BUS) {
            (void)snprintf(end, room, "%s%u=" DEV_BUS_HOST ":%u", comma, node, port);
        } else {
            (void)snprintf(end, room, "%s%s:%u", comma, ports->hosts.reached, port);
        }
    }
    return list;
}

/* The story needs the logs' lines of the level info. It hides those that the user does not want to see.
 * The last of two equal flags counts. */
static void add_log_flags(enum replica_log_level level, struct dev_words *arguments)
{
    dev_words_add(arguments, "--log-format=text");
    dev_words_add(arguments, "--log-level=%s", level == REPLICA_LOG_DEBUG ? "debug" : "info");
}

void dev_launch_node(const struct dev_launch *launch, unsigned node, struct dev_words *arguments,
                     struct dev_words *environment)
{
    static const struct {
        const char *flag;
        enum dev_port kind;
    } listeners[] = {{"listen", DEV_PORT_CLUSTER},
                     {"plain-listen", DEV_PORT_PLAIN},
                     {"http-listen", DEV_PORT_HTTP},
                     {"sentinel-listen", DEV_PORT_SENTINEL},
                     {"role-listen", DEV_PORT_ROLE}};
    const struct dev_ports *ports = launch->ports;
    dev_words_add(arguments, "%s", launch->program);
    dev_words_add(arguments, "--id=%u", node);
    dev_words_add(arguments, "--data=%s/node%u", launch->folder->path, node);
    dev_words_add(arguments, "--admin-socket=%s/node%u/" DATA_DIRECTORY_ADMIN_SOCKET, launch->folder->path,
                  node);
    dev_words_add(arguments, "--bus-listen=" DEV_BUS_HOST ":%u", dev_ports_of(ports, DEV_PORT_BUS, node));
    dev_words_add(arguments, "--cluster=%s", list_nodes(ports, DEV_PORT_BUS).text);
    if (!launch->folder->is_temporary) { /* the last run may have had other ports */
        dev_words_add(arguments, "--member-addresses=%s", list_nodes(ports, DEV_PORT_BUS).text);
    }
    for (size_t i = 0; i < sizeof listeners / sizeof listeners[0]; i++) {
        dev_words_add(arguments, "--%s=%s:%u", listeners[i].flag, ports->hosts.listening,
                      dev_ports_of(ports, listeners[i].kind, node));
    }
    if (node == 1 && dev_launch_prefers_first(launch)) {
        dev_words_add(arguments, "--leader-priority=1");
    }
    dev_words_add_all(arguments, launch->defaults.items);
    dev_words_add_all(arguments, launch->options->node_flags.items);
    add_log_flags(launch->node_log_level, arguments);
    dev_words_add_all(environment, launch->environment);
}

void dev_launch_gateway(const struct dev_launch *launch, struct dev_words *arguments,
                        struct dev_words *environment)
{
    dev_words_add(arguments, "%s", launch->program);
    dev_words_add(arguments, "gateway");
    if (launch->names_gateway) {
        dev_words_add(arguments, "--name=local");
    }
    dev_words_add(arguments, "--listen=%s:%u", launch->ports->hosts.listening,
                  dev_ports_of(launch->ports, DEV_PORT_GATEWAY, 1));
    dev_words_add(arguments, "--nodes=%s", list_nodes(launch->ports, DEV_PORT_CLUSTER).text);
    add_log_flags(launch->gateway_log_level, arguments);
    dev_words_add_all(environment, launch->environment);
    if (launch->gives_gateway_password) {
        dev_words_set(environment, CONFIG_GATEWAY_PREFIX "PASSWORD", launch->password);
    }
}

/* "default:PASSWORD@", as a URL has it. */
static void append_login(struct byte_buffer *to, const char *password)
{
    byte_buffer_append(to, "default:", strlen("default:"));
    for (const unsigned char *at = (const unsigned char *)password; *at != '\0'; at++) {
        char code[4];
        const int size = snprintf(code, sizeof code, isalnum(*at) ? "%c" : "%%%02X", *at);
        byte_buffer_append(to, code, (size_t)size);
    }
    byte_buffer_append(to, "@", 1);
}

void dev_launch_command(const struct dev_launch *launch, struct dev_words *environment)
{
    const struct dev_ports *ports = launch->ports;
    struct byte_buffer login = {0};
    if (launch->password != NULL) {
        append_login(&login, launch->password);
    }
    byte_buffer_append(&login, "", 1);
    char *url = allocate_format("redis://%s%s:%u", (const char *)byte_buffer_front(&login),
                                ports->hosts.reached, dev_ports_of(ports, DEV_PORT_GATEWAY, 1));
    char first[16];
    (void)snprintf(first, sizeof first, "%u", ports->first);

    dev_words_add_all(environment, launch->environment);
    dev_words_set(environment, "REDIS_URL", url);
    dev_words_set(environment, "KVCLI_CLUSTER", list_nodes(ports, DEV_PORT_CLUSTER).text);
    dev_words_set(environment, DEV_PORT_VARIABLE, first);
    if (launch->password != NULL) {
        dev_words_set(environment, "KVCLI_AUTH", launch->password);
    }
    byte_buffer_deinit(&login);
    free(url);
}
