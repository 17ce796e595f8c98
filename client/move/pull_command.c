/* pull_command.c: kvcli pull. It copies keys from another cluster, such as a restored one, while this one
 * serves. Each key appears whole, in one command: a small one by RESTORE, and a large one by a rename. */
#include "clock.h"
#include "key_pieces.h"
#include "key_reader.h"
#include "move_tasks.h"
#include "redis_url.h"
#include "restored_node.h"
#include "server_error.h"

#include <sys/stat.h>

struct pull {
    struct move *move;
    struct wire *kvd;
    struct key_reader reader;
    bool replaces;
    struct item_list restored; /* names whose RESTORE awaits its reply */
    uint64_t copied_count, kept_count, failed_count;
    /* Of a large key: */
    struct steps steps;
    struct key_pieces pieces;
    const struct moved_key *key;
    enum map_value_type type;
    struct moved_key draft;
    char draft_name[48];
};

static void note_failure(struct pull *pull, struct argument name, const char *reason)
{
    enum { SHOWN_MAX = 10 };
    if (++pull->failed_count <= SHOWN_MAX) {
        move_say(pull->move, "error", "%s was not copied: %s", QUOTED(name), reason);
    }
}

/* Of RESTORE or a rename. A feed of this cluster is never replaced. */
static void take_outcome(struct pull *pull, struct wire *wire, struct argument name)
{
    const struct answer *reply = wire_take(wire);
    wire_require(wire);
    if (server_error_begins(reply, "BUSYKEY") || strstr(answer_text(reply), "FEED DROP") != NULL ||
        (reply->type == ANSWER_INTEGER && reply->integer == 0)) {
        pull->kept_count++;
    } else if (answer_failed(reply)) {
        note_failure(pull, name, reply->text);
    } else {
        pull->copied_count++;
    }
}

/* ---- small keys ---- */

static void await_restores(struct pull *pull)
{
    const struct item *names = item_list_finish(&pull->restored);
    for (size_t i = 0; i < pull->restored.count; i++) {
        take_outcome(pull, pull->kvd, names[i].a);
    }
    item_list_deinit(&pull->restored);
}

/* A large filter goes in chunks. A document cannot, and RESTORE takes a larger one than JSON.SET. */
static bool on_payload(void *context, const struct moved_key *key, enum map_value_type type,
                       struct argument payload)
{
    enum { WAITING_BYTES_MAX = 4 << 20 };
    struct pull *pull = context;
    if (type == MAP_VALUE_BLOOM && payload.size > WAITING_BYTES_MAX) {
        return false;
    }
    wire_add(pull->kvd, pull->replaces ? "RESTORE %p %lu %p ABSTTL REPLACE" : "RESTORE %p %lu %p ABSTTL",
             &key->name, key->expiry_ms, &payload);
    item_list_add(&pull->restored, &(struct item){.a = key->name});
    if (byte_buffer_size(&pull->kvd->out) > WAITING_BYTES_MAX) {
        await_restores(pull);
    }
    return true;
}

/* ---- large keys ---- */

static void on_begin(void *context, const struct moved_key *key)
{
    struct pull *pull = context;
    pull->key = key;
    pull->draft = *key;
    pull->draft.name = argument_of_text(pull->draft_name);
    key_pieces_sink(&pull->pieces).begin(&pull->pieces, &pull->draft);
}

static void on_element(void *context, const struct rdb_element *element)
{
    struct pull *pull = context;
    struct rdb_element without_tokens = *element; /* or the warning would name the draft */
    without_tokens.tokens.count = 0;
    if (element->tokens.count > 0 && element->part == RDB_STREAM_END) {
        move_say(pull->move, "warning", "The stream %s is large, so its tokens of XADD IDMP are not copied.",
                 QUOTED(pull->key->name));
    }
    pull->type = element->type;
    key_pieces_sink(&pull->pieces).element(&pull->pieces, &without_tokens);
    move_show(pull->move, "copying", "Copying %s", QUOTED(pull->key->name));
}

static uint64_t length_of(const struct pull *pull, struct wire *wire, const struct argument *name)
{
    const uint64_t length =
        answer_number(wire_ask(wire, "%s %p", value_type(pull->type)->length_command, name));
    wire_require(wire);
    return length;
}

/* The key may have gone from the source meanwhile, or the draft may have been evicted or flushed. */
static void on_end(void *context)
{
    struct pull *pull = context;
    struct wire *wire = &pull->steps.wire;
    const struct moved_key *key = pull->key;
    if (!pull->pieces.exists) {
        return;
    }
    key_pieces_sink(&pull->pieces).end(&pull->pieces);
    steps_finish(&pull->steps);
    const bool is_whole =
        value_type(pull->type)->module != NULL /* it was read at once, and more replies wait */
            ? answer_number(wire_ask(wire, "EXISTS %s", pull->draft_name)) == 1
            : length_of(pull, pull->reader.wire, &key->name) == length_of(pull, wire, &pull->draft.name);
    wire_require(wire);
    if (key->expiry_ms == 0 || key->expiry_ms > clock_read_ms(CLOCK_REALTIME)) {
        if (is_whole) {
            wire_add(wire, "%s %s %p", pull->replaces ? "RENAME" : "RENAMENX", pull->draft_name, &key->name);
            take_outcome(pull, wire, key->name);
        } else {
            note_failure(pull, key->name, "it has changed meanwhile, or its copy was evicted or deleted");
        }
    }
    (void)wire_ask(wire, "UNLINK %s", pull->draft_name);
}

static void give_up(void *context)
{
    struct pull *pull = context;
    wire_break(pull->kvd, "it gives up");
    if (pull->key != NULL && wire_try_kvd(pull->kvd)) {
        wire_select(pull->kvd, pull->draft.database);
        (void)wire_ask(pull->kvd, "UNLINK %s", pull->draft_name);
    }
    move_say(pull->move, "unfinished",
             "At least %lu keys were copied. Run it again for the rest; --skip PATTERN leaves keys out.",
             pull->copied_count);
}

/* ---- all keys ---- */

static bool on_keys(void *context, const struct key_batch *batch)
{
    struct pull *pull = context;
    struct item_list wanted = {0};
    wire_select(pull->kvd, batch->database);
    for (size_t i = 0; i < batch->count && !pull->replaces; i++) {
        wire_add(pull->kvd, "EXISTS %p", &batch->names[i].a);
    }
    for (size_t i = 0; i < batch->count; i++) {
        if (pull->replaces || answer_number(wire_take(pull->kvd)) == 0) {
            item_list_add(&wanted, &batch->names[i]);
        } else {
            pull->kept_count += !move_skips(pull->move, batch->names[i].a);
        }
    }
    wire_require(pull->kvd);
    key_reader_read(&pull->reader,
                    &(struct key_batch){batch->database, item_list_finish(&wanted), wanted.count});
    await_restores(pull);
    item_list_deinit(&wanted);
    move_show(pull->move, "copying", "Copying: %lu keys", pull->copied_count);
    return pull->failed_count == 0;
}

/* ---- the source ---- */

/* A node that was restored by hand has no certificate, and has the users of its backup. TLS is left out only
 * for a single node on this machine, which cannot redirect the password to another one. */
static void fit_access(struct move *move, const struct endpoint *node, struct node_access *access)
{
    struct wire wire;
    wire_init(&wire, move);
    struct node_access ways[] = {*access, {.tls = access->tls}, {0}, *access};
    const bool is_here = word_is_among(argument_of_text(node->host), "127.0.0.1 ::1 localhost");
    ways[3].tls = NULL;
    bool lacks_login = false;
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        const bool drops_tls = ways[i].tls != access->tls;
        if (drops_tls && (!is_here || (ways[i].password != NULL && !lacks_login))) {
            break;
        }
        if (wire_open(&wire, &ways[i], node) && !answer_failed(wire_ask(&wire, "INFO raft")) &&
            (!drops_tls || info_number(&wire.answer, "raft_members:") == 1)) {
            *access = ways[i];
            lacks_login = false;
            break;
        }
        lacks_login = strstr(wire.error, "NOAUTH") != NULL || strstr(wire.error, "WRONGPASS") != NULL;
        if (wire.is_broken && !wire.is_denied) {
            break;
        }
    }
    if (lacks_login) {
        move_end(move, EXIT_CODE_DENIED,
                 "%s does not take this login. A restored node has the passwords of its backup: name its "
                 "admin.sock instead, or the backup or archive itself",
                 wire.name);
    }
    wire_deinit(&wire);
}

/* The other cluster has the same login, unless a URL names it. */
static void read_source(struct move *move, struct wire *kvd, struct options *options,
                        struct node_access *access)
{
    struct stat information;
    struct endpoint_list *nodes = &options->nodes;
    const bool is_address = strpbrk(move->argument, "@/") == NULL &&
                            endpoint_list_parse(nodes, move->argument, &(const char *){NULL}, &(size_t){0});
    const bool is_path =
        !(is_address && strchr(move->argument, ':') != NULL) && stat(move->argument, &information) == 0;
    *access = (struct node_access){0};
    if (is_path && !S_ISSOCK(information.st_mode)) {
        (void)wire_ask_kvd(kvd, "EXISTS kvcli"); /* a wrong login should show before a long restore */
        wire_break(kvd, "it would be idle");
        *nodes = (struct endpoint_list){{restored_node_start(move)}, 1};
    } else if (move_has(move, OPTION_UNTIL) || move_has(move, OPTION_BEFORE)) {
        move_end(move, EXIT_CODE_USAGE,
                 "--until and --before are for an archive, and there is no such directory");
    } else if (is_path && endpoint_set_socket(&nodes->items[0], move->argument)) {
        nodes->count = 1;
    } else if (move_options_is_url(move->argument)) {
        nodes->count = 0;
        redis_url_read(move, nodes, access);
    } else if (is_address) {
        *access = *options->access;
        access->clusters = NULL; /* it may be the old site, or a rehearsal */
        if (nodes->count == 1) {
            fit_access(move, &nodes->items[0], access);
        }
    } else {
        move_end(move, EXIT_CODE_USAGE,
                 "pull needs an archive or backup that exists, or a node of the other cluster: HOST:PORT, or "
                 "redis://USER@HOST:PORT");
    }
    options->access = access;
}

static bool is_same_node(struct wire *one, struct wire *other)
{
    const char *id = info_after(wire_ask_kvd(one, "INFO server"), "run_id:");
    return strncmp(id, info_after(wire_ask_kvd(other, "INFO server"), "run_id:"), strcspn(id, "\r") + 1) == 0;
}

void pull_keys(struct move *move, struct wire *kvd)
{
    struct options options = *move->options;
    struct node_access access;
    struct move there = *move;
    struct wire source;
    struct pull pull = {.move = move, .kvd = kvd, .replaces = move_has(move, OPTION_REPLACE)};
    read_source(move, kvd, &options, &access);
    there.options = &options;
    there.database_in_kvd = move->database;
    wire_init(&source, &there);
    wire_reach_kvd(&source);
    wire_reach_kvd(kvd);
    if (is_same_node(&source, kvd)) {
        move_end(move, EXIT_CODE_USAGE, "%s belongs to the cluster that is to get the keys, which -c names",
                 source.name);
    }
    steps_init(&pull.steps, move, NULL);
    steps_reach_kvd(&pull.steps);
    (void)snprintf(pull.draft_name, sizeof pull.draft_name, "kvcli-pull:%lx", move_random());
    pull.pieces = (struct key_pieces){.steps = &pull.steps};
    pull.reader =
        (struct key_reader){.wire = &source, .sink = {on_begin, on_element, on_end, &pull, on_payload}};
    move->undo = there.undo = give_up;
    move->undo_context = there.undo_context = &pull;
    (void)wire_ask_kvd(&source, "DBSIZE");
    (void)key_reader_scan(&source, on_keys, &pull);
    wire_require(&source);
    if (pull.failed_count > 0) {
        MOVE_FAIL(move, "it has stopped, because %lu keys could not be copied", pull.failed_count);
    }
    move_end(move, EXIT_CODE_OK, "Copied %lu key%s. Skipped %lu that already existed%s", pull.copied_count,
             pull.copied_count == 1 ? "" : "s", pull.kept_count,
             pull.kept_count > 0 && !pull.replaces ? ": --replace overwrites existing keys." : ".");
}
