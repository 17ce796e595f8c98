/* sorted_set_bounds.c: see sorted_set_bounds.h. */
#include "sorted_set_bounds.h"

#include "command_text.h"
#include "double_text.h"
#include "item_replies.h"
#include "number_parse.h"

static bool read_bound(struct sorted_set_bound *bound, enum sorted_set_by by, struct argument word)
{
    *bound = (struct sorted_set_bound){.mark = word.size > 0 ? word.bytes[0] : 0};
    const struct argument rest = word.size > 0 ? (struct argument){word.bytes + 1, word.size - 1} : word;
    switch (by) {
    case SORTED_SET_BY_RANK:
        return number_parse_int64(word.bytes, word.size, &bound->rank);
    case SORTED_SET_BY_SCORE:
        word = bound->mark == '(' ? rest : word;
        bound->mark = bound->mark == '(' ? '(' : '[';
        return double_text_read_loosely(word.bytes, word.size, &bound->score);
    case SORTED_SET_BY_MEMBER:
        break;
    }
    bound->member = rest;
    if (bound->mark == '-' || bound->mark == '+') {
        return rest.size == 0 || rest.bytes[0] == '\0';
    }
    return bound->mark == '[' || bound->mark == '(';
}

const char *sorted_set_bounds_read(struct sorted_set_bounds *bounds, enum sorted_set_by by,
                                   struct argument low, struct argument high)
{
    static const char *const ERRORS[] = {
        [SORTED_SET_BY_RANK] = ERROR_NOT_AN_INTEGER,
        [SORTED_SET_BY_SCORE] = "ERR min or max is not a float",
        [SORTED_SET_BY_MEMBER] = "ERR min or max not valid string range item",
    };
    bounds->by = by;
    return read_bound(&bounds->low, by, low) && read_bound(&bounds->high, by, high) ? NULL : ERRORS[by];
}

/* ---- ranks ---- */

static bool read_item(struct collection *it, uint64_t rank, struct item *item)
{
    struct collection_walk walk;
    collection_walk_begin(&walk, it, rank, false);
    return collection_walk_next(&walk, item);
}

/* Each of these counts the members below a bound, and those that equal it if `with_equal`. */

static uint64_t count_below_score(struct collection *it, double score, bool with_equal)
{
    uint8_t bytes[SCORE_BYTES];
    score_write(bytes, score);
    storage_put_u64_big(bytes, storage_get_u64_big(bytes) + (with_equal ? 1 : 0));
    return collection_rank(it, &(struct item){.b = {bytes, SCORE_BYTES}});
}

/* Ranges of members are meant for sets with one score. In others they are right if the members ascend. */
static uint64_t count_by_halving(struct collection *it, struct argument member, bool with_equal)
{
    uint64_t low = 0, high = collection_count(it);
    struct item item;
    while (low < high && read_item(it, low + (high - low) / 2, &item)) {
        const uint64_t middle = low + (high - low) / 2;
        if (argument_compare(item.a, member) < (with_equal ? 1 : 0)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static uint64_t count_below_member(struct collection *it, struct argument member, bool with_equal)
{
    const uint64_t all = collection_count(it);
    struct item lowest, item;
    if (!read_item(it, 0, &lowest) || !read_item(it, all - 1, &item) ||
        argument_compare(lowest.b, item.b) != 0) {
        return count_by_halving(it, member, with_equal);
    }
    const uint64_t rank = collection_rank(it, &(struct item){member, lowest.b});
    const bool has_equal =
        with_equal && rank < all && read_item(it, rank, &item) && argument_compare(item.a, member) == 0;
    return rank + (has_equal ? 1 : 0);
}

static uint64_t count_below(struct collection *it, enum sorted_set_by by,
                            const struct sorted_set_bound *bound, bool with_equal)
{
    if (bound->mark == '-' || bound->mark == '+') {
        return bound->mark == '-' ? 0 : collection_count(it);
    }
    return by == SORTED_SET_BY_SCORE ? count_below_score(it, bound->score, with_equal)
                                     : count_below_member(it, bound->member, with_equal);
}

uint64_t sorted_set_bounds_find(const struct sorted_set_bounds *bounds, struct collection *it,
                                uint64_t *first)
{
    const uint64_t all = collection_count(it);
    if (bounds->by == SORTED_SET_BY_RANK || all == 0) {
        return item_range(bounds->low.rank, bounds->high.rank, all, first);
    }
    *first = count_below(it, bounds->by, &bounds->low, bounds->low.mark == '(');
    const uint64_t end = count_below(it, bounds->by, &bounds->high, bounds->high.mark == '[');
    return *first < end && end <= all ? end - *first : 0;
}
