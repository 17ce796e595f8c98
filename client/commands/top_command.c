/* top_command.c: see top_command.h. */
#include "top_command.h"

#include "allocate.h"
#include "cluster_client.h"
#include "runner.h"
#include "screen.h"
#include "text.h"
#include "top_print.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

static void append_problem(struct byte_buffer *text, const struct cluster_result *result)
{
    text_append(text, "kvcli: top: ");
    if (result->outcome != CLUSTER_OUTCOME_ANSWERED) {
        text_append(text, result->error);
    } else if (result->answer.type == ANSWER_ERROR &&
               strncmp(result->answer.text, "ERR unknown", strlen("ERR unknown")) != 0) {
        text_append_escaped(text, result->answer.text, result->answer.size, false);
    } else {
        text_append(text, "it needs kvd 0.6.0 or later");
    }
    text_append(text, "\n");
}

/* Returns an exit code. If that is not 0, the text says why. */
static int look(struct cluster_client *client, struct byte_buffer *text, bool as_json,
                const struct top_layout *layout)
{
    char name[] = "RAFT", subcommand[] = "TOP";
    const struct command_argument words[] = {{name, strlen(name)}, {subcommand, strlen(subcommand)}};
    struct cluster_result result;

    cluster_client_execute(client, words, 2, &result);
    int exit_code = runner_exit_code(&result);
    cJSON *top =
        exit_code == EXIT_CODE_OK && answer_has_text(&result.answer) ? cJSON_Parse(result.answer.text) : NULL;
    if (top == NULL) {
        append_problem(text, &result);
        exit_code = exit_code == EXIT_CODE_OK        ? EXIT_CODE_SERVER_ERROR
                    : exit_code == EXIT_CODE_UNKNOWN ? EXIT_CODE_NOT_EXECUTED
                                                     : exit_code;
    } else if (as_json) {
        text_append_format(text, "%s\n", result.answer.text);
    } else {
        top_print(text, top, layout);
    }
    cJSON_Delete(top);
    cluster_result_deinit(&result);
    return exit_code;
}

int top_command_run(const struct options *options, FILE *out, FILE *errors)
{
    struct cluster_client *client = allocate_zeroed(1, sizeof *client);
    struct screen screen = {0};
    struct byte_buffer text = {0};
    struct top_layout layout = {.order = "time"};
    int exit_code;

    screen_begin(&screen, out, options->output);
    cluster_client_init(client, &options->nodes,
                        &(struct cluster_client_options){.timeout_ms = options->timeout_ms,
                                                         .protocol = 2,
                                                         .cancel_fd = screen.interrupt.fd,
                                                         .access = options->access});
    do {
        struct winsize size = {0};

        if (screen.drawing && ioctl(fileno(out), TIOCGWINSZ, &size) == 0) {
            layout.lines = size.ws_row;
            layout.columns = size.ws_col;
        }
        layout.order = screen.key == 'c'   ? "calls"
                       : screen.key == 't' ? "time"
                       : screen.key == 'b' ? "bytes"
                                           : layout.order;
        byte_buffer_consume(&text, byte_buffer_size(&text));
        exit_code = look(client, &text, options->output == OUTPUT_JSON, &layout);
        if (screen.drawing) {
            screen_draw(&text, out);
        }
    } while (screen.drawing && (exit_code == EXIT_CODE_OK || exit_code == EXIT_CODE_NOT_EXECUTED) &&
             fflush(out) == 0 && screen_wait(&screen, options->interval_ms));
    screen_end(&screen, out);
    if (!screen.drawing || exit_code != EXIT_CODE_OK) {
        text_write(&text, exit_code == EXIT_CODE_OK ? out : errors);
    }
    byte_buffer_deinit(&text);
    cluster_client_deinit(client);
    free(client);
    return exit_code;
}
