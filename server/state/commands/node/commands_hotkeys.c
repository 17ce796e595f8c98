/* commands_hotkeys.c: HOTKEYS. Redis and Valkey share GET and RESET. The reply is Valkey's: that of Redis is
 * about a session that START begins, and kvd always samples.
 */
#include "command_local.h"
#include "load_history.h"
#include "load_names.h"
#include "node_rows.h"

static void hotkeys_get(struct command_context *context)
{
    const struct node_view *node = context->local->node;
    const struct load_summary *summary = load_history_sum(node->load, LOAD_SINCE_RESET);
    struct load_top top = load_table_top(&summary->tables[LOAD_KEYS], LOAD_CALLS);
    uint32_t count = 0;

    for (uint32_t i = 0; i < top.count; i++) {
        if (load_names_split(node, LOAD_KEYS, &top.rows[i]->name).name.bytes != NULL) {
            top.rows[count++] = top.rows[i];
        }
    }
    reply_array(context->reply, count);
    for (uint32_t i = 0; i < count; i++) {
        const struct load_row *row = top.rows[i];

        reply_map(context->reply, 3);
        reply_bulk_text(context->reply, "key");
        reply_bulk(context->reply, row->name.text.bytes, row->name.text.size);
        reply_field_integer(context->reply, "db", row->name.database);
        reply_field_integer(context->reply, "qps",
                            (int64_t)(row->amount.of[LOAD_CALLS] * 1000 / summary->span_ms));
    }
}

static void hotkeys_reset(struct command_context *context)
{
    load_history_reset_keys(context->local->node->load, context->local->node->now_ms);
    reply_simple(context->reply, "OK");
}

const struct command_subcommand COMMAND_HOTKEYS_SUBCOMMANDS[] = {
    {"get", 2, COMMAND_ONLY_ASKS | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE,
     hotkeys_get, "Returns the keys that were used most in the last minute, across all nodes.", "",
     "nondeterministic_output", "O(N) where N is the number of sampled keys"},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"reset", 2, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE, hotkeys_reset,
     "Makes HOTKEYS GET at this node ignore all earlier uses.", "",
     "request_policy:all_nodes response_policy:all_succeeded", NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
