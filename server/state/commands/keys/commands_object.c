/* commands_object.c: OBJECT, which tells how Redis would hold a value. Clients and tests ask for it; kvd
 * itself has one form for all strings, and its own forms for collections. */
#include "encoding_settings.h"
#include "item_limits.h"
#include "key_access.h"
#include "key_rows.h"
#include "key_uses.h"
#include "number_parse.h"
#include "open_key.h"

#include <limits.h>

enum {
    EMBEDDED_BYTES_MAX = 44,
    SHARED_INTEGERS = 10000, /* from 0 on: all keys with such a value share one object */
};

static bool find_or_null(struct command_context *context, struct map_value *value)
{
    const bool found = key_find(context, &context->arguments[2], value);
    if (!found) {
        reply_null(context->reply);
    }
    return found;
}

static bool is_integer(const struct map_value *value, int64_t *number)
{
    return value->type == MAP_VALUE_STRING && !value->has_nodes && value->size <= NUMBER_TEXT_BYTES_MAX &&
           number_parse_int64(value->bytes, value->size, number);
}

/* Redis would pack it within these limits. */
static bool fits(struct open_key *open, struct listpack_limits limits, bool only_integers)
{
    const bool has_values = open->it.type == COLLECTION_HASH;
    struct collection_walk walk;
    struct item item;
    int64_t number;
    bool all_fit = open_key_count(open) <= limits.entries && open_key_may_walk(open, open_key_count(open));
    collection_walk_begin(&walk, &open->it, 0, false);
    while (all_fit && collection_walk_next(&walk, &item)) {
        all_fit = items_may_read(open->context, item.a.size + item.b.size) &&
                  item.a.size <= limits.value_bytes &&
                  (!has_values || large_item_bytes(&open->it.nodes, item.b).size <= limits.value_bytes) &&
                  (!only_integers || number_parse_int64(item.a.bytes, item.a.size, &number));
    }
    return all_fit;
}

/* By what it holds now, while Redis never packs again what has been larger. */
static const char *name_encoding(struct open_key *open, const struct encoding_settings *settings)
{
    const enum collection_type type = open->it.type;
    if (type == COLLECTION_SET &&
        fits(open, (struct listpack_limits){settings->intset_entries, NUMBER_TEXT_BYTES_MAX}, true)) {
        return "intset";
    }
    const bool is_packed = (type == COLLECTION_HASH && fits(open, settings->hash, false)) ||
                           (type == COLLECTION_SET && fits(open, settings->set, false)) ||
                           (type == COLLECTION_SORTED_SET && fits(open, settings->sorted_set, false));
    return is_packed ? "listpack" : value_type(type)->encoding;
}

static void reply_encoding_of_collection(struct command_context *context)
{
    const struct argument *key = &context->arguments[2];
    const bool is_own = context->encodings != NULL && !context->write.keeps_reply;
    const struct encoding_settings settings = is_own ? *context->encodings : ENCODING_SETTINGS_DEFAULT;
    struct map_value value;
    struct open_key open;
    if (!map_get(context->map, context->database, key->bytes, key->size, &value)) { /* with its bytes */
        reply_null(context->reply);
        return;
    }
    open_key_begin_found(&open, context, key, &value);
    reply_bulk_text(context->reply, name_encoding(&open, &settings));
    open_key_end(&open);
}

static void object_encoding(struct command_context *context)
{
    struct map_value value;
    int64_t number;
    if (!find_or_null(context, &value)) {
        return;
    }
    if (map_type_is_collection(value.type) && value_type(value.type)->encoding != NULL) {
        reply_encoding_of_collection(context);
    } else if (is_integer(&value, &number)) {
        reply_bulk_text(context->reply, "int");
    } else {
        const bool is_embedded = value.type == MAP_VALUE_STRING && value.size <= EMBEDDED_BYTES_MAX;
        reply_bulk_text(context->reply, is_embedded ? "embstr" : "raw");
    }
}

/* NULL: the database is no cache, or the reply becomes a part of the map, where all nodes must agree. */
static const struct key_uses *find_uses(const struct command_context *context)
{
    return context->write.keeps_reply ? NULL : key_uses_of(context->map, context->database);
}

static struct key_use find_use(const struct command_context *context, const struct key_uses *uses)
{
    return key_uses_get(uses, key_uses_tag(context->map, context->database, &context->arguments[2]));
}

static void object_refcount(struct command_context *context)
{
    struct map_value value;
    int64_t number;
    if (!find_or_null(context, &value)) {
        return;
    }
    const struct key_uses *uses = find_uses(context);
    const bool has_own_use = uses != NULL && uses->has_limit &&
                             (eviction_policy_is_lru(uses->policy) || eviction_policy_is_lfu(uses->policy));
    const bool is_shared =
        !has_own_use && is_integer(&value, &number) && number >= 0 && number < SHARED_INTEGERS;
    reply_integer(context->reply, is_shared ? INT_MAX : 1);
}

static void object_freq(struct command_context *context)
{
    const struct key_uses *uses = find_uses(context);
    struct map_value value;
    if (!find_or_null(context, &value)) {
        return;
    }
    if (uses != NULL && eviction_policy_is_lfu(uses->policy)) {
        reply_integer(context->reply, find_use(context, uses).frequency);
    } else {
        reply_error(
            context->reply,
            "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that "
            "when switching between policies at runtime LRU and LFU data will take some time to adjust.");
    }
}

static void object_idletime(struct command_context *context)
{
    const struct key_uses *uses = find_uses(context);
    struct map_value value;
    if (!find_or_null(context, &value)) {
        return;
    }
    if (uses == NULL) {
        reply_error(context->reply, "ERR idle time not tracked: no key is evicted");
    } else if (eviction_policy_is_lfu(uses->policy)) {
        reply_error(context->reply,
                    "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when "
                    "switching between policies at runtime LRU and LFU data will take some time to adjust.");
    } else {
        reply_integer(context->reply, (int64_t)(find_use(context, uses).idle_ms / 1000));
    }
}

const struct command_subcommand COMMAND_OBJECT_SUBCOMMANDS[] = {
    {"encoding", 3, COMMAND_READ, object_encoding,
     "Returns the name of the encoding that Redis would use for the value.", "key", "nondeterministic_output",
     "At most O(N) for a small collection of N elements, otherwise O(1)"},
    {"freq", 3, COMMAND_READ, object_freq,
     "Returns the access frequency of a key in a cache database. It needs an LFU policy.", "key",
     "nondeterministic_output", NULL},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"idletime", 3, COMMAND_READ, object_idletime,
     "Returns the seconds since a key in a cache database was last used.", "key", "nondeterministic_output",
     NULL},
    {"refcount", 3, COMMAND_READ, object_refcount,
     "Returns the reference count that Redis would report for the value.", "key", "nondeterministic_output",
     NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
