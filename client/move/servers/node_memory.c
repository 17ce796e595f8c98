/* node_memory.c: see node_memory.h. */
#include "node_memory.h"

#include "allocate.h"
#include "cluster_status.h"
#include "minimum.h"
#include "wire.h"

#include <ctype.h>
#include <stdlib.h>

/* As the setting was written, such as "32mb" or "1,5 GiB". 0: there is none. */
static uint64_t read_size(const char *text)
{
    static const char UNITS[] = {'k', 'm', 'g', 't'};
    char *rest;
    uint64_t number = strtoull(text, &rest, 10), divisor = 1;
    for (rest += *rest == '.' || *rest == ','; isdigit((unsigned char)*rest); rest++) {
        number = 10 * number + (uint64_t)(*rest - '0');
        divisor *= 10;
    }
    const char *unit = memchr(UNITS, tolower((unsigned char)rest[strcspn(rest, "kmgtKMGT")]), sizeof UNITS);
    return (unit == NULL ? number : number << 10 * (unit - UNITS + 1)) / divisor;
}

static uint64_t ask_node(struct wire *wire, const struct cluster_status_node *node)
{
    if (!node->answered || !wire_open(wire, wire->move->options->access, &node->address)) {
        return 0;
    }
    return read_size(
        answer_text(answer_field(wire_ask(wire, "CONFIG GET request-memory"), "request-memory")));
}

static uint64_t ask_nodes(struct move *move, struct endpoint_list *nodes)
{
    enum { TIMEOUT_MS = 3000 };
    struct cluster_status *status = allocate_zeroed(1, sizeof *status);
    uint64_t least = UINT64_MAX;
    struct wire wire;
    wire_init(&wire, move);
    cluster_status_collect(status, nodes, move->options->access, TIMEOUT_MS);
    for (const struct cluster_status_node *node = status->nodes; node < status->nodes + status->count;
         node++) {
        const uint64_t bytes = ask_node(&wire, node);
        if (bytes == 0) {
            move_say(move, "warning",
                     "Node %lu does not tell its request-memory, so large values may not fit.", node->id);
        } else {
            least = min_u64(least, bytes);
        }
    }
    wire_deinit(&wire);
    free(status);
    return least;
}

uint64_t node_memory_least(struct move *move)
{
    pthread_mutex_lock(&move->lock);
    struct endpoint_list nodes = move->nodes;
    uint64_t least = move->least_memory;
    pthread_mutex_unlock(&move->lock);
    if (least == 0) {
        least = ask_nodes(move, &nodes);
        pthread_mutex_lock(&move->lock);
        move->least_memory = least;
        pthread_mutex_unlock(&move->lock);
    }
    return least;
}
