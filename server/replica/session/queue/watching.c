/* watching.c: keys that were absent when WATCH came, for as long as their connections watch them.
 *
 * The map knows for a while which keys were put (map_was_put_since()). Before it forgets, the connections of
 * this node look. While nobody watches anything, the map tells nobody.
 */
#include "watching.h"

#include "client.h"
#include "replica_state.h"
#include "transaction_walk.h"

static void look(void *context, uint64_t moment)
{
    const struct replica *replica = context;
    bool does_anybody_watch = false;
    FOR_EACH_CLIENT (client, replica) {
        struct byte_buffer *watched = &client->transaction.watched;
        if (client->kind == CLIENT_REMOTE) {
            continue; /* its own node looks */
        }
        does_anybody_watch = does_anybody_watch || byte_buffer_size(watched) > 0;
        transaction_note_puts(replica->map, watched, moment);
    }
    if (!does_anybody_watch) {
        map_tell_before_forgetting(replica->map, NULL, NULL);
    }
}

/* After a snapshot the map is a new one. What was absent before counts as changed. */
void watching_maybe_begin(struct replica *replica, const struct replica_client *client)
{
    if (byte_buffer_size(&client->transaction.watched) > 0) {
        map_tell_before_forgetting(replica->map, look, replica);
    }
}
