/* options.h: kvcli's command line and environment. Pure: nothing is printed or opened here. */
#ifndef OPTIONS_H
#define OPTIONS_H

#include "byte_buffer.h"
#include "option_values.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What a script can rely on; documented in usage.c. */
enum exit_code {
    EXIT_CODE_OK = 0,
    EXIT_CODE_SERVER_ERROR = 1, /* status: the cluster is degraded; else: refused, or failed */
    EXIT_CODE_USAGE = 2,
    EXIT_CODE_NOT_EXECUTED = 3, /* status: there is no leader, or nobody can be reached */
    EXIT_CODE_UNKNOWN = 4,
    EXIT_CODE_DENIED = 5,  /* a password or a certificate is missing, or wrong; not executed */
    EXIT_CODE_TRIMMED = 6, /* follow: a feed has dropped entries that were not read */
    EXIT_CODE_INTERRUPTED = 130,
};

/* `environment_nodes`: KVCLI_CLUSTER or NULL. False: wrong use, explained in `error`. */
bool options_parse(struct options *options, int argc, char *const *argv, const char *environment_nodes,
                   char *error, size_t error_bytes) __attribute__((warn_unused_result));
/* KVCLI_CACERT or NULL: TLS, and whom to believe unless an option says it. Returns a usage error, or NULL. */
const char *options_take_authority(struct options *options, const char *environment_file);
/* Cuts a carriage return off the end of each KVCLI_ variable. A shell leaves one there when it reads a file
 * with Windows line ends. */
void options_trim_environment(char *const *variables);
/* No node is asked. */
bool options_only_print(const struct options *options);
/* "5s", "500ms", "2m", "1.5" (seconds): more than nothing, at most a day. */
bool options_parse_duration(const char *text, uint64_t *milliseconds);

#endif
