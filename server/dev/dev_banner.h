/* dev_banner.h: what `kvd dev` prints first: where to connect, and what to try. */
#ifndef DEV_BANNER_H
#define DEV_BANNER_H

#include "dev_launch.h"

void dev_banner_print(const struct dev_launch *launch, bool has_terminal, FILE *to);

#endif
