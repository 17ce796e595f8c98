/* item_replies.h: items of collections as replies. Calls that return false have refused the command
 * (item_limits.h). */
#ifndef ITEM_REPLIES_H
#define ITEM_REPLIES_H

#include "open_key.h"

enum item_form {
    ITEM_FORM_NAMES,   /* array of elements, members or fields */
    ITEM_FORM_MEMBERS, /* the same as a set */
    ITEM_FORM_VALUES,  /* array of a hash's values */
    ITEM_FORM_MAP,     /* fields and values */
    ITEM_FORM_PAIRS,   /* fields and values; see reply_pairs() */
    ITEM_FORM_SCORES,  /* members and scores; the same */
};

/* What stands before so many items. */
void item_reply_head(struct reply *reply, enum item_form form, size_t count);
/* A list element or a hash value that was read, as a bulk. */
bool item_reply_value(struct open_key *open, struct argument value);
bool item_reply(struct open_key *open, enum item_form form, const struct item *item);
/* Head and copies of items. */
void item_reply_all(struct command_context *context, enum item_form form, const struct item *items,
                    size_t count);
/* Head, and `count` items from position `first` on. */
bool item_reply_range(struct open_key *open, enum item_form form, uint64_t first, uint64_t count,
                      bool backwards);

/* Positions as commands name them: both ends count, negative ones from the end, and what is outside is cut
 * off. Returns how many of `all` items are in the range. */
uint64_t item_range(int64_t start, int64_t stop, uint64_t all, uint64_t *first);

#endif
