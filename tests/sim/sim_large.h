/* sim_large.h: clients whose writes are uploaded in small pieces, and whose reads run on views.
 *
 * Each write gives all parts of a string or collection its own number. Others remove half of a sorted set, or
 * copy it. What must hold: a read shows all parts of one write, which no acknowledged one had replaced before
 * the read was sent.
 */
#ifndef SIM_LARGE_H
#define SIM_LARGE_H

#include "sim.h"

enum { SIM_LARGE_UPLOAD_BYTES = 256 };

void sim_large_start(struct sim *sim);
/* They end after one more write and read, once the faults have ended. */
void sim_large_finish(struct sim *sim);
bool sim_large_is_done(struct sim *sim);
/* It falls with each piece of an upload that is committed. */
uint64_t sim_large_pieces_left(struct sim *sim);
/* Of the whole log: counts the writes that came in pieces. */
void sim_large_count(struct sim *sim);

#endif
