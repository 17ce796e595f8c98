/* json_find.c: see json_find.h. Depth first. A filter keeps the matches of its operands behind those of the
 * path, and removes them again. Each step goes one level down, which bounds the recursion. */
#include "json_find.h"

#include "allocate.h"
#include "json_compare.h"

#include <stdlib.h>

/* Of an operand that begins with $ and has one match at most. A filter looks for it only once. */
struct constant {
    bool is_known, is_there;
    struct json_value value;
};

struct finder {
    struct json_document *document;
    const struct json_path *path;
    struct json_matches *matches;
    uint32_t count_max;
    bool wants_all;
    struct constant *constants; /* by node; NULL until one is needed */
};

/* This one and the visit_ functions return false when the search is over. */
static bool add_match(struct finder *finder, const struct json_value *value)
{
    struct json_matches *matches = finder->matches;
    struct json_work *work = finder->document->work;
    if (matches->count >= finder->count_max) {
        return json_work_fail(work, "ERR the path has more than 1000000 matches");
    }
    if (matches->count == matches->capacity && !json_work_take(work, matches->capacity * sizeof *value)) {
        return false;
    }
    matches->values =
        allocate_reserve(matches->values, &matches->capacity, matches->count + 1, sizeof *value);
    matches->values[matches->count++] = *value;
    return finder->wants_all;
}

static bool visit(struct finder *finder, uint32_t step, struct json_value *value);

/* ---- filters ---- */

/* A literal is the root of its own text. */
static void find_operand(struct finder *finder, uint32_t operand, struct json_value *here, bool wants_all)
{
    const struct json_node *node = &finder->path->nodes[operand];
    const struct finder before = *finder;
    const uint32_t first = finder->matches->count;
    struct constant *constant = NULL;
    if (node->kind == JSON_FROM_ROOT) {
        if (finder->constants == NULL) {
            finder->constants = allocate_zeroed(finder->path->count, sizeof *constant);
            (void)json_work_add(finder->document->work, finder->path->count);
        }
        constant = &finder->constants[operand];
    }
    finder->wants_all = wants_all;
    finder->count_max = 2 * JSON_MATCHES_MAX;
    if (constant == NULL || !constant->is_known) {
        (void)visit(finder, node->child, node->kind == JSON_FROM_HERE ? here : &(struct json_value){0});
    } else if (constant->is_there) {
        (void)add_match(finder, &constant->value);
    }
    if (constant != NULL && finder->matches->count == first) {
        constant->is_known = true;
    } else if (constant != NULL && finder->matches->count == first + 1) {
        *constant = (struct constant){true, true, finder->matches->values[first]};
    }
    finder->wants_all = before.wants_all;
    finder->count_max = before.count_max;
}

static bool any_pair_fits(struct finder *finder, const struct json_node *test, uint32_t first,
                          uint32_t middle)
{
    const struct json_node *operand = &finder->path->nodes[test->child];
    struct json_work *work = finder->document->work;
    struct json_value *values = finder->matches->values;
    struct json_document literals[2], *sides[2] = {finder->document, finder->document};
    for (int i = 0; i < 2; i++, operand = &finder->path->nodes[operand->next]) {
        if (operand->kind == JSON_LITERAL) {
            json_document_open_text(sides[i] = &literals[i], work, json_path_text(finder->path, operand));
        }
    }
    for (uint32_t i = first; i < middle; i++) {
        for (uint32_t k = middle; k < finder->matches->count && work->error == NULL; k++) {
            if ((json_compare(&(struct json_pair){sides[0], sides[1], false}, &values[i], &values[k]) &
                 test->test.orders) != 0) {
                return true;
            }
        }
    }
    return false;
}

static bool passes(struct finder *finder, uint32_t test, struct json_value *here)
{
    const struct json_node *nodes = finder->path->nodes, *node = &nodes[test];
    const uint32_t first = finder->matches->count;
    bool holds = node->kind == JSON_AND;
    if (!json_work_add(finder->document->work, JSON_STEP_WORK)) {
        return false;
    }
    if (node->kind == JSON_AND || node->kind == JSON_OR) {
        for (uint32_t i = node->child; i != 0 && holds == (node->kind == JSON_AND); i = nodes[i].next) {
            holds = passes(finder, i, here);
        }
    } else if (node->kind == JSON_COMPARISON) {
        find_operand(finder, node->child, here, true);
        const uint32_t middle = finder->matches->count;
        find_operand(finder, nodes[node->child].next, here, true);
        holds = any_pair_fits(finder, node, first, middle) != node->test.is_negated;
    } else {
        find_operand(finder, test, here, false);
        holds = finder->matches->count > first;
    }
    finder->matches->count = first;
    return holds;
}

/* ---- steps ---- */

/* `choice` is a label or an index. */
static bool visit_one(struct finder *finder, const struct json_node *choice, uint32_t next,
                      struct json_value *value)
{
    struct json_document *document = finder->document;
    struct json_value member;
    bool is_there = false;
    if (choice->kind == JSON_LABEL) {
        is_there = json_at_label(document, value, json_path_text(finder->path, choice), &member);
    } else if (json_type_of(document, value) == JSON_ARRAY) {
        const uint32_t count = choice->range.from < 0 ? json_count(document, value) : 0;
        is_there =
            json_at_index(document, value, json_clamp_index(choice->range.from, count, UINT32_MAX), &member);
    }
    return is_there ? visit(finder, next, &member) : json_work_add(document->work, JSON_STEP_WORK);
}

static bool visit_slice(struct finder *finder, const struct json_node *slice, struct json_value *array)
{
    struct json_document *document = finder->document;
    const uint32_t count = slice->range.from < 0 || slice->range.to < 0 ? json_count(document, array) : 0;
    const uint32_t to = json_clamp_index(slice->range.to, count, UINT32_MAX),
                   step = (uint32_t)slice->range.step;
    uint32_t index = json_clamp_index(slice->range.from, count, UINT32_MAX);
    struct json_value member;
    for (bool has = index < to && json_at_index(document, array, index, &member); has;
         has = index < to && json_advance(document, &member, step)) {
        if (!visit(finder, slice->next, &member)) {
            return false;
        }
        index += step;
    }
    return true;
}

static bool visit_members(struct finder *finder, uint32_t test, uint32_t next, const struct json_value *value)
{
    struct json_value member;
    for (bool has = json_first(finder->document, value, &member); has;
         has = json_advance(finder->document, &member, 1)) {
        if ((test == 0 || passes(finder, test, &member)) && !visit(finder, next, &member)) {
            return false;
        }
    }
    return true;
}

static bool visit(struct finder *finder, uint32_t step, struct json_value *value)
{
    const struct json_node *nodes = finder->path->nodes, *node = &nodes[step];
    if (!json_work_add(finder->document->work, JSON_STEP_WORK / 2)) {
        return false;
    }
    if (step == 0) {
        return add_match(finder, value);
    }
    if (!json_has_members(finder->document, value)) {
        return true;
    }
    if (node->kind == JSON_UNION) {
        uint32_t choice = node->child;
        while (choice != 0 && visit_one(finder, &nodes[choice], node->next, value)) {
            choice = nodes[choice].next;
        }
        return choice == 0;
    }
    return node->kind == JSON_DESCENT
               ? visit(finder, node->next, value) && visit_members(finder, 0, step, value)
           : node->kind == JSON_MEMBERS ? visit_members(finder, node->child, node->next, value)
           : node->kind == JSON_SLICE   ? visit_slice(finder, node, value)
                                        : visit_one(finder, node, node->next, value);
}

void json_find(struct json_document *document, const struct json_path *path, bool wants_all,
               struct json_matches *matches)
{
    struct finder finder = {document, path, matches, JSON_MATCHES_MAX, wants_all, NULL};
    if (document->work->error == NULL) {
        (void)visit(&finder, path->nodes[0].child, &(struct json_value){0});
    }
    free(finder.constants);
}

static int by_start(const void *left, const void *right)
{
    const struct json_value *a = left, *b = right;
    return a->from != b->from ? (int)a->from - (int)b->from : (int)a->to - (int)b->to;
}

void json_keep_outermost(struct json_document *document, struct json_matches *matches)
{
    uint32_t kept = 0;
    (void)json_work_sort(document->work, matches->values, matches->count, sizeof *matches->values, by_start);
    for (uint32_t i = 0; i < matches->count; i++) {
        if (kept == 0 || matches->values[i].from >= json_end(document, &matches->values[kept - 1])) {
            matches->values[kept++] = matches->values[i];
        }
    }
    matches->count = kept;
}
