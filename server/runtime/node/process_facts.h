/* process_facts.h: what INFO tells of this process that never changes. */
#ifndef PROCESS_FACTS_H
#define PROCESS_FACTS_H

#include "node_view.h"

/* Once, when the node has started. */
void process_facts_fill(struct node_view_process *facts);

#endif
