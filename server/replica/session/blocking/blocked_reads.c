/* blocked_reads.c: see blocked_reads.h. */
#include "blocked_reads.h"

#include "key_events.h"
#include "monitors.h"
#include "patience.h"
#include "replica_state.h"
#include "waiting_lines.h"

#include <string.h>

struct blocked_reads {
    struct waiting_lines lines;
    TAILQ_HEAD(, client_blocked_reads) ready;
};

struct client_blocked_reads {
    struct line_member member; /* first. It has no ticket */
    struct blocked *blocked;
    bool is_ready; /* it is in the list `ready`, and in no line */
    TAILQ_ENTRY(client_blocked_reads) of_ready;
};

static void leave(struct blocked_reads *reads, struct client_blocked_reads *reader)
{
    waiting_lines_leave(&reads->lines, &reader->member);
    if (reader->is_ready) {
        reader->is_ready = false;
        TAILQ_REMOVE(&reads->ready, reader, of_ready);
    }
}

void blocked_reads_begin(struct blocked *blocked)
{
    blocked->only_reads = true;
    blocked->client->blocked_reads->blocked = blocked;
    blocked->client->replica->key_listeners_count++;
}

void blocked_reads_end(struct blocked *blocked)
{
    if (blocked->only_reads) {
        assert(blocked->client->replica->key_listeners_count > 0);
        leave(blocked->client->replica->sessions->blocked_reads, blocked->client->blocked_reads);
        blocked->client->replica->key_listeners_count--;
    }
}

static struct command_call first_call(struct replica_client *client)
{
    const struct slot *slot = client_slot(client, client->first_slot);
    const struct argument_list *sent = client_decode(client->replica, slot->command, slot->encoded);
    return (struct command_call){slot->command, sent->items, sent->count, client->info.selection.database};
}

void blocked_reads_sleep(struct replica *replica, struct requester requester, struct reply *reply,
                         size_t mark)
{
    struct replica_client *client = requester.client;
    const size_t size = reply_mark(reply) - mark;
    if (blocked_is_gone(client)) {
        reply_cut(reply, mark);
        blocked_disconnect(client);
        client_maybe_free(replica, client);
        return;
    }
    const struct command_call call = first_call(client);
    struct pop_content content = {.database = call.database};
    const char *error = pop_content_read_command(&content, &call);
    assert(error == NULL && size > 0);
    leave(replica->sessions->blocked_reads, client->blocked_reads);
    waiting_lines_join(&replica->sessions->blocked_reads->lines, &client->blocked_reads->member, &content);
    if (!client_is_blocked(client)) {
        monitors_tell(replica, client, &call);
    }
    memcpy(client_replace_encoded(client_slot(client, requester.number), size),
           byte_buffer_front(reply->out) + mark, size);
    reply_cut(reply, mark);
    if (client_is_lane(client) && !client_is_blocked(client)) {
        const struct command_call resolved = first_call(client); /* "$" is an id now */
        client_note_rewritten(client, &resolved);
    }
    blocked_fall_asleep(blocked_of(client));
}

struct replica_client *blocked_reads_take_ready(struct replica *replica)
{
    struct blocked_reads *reads = replica->sessions->blocked_reads;
    struct client_blocked_reads *reader;
    while ((reader = TAILQ_FIRST(&reads->ready)) != NULL) {
        struct replica_client *client = reader->blocked->client;
        leave(reads, reader);
        if (reader->blocked->wait.is_asleep) { /* otherwise it has begun anew */
            assert(!blocked_has_pop_in_flight(reader->blocked));
            reader->blocked->wait.is_asleep = false;
            patience_give_new_time(replica, client);
            client_move_slot(client, client_slot(client, client->first_slot), SLOT_READING);
            client->next_slot = client->first_slot + 1;
            return client;
        }
    }
    replica->has_ready_readers = false;
    return NULL;
}

uint64_t blocked_reads_keys_count(const struct replica *replica)
{
    return replica->sessions->blocked_reads->lines.by_key.count;
}

static void make_ready(struct replica *replica, struct client_blocked_reads *reader)
{
    leave(replica->sessions->blocked_reads, reader);
    reader->is_ready = replica->has_ready_readers = true;
    TAILQ_INSERT_TAIL(&replica->sessions->blocked_reads->ready, reader, of_ready);
}

static void make_all_ready(struct replica *replica)
{
    FOR_EACH_CLIENT (client, replica) {
        if (client->blocked_reads->member.places != NULL) {
            make_ready(replica, client->blocked_reads);
        }
    }
}

static void note_change(struct replica *replica, const struct key_change *change)
{
    const struct waiting_lines *lines = &replica->sessions->blocked_reads->lines;
    const struct waiting_line *line;
    if (change->kind == KEYS_SWAPPED) {
        make_all_ready(replica);
    }
    while (change->kind == KEY_STORED && lines->by_key.count > 0 &&
           (line = waiting_lines_of_key(lines, change->database, change->key)) != NULL) {
        make_ready(replica, (struct client_blocked_reads *)TAILQ_FIRST(&line->places)->member);
    }
}

static void start(struct replica *replica)
{
    waiting_lines_init(&replica->sessions->blocked_reads->lines, replica->process_id);
    TAILQ_INIT(&replica->sessions->blocked_reads->ready);
}

static void check(const struct replica *replica)
{
    const struct blocked_reads *reads = replica->sessions->blocked_reads;
    struct lines_tally tally = {0};
    FOR_EACH_CLIENT (client, replica) {
        const struct client_blocked_reads *reader = client->blocked_reads;
        const bool reads_now = client->wait != NULL && blocked_of(client)->only_reads;
        const int places = reader->is_ready + (reader->member.places != NULL);
        assert(places <= reads_now);
        assert(!reads_now || !client->wait->is_asleep || places == 1); /* the next entry wakes it */
        waiting_lines_check_member(&reads->lines, &reader->member, &tally);
    }
    waiting_lines_check_tally(&reads->lines, &tally);
    assert(TAILQ_EMPTY(&reads->ready) || replica->has_ready_readers);
}

const struct feature blocked_reads_feature = {
    .node_bytes = sizeof(struct blocked_reads),
    .client_bytes = sizeof(struct client_blocked_reads),
    .start = start,
    .note_change = note_change,
    .note_snapshot = make_all_ready,
    .check = check,
};
