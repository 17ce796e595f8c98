/* config_errors.c: collects what is wrong with the settings. */
#include "allocate.h"
#include "config_internal.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

void config_error_add(struct config_errors *errors, const char *format, ...)
{
    char line[CONFIG_TEXT_BYTES_MAX];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);

    size_t before = errors->text == NULL ? 0 : strlen(errors->text) + 1;
    char *text = allocate_resized(errors->text, before + strlen(line) + 1, 1);

    if (before > 0) {
        text[before - 1] = '\n';
    }
    memcpy(text + before, line, strlen(line) + 1);
    errors->text = text;
    errors->count++;
}

void config_errors_deinit(struct config_errors *errors)
{
    free(errors->text);
    *errors = (struct config_errors){0};
}

void config_complain(const struct config *config, struct config_errors *errors, const char *name,
                     const char *format, ...)
{
    char problem[CONFIG_TEXT_BYTES_MAX];
    const struct setting_table *table = config_table_of(config);
    const char *origin = config->origins[config_find_in(table, name) - table->rows];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(problem, sizeof problem, format, arguments);
    va_end(arguments);
    config_error_add(errors, "%s%s%s: %s", origin == NULL ? "" : origin, origin == NULL ? "" : ": ", name,
                     problem);
}
