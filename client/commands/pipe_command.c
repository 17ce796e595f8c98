/* pipe_command.c: `kvcli --pipe`.
 *
 * The first request goes through cluster_client_execute(), which finds the leader. Those behind it are
 * streamed on the connection that this leaves. When the node refuses one (it does not lead any more), all
 * replies that are under way are awaited, and the first refused request is again the one that finds the
 * leader.
 *
 * A request stays in `requests` until it is answered, so that it can be sent again when it was refused.
 */
#include "pipe_command.h"

#include "cluster_client.h"
#include "command_line.h"
#include "json.h"
#include "progress.h"
#include "request.h"
#include "resp_parser.h"
#include "runner.h"
#include "server_error.h"
#include "text.h"
#include "typed_text.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    PIPE_READ_BYTES = 64 * 1024,
    PIPE_AHEAD_BYTES = 1024 * 1024, /* requests that are read before they are answered, one larger included */
    PIPE_ERRORS_SHOWN_MAX = 100,
};

static const struct resp_limits PIPE_LIMITS = {
    .inline_bytes_max = 64 * 1024 * 1024,
    .arguments_max = 1024 * 1024,
    .bulk_bytes_max = 512 * 1024 * 1024,
    .request_bytes_max = 1024 * 1024 * 1024,
};

struct pipe_run {
    struct cluster_client client;
    int input, cancel_fd;
    FILE *errors;
    struct progress progress;
    struct resp_parser parser;
    struct byte_buffer arrived;  /* of the input, not parsed yet */
    struct byte_buffer requests; /* in RESP, without those that were answered */
    struct byte_buffer sizes;    /* of each of them, a size_t */
    size_t sent;                 /* bytes of `requests` */
    bool input_ended;
    bool input_failed; /* it could not be read, or not be understood, behind the requests that are here */
    bool refused;      /* since the connection was made; none is sent on it any more */
    struct byte_buffer refused_requests, refused_sizes; /* to be sent again, in their order */
    bool learnt;                                        /* which commands only read */
    uint64_t replies, errors_count;
};

/* ---- input ----------------------------------------------------------------------------------- */

static void pipe_add_request(struct pipe_run *run)
{
    size_t before = byte_buffer_size(&run->requests);
    text_append_format(&run->requests, "*%u\r\n", run->parser.arguments_count);
    for (uint32_t i = 0; i < run->parser.arguments_count; i++) {
        const struct argument *argument = &run->parser.arguments[i];
        text_append_format(&run->requests, "$%zu\r\n", argument->size);
        byte_buffer_append(&run->requests, argument->bytes, argument->size);
        text_append(&run->requests, "\r\n");
    }
    size_t size = byte_buffer_size(&run->requests) - before;
    byte_buffer_append(&run->sizes, &size, sizeof size);
}

static bool pipe_has_room(const struct pipe_run *run)
{
    return !run->input_ended && !run->refused && byte_buffer_size(&run->requests) < PIPE_AHEAD_BYTES;
}

static uint64_t pipe_read_count(const struct pipe_run *run)
{
    return run->replies +
           (byte_buffer_size(&run->sizes) + byte_buffer_size(&run->refused_sizes)) / sizeof(size_t);
}

/* Drops byte-order marks before the next request. False: nothing has arrived, or only a part of a mark. */
static bool pipe_skip_mark(struct byte_buffer *arrived)
{
    size_t size;
    while ((size = typed_text_mark_size(byte_buffer_front(arrived), byte_buffer_size(arrived))) > 0) {
        byte_buffer_consume(arrived, size);
    }
    size = byte_buffer_size(arrived);
    return size >= strlen(TYPED_TEXT_MARK) ||
           (size > 0 && memcmp(byte_buffer_front(arrived), TYPED_TEXT_MARK, size) != 0);
}

static bool pipe_refuse_input(const struct pipe_run *run, const char *why)
{
    fprintf(run->errors, "kvcli: the input is not understood after command %llu: %s\n",
            (unsigned long long)pipe_read_count(run), why);
    return false;
}

/* Takes the requests that have arrived whole. False: the input is not understood. */
static bool pipe_parse(struct pipe_run *run)
{
    size_t consumed = 0;
    while (pipe_skip_mark(&run->arrived)) {
        if (typed_text_is_utf16(byte_buffer_front(&run->arrived), byte_buffer_size(&run->arrived))) {
            return pipe_refuse_input(run, RUNNER_ERROR_UTF16);
        }
        switch (resp_parser_feed(&run->parser, byte_buffer_front(&run->arrived),
                                 byte_buffer_size(&run->arrived), &consumed)) {
        case RESP_PARSER_NEED_MORE:
            return true;
        case RESP_PARSER_REQUEST:
            if (run->parser.arguments_count > 0) {
                pipe_add_request(run);
            }
            byte_buffer_consume(&run->arrived, consumed);
            break;
        case RESP_PARSER_ERROR:
        case RESP_PARSER_FORBIDDEN:
            return pipe_refuse_input(run, run->parser.error[0] != '\0' ? run->parser.error : "this is HTTP");
        }
    }
    return true;
}

/* False: it cannot be read, or is not understood. */
static bool pipe_try_read_input(struct pipe_run *run)
{
    ssize_t got = read(run->input, byte_buffer_reserve(&run->arrived, PIPE_READ_BYTES), PIPE_READ_BYTES);
    if (got < 0 && errno != EINTR && errno != EAGAIN) {
        fprintf(run->errors, "kvcli: standard input: %s\n", strerror(errno));
        return false;
    }
    byte_buffer_commit(&run->arrived, got > 0 ? (size_t)got : 0);
    if (got == 0) {
        run->input_ended = true;
        if (byte_buffer_size(&run->arrived) > 0) {
            byte_buffer_append(&run->arrived, "\n", 1); /* the last line may lack its end */
        }
    }
    if (!pipe_parse(run)) {
        return false;
    }
    if (run->input_ended && byte_buffer_size(&run->arrived) > 0) {
        fprintf(run->errors, "kvcli: the input ends in the middle of command %llu\n",
                (unsigned long long)pipe_read_count(run) + 1);
        return false;
    }
    return true;
}

/* What came before a fault is executed: the message says that the fault is behind it. */
static void pipe_read_input(struct pipe_run *run)
{
    if (!pipe_try_read_input(run)) {
        run->input_ended = run->input_failed = true;
    }
}

/* ---- replies --------------------------------------------------------------------------------- */

static void pipe_note_answer(struct pipe_run *run, const struct answer *answer)
{
    run->replies++;
    if (answer->type != ANSWER_ERROR) {
        return;
    }
    run->errors_count++;
    if (run->errors_count <= PIPE_ERRORS_SHOWN_MAX) {
        struct byte_buffer text = {0};
        text_append_escaped(&text, answer->text, answer->size, false);
        progress_end(&run->progress);
        fprintf(run->errors, "command %llu: %s\n", (unsigned long long)run->replies, text_c_string(&text));
        byte_buffer_deinit(&text);
    } else if (run->errors_count == PIPE_ERRORS_SHOWN_MAX + 1) {
        fputs("further errors are only counted\n", run->errors);
    }
}

static size_t pipe_first_size(const struct pipe_run *run)
{
    size_t size;
    assert(byte_buffer_size(&run->sizes) >= sizeof size);
    memcpy(&size, byte_buffer_front(&run->sizes), sizeof size);
    return size;
}

static void pipe_drop_first(struct pipe_run *run)
{
    size_t size = pipe_first_size(run);
    byte_buffer_consume(&run->requests, size);
    byte_buffer_consume(&run->sizes, sizeof size);
    run->sent = run->sent > size ? run->sent - size : 0;
}

static void pipe_keep_first_for_later(struct pipe_run *run)
{
    size_t size = pipe_first_size(run);
    byte_buffer_append(&run->refused_requests, byte_buffer_front(&run->requests), size);
    byte_buffer_append(&run->refused_sizes, &size, sizeof size);
    run->refused = true;
}

/* The arguments of the first request; the caller deinits the line. */
static void pipe_first_arguments(const struct pipe_run *run, struct command_line *line)
{
    struct resp_parser parser;
    size_t consumed = 0;
    *line = (struct command_line){0};
    resp_parser_init(&parser, &PIPE_LIMITS);
    enum resp_parser_result parsed = resp_parser_feed(&parser, byte_buffer_front(&run->requests),
                                                      byte_buffer_size(&run->requests), &consumed);
    assert(parsed == RESP_PARSER_REQUEST && consumed == pipe_first_size(run));
    (void)parsed;
    for (uint32_t i = 0; i < parser.arguments_count; i++) {
        command_line_add(line, parser.arguments[i].bytes, parser.arguments[i].size);
    }
    resp_parser_deinit(&parser);
}

static bool pipe_first_writes(const struct pipe_run *run)
{
    struct command_line line;
    pipe_first_arguments(run, &line);
    bool writes =
        command_list_effect(&run->client.commands, line.arguments, line.count) == COMMAND_EFFECT_WRITES;
    command_line_deinit(&line);
    return writes;
}

/* SELECT and its like count for the requests behind them. False: such a one was answered before a refused
 * request that is in front of it. It has to come again, in its turn. */
static bool pipe_note_choice(struct pipe_run *run, const struct answer *answer)
{
    const char *size = strchr((const char *)byte_buffer_front(&run->requests), '$') + 1;
    const char *name = strchr(size, '\n') + 1;
    struct command_line line;
    if (!database_choice_depends_on(name, strtoul(size, NULL, 10))) {
        return true;
    }
    pipe_first_arguments(run, &line);
    const bool comes_again = run->refused && database_choice_is_made_by(&line.arguments[0]);
    if (!comes_again) {
        database_choice_note_answer(&run->client.choice, line.arguments, line.count, answer);
    }
    command_line_deinit(&line);
    return !comes_again;
}

/* The answer to the first request of the stream. A write behind a refused one must not have been executed:
 * the order would be lost. One that got an error was not, and may get another answer in its turn. */
static int pipe_judge(struct pipe_run *run, const struct answer *answer)
{
    struct server_redirect redirect;
    switch (server_error_classify(answer, &redirect)) {
    case SERVER_ERROR_MOVED:
    case SERVER_ERROR_NOT_NOW:
    case SERVER_ERROR_TRY_AGAIN:
        pipe_keep_first_for_later(run);
        break;
    case SERVER_ERROR_UNKNOWN:
        fprintf(run->errors, "kvcli: OUTCOME UNKNOWN of command %llu: %s\n",
                (unsigned long long)run->replies + 1, answer->text);
        return EXIT_CODE_UNKNOWN;
    case SERVER_ERROR_NONE:
    case SERVER_ERROR_FINAL:
        if (run->refused && pipe_first_writes(run)) {
            if (answer->type == ANSWER_ERROR) {
                pipe_keep_first_for_later(run);
                break;
            }
            fprintf(run->errors,
                    "kvcli: command %llu was not executed, for the leader changed, but a later one was\n",
                    (unsigned long long)run->replies + 1);
            return EXIT_CODE_NOT_EXECUTED;
        }
        if (pipe_note_choice(run, answer)) {
            pipe_note_answer(run, answer);
        } else {
            pipe_keep_first_for_later(run);
        }
        break;
    }
    run->refused = run->refused || run->sent < pipe_first_size(run); /* half a request is in the connection */
    pipe_drop_first(run);
    return EXIT_CODE_OK;
}

static int pipe_take_answers(struct pipe_run *run)
{
    struct node_connection *connection = &run->client.connection;
    struct answer answer;
    int exit_code = EXIT_CODE_OK;
    while (exit_code == EXIT_CODE_OK && run->sent > 0) {
        switch (answer_reader_next(&connection->reader, &answer)) {
        case ANSWER_READER_NEED_MORE:
            return EXIT_CODE_OK;
        case ANSWER_READER_MALFORMED:
            fprintf(run->errors, "kvcli: OUTCOME UNKNOWN from command %llu on: %s\n",
                    (unsigned long long)run->replies + 1, connection->reader.error);
            return EXIT_CODE_UNKNOWN;
        case ANSWER_READER_ANSWER:
            exit_code = answer.type == ANSWER_PUSH ? EXIT_CODE_OK : pipe_judge(run, &answer);
            answer_deinit(&answer);
            break;
        }
    }
    return exit_code;
}

/* ---- streaming ------------------------------------------------------------------------------- */

static int pipe_lose_connection(struct pipe_run *run, const char *why)
{
    if (run->sent == 0) {
        node_connection_close(&run->client.connection); /* nothing is under way: go on elsewhere */
        run->refused = true;
        return EXIT_CODE_OK;
    }
    fprintf(run->errors,
            "kvcli: OUTCOME UNKNOWN from command %llu on: %s; up to %llu commands may or may not have been "
            "executed\n",
            (unsigned long long)run->replies + 1, why,
            (unsigned long long)(byte_buffer_size(&run->sizes) / sizeof(size_t)));
    return EXIT_CODE_UNKNOWN;
}

static int pipe_exchange(struct pipe_run *run, bool readable, bool writable)
{
    struct node_connection *connection = &run->client.connection;
    size_t size = 0;
    if (readable && node_connection_read(connection, &size) != NODE_CONNECTION_OK) {
        return pipe_lose_connection(run, connection->error);
    }
    int exit_code = pipe_take_answers(run);
    if (exit_code == EXIT_CODE_OK && writable && !run->refused) {
        const uint8_t *from = byte_buffer_front(&run->requests) + run->sent;
        if (node_connection_write(connection, from, byte_buffer_size(&run->requests) - run->sent, &size) !=
            NODE_CONNECTION_OK) {
            return pipe_lose_connection(run, connection->error);
        }
        run->sent += size;
    }
    return exit_code;
}

/* What was refused comes first again. */
static void pipe_put_back(struct pipe_run *run)
{
    byte_buffer_append(&run->refused_requests, byte_buffer_front(&run->requests),
                       byte_buffer_size(&run->requests));
    byte_buffer_append(&run->refused_sizes, byte_buffer_front(&run->sizes), byte_buffer_size(&run->sizes));
    byte_buffer_deinit(&run->requests);
    byte_buffer_deinit(&run->sizes);
    run->requests = run->refused_requests;
    run->sizes = run->refused_sizes;
    run->refused_requests = run->refused_sizes = (struct byte_buffer){0};
    run->sent = 0;
    run->refused = false;
}

/* The connection takes no request half: what was sent of it does not count. */
static bool pipe_is_drained(const struct pipe_run *run)
{
    return run->refused && (run->sent == 0 || run->sent < pipe_first_size(run));
}

static void pipe_show(struct pipe_run *run)
{
    if (run->progress.draws) {
        progress_show(&run->progress, deadline_clock_ms(), "sending", "%llu commands",
                      (unsigned long long)run->replies);
    }
}

/* Sends and receives until the input is done, or the node refuses. */
static int pipe_stream(struct pipe_run *run)
{
    int exit_code = EXIT_CODE_OK;
    uint64_t timeout_ms = run->client.options.timeout_ms;
    while (exit_code == EXIT_CODE_OK && !pipe_is_drained(run) &&
           (!run->input_ended || byte_buffer_size(&run->requests) > 0)) {
        bool has_more = byte_buffer_size(&run->requests) > run->sent && !run->refused;
        struct pollfd files[] = {
            {.fd = run->client.connection.fd, .events = (short)(POLLIN | (has_more ? POLLOUT : 0))},
            {.fd = run->cancel_fd, .events = POLLIN},
            {.fd = pipe_has_room(run) ? run->input : -1, .events = POLLIN},
        };
        int ready = poll(files, 3, run->sent > 0 ? (int)timeout_ms : -1);
        if (ready < 0 && errno == EINTR) {
            continue;
        }
        if (ready == 0) {
            return pipe_lose_connection(run, "no answer in time");
        }
        if (files[1].revents != 0) {
            (void)pipe_lose_connection(run, "interrupted");
            return EXIT_CODE_INTERRUPTED;
        }
        if (files[2].revents != 0) {
            pipe_read_input(run);
        }
        exit_code = pipe_exchange(run, (files[0].revents & ~POLLOUT) != 0, (files[0].revents & POLLOUT) != 0);
        pipe_show(run);
    }
    return exit_code;
}

/* ---- the first request ----------------------------------------------------------------------- */

static int pipe_execute_first(struct pipe_run *run)
{
    struct command_line line;
    struct cluster_result result;
    pipe_first_arguments(run, &line);
    cluster_client_execute(&run->client, line.arguments, line.count, &result);
    int exit_code = runner_exit_code(&result);
    const char *what = exit_code == EXIT_CODE_UNKNOWN  ? "OUTCOME UNKNOWN"
                       : exit_code == EXIT_CODE_DENIED ? "not let in"
                                                       : "not executed";
    if (exit_code <= EXIT_CODE_SERVER_ERROR) {
        pipe_note_answer(run, &result.answer);
        pipe_drop_first(run);
        exit_code = EXIT_CODE_OK;
    } else {
        fprintf(run->errors, "kvcli: command %llu: %s, %s\n", (unsigned long long)run->replies + 1, what,
                result.error);
    }
    cluster_result_deinit(&result);
    command_line_deinit(&line);
    return exit_code;
}

static int pipe_run(struct pipe_run *run)
{
    int exit_code = EXIT_CODE_OK;
    while (exit_code == EXIT_CODE_OK) {
        while (byte_buffer_size(&run->sizes) == 0 && !run->input_ended) {
            pipe_read_input(run);
        }
        if (byte_buffer_size(&run->sizes) == 0) {
            break;
        }
        exit_code = pipe_execute_first(run);
        if (exit_code == EXIT_CODE_OK && !run->learnt) { /* not sooner: the first may be a login */
            run->learnt = cluster_client_learn_commands(&run->client, run->client.options.timeout_ms);
        }
        const struct database_choice *choice = &run->client.choice;
        if (exit_code == EXIT_CODE_OK && run->client.ready && !run->client.may_be_replica &&
            choice->selected == choice->wanted) {
            exit_code = pipe_stream(run);
        }
        if (run->refused) {
            run->client.ready = false; /* a half sent request may be in the connection */
            pipe_put_back(run);
        }
    }
    return exit_code;
}

static void pipe_print_summary(const struct pipe_run *run, int exit_code, bool json, FILE *out)
{
    if (!json) {
        fprintf(out, "errors: %llu, replies: %llu\n", (unsigned long long)run->errors_count,
                (unsigned long long)run->replies);
        return;
    }
    cJSON *object = cJSON_CreateObject();
    json_add(object, "outcome", cJSON_CreateString(runner_outcome_name(exit_code)));
    json_add_number(object, "replies", run->replies, true);
    json_add_number(object, "errors", run->errors_count, true);
    char *line = json_take_line(object);
    fprintf(out, "%s\n", line);
    cJSON_free(line);
}

int pipe_command_run(const struct options *options, int input, int cancel_fd, FILE *out, FILE *errors)
{
    const struct cluster_client_options client_options = {.timeout_ms = options->timeout_ms,
                                                          .protocol = options->protocol,
                                                          .database = options->database,
                                                          .cancel_fd = cancel_fd,
                                                          .access = options->access,
                                                          .wants_master = true};
    struct pipe_run run = {.input = input, .cancel_fd = cancel_fd, .errors = errors};
    cluster_client_init(&run.client, &options->nodes, &client_options);
    resp_parser_init(&run.parser, &PIPE_LIMITS);
    progress_begin(&run.progress, errors, false);
    int exit_code = pipe_run(&run);
    progress_end(&run.progress);
    if (exit_code == EXIT_CODE_OK) {
        exit_code = run.input_failed       ? EXIT_CODE_USAGE
                    : run.errors_count > 0 ? EXIT_CODE_SERVER_ERROR
                                           : EXIT_CODE_OK;
    }
    pipe_print_summary(&run, exit_code, options->output == OUTPUT_JSON, out);
    byte_buffer_deinit(&run.arrived);
    byte_buffer_deinit(&run.requests);
    byte_buffer_deinit(&run.sizes);
    byte_buffer_deinit(&run.refused_requests);
    byte_buffer_deinit(&run.refused_sizes);
    resp_parser_deinit(&run.parser);
    cluster_client_deinit(&run.client);
    return exit_code;
}
