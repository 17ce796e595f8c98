/* main.c: the kvd program: settings, then one node until it stops; or one of the commands of
 * subcommands.h. */
#include "config.h"
#include "config_warnings.h"
#include "fatal_signals.h"
#include "runtime.h"
#include "secret_flags.h"
#include "self_repair.h"
#include "service_manager.h"
#include "standard_files.h"
#include "storage_error.h"
#include "subcommands.h"

#include <event2/event.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static void log_warning(void *context, const char *event, const char *reason)
{
    const struct config *config = context;
    const struct log log = {(enum replica_log_level)config->log_level, (enum log_format)config->log_format,
                            config->id, STDERR_FILENO};
    struct log_fields fields = {0};

    log_fields_add_text(&fields, "reason", reason);
    log_event(&log, REPLICA_LOG_WARNING, event, fields.text);
}

static void print_warning(void *context, const char *event, const char *reason)
{
    (void)context;
    (void)fprintf(stderr, "kvd: warning: %s: %s.\n", event, reason);
}

static void maybe_read_again(const struct startup_problem *problem)
{
    const struct self_repair_failure failure = {.part = problem->suspected_part,
                                                .status = problem->status,
                                                .is_of_start = true,
                                                .what = storage_without_advice(problem->text)};

    if (failure.part != STORAGE_PART_NONE) {
        (void)fprintf(stderr, "kvd: %s. The node reads that again.\n", failure.what.text);
        self_repair_restart(&failure);
    }
}

/* One life of the node. Only one whose id is not fixed has several. */
static enum replica_exit live(struct config *config, bool asks)
{
    struct startup_problem problem;
    struct runtime *runtime = runtime_create(config, asks, &problem);

    if (runtime == NULL) {
        maybe_read_again(&problem);
        (void)fprintf(stderr, "kvd: %s\n", problem.text);
        return problem.code;
    }
    if (self_repair_failure()->is_of_start && self_repair_failure()->cause == RESTART_SUSPECTED) {
        self_repair_forget();
    }
    const struct config_facts facts = runtime_facts(runtime);
    config_find_warnings(config, &facts, log_warning, config);
    service_manager_tell_ready();
    enum replica_exit code = runtime_run(runtime);

    runtime_destroy(runtime);
    return code;
}

static enum replica_exit run(struct config *config)
{
    enum replica_exit code = REPLICA_AGAIN;

    while (replica_lives_again(code)) {
        code = live(config, code == REPLICA_AGAIN_ASKING);
    }
    libevent_global_shutdown();
    return code;
}

static bool check(struct config *config)
{
    char problem[CONFIG_TEXT_BYTES_MAX];

    config_open_to_others(config);
    if (!config_check_bus(config, problem, sizeof problem)) {
        (void)fprintf(stderr, "kvd: %s.\n", problem);
        return false;
    }
    config_print_effective(config, stdout);
    config_find_warnings(config, &(struct config_facts){0}, print_warning, NULL);
    return true;
}

static enum replica_exit answer(enum config_request request, struct config *config)
{
    switch (request) {
    case CONFIG_RUN:
        return run(config);
    case CONFIG_HELP:
        config_print_help(config, subcommands_print_help, stdout);
        break;
    case CONFIG_VERSION:
        (void)printf("kvd %s (%s)\n", KVD_VERSION, KVD_BUILD);
        break;
    case CONFIG_CHECK:
        if (!check(config)) {
            return REPLICA_EXIT_USAGE;
        }
        break;
    case CONFIG_PRINT_TABLE:
        config_print_table(config, stdout);
        break;
    case CONFIG_PRINT_LINES:
        config_print_lines(subcommands_print_lines, stdout);
        break;
    }
    return fflush(stdout) == 0 ? REPLICA_EXIT_OK : REPLICA_EXIT_START;
}

/* Process 1 of a container inherits the orphans there, such as those of a health check. While SIGCHLD is
 * ignored, the kernel collects them. Some may have ended before this program began. */
static void leave_no_zombies(void)
{
    (void)signal(SIGCHLD, SIG_IGN);
    while (waitpid(-1, NULL, WNOHANG) > 0) {
    }
}

static int run_program(int arguments_count, char **arguments)
{
    struct config config;
    struct config_errors errors;
    enum config_request request;
    int code;

    standard_files_fill();
    fatal_signals_explain();
    leave_no_zombies();
    const struct subcommand *subcommand = arguments_count > 1 ? subcommands_find(arguments[1]) : NULL;

    if (subcommand != NULL) {
        return subcommand->run(arguments_count - 1, arguments + 1, environ);
    }
    if (config_read(&config, arguments_count, arguments, environ, &request, &errors)) {
        if (request == CONFIG_RUN) {
            self_repair_start(arguments, environ);
        }
        code = (int)answer(request, &config);
    } else {
        config_print_errors(&errors, stderr);
        code = REPLICA_EXIT_USAGE;
    }
    config_errors_deinit(&errors);
    config_deinit(&config);
    return code;
}

int main(int arguments_count, char **arguments)
{
    char **copy = secret_flags_hide(arguments_count, arguments);
    const int code = run_program(arguments_count, copy);

    free(copy);
    return code;
}
