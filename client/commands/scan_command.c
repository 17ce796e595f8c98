/* scan_command.c: see scan_command.h. */
#include "scan_command.h"

#include "answer_print.h"
#include "json.h"
#include "key_scan.h"
#include "text.h"

#include <unistd.h>

static void scan_print_key(const struct answer *key, enum output_form form, FILE *out)
{
    if (form == OUTPUT_JSON) {
        char *line = json_take_line(answer_print_json(key));
        fprintf(out, "%s\n", line);
        cJSON_free(line);
        return;
    }
    struct byte_buffer text = {0};
    if (form == OUTPUT_HUMAN) {
        answer_print_human(&text, key, false);
    } else {
        answer_print_raw(&text, key);
    }
    text_write(&text, out);
    byte_buffer_deinit(&text);
}

int scan_command_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors)
{
    enum output_form form = options->output != OUTPUT_AUTOMATIC ? options->output
                            : isatty(fileno(out)) == 1          ? OUTPUT_HUMAN
                                                                : OUTPUT_RAW;
    struct key_scan scan;
    int exit_code = EXIT_CODE_OK;
    key_scan_init(&scan, options, cancel_fd);
    while (exit_code == EXIT_CODE_OK && !scan.is_done && !ferror(out)) {
        struct answer keys;
        struct cluster_result failure;
        if (!key_scan_next(&scan, &keys, &failure)) {
            exit_code = key_scan_report(&scan, &failure, errors);
        }
        for (size_t i = 0; i < keys.count; i++) {
            scan_print_key(&keys.elements[i], form, out);
        }
        answer_deinit(&keys);
        cluster_result_deinit(&failure);
    }
    key_scan_deinit(&scan);
    return exit_code;
}
