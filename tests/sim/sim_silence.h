/* sim_silence.h: clients that write without replies, by CLIENT REPLY OFF and SKIP.
 *
 * They must get exactly the replies that are not switched off. A read behind the writes must see none twice.
 * It must see all, unless a node may have refused some, which nobody would hear.
 */
#ifndef SIM_SILENCE_H
#define SIM_SILENCE_H

#include "sim.h"

void sim_silence_start(struct sim *sim);

#endif
