/* repair_words.c: see repair_words.h. */
#include "repair_words.h"

#include "node_view.h"

const struct repair_words REPAIR_WORDS[] = {
    [NODE_VIEW_CHECKING] = {"checking", false, false,
                            "reads its files again, to see whether they are damaged", ""},
    [NODE_VIEW_COPYING] = {"repairing", false, true,
                           "has found damage, and gets its data from a healthy node", "Check its disk."},
    [NODE_VIEW_NO_COPY] = {"damaged", true, true, "is damaged, and waits for a healthy copy",
                           "Start the other nodes. If no healthy one is left, save the sound keys (kvd "
                           "salvage), or restore a backup (kvd restore)."},
    [NODE_VIEW_NO_ROOM] = {"damaged", true, true, "is damaged, and its disk has no room for a new copy",
                           "Free space on its disk. The repair then goes on by itself."},
    [NODE_VIEW_IN_DOUBT] =
        {"log-in-doubt", false, false,
         "cannot read its last write, so its vote counts only if all voters agree",
         "Start all nodes. If one is lost for good, send RAFT TRUST to the admin socket of "
         "the node in doubt: kvcli -s DATA/admin.sock RAFT TRUST. That write may be lost then."},
    [NODE_VIEW_WAITING] = {"damaged", true, true,
                           "has a damaged log, and keeps its files until a leader has a majority without it",
                           "Start the other nodes. If no majority is left, run kvd force-new-cluster on a "
                           "healthy node. If none is healthy, save the sound keys (kvd salvage)."},
    [NODE_VIEW_REJOINING] =
        {"repairing", false, false, "has moved its files to damaged/, and comes back as a new member",
         "That needs a majority without it. If none is left, run kvd force-new-cluster on "
         "a healthy node. If all have moved their files, it checks them, and offers them."},
};
