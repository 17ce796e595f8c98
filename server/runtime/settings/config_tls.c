/* config_tls.c: certificates and keys, as the settings name them. */
#include "config_internal.h"
#include "machine_names.h"
#include "tls_authority.h"
#include "tls_check.h"
#include "tls_files.h"

#include <string.h>
#include <time.h>

static bool has_encrypted_clients(const struct config *config)
{
    for (uint32_t i = 0; i < config->listeners_count; i++) {
        if (config->listeners[i].is_encrypted) {
            return true;
        }
    }
    return false;
}

bool config_serves_tls(const struct config *config)
{
    return has_encrypted_clients(config) || config->tls_http_listen[0] != '\0';
}

bool config_uses_tls(const struct config *config)
{
    return config_serves_tls(config) || config->tls_replication != CONFIG_TLS_NO;
}

bool config_tls_proves_members(const struct config *config)
{
    const bool clients_show =
        has_encrypted_clients(config) && config->tls_auth_clients != TLS_CLIENTS_NEED_NONE;
    return config->tls_replication == CONFIG_TLS_YES && (!clients_show || config->tls_member_name[0] != '\0');
}

/* Those for clients, and then those for HTTP. NULL: there are no more. */
static const struct config_listener *listener_at(const struct config *config, uint32_t i)
{
    const uint32_t http = i - config->listeners_count;
    return i < config->listeners_count           ? &config->listeners[i]
           : http < config->http_listeners_count ? &config->http_listeners[http]
                                                 : NULL;
}

uint32_t config_count_clear_ports(const struct config *config)
{
    const struct config_listener *listener;
    uint32_t count = config->bus_bind_port != 0 && config->tls_replication != CONFIG_TLS_YES &&
                     !config_host_is_loopback(config->bus_bind_host);
    for (uint32_t i = 0; (listener = listener_at(config, i)) != NULL; i++) {
        count += !listener->is_encrypted && !config_host_is_loopback(listener->bind_host);
    }
    return count;
}

static struct tls_options get_options(const struct config *config)
{
    return (struct tls_options){
        .cert_file = config->tls_cert_file,
        .key_file = config->tls_key_file,
        .key_file_pass = config->tls_key_file_pass,
        .client_cert_file = config->tls_client_cert_file,
        .client_key_file = config->tls_client_key_file,
        .client_key_file_pass = config->tls_client_key_file_pass,
        .ca_cert_file = config->tls_ca_cert_file,
        .ca_cert_dir = config->tls_ca_cert_dir,
        .protocols = config->tls_protocols,
        .ciphers = config->tls_ciphers,
        .ciphersuites = config->tls_ciphersuites,
        .clients = has_encrypted_clients(config) ? (enum tls_clients)config->tls_auth_clients
                                                 : TLS_CLIENTS_NEED_NONE,
        .user_field = (enum tls_user_field)config->tls_auth_clients_user,
        .prefers_server_ciphers = config->tls_prefer_server_ciphers != 0,
        .resumes_sessions = config->tls_session_caching != 0,
        .sessions_max = config->tls_sessions_max,
        .session_s = config->tls_session_s,
    };
}

static bool read_authority(const struct config *config, struct tls_identity *authority,
                           char problem[TLS_PROBLEM_BYTES_MAX])
{
    const struct tls_identity_files files = {{"tls-ca-cert-file", config->tls_ca_cert_file},
                                             {"tls-ca-key-file", config->tls_ca_key_file},
                                             "tls-key-file-pass",
                                             config->tls_key_file_pass};
    if (config->tls_ca_cert_file[0] == '\0' || config->tls_cert_file[0] != '\0') {
        return tls_problem_say(
            problem, "tls-ca-key-file needs tls-ca-cert-file, and stands in place of tls-cert-file");
    }
    return tls_identity_read(authority, &files, problem);
}

static size_t add_host(const char **hosts, size_t count, const char *host)
{
    bool is_new = host[0] != '\0';
    for (size_t i = 0; i < count; i++) {
        is_new = is_new && strcmp(hosts[i], host) != 0;
    }
    hosts[count] = host;
    return count + is_new;
}

static bool issue(const struct config *config, struct tls_identity *issued,
                  char problem[TLS_PROBLEM_BYTES_MAX])
{
    const char *hosts[1 + CONFIG_LISTENERS_MAX + CONFIG_HTTP_LISTENERS_MAX + MACHINE_NAMES_MAX];
    struct machine_names names;
    struct tls_identity authority = {0};
    size_t count = add_host(hosts, 0, config->tls_member_name);
    const struct config_listener *listener;
    for (uint32_t i = 0; (listener = listener_at(config, i)) != NULL; i++) {
        count = add_host(hosts, count, listener->is_encrypted ? listener->announced.host : "");
    }
    const size_t needed_count = count;
    machine_names_read(&names);
    for (size_t i = 0; i < names.count; i++) {
        count = add_host(hosts, count, names.list[i]);
    }
    const struct tls_wanted_certificate wanted = {.hosts = hosts,
                                                  .hosts_count = count,
                                                  .needed_count = needed_count,
                                                  .directory = config->tls_ca_cert_dir,
                                                  .lifetime_s = (int64_t)config->tls_cert_lifetime_ms / 1000};
    const bool is_issued = read_authority(config, &authority, problem) &&
                           tls_authority_issue(&authority, &wanted, issued, problem);
    tls_identity_deinit(&authority);
    return is_issued;
}

struct tls_context *config_make_tls(const struct config *config, char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct tls_options options = get_options(config);
    struct tls_identity issued = {0};
    if (config_issues_certificate(config)) {
        if (!issue(config, &issued, problem)) {
            return NULL;
        }
        options.issued = &issued;
    }
    struct tls_context *tls = tls_context_create(&options, problem);
    tls_identity_deinit(&issued);
    return tls;
}

bool config_read_credential(const struct config *config, enum credential what, struct byte_buffer *to)
{
    char problem[TLS_PROBLEM_BYTES_MAX], fingerprint[TLS_FINGERPRINT_BYTES];
    const struct bus_secret *secret = &config->secrets.list[0];
    struct tls_identity authority = {0};
    if (!config_issues_certificate(config) || secret->size == 0 ||
        !read_authority(config, &authority, problem)) {
        return false;
    }
    switch (what) {
    case CREDENTIAL_CA_FINGERPRINT:
        tls_authority_fingerprint(authority.certificate, fingerprint);
        byte_buffer_append(to, fingerprint, strlen(fingerprint));
        break;
    case CREDENTIAL_CA_CERT:
        tls_authority_write_certificates(&authority, to);
        break;
    case CREDENTIAL_CA_KEY:
        tls_authority_write_key(&authority, to);
        break;
    case CREDENTIAL_SECRET:
        byte_buffer_append(to, secret->bytes, secret->size);
        break;
    }
    tls_identity_deinit(&authority);
    return true;
}

uint64_t config_stamp_tls(const struct config *config)
{
    const char *const paths[] = {config->tls_cert_file,        config->tls_key_file,
                                 config->tls_client_cert_file, config->tls_client_key_file,
                                 config->tls_ca_cert_file,     config->tls_ca_cert_dir,
                                 config->tls_ca_key_file};
    const uint64_t renewals = config_issues_certificate(config)
                                  ? (uint64_t)time(NULL) * 1000 / (config->tls_cert_lifetime_ms / 3)
                                  : 0;
    return tls_files_stamp(paths, sizeof paths / sizeof *paths) + renewals;
}

static bool check_hosts(const struct config *config, const struct config_listener *listeners, uint32_t count,
                        const struct tls_context *tls, char problem[TLS_PROBLEM_BYTES_MAX])
{
    for (uint32_t i = 0; i < count && config->tls_in_force != NULL; i++) {
        if (listeners[i].is_encrypted &&
            !tls_check_keeps_host(config->tls_in_force, tls, listeners[i].announced.host, problem)) {
            return false;
        }
    }
    return true;
}

bool config_check_certificates(const struct config *config, const struct tls_context *tls,
                               char problem[TLS_PROBLEM_BYTES_MAX])
{
    return (config->tls_replication == CONFIG_TLS_NO ||
            tls_check_for_members(tls, config->tls_member_name, problem)) &&
           tls_check_renewal(config->tls_in_force, tls, time(NULL), problem) &&
           check_hosts(config, config->listeners, config->listeners_count, tls, problem) &&
           check_hosts(config, config->http_listeners, config->http_listeners_count, tls, problem);
}

/* Ports are opened once. */
bool config_is_of_tls(const char *name)
{
    return config_find_setting(name) != NULL && strncmp(name, "tls-", 4) == 0 &&
           strstr(name, "-listen") == NULL;
}

void config_check_tls(const struct config *config, bool must_be_accepted, struct config_errors *errors)
{
    char problem[TLS_PROBLEM_BYTES_MAX];
    if (!config_uses_tls(config)) {
        return;
    }
    if (config->tls_replication != CONFIG_TLS_NO && config->tls_ca_cert_file[0] == '\0' &&
        config->tls_ca_cert_dir[0] == '\0') {
        config_complain(config, errors, "tls-replication",
                        "members check each other's certificates, and need their authority: set "
                        "tls-ca-cert-file or tls-ca-cert-dir.");
        return;
    }
    if (strlen(config->tls_member_name) > BUS_HOST_BYTES_MAX) {
        config_complain(config, errors, "tls-member-name", "has more than %d bytes.", BUS_HOST_BYTES_MAX);
    }
    struct tls_context *context = config_make_tls(config, problem);
    if (context == NULL || (must_be_accepted && !config_check_certificates(config, context, problem))) {
        config_error_add(errors, "%s.", problem);
    }
    tls_context_unref(context);
}
