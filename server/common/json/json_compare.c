/* json_compare.c: see json_compare.h. */
#include "json_compare.h"

#include "minimum.h"

static enum json_order order_of(int sign)
{
    return sign < 0 ? JSON_LESS : sign > 0 ? JSON_GREATER : JSON_EQUAL;
}

/* The inside of a string, as far as it is not compared yet. */
struct rest {
    uint32_t from, to;
    struct argument part;
    uint8_t room;
};

static bool has_bytes(struct json_document *document, struct rest *rest)
{
    return rest->part.size > 0 ||
           json_next_plain_part(document, &rest->from, rest->to, &rest->part, &rest->room);
}

static int compare_strings(const struct json_pair *pair, struct rest left, struct rest right)
{
    for (;;) {
        const bool has_left = has_bytes(pair->left, &left), has_right = has_bytes(pair->right, &right);
        if (!has_left || !has_right) {
            return has_left - has_right;
        }
        const size_t size = min_u64(left.part.size, right.part.size);
        const int sign = memcmp(left.part.bytes, right.part.bytes, size);
        if (sign != 0) {
            return sign;
        }
        left.part = (struct argument){left.part.bytes + size, left.part.size - size};
        right.part = (struct argument){right.part.bytes + size, right.part.size - size};
    }
}

static struct rest name_of(const struct json_value *member)
{
    return (struct rest){.from = member->label_from + 1, .to = member->from - 2};
}

/* Mostly, members have the same order. Only the others are looked up. */
static bool have_same_members(const struct json_pair *pair, const struct json_value *left,
                              const struct json_value *right)
{
    struct json_value one, other;
    bool has_one = json_first(pair->left, left, &one), has_other = json_first(pair->right, right, &other);
    while (has_one && has_other) {
        struct json_value found = other;
        if (one.label_from < one.from && compare_strings(pair, name_of(&one), name_of(&other)) != 0 &&
            !json_at_label(pair->right, right, json_label_of(pair->left, &one), &found)) {
            return false;
        }
        if (!json_are_equal(pair, &one, &found)) {
            return false;
        }
        has_one = json_advance(pair->left, &one, 1);
        has_other = json_advance(pair->right, &other, 1);
    }
    return has_one == has_other;
}

enum json_order json_compare(const struct json_pair *pair, struct json_value *left, struct json_value *right)
{
    const enum json_type type = json_type_of(pair->left, left);
    if (!json_work_add(pair->left->work, JSON_STEP_WORK) || type != json_type_of(pair->right, right)) {
        return JSON_UNLIKE;
    }
    if (type == JSON_NUMBER) {
        const struct json_number a = json_number_of(pair->left, left), b = json_number_of(pair->right, right);
        return pair->is_strict && a.kind != b.kind ? JSON_UNLIKE : order_of(json_number_compare(a, b));
    }
    if (type == JSON_STRING) {
        const struct rest a = {.from = left->from + 1, .to = json_end(pair->left, left) - 1};
        const struct rest b = {.from = right->from + 1, .to = json_end(pair->right, right) - 1};
        return order_of(compare_strings(pair, a, b));
    }
    if (type == JSON_ARRAY || type == JSON_OBJECT) {
        return have_same_members(pair, left, right) ? JSON_SAME_MEMBERS : JSON_UNLIKE;
    }
    return order_of(json_byte(pair->left, left->from) - json_byte(pair->right, right->from));
}
