/* gateway_sockets.h: moves bytes between the core of a gateway and its sockets, with or without TLS. */
#ifndef GATEWAY_SOCKETS_H
#define GATEWAY_SOCKETS_H

#include "gateway.h"
#include "gateway_names.h"
#include "gateway_settings.h"
#include "listener.h"
#include "loop.h"
#include "members_file.h"
#include "process_load.h"
#include "resolver.h"
#include "strangers.h"
#include "takeovers_file.h"

#include <sys/queue.h>

struct gateway_sockets {
    struct loop loop;
    const struct gateway_settings *settings;
    struct gateway *gateway;
    const struct listener *listeners; /* GATEWAY_PORTS_MAX + 1 */
    struct resolver *resolver;
    struct gateway_names names;
    struct members_file members;
    struct takeovers_file takeovers;
    struct tls_context *tls;    /* NULL: nothing uses it */
    struct gateway_facts facts; /* only the CAs of that */
    TAILQ_HEAD(, gateway_socket) all, ready;
    struct strangers strangers; /* whose handshakes have failed */
    struct process_load load;
    uint64_t accepted_total; /* refused ones included */

    uint8_t scratch[256 * 1024];
};

/* Makes the core, too. The other fields are set. */
void gateway_sockets_start(struct gateway_sockets *sockets, const struct gateway_options *options);
void gateway_sockets_stop(struct gateway_sockets *sockets);
/* Those of the applications. */
bool gateway_sockets_are_closed(const struct gateway_sockets *sockets);
/* Takes over the connection of an application. */
void gateway_sockets_accept(struct gateway_sockets *sockets, int file, bool is_encrypted);
/* After the events of a turn. */
void gateway_sockets_end_turn(struct gateway_sockets *sockets);

#endif
