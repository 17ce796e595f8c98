/* session_features.h: the table of the features of sessions.
 *
 * A feature owns its state, and joins by its row here. The row NAME stands for:
 * - NAME_feature, its functions, which request/sessions.c calls in the order of the rows;
 * - sessions->NAME, a `struct NAME` for the node;
 * - client->NAME, a `struct client_NAME` for each client.
 *
 * The feature defines these. Both structs are zeroed at first, and only who includes the feature's header
 * can look into them.
 */
#ifndef SESSION_FEATURES_H
#define SESSION_FEATURES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SESSION_FEATURES(ROW)                                                                                \
    ROW(links)                                                                                               \
    ROW(late_writes)                                                                                         \
    ROW(access)                                                                                              \
    ROW(provisional_logins)                                                                                  \
    ROW(held_logins)                                                                                         \
    ROW(old_rights)                                                                                          \
    ROW(old_rules)                                                                                           \
    ROW(repair_waits)                                                                                        \
    ROW(standby_reads)                                                                                       \
    ROW(pause)                                                                                               \
    ROW(shared_settings)                                                                                     \
    ROW(shared_state)                                                                                        \
    ROW(all_nodes)                                                                                           \
    ROW(stalls)                                                                                              \
    ROW(writes_in_flight)                                                                                    \
    ROW(read_rounds)                                                                                         \
    ROW(reads)                                                                                               \
    ROW(riding_reads)                                                                                        \
    ROW(joined_commands)                                                                                     \
    ROW(locked_read)                                                                                         \
    ROW(long_reads)                                                                                          \
    ROW(log_export)                                                                                          \
    ROW(uploads)                                                                                             \
    ROW(sentinel) /* before plain clients are sent away */                                                   \
    ROW(plain_clients)                                                                                       \
    ROW(role_ports)                                                                                          \
    ROW(idle_clients)                                                                                        \
    ROW(remote_scripts)                                                                                      \
    ROW(scripting)                                                                                           \
    ROW(script_guess)                                                                                        \
    ROW(internal_writes)                                                                                     \
    ROW(audit)                                                                                               \
    ROW(monitors)                                                                                            \
    ROW(tracking) /* before mailboxes are limited */                                                         \
    ROW(late_messages)                                                                                       \
    ROW(resuming)                                                                                            \
    ROW(subscribers)                                                                                         \
    ROW(output_limits)                                                                                       \
    ROW(blocking) /* after all that end connections */                                                       \
    ROW(blocked_reads)                                                                                       \
    ROW(lost_rights) /* before tickets follow a snapshot */                                                  \
    ROW(tickets)                                                                                             \
    ROW(tried_pops)                                                                                          \
    ROW(polling)                                                                                             \
    ROW(pop_room)                                                                                            \
    ROW(ticket_reports)

struct key_change;
struct replica;
struct replica_client;

/* Any field may be zero. */
struct feature {
    size_t node_bytes, client_bytes; /* of its two structs */
    void (*start)(struct replica *replica);
    void (*destroy)(struct replica *replica); /* all connections are closed */
    void (*open)(struct replica *replica, struct replica_client *client);
    /* Its connection is gone. Its state stays until nothing in flight refers to the client. */
    void (*close)(struct replica *replica, struct replica_client *client);
    /* While the client has `tells_of_sent`: its socket has taken replies. */
    void (*note_sent)(struct replica *replica, struct replica_client *client);
    void (*tick)(struct replica *replica);     /* before waiting requests begin; several times in a turn */
    void (*end_turn)(struct replica *replica); /* before replies leave */
    /* When one of these two has work. UINT64_MAX: only after something else has happened. */
    uint64_t (*deadline_ms)(const struct replica *replica);
    bool (*is_busy)(const struct replica *replica); /* it has more work at once */
    /* While any feature counts itself in replica.key_listeners_count: a key has changed, in the middle
     * of a command (key_events.h); an entry is applied. */
    void (*note_change)(struct replica *replica, const struct key_change *change);
    void (*end_entry)(struct replica *replica);
    void (*note_snapshot)(struct replica *replica); /* any key may have changed */
    /* Users have changed, and no later entry is applied yet (changed_users_follow()). */
    void (*note_users)(struct replica *replica);
    /* Asserts what must hold between two turns. It may take long: only tests and the simulator call it. */
    void (*check)(const struct replica *replica);
};
/* Calls the function of this name, of each feature that has one, with the replica and the other arguments. */
#define CALL_FEATURES(function, replica, ...)                                                                \
    for (const struct feature *const *feature = (replica)->sessions->features; *feature != NULL;             \
         feature++) {                                                                                        \
        if ((*feature)->function != NULL) {                                                                  \
            (*feature)->function(replica, ##__VA_ARGS__);                                                    \
        }                                                                                                    \
    }

#endif
