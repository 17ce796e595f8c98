/* own_machine.h: finds out the facts about this machine that need no measuring. */
#ifndef OWN_MACHINE_H
#define OWN_MACHINE_H

#include "config.h"
#include "machine_facts.h"

/* What stays the same while a node runs. `directory`: where its data is, or will be. */
void own_machine_examine(struct machine_facts *facts, const char *directory);
/* What follows from the settings. */
void own_machine_follow_settings(struct machine_facts *facts, const struct config *config,
                                 uint64_t clients_possible);

#endif
