/* gateway_settings.h: the settings of `kvd gateway`. They are read as those of a node are. */
#ifndef GATEWAY_SETTINGS_H
#define GATEWAY_SETTINGS_H

#include "config.h"
#include "gateway.h"
#include "tls_context.h"

enum { GATEWAY_PORTS_MAX = 8 };

struct gateway_settings {
    struct config config;                                  /* as they were given */
    struct gateway_options options;                        /* without the secret */
    uint32_t ports_count, plain_ports_count;               /* those without TLS come first */
    struct gateway_address ports[GATEWAY_PORTS_MAX], http; /* port 0: no HTTP */
    mode_t socket_mode;
    char name[GATEWAY_NAME_BYTES_MAX];
    char password[CONFIG_TEXT_BYTES_MAX];
};

/* False: the gateway is not to run. Help or errors were printed, and *code is the exit code.
 * config_deinit() follows either way. */
bool gateway_settings_read(struct gateway_settings *settings, int arguments_count, char *const *arguments,
                           char *const *environment, int *code);
/* These read their files as they are now. False or NULL: `problem` says why not. */
bool gateway_settings_read_password(struct gateway_settings *settings, char problem[TLS_PROBLEM_BYTES_MAX]);
struct tls_context *gateway_settings_make_tls(const struct gateway_settings *settings,
                                              char problem[TLS_PROBLEM_BYTES_MAX]);
bool gateway_settings_use_tls(const struct gateway_settings *settings);

#endif
