/* commands_client.c: the CLIENT command.
 *
 * CLIENT LIST and INFO have the fields of Redis, in its order, with what kvd knows. Those that are newer than
 * Redis 7.0 come last.
 */
#include "command_local.h"
#include "command_text.h"
#include "minimum.h"
#include "node_bytes.h"
#include "node_rows.h"
#include "node_view.h"
#include "number_parse.h"
#include "shared_row.h"

#include <assert.h>
#include <string.h>

enum { LIST_IDS_MAX = 1024 }; /* of one CLIENT LIST ID: each is compared with each client */

/* Visible characters only, so that CLIENT LIST stays one line of words. */
static bool is_plain_word(const struct argument *word)
{
    for (size_t i = 0; i < word->size; i++) {
        if (word->bytes[i] < '!' || word->bytes[i] > '~') {
            return false;
        }
    }
    return true;
}

static void copy_word(char to[CLIENT_NAME_BYTES_MAX], const struct argument *word)
{
    assert(word->size < CLIENT_NAME_BYTES_MAX);
    if (word->size > 0) {
        memcpy(to, word->bytes, word->size);
    }
    to[word->size] = '\0';
}

bool command_check_client_name(struct command_context *context, const struct argument *name)
{
    if (!is_plain_word(name)) {
        reply_error(context->reply,
                    "ERR Client names cannot contain spaces, newlines or special characters.");
        return false;
    }
    if (name->size >= CLIENT_NAME_BYTES_MAX) {
        reply_error_format(context->reply, "ERR Client names cannot be longer than %d bytes.",
                           CLIENT_NAME_BYTES_MAX - 1);
        return false;
    }
    return true;
}

void command_set_client_name(struct command_context *context, const struct argument *name)
{
    copy_word(context->local->client->name, name);
}

static void client_setname(struct command_context *context)
{
    if (command_check_client_name(context, &context->arguments[2])) {
        command_set_client_name(context, &context->arguments[2]);
        reply_simple(context->reply, "OK");
    }
}

static void client_getname(struct command_context *context)
{
    if (context->local->client->name[0] == '\0') {
        reply_null(context->reply);
    } else {
        reply_bulk_text(context->reply, context->local->client->name);
    }
}

static void client_id(struct command_context *context)
{
    reply_integer(context->reply, (int64_t)context->local->client->id);
}

static void client_setinfo(struct command_context *context)
{
    const struct argument *word = &context->arguments[2];
    const struct argument *value = &context->arguments[3];
    bool is_name = command_word_is(word, "lib-name");
    if (!is_name && !command_word_is(word, "lib-ver")) {
        int size = word->size > 128 ? 128 : (int)word->size;
        reply_error_format(context->reply, "ERR Unrecognized option '%.*s'", size, (const char *)word->bytes);
        return;
    }
    const char *shown = is_name ? "lib-name" : "lib-ver";
    if (!is_plain_word(value)) {
        reply_error_format(context->reply, "ERR %s cannot contain spaces, newlines or special characters.",
                           shown);
    } else if (value->size >= CLIENT_NAME_BYTES_MAX) {
        reply_error_format(context->reply, "ERR %s cannot be longer than %d bytes.", shown,
                           CLIENT_NAME_BYTES_MAX - 1);
    } else {
        copy_word(is_name ? context->local->client->library_name : context->local->client->library_version,
                  value);
        reply_simple(context->reply, "OK");
    }
}

static void switch_flag(struct command_context *context, bool *flag)
{
    const struct argument *word = &context->arguments[2];
    if (command_word_is(word, "on") || command_word_is(word, "off")) {
        *flag = command_word_is(word, "on");
        reply_simple(context->reply, "OK");
    } else {
        reply_error(context->reply, ERROR_SYNTAX);
    }
}

/* kvd removes no client for the memory it uses, so the wish is always granted. */
static void client_no_evict(struct command_context *context)
{
    switch_flag(context, &context->local->client->no_evict);
}

/* Nor does it note when keys are read. */
static void client_no_touch(struct command_context *context)
{
    switch_flag(context, &context->local->client->no_touch);
}

/* Whether this answer and those that follow are sent at all is decided as they arrive: see silence.c. */
static void client_reply(struct command_context *context)
{
    const struct argument *word = &context->arguments[2];
    if (command_word_is(word, "on") || command_word_is(word, "off") || command_word_is(word, "skip")) {
        reply_simple(context->reply, "OK");
    } else {
        reply_error(context->reply, ERROR_SYNTAX);
    }
}

/* 0 ms: the pause ends. */
static void change_pause(struct command_context *context, uint64_t ms, bool is_for_all)
{
    const uint64_t longest_ms = UINT64_C(365) * 24 * 3600 * 1000;
    if (context->local->share != NULL) {
        shared_row_ask_pause(context, min_u64(ms, longest_ms), is_for_all);
    } else {
        context->local->node->pause_clients(context->local->node->replica, min_u64(ms, longest_ms),
                                            is_for_all);
    }
}

static void client_pause(struct command_context *context)
{
    const struct argument *word = &context->arguments[2];
    int64_t ms;
    bool is_for_all = true;
    if (context->arguments_count > 4) {
        command_reply_wrong_options(context->reply, &context->arguments[1], "CLIENT");
        return;
    }
    if (context->arguments_count == 4) {
        is_for_all = command_word_is(&context->arguments[3], "all");
        if (!is_for_all && !command_word_is(&context->arguments[3], "write")) {
            reply_error(context->reply, "ERR CLIENT PAUSE mode must be WRITE or ALL");
            return;
        }
    }
    if (!number_parse_int64(word->bytes, word->size, &ms)) {
        reply_error(context->reply, "ERR timeout is not an integer or out of range");
    } else if (ms < 0) {
        reply_error(context->reply, "ERR timeout is negative");
    } else if ((uint64_t)ms + context->local->node->wall_clock_ms > INT64_MAX) {
        reply_error(context->reply, "ERR timeout is out of range");
    } else {
        if (ms > 0) { /* none shortens one that is under way */
            change_pause(context, (uint64_t)ms, is_for_all);
        }
        reply_simple(context->reply, "OK");
    }
}

static void client_unpause(struct command_context *context)
{
    change_pause(context, 0, false);
    reply_simple(context->reply, "OK");
}

static void client_unblock(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    const bool has_reason = context->arguments_count > 3;
    const bool with_error = has_reason && command_word_is(&arguments[3], "error");
    int64_t id;
    if (context->arguments_count > 4) {
        command_reply_wrong_options(context->reply, &context->arguments[1], "CLIENT");
    } else if (has_reason && !with_error && !command_word_is(&arguments[3], "timeout")) {
        reply_error(context->reply, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    } else if (!number_parse_int64(arguments[2].bytes, arguments[2].size, &id)) {
        reply_error(context->reply, ERROR_NOT_AN_INTEGER);
    } else {
        const struct node_view *node = context->local->node;
        reply_integer(context->reply, node->unblock_client(node->replica, (uint64_t)id, with_error) ||
                                          node->others.count > 0);
    }
}

/* CLIENT TRACKING, CACHING and TRACKINGINFO: see server/replica/session/tracking. */
static void client_tracking(struct command_context *context)
{
    if (context->local->run_tracking != NULL) {
        context->local->run_tracking(context);
    } else {
        reply_error(context->reply, "ERR keys cannot be tracked here");
    }
}

static void client_getredir(struct command_context *context)
{
    reply_integer(context->reply, client_info_redirect(context->local->client));
}

/* ---- LIST, INFO ---- */

/* Bits. kvd has no clients of Redis' other types. */
enum { TYPE_NORMAL = 1, TYPE_PUBSUB = 2, TYPE_ANY = TYPE_NORMAL | TYPE_PUBSUB };

static bool is_of_type(const struct client_info *client, unsigned types)
{
    return (types & (client_info_is_subscriber(client) ? TYPE_PUBSUB : TYPE_NORMAL)) != 0;
}

struct client_listing {
    unsigned types;
    struct byte_buffer text;
    uint64_t now_ms;
    const struct argument *ids; /* NULL: all */
    uint32_t ids_count;
};

static uint64_t seconds_since(uint64_t now_ms, uint64_t then_ms)
{
    return now_ms > then_ms ? (now_ms - then_ms) / 1000 : 0;
}

static const char *user_name(const struct client_info *client)
{
    return client->user == NULL ? "default" : client->user;
}

enum { FLAGS_BYTES_MAX = 16 };

/* The letters of Redis, in its order. N: none of them. */
static void write_flags(const struct client_info *client, char flags[FLAGS_BYTES_MAX])
{
    const struct {
        char letter;
        bool is_set;
    } all[] = {
        {'O', client->is_monitor},
        {'P', client_info_is_subscriber(client)},
        {'x', client->transaction_commands >= 0},
        {'b', client->is_blocked},
        {'t', client->tracking.is_on},
        {'R', client->tracking.has_broken_redirect},
        {'B', client->tracking.is_bcast},
        {'r', client->readonly},
        {'e', client->no_evict},
        {'T', client->no_touch},
    };
    size_t size = 0;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        if (all[i].is_set) {
            flags[size++] = all[i].letter;
        }
    }
    if (size == 0) {
        flags[size++] = 'N';
    }
    flags[size] = '\0';
}

void command_describe_client(struct byte_buffer *text, const struct client_info *client, uint64_t now_ms)
{
    char flags[FLAGS_BYTES_MAX];
    /* Redis keeps a request in this buffer until it has run, or blocks. */
    const bool is_running = client->queued_commands > 0 && !client->is_blocked;
    const uint64_t query_bytes =
        is_running && client->query_bytes == 0 ? client->last_query_bytes : client->query_bytes;
    write_flags(client, flags);
    command_text_append(
        text,
        "id=%llu addr=%s laddr=%s fd=%d name=%s age=%llu idle=%llu flags=%s db=%u sub=%u psub=%u ssub=%u",
        (unsigned long long)client->id, client->address, client->local_address, client->file_descriptor,
        client->name, (unsigned long long)seconds_since(now_ms, client->created_ms),
        (unsigned long long)seconds_since(now_ms, client->last_command_ms), flags,
        (unsigned)client->selection.database, (unsigned)client->channels, (unsigned)client->patterns,
        (unsigned)client->shard_channels);
    command_text_append(
        text, " multi=%lld qbuf=%llu qbuf-free=%llu argv-mem=%llu multi-mem=%llu rbs=%llu rbp=%llu obl=%llu",
        (long long)client->transaction_commands, (unsigned long long)query_bytes,
        (unsigned long long)client->query_room_bytes, (unsigned long long)client->pending_bytes,
        (unsigned long long)client->transaction_bytes, (unsigned long long)client->output_room_bytes,
        (unsigned long long)client->output_room_bytes, (unsigned long long)client->output_bytes);
    command_text_append(text, " oll=0 omem=0 tot-mem=%llu events=r cmd=%s%s%s user=%s redir=%lld resp=%d",
                        (unsigned long long)client->query_bytes + client->query_room_bytes +
                            client->memory_bytes,
                        client->last_command == NULL ? "NULL" : client->last_command->name,
                        client->last_subcommand == NULL ? "" : "|",
                        client->last_subcommand == NULL ? "" : client->last_subcommand->name,
                        user_name(client), (long long)client_info_redirect(client), client->protocol);
    command_text_append(text, " lib-name=%s lib-ver=%s watch=%u queued=%llu", client->library_name,
                        client->library_version, (unsigned)client->watched_keys,
                        (unsigned long long)client->queued_commands);
    for (int i = 0, shown = 0; i < 2; i++) {
        if (client->waits[i] != NULL) {
            command_text_append(text, "%s%s", shown++ == 0 ? " wait=" : ",", client->waits[i]);
        }
    }
    byte_buffer_append(text, "\n", 1);
}

static void client_info_command(struct command_context *context)
{
    struct byte_buffer text = {0};
    command_describe_client(&text, context->local->client, context->local->node->now_ms);
    text.end = text.start + client_info_shown_size(context->local->client, byte_buffer_front(&text),
                                                   byte_buffer_size(&text) - 1);
    byte_buffer_append(&text, "\n", 1);
    reply_verbatim_text(context->reply, (const char *)byte_buffer_front(&text), byte_buffer_size(&text));
    byte_buffer_deinit(&text);
}

static void list_visit(void *listing_pointer, const struct client_info *client)
{
    struct client_listing *listing = listing_pointer;
    bool wanted = listing->ids == NULL;
    for (uint32_t i = 0; i < listing->ids_count && !wanted; i++) {
        int64_t id;
        wanted = number_parse_int64(listing->ids[i].bytes, listing->ids[i].size, &id) &&
                 (uint64_t)id == client->id;
    }
    if (wanted && is_of_type(client, listing->types)) {
        command_describe_client(&listing->text, client, listing->now_ms);
    }
}

/* Leaves in *types only the one that the word names. False: the error was sent. */
static bool list_parse_type(struct command_context *context, const struct argument *word, unsigned *types)
{
    const unsigned type = command_word_is(word, "normal")   ? TYPE_NORMAL
                          : command_word_is(word, "pubsub") ? TYPE_PUBSUB
                                                            : 0;
    *types &= type;
    if (type != 0 || command_word_is(word, "master") || command_word_is(word, "replica") ||
        command_word_is(word, "slave")) {
        return true;
    }
    int size = word->size > 128 ? 128 : (int)word->size;
    reply_error_format(context->reply, "ERR Unknown client type '%.*s'", size, (const char *)word->bytes);
    return false;
}

static void client_list(struct command_context *context)
{
    uint32_t count = context->arguments_count;
    const struct argument *arguments = context->arguments;
    struct client_listing listing = {.types = TYPE_ANY, .now_ms = context->local->node->now_ms};
    if (count == 4 && command_word_is(&arguments[2], "type")) {
        if (!list_parse_type(context, &arguments[3], &listing.types)) {
            return;
        }
    } else if (count > 3 && command_word_is(&arguments[2], "id")) {
        listing.ids = arguments + 3;
        listing.ids_count = count - 3;
        if (listing.ids_count > LIST_IDS_MAX) {
            reply_error_format(context->reply, "ERR At most %d client IDs can be listed", LIST_IDS_MAX);
            return;
        }
        for (uint32_t i = 0; i < listing.ids_count; i++) {
            int64_t id;
            if (!number_parse_int64(listing.ids[i].bytes, listing.ids[i].size, &id)) {
                reply_error(context->reply, "ERR Invalid client ID");
                return;
            }
        }
    } else if (count != 2) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    context->local->node->for_each_client(context->local->node->replica, list_visit, &listing);
    byte_buffer_append(&listing.text, context->local->node->others.lines.bytes,
                       context->local->node->others.lines.size);
    if (byte_buffer_size(&listing.text) == 0) {
        reply_verbatim_text(context->reply, "", 0);
    } else {
        reply_verbatim_text(context->reply, (const char *)byte_buffer_front(&listing.text),
                            byte_buffer_size(&listing.text));
    }
    byte_buffer_deinit(&listing.text);
}

/* ---- KILL ---- */

struct client_killing {
    struct command_context *context;
    uint64_t id;                          /* 0: any */
    const struct argument *address;       /* NULL: any */
    const struct argument *local_address; /* NULL: any */
    const struct argument *user;          /* NULL: any */
    uint64_t age_min_s;
    unsigned types;
    bool spares_self;
    uint64_t count;
};

static void kill_visit(void *killing_pointer, const struct client_info *client)
{
    struct client_killing *killing = killing_pointer;
    const struct command_context *context = killing->context;
    bool is_self = client->id == context->local->client->id;
    if (!is_of_type(client, killing->types) || (killing->id != 0 && killing->id != client->id) ||
        (killing->address != NULL &&
         !argument_is_same(*killing->address, argument_of_text(client->address))) ||
        (killing->local_address != NULL &&
         !argument_is_same(*killing->local_address, argument_of_text(client->local_address))) ||
        (killing->user != NULL && !argument_is_same(*killing->user, argument_of_text(user_name(client)))) ||
        seconds_since(context->local->node->now_ms, client->created_ms) < killing->age_min_s ||
        (is_self && killing->spares_self)) {
        return;
    }
    killing->count++;
    if (is_self) {
        killing->context->local->close_client = true; /* after this reply */
    } else {
        context->local->node->close_client(context->local->node->replica, client);
    }
}

/* One of the pairs behind CLIENT KILL; false: the error was sent. */
static bool kill_parse(struct client_killing *killing, const struct argument *word,
                       const struct argument *value)
{
    struct reply *reply = killing->context->reply;
    if (command_word_is(word, "id")) {
        int64_t id;
        if (!number_parse_int64(value->bytes, value->size, &id) || id < 1) {
            reply_error(reply, "ERR client-id should be greater than 0");
            return false;
        }
        killing->id = (uint64_t)id;
    } else if (command_word_is(word, "maxage")) {
        int64_t age_s;
        const bool is_number = number_parse_int64(value->bytes, value->size, &age_s);
        if (!is_number || age_s < 1) {
            reply_error(reply, is_number ? "ERR maxage should be greater than 0"
                                         : "ERR maxage is not an integer or out of range");
            return false;
        }
        killing->age_min_s = (uint64_t)age_s;
    } else if (command_word_is(word, "addr")) {
        killing->address = value;
    } else if (command_word_is(word, "laddr")) {
        killing->local_address = value;
    } else if (command_word_is(word, "type")) {
        if (!list_parse_type(killing->context, value, &killing->types)) {
            return false;
        }
    } else if (command_word_is(word, "user")) {
        if (!killing->context->local->node->has_user(killing->context->local->node->replica, value)) {
            reply_error_format(reply, "ERR No such user '%.*s'", value->size > 128 ? 128 : (int)value->size,
                               (const char *)value->bytes);
            return false;
        }
        killing->user = value;
    } else if (command_word_is(word, "skipme") &&
               (command_word_is(value, "yes") || command_word_is(value, "no"))) {
        killing->spares_self = command_word_is(value, "yes");
    } else {
        reply_error(reply, ERROR_SYNTAX);
        return false;
    }
    return true;
}

/* CLIENT KILL address, or pairs of what it is to be and its value. */
static void client_kill(struct command_context *context)
{
    const struct argument *arguments = context->arguments;
    struct client_killing killing = {.context = context,
                                     .types = TYPE_ANY,
                                     .spares_self = true,
                                     .count = context->local->node->others.count};
    bool is_old_form = context->arguments_count == 3;
    if (is_old_form) {
        killing.address = &arguments[2];
        killing.spares_self = false;
    } else if (context->arguments_count % 2 != 0) {
        reply_error(context->reply, ERROR_SYNTAX);
        return;
    }
    for (uint32_t i = 2; !is_old_form && i < context->arguments_count; i += 2) {
        if (!kill_parse(&killing, &arguments[i], &arguments[i + 1])) {
            return;
        }
    }
    context->local->node->for_each_client(context->local->node->replica, kill_visit, &killing);
    if (!is_old_form) {
        reply_integer(context->reply, (int64_t)killing.count);
    } else if (killing.count > 0) {
        reply_simple(context->reply, "OK");
    } else {
        reply_error(context->reply, "ERR No such client");
    }
}

const struct command_subcommand COMMAND_CLIENT_SUBCOMMANDS[] = {
    {"caching", 3, COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, client_tracking,
     "Chooses whether the keys of the next command are tracked for a client-side cache.", "<YES | NO>", NULL,
     NULL},
    {"getname", 2,
     COMMAND_ONLY_ASKS | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_getname, "Returns the connection's name.", "", NULL, NULL},
    {"getredir", 2,
     COMMAND_ONLY_ASKS | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_getredir, "Returns the id of the client that gets this connection's invalidations.", "", NULL,
     NULL},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, command_help, "Prints this help.", "",
     NULL, NULL},
    {"id", 2, COMMAND_ONLY_ASKS | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_id, "Returns the connection's id, which is unique in the cluster.", "", NULL, NULL},
    {"info", 2, COMMAND_ONLY_ASKS | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_info_command, "Describes this connection.", "", "nondeterministic_output", NULL},
    {"kill", -3, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_kill, "Closes connections. At a cluster port, it reaches only the clients of that node.",
     "<ip:port | [ID client-id] [ADDR ip:port] [LADDR ip:port] [TYPE <normal | master | replica | pubsub>] "
     "[USER username] [SKIPME <YES | NO>] [MAXAGE seconds]>",
     NULL, "O(N) where N is the number of clients"},
    {"list", -2,
     COMMAND_ONLY_ASKS | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
         COMMAND_CONNECTION,
     client_list, "Lists the connections. At a cluster port, it lists only the clients of that node.",
     "[TYPE <normal | master | replica | pubsub> | ID client-id [client-id ...]]", "nondeterministic_output",
     "O(N) where N is the number of clients"},
    {"no-evict", 3,
     COMMAND_SETS_CONNECTION | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
         COMMAND_CONNECTION,
     client_no_evict, "Sets a flag that has no effect in kvd.", "<ON | OFF>", NULL, NULL},
    {"no-touch", 3, COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, client_no_touch,
     "Chooses whether this connection's reads count as uses of keys in a cache database.", "<ON | OFF>", NULL,
     NULL},
    {"pause", -3, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_pause, "Suspends all commands of clients, or only their writes, for some milliseconds.",
     "timeout [WRITE | ALL]", NULL, NULL},
    {"reply", 3, COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, client_reply,
     "Turns the replies to this connection on or off, or skips the next one.", "<ON | OFF | SKIP>", NULL,
     NULL},
    {"setinfo", 4, COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, client_setinfo,
     "Stores the client library's name or version.", "<LIB-NAME libname | LIB-VER libver>", NULL, NULL},
    {"setname", 3, COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, client_setname,
     "Names the connection.", "connection-name", NULL, NULL},
    {"tracking", -3, COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION, client_tracking,
     "Turns invalidation messages for a client-side cache on or off.",
     "<ON | OFF> [REDIRECT client-id] [PREFIX prefix [PREFIX prefix ...]] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]",
     NULL, NULL},
    {"trackinginfo", 2,
     COMMAND_ONLY_ASKS | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_tracking, "Returns this connection's settings for client-side caching.", "", NULL,
     "O(N) where N is the number of its prefixes"},
    {"unblock", -3, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_unblock,
     "Wakes a client that waits in a blocking command. At a cluster port, it reaches only the clients of "
     "that node.",
     "client-id [TIMEOUT | ERROR]", NULL, "O(N) where N is the number of clients"},
    {"unpause", 2, COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE | COMMAND_CONNECTION,
     client_unpause, "Ends a CLIENT PAUSE early.", "", NULL, "O(N) where N is the number of paused clients"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
