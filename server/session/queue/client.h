/* client.h: a client's queue of requests. Its replies leave in the same order. See client.c. */
#ifndef REPLICA_CLIENT_H
#define REPLICA_CLIENT_H

#include "channels.h"
#include "client_access.h"
#include "client_info.h"
#include "command.h"
#include "command_codec.h"
#include "login_log.h"
#include "mailbox.h"
#include "node_view.h"
#include "requester.h"
#include "silence.h"
#include "transaction.h"
#include "waiting_lines.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum slot_state {
    SLOT_QUEUED,   /* has not begun: waits for a leader, or for an earlier request; owns `encoded` */
    SLOT_PROPOSED, /* in a batch, as a write or as a read at that place of the log */
    SLOT_READING,  /* waits for a read index; owns `encoded` */
    SLOT_DONE,     /* `reply` is complete, but those before it are not */
};

enum { SLOT_ROOM_BYTES = 48 }; /* most reads fit: a command with one key of 32 bytes */

/* One request, from its arrival until its reply is in the client's output. */
struct slot {
    const struct command *command; /* NULL: the request was refused when it arrived */
    enum slot_state state;
    uint32_t bytes; /* counted in pending_bytes */
    /* when its time began: see patience.c */
    uint64_t waiting_since_ms;
    uint64_t arrived_ns;    /* to measure how long its client waits; 0: it is not measured */
    uint64_t read_begun_ms; /* waiting_since_ms at the time when it asked for a read index */
    bool was_begun;         /* it was proposed or asked for a read index, and may have come back */
    bool is_unconfirmed;    /* a script that runs before the leader knows that it still leads */
    bool was_counted;       /* a script that runs again, because it only read */
    bool is_silent;         /* CLIENT REPLY: its reply is thrown away */
    bool ends_watch;        /* an EXEC behind WATCH */
    bool has_order;         /* the log is to tell of it: see audit.h */
    bool selects;           /* an EXEC with SELECT inside */
    bool needs_entry;       /* a write that changes something: see trials.c */
    bool replies_alone;     /* an EXEC that stands for one command: see large_writes.c */
    uint32_t reach;         /* of a long write, see long_writes.c; else 0 */
    uint32_t capitals;      /* in its name, as it was sent: see command_spell() */
    uint32_t judged;        /* its client's access.version when it was found to be allowed; 0: never */
    uint8_t *encoded;       /* as command_codec.h writes it, in `room` if it fits; NULL: none */
    struct byte_buffer reply;
    uint8_t room[SLOT_ROOM_BYTES]; /* its content only counts while `encoded` points to it */
};

/* Of a client that has subscribed: see client_mail.c. */
struct client_mail {
    struct subscriber subscriber; /* first: the table's pointer to it leads here */
    struct replica_client *client;
    struct mailbox box;
    uint64_t gate;    /* the highest one in the box that is closed; 0: none */
    uint64_t since;   /* the change (relay.h) by which it became a subscriber; 0: it is none */
    uint64_t awaited; /* its next request waits until so many messages are handed out; 0: it does not */
    LIST_ENTRY(client_mail) of_unconfirmed;
};

struct replica_client {
    struct replica_client *next, *previous; /* all open clients, by id */
    struct client_info info;
    struct client_access access;
    uint64_t credential;    /* a hash of the name and the password that it has given last */
    bool has_failed_login;  /* with another one */
    bool wants_no_sentinel; /* see sentinel_access.c */
    struct silence silence;
    struct transaction transaction;
    size_t gathered_counted;     /* of its commands, in gathered_bytes of all */
    struct script_origin origin; /* it stands for a client of another node, whose script runs here */
    bool scripts_write;          /* its last script wrote something */
    bool script_travels;         /* its script runs on the leader: later commands wait for its end */
    uint64_t select_end;         /* requests from here on wait for those before: SELECT is in one of them */
    uint64_t pops_end;           /* the number behind its last blocking command */
    uint64_t moves_end;          /* large writes from here on wait for those before: see large_writes.c */
    uint64_t round, round_end;   /* requests up to before `round_end` are in this round of scripts */
    struct replica *replica;     /* for the local commands of a transaction */
    bool is_silent;              /* the reply of the request that arrives now is thrown away */
    uint32_t capitals;           /* in its name: see command_spell() */
    uint32_t shown_capitals;     /* in the name of the request that runs */
    void *connection;
    /* Requests from first_slot to before end_slot are unanswered. Slot n is slots[n & (slots_capacity - 1)].
     * Those before next_slot have begun. If one of them comes back, next_slot goes back to it. */
    struct slot *slots;
    uint32_t slots_capacity;
    uint64_t first_slot, next_slot, end_slot;
    uint32_t proposed_count; /* slots in SLOT_PROPOSED */
    uint32_t reading_count;  /* slots in SLOT_READING */
    /* The term in which they were proposed. If another term has begun, later writes wait until these are
     * decided, so that a pipeline keeps its order when the leader changes. */
    uint64_t proposed_term;
    uint64_t pending_bytes; /* of unanswered requests */
    struct byte_buffer output;
    size_t output_counted;     /* the part of `output` that is counted in output_bytes of all clients */
    uint64_t output_moved_ms;  /* when the client last took some of it, or when it became empty */
    bool open;                 /* the connection is there */
    bool closing;              /* it takes no more requests: QUIT, or an error */
    bool has_hung_up;          /* it has closed, but not all that it sent may have been taken */
    bool cut_off;              /* it did not read its replies: write nothing more, close the connection */
    bool ready;                /* it is on the ready list */
    bool throttled;            /* it was told to stop sending */
    bool parked;               /* it is on the parked list: requests wait to begin */
    bool awaits_room;          /* its next request waited for room when dispatch.c looked last */
    bool is_held;              /* its next request waits for the end of a pause: see pause.c */
    struct blocked *blocked;   /* its first request is a blocking command; NULL: it is none */
    uint64_t patient_until_ms; /* until then, that request waits for the cluster without a limit */
    uint64_t backup_index; /* RAFT BACKUP waits until the map on disk has this entry; 0: no backup waits */
    bool uses_channels;    /* it has subscribed or published, or tried to */
    struct channels_share published;
    struct client_mail *mail; /* NULL: it has never subscribed */
    struct replica_client *ready_next, *parked_next;
    struct replica_client *monitors_next; /* the next one after MONITOR: see monitors.c */
    bool is_told;                         /* it is in that list, and sees all commands */
};

/* CLIENT PAUSE: see pause.c. */
struct pause {
    uint64_t until_ms;     /* 0: there is none */
    bool is_for_all;       /* else for writes only */
    uint32_t clients_held; /* whose next request waits for its end */
};

/* What Sentinel's clients were told: see sentinel_events.c. */
struct sentinel {
    uint64_t master_id;    /* 0: there was none yet */
    uint64_t leader_id;    /* who led then; 0: nobody */
    bool has_named_itself; /* to somebody who asked since then, while it knew no leader */
    uint64_t look_ms;      /* when the other members are looked at next */
};

/* See blocking.c. */
struct blocking {
    struct waiting_lines lines;
    uint64_t last_number;                     /* of this process' tickets */
    uint32_t turns_count;                     /* clients of this node whose turn it is */
    uint64_t turns_index;                     /* the entry since which there are some */
    uint32_t moves_to[BLOCKING_DESTINATIONS]; /* those of them that move items, by a hash of the key */
    uint64_t pop_us;                          /* how long their pops take, smoothed */
    uint64_t shed_ms;                         /* when it may be looked again who holds too much memory */
    uint64_t reads_ms;                        /* when reads wait no longer for these pops; 0: none does */
    bool leads;                               /* this node, when it was looked last */
};

/* Publish and subscribe: see subscribers.c. */
struct subscribers {
    uint64_t count;
    uint64_t memory_bytes;                /* of parcels and mailboxes */
    LIST_HEAD(, client_mail) unconfirmed; /* those with a closed gate */
    bool anybody_waits;                   /* for room, or until messages are handed out */
    bool anybody_awaits_round;            /* a publisher has used its share */
    struct byte_buffer packing;           /* the next parcel */
    struct byte_buffer kept_back;         /* see pubsub_end_read() */
    uint64_t delivered_total, dropped_total;
};

/* See doubts.h. */
struct doubts {
    struct doubt *first, *last; /* of other nodes, in the order of the log */
    size_t count;
    uint64_t leads_since_ms; /* and has applied what others have left; 0: this node does not */
    uint64_t own_index;      /* the last entry with an insured pop of this process */
    uint64_t answered_index; /* its replies have left up to here */
    uint64_t settled_index;  /* ... and the log says so up to here */
    uint64_t settle_ms;      /* when an errand says it */
    uint64_t undone_index;   /* the last insured pop of this process that it has put back itself */
    uint64_t hidden_index;   /* of a snapshot that the log has not told of yet; 0: there is none */
    bool has_insured;        /* this process has sent such a ticket */
};

/* All clients of this node. */
struct sessions {
    struct argument_list arguments; /* of the request that is looked at */
    struct node_view view;          /* for the local command that is run */
    struct access *access;
    struct scripting *scripting;
    struct locked_read *locked_read;
    uint32_t others_count; /* clients of other nodes, whose scripts run here */
    struct replica_client *clients_first, *clients_last;
    uint64_t clients_count;
    struct replica_client *ready_first, *ready_last;
    struct replica_client *parked_first, *parked_last;
    struct replica_client *parked_next_one; /* whose turn it is when there is room; NULL: the first one's */
    struct replica_client *monitors_first;
    struct pause pause;
    struct sentinel sentinel;
    struct blocking blocking;
    struct doubts doubts;
    struct replica_client *errands; /* see errands.h; NULL: there are none */
    uint64_t parked_next_ms;        /* when the time of the first parked command is over */
    uint64_t output_bytes;          /* replies of all clients that are not sent yet */
    uint64_t output_full_since_ms;  /* since when there is no room for replies; 0: there is room */
    uint64_t output_check_ms;       /* when clients_shed_output() must look again; UINT64_MAX: never */
    struct subscribers subscribers;
    bool output_is_overdue; /* it has looked once; the next time it cuts off clients that take nothing */
    bool anybody_throttled;
    uint64_t reach_on_way;   /* of the slots that are proposed */
    uint64_t gathered_bytes; /* commands between MULTI and EXEC, of all clients */
    struct login_log login_log;
    struct held_logins *held_logins;
};

/* What CLIENT LIST shows, as it is now. */
struct client_info *client_describe(struct replica_client *client);
struct slot *client_slot(const struct replica_client *client, uint64_t number);
/* Adds a slot at the end. The caller fills it. */
struct slot *client_push_slot(struct replica *replica, struct replica_client *client);
/* False: the connection is gone, or the client was cut off. */
bool client_takes_replies(const struct replica_client *client);
/* Changes what the slot counts for in the limits. */
void client_count_slot(struct replica *replica, struct replica_client *client, struct slot *slot,
                       size_t bytes);
/* Its transaction has grown or shrunk. */
void client_count_gathered(struct replica *replica, struct replica_client *client);
/* Its output has grown or shrunk. */
void client_count_output(struct replica *replica, struct replica_client *client);

/* ---- client_output.c ---- */

/* Drops the unsent replies, writes nothing more, and closes the connection. After a gap, the client would
 * take a reply for that to another command. */
void client_cut_off(struct replica *replica, struct replica_client *client);
/* With `plain-outage close`, cuts off a plain client that is about to get -CLUSTERDOWN or -UNKNOWN. Some
 * programs end at an error that one Redis server never gives, and go on after a connection that breaks. */
void client_maybe_spare_error(struct replica *replica, struct replica_client *client, const char *error);
/* Cuts off a client that asks for more than it reads. */
void client_limit_output(struct replica *replica, struct replica_client *client);
/* True: no reply may be added now, because this client, or all together, have too many unsent ones. Commands
 * that do not read values have short replies, and may go on for longer. So clients that do not take their
 * replies hold up no writes. */
bool client_output_is_full(const struct replica *replica, const struct replica_client *client, bool reads);
/* If all clients together have too many unsent replies, cuts off those with the most. Clients that read
 * nothing at all come first. */
void clients_shed_output(struct replica *replica);
/* Cuts off a subscriber that has left too much in its mailbox. True: it did. */
bool client_limit_mail(struct replica *replica, struct replica_client *client);
/* If all mailboxes together take too much memory, cuts off those who are furthest behind. */
void clients_shed_mail(struct replica *replica);
uint64_t clients_deadline_ms(const struct replica *replica);

/* ---- client_mail.c ---- */

/* Makes client->mail if there is none. */
struct client_mail *client_open_mail(struct replica *replica, struct replica_client *client);
/* For one that has it: the parcel follows all replies that are written. No command may be half way through
 * one. */
void client_post(struct replica *replica, struct replica_client *client, struct parcel *parcel);
struct byte_buffer *client_mail_front(struct replica_client *client);
/* After its subscriptions have changed. */
void client_count_subscriptions(struct replica *replica, struct replica_client *client);
void client_unsubscribe_all(struct replica *replica, struct replica_client *client);
void client_close_mail(struct replica *replica, struct replica_client *client);

static inline uint64_t client_mail_bytes(const struct replica_client *client)
{
    return client->mail == NULL ? 0 : client->mail->box.bytes;
}

/* ---- client_lists.c ---- */

void client_mark_ready(struct replica *replica, struct replica_client *client);
/* How long a command waits for a leader. */
uint64_t client_leader_wait_ms(const struct replica *replica, const struct replica_client *client);
void client_mark_parked(struct replica *replica, struct replica_client *client);
/* All that are parked, in the order in which they should begin; none is then. */
struct replica_client *clients_take_parked(struct replica *replica);
void clients_announce_ready(struct replica *replica);
void client_join_monitors(struct replica *replica, struct replica_client *client);
void client_leave_monitors(struct replica *replica, struct replica_client *client);
/* Its requests have waited for its own sake: their time begins anew. */
void client_give_new_time(const struct replica *replica, struct replica_client *client);
/* Its blocking command is over. blocking.c sees to the rest. */
void client_end_blocking(struct replica *replica, struct replica_client *client);
/* Its connection is gone. */
void client_leave_lists(struct replica *replica, struct replica_client *client);

/* ---- client.c ---- */

/* Where the reply of this slot is written: into the output if it is the first unanswered request, else into
 * its own buffer. A reply that nobody wants is thrown away there. */
struct byte_buffer *client_reply_target(struct replica_client *client, uint64_t number);
/* The request runs now. Returns the capitals of its name. */
uint32_t client_begin_run(struct replica_client *client, uint64_t number);
/* The reply of this slot is complete. Frees what the slot held, and moves the replies behind it into the
 * output. */
void client_finish_slot(struct replica *replica, struct replica_client *client, uint64_t number);
void client_answer_error(struct replica *replica, struct replica_client *client, uint64_t number,
                         const char *text);
/* Drops the requests after this one. None of them has begun. */
void client_drop_behind(struct replica *replica, struct replica_client *client, uint64_t number);
/* Room for the encoded command of a slot that has none yet. */
uint8_t *client_keep_encoded(struct slot *slot, size_t size);
uint8_t *client_replace_encoded(struct slot *slot, size_t size); /* the same for one that may have some */
uint8_t *client_copy_encoded(const struct slot *slot);
/* The request has not begun any more. `encoded` is copied; NULL: the slot still has its own. */
void client_requeue_slot(struct replica *replica, struct replica_client *client, uint64_t number,
                         const uint8_t *encoded);
/* Frees a client if its connection is gone and nothing refers to it any more. */
void client_maybe_free(struct replica *replica, struct replica_client *client);
void clients_release_throttled(struct replica *replica);
/* True: commands that were proposed in another term are undecided, and later ones must wait (see
 * dispatch.c). */
bool client_is_fenced(const struct replica *replica, const struct replica_client *client);
/* The slot's command is in a batch now, which holds its bytes. */
void client_note_proposed(struct replica *replica, struct replica_client *client, uint64_t number);
/* The arguments of a request that this node encoded, name first. They are valid until the next call. */
const struct argument_list *client_decode(struct replica *replica, const struct command *command,
                                          const uint8_t *encoded);

#endif
