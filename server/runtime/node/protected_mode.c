/* protected_mode.c: see protected_mode.h. */
#include "protected_mode.h"

#include "replica.h"
#include "socket.h"

#include <string.h>

const char *protected_mode_denies(const struct config *config, uint32_t listener, int file)
{
    const bool is_open = config->replica.protected_mode == 0 || config_needs_certificate(config, listener);
    return is_open || socket_is_from_here(file) ? NULL : REPLICA_DENIED_ERROR;
}

const char *protected_mode_denies_http(const struct config *config, int file)
{
    return config->replica.protected_mode == 0 || socket_is_from_here(file)
               ? NULL
               : &REPLICA_DENIED_ERROR[strlen("DENIED ")];
}
