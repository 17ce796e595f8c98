/* sim_archive.h: clients that follow RAFT LOG at any node, as `kvcli archive` does.
 *
 * They must get the committed entries, byte for byte and without a gap. They leave out only what a node says
 * that it has dropped. All nodes must name one digest for an entry. At the end they must catch up.
 */
#ifndef SIM_ARCHIVE_H
#define SIM_ARCHIVE_H

#include "sim.h"

void sim_archive_start(struct sim *sim);
bool sim_archive_has_caught_up(struct sim *sim);
/* Of the whole log. */
void sim_archive_check(struct sim *sim);
void sim_archive_destroy(struct sim *sim);

#endif
