/* commands_testing.c: see commands_testing.h. */
#include "commands_testing.h"

#include "command_local.h"
#include "command_text.h"
#include "map_inspection.h"
#include "map_internal.h"
#include "storage_testing.h"
#include "temp_directory.h"

#include <stdio.h>

enum { START_MS = 1000000000 };

static void visit_clients(struct replica *replica,
                          void (*visit)(void *context, const struct client_info *client), void *context)
{
    const struct commands_testing *testing = (struct commands_testing *)replica;
    visit(context, &testing->client);
    for (uint64_t i = 1; i <= testing->others; i++) {
        struct client_info other = testing->client;
        other.id += i;
        snprintf(other.address, sizeof other.address, "10.0.0.9:%d", (int)i);
        visit(context, &other);
    }
}

static void close_client(struct replica *replica, const struct client_info *client)
{
    struct commands_testing *testing = (struct commands_testing *)replica;
    testing->closed_count++;
    testing->closed_id = client->id;
}

static void reset(struct replica *replica, enum node_view_reset what)
{
    ((struct commands_testing *)replica)->resets |= 1u << what;
}

static bool has_user(struct replica *replica, const struct argument *name)
{
    (void)replica;
    return (name->size == 5 && memcmp(name->bytes, "alice", 5) == 0) ||
           (name->size == 7 && memcmp(name->bytes, "default", 7) == 0);
}

static void fill_member(struct node_view_member *member, uint64_t id, char digit)
{
    *member = (struct node_view_member){
        .node_id = id,
        .port = (uint16_t)(7000 + id - 1),
        .bus_port = (uint16_t)(17000 + id - 1),
        .connected = true,
        .kind = "voter",
        .disk_known = true,
    };
    memset(member->hex_id, digit, 40);
    snprintf(member->host, sizeof member->host, "10.0.0.%d", (int)id);
    snprintf(member->bus_host, sizeof member->bus_host, "10.1.0.%d", (int)id);
}

void commands_testing_fill_node(struct node_view *node)
{
    *node = (struct node_view){
        .node_id = 2,
        .version = "0.1.0",
        .build = "test",
        .now_ms = 60000,
        .wall_clock_ms = 1700000000123,
        .wall_clock_us = 1700000000123456,
        .uptime_ms = 90061000,
        .process_id = 4711,
        .data_directory = "/data",
        .config_file = "",
        .port = 7001,
        .bus_port = 17001,
        .role = "follower",
        .term = 5,
        .vote = 1,
        .leader_id = 1,
        .leader_ready = true,
        .first_index = 1,
        .last_index = 12,
        .last_term = 5,
        .durable_index = 11,
        .commit_index = 10,
        .applied_index = 9,
        .map_durable_index = 8,
        .state_ok = true,
        .formed = true,
        .cluster_id = "0123456789abcdef0123456789abcdef",
        .disk_id = "00112233aabbccdd",
        .key_count = 3,
        .expiring_keys = 2,
        .databases = {[0] = {.keys = 3, .expiring_keys = 2}},
        .digest = 0xabc,
        .log_time_ms = 1700000000000,
        .rules_version = 1,
        .rules_known = 2,
        .clock_skew_ms = -4,
        .clients_connected = 1,
        .clients_max = 100,
        .io_threads = 2,
        .members_count = 3,
        .bind = "127.0.0.1",
        .for_each_client = visit_clients,
        .close_client = close_client,
        .reset = reset,
    };
    fill_member(&node->members[0], 1, 'a');
    fill_member(&node->members[1], 2, 'b');
    fill_member(&node->members[2], 3, 'c');
    node->membership = "stable";
    node->members[0].is_leader = true;
    node->members[1].is_self = true;
}

int commands_testing_setup(void **state)
{
    return commands_testing_setup_with_nodes(state, 0);
}

int commands_testing_setup_with_nodes(void **state, uint32_t node_bytes)
{
    struct commands_testing *testing = calloc(1, sizeof *testing);
    assert_non_null(testing);
    testing->directory = temp_directory_create();
    char *path = temp_directory_join(testing->directory, "map-1");
    struct storage_error error = {{0}};
    const struct map_options options = {.directory = path,
                                        .map_bytes = 256 << 20,
                                        .hash_seed = 42,
                                        .buffer_bytes_max = 64 << 20,
                                        .compression = COMPRESSION_LZ4,
                                        .node_bytes = node_bytes};
    assert_int_equal(map_open(&options, &testing->map, &error), STORAGE_OK);
    free(path);
    testing->log_time_ms = START_MS;
    testing->client = (struct client_info){
        .id = 7,
        .address = "127.0.0.1:50412",
        .local_address = "127.0.0.1:7001",
        .file_descriptor = 9,
        .created_ms = 50000,
        .last_command_ms = 58000,
        .protocol = 2,
        .transaction_commands = -1,
    };
    commands_testing_fill_node(&testing->node);
    testing->node.replica = (struct replica *)testing;
    testing->node.has_user = has_user;
    testing->node.statistics = &testing->statistics;
    *state = testing;
    return 0;
}

int commands_testing_teardown(void **state)
{
    struct commands_testing *testing = *state;
    assert_null(map_error(testing->map));
    uint64_t key_count, digest;
    map_recount(testing->map, &key_count, &digest);
    assert_int_equal(key_count, map_get_meta(testing->map)->key_count);
    assert_true(digest == map_get_meta(testing->map)->digest);
    map_close(testing->map);
    temp_directory_remove(testing->directory);
    byte_buffer_deinit(&testing->out);
    byte_buffer_deinit(&testing->events.waiting);
    byte_buffer_deinit(&testing->changes);
    free(testing);
    return 0;
}

static enum command_login log_in(struct command_context *context, const struct argument *user,
                                 const struct argument *password)
{
    struct commands_testing *testing = (struct commands_testing *)context->session.handle;
    testing->logins++;
    snprintf(testing->user, sizeof testing->user, "%.*s",
             user == NULL ? (int)(password == NULL) : (int)user->size,
             user == NULL ? "-" : (const char *)user->bytes);
    snprintf(testing->password, sizeof testing->password, "%.*s", password == NULL ? 0 : (int)password->size,
             password == NULL ? "" : (const char *)password->bytes);
    return testing->login;
}

static void note_change(struct replica *listener, const struct key_change *change)
{
    static const char SIGNS[] = "+~-_=*";
    struct byte_buffer *text = &((struct commands_testing *)listener)->changes;
    command_text_append(text, "%s%c%u", byte_buffer_size(text) == 0 ? "" : " ", SIGNS[change->kind],
                        change->database);
    if (change->key != NULL) {
        byte_buffer_append(text, ":", 1);
        byte_buffer_append(text, change->key->bytes, change->key->size);
    }
}

/* With KVD_TEST_COMPRESSED=N, the first N writes of a test are compressed at once. So its commands meet
 * copies, and the sanitizer sees whether they hold one for too long. */
static void maybe_compress(struct commands_testing *testing)
{
    const char *count = getenv("KVD_TEST_COMPRESSED");
    if (count != NULL && testing->index <= strtoull(count, NULL, 10) && !map_has_frozen(testing->map)) {
        testing->map->store->compression.takes_all = true;
        testing_checkpoint(testing->map);
    }
}

static void run_found(struct commands_testing *testing, const struct command *command,
                      const struct argument *arguments, uint32_t count, struct reply *reply)
{
    bool writes = (command->flags & COMMAND_WRITE) != 0;
    bool has_map = (command->flags & COMMAND_LOCAL) == 0;
    const uint64_t digest = map_digest(testing->map);
    testing->events.note_change = note_change;
    testing->events.listener = (struct replica *)testing;
    byte_buffer_deinit(&testing->changes);
    if (writes)
        map_begin_entry(testing->map, ++testing->index, 1, testing->log_time_ms);
    const bool has_view = (command->flags & COMMAND_NEEDS_VIEW) != 0 || strcmp(command->name, "time") == 0;
    struct command_local local = {
        .client = &testing->client, .node = has_view ? &testing->node : NULL, .log_in = log_in};
    struct command_context context = {
        .command = command,
        .arguments = arguments,
        .arguments_count = count,
        .reply = reply,
        .database = testing->client.selection.database,
        .session.selection = &testing->client.selection,
        .map = has_map ? testing->map : NULL,
        .log_time_ms = testing->log_time_ms,
        .clock_ms = writes || testing->clock_ms == 0 ? testing->log_time_ms : testing->clock_ms,
        .mode = writes || testing->cannot_wait ? COMMAND_IN_ENTRY : COMMAND_AS_READ,
        .write.version = {.index = testing->index, .command = 3},
        .write.keeps_reply = testing->keeps_reply,
        .write.events = writes ? &testing->events : NULL,
        .local = &local,
        .session.handle = (struct replica_client *)testing,
    };
    command_run(&context);
    testing->met_due_key = context.outcome == COMMAND_MET_DUE_KEY;
    testing->close_client = local.close_client;
    if (writes) {
        map_end_entry(testing->map, 100);
        maybe_compress(testing);
    }
    /* In every test: no key changes unnoticed. Internal commands may change rows beside the keys. */
    assert_true(map_digest(testing->map) == digest || byte_buffer_size(&testing->changes) > 0 ||
                testing->may_change_unnoticed || (command->flags & COMMAND_INTERNAL) != 0);
}

void commands_testing_use_rules(struct commands_testing *testing, uint32_t rules)
{
    map_begin_entry(testing->map, ++testing->index, 1, testing->log_time_ms);
    map_set_rules_version(testing->map, rules);
    map_end_entry(testing->map, 100);
}

static struct reply begin_reply(struct commands_testing *testing)
{
    byte_buffer_consume(&testing->out, byte_buffer_size(&testing->out));
    testing->met_due_key = testing->close_client = false;
    return (struct reply){.out = testing->nobody_listens ? NULL : &testing->out,
                          .protocol = testing->client.protocol};
}

static const char *end_reply(struct commands_testing *testing)
{
    byte_buffer_append(&testing->out, "", 1);
    testing->out.end--;
    return (const char *)byte_buffer_front(&testing->out);
}

const char *commands_run_command(struct commands_testing *testing, const struct command *command,
                                 const struct argument *arguments, uint32_t count)
{
    struct reply reply = begin_reply(testing);
    run_found(testing, command, arguments, count, &reply);
    return end_reply(testing);
}

const char *commands_run_arguments(struct commands_testing *testing, const struct argument *arguments,
                                   uint32_t count)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    struct reply reply = begin_reply(testing);
    const struct command *command = command_find(arguments[0].bytes, arguments[0].size);
    if (command == NULL) {
        reply_error(&reply, command_unknown_error(arguments, count, buffer));
    } else {
        const char *error =
            testing->skip_validation ? NULL : command_validate(command, arguments, count, buffer);
        if (error != NULL)
            reply_error(&reply, error);
        else
            run_found(testing, command, arguments, count, &reply);
    }
    return end_reply(testing);
}

const char *commands_run(struct commands_testing *testing, const char *line)
{
    struct resp_parser parser;
    const struct resp_limits limits = {65536, COMMAND_ARGUMENTS_MAX, 1 << 20, 1 << 20, 0};
    struct byte_buffer input = {0};
    size_t consumed = 0;
    resp_parser_init(&parser, &limits);
    byte_buffer_append(&input, line, strlen(line));
    byte_buffer_append(&input, "\n", 1);
    assert_int_equal(
        resp_parser_feed(&parser, byte_buffer_front(&input), byte_buffer_size(&input), &consumed),
        RESP_PARSER_REQUEST);
    assert_int_equal(consumed, byte_buffer_size(&input));
    assert_true(parser.arguments_count > 0);
    const char *reply = commands_run_arguments(testing, parser.arguments, parser.arguments_count);
    byte_buffer_deinit(&input);
    resp_parser_deinit(&parser);
    return reply;
}
