/* gateway_facts.h: what a gateway tells of itself, for people and their tools. No request depends on it.
 *
 * The facts travel with its load, and reach all nodes that way (server/common/load/load_report.h).
 */
#ifndef GATEWAY_FACTS_H
#define GATEWAY_FACTS_H

#include <stdbool.h>
#include <stdint.h>

enum { GATEWAY_USER_BYTES_MAX = 128, GATEWAY_CAS_MAX = 16, GATEWAY_CA_DIGITS = 16 };

struct gateway_facts {
    /* It has no file of members, and no address in its `nodes` leads to a member. */
    bool is_lost_at_restart;
    char user[GATEWAY_USER_BYTES_MAX]; /* any bytes; "": the name is too long */
    /* The CAs by which it checks the nodes: the first digits of each fingerprint, with "+" between them. */
    char cas[GATEWAY_CAS_MAX * (GATEWAY_CA_DIGITS + 1)];
    uint32_t id, generation; /* its node adds these; id 0: it has told nothing */
};

/* A name that was cut would be that of another user. */
void gateway_facts_set_user(struct gateway_facts *facts, const char *user);
/* `fingerprint` has hexadecimal digits. Nothing happens if there is no room. */
void gateway_facts_add_ca(struct gateway_facts *facts, const char *fingerprint);

#endif
