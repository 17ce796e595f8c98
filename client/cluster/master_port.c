/* master_port.c: see master_port.h.
 *
 * ROLE would tell both the role and the master. But users of applications seldom have the right to it. And a
 * replica of Redis would answer too, whose master nobody has told kvcli to write to.
 */
#include "master_port.h"

#include "request.h"

#include <stdio.h>

static void read_master(const struct answer *fields, struct endpoint *master)
{
    const struct answer *host = answer_map_find(fields, "ip"), *port = answer_map_find(fields, "port");
    char text[ENDPOINT_TEXT_BYTES_MAX];
    if (host == NULL || port == NULL || !answer_has_text(host) || !answer_has_text(port)) {
        return;
    }
    const int size = snprintf(text, sizeof text, "%s:%s", host->text, port->text);
    if (size >= (int)sizeof text || !endpoint_parse(text, (size_t)size, 0, master)) {
        master->port = 0;
    }
}

enum node_connection_result master_port_find(struct node_connection *connection,
                                             const struct deadline *deadline, struct endpoint *master)
{
    static const char *const HELLO[] = {"HELLO"}, *const MASTERS[] = {"SENTINEL", "MASTERS"};
    struct answer hello = {0}, masters = {0};
    enum node_connection_result result = request_ask(connection, HELLO, 1, &hello, deadline);
    const struct answer *role = answer_map_find(&hello, "role");
    *master = (struct endpoint){.port = 0};
    if (role != NULL && answer_is(role, "replica")) {
        result = request_ask(connection, MASTERS, 2, &masters, deadline);
    }
    if (masters.count == 1) {
        read_master(&masters.elements[0], master);
    }
    answer_deinit(&masters);
    answer_deinit(&hello);
    return result;
}
