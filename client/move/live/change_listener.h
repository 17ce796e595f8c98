/* change_listener.h: learns which keys of a server change, by CLIENT TRACKING or keyspace notifications. It
 * does not know their databases. */
#ifndef CHANGE_LISTENER_H
#define CHANGE_LISTENER_H

#include "name_set.h"
#include "wire.h"

struct change_listener {
    struct wire wire;
    struct name_set changed; /* all in database 0 */
    bool has_gap;            /* any key may have changed. The owner resets it */
    bool is_tracking;
};

/* The caller has opened the wire. */
void change_listener_begin(struct change_listener *listener);
/* Afterwards it knows of every write that was acknowledged before, or the wire is broken. */
void change_listener_catch_up(struct change_listener *listener);

#endif
