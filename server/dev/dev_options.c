/* dev_options.c: see dev_options.h. */
#include "dev_options.h"

#include "dev_output.h"
#include "number_parse.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define HOST_VARIABLE "KVD_DEV_BIND"

static const char HELP[] =
    "kvd dev: a cluster on this machine, to try kvd and to test against it.\n"
    "\n"
    "  kvd dev                      runs three nodes and a gateway, until Ctrl-C\n"
    "  kvd dev -- COMMAND           runs the command with REDIS_URL set, and ends with its exit code\n"
    "  kvd dev --faults -- COMMAND  the same, through failovers and outages\n"
    "\n"
    "  --nodes NUMBER   how many nodes, 1 to 7. Default: 3, or as many as --data has\n"
    "  --data FOLDER    keeps the data there. Default: a temporary folder, which is removed at the end\n"
    "  --port PORT      the port of node 1. The gateway's is 40 higher. Default: 7000 if it is free\n"
    "                   and there is no command; otherwise any free ports\n"
    "  --bind ADDRESS   where to listen; 0.0.0.0 is every interface. Default: " HOST_VARIABLE
    ", or 127.0.0.1\n"
    "                   Beyond loopback and without --requirepass, it turns protected-mode off: all get in\n"
    "  --faults         kills, freezes and restarts the leader, again and again. It also makes outages of\n"
    "                   7 s, in which no majority runs. Its last line says what it has not tried\n"
    "  --seed NUMBER    repeats the faults of an earlier run\n"
    "  --verbose        shows the logs of the nodes and the gateway\n"
    "\n"
    "All other flags go to each node, such as --maxmemory 100mb. kvd --help lists them.\n"
    "The gateway takes its variables, such as KVD_GATEWAY_OUTAGE_TIMEOUT. kvd dev refuses the settings\n"
    "that it chooses itself, such as KVD_GATEWAY_LISTEN.\n"
    "\n"
    "While it runs, type these on its terminal. A script puts \"kvd dev\" before them.\n";

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

static bool read_number(const char *name, const char *text, uint64_t least, uint64_t most, uint64_t *number)
{
    return (number_parse_uint64((const uint8_t *)text, strlen(text), number) && *number >= least &&
            *number <= most) ||
           dev_output_fail("%s is \"%.40s\", not a number from %" PRIu64 " to %" PRIu64, name, text, least,
                           most);
}

static bool read_port(struct dev_options *options, const char *name, const char *text)
{
    uint64_t port;
    const unsigned nodes_count = options->nodes_count != 0 ? options->nodes_count : DEV_USUAL_NODES;
    const bool is_read = read_number(name, text, 1, UINT16_MAX - DEV_PORT_BUS - (nodes_count - 1), &port);
    options->first_port = is_read ? (unsigned)port : 0;
    return is_read;
}

static bool read_host(struct dev_options *options, const char *name, const char *text)
{
    return dev_ports_parse_host(text, &options->hosts) ||
           dev_output_fail("%s is \"%.60s\", not an IP address such as 0.0.0.0", name, text);
}

static bool read_value(struct dev_options *options, const char *name, const char *value, const char **port)
{
    uint64_t number = 0;
    bool is_read = true;
    if (value == NULL || value[0] == '\0' || strncmp(value, "--", 2) == 0) {
        is_read = dev_output_fail("%s needs a value", name);
    } else if (strcmp(name, "--nodes") == 0) {
        is_read = read_number(name, value, 1, DEV_NODES_MAX, &number);
        options->nodes_count = (unsigned)number;
    } else if (strcmp(name, "--seed") == 0) {
        is_read = options->has_seed = read_number(name, value, 0, UINT64_MAX, &options->seed);
    } else if (strcmp(name, "--bind") == 0) {
        is_read = read_host(options, name, value);
    } else if (strcmp(name, "--data") == 0) {
        options->data = value;
    } else {
        *port = value; /* its limit depends on --nodes */
    }
    return is_read;
}

/* Moves *at past the flag and its value. A flag of Redis may have several values: --save 60 1. */
static bool read_flag(struct dev_options *options, char ***at, const char **port)
{
    static const char *const with_value[] = {"--nodes", "--data", "--port", "--bind", "--seed", NULL};
    const char *flag = *(*at)++, *equals = strchr(flag, '=');
    char name[64];
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(flag, "="), flag);
    if (is_among(name, with_value)) {
        return read_value(options, name, equals != NULL ? equals + 1 : **at != NULL ? *(*at)++ : NULL, port);
    }
    if (strcmp(flag, "--faults") == 0) {
        options->has_faults = true;
    } else if (strcmp(flag, "--verbose") == 0) {
        options->is_verbose = true;
    } else if (strcmp(flag, "--help") == 0 || strcmp(flag, "-h") == 0) {
        options->wants_help = true;
    } else {
        dev_words_add(&options->node_flags, "%s", flag);
        while (**at != NULL && strncmp(**at, "--", 2) != 0) {
            dev_words_add(&options->node_flags, "%s", *(*at)++);
        }
    }
    return true;
}

static bool check(const struct dev_options *options)
{
    if (options->command != NULL && options->command[0] == NULL) {
        return dev_output_fail("a command must follow --");
    }
    if (options->has_seed && !options->has_faults) {
        return dev_output_fail("--seed is for --faults");
    }
    if (options->order.count > 0 &&
        (options->command != NULL || options->has_faults || options->nodes_count != 0 ||
         options->data != NULL || options->node_flags.count > 0)) {
        return dev_output_fail("\"%.60s\" does not fit here. To run a command, put -- before it",
                               options->order.items[0]);
    }
    return true;
}

bool dev_options_parse(struct dev_options *options, char **arguments)
{
    const char *host = getenv(HOST_VARIABLE), *inherited_port = getenv(DEV_PORT_VARIABLE), *port = NULL;
    *options = (struct dev_options){0};
    bool is_read = read_host(options, HOST_VARIABLE, host != NULL && host[0] != '\0' ? host : "127.0.0.1");
    for (char **at = arguments + 1; is_read && *at != NULL && options->command == NULL;) {
        if (strcmp(*at, "--") == 0) {
            options->command = at + 1;
        } else if ((*at)[0] == '-') {
            is_read = read_flag(options, &at, &port);
        } else {
            dev_words_add(&options->order, "%s", *at++);
        }
    }
    if (is_read && port != NULL) {
        is_read = read_port(options, "--port", port);
    } else if (is_read && inherited_port != NULL && options->order.count > 0) {
        is_read = read_port(options, DEV_PORT_VARIABLE, inherited_port);
    }
    return is_read && (options->wants_help || check(options));
}

void dev_options_deinit(struct dev_options *options)
{
    dev_words_deinit(&options->node_flags);
    dev_words_deinit(&options->order);
}

void dev_options_print_help(FILE *to)
{
    (void)fputs(HELP, to);
}
