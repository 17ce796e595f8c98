/* sorted_set_members.h: members with scores, while a command works them out. {0} is an empty list. */
#ifndef SORTED_SET_MEMBERS_H
#define SORTED_SET_MEMBERS_H

#include "open_key.h"

#define ERROR_NOT_A_SCORE "ERR value is not a valid float"

struct scored {
    struct argument member; /* borrowed */
    double score;
};

struct scored_list {
    struct scored *members;
    size_t count;
    uint32_t *places; /* a hash table; each holds the number of a member + 1 */
    size_t places_count;
    uint64_t hash_seed;
    struct scored_block *blocks; /* of copies, the newest first */
};

/* With room for so many members. */
void scored_list_init(struct scored_list *list, size_t count_max);
/* The same for scored_list_find_or_add(). */
void scored_list_init_with_table(struct scored_list *list, size_t count_max, const struct map *map);
void scored_list_deinit(struct scored_list *list);

/* The one with this member; NULL: there was none, and it is added. */
struct scored *scored_list_find_or_add(struct scored_list *list, struct scored scored);

/* These will be looked for next. Only time depends on it. */
enum { SCORED_LIST_AHEAD = 32 };
void scored_list_expect(const struct scored_list *list, const struct item *items, size_t count);

/* The member that was added last gets a copy of its bytes. */
void scored_list_keep_last(struct scored_list *list);
/* By score and member. Nothing can be found afterwards. False: the command is refused. */
bool scored_list_sort(struct scored_list *list, struct command_context *context);

/* Adds all to an open sorted set, with pauses. */
void scored_list_add_to(const struct scored_list *list, struct open_key *open);
/* What *STORE commands end with, see open_key_replace(). It writes their reply, and uses the list up. */
void scored_list_store(struct scored_list *list, struct command_context *context, const struct argument *key);

#endif
