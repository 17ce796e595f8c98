/* redis_settings.h: checks the settings of Redis, from CONFIG GET or from a file. */
#ifndef REDIS_SETTINGS_H
#define REDIS_SETTINGS_H

#include "findings.h"
#include "wire.h"

/* `pairs`: the reply to CONFIG GET *. */
void redis_settings_check(struct findings *findings, struct wire *kvd, const struct answer *pairs);
void redis_settings_check_file(struct findings *findings, struct wire *kvd, const char *path);

#endif
