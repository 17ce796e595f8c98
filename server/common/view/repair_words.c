/* repair_words.c: see repair_words.h. */
#include "repair_words.h"

#include "node_view.h"

const struct repair_words REPAIR_WORDS[] = {
    [NODE_VIEW_CHECKING] = {"checking", false, false,
                            "reads its files again, to see whether they are damaged", ADVICE_NONE},
    [NODE_VIEW_COPYING] = {"repairing", false, true,
                           "has found damage, and gets its data from a healthy node", ADVICE_CHECK_DISK},
    [NODE_VIEW_NO_COPY] = {"damaged", true, true, "is damaged, and waits for a healthy copy",
                           ADVICE_FIND_HEALTHY_COPY},
    [NODE_VIEW_NO_ROOM] = {"damaged", true, true, "is damaged, and its disk has no room for a new copy",
                           ADVICE_FREE_SPACE_FOR_REPAIR},
    [NODE_VIEW_IN_DOUBT] = {"log-in-doubt", false, false,
                            "cannot read its last write, so its vote counts only if all voters agree",
                            ADVICE_TRUST_LOG},
    [NODE_VIEW_WAITING] = {"damaged", true, true,
                           "has a damaged log, and keeps its files until a leader has a majority without it",
                           ADVICE_FIND_LEADER_FOR_REPAIR},
    [NODE_VIEW_REJOINING] = {"repairing", false, false,
                             "has moved its files to damaged/, and comes back as a new member",
                             ADVICE_FIND_MAJORITY_TO_REJOIN},
};
