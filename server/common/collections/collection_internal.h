/* collection_internal.h: what the files of a collection share.
 *
 * A sorted set stores its items twice: by score, as {score and member}, and by member, as {member, score}. A
 * small one has the first form alone.
 */
#ifndef COLLECTION_INTERNAL_H
#define COLLECTION_INTERNAL_H

#include "collection.h"
#include "tree_merge.h"

/* A sorted set has become large: finds its members by hash from here on. */
void collection_add_members(struct collection *it);

/* {score and member} as {member, score}. False: it is damaged. */
bool collection_show_item(struct collection *it, struct item *item);
/* The other way round. The result is borrowed until the next call. */
struct item collection_scored_item(struct collection *it, const struct item *item);

/* These four are in field_times.c. False: the root is damaged. */
bool field_times_open(struct collection *it, const uint8_t *root);
void field_times_finish_root(struct collection *it);
bool field_times_is_due(struct collection *it, struct argument field);
/* Its time goes, and the field too if that has come. */
void field_times_clear(struct collection *it, struct argument field);

/* True: it is new. */
bool collection_put_in(struct tree *tree, const struct item *item);
/* False: it was not there. */
bool collection_take_out(struct tree *tree, struct argument a);

/* Adds new members of a sorted set to its order by score alone. */
void collection_merge_by_score(struct collection *it, const struct tree_new_item *members, size_t count);

#endif
