/* gateway_lists.c: the lists of lanes that have something to do. */
#include "gateway_internal.h"

void lane_move_to(struct gateway_lane *lane, struct lanes *list)
{
    if (lane->list != NULL) {
        TAILQ_REMOVE(lane->list, lane, of_list);
    }
    lane->list = list;
    if (list != NULL) {
        TAILQ_INSERT_TAIL(list, lane, of_list);
    }
}

void lane_mark_due(struct gateway_lane *lane)
{
    if (lane->list != &lane->gateway->due) {
        lane_move_to(lane, &lane->gateway->due);
    }
}

void lane_move_to_front(struct gateway_lane *lane)
{
    TAILQ_REMOVE(lane->list, lane, of_list);
    TAILQ_INSERT_HEAD(lane->list, lane, of_list);
}
