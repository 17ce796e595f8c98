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

/* Most paths need not be parsed to see that they have one match at most. Long ones are not parsed either,
 * for a guess cannot pause. */
static uint64_t repeats_of(struct argument text)
{
    enum { PARSED_BYTES_MAX = 1024 };
    if (text.size > PARSED_BYTES_MAX) {
        return JSON_MATCHES_MAX;
    }
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.bytes[i];
        if (byte == '*' || byte == '?' || byte == ',' || byte == ':' ||
            (byte == '.' && i > 0 && text.bytes[i - 1] == '.')) {
            struct json_work work = json_work_begin(NULL, UINT64_MAX);
            struct json_path path;
            const uint64_t repeats = json_path_parse(&path, &work, text) ? json_path_repeats(&path) : 0;
            json_path_deinit(&path);
            return repeats;
        }
    }
    return 0;
}

struct json_cost json_cost_guess(const struct command_call *call, uint32_t key_at, uint64_t document_bytes)
{
    const struct command *command = call->command;
    const bool merges = command->opcode == OPCODE_json_merge;
    const uint64_t bytes = min_u64(document_bytes, JSON_BYTES_MAX);
    const uint64_t end = command->opcode == OPCODE_json_mset ? min_u64(key_at + 3, call->count) : call->count;
    const bool has_path = command->opcode != OPCODE_json_strappend || call->count > 3;
    const uint64_t repeats = has_path ? repeats_of(path_of(call, key_at)) : 0;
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
        .work = matches + (values + growth) / PARSED_BYTES_PER_WORK + bytes / SCANNED_BYTES_PER_WORK,
        .memory = JSON_COST_OF_KEY + values * JSON_PARSE_MEMORY_PER_BYTE + matches * MATCH_BYTES + popped +
                  copied * (merges && repeats > 0 ? COPIES_IN_MERGE : 1),
        .copied = copied,
        .growth = growth,
    };
}
