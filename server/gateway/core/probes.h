/* probes.h: what gateway_probe.c keeps, and what it offers the other files of this folder. */
#ifndef PROBES_H
#define PROBES_H

#include <stdbool.h>
#include <stdint.h>

struct gateway;
struct gateway_node;

struct gateway_probe {
    uint64_t begun_ms, ended_ms; /* the first is 0 between two of them */
    uint64_t logins;             /* of the last pong */
    uint64_t members_hash;       /* of the last FRAME_NODES */
    bool is_due, was_refused, was_let_in;
    bool has_reached_given; /* an address of the options has led to its cluster */
};

enum probe_step { PROBE_RESTS, PROBE_BEGINS, PROBE_GOES_ON };

/* While the gateway is ready. Says what becomes of the connections to its candidates. */
enum probe_step probe_tick(struct gateway *gateway);
void probe_note_failure(struct gateway_node *node, const char *reason);
void probe_note_logins(struct gateway *gateway, uint64_t logins);
void probe_note_attached(struct gateway *gateway);
/* The text of a FRAME_NODES. */
void probe_note_members(struct gateway *gateway, const char *line);
bool probe_is_lost_at_restart(const struct gateway *gateway);

#endif
