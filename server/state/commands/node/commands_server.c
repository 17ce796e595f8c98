/* commands_server.c: MEMORY, MODULE and TIME. */
#include "command_local.h"
#include "command_text.h"
#include "key_access.h"
#include "map_record.h"
#include "memory_stats.h"
#include "modules.h"
#include "node_rows.h"
#include "node_view.h"
#include "number_parse.h"
#include "open_key.h"

/* ---- MEMORY ---- */

/* An estimate by the root alone: the items, in each order, and what full leaves take beside them. */
static uint64_t bytes_of_nodes(struct command_context *context, const struct argument *key,
                               const struct map_value *value)
{
    enum { BYTES_BESIDE_LEAF = 48 }; /* its name, its hash, its head, and its place in the node above */
    if (!map_type_is_collection(value->type)) {
        const struct pieces text = pieces_read_root(NULL, value->bytes);
        /* The empty parts of a filter count for maxmemory, and Redis counts them here too. */
        return (value->type == MAP_VALUE_BLOOM ? text.size : text.stored_bytes) +
               (uint64_t)text.lists_count * PIECES_LIST_BYTES +
               text.stored_bytes / text.piece_bytes * BYTES_BESIDE_LEAF;
    }
    struct open_key open;
    open_key_begin_found(&open, context, key, value);
    const uint64_t bytes = open.it.items.bytes * (open.it.type == COLLECTION_SORTED_SET ? 2 : 1);
    const uint64_t leaf =
        open.it.items.order == TREE_BY_POSITION ? COLLECTION_SIZES.list_leaf_max : COLLECTION_SIZES.leaf_max;
    const uint64_t leaves = bytes / leaf < open_key_count(&open) ? bytes / leaf + 1 : open_key_count(&open);
    open_key_end(&open);
    return bytes + leaves * BYTES_BESIDE_LEAF;
}

/* What the key takes of the data's file: its record, and its rows in the orders by hash and by expiry. What
 * is free on the pages around it is not in it, and nothing that only one node has: each answers the same. */
static void memory_usage(struct command_context *context)
{
    const struct argument *key = &context->arguments[2];
    struct map_value value;
    int64_t samples = 0;
    bool has_samples = context->arguments_count == 5 && command_word_is(&context->arguments[3], "samples");
    if (has_samples &&
        !number_parse_int64(context->arguments[4].bytes, context->arguments[4].size, &samples)) {
        reply_error(context->reply, ERROR_NOT_AN_INTEGER);
        return;
    }
    if (context->arguments_count != 3 && (!has_samples || samples < 0)) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    if (!map_get(context->map, context->database, key->bytes, key->size, &value) ||
        !key_is_visible(context, &value)) {
        reply_null(context->reply);
        return;
    }
    const bool is_long = key->size > MAP_SHORT_KEY_BYTES_MAX;
    const size_t name = is_long ? MAP_LONG_KEY_NAME_BYTES : 1 + key->size, row = sizeof(uint64_t) + name;
    const size_t stored = value.size + (is_long ? MAP_LONG_KEY_HEAD_BYTES + key->size : 0);
    const size_t record = name + MAP_RECORD_HEAD_BYTES + stored;
    const uint64_t nodes = value.has_nodes ? bytes_of_nodes(context, key, &value) : 0;
    reply_integer(context->reply, (int64_t)(record + nodes + row + (value.expiry_ms == 0 ? 0 : row)));
}

static void memory_purge(struct command_context *context)
{
    context->local->release_memory(context->session.handle);
    reply_simple(context->reply, "OK");
}

const struct command_subcommand COMMAND_MEMORY_SUBCOMMANDS[] = {
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"purge", 2, COMMAND_LOCAL, memory_purge, "Gives this node's free memory back to the system.", "",
     "request_policy:all_shards response_policy:all_succeeded", "Depends on how much memory is free"},
    {"stats", 2, COMMAND_LOCAL, memory_stats_command, "Returns how much memory this node uses, and for what.",
     "", "nondeterministic_output request_policy:all_shards response_policy:special", NULL},
    {"usage", -3, COMMAND_READ, memory_usage,
     "Estimates the bytes that a key and its value take in the data file, before compression.",
     "key [SAMPLES count]", NULL, NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};

/* ---- TIME ---- */

void command_time(struct command_context *context)
{
    const uint64_t now_us = context->local->node->wall_clock_us;
    reply_array(context->reply, 2);
    reply_unsigned_text(context->reply, now_us / 1000000);
    reply_unsigned_text(context->reply, now_us % 1000000);
}

/* ---- MODULE ---- */

static void module_list(struct command_context *context)
{
    modules_reply(context->map, context->reply);
}

const struct command_subcommand COMMAND_MODULE_SUBCOMMANDS[] = {
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"list", 2, COMMAND_ADMIN | COMMAND_NOSCRIPT, module_list,
     "Lists the built-in modules that are turned on.", "", "nondeterministic_output_order", NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
