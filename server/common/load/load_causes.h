/* load_causes.h: what stands out in the last ten seconds. Each sentence gives what was measured.
 *
 * Causes come before what may only be their effect: a wait for a processor makes everything look slow, large
 * values make syncs long, and a flood may use one key or keep a gateway busy.
 */
#ifndef LOAD_CAUSES_H
#define LOAD_CAUSES_H

#include "node_view.h"

enum { LOAD_CAUSES_MAX = 16 };

struct load_causes {
    uint32_t count; /* 0: the first sentence says that nothing stands out */
    struct load_cause {
        const char *code; /* a word for programs */
        char text[1024];
    } list[LOAD_CAUSES_MAX];
};

void load_causes_find(struct load_causes *causes, const struct node_view *view);

#endif
