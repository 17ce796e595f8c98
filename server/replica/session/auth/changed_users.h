/* changed_users.h: when users or `requirepass` change, all clients and their requests are judged again. */
#ifndef CHANGED_USERS_H
#define CHANGED_USERS_H

struct replica;

/* Entries were applied, or a snapshot installed: who may do what is as the map says from now on. */
void changed_users_follow(struct replica *replica);
/* `requirepass` has changed. */
void changed_users_follow_password(struct replica *replica);

#endif
