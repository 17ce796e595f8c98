/* http_host.h: names that no stranger can make lead to this node. Pure.
 *
 * A page of a stranger that is open in somebody's browser may let its own name lead to an address behind his
 * firewall (DNS rebinding). Then the browser takes this node for a part of that site, and lets the page read
 * what it answers. But the requests name the stranger's host. Where users need passwords that is no danger:
 * the page has none.
 */
#ifndef HTTP_HOST_H
#define HTTP_HOST_H

#include "node_view.h"

#include <stdbool.h>

/* `host`: the header of that name, "node1.example.org:8000". It is an address, a name without a dot, or a
 * member's. */
bool http_host_is_ours(const char *host, const struct node_view *view);

#endif
