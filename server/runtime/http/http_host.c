/* http_host.c: see http_host.h. */
#include "http_host.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

/* Without the port, and without brackets; false: it is no host. */
static bool cut_host(const char *text, char host[NODE_HOST_BYTES_MAX])
{
    const bool has_brackets = text[0] == '[';
    text += has_brackets;
    const size_t size = strcspn(text, has_brackets ? "]" : ":");
    const char *rest = text + size;
    if (size == 0 || size >= NODE_HOST_BYTES_MAX || (has_brackets && *rest++ != ']') ||
        (*rest != '\0' && *rest != ':')) {
        return false;
    }
    memcpy(host, text, size);
    host[size] = '\0';
    return true;
}

static bool is_address(const char *host)
{
    struct in6_addr address;
    return inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
}

bool http_host_is_ours(const char *text, const struct node_view *view)
{
    char host[NODE_HOST_BYTES_MAX];
    if (!cut_host(text, host)) {
        return false;
    }
    bool is_ours = is_address(host) || strchr(host, '.') == NULL;
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct node_view_member *member = &view->members[i];
        is_ours |= strcasecmp(host, member->vitals.http_host) == 0 || strcasecmp(host, member->host) == 0 ||
                   strcasecmp(host, member->bus_host) == 0;
    }
    return is_ours;
}
