/* self_repair.h: a node starts again without its damaged map or log (server/replica/disk/repair.h).
 *
 * LMDB may have crashed, or written over memory. So the process runs its program anew, under the same process
 * id, and needs no supervisor. The new one notes what was given up (repair_record.h).
 */
#ifndef SELF_REPAIR_H
#define SELF_REPAIR_H

#include "storage_status.h"

/* Once, in main(). Both lists must stay as they are. */
void self_repair_allow_restarts(char **arguments, char **environment);

/* What the process before this one has given up. It tells that only once. */
enum storage_part self_repair_take_given_up(void);

/* Returns only if restarts are not allowed, or the system refuses. A signal's handler may call it. */
void self_repair_restart(enum storage_part given_up);

#endif
