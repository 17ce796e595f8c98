/* access_options.h: makes of the command line what node_access needs: loads certificates, and reads the
 * password from a file, the terminal or the environment.
 */
#ifndef ACCESS_OPTIONS_H
#define ACCESS_OPTIONS_H

#include "node_access.h"
#include "options.h"

#include <stdio.h>

/* `environment_password`: KVCLI_AUTH or NULL. EXIT_CODE_OK, or why not, which `errors` tells: _USAGE,
 * _INTERRUPTED. The caller deinits `access` in any case. A password in argv is overwritten. */
int access_options_open(struct options *options, const char *environment_password, struct node_access *access,
                        FILE *errors) __attribute__((warn_unused_result));

#endif
