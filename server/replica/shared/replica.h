/* replica.h: a replica is the whole behaviour of one node: Raft, storage and commands together, without a
 * socket, a thread or a clock.
 *
 * Everything between a parsed command and the disk is a deterministic function of the inputs below, so the
 * simulator runs the code of the server. A replica reaches the outside only through `struct replica_io`.
 *
 * One *turn* is replica_set_time(), any number of inputs, and replica_end_turn(). Only the end of a turn
 * seals batches, sends messages and disk jobs, applies entries and makes replies ready.
 */
#ifndef REPLICA_H
#define REPLICA_H

#include "byte_buffer.h"
#include "client_info.h"
#include "replica_world.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

/* Starts from what the log holds. On failure *error says why. STORAGE_CORRUPT: log or map is damaged, or they
 * do not belong together. STORAGE_INCOMPATIBLE: a newer kvd wrote them. Others: see map_open(). */
enum storage_status replica_create(const struct replica_options *options, const struct replica_io *io,
                                   uint64_t now_ms, uint64_t wall_clock_ms, struct replica **replica,
                                   struct storage_error *error) STORAGE_MUST_CHECK;
/* Closes the map. No disk job may be running. */
void replica_destroy(struct replica *replica);

/* ---- the turn ---- */

/* Monotonic time and Unix time in milliseconds. Call it before the inputs of a turn. */
void replica_set_time(struct replica *replica, uint64_t now_ms, uint64_t wall_clock_ms);
void replica_end_turn(struct replica *replica);
/* When the next turn is due if no input comes before that (monotonic time; UINT64_MAX: never). */
uint64_t replica_deadline_ms(const struct replica *replica);
/* True: there is more to do at once (a long replay, a long command), so the next turn should not wait for
 * events. */
bool replica_is_busy(const struct replica *replica);
/* One reason to be busy: clients that were just answered are about to send their next commands. A short pause
 * before the next turn does no harm. */
bool replica_awaits_clients(const struct replica *replica);

/* ---- peers ---- */

enum { REPLICA_PEERS_MAX = 2 * RAFT_NODES_MAX };

/* The nodes to keep connections with, and their addresses ("": not known). replica_peers() fills `peers` and
 * returns their number. They change only when the generation does, so compare it after each turn. Messages to
 * a node that is not in the list any more should still be sent. */
uint64_t replica_peers_generation(const struct replica *replica);
uint32_t replica_peers(const struct replica *replica, struct replica_member peers[REPLICA_PEERS_MAX]);
/* What this node says of itself to `peer`. With RAFT_NODE_NONE: it asks to join. */
void replica_fill_hello(const struct replica *replica, uint64_t peer, struct bus_hello *hello);
/* Judges a hello of either side. False: refused->code and refused->reason say why, and the other side should
 * be told. */
bool replica_check_hello(struct replica *replica, const struct bus_hello *hello, struct bus_message *refused);
/* The same on a connection that has proved nothing (members/unproven.c): if this node has a secret, and if it
 * has none. */
bool replica_check_hello_of_member(struct replica *replica, const struct bus_hello *hello,
                                   struct bus_message *refused);
bool replica_check_hello_without_secret(struct replica *replica, const struct bus_hello *hello,
                                        struct bus_message *refused);
/* This node has dialled `peer`, and accepted its hello. Messages that are sent from now on arrive. */
void replica_on_peer_connected(struct replica *replica, uint64_t peer, const struct bus_hello *hello);
/* `peer` has dialled this node, and its hello was accepted. From now on it is in replica_peers(), unless
 * there is no room. */
void replica_on_peer_hello(struct replica *replica, uint64_t peer, const struct bus_hello *hello);
/* Either connection with the peer was refused, reset or closed (each event once). */
void replica_on_peer_unreachable(struct replica *replica, uint64_t peer);
/* The node at the peer's address refused our hello. */
void replica_on_refused(struct replica *replica, uint64_t peer, const struct bus_refused *refused);
/* A part of a frame arrived from the peer. */
void replica_on_peer_contact(struct replica *replica, uint64_t peer);
/* Takes FORMATION, RAFT, REPORT, STATE, VITALS, COMMANDS and CHANNELS messages. The message stays the
 * caller's. */
void replica_on_message(struct replica *replica, uint64_t peer, const struct bus_message *message);

/* ---- joining ---- */

/* True: this node wants to join a cluster, and asks the node at *target, an address without an id. Dial it
 * and send the hello of replica_fill_hello(RAFT_NODE_NONE); the other side answers with its hello and a
 * JOIN_ANSWER. Call this after each turn, unless an attempt is under way. An attempt has 10 s. */
bool replica_take_join_target(struct replica *replica, struct replica_member *target);
/* One of these ends each attempt. */
void replica_on_join_answer(struct replica *replica, const struct bus_join_answer *answer);
void replica_on_join_refused(struct replica *replica, enum bus_refusal code, const char *reason);
void replica_on_join_failed(struct replica *replica, const char *reason);
/* The answer for a node that asks to join, and whose hello was accepted. */
void replica_on_join_request(struct replica *replica, const struct bus_hello *hello,
                             struct bus_join_answer *answer);

/* ---- snapshots ---- */

/* The stream to `peer` has begun. It shows the state up to this entry. */
void replica_on_snapshot_opened(struct replica *replica, uint64_t peer, struct raft_entry_id upto);
/* The stream has ended, and does not read the map any more. `ok`: all of it is on the follower's disk. */
void replica_on_snapshot_sent(struct replica *replica, uint64_t peer, struct raft_entry_id upto, bool ok,
                              const char *reason);
/* A node whose hello was accepted begins to stream a snapshot. True: load it beside the live map, as
 * *generation, then call replica_on_snapshot_loaded() or replica_on_snapshot_failed(). False: *reason says
 * why not. */
bool replica_accept_snapshot(struct replica *replica, uint64_t peer, const struct bus_snapshot_begin *begin,
                             uint64_t *generation, const char **reason);
/* False: the snapshot that is being loaded is of no use any more. */
bool replica_wants_snapshot_still(const struct replica *replica);
/* The snapshot is durable in its own folder. `meta` belongs to the new map, and is borrowed. */
void replica_on_snapshot_loaded(struct replica *replica, const struct map_meta *meta);
void replica_on_snapshot_failed(struct replica *replica, const char *reason);
/* The same, because the disk has no room for it. */
void replica_on_snapshot_too_large(struct replica *replica, const char *reason);

/* ---- backups ---- */

/* The stream has ended, and does not read the map any more. `upto`: the last entry that it shows; {0, 0} if
 * it never began. */
void replica_on_backup_ended(struct replica *replica, uint64_t id, bool ok, struct raft_entry_id upto,
                             const char *reason);

/* The sender of a snapshot or a backup has met what looks like damage in this map. Call it before the
 * stream's end is reported. */
void replica_on_map_damaged(struct replica *replica, const struct map *map, const char *damage);

/* ---- disk ---- */

void replica_on_disk_job_done(struct replica *replica, struct disk_job *job); /* takes the job back */

/* ---- clients ---- */

/* `info` is copied (id, addresses, listener). `connection` is passed to client_ready. */
struct replica_client *replica_client_open(struct replica *replica, const struct client_info *info,
                                           void *connection);
/* Before its first request: its certificate names these users, each with a blank behind it. It becomes the
 * first one that exists and is on. */
void replica_client_certify(struct replica *replica, struct replica_client *client, const char *users);
/* The connection is gone, and nothing more is called for it. Its commands that are in flight go on. */
void replica_client_close(struct replica *replica, struct replica_client *client);
/* Takes one request; arguments_count >= 1, and the bytes are copied. Replies come in the order of the
 * requests. True: there was a password in it, and its bytes should be wiped. */
bool replica_client_request(struct replica *replica, struct replica_client *client,
                            const struct argument *arguments, uint32_t arguments_count);

struct client_read {
    enum {
        CLIENT_READ_REQUEST, /* one was taken, or skipped to its end */
        CLIENT_READ_LARGE,   /* one was taken with its memory; `buffer` now has only what follows it */
        CLIENT_READ_NEEDS_MORE,
        CLIENT_READ_HELD,      /* the client takes no requests now */
        CLIENT_READ_TOO_LARGE, /* it is refused, and the parser skips the rest of it */
        CLIENT_READ_BAD,       /* the client gets an error, and closes */
        CLIENT_READ_FORBIDDEN, /* the connection must end at once */
    } result;
    bool had_password; /* it is wiped in `input` */
    size_t bytes;      /* of `input`, which are used up */
};

/* Parses the next request of a socket or of a gateway's client, and takes it. If that is over
 * COMMAND_REQUEST_BYTES_MAX, `input` must be the end of `buffer`. */
struct client_read replica_client_read(struct replica_client *client, struct resp_parser *parser,
                                       struct argument input, struct byte_buffer *buffer);
/* It takes no replies, and others need its memory. */
void replica_client_cut_off(struct replica *replica, struct replica_client *client);
/* The client sent a request that is too large to be read. "-ERR <text>" is the answer, in its turn. The
 * connection goes on. */
void replica_client_refuse_request(struct replica *replica, struct replica_client *client, const char *text);
/* The client sent something that is no request. The text is the answer after those to all earlier requests,
 * and then the client is closing. */
void replica_client_protocol_error(struct replica *replica, struct replica_client *client, const char *text);
/* The client may not be served. The error, with its code, is all that it gets, and then it is closing. */
void replica_client_deny(struct replica *replica, struct replica_client *client, const char *error);
/* The client has closed its side, or is gone. Its requests may still come, but it waits for no items. */
void replica_client_hang_up(struct replica *replica, struct replica_client *client);
/* The client sends no more. It is closing when all earlier requests are answered. */
void replica_client_end_of_input(struct replica *replica, struct replica_client *client);
/* Replies that can be sent. Take them from the front, and report the number of bytes with
 * replica_client_sent(). Of a subscriber it is one piece at a time: ask again. */
struct byte_buffer *replica_client_output(struct replica_client *client);
/* They should wait for the next reply: it is that of EXEC, and the client wants nothing else. */
bool replica_client_output_waits(const struct replica_client *client);
void replica_client_sent(struct replica *replica, struct replica_client *client, size_t bytes);
/* Nothing reaches the client any more, whatever is reported from now on. Nobody knows whether the socket has
 * taken the next `doubted_bytes`. Only the first call counts. */
void replica_client_end_of_output(struct replica_client *client, size_t doubted_bytes);
/* After writing: there was no time for all subscribers that would have taken something. Who publishes much
 * waits as long as that is so. */
void replica_set_subscribers_lag(struct replica *replica, bool they_lag);
struct large_requests *replica_large_requests(struct replica *replica);
/* False: stop reading from the client until client_ready is called for it. */
bool replica_client_wants_input(struct replica *replica, struct replica_client *client);
/* How long there have been replies for the client of which it took none, or it has waited for items. */
uint64_t replica_client_takes_nothing_ms(const struct replica *replica, const struct replica_client *client);
/* One of its unanswered requests is a blocking command. */
bool replica_client_asks_for_items(const struct replica_client *client);
/* Read no more from the client, and close its connection when the output is sent. */
bool replica_client_is_closing(const struct replica_client *client);
/* The client was cut off because it did not read its replies. They are lost, and nothing more may be written
 * to it. */
bool replica_client_is_cut_off(const struct replica_client *client);
/* New clients have to log in first: there is a password. */
bool replica_wants_login(const struct replica *replica);
/* Protected mode: the error for a client that is from afar (client_info.h). NULL: it may come in. */
const char *replica_denial(const struct replica *replica, bool is_from_afar);
/* One that uses this node says that it could not log in again. */
unsigned replica_gateway_lockouts(const struct replica *replica); /* GATEWAY_LOCKOUT_ bits */
/* A policy is set that evicts, but no database is a cache. */
bool replica_lacks_caches(const struct replica *replica);
/* Those bits of replica_options.first_values_given for which the cluster has stored other values. */
unsigned replica_overridden_first_values(const struct replica *replica);
/* The user "default" has passwords, and the one with this hash (64 digits) is none of them. */
bool replica_has_other_password(const struct replica *replica, const char *hash);
/* The log gets how many logins there were since it told of them last. */
void replica_tell_of_logins(struct replica *replica);
/* True: it has to log in first. So it may send short requests only. */
bool replica_client_is_stranger(const struct replica_client *client);
/* True: in a moment it is known whether the client may see names in the top lists. */
bool replica_client_awaits_names(const struct replica_client *client);
/* Valid while the client is open. */
struct node_view_reader replica_client_as_reader(const struct replica_client *client);
/* For CLIENT LIST. The runtime updates query_bytes and its like here. */
struct client_info *replica_client_info(struct replica_client *client);

/* ---- leadership ---- */

/* Begins to hand leadership to `target`, or to the best candidate with RAFT_NODE_NONE. False: this node does
 * not lead, or nobody can take over. */
bool replica_transfer_leadership(struct replica *replica, uint64_t target);

/* ---- stopping ---- */

/* For SIGTERM: hands leadership over, answers what is in flight or runs out of time, then calls
 * io.stop(REPLICA_EXIT_OK). */
void replica_begin_shutdown(struct replica *replica);

/* ---- settings ---- */

/* Those that are looked up each time they are needed may be changed between two inputs
 * (server/runtime/node/runtime_settings.c). */
struct replica_options *replica_options(struct replica *replica);
/* Calls replica_io.take_setting if a client has set this setting for all nodes. */
void replica_take_setting_again(struct replica *replica, const char *name);

/* ---- looking ---- */

void replica_fill_view(struct replica *replica, uint32_t listener, struct node_view *view);
const struct raft *replica_raft(const struct replica *replica); /* NULL before the cluster is formed */
struct map *replica_map(const struct replica *replica);         /* NULL before the cluster is formed */

#endif
