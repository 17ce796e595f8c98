/* main.c: kvcli, from its command line to its exit code. */
#include "access_options.h"
#include "archive_command.h"
#include "archive_verify.h"
#include "byte_buffer.h"
#include "cluster_client.h"
#include "command_line.h"
#include "eval_option.h"
#include "fitness_command.h"
#include "help.h"
#include "interactive.h"
#include "interrupt.h"
#include "move_commands.h"
#include "option_table.h"
#include "options.h"
#include "own_commands.h"
#include "runner.h"
#include "secret_words.h"
#include "standard_files.h"
#include "status_command.h"
#include "text.h"
#include "top_command.h"
#include "usage.h"

#include <errno.h>
#include <langinfo.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { STDIN_ARGUMENT_BYTES_MAX = 512 * 1024 * 1024 }; /* the longest string that any server takes */

static bool read_whole_stdin(struct byte_buffer *content)
{
    for (;;) {
        uint8_t *place = byte_buffer_reserve(content, 64 * 1024);
        ssize_t got = read(STDIN_FILENO, place, 64 * 1024);
        if (got == 0) {
            return true;
        }
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0 || byte_buffer_size(content) + (size_t)got > STDIN_ARGUMENT_BYTES_MAX) {
            fprintf(stderr, "kvcli: standard input: %s\n", got < 0 ? strerror(errno) : "over 512 MiB");
            return false;
        }
        byte_buffer_commit(content, (size_t)got);
    }
}

/* echo puts a line end behind a password, which nobody means. */
static size_t size_without_line_end(const struct byte_buffer *content)
{
    const uint8_t *bytes = byte_buffer_front(content);
    size_t size = byte_buffer_size(content);
    while (size > 0 && (bytes[size - 1] == '\n' || bytes[size - 1] == '\r')) {
        size--;
    }
    return size;
}

static int run_help(struct cluster_client *client, const struct command_line *line)
{
    struct byte_buffer text = {0};
    const bool is_told = help_is_own(line->arguments + 1, line->count - 1) ||
                         cluster_client_learn_commands(client, client->options.timeout_ms);
    const bool found = help_print(&text, &client->commands, line->arguments + 1, line->count - 1, 80);
    if (found || is_told) {
        text_write(&text, found ? stdout : stderr);
    }
    byte_buffer_deinit(&text);
    if (!is_told) {
        fputs("kvcli: no node told its commands: none could be reached, or the user may not run COMMAND\n",
              stderr);
        return EXIT_CODE_NOT_EXECUTED;
    }
    return found ? EXIT_CODE_OK : EXIT_CODE_USAGE;
}

static int run_command(struct runner *runner, const struct options *options, int argc, char **argv)
{
    struct command_line line = {0};
    struct byte_buffer content = {0};
    int exit_code = EXIT_CODE_USAGE;
    for (int i = options->first_argument; i < argc && options->script_file == NULL; i++) {
        command_line_add(&line, argv[i], strlen(argv[i]));
    }
    if (options->script_file != NULL &&
        !eval_option_make_command(&line, options->script_file, argv + options->first_argument,
                                  argc - options->first_argument, stderr)) {
        goto out;
    }
    if (options->last_argument_from_stdin) {
        if (!read_whole_stdin(&content)) {
            goto out;
        }
        const size_t size =
            secret_words_are_in(&line) ? size_without_line_end(&content) : byte_buffer_size(&content);
        command_line_add(&line, byte_buffer_front(&content), size);
    }
    exit_code = command_line_is(&line, "help") ? run_help(runner->client, &line)
                                               : runner_execute(runner, line.arguments, line.count);
out:
    byte_buffer_deinit(&content);
    command_line_deinit(&line);
    return exit_code;
}

static int run_client(const struct options *options, int argc, char **argv)
{
    const struct cluster_client_options client_options = {.timeout_ms = options->timeout_ms,
                                                          .protocol = options->protocol,
                                                          .database = options->database,
                                                          .cancel_fd = -1,
                                                          .access = options->access};
    struct cluster_client client;
    bool one_command = options->first_argument < argc || options->script_file != NULL;
    bool terminal = isatty(STDOUT_FILENO) == 1;
    struct runner runner = {.client = &client,
                            .form = options->output != OUTPUT_AUTOMATIC ? options->output
                                    : terminal                          ? OUTPUT_HUMAN
                                                                        : OUTPUT_RAW,
                            .interactive = !one_command && isatty(STDIN_FILENO) == 1,
                            .out = stdout,
                            .error = stderr};
    int exit_code;
    cluster_client_init(&client, &options->nodes, &client_options);
    if (one_command) {
        exit_code = run_command(&runner, options, argc, argv);
    } else if (runner.interactive) {
        exit_code =
            interactive_run(&runner, options->timeout_given ? options->timeout_ms : STATUS_NODE_TIMEOUT_MS);
    } else {
        exit_code = runner_execute_lines(&runner, stdin);
    }
    cluster_client_deinit(&client);
    return exit_code;
}

static int run_status(const struct options *options)
{
    struct endpoint_list nodes = options->nodes;
    if (options->watch) {
        return status_command_watch(&nodes, options->access, options, stdout);
    }
    uint64_t timeout_ms = options->timeout_given ? options->timeout_ms : STATUS_NODE_TIMEOUT_MS;
    return status_command_once(&nodes, options->access, timeout_ms, options->output, stdout);
}

static int run_own(const struct options *options)
{
    struct interrupt interrupt;
    interrupt_begin(&interrupt);
    int exit_code = options->action == OPTIONS_ARCHIVE ? archive_command_run(options, interrupt.fd)
                    : archive_verify_is_meant(options)
                        ? archive_verify_run(options, interrupt.fd)
                        : own_commands_run(options, interrupt.fd, stdout, stderr);
    interrupt_end(&interrupt);
    return exit_code;
}

/* A script must not take an answer that could not be written (a full disk) for an empty one. */
static int check_output(int exit_code)
{
    if (fflush(stdout) == 0 && !ferror(stdout)) {
        return exit_code;
    }
    fputs("kvcli: the output could not be written\n", stderr);
    return exit_code > EXIT_CODE_USAGE ? exit_code : EXIT_CODE_USAGE;
}

static int print_text(void (*append)(struct byte_buffer *text))
{
    struct byte_buffer text = {0};
    append(&text);
    text_write(&text, stdout);
    byte_buffer_deinit(&text);
    return EXIT_CODE_OK;
}

static int print_usage(const struct options *options)
{
    if (options->word == NULL) {
        return print_text(usage_append);
    }
    struct byte_buffer text = {0};
    usage_append_word(&text, own_words_find(options->word));
    text_write(&text, stdout);
    byte_buffer_deinit(&text);
    return EXIT_CODE_OK;
}

static int run_action(const struct options *options, int argc, char **argv)
{
    switch (options->action) {
    case OPTIONS_HELP:
        return print_usage(options);
    case OPTIONS_PRINT_TABLES:
        return print_text(option_table_append_lines);
    case OPTIONS_VERSION:
        puts("kvcli " KVD_VERSION " (" KVD_BUILD ")");
        return EXIT_CODE_OK;
    case OPTIONS_STATUS:
        return run_status(options);
    case OPTIONS_CHECK:
        return fitness_command_run(options, stdout);
    case OPTIONS_TOP:
        return top_command_run(options, stdout, stderr);
    case OPTIONS_MOVE:
        move_commands_run(options);
    case OPTIONS_BACKUP:
    case OPTIONS_VERIFY:
    case OPTIONS_CHANGE:
    case OPTIONS_FINALIZE:
    case OPTIONS_COMPACT:
    case OPTIONS_FOLLOW:
    case OPTIONS_ARCHIVE:
    case OPTIONS_PIPE:
    case OPTIONS_SCAN:
    case OPTIONS_BIG_KEYS:
    case OPTIONS_MEMORY_KEYS:
        return run_own(options);
    case OPTIONS_COMMAND:
        break;
    }
    return run_client(options, argc, argv);
}

int main(int argc, char **argv)
{
    struct node_access access = {0};
    struct options options;
    char error[256];
    standard_files_fill();
    setlocale(LC_CTYPE, "");
    if (strcmp(nl_langinfo(CODESET), "UTF-8") != 0) {
        setlocale(LC_CTYPE, "C.UTF-8");
    }
    options_trim_environment(environ);
    const char *problem = options_parse(&options, argc, argv, getenv("KVCLI_CLUSTER"), error, sizeof error)
                              ? options_take_authority(&options, getenv("KVCLI_CACERT"))
                              : error;
    if (problem != NULL) {
        fprintf(stderr, "kvcli: %s\nTry 'kvcli --help'.\n", problem);
        return EXIT_CODE_USAGE;
    }
    bool connects =
        !options_only_print(&options) && options.action != OPTIONS_VERIFY && !options.archive.finds;
    int exit_code =
        connects ? access_options_open(&options, getenv("KVCLI_AUTH"), &access, stderr) : EXIT_CODE_OK;
    struct known_clusters clusters = {PTHREAD_MUTEX_INITIALIZER,
                                      .asks_by_info = options.action != OPTIONS_ARCHIVE &&
                                                      options.action != OPTIONS_BACKUP};
    if (options.action != OPTIONS_COMMAND || options.first_argument == argc) { /* one command has no past */
        access.clusters = &clusters;
    }
    if (exit_code == EXIT_CODE_OK) {
        exit_code = check_output(run_action(&options, argc, argv));
    }
    node_access_deinit(&access);
    return exit_code;
}
