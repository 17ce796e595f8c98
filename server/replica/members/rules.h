/* rules.h: the version of the rules that this node knows, and of those that the cluster goes by. versions.c
 * tells how newer rules come into force.
 */
#ifndef RULES_H
#define RULES_H

#include <stdint.h>

struct replica;

uint32_t rules_known(const struct replica *replica);    /* the newest that this node knows */
uint32_t rules_in_force(const struct replica *replica); /* those of the map */
uint32_t rules_served(const struct replica *replica);   /* the oldest under which it serves clients */

#endif
