/* member_links.c: see member_links.h. */
#include "member_links.h"

/* The last messages of a member that dies reach the others up to a second apart. */
enum { LAST_MESSAGES_APART_MS = 1500 };

/* NULL: `member` has told nothing about that one. */
static const struct member_link *find_link(const struct node_view_member *member, uint64_t node_id)
{
    const struct member_condition *condition = member->condition;

    for (uint32_t i = 0; condition != NULL && i < condition->links_count; i++) {
        if (condition->links[i].node_id == node_id) {
            return &condition->links[i];
        }
    }
    return NULL;
}

const char *member_links_find_fault(const struct node_view_member *from, const struct node_view_member *to)
{
    const struct member_link *out = find_link(from, to->node_id), *in = find_link(to, from->node_id);

    if (out != NULL && !out->is_open) {
        return out->problem;
    }
    return in != NULL && in->silent_ms > MEMBER_LINK_SILENCE_MS_MAX ? MEMBER_LINKS_SILENT : NULL;
}

static bool hears_later(const struct node_view_member *other, const struct node_view_member *member)
{
    const struct member_link *link = find_link(other, member->node_id);

    return link != NULL && link->is_open && link->silent_ms <= MEMBER_LINK_SILENCE_MS_MAX &&
           other->condition_age_ms + link->silent_ms + LAST_MESSAGES_APART_MS < member->silent_ms;
}

bool member_links_others_hear(const struct node_view *view, const struct node_view_member *member)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        if (view->members[i].connected && hears_later(&view->members[i], member)) {
            return true;
        }
    }
    return false;
}

bool member_links_is_forgetful(const struct node_view *view, const struct node_view_member *member)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct member_link *link = find_link(&view->members[i], member->node_id);

        if (link != NULL && link->is_forgetful) {
            return true;
        }
    }
    return member->is_forgetful;
}

const struct node_view_member *member_links_find_follower(const struct node_view *view)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct node_view_member *other = &view->members[i];
        const struct member_condition *told = other->connected ? other->condition : NULL;
        const struct node_view_member *leader =
            told == NULL || told->term < view->term ? NULL : node_view_find_member(view, told->leader_id);

        if (leader != NULL && hears_later(other, leader)) {
            return other;
        }
    }
    return NULL;
}
