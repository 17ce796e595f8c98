/* protected_mode.h: the setting protected-mode: who is served while nobody needs a password. */
#ifndef PROTECTED_MODE_H
#define PROTECTED_MODE_H

#include "config.h"

/* The error that is all the client gets; NULL: it is served. `file`: its socket, which was accepted by that
 * listener. */
const char *protected_mode_denies(const struct config *config, uint32_t listener, int file);

/* The same for HTTP, as one line. */
const char *protected_mode_denies_http(const struct config *config, int file);

#endif
