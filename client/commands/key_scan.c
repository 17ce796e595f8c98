/* key_scan.c: see key_scan.h. */
#include "key_scan.h"

#include "command_line.h"
#include "runner.h"

#include <string.h>

void key_scan_init(struct key_scan *scan, const struct options *options, int cancel_fd)
{
    const struct cluster_client_options client_options = {.timeout_ms = options->timeout_ms,
                                                          .protocol = 2,
                                                          .database = options->database,
                                                          .cancel_fd = cancel_fd,
                                                          .access = options->access};
    *scan = (struct key_scan){.options = options, .cursor = "0"};
    cluster_client_init(&scan->client, &options->nodes, &client_options);
}

void key_scan_deinit(struct key_scan *scan)
{
    cluster_client_deinit(&scan->client);
}

static void ask(struct key_scan *scan, struct cluster_result *result)
{
    const struct options *options = scan->options;
    const char *steps = options->scan_count == NULL ? "1000" : options->scan_count;
    const char *words[] = {"SCAN", scan->cursor, "COUNT", steps, "MATCH", options->pattern};
    const size_t count = options->pattern == NULL ? 4 : 6;
    struct command_line line = {0};
    for (size_t i = 0; i < count; i++) {
        command_line_add(&line, words[i], strlen(words[i]));
    }
    cluster_client_execute(&scan->client, line.arguments, line.count, result);
    command_line_deinit(&line);
}

bool key_scan_next(struct key_scan *scan, struct answer *keys, struct cluster_result *failure)
{
    *keys = (struct answer){0};
    ask(scan, failure);
    struct answer *parts = failure->answer.elements;
    if (runner_exit_code(failure) != EXIT_CODE_OK || failure->answer.count != 2 ||
        !answer_has_text(&parts[0]) || parts[0].size >= sizeof scan->cursor) {
        return false;
    }
    memcpy(scan->cursor, parts[0].text, parts[0].size + 1);
    scan->is_done = strcmp(scan->cursor, "0") == 0;
    *keys = parts[1];
    parts[1] = (struct answer){0};
    answer_deinit(&failure->answer);
    return true;
}

int key_scan_report(struct key_scan *scan, const struct cluster_result *failure, FILE *errors)
{
    const struct runner runner = {
        .client = &scan->client, .form = OUTPUT_RAW, .out = errors, .error = errors};
    const int exit_code = runner_print(&runner, failure, false);
    return exit_code == EXIT_CODE_OK ? EXIT_CODE_SERVER_ERROR : exit_code;
}
