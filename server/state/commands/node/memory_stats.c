/* memory_stats.c: see memory_stats.h. */
#include "memory_stats.h"

#include "command_local.h"

#include <stdio.h>

struct memory_stats memory_stats_of(const struct node_view *node)
{
    struct memory_stats stats = {
        .used = node->memory_resident_bytes,
        .peak = node->usage.memory_peak_bytes,
        .at_start = node->process == NULL ? 0 : node->process->memory_bytes,
    };
    const uint64_t beside = stats.at_start + node->client_memory_bytes;
    stats.data = stats.used > beside ? stats.used - beside : 0;
    stats.data_percent =
        stats.used <= stats.at_start ? 0 : 100 * (double)stats.data / (double)(stats.used - stats.at_start);
    stats.peak_percent = stats.peak == 0 ? 0 : 100 * (double)stats.used / (double)stats.peak;
    return stats;
}

/* The fields of a map, whose number comes first. */
struct fields {
    struct reply reply;
    size_t count;
};

static struct reply *add(struct fields *fields, const char *name)
{
    fields->count++;
    reply_bulk_text(&fields->reply, name);
    return &fields->reply;
}

static void add_number(struct fields *fields, const char *name, uint64_t number)
{
    reply_integer(add(fields, name), (int64_t)number);
}

/* No database has hash tables of its own in memory. */
static void add_databases(struct fields *fields, const struct node_view *node)
{
    for (unsigned i = 0; i < NODE_VIEW_DATABASES; i++) {
        if (node->databases[i].keys > 0) {
            char name[16];
            (void)snprintf(name, sizeof name, "db.%u", i);
            reply_map(add(fields, name), 2);
            struct fields inside = {.reply = fields->reply};
            add_number(&inside, "overhead.hashtable.main", 0);
            add_number(&inside, "overhead.hashtable.expires", 0);
        }
    }
}

static void add_allocator(struct fields *fields, uint64_t used)
{
    static const char *const LOSSES[][2] = {
        {"allocator-fragmentation.ratio", "allocator-fragmentation.bytes"},
        {"allocator-rss.ratio", "allocator-rss.bytes"},
        {"rss-overhead.ratio", "rss-overhead.bytes"},
        {"fragmentation", "fragmentation.bytes"},
    };
    add_number(fields, "allocator.allocated", used);
    add_number(fields, "allocator.active", used);
    add_number(fields, "allocator.resident", used);
    add_number(fields, "allocator.muzzy", 0);
    for (size_t i = 0; i < sizeof LOSSES / sizeof LOSSES[0]; i++) {
        reply_double(add(fields, LOSSES[i][0]), 1);
        add_number(fields, LOSSES[i][1], 0);
    }
}

void memory_stats_command(struct command_context *context)
{
    const struct node_view *node = context->local->node;
    const struct memory_stats stats = memory_stats_of(node);
    const uint64_t since_start = stats.used > stats.at_start ? stats.used - stats.at_start : 0;
    struct byte_buffer bytes = {0};
    struct fields fields = {.reply = {.out = &bytes, .protocol = context->reply->protocol}};
    add_number(&fields, "peak.allocated", stats.peak);
    add_number(&fields, "total.allocated", stats.used);
    add_number(&fields, "startup.allocated", stats.at_start);
    add_number(&fields, "replication.backlog", 0);
    add_number(&fields, "clients.slaves", 0);
    add_number(&fields, "clients.normal", node->client_memory_bytes);
    add_number(&fields, "cluster.links", 0);
    add_number(&fields, "aof.buffer", 0);
    add_number(&fields, "lua.caches", node->scripts_bytes);
    add_number(&fields, "functions.caches", node->functions_bytes);
    add_databases(&fields, node);
    add_number(&fields, "overhead.db.hashtable.lut", 0);
    add_number(&fields, "overhead.db.hashtable.rehashing", 0);
    add_number(&fields, "overhead.total", stats.used - stats.data);
    add_number(&fields, "keys.count", node->key_count);
    add_number(&fields, "keys.bytes-per-key", node->key_count == 0 ? 0 : since_start / node->key_count);
    add_number(&fields, "dataset.bytes", stats.data);
    reply_double(add(&fields, "dataset.percentage"), stats.data_percent);
    reply_double(add(&fields, "peak.percentage"), stats.peak_percent);
    add_allocator(&fields, stats.used);
    reply_map(context->reply, fields.count);
    if (context->reply->out != NULL) {
        byte_buffer_append(context->reply->out, byte_buffer_front(&bytes), byte_buffer_size(&bytes));
    }
    byte_buffer_deinit(&bytes);
}
