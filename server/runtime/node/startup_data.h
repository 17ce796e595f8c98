/* startup_data.h: the part of a start that opens the data directory and the log, and finds the node's id.
 *
 * If the log is damaged (self_repair.h), it stays where it is, and so does the map. The node gets an empty
 * stand-in, and asks to be added as a new member. Its old member says nothing meanwhile, so the entry that
 * adds it is committed only by a majority without it. When the stand-in has its id, the next start moves the
 * old files to `damaged/`, and the stand-in to their place.
 */
#ifndef STARTUP_DATA_H
#define STARTUP_DATA_H

#include "self_repair.h"
#include "startup_state.h"

/* For startup_begin(). */
bool startup_data_open(struct config *config, bool asks, struct startup *startup,
                       struct startup_problem *problem) __attribute__((warn_unused_result));

/* As far as it is known without log and map, which may be damaged. */
bool startup_is_alone(const struct config *config, const struct startup *startup);
/* The settings allow it, and there are other members. */
bool startup_can_repair(const struct config *config, const struct startup *startup);
/* While the node runs on a stand-in: opens its own log, and closes it again. */
enum storage_status startup_try_own_log(const struct config *config, const struct startup *startup);
/* NULL: this part is not known to be damaged. */
const struct self_repair_failure *startup_find_damage(enum storage_part part);

#endif
