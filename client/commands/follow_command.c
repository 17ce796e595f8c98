/* follow_command.c: see follow_command.h. */
#include "follow_command.h"

#include "allocate.h"
#include "answer_print.h"
#include "json.h"
#include "runner.h"
#include "server_error.h"
#include "stream_print.h"
#include "text.h"

#include <stdlib.h>
#include <string.h>

enum { ID_BYTES_MAX = 48, PAUSE_MS = 200 };
static const char BLOCK_MS[] = "1000"; /* short, so that a frozen node is noticed */

struct follower {
    const struct options *options;
    struct runner runner;
    char id[ID_BYTES_MAX]; /* entries after it are wanted; "": the stream's last id, when it is known */
    bool was_answered;
    bool is_cut_off;
};

static bool try_set_id(struct follower *follower, const char *id)
{
    if (id == NULL || id[0] < '0' || id[strspn(id, "0123456789-")] != '\0' || strlen(id) >= ID_BYTES_MAX) {
        return false;
    }
    memcpy(follower->id, id, strlen(id) + 1);
    return true;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool has_field_twice(const struct answer *fields)
{
    const size_t count = fields->count / 2;
    const char **names = allocate_zeroed(count + 1, sizeof *names);
    for (size_t i = 0; i < count; i++) {
        names[i] = fields->elements[2 * i].text;
    }
    qsort(names, count, sizeof *names, compare_names);
    bool is_twice = false;
    for (size_t i = 1; i < count && !is_twice; i++) {
        is_twice = strcmp(names[i - 1], names[i]) == 0;
    }
    free(names);
    return is_twice;
}

static void append_json(struct byte_buffer *text, const struct answer *entry)
{
    struct answer fields = entry->elements[1];
    fields.type = has_field_twice(&fields) ? ANSWER_PAIRS : ANSWER_MAP;
    cJSON *object = cJSON_CreateObject();
    json_add(object, "id", answer_print_json(&entry->elements[0]));
    json_add(object, "fields", answer_print_json(&fields));
    char *line = json_take_line(object);
    text_append(text, line);
    text_append(text, "\n");
    cJSON_free(line);
}

/* False: it is no reply to our XREAD. */
static bool try_print_entries(struct follower *follower, const struct answer *reply)
{
    if (reply->count != 1 || reply->elements[0].count != 2) {
        return reply->type == ANSWER_NIL;
    }
    const struct answer *entries = &reply->elements[0].elements[1];
    for (size_t i = 0; i < entries->count; i++) {
        const struct answer *entry = &entries->elements[i];
        if (!stream_print_is_entry(entry) || !try_set_id(follower, entry->elements[0].text)) {
            return false;
        }
        struct byte_buffer text = {0};
        if (follower->runner.form == OUTPUT_JSON) {
            append_json(&text, entry);
        } else if (follower->runner.form == OUTPUT_RAW) {
            answer_print_raw(&text, entry);
        } else {
            stream_print_entry(&text, entry);
        }
        text_write(&text, follower->runner.out);
        byte_buffer_deinit(&text);
    }
    return true;
}

static bool try_read(struct follower *follower, struct cluster_result *result)
{
    const char *const words[] = {
        "XREAD",     "COUNT", "1000", "BLOCK", BLOCK_MS, "STREAMS", follower->options->arguments[0],
        follower->id};
    runner_ask(follower->runner.client, words, sizeof words / sizeof words[0], result);
    return result->outcome == CLUSTER_OUTCOME_ANSWERED && try_print_entries(follower, &result->answer);
}

static bool try_find_end(struct follower *follower, struct cluster_result *result)
{
    const char *const words[] = {"XINFO", "STREAM", follower->options->arguments[0]};
    runner_ask(follower->runner.client, words, sizeof words / sizeof words[0], result);
    if (server_error_begins(&result->answer, "ERR no such key")) {
        return try_set_id(follower, "0");
    }
    const struct answer *last = answer_map_find(&result->answer, "last-generated-id");
    return last != NULL && try_set_id(follower, last->text);
}

/* EXIT_CODE_OK: it is worth another try. */
static int on_failure(struct follower *follower, const struct cluster_result *result)
{
    const struct runner *runner = &follower->runner;
    const int exit_code = runner_exit_code(result);
    /* The outcome is unknown for a user who may not ask whether XREAD only reads. */
    const bool is_outage = exit_code == EXIT_CODE_NOT_EXECUTED || exit_code == EXIT_CODE_UNKNOWN;
    const bool gives_up = exit_code == EXIT_CODE_NOT_EXECUTED && follower->options->timeout_given;
    const struct deadline never = {.at_ms = UINT64_MAX, .cancel_fd = runner->client->options.cancel_fd};
    if (exit_code == EXIT_CODE_INTERRUPTED ||
        (is_outage && deadline_sleep(&never, PAUSE_MS) == DEADLINE_CANCELLED)) {
        return EXIT_CODE_INTERRUPTED;
    }
    if (is_outage && follower->was_answered && !gives_up) {
        if (!follower->is_cut_off && exit_code == EXIT_CODE_NOT_EXECUTED) {
            fprintf(runner->error, "kvcli: still trying, %s\n", result->error);
            follower->is_cut_off = true;
        }
        return EXIT_CODE_OK;
    }
    if (exit_code == EXIT_CODE_OK) {
        fputs("kvcli: the reply is not that of a stream\n", runner->error);
        return EXIT_CODE_SERVER_ERROR;
    }
    (void)runner_print(runner, result, false);
    if (!server_error_begins(&result->answer, "TRIMMED ")) {
        return exit_code;
    }
    fprintf(runner->error,
            "kvcli: the feed does not have all changes after %s. Follow it from now, and then read its keys "
            "again.\n",
            follower->id);
    return EXIT_CODE_TRIMMED;
}

static int step(struct follower *follower)
{
    struct cluster_result result;
    int exit_code = EXIT_CODE_OK;
    if (follower->id[0] == '\0' ? try_find_end(follower, &result) : try_read(follower, &result)) {
        if (follower->is_cut_off) {
            fputs("kvcli: following again\n", follower->runner.error);
        }
        follower->was_answered = true;
        follower->is_cut_off = false;
    } else {
        exit_code = on_failure(follower, &result);
    }
    cluster_result_deinit(&result);
    return fflush(follower->runner.out) != 0 || ferror(follower->runner.out) ? EXIT_CODE_USAGE : exit_code;
}

int follow_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors)
{
    struct cluster_client client;
    const enum output_form form = options->output == OUTPUT_AUTOMATIC ? OUTPUT_HUMAN : options->output;
    struct follower follower = {options,
                                .runner = {.client = &client, .form = form, .out = out, .error = errors}};
    const char *id = options->arguments_count > 1 ? options->arguments[1] : "$";
    if (strcmp(id, "$") != 0 && !try_set_id(&follower, id)) {
        fprintf(errors,
                "kvcli: follow: '%.80s' is not an id such as 1795654357000-0, or 0 for the beginning\n", id);
        return EXIT_CODE_USAGE;
    }
    runner_init_client(&client, options, cancel_fd);
    int exit_code = EXIT_CODE_OK;
    while (exit_code == EXIT_CODE_OK) {
        exit_code = step(&follower);
    }
    cluster_client_deinit(&client);
    return exit_code;
}
