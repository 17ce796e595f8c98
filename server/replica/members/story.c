/* story.c: see story.h. Each node tells a story of its own, from its start on, in memory. */
#include "story.h"

#include "replica_state.h"

#include <string.h>

void story_tell(struct replica *replica, struct node_view_happening happening)
{
    struct node_view_story *story = replica->story;
    happening.id = story->count == 0 ? 1 : story->happenings[story->count - 1].id + 1;
    happening.time_ms = replica->wall_clock_ms;
    if (story->count == NODE_VIEW_HAPPENINGS_MAX) {
        story->count--;
        memmove(story->happenings, story->happenings + 1, story->count * sizeof happening);
    }
    story->happenings[story->count++] = happening;
}

static bool is_being_sent(const struct node_view_story *story, uint64_t node)
{
    for (uint32_t i = story->count; i > 0; i--) {
        const struct node_view_happening *happening = &story->happenings[i - 1];
        if (happening->node == node && strncmp(happening->kind, "snapshot-", strlen("snapshot-")) == 0) {
            return strcmp(happening->kind, "snapshot-begun") == 0;
        }
    }
    return false;
}

void story_tell_snapshot_begun(struct replica *replica, uint64_t node)
{
    if (!is_being_sent(replica->story, node)) {
        story_tell(replica, (struct node_view_happening){.kind = "snapshot-begun", .node = node});
    }
}

void story_tell_snapshot_ended(struct replica *replica, uint64_t node)
{
    story_tell(replica, (struct node_view_happening){.kind = "snapshot-ended", .node = node});
}
