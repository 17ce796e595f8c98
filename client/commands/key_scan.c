/* key_scan.c: see key_scan.h. */
#include "key_scan.h"

#include "runner.h"

#include <string.h>

void key_scan_init(struct key_scan *scan, const struct options *options, int cancel_fd)
{
    *scan = (struct key_scan){.options = options, .cursor = "0"};
    runner_init_client(&scan->client, options, cancel_fd);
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
    runner_ask(&scan->client, words, options->pattern == NULL ? 4 : 6, result);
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
