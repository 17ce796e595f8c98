/* compact_command.c: see compact_command.h. */
#include "compact_command.h"

#include "allocate.h"
#include "cluster_status.h"
#include "number_parse.h"
#include "progress.h"
#include "request.h"
#include "text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { LOOK_MS = 100, CANCEL_MS = 1000 };

struct compact_run {
    const struct options *options;
    int cancel_fd;
    FILE *errors;
    struct progress progress;
    struct cluster_status cluster;
    /* Of the node whose turn it is. */
    const struct cluster_status_node *node;
    struct node_connection connection;
    struct node_status status;
    struct byte_buffer problem;
};

/* Sends RAFT with these words; `last` may be NULL. Returns an exit code; if that is not 0, run->problem says
 * why. The caller deinits the answer. */
static int ask(struct compact_run *run, const char *subcommand, const char *last,
               const struct deadline *deadline, struct answer *answer)
{
    const char *const words[] = {"RAFT", subcommand, last};
    enum node_connection_result result = NODE_CONNECTION_OK;
    if (run->connection.fd < 0) {
        result =
            node_access_open(run->options->access, &run->connection, &run->node->address, deadline, answer);
    }
    if (result == NODE_CONNECTION_OK) {
        result = request_ask(&run->connection, words, last == NULL ? 2 : 3, answer, deadline);
    }
    if (result == NODE_CONNECTION_CANCELLED) {
        return EXIT_CODE_INTERRUPTED;
    }
    if (result != NODE_CONNECTION_OK) {
        text_append(&run->problem, run->connection.error);
        return result == NODE_CONNECTION_DENIED ? EXIT_CODE_DENIED : EXIT_CODE_UNKNOWN;
    }
    if (answer->type == ANSWER_ERROR) {
        text_append_escaped(&run->problem, answer->text, answer->size, false);
        return EXIT_CODE_SERVER_ERROR;
    }
    return EXIT_CODE_OK;
}

static int send_compact(struct compact_run *run, const char *word, struct deadline deadline)
{
    struct answer answer = {0};
    const int exit_code = ask(run, "COMPACT", word, &deadline, &answer);
    answer_deinit(&answer);
    return exit_code;
}

static int read_status(struct compact_run *run)
{
    const struct deadline deadline = deadline_in(run->options->timeout_ms, run->cancel_fd);
    struct answer answer = {0};
    int exit_code = ask(run, "STATUS", NULL, &deadline, &answer);
    if (exit_code == EXIT_CODE_OK &&
        !(answer_has_text(&answer) && node_status_parse(&run->status, answer.text, answer.size))) {
        text_append(&run->problem, "the reply to RAFT STATUS is not that of a kvd");
        exit_code = EXIT_CODE_SERVER_ERROR;
    }
    answer_deinit(&answer);
    return exit_code;
}

static bool is_in(const struct compact_run *run, const char *state)
{
    return strcmp(run->status.compaction, state) == 0;
}

static void show_progress(struct compact_run *run)
{
    const struct node_status *status = &run->status;
    char copied[PROGRESS_SIZE_BYTES_MAX], total[PROGRESS_SIZE_BYTES_MAX];
    if (is_in(run, "waiting")) {
        progress_show(&run->progress, deadline_clock_ms(), "waiting",
                      "node %" PRIu64 ": waiting for a backup, a snapshot or a long read to end",
                      run->node->id);
    } else {
        progress_show(&run->progress, deadline_clock_ms(), "copying",
                      "node %" PRIu64 ": copied %s of about %s", run->node->id,
                      progress_format_size(status->compaction_bytes, copied),
                      progress_format_size(status->data_bytes, total));
    }
}

static int follow(struct compact_run *run)
{
    for (;;) {
        const int exit_code = read_status(run);
        if (exit_code != EXIT_CODE_OK || is_in(run, "done")) {
            return exit_code;
        }
        if (!is_in(run, "copying") && !is_in(run, "waiting") && !is_in(run, "switching")) {
            text_append(&run->problem,
                        is_in(run, "failed") ? run->status.compaction_error : "it has restarted");
            return EXIT_CODE_SERVER_ERROR;
        }
        show_progress(run);
        const struct deadline pause = deadline_in(LOOK_MS, run->cancel_fd);
        if (deadline_wait(&pause, -1, 0) == DEADLINE_CANCELLED) {
            return EXIT_CODE_INTERRUPTED;
        }
    }
}

static int compact(struct compact_run *run)
{
    const struct cluster_status_node *node = run->node;
    if (!node->reachable) {
        text_append(&run->problem, node->error);
        return node->denied ? EXIT_CODE_DENIED : EXIT_CODE_NOT_EXECUTED;
    }
    if (node->status.compaction[0] == '\0') {
        text_append(&run->problem, "its kvd is too old to compact: upgrade it");
        return EXIT_CODE_SERVER_ERROR;
    }
    int exit_code = read_status(run);
    const uint64_t old_bytes = run->status.data_disk_bytes;
    if (exit_code == EXIT_CODE_OK) {
        exit_code = send_compact(run, NULL, deadline_in(run->options->timeout_ms, run->cancel_fd));
    }
    exit_code = exit_code == EXIT_CODE_OK ? follow(run) : exit_code;
    if (exit_code == EXIT_CODE_OK) {
        char before[PROGRESS_SIZE_BYTES_MAX], after[PROGRESS_SIZE_BYTES_MAX];
        progress_say(&run->progress, "done", "node %" PRIu64 ": the data file went from %s to %s", node->id,
                     progress_format_size(old_bytes, before),
                     progress_format_size(run->status.data_disk_bytes, after));
    } else if (exit_code == EXIT_CODE_INTERRUPTED) {
        text_append(&run->problem, "interrupted; ");
        const bool is_told = send_compact(run, "CANCEL", deadline_in(CANCEL_MS, -1)) == EXIT_CODE_OK;
        text_append(&run->problem, is_told ? "the node was told to cancel" : "; the node may go on");
    }
    return exit_code;
}

static void tell_problem(struct compact_run *run)
{
    if (run->options->output == OUTPUT_JSON) {
        progress_say(&run->progress, "failed", "%s", text_c_string(&run->problem));
    } else {
        progress_end(&run->progress);
        (void)fprintf(run->errors, "kvcli: compact: %s\n", text_c_string(&run->problem));
    }
}

static int take_turn(struct compact_run *run, const struct cluster_status_node *node)
{
    char address[ENDPOINT_TEXT_BYTES_MAX];
    run->node = node;
    byte_buffer_consume(&run->problem, byte_buffer_size(&run->problem));
    if (node->id != 0) {
        text_append_format(&run->problem, "node %" PRIu64 ": ", node->id);
    } else {
        text_append_format(&run->problem, "%s: ", endpoint_format(&node->address, address));
    }
    const int exit_code = compact(run);
    node_connection_close(&run->connection);
    if (exit_code == EXIT_CODE_UNKNOWN) {
        text_append(&run->problem, "; stopping here: see kvcli status");
    }
    if (exit_code != EXIT_CODE_OK) {
        tell_problem(run);
    }
    return exit_code;
}

/* The leader comes last. `id` 0: all nodes. */
static int take_turns(struct compact_run *run, uint64_t id)
{
    int exit_code = EXIT_CODE_OK;
    bool is_found = false, goes_on = true;
    const size_t count = run->cluster.count;
    for (size_t i = 0; i < 2 * count && goes_on; i++) {
        const struct cluster_status_node *node = &run->cluster.nodes[i < count ? i : i - count];
        if (node->is_leader == (i >= count) && (id == 0 || id == node->id || node->id == 0)) {
            const int own_code = take_turn(run, node);
            exit_code = exit_code == EXIT_CODE_OK || own_code == EXIT_CODE_INTERRUPTED ? own_code : exit_code;
            is_found = true;
            goes_on = own_code != EXIT_CODE_INTERRUPTED && own_code != EXIT_CODE_UNKNOWN;
        }
    }
    if (!is_found) {
        text_append_format(&run->problem, "node %" PRIu64 " is no member", id);
        tell_problem(run);
    }
    return is_found ? exit_code : EXIT_CODE_SERVER_ERROR;
}

int compact_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors)
{
    const char *word = options->arguments[0];
    int64_t id = 0;
    if (options->arguments_count > 0 &&
        (!number_parse_int64((const uint8_t *)word, strlen(word), &id) || id < 1)) {
        (void)fprintf(errors, "kvcli: compact: a node's id is a number from 1, not '%.80s'\n", word);
        return EXIT_CODE_USAGE;
    }
    struct compact_run *run = allocate_zeroed(1, sizeof *run);
    struct endpoint_list nodes = options->nodes;
    run->options = options;
    run->cancel_fd = cancel_fd;
    run->errors = errors;
    node_connection_init(&run->connection);
    progress_begin(&run->progress, out, options->output == OUTPUT_JSON);
    cluster_status_collect(&run->cluster, &nodes, options->access, options->timeout_ms);
    const int exit_code = take_turns(run, (uint64_t)id);
    progress_end(&run->progress);
    node_connection_deinit(&run->connection);
    byte_buffer_deinit(&run->problem);
    free(run);
    return exit_code;
}
