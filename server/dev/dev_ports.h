/* dev_ports.h: the ports of a cluster. They all follow from the first one, which is node 1's cluster port.
 *
 * kvd dev keeps each port bound, without listening. So a node that was down finds its ports free again.
 */
#ifndef DEV_PORTS_H
#define DEV_PORTS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

/* How far above the first port a kind of port begins. */
enum dev_port {
    DEV_PORT_CLUSTER = 0,
    DEV_PORT_PLAIN = 10,
    DEV_PORT_HTTP = 20,
    DEV_PORT_SENTINEL = 30,
    DEV_PORT_GATEWAY = 40,
    DEV_PORT_ROLE = 50,
    DEV_PORT_BUS = 10000,
};

enum { DEV_USUAL_NODES = 3, DEV_NODES_MAX = 7, DEV_USUAL_PORT = 7000, DEV_NODE_PORTS = 6 };

/* The bus has no secret, so it never leaves the machine. */
#define DEV_BUS_HOST "127.0.0.1"

/* Each with brackets if it is of IPv6. */
struct dev_hosts {
    char listening[INET6_ADDRSTRLEN + 2];
    char reached[INET6_ADDRSTRLEN + 2]; /* from this machine */
};

struct dev_ports {
    struct dev_hosts hosts;
    unsigned nodes_count;
    unsigned first;
    int files[DEV_NODES_MAX * DEV_NODE_PORTS + 1];
    unsigned files_count;
    int control; /* a listening Unix socket without a file, named after the first port */
};

/* False: it is neither an IP address nor "localhost". */
bool dev_ports_parse_host(const char *text, struct dev_hosts *hosts);

/* `hosts` and `nodes_count` are set. Each of these says why if it fails. */
bool dev_ports_take(struct dev_ports *ports, unsigned first);
bool dev_ports_take_free(struct dev_ports *ports, bool prefers_usual);
void dev_ports_release(struct dev_ports *ports);

static inline unsigned dev_ports_of(const struct dev_ports *ports, enum dev_port kind, unsigned node)
{
    return ports->first + kind + node - 1;
}

/* Connects to the kvd dev that has this first port. -1: there is none. */
int dev_ports_connect_control(unsigned first);
/* The first ports of all that run on this machine. Returns how many there are, even if `room` is less. */
unsigned dev_ports_find_running(unsigned *firsts, unsigned room);

#endif
