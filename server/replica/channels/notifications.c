/* notifications.c: see notifications.h. */
#include "notifications.h"

#include "channels.h"
#include "cluster_settings.h"
#include "number_parse.h"
#include "rules.h"

#include <string.h>

enum {
    MESSAGE_WORK = 128,            /* in map_work_bytes(), beside its bytes */
    MATCHES_MAX = 4 * 1000 * 1000, /* of waiting messages with patterns: about 0.15 s */
};

void notifications_start(struct replica *replica, struct raft_entry_id last)
{
    replica->notifications->last_at_start = last;
}

void notifications_deinit(struct replica *replica)
{
    struct notifications *notifications = replica->notifications;
    byte_buffer_deinit(&notifications->channel);
}

static void send(struct replica *replica, const struct published *message, struct flight_id flight,
                 bool is_new)
{
    channels_tell_here(replica, message, flight, is_new);
    map_add_work(replica->map, MESSAGE_WORK + message->channel.size + message->text.size);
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
    send(replica, &(struct published){CHANNEL_PLAIN, name, message}, (struct flight_id){0},
         replica->notifications->is_new);
    byte_buffer_consume(channel, name.size);
}

static void send_event(struct replica *replica, const struct key_event *event)
{
    if (event->is_by_key) {
        tell(replica, "__keyspace@", event->database, event->key, argument_of_text(event->name));
    }
    if (event->is_by_name) {
        tell(replica, "__keyevent@", event->database, argument_of_text(event->name), event->key);
    }
}

/* The order is a rule, because a gateway resumes at another node by place (message_place.h). The message
 * cannot wait for room with the events: one that follows its reply would overtake it. */
static void send_earlier_events(struct replica *replica)
{
    struct key_events *events = replica->notifications->events;
    while (key_events_wait(events) && rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_EVENT_ORDER) {
        const struct key_event event = key_events_first(events);
        send_event(replica, &event);
        key_events_drop_first(events);
    }
}

static void note_message(struct replica *replica, const struct command *command,
                         const struct argument *arguments)
{
    struct relay *relay = &replica->channels->relay;
    const struct lane_mark *mark = replica->notifications->mark;
    send_earlier_events(replica);
    relay->message_index = map_get_meta(replica->map)->applied_index + 1;
    raft_await_commit(replica->raft, relay->message_index); /* followers may hold messages for it */
    const bool was_given_up = relay->message_index <= relay->early.given_up_index;
    relay->has_gap |= was_given_up; /* nobody knows whether it is older than a subscription */
    send(replica, &(struct published){command_channel_kind(command), arguments[1], arguments[2]},
         (struct flight_id){mark->flight, mark->gateway},
         replica->notifications->is_new && relay->message_index > relay->old_index && !was_given_up);
}

/* An entry of a later term has taken the place of one that was in the log at the start. */
void notifications_begin_entry(struct replica *replica, struct raft_entry_id id, struct key_events *events,
                               const struct lane_mark *mark)
{
    struct notifications *notifications = replica->notifications;
    const struct raft_entry_id old = notifications->last_at_start;
    notifications->mark = mark;
    notifications->events = events;
    notifications->is_new = id.index > old.index || id.term > old.term;
    events->note_message =
        rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_LOGGED_MESSAGES ? note_message : NULL;
    events->classes = 0;
    channels_begin_entry(replica, id.index);
    if (replica->channels->keeps || (notifications->is_new && channels_have_subscribers_here(replica))) {
        key_events_follow(events, replica->map);
    }
}

/* With more, handing out would go beyond its time in a turn (channels_next_handout()). */
static bool has_room(const struct replica *replica)
{
    return replica->channels->delivery.logged_bytes <= replica->options.pending_bytes_max / 2;
}

bool notifications_are_far_behind(const struct replica *replica)
{
    const struct channels *channels = replica->channels;
    return channels->delivery.logged_count * channels->table.here_counts[CHANNEL_PATTERN] > MATCHES_MAX ||
           !has_room(replica);
}

bool notifications_send(struct replica *replica, const struct key_event *event)
{
    if (!has_room(replica)) {
        return false;
    }
    send_event(replica, event);
    return true;
}

void notifications_note_snapshot(struct replica *replica, const struct map *new_map)
{
    struct relay *relay = &replica->channels->relay;
    kept_messages_restart(&replica->channels->kept,
                          (struct message_place){map_get_meta(new_map)->applied_index + 1, 0});
    if (map_get_meta(new_map)->rules_version >= COMMAND_RULES_VERSION_OF_LOGGED_MESSAGES ||
        cluster_setting(replica->map, CLUSTER_SETTING_KEY_EVENTS) != 0 ||
        cluster_setting(new_map, CLUSTER_SETTING_KEY_EVENTS) != 0) {
        relay->has_gap = true;
        relay->missed_of = replica->last_leader_known;
    }
}
