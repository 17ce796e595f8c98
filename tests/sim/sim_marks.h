/* sim_marks.h: the clients whose keys get damaged (sim_damage.h). Their values can be found in a node's
 * files.
 *
 * They set, append to and read a few marked keys. One more key is written once, and then only read. What must
 * hold: no reply has a flipped bit, and only a key that was hit gets an error.
 */
#ifndef SIM_MARKS_H
#define SIM_MARKS_H

#include "sim.h"

/* Keys with odd numbers are only read after a while, so that their damage stays and stops no node. */
enum { SIM_MARKS_KEYS = 6, SIM_MARKS_TEXT_BYTES = 24 };

/* A value of the key `target:N` begins with this, and then has the number of its SET. */
#define SIM_MARKS_BEGIN   "<mark:"
#define SIM_MARKS_OF_KEY  SIM_MARKS_BEGIN "%u:"
#define SIM_MARKS_EXAMPLE SIM_MARKS_BEGIN "0:000000>"

#define SIM_MARKS_FIXED_KEY "fixed"
#define SIM_MARKS_RIGHT     "<fixed:right>"
#define SIM_MARKS_WRONG     "<fixed:wrong>"

void sim_marks_start(struct sim *sim);

#endif
