/* node_view.c: see node_view.h. */
#include "node_view.h"

const struct node_view_member *node_view_next_member(const struct node_view *view, uint64_t before)
{
    const struct node_view_member *next = NULL;
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct node_view_member *member = &view->members[i];
        if (member->node_id > before && (next == NULL || member->node_id < next->node_id)) {
            next = member;
        }
    }
    return next;
}

const struct node_view_member *node_view_find_member(const struct node_view *view, uint64_t node_id)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        if (node_id != 0 && view->members[i].node_id == node_id) {
            return &view->members[i];
        }
    }
    return NULL;
}

const struct node_view_member *node_view_leader(const struct node_view *view)
{
    return node_view_find_member(view, view->leader_id);
}

bool node_view_has_older_member(const struct node_view *view)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        if (view->members[i].is_older) {
            return true;
        }
    }
    return false;
}
