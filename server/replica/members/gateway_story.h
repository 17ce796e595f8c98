/* gateway_story.h: tells of gateways that were lost and came back, in the story and in the log.
 *
 * A gateway that is stopped leaves the table of gateways. One that is lost stays there, without a node.
 */
#ifndef GATEWAY_STORY_H
#define GATEWAY_STORY_H

#include "node_view.h"

void gateway_story_follow(struct replica *replica); /* once a second */
/* A gateway has attached to this node. Noted at once, since it may die within the second. */
void gateway_story_note_attached(struct replica *replica, uint32_t id);
/* Those that are attached to any member, and those that were lost in the last hour. */
void gateway_story_fill_view(const struct replica *replica, struct node_view *view);

#endif
