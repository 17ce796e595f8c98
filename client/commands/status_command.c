/* status_command.c: `kvcli status`. */
#include "status_command.h"

#include "allocate.h"
#include "cluster_status.h"
#include "screen.h"
#include "status_print.h"
#include "text.h"

#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

int status_command_exit_code(const struct cluster_status *status)
{
    if (cluster_status_is_denied(status)) {
        return EXIT_CODE_DENIED;
    }
    switch (status->health) {
    case CLUSTER_HEALTHY:
        return EXIT_CODE_OK;
    case CLUSTER_DEGRADED:
        return EXIT_CODE_SERVER_ERROR;
    case CLUSTER_NO_LEADER:
    case CLUSTER_UNREACHABLE:
        break;
    }
    return EXIT_CODE_NOT_EXECUTED;
}

static bool wants_colours(FILE *out)
{
    const char *no_color = getenv("NO_COLOR");
    return isatty(fileno(out)) && (no_color == NULL || no_color[0] == '\0');
}

static int status_look(struct byte_buffer *text, struct endpoint_list *nodes,
                       const struct node_access *access, uint64_t timeout_ms, enum output_form form,
                       bool colours, size_t columns)
{
    struct cluster_status *status = allocate_zeroed(1, sizeof *status);
    cluster_status_collect(status, nodes, access, timeout_ms);
    cluster_status_try_read(status, access);
    if (form == OUTPUT_JSON) {
        status_print_json(text, status);
    } else {
        status_print_table(text, status, colours, columns);
    }
    int exit_code = status_command_exit_code(status);
    free(status);
    return exit_code;
}

int status_command_once(struct endpoint_list *nodes, const struct node_access *access, uint64_t timeout_ms,
                        enum output_form form, FILE *out)
{
    struct byte_buffer text = {0};
    int exit_code = status_look(&text, nodes, access, timeout_ms, form, wants_colours(out), 0);
    text_write(&text, out);
    fflush(out);
    byte_buffer_deinit(&text);
    return exit_code;
}

static void frame_append_title(struct byte_buffer *text, uint64_t interval_ms)
{
    char clock[32];
    time_t now = time(NULL);
    struct tm broken_down;
    localtime_r(&now, &broken_down);
    strftime(clock, sizeof clock, "%H:%M:%S", &broken_down);
    text_append_format(text, "kvcli status at %s, every %.1fs; q ends\n\n", clock,
                       (double)interval_ms / 1000);
}

int status_command_watch(struct endpoint_list *nodes, const struct node_access *access,
                         const struct options *options, FILE *out)
{
    struct screen screen = {0};
    struct byte_buffer text = {0};
    uint64_t timeout_ms = options->timeout_given ? options->timeout_ms : STATUS_NODE_TIMEOUT_MS;
    int exit_code;
    screen_begin(&screen, out, options->output);
    do {
        struct winsize size = {0};
        bool known = screen.drawing && ioctl(fileno(out), TIOCGWINSZ, &size) == 0;
        byte_buffer_consume(&text, byte_buffer_size(&text));
        if (screen.drawing) {
            frame_append_title(&text, options->interval_ms);
        }
        exit_code = status_look(&text, nodes, access, timeout_ms, options->output, wants_colours(out),
                                known ? size.ws_col : 0);
        if (screen.drawing) {
            screen_draw(&text, out);
        } else {
            text_write(&text, out);
        }
    } while (fflush(out) == 0 && screen_wait(&screen, options->interval_ms));
    screen_end(&screen, out);
    byte_buffer_deinit(&text);
    return exit_code;
}
