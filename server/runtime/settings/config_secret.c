/* config_secret.c: the secrets of the members, which stand in files or in a setting. They are read at the
 * start of a node, and again whenever the operator wants it. Without a secret or mutual TLS, the bus must not
 * face the network. */
#include "config_internal.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define NO_SECRET "none" /* too short to be one */

/* All of a file but for the line ends at its end; there may be some in the middle. */
static bool read_file(const char *path, struct bus_secret *secret, char *problem, size_t problem_bytes)
{
    uint8_t bytes[BUS_SECRET_BYTES_MAX + 3];
    FILE *file = fopen(path, "re");
    size_t size = file == NULL ? 0 : fread(bytes, 1, sizeof bytes, file);
    const bool is_read = file != NULL && ferror(file) == 0;
    if (!is_read) {
        (void)snprintf(problem, problem_bytes, "%.500s cannot be read: %s.", path, strerror(errno));
    }
    while (size > 0 && (bytes[size - 1] == '\n' || bytes[size - 1] == '\r')) {
        size--;
    }
    const bool is_fine = is_read && size >= BUS_SECRET_BYTES_MIN && size <= BUS_SECRET_BYTES_MAX;
    if (is_fine) {
        memcpy(secret->bytes, bytes, size);
        secret->size = size;
    } else if (is_read) {
        (void)snprintf(problem, problem_bytes, "the secret in %.500s has not between %d and %d bytes.", path,
                       BUS_SECRET_BYTES_MIN, BUS_SECRET_BYTES_MAX);
    }
    explicit_bzero(bytes, sizeof bytes);
    if (file != NULL) {
        (void)fclose(file);
    }
    return is_fine;
}

static bool take_setting(const char *text, struct bus_secret *secret, char *problem, size_t problem_bytes)
{
    const size_t size = strlen(text);
    if (size < BUS_SECRET_BYTES_MIN || size > BUS_SECRET_BYTES_MAX) {
        (void)snprintf(problem, problem_bytes, "has not between %d and %d bytes.", BUS_SECRET_BYTES_MIN,
                       BUS_SECRET_BYTES_MAX);
        return false;
    }
    memcpy(secret->bytes, text, size);
    secret->size = size;
    return true;
}

const char *config_read_secrets(const struct config *config, struct bus_secrets *secrets, char *problem,
                                size_t problem_bytes)
{
    const char *old = config->old_secret_file;
    *secrets = (struct bus_secrets){.count = 1};
    if (config->cluster_secret[0] != '\0' && config->secret_file[0] != '\0') {
        (void)snprintf(problem, problem_bytes, "secret-file is set too; give one of them.");
        return "cluster-secret";
    }
    if (config->cluster_secret[0] != '\0' &&
        !take_setting(config->cluster_secret, &secrets->list[0], problem, problem_bytes)) {
        return "cluster-secret";
    }
    if (config->secret_file[0] != '\0' &&
        !read_file(config->secret_file, &secrets->list[0], problem, problem_bytes)) {
        return "secret-file";
    }
    if (old[0] == '\0') {
        return NULL;
    }
    if (strcmp(old, NO_SECRET) != 0 && !read_file(old, &secrets->list[1], problem, problem_bytes)) {
        return "old-secret-file";
    }
    secrets->count = 2;
    return NULL;
}

bool config_bus_is_protected(const struct config *config)
{
    return config->secrets.list[0].size > 0 || config_tls_proves_members(config);
}

bool config_check_bus(const struct config *config, char *problem, size_t problem_bytes)
{
    if (config->bus_bind_port == 0 || config_host_is_loopback(config->bus_bind_host) ||
        config_bus_is_protected(config)) {
        return true;
    }
    (void)snprintf(
        problem, problem_bytes,
        "bus-listen: other machines could reach the bus on port %u, and get all data there. %s To "
        "add a secret to a running cluster, see \"Add a cluster secret\" in docs/releases.md",
        (unsigned)config->bus_bind_port,
        config->tls_replication == CONFIG_TLS_YES
            ? "The certificate of a client would pass for a member's: set tls-member-name, or "
              "give all members the same secret-file."
            : "Give all members the same secret-file (openssl rand -hex 32 makes a secret), or set "
              "tls-replication yes, or let the bus listen on 127.0.0.1.");
    return false;
}
