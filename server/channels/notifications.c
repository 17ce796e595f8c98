/* notifications.c: see notifications.h. */
#include "notifications.h"

#include "channels.h"
#include "cluster_settings.h"
#include "number_parse.h"

#include <string.h>

enum { MESSAGE_WORK = 128 }; /* in map_work_bytes(), beside its bytes */

void notifications_start(struct replica *replica, struct raft_entry_id last)
{
    replica->notifications->last_at_start = last;
}

void notifications_deinit(struct notifications *notifications)
{
    byte_buffer_deinit(&notifications->channel);
}

/* An entry of a later term has taken the place of one that was in the log at the start. */
void notifications_begin_entry(struct replica *replica, struct raft_entry_id id, struct key_events *events)
{
    const struct raft_entry_id old = replica->notifications->last_at_start;
    events->classes = 0;
    if (channels_have_subscribers_here(replica) && (id.index > old.index || id.term > old.term)) {
        key_events_follow(events, replica->map);
    }
}

/* On the channel PREFIX DATABASE __: END. */
static void tell(struct replica *replica, const char *prefix, uint8_t database, struct argument end,
                 struct argument message)
{
    struct byte_buffer *channel = &replica->notifications->channel;
    char number[NUMBER_TEXT_BYTES_MAX];
    byte_buffer_append(channel, prefix, strlen(prefix));
    byte_buffer_append(channel, number, number_write_uint64(number, database));
    byte_buffer_append(channel, "__:", 3);
    byte_buffer_append(channel, end.bytes, end.size);
    const struct argument name = {byte_buffer_front(channel), byte_buffer_size(channel)};
    channels_tell_here(replica, name, message);
    map_add_work(replica->map, MESSAGE_WORK + name.size + message.size);
    byte_buffer_consume(channel, name.size);
}

/* With more, handing out would go beyond its time in a turn (channels_next_handout()). */
static bool has_room(const struct replica *replica)
{
    return byte_buffer_size(&replica->channels->delivery.queue) <= replica->options.pending_bytes_max / 2;
}

bool notifications_send(struct replica *replica, const struct key_event *event)
{
    if (!has_room(replica)) {
        return false;
    }
    if (event->is_by_key) {
        tell(replica, "__keyspace@", event->database, event->key, argument_of_text(event->name));
    }
    if (event->is_by_name) {
        tell(replica, "__keyevent@", event->database, argument_of_text(event->name), event->key);
    }
    return true;
}

void notifications_note_snapshot(struct replica *replica, const struct map *new_map)
{
    struct relay *relay = &replica->channels->relay;
    if (cluster_setting(replica->map, CLUSTER_SETTING_KEY_EVENTS) != 0 ||
        cluster_setting(new_map, CLUSTER_SETTING_KEY_EVENTS) != 0) {
        relay->missed_upto = relay->changes;
        relay->missed_of = replica->last_leader_known;
    }
}
