/* config_listeners.c: where clients connect: the lists of addresses taken apart, and two for HTTP. */
#include "config_internal.h"

#include <string.h>
#include <unistd.h>

static const struct kind {
    const char *setting;
    bool is_plain, is_sentinel, is_replica, tells_role, is_encrypted;
} kinds[] = {
    {.setting = "listen"},
    {.setting = "tls-listen", .is_encrypted = true},
    {.setting = "plain-listen", .is_plain = true},
    {.setting = "tls-plain-listen", .is_plain = true, .is_encrypted = true},
    {.setting = "role-listen", .is_plain = true, .tells_role = true},
    {.setting = "tls-role-listen", .is_plain = true, .tells_role = true, .is_encrypted = true},
    {.setting = "sentinel-listen", .is_plain = true, .is_sentinel = true},
    {.setting = "tls-sentinel-listen", .is_plain = true, .is_sentinel = true, .is_encrypted = true},
    {.setting = "replica-listen", .is_plain = true, .is_replica = true},
    {.setting = "tls-replica-listen", .is_plain = true, .is_replica = true, .is_encrypted = true},
};

static bool name_is_plausible(const char *name, size_t size)
{
    if (size == 0) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        const char c = name[i];
        const bool is_fine = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                             c == '-' || c == '_';
        if (!is_fine) {
            return false;
        }
    }
    return true;
}

static bool set_name(struct config_listener *listener, const char *name, size_t size)
{
    char *to = listener->announced.name;
    const int written = snprintf(to, BUS_NAME_BYTES_MAX + 1, "%s%.*s",
                                 listener->is_encrypted ? BUS_TLS_NAME_BEGIN : "", (int)size, name);
    return name_is_plausible(name, size) && written <= BUS_NAME_BYTES_MAX;
}

/* Without an address to announce: the bound one, or this machine's name when bound to every interface. */
static bool announce_by_default(struct config_listener *listener)
{
    if (!config_host_is_any(listener->bind_host)) {
        memcpy(listener->announced.host, listener->bind_host, sizeof listener->announced.host);
    } else if (gethostname(listener->announced.host, sizeof listener->announced.host) != 0 ||
               listener->announced.host[0] == '\0') {
        return false;
    }
    listener->announced.host[BUS_HOST_BYTES_MAX] = '\0';
    listener->announced.port = listener->bind_port;
    return true;
}

/* HOST:PORT[@HOST:PORT] */
static bool parse_addresses(const char *text, const char *end, struct config_listener *listener)
{
    const char *at = memchr(text, '@', (size_t)(end - text));
    const char *bind_end = at != NULL ? at : end;
    if (!config_parse_address(text, (size_t)(bind_end - text), listener->bind_host, &listener->bind_port,
                              0)) {
        return false;
    }
    if (at == NULL) {
        return announce_by_default(listener);
    }
    return config_parse_address(at + 1, (size_t)(end - at - 1), listener->announced.host,
                                &listener->announced.port, 1) &&
           !config_host_is_any(listener->announced.host);
}

static bool parse_listener(const char *text, size_t size, struct config_listener *listener)
{
    const char *equals = memchr(text, '=', size), *end = text + size;
    const char *name = "client";
    size_t name_size = strlen(name);
    if (equals != NULL) {
        name = text;
        name_size = (size_t)(equals - text);
        text = equals + 1;
    }
    return set_name(listener, name, name_size) && parse_addresses(text, end, listener);
}

/* One that listens on every interface is reached by the same host as the first of `listen`, unless that is
 * for this machine only. With TLS, `tls-listen` comes first: its host is in the certificate. */
static bool parse_plain_listener(const struct config *config, const char *text, size_t size,
                                 struct config_listener *listener)
{
    if (!parse_addresses(text, text + size, listener)) {
        return false;
    }
    const struct config_listener *model = NULL;
    for (uint32_t i = 0; i < config->listeners_count && !config->listeners[i].is_plain; i++) {
        const struct config_listener *other = &config->listeners[i];
        if (model == NULL || (listener->is_encrypted && other->is_encrypted && !model->is_encrypted)) {
            model = other;
        }
    }
    if (memchr(text, '@', size) == NULL && config_host_is_any(listener->bind_host) && model != NULL &&
        !config_host_is_loopback(model->announced.host)) {
        memcpy(listener->announced.host, model->announced.host, sizeof listener->announced.host);
    }
    return members_host_is_valid(listener->announced.host);
}

static bool binds_same(const struct config_listener *a, const struct config_listener *b)
{
    return a->bind_port != 0 && a->bind_port == b->bind_port && strcmp(a->bind_host, b->bind_host) == 0;
}

static bool port_is_taken(const struct config *config, const struct config_listener *listener)
{
    bool is_taken = false;
    for (uint32_t i = 0; i < config->listeners_count; i++) {
        is_taken |= binds_same(listener, &config->listeners[i]);
    }
    for (uint32_t i = 0; i < config->http_listeners_count; i++) {
        is_taken |= binds_same(listener, &config->http_listeners[i]);
    }
    return is_taken;
}

static void add_listener(struct config *config, struct config_errors *errors, const char *setting,
                         const struct config_listener *listener)
{
    const int alike_max = listener->is_plain ? BUS_PLAIN_LISTENERS_MAX : BUS_LISTENERS_MAX;
    int alike = 0;
    bool is_double = false, has_data = false;
    for (uint32_t i = 0; i < config->listeners_count; i++) {
        alike += config->listeners[i].is_plain == listener->is_plain;
        has_data |= config->listeners[i].is_plain;
        is_double |=
            !listener->is_plain && strcmp(config->listeners[i].announced.name, listener->announced.name) == 0;
    }
    if (port_is_taken(config, listener)) {
        config_complain(config, errors, setting, "another listener for clients has port %u already.",
                        (unsigned)listener->bind_port);
    } else if (is_double) {
        const char *name = listener->announced.name;
        config_complain(config, errors, setting,
                        "there are two listeners with the name \"%s\"; give each its own: NAME=HOST:PORT.",
                        name + (listener->is_encrypted ? strlen(BUS_TLS_NAME_BEGIN) : 0));
    } else if (alike == alike_max) {
        config_complain(config, errors, setting, "there are more than %d listeners for clients that know %s.",
                        alike_max, listener->is_plain ? "no clusters" : "clusters");
    } else if ((listener->is_sentinel || listener->is_replica) && !has_data) {
        config_complain(
            config, errors, setting,
            "a Sentinel names plain listeners: set plain-listen or tls-plain-listen too, or role-listen.");
    } else {
        config->listeners[config->listeners_count++] = *listener;
    }
}

static bool is_standalone(const struct config_listener *listener)
{
    return listener->is_plain && !listener->is_sentinel && !listener->is_replica && !listener->tells_role;
}

static bool is_for_this_machine(const struct config_listener *listener)
{
    return config_host_is_loopback(listener->bind_host) &&
           strcmp(listener->announced.host, listener->bind_host) == 0 &&
           listener->announced.port == listener->bind_port;
}

/* `replica-listen auto`. A firewall or a proxy would not let clients through to a port that the system chose,
 * and Predis fails if it cannot reach the replicas that it is told. */
static void maybe_add_replica_ports(struct config *config)
{
    const uint32_t count = config->listeners_count;
    uint32_t needed = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct config_listener *listener = &config->listeners[i];
        if (listener->is_replica || listener->tells_role ||
            (is_standalone(listener) && !is_for_this_machine(listener))) {
            return;
        }
        needed += is_standalone(listener) ? 2 : listener->is_sentinel;
    }
    for (uint32_t i = 0; i < count && needed <= BUS_PLAIN_LISTENERS_MAX; i++) {
        if (is_standalone(&config->listeners[i])) {
            struct config_listener *added = &config->listeners[config->listeners_count++];
            *added = config->listeners[i];
            added->is_replica = true;
            added->bind_port = added->announced.port = 0;
        }
    }
}

static void finish_list(struct config *config, struct config_errors *errors, const struct kind *kind)
{
    const char *list = *config_text(config, config_find_setting(kind->setting)), *part;
    size_t size;
    if (list == config->replica_listen && (strcmp(list, "auto") == 0 || strcmp(list, "no") == 0)) {
        return;
    }
    while (config_next_part(&list, &part, &size)) {
        struct config_listener listener = {.is_plain = kind->is_plain,
                                           .is_sentinel = kind->is_sentinel,
                                           .is_replica = kind->is_replica,
                                           .tells_role = kind->tells_role,
                                           .is_encrypted = kind->is_encrypted};
        const bool is_right = kind->is_plain ? parse_plain_listener(config, part, size, &listener)
                                             : parse_listener(part, size, &listener);
        if (is_right) {
            add_listener(config, errors, kind->setting, &listener);
        } else {
            config_complain(config, errors, kind->setting,
                            "\"%.*s\" is not of the form %sHOST:PORT[@HOST:PORT], e.g. "
                            "0.0.0.0:7000@node1.example.org:7000.",
                            (int)size, part, kind->is_plain ? "" : "[NAME=]");
        }
    }
}

/* A port alone is for this machine. */
static void finish_http(struct config *config, struct config_errors *errors, const char *setting,
                        bool is_encrypted)
{
    char text[CONFIG_TEXT_BYTES_MAX + sizeof "127.0.0.1:"];
    const char *value = *config_text(config, config_find_setting(setting));
    const size_t digits = strspn(value, "0123456789");
    const bool has_host = value[digits] != '\0' && value[digits] != '@';
    struct config_listener listener = {.is_encrypted = is_encrypted};
    if (value[0] == '\0') {
        return;
    }
    (void)snprintf(text, sizeof text, "%s%s", has_host ? "" : "127.0.0.1:", value);
    if (!parse_addresses(text, text + strlen(text), &listener)) {
        config_complain(config, errors, setting,
                        "\"%s\" is not of the form [HOST:]PORT[@HOST:PORT], e.g. "
                        "0.0.0.0:8000@node1.example.org:8000.",
                        value);
    } else if (port_is_taken(config, &listener)) {
        config_complain(config, errors, setting, "another listener has port %u already.",
                        (unsigned)listener.bind_port);
    } else {
        config->http_listeners[config->http_listeners_count++] = listener;
    }
}

/* It stands between blanks in events, and between commas in INFO. */
static void check_master_name(struct config *config, struct config_errors *errors)
{
    const char *name = config->sentinel_master_name;
    size_t size = 0;
    while (name[size] > ' ' && name[size] <= '~' && name[size] != ',') {
        size++;
    }
    if (size == 0 || name[size] != '\0' || size > CONFIG_MASTER_NAME_BYTES_MAX) {
        config_complain(config, errors, "sentinel-master-name",
                        "must be 1 to %d characters of ASCII, without blanks and commas.",
                        CONFIG_MASTER_NAME_BYTES_MAX);
    }
}

void config_finish_listeners(struct config *config, struct config_errors *errors)
{
    if (config->tls_listen[0] != '\0' &&
        config->origins[config_find_setting("listen") - config_settings] == NULL) {
        config->listen[0] = '\0'; /* nobody has asked for a port without TLS */
    }
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        finish_list(config, errors, &kinds[i]);
    }
    if (strcmp(config->replica_listen, "auto") == 0) {
        maybe_add_replica_ports(config);
    }
    check_master_name(config, errors);
    finish_http(config, errors, "tls-http-listen", true);
    finish_http(config, errors, "http-listen", false);
    if (config->listeners_count == 0 && errors->count == 0) {
        config_complain(config, errors, "listen", "is empty: nobody could use this node.");
    }
}

bool config_needs_certificate(const struct config *config, uint32_t listener)
{
    return config->listeners[listener].is_encrypted && config->tls_auth_clients == TLS_CLIENTS_MUST_SHOW;
}
