/* config_warnings.c: see config_warnings.h. */
#include "config_warnings.h"

#include "config_certificates.h"
#include "config_internal.h"
#include "gateway_frames.h"
#include "process_memory.h"
#include "queue_names.h"
#include "typed_text.h"

#include <inttypes.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

enum { REASON_BYTES_MAX = 700 };

/* ---- the secret ---------------------------------------------------------------------------------- */

static bool is_readable_by_all(const char *path)
{
    struct stat status;

    return path[0] != '\0' && stat(path, &status) == 0 && (status.st_mode & S_IROTH) != 0;
}

static void check_readable(const char *path, config_warn *warn, void *context)
{
    char reason[REASON_BYTES_MAX];

    if (is_readable_by_all(path)) {
        (void)snprintf(reason, sizeof reason,
                       "every user of this machine can read the members' secret in %.400s: chmod o-r", path);
        warn(context, "secret-is-public", reason);
    }
}

static void find_readable_secret(const struct config *config, config_warn *warn, void *context)
{
    const char *origin = config->origins[config_find_setting("cluster-secret") - config_settings];
    const char *path = config->secret_file;

    if (origin != NULL && strncmp(origin, "flag", 4) == 0) {
        warn(context, "secret-is-public",
             "the members' secret is a flag, which every user of this machine can see while kvd starts: use "
             "secret-file");
        return;
    }
    if (origin != NULL && strncmp(origin, config->config_file, strlen(config->config_file)) == 0) {
        path = config->config_file;
    }
    check_readable(path, warn, context);
    check_readable(config->old_secret_file, warn, context);
    check_readable(config->tls_ca_key_file, warn, context);
}

/* Secrets are taken as they are, so that members with the same file have the same one. But one member may
 * have it from a file that Docker reads, and another from a shell, which takes the quotes off. */
static void find_odd_secret(const struct config *config, config_warn *warn, void *context)
{
    char text[BUS_SECRET_BYTES_MAX + 1] = "";
    size_t size = config->secrets.list[0].size;

    memcpy(text, config->secrets.list[0].bytes, size);
    bool is_text = strlen(text) == size;
    bool is_utf16 = memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0;

    if (is_text && typed_text_has_placeholder(text)) {
        warn(context, "secret-is-odd",
             "the members' secret holds the name of a variable that nobody has replaced by its value");
    }
    if (is_utf16 || (is_text && strlen(typed_text_clean(text, false)) < size)) {
        warn(
            context, "secret-is-odd",
            "the members' secret has quotes, blanks or a byte-order mark at an end, and they are part of it: "
            "a member whose secret lacks them is refused");
    }
    explicit_bzero(text, sizeof text);
}

/* A node that accepts for ever what was before makes the change pointless. */
static void find_unfinished_change(const struct config *config, config_warn *warn, void *context)
{
    if (config->tls_replication == CONFIG_TLS_OPTIONAL) {
        warn(context, "tls-is-optional",
             "members without TLS are accepted still: when every member has a certificate, set "
             "tls-replication yes");
    }
    if (config->secrets.count > 1) {
        warn(context, "old-secret-accepted",
             config->secrets.list[1].size == 0
                 ? "present members still get in without the secret: when every member has it, take "
                   "old-secret-file away"
                 : "the secret of the members is being changed: when every member has the new one, take "
                   "old-secret-file away");
    }
}

/* ---- ports --------------------------------------------------------------------------------------- */

bool config_refuses_strangers(const struct config *config)
{
    return config->replica.protected_mode != 0 || config->requirepass[0] != '\0';
}

static void find_open_ports(const struct config *config, bool has_password, config_warn *warn, void *context)
{
    const bool serves_all = !has_password && !config_refuses_strangers(config);

    for (uint32_t i = 0; i < config->listeners_count && serves_all; i++) {
        if (!config->listeners[i].is_sentinel && !config_host_is_loopback(config->listeners[i].bind_host) &&
            !config_needs_certificate(config, i)) {
            warn(context, "clients-unprotected",
                 "protected-mode is off, and this node has no password: unless ACL has given the default "
                 "user one, whoever reaches the client port can read and write everything; set requirepass, "
                 "or make sure that only your applications can reach it");
            break;
        }
    }
}

/* Ports that were meant for others, and that only this machine reaches: see config_own_name.c. */
static void find_closed_ports(const struct config *config, config_warn *warn, void *context)
{
    char reason[REASON_BYTES_MAX];
    bool clients = false;

    for (uint32_t i = 0; i < config->listeners_count; i++) {
        clients |= config->listeners[i].is_only_here;
    }
    for (uint32_t i = 0; i < config->http_listeners_count; i++) {
        clients |= config->http_listeners[i].is_only_here;
    }
    if (config->bus_is_only_here || clients) {
        (void)snprintf(reason, sizeof reason,
                       "%.100s is %.60s on this machine, as /etc/hosts says, so no other machine reaches the "
                       "port of %s: write its address in the network there; or set %s, and this node listens "
                       "at all its addresses",
                       config->own_name, config->own_address,
                       config->bus_is_only_here ? "the bus" : "clients",
                       config->bus_is_only_here ? "secret-file" : "requirepass");
        warn(context, "only-this-machine", reason);
    } else if (config->bus_is_announced_here) {
        warn(context, "only-this-machine",
             "the other members are told a loopback address of this node, where each of them finds only its "
             "own machine: set bus-listen 0.0.0.0:PORT@HOST:PORT, with the name of this machine, and the "
             "same in `cluster`");
    }
}

struct receiver {
    config_warn *warn;
    void *context;
};

static void pass_on(void *context, const struct certificate_warning *warning)
{
    const struct receiver *receiver = context;

    receiver->warn(receiver->context, warning->event, warning->reason);
}

/* The process has the same limit when it runs: startup.c raises it as far as it may. */
static void find_file_limit(config_warn *warn, void *context)
{
    struct rlimit limit;
    char reason[REASON_BYTES_MAX];

    if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_max != RLIM_INFINITY) {
        (void)snprintf(reason, sizeof reason,
                       "no file may grow beyond %" PRIu64
                       " MiB here (ulimit -f), and all data is in one file: then writes are refused",
                       (uint64_t)limit.rlim_max >> 20);
        warn(context, "file-size-limited", reason);
    }
}

/* tests/proofs/test_little_memory.py measures it. */
static void find_little_memory(config_warn *warn, void *context)
{
    enum { MIB_NEEDED = 256 };
    const uint64_t mib = process_memory_limit_bytes() >> 20;
    char reason[REASON_BYTES_MAX];

    if (mib < MIB_NEEDED) {
        (void)snprintf(reason, sizeof reason,
                       "this node may take %" PRIu64 " MiB of memory (of the machine, the container, or by "
                       "ulimit -v), and needs %d MiB: with less, the system may kill it under load",
                       mib, MIB_NEEDED);
        warn(context, "little-memory", reason);
    }
}

static void find_idle_settings(const struct config *config, config_warn *warn, void *context)
{
    char reason[REASON_BYTES_MAX];

    if (config->passed_over[0] != '\0') {
        config_say_passed_over(config, reason, sizeof reason);
        warn(context, "settings-of-redis", reason);
    }
    if (queue_names_find_odd(config->queues, reason, sizeof reason)) {
        warn(context, "queue-is-odd", reason);
    }
}

void config_find_warnings(const struct config *config, const struct config_facts *facts, config_warn *warn,
                          void *context)
{
    if (config->secrets.list[0].size > 0) {
        find_readable_secret(config, warn, context);
        find_odd_secret(config, warn, context);
    }
    if (config->password_is_odd) {
        warn(context, "password-is-odd",
             "requirepass has quotes or blanks at an end, or a variable that nobody has replaced by its "
             "value, and they are part of the password");
    }
    if (config->tls_auth_clients_user != TLS_USER_OFF && config->tls_auth_clients == TLS_CLIENTS_NEED_NONE) {
        warn(context, "no-login-by-certificate",
             "tls-auth-clients-user does nothing, because clients are not asked for a certificate: set "
             "tls-auth-clients optional");
    }
    if (facts->has_other_password) {
        warn(context, "password-is-old",
             "requirepass is none of the passwords that ACL has given the user default: it counts again when "
             "this node begins with an empty directory, until it knows the users");
    }
    config_find_stored_warnings(config, facts, warn, context);
    if (facts->relies_on_hints) {
        warn(context, "address-not-stored",
             "a member is reached only by member-addresses: run kvcli address");
    }
    if ((facts->gateway_lockouts & GATEWAY_LOCKOUT_CONNECTION) != 0) {
        warn(context, "gateway-cannot-connect", "a gateway could not connect again: see its log");
    }
    if ((facts->gateway_lockouts & GATEWAY_LOCKOUT_LOGIN) != 0) {
        warn(context, "gateway-locked-out", "a gateway could not log in again: see its log");
    }
    find_unfinished_change(config, warn, context);
    find_open_ports(config, facts->has_password, warn, context);
    find_closed_ports(config, warn, context);
    if (facts->certificates == NULL) {
        config_certificates_check(config, facts->tls, pass_on, &(struct receiver){warn, context});
    }
    find_idle_settings(config, warn, context);
    find_file_limit(warn, context);
    find_little_memory(warn, context);
}

/* ---- their names --------------------------------------------------------------------------------- */

static bool has_name(const char *names, const char *name)
{
    const size_t size = strlen(name);

    for (const char *at = names; (at = strstr(at, name)) != NULL; at += size) {
        if ((at == names || at[-1] == ',') && (at[size] == ',' || at[size] == '\0')) {
            return true;
        }
    }
    return false;
}

static void add_name(void *context, const char *event, const char *reason)
{
    char *names = context;
    size_t used = strlen(names);

    (void)reason;
    if (!has_name(names, event)) {
        (void)snprintf(names + used, CONFIG_WARNING_NAMES_BYTES_MAX - used, "%s%s", used > 0 ? "," : "",
                       event);
    }
}

static void add_certificate_names(void *names, const struct certificate_warning *warning)
{
    char name[CONFIG_WARNING_NAMES_BYTES_MAX];

    add_name(names, warning->event, NULL);
    if (warning->name != NULL) {
        (void)snprintf(name, sizeof name, "%s@%s", warning->name, warning->setting);
        add_name(names, name, NULL);
    }
}

/* Those of certificates come first: they may decide the cluster's health, and a report may not hold all. */
void config_name_warnings(const struct config *config, const struct config_facts *facts,
                          char names[CONFIG_WARNING_NAMES_BYTES_MAX])
{
    (void)snprintf(names, CONFIG_WARNING_NAMES_BYTES_MAX, "%s",
                   facts->certificates != NULL ? facts->certificates : "");
    config_find_warnings(config, facts, add_name, names);
}

void config_name_certificate_warnings(const struct config *config, const struct tls_context *in_force,
                                      char names[CONFIG_WARNING_NAMES_BYTES_MAX])
{
    names[0] = '\0';
    config_certificates_check(config, in_force, add_certificate_names, names);
}
