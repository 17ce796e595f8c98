/* commands_config.c: CONFIG. It knows two sorts of names: those of Redis, with what is true of kvd, and kvd's
 * own settings (server/runtime/settings/config_table.c).
 *
 * SET changes a shared setting for all nodes (shared_row.h). It changes the others on this node, until it
 * restarts. The admin socket does that for shared settings too. Of any name SET accepts the value that is in
 * force: many applications set at their start what they rely on.
 *
 * A SET of the cluster's settings (cluster_settings.h) is a write, with an opcode of its own.
 */
#include "allocate.h"
#include "cluster_settings.h"
#include "command_call.h"
#include "command_local.h"
#include "command_text.h"
#include "glob.h"
#include "key_events.h"
#include "modules.h"
#include "node_rows.h"
#include "node_view.h"
#include "number_parse.h"
#include "renamed_settings.h"
#include "shared_row.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PATTERN_BYTES_MAX = 1024, SHOWN_BYTES_MAX = 128 };

static const char SET_IT_ALONE[] = "it holds for the whole cluster: set it in a command of its own";

/* ---- names of Redis ---- */

static const struct {
    const char *name;
    const char *value; /* NULL: find_value() knows */
} ANSWERS[] = {
    {"acl-pubsub-default", "resetchannels"},
    {"appendfsync", "always"}, /* an acknowledged write is on the disks of a majority */
    {"appendonly", "yes"},
    {"bind", NULL},
    {"bloom", NULL},
    {"cache-databases", NULL},
    {"cluster-enabled", NULL},
    {"daemonize", "no"},
    {"databases", "256"},
    {"dir", NULL},
    {"hll-sparse-max-bytes", "3000"}, /* the same on all nodes */
    {"json", NULL},
    {"maxclients", NULL},
    {"maxmemory-clients", "0"},
    {"maxmemory-samples", "5"},
    {"notify-keyspace-events", NULL},
    {"port", NULL},
    {"proto-max-bulk-len", NULL},
    {"replicaof", ""},
    {"save", ""},
    {"slaveof", ""},
    {"stream-idmp-duration", NULL},
    {"stream-idmp-maxsize", NULL},
    {"stream-node-max-bytes", "4096"},
    {"stream-node-max-entries", NULL},
};
enum { ANSWERS_COUNT = sizeof ANSWERS / sizeof ANSWERS[0] };

static uint64_t find_number(const struct node_view *node, const char *name)
{
    if (strcmp(name, "maxclients") == 0) {
        return node->clients_max;
    }
    if (strcmp(name, "port") == 0) {
        return node->port;
    }
    assert(strcmp(name, "proto-max-bulk-len") == 0);
    return node->value_bytes_max;
}

struct config_answer {
    const char *name, *value;
    char text[CLUSTER_SETTING_TEXT_BYTES_MAX];
};
_Static_assert((int)NUMBER_TEXT_BYTES_MAX < CLUSTER_SETTING_TEXT_BYTES_MAX, "room for a number");

static void find_value(const struct command_context *context, size_t row, struct config_answer *answer)
{
    const struct node_view *node = context->local->node;
    const char *name = answer->name = ANSWERS[row].name;
    const enum cluster_setting setting =
        cluster_setting_find(&(struct argument){(const uint8_t *)name, strlen(name)});
    if (ANSWERS[row].value != NULL) {
        answer->value = ANSWERS[row].value;
    } else if (setting < CLUSTER_SETTINGS_COUNT) {
        CLUSTER_SETTING_FORMS[setting].write(answer->text, cluster_setting(context->map, setting));
        answer->value = answer->text;
    } else if (strcmp(name, "bind") == 0) {
        answer->value = node->bind;
    } else if (strcmp(name, "cluster-enabled") == 0) {
        answer->value = node->is_plain ? "no" : "yes";
    } else if (strcmp(name, "dir") == 0) {
        answer->value = node->data_directory;
    } else {
        answer->text[number_write_uint64(answer->text, find_number(node, name))] = '\0';
        answer->value = answer->text;
    }
}

/* ---- GET ---- */

/* By its name of today. False: the node has no such setting. */
static bool find_renamed(const struct node_view_settings *own, const struct renamed_setting *setting,
                         struct config_answer *answer)
{
    for (uint32_t i = 0; own->get(own->context, i, &answer->name, &answer->value); i++) {
        if (strcmp(answer->name, setting->name) == 0) {
            answer->name = setting->old_name;
            return true;
        }
    }
    return false;
}

/* False: none has this number. The answer lives until the next call. */
static bool find_answer(const struct command_context *context, size_t number, struct config_answer *answer)
{
    const struct node_view_settings *own = &context->local->node->settings;
    if (number < ANSWERS_COUNT) {
        find_value(context, number, answer);
        return true;
    }
    number -= ANSWERS_COUNT;
    if (own->get == NULL) {
        return false;
    }
    return number < RENAMED_SETTINGS_COUNT
               ? find_renamed(own, &RENAMED_SETTINGS[number], answer)
               : own->get(own->context, (uint32_t)(number - RENAMED_SETTINGS_COUNT), &answer->name,
                          &answer->value);
}

/* The first one from *number on. False: there are no more. */
static bool next_answer(const struct command_context *context, size_t *number, struct config_answer *answer)
{
    while (!find_answer(context, *number, answer)) {
        if (++*number > ANSWERS_COUNT + RENAMED_SETTINGS_COUNT) {
            return false;
        }
    }
    return true;
}

/* The node's own value of a setting that the cluster stores. ANSWERS has the one that counts. */
static bool is_first_value(size_t place, const char *name)
{
    const struct argument word = argument_of_text(name);
    return place >= ANSWERS_COUNT && cluster_setting_find(&word) < CLUSTER_SETTINGS_COUNT;
}

static bool is_wanted(const struct command_context *context, const char *name)
{
    if (strcmp(name, "queues") == 0 && !database_set_is_empty(&context->local->node->hidden_databases)) {
        return false; /* it names keys */
    }
    for (uint32_t i = 2; i < context->arguments_count; i++) {
        const struct argument *pattern = &context->arguments[i];
        if (pattern->size <= PATTERN_BYTES_MAX &&
            glob_match(pattern->bytes, pattern->size, (const uint8_t *)name, strlen(name), true)) {
            return true;
        }
    }
    return false;
}

static void config_get(struct command_context *context)
{
    const size_t begin = reply_mark(context->reply);
    struct config_answer answer;
    size_t count = 0;
    for (size_t i = 0; next_answer(context, &i, &answer); i++) {
        if (!is_first_value(i, answer.name) && is_wanted(context, answer.name)) {
            reply_bulk_text(context->reply, answer.name);
            reply_bulk_text(context->reply, answer.value);
            count++;
        }
    }
    reply_insert(context->reply, begin, reply_map, count);
}

/* ---- SET ---- */

static void refuse(struct command_context *context, const struct argument *name, const char *problem)
{
    const int size = name->size > SHOWN_BYTES_MAX ? SHOWN_BYTES_MAX : (int)name->size;
    reply_error_format(context->reply, "ERR CONFIG SET failed (possibly related to argument '%.*s') - %s",
                       size, (const char *)name->bytes, problem);
}

static bool is_twice(const struct argument *pairs, uint32_t pair)
{
    for (uint32_t i = 0; i < pair; i += 2) {
        if (pairs[i].size == pairs[pair].size &&
            strncasecmp((const char *)pairs[i].bytes, (const char *)pairs[pair].bytes, pairs[i].size) == 0) {
            return true;
        }
    }
    return false;
}

/* The place of this name among all answers; SIZE_MAX: there is none. */
static size_t find_name(const struct command_context *context, const struct argument *name,
                        struct config_answer *answer)
{
    for (size_t i = 0; next_answer(context, &i, answer); i++) {
        if (command_word_is(name, answer->name)) {
            return i;
        }
    }
    return SIZE_MAX;
}

static bool check_name(struct command_context *context, const struct argument *pairs, uint32_t pair)
{
    const struct argument *name = &pairs[pair];
    struct config_answer answer;
    if (find_name(context, name, &answer) == SIZE_MAX) {
        const int size = name->size > SHOWN_BYTES_MAX ? SHOWN_BYTES_MAX : (int)name->size;
        reply_error_format(context->reply,
                           "ERR Unknown option or number of arguments for CONFIG SET - '%.*s'", size,
                           (const char *)name->bytes);
        return false;
    }
    if (is_twice(pairs, pair)) {
        refuse(context, name, "duplicate parameter");
        return false;
    }
    return true;
}

/* Words in any case, and other values as they are. */
static bool is_in_force(size_t place, const struct config_answer *answer, const struct argument *value)
{
    if (place < ANSWERS_COUNT && ANSWERS[place].value != NULL) {
        return command_word_is(value, answer->value);
    }
    return value->size == strlen(answer->value) && memcmp(value->bytes, answer->value, value->size) == 0;
}

/* It comes here with a wrong value, or beside other settings. True: the value is in force, or may be shared
 * with them. */
static bool check_cluster_value(struct command_context *context, const struct argument *name,
                                const struct argument *text)
{
    const enum cluster_setting setting = cluster_setting_find(name);
    uint64_t value;
    const char *problem = CLUSTER_SETTING_FORMS[setting].read(text, &value);
    if (problem == NULL && context->local->share == NULL && value != cluster_setting(context->map, setting)) {
        problem = SET_IT_ALONE;
    }
    if (problem != NULL) {
        refuse(context, name, problem);
    }
    return problem == NULL;
}

/* Will there be a cache database after this command? */
static bool has_caches(const struct command_context *context)
{
    uint64_t caches = cluster_setting(context->map, CLUSTER_SETTING_CACHES);
    for (uint32_t i = 2; i < context->arguments_count; i += 2) {
        if (cluster_setting_find(&context->arguments[i]) == CLUSTER_SETTING_CACHES) {
            (void)CLUSTER_SETTING_FORMS[CLUSTER_SETTING_CACHES].read(&context->arguments[i + 1], &caches);
        }
    }
    return caches != 0 || context->local->sets_caches;
}

/* These are set even to the value that they have. The files of TLS and of the secrets are then read again,
 * as in Redis. And an empty requirepass does not show whether ACL has set a password. */
static bool is_always_set(const char *name)
{
    static const char *const PATTERNS[] = {"tls-*-file", "tls-*-dir", "*secret-file", "requirepass"};
    for (size_t i = 0; i < sizeof PATTERNS / sizeof PATTERNS[0]; i++) {
        if (glob_match((const uint8_t *)PATTERNS[i], strlen(PATTERNS[i]), (const uint8_t *)name, strlen(name),
                       false)) {
            return true;
        }
    }
    return false;
}

/* True: the value is in force, or *is_own: the node's own settings decide. */
static bool check_value(struct command_context *context, const struct argument *name,
                        const struct argument *value, bool *is_own)
{
    struct config_answer answer;
    const size_t place = find_name(context, name, &answer);
    char problem[COMMAND_ERROR_BYTES_MAX];
    *is_own = false;
    if (cluster_setting_find(name) < CLUSTER_SETTINGS_COUNT) {
        return check_cluster_value(context, name, value);
    }
    const bool changes = !is_in_force(place, &answer, value);
    if (!changes && !is_always_set(answer.name)) {
        return true;
    }
    if (changes && shared_setting_name(name) != NULL && context->local->share == NULL &&
        !context->local->client->is_administrator) {
        refuse(context, name, SET_IT_ALONE); /* it stands beside a setting of one node */
        return false;
    }
    /* An application that asks for eviction has to learn that it would get -OOM instead. */
    if (command_word_is(name, "maxmemory-policy") && !command_word_is(value, "noeviction") &&
        !has_caches(context)) {
        refuse(context, name, "no database is a cache, so no key can be evicted: see cache-databases");
        return false;
    }
    *is_own = place >= ANSWERS_COUNT || command_word_is(name, "maxclients");
    if (!*is_own) {
        (void)snprintf(problem, sizeof problem, "can't set immutable config: here it is always '%.200s'",
                       answer.value);
        refuse(context, name, problem);
    }
    return *is_own;
}

/* As the node spells it. */
static struct argument own_name(const struct command_context *context, const struct argument *name)
{
    struct config_answer answer = {.name = "max-clients"};
    if (!command_word_is(name, "maxclients")) { /* the only name of Redis that stands for a setting of kvd */
        (void)find_name(context, name, &answer);
    }
    return argument_of_text(answer.name);
}

/* A size in k, m or g becomes its bytes, in `number`. Stored with its unit, it would count in 1,024s. */
static struct argument own_value(const struct command_context *context, const struct argument *pair,
                                 char number[NUMBER_TEXT_BYTES_MAX])
{
    const struct node_view_settings *settings = &context->local->node->settings;
    uint64_t bytes;
    if (settings->count_bytes == NULL ||
        !settings->count_bytes(own_name(context, &pair[0]), pair[1], &bytes)) {
        return pair[1];
    }
    return (struct argument){(const uint8_t *)number, number_write_uint64(number, bytes)};
}

/* Also values that are in force here: other nodes may have other ones. */
static void share(struct command_context *context)
{
    for (uint32_t i = 2; i < context->arguments_count; i += 2) {
        const struct argument *name = &context->arguments[i];
        if (shared_setting_name(name) != NULL || cluster_setting_find(name) < CLUSTER_SETTINGS_COUNT) {
            char number[NUMBER_TEXT_BYTES_MAX];
            shared_row_ask_setting(context, *name, own_value(context, name, number));
        }
    }
}

static bool names_setting_of_node(const struct command_context *context)
{
    struct config_answer answer;
    for (uint32_t i = 2; i < context->arguments_count; i += 2) {
        const struct argument *name = &context->arguments[i];
        if (shared_setting_name(name) == NULL && find_name(context, name, &answer) >= ANSWERS_COUNT) {
            return true;
        }
    }
    return false;
}

/* The client of a gateway has not chosen this node, and has another one after a failover. */
static void confirm(struct command_context *context)
{
    const struct node_view *node = context->local->node;
    char text[sizeof "OK on node  only" + NUMBER_TEXT_BYTES_MAX] = "OK";
    if (context->local->is_at_gateway && node->members_count > 1 && names_setting_of_node(context)) {
        (void)snprintf(text, sizeof text, "OK on node %llu only", (unsigned long long)node->node_id);
    }
    reply_simple(context->reply, text);
}

/* `own` has room for all names and values, and `numbers` for all values. */
static void set_values(struct command_context *context, struct argument *own,
                       char (*numbers)[NUMBER_TEXT_BYTES_MAX])
{
    const struct argument *pairs = context->arguments + 2;
    const uint32_t count = context->arguments_count - 2;
    const struct node_view_settings *settings = &context->local->node->settings;
    uint32_t own_count = 0, wrong = 0;
    char problem[COMMAND_ERROR_BYTES_MAX];
    for (uint32_t i = 0; i < count; i += 2) {
        bool is_own;
        if (!check_value(context, &pairs[i], &pairs[i + 1], &is_own)) {
            return;
        }
        if (is_own) {
            own[own_count++] = own_name(context, &pairs[i]);
            own[own_count++] = own_value(context, &pairs[i], numbers[i / 2]);
        }
    }
    const bool is_shared = context->local->share != NULL;
    if (own_count > 0 && !(is_shared ? settings->check : settings->change)(settings->context, own, own_count,
                                                                           &wrong, problem, sizeof problem)) {
        refuse(context, &own[wrong], problem);
        return;
    }
    if (is_shared) {
        share(context);
    }
    confirm(context);
}

static void set_for_nodes(struct command_context *context)
{
    const uint32_t count = context->arguments_count - 2;
    if (count % 2 != 0) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    for (uint32_t i = 0; i < count; i += 2) {
        if (!check_name(context, context->arguments + 2, i)) {
            return;
        }
    }
    struct argument *own = allocate_zeroed(count, sizeof *own);
    char(*numbers)[NUMBER_TEXT_BYTES_MAX] = allocate_zeroed(count / 2, sizeof *numbers);
    set_values(context, own, numbers);
    free(numbers);
    free(own);
}

/* ---- SET, for the cluster ---- */

static bool is_constant(const struct argument *name, const struct argument *value)
{
    size_t i = 0;
    while (i < ANSWERS_COUNT && !command_word_is(name, ANSWERS[i].name)) {
        i++;
    }
    return i < ANSWERS_COUNT && ANSWERS[i].value != NULL && command_word_is(value, ANSWERS[i].value);
}

bool command_config_is_for_cluster(const struct argument *arguments, uint32_t count)
{
    bool has_one = false;
    if (count % 2 != 0 || !command_word_is(&arguments[1], "set")) {
        return false;
    }
    for (uint32_t i = 2; i < count; i += 2) {
        const enum cluster_setting setting = cluster_setting_find(&arguments[i]);
        uint64_t value = 0;
        const bool is_well = setting < CLUSTER_SETTINGS_COUNT
                                 ? CLUSTER_SETTING_FORMS[setting].read(&arguments[i + 1], &value) == NULL
                                 : is_constant(&arguments[i], &arguments[i + 1]);
        if (!is_well || is_twice(arguments + 2, i - 2)) {
            return false;
        }
        has_one = has_one || setting < CLUSTER_SETTINGS_COUNT;
    }
    return has_one;
}

bool command_config_names_caches(const struct command_call *call)
{
    const uint16_t opcode = call->command->opcode;
    return (opcode == COMMAND_OPCODE_CLUSTER_CONFIG || opcode == COMMAND_OPCODE_LED_CONFIG) &&
           command_has_word(call->arguments, 2, call->count,
                            CLUSTER_SETTING_FORMS[CLUSTER_SETTING_CACHES].name);
}

bool command_config_is_shared(const struct argument *arguments, uint32_t count)
{
    bool has_one = false;
    for (uint32_t i = 2; i + 1 < count; i += 2) {
        const bool is_shared = shared_setting_name(&arguments[i]) != NULL;
        if (!is_shared && cluster_setting_find(&arguments[i]) == CLUSTER_SETTINGS_COUNT &&
            !is_constant(&arguments[i], &arguments[i + 1])) {
            return false;
        }
        has_one = has_one || is_shared;
    }
    return has_one && count % 2 == 0;
}

/* A draft has no settings of its own. */
static void set_for_cluster(struct command_context *context)
{
    for (uint32_t i = 2; i + 1 < context->arguments_count && !map_draft_is_on(context->map); i += 2) {
        const enum cluster_setting setting = cluster_setting_find(&context->arguments[i]);
        uint64_t value;
        if (setting < CLUSTER_SETTINGS_COUNT &&
            CLUSTER_SETTING_FORMS[setting].read(&context->arguments[i + 1], &value) == NULL) {
            cluster_setting_change(context->map, setting, value);
        }
    }
    if (context->write.events != NULL) {
        key_events_follow(context->write.events, context->map);
    }
    reply_simple(context->reply, "OK");
}

static void config_set(struct command_context *context)
{
    (context->command->opcode == COMMAND_OPCODE_CLUSTER_CONFIG ? set_for_cluster : set_for_nodes)(context);
}

/* ---- the others ---- */

uint32_t command_config_rules(const struct argument *arguments, uint32_t count)
{
    return count > 1 && command_word_is(&arguments[1], "unset") ? COMMAND_RULES_VERSION_OF_UNSET
           : modules_are_named(arguments, count)                ? COMMAND_RULES_VERSION_OF_MODULES
                                                                : 0;
}

uint32_t command_shared_setting_rules(const struct argument *arguments, uint32_t count)
{
    return count > 1 && cluster_setting_is_module(cluster_setting_find(&arguments[1]))
               ? COMMAND_RULES_VERSION_OF_MODULES
               : 0;
}

static void config_unset(struct command_context *context)
{
    const char *name = shared_setting_name(&context->arguments[2]);
    if (name == NULL || context->local->share == NULL) {
        reply_error(context->reply, "ERR CONFIG UNSET is only for a shared setting, such as maxmemory: "
                                    "change others with CONFIG SET");
        return;
    }
    shared_row_ask_unset(context, name);
    reply_simple(context->reply, "OK");
}

static void config_resetstat(struct command_context *context)
{
    context->local->node->reset(context->local->node->replica, NODE_VIEW_RESET_COUNTS);
    reply_simple(context->reply, "OK");
}

static void config_rewrite(struct command_context *context)
{
    reply_error(context->reply,
                "ERR kvd does not write its configuration file. Settings for the whole cluster "
                "outlive a restart without it; change the others in the file, too");
}

const struct command_subcommand COMMAND_CONFIG_SUBCOMMANDS[] = {
    {"get", -3, COMMAND_ONLY_ASKS | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE,
     config_get, "Returns the settings whose names match the patterns.", "parameter [parameter ...]", NULL,
     "O(N) where N is the number of settings"},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"resetstat", 2, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE, config_resetstat,
     "Resets the statistics of clients and commands in INFO.", "", NULL, NULL},
    {"rewrite", 2, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE, config_rewrite,
     "Not supported: kvd never writes its configuration file.", "", NULL, NULL},
    {"set", -4, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE, config_set,
     "Changes settings, for the whole cluster or for this node until it restarts.",
     "parameter value [parameter value ...]", "request_policy:all_nodes response_policy:all_succeeded",
     "O(N) where N is the number of settings given"},
    {"unset", 3, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE, config_unset,
     "Removes the cluster's value of a shared setting, so that each node uses its own again.", "parameter",
     NULL, NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
