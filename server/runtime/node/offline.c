/* offline.c: see offline.h. */
#include "offline.h"

#include "config.h"
#include "replica.h"

#include <stdio.h>

bool offline_read_settings(struct config *config, int arguments_count, char **arguments,
                           char *const *environment, const char *help, int *code)
{
    struct config_errors errors;
    enum config_request request;
    bool fine = config_read(config, arguments_count, arguments, environment, &request, &errors);
    if (!fine) {
        config_print_errors(&errors, stderr);
        *code = REPLICA_EXIT_USAGE;
    } else if (request != CONFIG_RUN) {
        *code = fputs(help, stdout) >= 0 && fflush(stdout) == 0 ? REPLICA_EXIT_OK : REPLICA_EXIT_START;
        fine = false;
    }
    config_errors_deinit(&errors);
    if (!fine) {
        config_deinit(config);
    }
    return fine;
}
