/* big_keys_command.c: see big_keys_command.h. For the keys of each step of SCAN it asks for all types, then
 * for all sizes. */
#include "big_keys_command.h"

#include "allocate.h"
#include "json.h"
#include "key_scan.h"
#include "key_sizes.h"
#include "many_reads.h"
#include "progress.h"
#include "runner.h"
#include "text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct survey {
    struct key_scan scan;
    struct key_sizes sizes;
    struct progress progress;
    struct cluster_result failure;
    uint64_t keys_expected; /* 0: not known */
};

/* A command for each of some keys. */
struct questions {
    struct command_line *lines;
    struct answer *answers;
    size_t count;
};

static struct questions questions_create(size_t capacity)
{
    return (struct questions){.lines = allocate_zeroed(capacity, sizeof(struct command_line)),
                              .answers = allocate_zeroed(capacity, sizeof(struct answer))};
}

static void questions_destroy(struct questions *questions)
{
    for (size_t i = 0; i < questions->count; i++) {
        command_line_deinit(&questions->lines[i]);
        answer_deinit(&questions->answers[i]);
    }
    free(questions->lines);
    free(questions->answers);
}

static void questions_add(struct questions *questions, const char *command, const char *subcommand,
                          const struct answer *key)
{
    struct command_line *line = &questions->lines[questions->count++];
    command_line_add(line, command, strlen(command));
    if (subcommand != NULL) {
        command_line_add(line, subcommand, strlen(subcommand));
    }
    command_line_add(line, key->text, key->size);
}

/* Any error ends the survey, but WRONGTYPE: that key was replaced meanwhile. */
static bool survey_ask(struct survey *survey, struct questions *questions)
{
    if (!many_reads_execute(&survey->scan.client, questions->lines, questions->count, questions->answers,
                            &survey->failure)) {
        return false;
    }
    for (size_t i = 0; i < questions->count; i++) {
        struct answer *answer = &questions->answers[i];
        if (answer->type == ANSWER_ERROR && strncmp(answer->text, "WRONGTYPE", strlen("WRONGTYPE")) != 0) {
            survey->failure.answer = *answer;
            *answer = (struct answer){0};
            return false;
        }
    }
    return true;
}

static bool survey_measure(struct survey *survey, const struct answer *keys, const struct answer *types)
{
    struct questions sizes = questions_create(keys->count);
    for (size_t i = 0; i < keys->count; i++) {
        const enum map_value_type type = key_sizes_find_type(&types[i]);
        if (type != 0 && survey->sizes.is_memory) {
            questions_add(&sizes, "MEMORY", "USAGE", &keys->elements[i]);
        } else if (type != 0) {
            questions_add(&sizes, value_type(type)->length_command, value_type(type)->length_subcommand,
                          &keys->elements[i]);
        }
    }
    const bool answered = survey_ask(survey, &sizes);
    const struct answer *next = sizes.answers;
    for (size_t i = 0; answered && i < keys->count; i++) {
        const enum map_value_type type = key_sizes_find_type(&types[i]);
        const struct answer *size = type != 0 ? next++ : NULL;
        if (size != NULL && size->type == ANSWER_INTEGER && size->integer >= 0) {
            key_sizes_add(&survey->sizes, type, &keys->elements[i], (uint64_t)size->integer);
        }
    }
    questions_destroy(&sizes);
    return answered;
}

static bool survey_step(struct survey *survey)
{
    struct answer keys;
    if (!key_scan_next(&survey->scan, &keys, &survey->failure)) {
        return false;
    }
    struct questions types = questions_create(keys.count);
    for (size_t i = 0; i < keys.count; i++) {
        questions_add(&types, "TYPE", NULL, &keys.elements[i]);
    }
    const bool answered = survey_ask(survey, &types) && survey_measure(survey, &keys, types.answers);
    questions_destroy(&types);
    answer_deinit(&keys);
    return answered;
}

/* For the progress only: a user who may not ask goes without. */
static void survey_count_keys(struct survey *survey)
{
    char name[] = "DBSIZE";
    const struct command_argument command = {name, strlen(name)};
    struct cluster_result result;
    cluster_client_execute(&survey->scan.client, &command, 1, &result);
    if (result.outcome == CLUSTER_OUTCOME_ANSWERED && result.answer.type == ANSWER_INTEGER) {
        survey->keys_expected = (uint64_t)result.answer.integer;
    }
    cluster_result_deinit(&result);
}

static void survey_show_progress(struct survey *survey)
{
    const uint64_t now_ms = deadline_clock_ms(), done = survey->sizes.keys_count;
    if (survey->keys_expected == 0) {
        progress_show(&survey->progress, now_ms, "scanning", "%" PRIu64 " keys", done);
    } else {
        progress_show(&survey->progress, now_ms, "scanning", "%" PRIu64 " of %" PRIu64 " keys, %u %%", done,
                      survey->keys_expected, progress_percent(done, survey->keys_expected));
    }
}

static void print_json(const struct key_sizes *sizes, int exit_code, FILE *out)
{
    cJSON *object = cJSON_CreateObject();
    json_add_word(object, "outcome", runner_outcome_name(exit_code), true);
    key_sizes_add_json(object, sizes);
    char *line = json_take_line(object);
    fprintf(out, "%s\n", line);
    cJSON_free(line);
}

static void print_table(const struct key_sizes *sizes, int exit_code, FILE *out)
{
    if (exit_code != EXIT_CODE_OK && sizes->keys_count == 0) {
        return;
    }
    struct byte_buffer text = {0};
    key_sizes_append_table(&text, sizes);
    text_append(&text, exit_code == EXIT_CODE_OK ? "" : "\nNot all keys were seen.\n");
    text_write(&text, out);
    byte_buffer_deinit(&text);
}

int big_keys_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors)
{
    struct survey survey = {.sizes.is_memory = options->action == OPTIONS_MEMORY_KEYS};
    key_scan_init(&survey.scan, options, cancel_fd);
    progress_begin(&survey.progress, errors, options->output == OUTPUT_JSON);
    bool is_well = survey_step(&survey);
    if (is_well && !survey.scan.is_done && options->pattern == NULL) {
        survey_count_keys(&survey);
    }
    while (is_well && !survey.scan.is_done) {
        survey_show_progress(&survey);
        is_well = survey_step(&survey);
    }
    progress_end(&survey.progress);
    const int exit_code = is_well ? EXIT_CODE_OK : key_scan_report(&survey.scan, &survey.failure, errors);
    if (options->output == OUTPUT_JSON) {
        print_json(&survey.sizes, exit_code, out);
    } else {
        print_table(&survey.sizes, exit_code, out);
    }
    cluster_result_deinit(&survey.failure);
    key_sizes_deinit(&survey.sizes);
    key_scan_deinit(&survey.scan);
    return exit_code;
}
