/* offline.h: what kvd can do instead of serving: `kvd NAME ...`, on a data directory that no kvd uses.
 *
 * One row of the table in subcommands.c for each. A command reads its own arguments (settings among them as
 * the server does: config_read()), prints for people on standard output, and returns the process' exit code.
 */
#ifndef OFFLINE_H
#define OFFLINE_H

#include <stdbool.h>
#include <stdint.h>

struct config;

/* For the commands. Reads the settings behind arguments[0] as the server does; the caller ends `config` with
 * config_deinit(). False: there is nothing more to do than to return *code, for the settings are bad, which
 * has been said, or --help was asked for, and `help` has been printed; `config` is ended then. */
bool offline_read_settings(struct config *config, int arguments_count, char **arguments,
                           char *const *environment, const char *help, int *code);

/* Takes `name` and its value out of the arguments. NULL: it is not among them. */
const char *offline_take_option(const char *name, int *arguments_count, char **arguments);
/* The same for a file, which comes before the settings or after them. */
const char *offline_take_file(int *arguments_count, char **arguments);

struct offline_progress {
    uint64_t shown_ms; /* 0 at first */
};

/* A line on standard error every five seconds. `total` is 0 if it is not known. */
void offline_show_progress(struct offline_progress *progress, const char *doing, uint64_t done,
                           uint64_t total);

int offline_check(int arguments_count, char **arguments, char *const *environment);
int offline_new_authority(int arguments_count, char **arguments, char *const *environment);
int offline_restore(int arguments_count, char **arguments, char *const *environment);
int offline_force_new_cluster(int arguments_count, char **arguments, char *const *environment);

#endif
