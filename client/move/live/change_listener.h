/* change_listener.h: learns which keys of a server change, by CLIENT TRACKING or keyspace notifications. It
 * does not know their databases. */
#ifndef CHANGE_LISTENER_H
#define CHANGE_LISTENER_H

#include "name_set.h"
#include "wire.h"

enum listening {
    LISTENS_BY_TRACKING,
    LISTENS_BY_NOTIFICATIONS,
    LISTENS_IN_DOUBT, /* notifications may be off: the setting cannot be read, and none has come */
    LISTENS_WITHOUT_SETTING,
    LISTENS_IN_VAIN,
};

struct change_listener {
    struct wire wire;
    struct name_set changed; /* all in database 0 */
    bool has_gap;            /* any key may have changed. The owner resets it */
    enum listening way;
    bool misses_filters; /* the server has Bloom filters, which send no notifications */
};

/* The caller has opened the wire. */
void change_listener_begin(struct change_listener *listener);
static inline bool change_listener_hears_all(const struct change_listener *listener)
{
    return listener->way <= LISTENS_BY_NOTIFICATIONS;
}
/* For a server of which it does not hear all: what is missing there, and what to do. */
const char *change_listener_advice(const struct change_listener *listener);
/* Afterwards it knows of every write that was acknowledged before, or the wire is broken. */
void change_listener_catch_up(struct change_listener *listener);

#endif
