/* sim_feeds.h: readers that keep a copy of the strings with a prefix by a change feed, and their writers.
 *
 * They have two databases of their own, so that others can go on with SWAPDB. One feed has VALUES, and one
 * has not. Writers set, remove, expire, rename, move, copy and flush: alone, in MULTI and in scripts. They
 * also trim and drop the feeds. A reader takes the last ID, reads the keys by SCAN, and follows by XREAD at
 * any node. After -TRIMMED it begins again. What must hold:
 * - Now and then, and at the end, a reader gets the rest of the feed and all keys in one transaction. Its
 *   copy is what the map has, and no key has got or lost an expiry without an entry.
 * - A reader is told -TRIMMED there only if the entry at its position is gone.
 * - All see the same entry behind an ID, also the script that has caused it.
 */
#ifndef SIM_FEEDS_H
#define SIM_FEEDS_H

#include "sim.h"

void sim_feeds_start(struct sim *sim);
/* When clients may not begin any more: each reader has compared its copy for the last time. */
bool sim_feeds_are_done(struct sim *sim);

#endif
