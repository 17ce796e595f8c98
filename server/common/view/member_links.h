/* member_links.h: which members reach each other, by what they have told (member_condition.h). Pure. */
#ifndef MEMBER_LINKS_H
#define MEMBER_LINKS_H

#include "node_view.h"

#include <stdbool.h>
#include <stdint.h>

#define MEMBER_LINKS_SILENT "nothing arrives"

/* Why nothing gets from one member to the other; "": no reason is known. NULL: neither tells of a fault. */
const char *member_links_find_fault(const struct node_view_member *from, const struct node_view_member *to);

/* Another member has heard from it well after this node did. So it runs, and the network is at fault. */
bool member_links_others_hear(const struct node_view *view, const struct node_view_member *member);

/* This node or another member has refused it, because its disk has lost writes. */
bool member_links_is_forgetful(const struct node_view *view, const struct node_view_member *member);

/* A member that follows a leader whom it hears and this node does not. NULL: there is none. */
const struct node_view_member *member_links_find_follower(const struct node_view *view);

#endif
