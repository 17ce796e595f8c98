/* process_usage.h: what the system says that this process has used, for INFO. */
#ifndef PROCESS_USAGE_H
#define PROCESS_USAGE_H

#include "node_view.h"

/* Of the calling thread, too. */
void process_usage_fill(struct node_view_usage *usage);

#endif
