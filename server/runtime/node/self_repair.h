/* self_repair.h: a node starts again to find out whether its map or log is damaged, or to run without it
 * (server/replica/disk/repair.h).
 *
 * LMDB may have crashed, or written over memory. So the process runs its program anew, under the same process
 * id, and needs no supervisor. It hands on what has failed, and how often. The new process reads those bytes
 * from the disk: the one page that was unreadable, or all that a start reads. It goes on as usual if that
 * works, and without the part if it counts as damaged (storage/suspicion.h).
 *
 * Nothing of this is stored. So the next start by an operator tries the files again.
 */
#ifndef SELF_REPAIR_H
#define SELF_REPAIR_H

#include "replica_world.h"
#include "suspicion.h"

struct self_repair_failure {
    enum storage_part part; /* STORAGE_PART_NONE: nothing has failed */
    enum restart_cause cause;
    enum storage_status status;
    bool is_of_start; /* so a start that works has read the same bytes */
    struct storage_error what;
    char file[1024]; /* whose mapped page has failed; "": it was something else */
    uint64_t offset;
};

/* Once, in main(). Both lists must stay as they are. It waits until the bytes are read again. */
void self_repair_start(char **arguments, char **environment);

/* What the process before this one has met. RESTART_SUSPECTED: it is not known to be damage. */
const struct self_repair_failure *self_repair_failure(void);
/* The part has been read, or was replaced. */
void self_repair_forget(void);

/* The page of a failure that names a file, once more. */
enum storage_status self_repair_read_page(void);

/* Returns only without self_repair_start(), or if the system refuses. A signal's handler may call it. */
void self_repair_restart(const struct self_repair_failure *failure);

#endif
