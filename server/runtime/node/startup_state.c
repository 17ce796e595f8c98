/* startup_state.c: see startup_state.h. */
#include "startup_state.h"

#include "suspicion.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

bool startup_fail(struct startup_problem *problem, enum replica_exit code, const char *format, ...)
{
    va_list arguments;

    problem->code = code;
    va_start(arguments, format);
    (void)vsnprintf(problem->text, sizeof problem->text, format, arguments);
    va_end(arguments);
    return false;
}

bool startup_fail_for(struct startup_problem *problem, enum storage_part part, enum storage_status status,
                      const struct storage_error *error)
{
    problem->suspected_part = suspicion_is_raised_by(status) ? part : STORAGE_PART_NONE;
    problem->status = status;
    return startup_fail(problem, replica_exit_at_start(status), "%s", error->text);
}

void startup_random(void *bytes, size_t size)
{
    if (getrandom(bytes, size, 0) != (ssize_t)size) {
        abort(); /* cannot happen for so few bytes */
    }
}
