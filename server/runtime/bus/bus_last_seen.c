/* bus_last_seen.c: the IP address at which each named member was last seen.
 *
 * A DNS cache keeps the old address of a pod for a while. So a member is also dialled where its own
 * connection came from, and where it was before this node restarted. That is only a guess, because a proxy
 * may be in between. The name goes first, and the handshake decides.
 *
 * The file has a line "HOST IP" for each member. It is never synced: to lose it only costs time.
 */
#include "bus_internal.h"

#include "data_directory.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool find_path(const struct bus *bus, char path[PATH_MAX])
{
    return bus->options.directory != NULL &&
           snprintf(path, PATH_MAX, "%s/" DATA_DIRECTORY_ADDRESSES, bus->options.directory) < PATH_MAX;
}

static void save(const struct bus *bus)
{
    char path[PATH_MAX];
    const int file =
        find_path(bus, path) ? open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR) : -1;
    if (file < 0) {
        return;
    }
    for (const struct bus_peer *peer = bus->peers; peer != NULL; peer = peer->next) {
        if (peer->last_seen[0] != '\0') {
            (void)dprintf(file, "%s %s\n", peer->member.bus_host, peer->last_seen);
        }
    }
    (void)close(file);
}

void bus_last_seen_load(struct bus_peer *peer)
{
    char path[PATH_MAX], line[BUS_HOST_BYTES_MAX + SOCKET_IP_BYTES_MAX + sizeof " \n"];
    const size_t size = strlen(peer->member.bus_host);
    FILE *file = find_path(peer->bus, path) ? fopen(path, "re") : NULL;
    if (file == NULL) {
        return;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, peer->member.bus_host, size) == 0 && line[size] == ' ' &&
            strchr(line, '\n') != NULL) {
            const char *ip = line + size + 1;
            (void)snprintf(peer->last_seen, sizeof peer->last_seen, "%.*s", (int)strcspn(ip, "\n"), ip);
        }
    }
    (void)fclose(file);
}

static bool has_name(const struct bus_peer *peer)
{
    struct resolved numeric;
    resolver_resolve_now(peer->member.bus_host, peer->member.bus_port, true, &numeric);
    return numeric.count == 0;
}

void bus_last_seen_note(struct bus_peer *peer, const struct bus_link *link)
{
    char ip[SOCKET_IP_BYTES_MAX];
    socket_format_peer_ip(link->transport.file, ip);
    if (has_name(peer) && ip[0] != '\0' && strcmp(ip, peer->last_seen) != 0) {
        memcpy(peer->last_seen, ip, sizeof ip);
        save(peer->bus);
    }
}

void bus_last_seen_note_origin(struct bus_peer *peer, const struct bus_link *link)
{
    if (has_name(peer)) {
        socket_format_peer_ip(link->transport.file, peer->origin);
        peer->guessed_origin = false;
    }
}

bool bus_last_seen_guess(struct bus_peer *peer, struct resolved_address *address)
{
    for (int i = 0; i < 2 && peer->member.bus_port != 0; i++) {
        struct resolved guess = {0};
        peer->guessed_origin = !peer->guessed_origin;
        const char *ip = peer->guessed_origin ? peer->origin : peer->last_seen;
        if (ip[0] != '\0') {
            resolver_resolve_now(ip, peer->member.bus_port, true, &guess);
        }
        if (guess.count > 0 && !resolved_has(&peer->known, &guess.addresses[0])) {
            *address = guess.addresses[0];
            return true;
        }
    }
    return false;
}
