/* config_tls.c: certificates and keys, as the settings name them. */
#include "config_internal.h"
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

struct tls_context *config_make_tls(const struct config *config, char problem[TLS_PROBLEM_BYTES_MAX])
{
    const struct tls_options options = get_options(config);
    return tls_context_create(&options, problem);
}

uint64_t config_stamp_tls(const struct config *config)
{
    const char *const paths[] = {config->tls_cert_file,        config->tls_key_file,
                                 config->tls_client_cert_file, config->tls_client_key_file,
                                 config->tls_ca_cert_file,     config->tls_ca_cert_dir};
    return tls_files_stamp(paths, sizeof paths / sizeof *paths);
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
