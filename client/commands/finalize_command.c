/* finalize_command.c: see finalize_command.h. */
#include "finalize_command.h"

#include "allocate.h"
#include "cluster_client.h"
#include "command_line.h"
#include "node_status.h"
#include "progress.h"
#include "runner.h"
#include "text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct finalize_run {
    struct cluster_client client;
    struct node_status status;
    struct byte_buffer message;
    FILE *errors;
};

/* Returns an exit code; if that is not 0, the message says why. The caller deinits the result. */
static int execute(struct finalize_run *run, const char *command, struct cluster_result *result)
{
    struct command_line line = {0};
    const bool is_parsed = command_line_parse(&line, command, strlen(command));
    assert(is_parsed);
    cluster_client_execute(&run->client, line.arguments, line.count, result);
    command_line_deinit(&line);
    const int exit_code = runner_exit_code(result);
    if (exit_code == EXIT_CODE_SERVER_ERROR) {
        text_append_escaped(&run->message, result->answer.text, result->answer.size, false);
    } else if (exit_code != EXIT_CODE_OK) {
        text_append(&run->message, exit_code == EXIT_CODE_INTERRUPTED ? "interrupted" : result->error);
    }
    return exit_code;
}

static int send_command(struct finalize_run *run, const char *command)
{
    struct cluster_result result;
    const int exit_code = execute(run, command, &result);
    cluster_result_deinit(&result);
    return exit_code;
}

static int read_status(struct finalize_run *run)
{
    struct cluster_result result;
    int exit_code = execute(run, "RAFT STATUS", &result);
    if (exit_code == EXIT_CODE_OK &&
        !(answer_has_text(&result.answer) &&
          node_status_parse(&run->status, result.answer.text, result.answer.size))) {
        text_append(&run->message, "the reply to RAFT STATUS is not that of a kvd");
        exit_code = EXIT_CODE_SERVER_ERROR;
    }
    cluster_result_deinit(&result);
    return exit_code;
}

static uint64_t highest_version(const struct node_status *status)
{
    uint64_t highest = status->rules_version;
    for (size_t i = 0; i < status->members_count; i++) {
        highest = status->members[i].rules > highest ? status->members[i].rules : highest;
    }
    return highest;
}

/* True: a member keeps the cluster from this version, and the message names it. */
static bool find_obstacle(struct finalize_run *run, uint64_t version)
{
    for (size_t i = 0; i < run->status.members_count; i++) {
        const struct node_status_member *member = &run->status.members[i];
        if (!member->connected && member->id != run->status.node_id) {
            text_append_format(&run->message, "member %" PRIu64 " is not connected to node %" PRIu64,
                               member->id, run->status.node_id);
            return true;
        }
        if (member->rules < version) {
            text_append_format(&run->message,
                               "member %" PRIu64 " does not support cluster version %" PRIu64 ": upgrade it",
                               member->id, version);
            return true;
        }
    }
    return false;
}

static int finalize(struct finalize_run *run)
{
    int exit_code = read_status(run);
    if (exit_code == EXIT_CODE_UNKNOWN) { /* it only reads */
        byte_buffer_consume(&run->message, byte_buffer_size(&run->message));
        text_append(&run->message, "no reply to RAFT STATUS: nothing has changed");
        return EXIT_CODE_NOT_EXECUTED;
    }
    if (exit_code != EXIT_CODE_OK) {
        return exit_code;
    }
    if (run->status.leader_id == 0) {
        text_append_format(&run->message, "node %" PRIu64 " knows no leader", run->status.node_id);
        return EXIT_CODE_NOT_EXECUTED;
    }
    const uint64_t before = run->status.rules_version, wanted = highest_version(&run->status);
    if (before == wanted) {
        text_append_format(&run->message, "the cluster version is already %" PRIu64, before);
        return EXIT_CODE_OK;
    }
    if (find_obstacle(run, wanted)) {
        return EXIT_CODE_SERVER_ERROR;
    }
    (void)fputs("Upgrade kvcli on every machine that makes backups. kvcli backup, archive and verify of an "
                "earlier release fail as soon as the data uses a new feature.\n",
                run->errors);
    exit_code = send_command(run, "SWAPDB 0 0");
    /* With a feed it gets an error, and has raised the version all the same. */
    if (exit_code != EXIT_CODE_OK &&
        (exit_code != EXIT_CODE_SERVER_ERROR || read_status(run) != EXIT_CODE_OK ||
         run->status.rules_version < wanted)) {
        return exit_code;
    }
    byte_buffer_consume(&run->message, byte_buffer_size(&run->message));
    if (read_status(run) != EXIT_CODE_OK) {
        text_append(&run->message, ". The version may have risen: run finalize again");
        return EXIT_CODE_UNKNOWN;
    }
    if (run->status.rules_version < wanted) {
        if (!find_obstacle(run, wanted)) {
            text_append(&run->message,
                        "the cluster version has not risen: try again when the members are stable");
        }
        return EXIT_CODE_SERVER_ERROR;
    }
    text_append_format(&run->message, "the cluster version is %" PRIu64 " now; it was %" PRIu64,
                       run->status.rules_version, before);
    return EXIT_CODE_OK;
}

/* As for changes of the members. */
static const char *phase_of(int exit_code)
{
    return exit_code == EXIT_CODE_OK             ? "done"
           : exit_code == EXIT_CODE_SERVER_ERROR ? "refused"
           : exit_code == EXIT_CODE_INTERRUPTED  ? "interrupted"
                                                 : runner_outcome_name(exit_code);
}

int finalize_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors)
{
    const struct cluster_client_options client_options = {
        .timeout_ms = options->timeout_ms, .protocol = 2, .cancel_fd = cancel_fd, .access = options->access};
    struct finalize_run *run = allocate_zeroed(1, sizeof *run);
    run->errors = errors;
    cluster_client_init(&run->client, &options->nodes, &client_options);
    const int exit_code = finalize(run);
    if (exit_code == EXIT_CODE_OK || options->output == OUTPUT_JSON) {
        struct progress progress;
        progress_begin(&progress, out, options->output == OUTPUT_JSON);
        progress_say(&progress, phase_of(exit_code), "%s", text_c_string(&run->message));
        progress_end(&progress);
    } else {
        (void)fprintf(errors, "kvcli: finalize: %s\n", text_c_string(&run->message));
    }
    cluster_client_deinit(&run->client);
    byte_buffer_deinit(&run->message);
    free(run);
    return exit_code;
}
