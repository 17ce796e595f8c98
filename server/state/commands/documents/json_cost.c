/* json_cost.c: see json_cost.h. */
#include "json_cost.h"

#include "json_number.h"
#include "json_parse.h"
#include "json_path.h"
#include "json_pieces.h"
#include "json_rows.h"
#include "minimum.h"

enum {
    MATCH_BYTES = 96,                        /* in the lists of matches, places and edits, and in the reply */
    EDITED_BYTES = 2 * JSON_PIECE_BYTES_MAX, /* that one edit may write */
    MEMBER_BYTES_MIN = 5,
    COPIES_IN_MERGE = 4,
    SCANNED_BYTES_PER_WORK = 64,
    PARSED_BYTES_PER_WORK = 16,
    OPERAND_BYTES = 16,        /* of a match inside a filter */
    EXTREME_NUMBER_WORK = 256, /* to print it */
};

static struct argument path_of(const struct command_call *call, uint32_t key_at)
{
    return key_at + 1 < call->count ? call->arguments[key_at + 1] : argument_of_text(".");
}

bool json_cost_needs_size(const struct command_call *call, uint32_t key_at)
{
    const struct argument path = path_of(call, key_at);
    return (call->command->opcode != OPCODE_json_set && call->command->opcode != OPCODE_json_mset) ||
           path.size != 1 || (path.bytes[0] != '$' && path.bytes[0] != '.');
}

/* ---- the search, as json_find.c makes it ---- */

struct search {
    const struct json_node *nodes;
    uint64_t bytes, values, levels; /* the most that the document has */
    uint64_t work, repeats;
};

/* How often a step may come to the same value, and how many of its values may lie inside each other. */
struct reach {
    uint64_t repeats, levels;
};

static uint64_t times(uint64_t a, uint64_t b)
{
    return min_u64(min_u64(a, JSON_WORK_MAX) * min_u64(b, JSON_WORK_MAX), JSON_WORK_MAX);
}

static void add_pass(struct search *search, struct reach reach)
{
    search->work +=
        times(reach.repeats, search->values + reach.levels * search->bytes / SCANNED_BYTES_PER_WORK);
}

static void add_test(struct search *search, const struct json_node *test, struct reach reach);

/* Returns the reach of its matches. */
static struct reach add_steps(struct search *search, const struct json_node *path, struct reach reach)
{
    const struct json_node *nodes = search->nodes;
    for (uint32_t i = path->child; i != 0; i = nodes[i].next) {
        uint64_t ways = 1;
        for (uint32_t k = nodes[i].child; nodes[i].kind == JSON_UNION && nodes[k].next != 0;
             k = nodes[k].next) {
            ways++;
        }
        if (nodes[i].kind == JSON_DESCENT) {
            ways = reach.levels;
            reach.levels = search->levels;
        }
        reach.repeats = times(reach.repeats, ways);
        add_pass(search, reach);
        if (nodes[i].kind == JSON_MEMBERS && nodes[i].child != 0) {
            add_test(search, &nodes[nodes[i].child], reach);
        }
    }
    return reach;
}

/* One that begins at the root may be followed again for each value that is tested. */
static struct reach add_operand(struct search *search, const struct json_node *operand, struct reach reach)
{
    return add_steps(search, operand,
                     operand->kind == JSON_FROM_ROOT ? (struct reach){times(reach.repeats, search->values), 1}
                                                     : reach);
}

/* Each match of one side meets each of the other. */
static void add_comparison(struct search *search, const struct json_node *left, struct reach reach)
{
    const struct json_node *right = &search->nodes[left->next];
    const struct reach a = add_operand(search, left, reach), b = add_operand(search, right, reach);
    const struct json_node *literal = left->kind == JSON_LITERAL ? left : right;
    const bool is_rooted = left->kind == JSON_FROM_ROOT || right->kind == JSON_FROM_ROOT;
    const uint64_t each = literal->kind == JSON_LITERAL ? 1 + literal->text.size / PARSED_BYTES_PER_WORK
                          : is_rooted && left->kind != right->kind ? 1 /* its repeats say so already */
                                                                   : search->values;
    add_pass(search, (struct reach){times(times(a.repeats, b.repeats / reach.repeats), each),
                                    max_u64(a.levels, b.levels)});
}

static void add_test(struct search *search, const struct json_node *test, struct reach reach)
{
    if (test->kind == JSON_OR || test->kind == JSON_AND) {
        for (uint32_t i = test->child; i != 0; i = search->nodes[i].next) {
            add_test(search, &search->nodes[i], reach);
        }
    } else if (test->kind == JSON_COMPARISON) {
        add_comparison(search, &search->nodes[test->child], reach);
    } else {
        add_pass(search, add_operand(search, test, reach));
    }
}

/* Most paths need not be parsed to see that they have one match at most. Long ones are not parsed either,
 * for a guess cannot pause. */
static struct search search_of(struct argument text, uint64_t bytes)
{
    enum { PARSED_BYTES_MAX = 1024 };
    if (text.size > PARSED_BYTES_MAX) {
        return (struct search){.work = times(bytes, JSON_WORK_MAX), .repeats = JSON_MATCHES_MAX};
    }
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.bytes[i];
        if (byte == '*' || byte == '?' || byte == ',' || byte == ':' ||
            (byte == '.' && i > 0 && text.bytes[i - 1] == '.')) {
            struct json_work work = json_work_begin(NULL, UINT64_MAX);
            struct json_path path;
            struct search search = {
                .bytes = bytes, .values = 1 + bytes / 2, .levels = min_u64(1 + bytes / 2, JSON_DEPTH_MAX)};
            search.repeats = json_path_parse(&path, &work, text) ? json_path_repeats(&path) : 0;
            if (search.repeats > 0) {
                search.nodes = path.nodes;
                (void)add_steps(&search, path.nodes, (struct reach){1, 1});
            }
            json_path_deinit(&path);
            return search;
        }
    }
    return (struct search){0};
}

/* ---- the whole command ---- */

struct json_cost json_cost_guess(const struct command_call *call, uint32_t key_at, uint64_t document_bytes)
{
    const struct command *command = call->command;
    const bool merges = command->opcode == OPCODE_json_merge;
    const uint64_t bytes = min_u64(document_bytes, JSON_BYTES_MAX);
    const uint64_t end = command->opcode == OPCODE_json_mset ? min_u64(key_at + 3, call->count) : call->count;
    const bool has_path = command->opcode != OPCODE_json_strappend || call->count > 3;
    const struct search search = has_path ? search_of(path_of(call, key_at), bytes) : (struct search){0};
    const uint64_t repeats = search.repeats, operands = min_u64(search.work, 2 * JSON_MATCHES_MAX);
    const uint64_t matches = min_u64(repeats * (bytes / 2), JSON_MATCHES_MAX);
    uint64_t values = 0;
    for (uint32_t i = key_at + 1 + has_path; i < end; i++) {
        values += call->arguments[i].size + 1;
    }
    const uint64_t each = command->run == command_json_compute ? JSON_NUMBER_BYTES_MAX : values;
    const uint64_t growth =
        (command->flags & COMMAND_GROWS) != 0 ? min_u64(matches * each, JSON_BYTES_MAX) : 0;
    const uint64_t edits = 1 + matches + (merges ? values / MEMBER_BYTES_MIN : 0);
    const uint64_t copied = growth + min_u64(bytes, edits * EDITED_BYTES);
    const uint64_t popped = command->opcode == OPCODE_json_arrpop
                                ? min_u64(bytes * max_u64(repeats * JSON_DEPTH_MAX, 1), JSON_BYTES_MAX)
                                : 0;
    return (struct json_cost){
        .work = search.work + (values + growth) / PARSED_BYTES_PER_WORK + bytes / SCANNED_BYTES_PER_WORK,
        .memory = JSON_COST_OF_KEY + values * JSON_PARSE_MEMORY_PER_BYTE + matches * MATCH_BYTES +
                  operands * OPERAND_BYTES + popped + copied * (merges && repeats > 0 ? COPIES_IN_MERGE : 1),
        .copied = copied,
        .growth = growth,
        .worst_scan = 2 * (bytes / (merges ? MEMBER_BYTES_MIN : SCANNED_BYTES_PER_WORK) +
                           growth / PARSED_BYTES_PER_WORK),
        .worst_work = search.work + matches * (command->run == command_json_compute
                                                   ? EXTREME_NUMBER_WORK
                                                   : 1 + values / PARSED_BYTES_PER_WORK),
    };
}
