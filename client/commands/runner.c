/* runner.c: executes a command and says what came of it. */
#include "runner.h"

#include "allocate.h"
#include "answer_print.h"
#include "answer_shape.h"
#include "command_line.h"
#include "document_print.h"
#include "json.h"
#include "server_error.h"
#include "stream_print.h"
#include "suggestion.h"
#include "text.h"
#include "typed_text.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { RUNNER_SLOW_MS = 500 };

void runner_init_client(struct cluster_client *client, const struct options *options, int cancel_fd)
{
    const struct cluster_client_options client_options = {.timeout_ms = options->timeout_ms,
                                                          .protocol = 2,
                                                          .database = options->database,
                                                          .cancel_fd = cancel_fd,
                                                          .access = options->access};
    cluster_client_init(client, &options->nodes, &client_options);
}

void runner_ask(struct cluster_client *client, const char *const *words, size_t count,
                struct cluster_result *result)
{
    struct command_line line = {0};
    for (size_t i = 0; i < count; i++) {
        command_line_add(&line, words[i], strlen(words[i]));
    }
    cluster_client_execute(client, line.arguments, line.count, result);
    command_line_deinit(&line);
}

int runner_exit_code(const struct cluster_result *result)
{
    switch (result->outcome) {
    case CLUSTER_OUTCOME_ANSWERED:
        return result->answer.type == ANSWER_ERROR ? EXIT_CODE_SERVER_ERROR : EXIT_CODE_OK;
    case CLUSTER_OUTCOME_NOT_EXECUTED:
        return EXIT_CODE_NOT_EXECUTED;
    case CLUSTER_OUTCOME_DENIED:
        return EXIT_CODE_DENIED;
    case CLUSTER_OUTCOME_UNKNOWN:
        return EXIT_CODE_UNKNOWN;
    case CLUSTER_OUTCOME_CANCELLED:
        break;
    }
    return EXIT_CODE_INTERRUPTED;
}

/* Commands whose reply is text of many lines, made to be read. */
static bool reply_is_plain_text(const struct command_argument *arguments, size_t count)
{
    static const char *const names[][2] = {
        {"info", NULL},     {"cluster", "info"},  {"cluster", "nodes"},
        {"client", "list"}, {"client", "info"},   {"raft", "status"},
        {"lolwut", NULL},   {"memory", "doctor"}, {"latency", "doctor"},
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        bool first = strcasecmp(arguments[0].bytes, names[i][0]) == 0;
        bool second = names[i][1] == NULL || (count > 1 && strcasecmp(arguments[1].bytes, names[i][1]) == 0);
        if (first && second) {
            return true;
        }
    }
    return document_print_asks_for_layout(arguments, count);
}

const char *runner_outcome_name(int exit_code)
{
    switch (exit_code) {
    case EXIT_CODE_OK:
        return "ok";
    case EXIT_CODE_SERVER_ERROR:
    case EXIT_CODE_USAGE:
        return "error";
    case EXIT_CODE_NOT_EXECUTED:
        return "not_executed";
    case EXIT_CODE_DENIED:
        return "denied";
    case EXIT_CODE_UNKNOWN:
        return "unknown";
    default:
        return "cancelled";
    }
}

static void runner_print_json(const struct runner *runner, const struct cluster_result *result, int exit_code)
{
    char name[ENDPOINT_TEXT_BYTES_MAX];
    cJSON *root = cJSON_CreateObject();
    json_add(root, "outcome", cJSON_CreateString(runner_outcome_name(exit_code)));
    if (exit_code == EXIT_CODE_OK) {
        json_add(root, "reply", answer_print_json(&result->answer));
    } else {
        bool error = result->answer.type == ANSWER_ERROR;
        json_add(root, "error", error ? answer_print_json(&result->answer) : cJSON_CreateNull());
    }
    if (exit_code != EXIT_CODE_OK && exit_code != EXIT_CODE_SERVER_ERROR) {
        json_add(root, "reason", answer_print_json_text(result->error, strlen(result->error)));
    }
    json_add(root, "node", cJSON_CreateString(endpoint_format(&result->node, name)));
    char *line = json_take_line(root);
    fprintf(runner->out, "%s\n", line);
    cJSON_free(line);
}

static void runner_print_answer(const struct runner *runner, const struct answer *answer, bool plain_text)
{
    struct byte_buffer text = {0};
    bool error = answer->type == ANSWER_ERROR;
    if (runner->form == OUTPUT_HUMAN || error) {
        answer_print_human(&text, answer, plain_text);
    } else {
        answer_print_raw(&text, answer);
    }
    text_write(&text, error && !runner->interactive ? runner->error : runner->out);
    byte_buffer_deinit(&text);
}

static const char *runner_login_hint(const struct runner *runner, const struct answer *answer)
{
    if (!server_error_begins(answer, "NOAUTH ")) {
        return "";
    }
    return runner->interactive ? " Type AUTH [USER] PASSWORD."
                               : " Log in with --askpass, --passfile or KVCLI_AUTH.";
}

int runner_print(const struct runner *runner, const struct cluster_result *result, bool plain_text)
{
    int exit_code = runner_exit_code(result);
    assert(runner->form != OUTPUT_AUTOMATIC);
    if (runner->form == OUTPUT_JSON) {
        runner_print_json(runner, result, exit_code);
    }
    switch (result->outcome) {
    case CLUSTER_OUTCOME_ANSWERED:
        if (runner->form != OUTPUT_JSON) {
            runner_print_answer(runner, &result->answer, plain_text);
        }
        break;
    case CLUSTER_OUTCOME_NOT_EXECUTED:
        fprintf(runner->error, "kvcli: not executed, %s\n", result->error);
        break;
    case CLUSTER_OUTCOME_DENIED:
        fprintf(runner->error, "kvcli: not let in, %s%s\n", result->error,
                runner_login_hint(runner, &result->answer));
        break;
    case CLUSTER_OUTCOME_UNKNOWN:
        fprintf(runner->error, "kvcli: OUTCOME UNKNOWN, %s\n", result->error);
        break;
    case CLUSTER_OUTCOME_CANCELLED:
        fprintf(runner->error, "kvcli: interrupted\n");
        break;
    }
    fflush(runner->out);
    return exit_code;
}

/* For a person who mistyped a command, or its subcommand. */
static void runner_suggest(const struct runner *runner, const struct answer *answer,
                           const struct command_argument *arguments, size_t count)
{
    const struct command_argument *name = &arguments[0];
    bool has_wrong_subcommand = count > 1 && server_error_begins(answer, "ERR unknown subcommand");
    if (!has_wrong_subcommand && !server_error_begins(answer, "ERR unknown command")) {
        return;
    }
    if (runner->client->commands.count <= 1) { /* only this one was asked for */
        (void)cluster_client_learn_commands(runner->client, runner->client->options.timeout_ms);
    }
    FILE *to = runner->interactive ? runner->out : runner->error;
    const struct command_list *list = &runner->client->commands;
    const struct command_entry *entry = command_list_find(list, name->bytes, name->size);
    const char *meant = !has_wrong_subcommand ? suggestion_find(list, name->bytes, name->size)
                        : entry == NULL
                            ? NULL
                            : suggestion_find_subcommand(entry, arguments[1].bytes, arguments[1].size);
    if (meant != NULL) {
        fprintf(to, "Did you mean: %s%s%s\n", has_wrong_subcommand ? entry->name : "",
                has_wrong_subcommand ? " " : "", meant);
    }
}

/* After MONITOR and SUBSCRIBE: prints what comes, until it was so many replies or somebody interrupts. */
static int runner_follow(const struct runner *runner, uint64_t replies)
{
    struct node_connection *connection = &runner->client->connection;
    const struct deadline never = {.at_ms = UINT64_MAX, .cancel_fd = runner->client->options.cancel_fd};
    struct cluster_result line = {.outcome = CLUSTER_OUTCOME_ANSWERED, .node = connection->peer};
    enum node_connection_result did;
    while ((did = node_connection_receive(connection, &line.answer, &never)) == NODE_CONNECTION_OK) {
        (void)runner_print(runner, &line, true);
        cluster_result_deinit(&line);
        if (ferror(runner->out)) {
            return EXIT_CODE_USAGE;
        }
        if (--replies == 0) {
            return EXIT_CODE_OK;
        }
    }
    if (did == NODE_CONNECTION_CANCELLED) {
        return EXIT_CODE_INTERRUPTED;
    }
    fprintf(runner->error, "kvcli: %s\n", connection->error);
    return EXIT_CODE_SERVER_ERROR;
}

/* `word`: "subscribe" or "unsubscribe", also with the P of patterns or the S of shard channels. */
static bool is_kind_of(const char *name, const char *word)
{
    return strcasecmp(name, word) == 0 ||
           (name[0] != '\0' && strchr("pPsS", name[0]) != NULL && strcasecmp(name + 1, word) == 0);
}

/* Streams and JSON documents have forms of their own for people. */
static bool maybe_print_special(const struct runner *runner, const struct answer *answer,
                                const struct command_argument *arguments, size_t count)
{
    struct byte_buffer text = {0};
    const bool is_special =
        runner->form == OUTPUT_HUMAN && (stream_print_reply(&text, answer, arguments, count) ||
                                         document_print_reply(&text, answer, arguments, count));
    if (is_special) {
        text_write(&text, runner->out);
        fflush(runner->out);
    }
    byte_buffer_deinit(&text);
    return is_special;
}

static int runner_execute_one(const struct runner *runner, const struct command_argument *arguments,
                              size_t count)
{
    struct cluster_result result;
    uint64_t start_ms = deadline_clock_ms();
    cluster_client_execute(runner->client, arguments, count, &result);
    uint64_t took_ms = deadline_clock_ms() - start_ms;
    answer_shape(&result.answer, arguments, count);
    bool talks = runner->interactive && runner->form == OUTPUT_HUMAN;
    if (talks && result.redirects > 0 && result.outcome == CLUSTER_OUTCOME_ANSWERED) {
        char name[ENDPOINT_TEXT_BYTES_MAX];
        fprintf(runner->out, "-> redirected to %s\n", endpoint_format(&result.node, name));
    }
    int exit_code = maybe_print_special(runner, &result.answer, arguments, count)
                        ? EXIT_CODE_OK
                        : runner_print(runner, &result, reply_is_plain_text(arguments, count));
    if (runner->form != OUTPUT_JSON) {
        runner_suggest(runner, &result.answer, arguments, count);
    }
    if (talks && took_ms >= RUNNER_SLOW_MS) {
        fprintf(runner->out, "(%.2fs)\n", (double)took_ms / 1000);
    }
    cluster_result_deinit(&result);
    return exit_code;
}

int runner_execute(const struct runner *runner, const struct command_argument *arguments, size_t count)
{
    const char *name = arguments[0].bytes;
    struct node_connection *connection = &runner->client->connection;
    const bool subscribes = is_kind_of(name, "subscribe"), unsubscribes = is_kind_of(name, "unsubscribe");
    if (subscribes && count > 1 && runner->form == OUTPUT_HUMAN) {
        fprintf(runner->out, "Reading messages... (press Ctrl-C to quit)\n");
    }
    connection->keeps_pushes = subscribes || unsubscribes;
    int exit_code = runner_execute_one(runner, arguments, count);
    if (exit_code == EXIT_CODE_OK && (subscribes || strcasecmp(name, "monitor") == 0)) {
        exit_code = runner_follow(runner, UINT64_MAX);
    } else if (exit_code == EXIT_CODE_OK && unsubscribes && count > 2) { /* a reply for each channel */
        exit_code = runner_follow(runner, count - 2);
    }
    connection->keeps_pushes = false;
    return exit_code;
}

/* Returns the exit code for one line; a line without words is EXIT_CODE_OK. Any line may begin with
 * byte-order marks, since files get joined, also empty ones. */
static int runner_execute_line(const struct runner *runner, const char *text, size_t size, uint64_t number)
{
    struct command_line line;
    int exit_code = EXIT_CODE_OK;
    for (size_t mark_size; (mark_size = typed_text_mark_size((const uint8_t *)text, size)) > 0;) {
        text += mark_size;
        size -= mark_size;
    }
    if (!command_line_parse(&line, text, size)) {
        fprintf(runner->error, "kvcli: line %llu: unbalanced quotes\n", (unsigned long long)number);
        exit_code = EXIT_CODE_USAGE;
    } else if (line.count > 0) {
        exit_code = runner_execute(runner, line.arguments, line.count);
        if (exit_code >= EXIT_CODE_NOT_EXECUTED) {
            fprintf(runner->error, "kvcli: stopped at line %llu\n", (unsigned long long)number);
        }
    }
    command_line_deinit(&line);
    return exit_code;
}

int runner_execute_lines(const struct runner *runner, FILE *lines)
{
    char *text = NULL;
    size_t capacity = 0;
    uint64_t number = 0;
    int highest = EXIT_CODE_OK;
    ssize_t size;
    while (highest < EXIT_CODE_NOT_EXECUTED && (size = getline(&text, &capacity, lines)) >= 0) {
        number++;
        if (typed_text_is_utf16((const uint8_t *)text, (size_t)size)) {
            fprintf(runner->error, "kvcli: line %llu: " RUNNER_ERROR_UTF16 "\n", (unsigned long long)number);
            highest = EXIT_CODE_USAGE;
            break;
        }
        int exit_code = runner_execute_line(runner, text, (size_t)size, number);
        highest = exit_code > highest ? exit_code : highest;
    }
    free(text);
    return highest;
}
