/* json_path.h: a path, parsed. The dialect is RedisJSON's (docs/json.md), not RFC 9535.
 *
 * A path is a tree of nodes in one array. Each names its first child and its next sibling; 0 is none. Node 0
 * is the whole path.
 */
#ifndef JSON_PATH_H
#define JSON_PATH_H

#include "byte_buffer.h"
#include "json_work.h"
#include "resp_parser.h"

enum json_node_kind {
    /* Operands. The children of the first two are steps. */
    JSON_FROM_ROOT,
    JSON_FROM_HERE,
    JSON_LITERAL,
    /* Steps. */
    JSON_LABEL,
    JSON_INDEX,
    JSON_UNION, /* of labels, or of indexes */
    JSON_SLICE,
    JSON_MEMBERS, /* all, or those that pass its child, a test */
    JSON_DESCENT, /* the value, and all inside it */
    /* Tests. An operand alone is one, too. */
    JSON_OR,
    JSON_AND,
    JSON_COMPARISON,
};

struct json_node {
    enum json_node_kind kind;
    uint32_t child, next;
    union {
        struct {
            uint32_t at, size;
        } text; /* a label or literal, compact, in `texts` */
        struct {
            int32_t from, to, step;
        } range; /* an index is `from` */
        struct {
            unsigned orders; /* bits of enum json_order */
            bool is_negated;
        } test;
    };
};

struct json_path {
    struct json_node *nodes;
    uint32_t count, capacity;
    struct byte_buffer texts;
};

static inline bool json_path_is_legacy(struct argument text)
{
    return text.size == 0 || text.bytes[0] != '$' ||
           (text.size > 1 && text.bytes[1] != '.' && text.bytes[1] != '[');
}

/* False: see work->error. The path needs json_path_deinit() in any case. */
bool json_path_parse(struct json_path *path, struct json_work *work, struct argument text);
void json_path_deinit(struct json_path *path);

static inline struct argument json_path_text(const struct json_path *path, const struct json_node *node)
{
    return (struct argument){path->texts.bytes + node->text.at, node->text.size};
}

/* How often it may match the same value, up to JSON_MATCHES_MAX. 0: each step is one name or index. */
uint64_t json_path_repeats(const struct json_path *path);

#endif
