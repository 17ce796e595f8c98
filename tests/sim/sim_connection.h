/* sim_connection.h: connections of clients: the bytes on their way, and the node's side.
 *
 * Bytes are on their way for a while in both directions, in pieces that stay in order; a node accepts a
 * connection and reads from it in its turns only. What a client sent before it closed is read all the same,
 * though it may have gone elsewhere long ago. Clients open them by sim_dial.h. In place of a node, the other
 * side may be a gateway (sim_gateway.h).
 */
#ifndef SIM_CONNECTION_H
#define SIM_CONNECTION_H

#include "sim_history.h"
#include "sim_node.h"

#include "answer_reader.h"
#include "resp_parser.h"

struct sim_connection {
    struct sim_connection *next;      /* all that ever were: they live as long as the run */
    struct sim_connection *next_live; /* those that a node may still have to do with */
    struct sim *sim;
    void *owner; /* told by these two */
    void (*on_bytes)(void *owner);
    void (*on_end)(void *owner);
    bool is_overheard;     /* on_bytes() is also called after the client has closed */
    struct sim_node *node; /* behind a gateway: the one that this was last seen attached to */
    uint64_t incarnation;  /* of the node; nothing behind a gateway */
    uint64_t number;
    /* a gateway's side */
    struct sim_gateway *gateway; /* NULL: there is none */
    struct gateway_lane *lane;   /* NULL: it is closed */
    uint64_t passed_count;       /* replies */
    uint64_t passed_us;          /* the last of them, or when it was accepted */
    uint64_t left_us, closed_us; /* when it saw the client's end, and when it closed; 0: it has not */
    /* the node's side */
    struct replica_client *handle; /* NULL: not accepted yet, or gone */
    bool accepted;
    bool is_plain;     /* came to the listener of clients that know no clusters */
    bool is_sent_away; /* as a plain one, by a node that has known no leader or is behind for seconds */
    bool met_outage;   /* its node was in that state; it may be closed only after its last reply */
    bool is_from_gateway;
    bool is_broken; /* such a one: it has failed while its gateway used it */
    bool is_killed; /* CLIENT KILL has been sent for it */
    bool node_closed;
    bool is_read;     /* the replica wants input */
    bool starved;     /* what has arrived is less than a request */
    bool takes_again; /* the client reads its replies again */
    bool fin_arrived; /* the client has closed; what it sent before is read first, however late */
    bool end_told;    /* the replica knows that no request follows */
    struct resp_parser parser;
    struct byte_buffer input;
    struct sim_place *places; /* in the log, of what was answered there, by the number of the request */
    size_t places_count;
    /* the client's side */
    uint64_t answers_count;   /* that it has taken */
    uint64_t greetings_count; /* the first of these are sim_dial's */
    uint64_t select_number;   /* of the greeting that is a SELECT, from 1; 0: none is */
    bool logs_in, says_hello, drops_invalidations, is_monitor;
    bool has_queued;  /* the last answer was QUEUED */
    uint8_t database; /* that it has selected */
    bool client_closed;
    bool may_get_errors; /* of an outage: it was closed in one, or its gateway has an outage-timeout */
    bool is_reset;       /* in such a way that the node notices that nobody is there */
    uint32_t upload_bytes;
    bool client_is_slow;         /* now and then takes no replies for a while */
    bool slow;                   /* takes none at the moment */
    struct byte_buffer requests; /* sim_caller's numbers of those that are not answered */
    struct answer_reader reader;
    uint64_t applied;                  /* what the node had applied when it sent what arrived last */
    uint64_t to_node_us, to_client_us; /* of the last piece: pieces stay in order */
};

void sim_connection_create_all(struct sim *sim);
void sim_connection_destroy_all(struct sim *sim);
/* At the end of a run: if the event is a piece that is on its way, it is freed. */
void sim_connection_forget(const struct sim_event *event);

/* ---- for clients ---- */

/* With a node that is not down, or with the gateway unless that is NULL: sim_gateway_accept() has to
 * follow then. Lives as long as the run. */
struct sim_connection *sim_connection_open(struct sim_node *node, struct sim_gateway *gateway);
/* The owner is told when bytes have arrived, and when the other side is gone. */
void sim_connection_tell(struct sim_connection *connection, void *owner, void (*on_bytes)(void *owner),
                         void (*on_end)(void *owner));
void sim_connection_send(struct sim_connection *connection, const uint8_t *bytes, size_t size);
/* The client closes it: it is told nothing more. The node sees it later. */
void sim_connection_close(struct sim_connection *connection);
/* Where the request with this number was carried out; the first one is 0. Behind a gateway this is known only
 * after sim_gateways_find_places(). */
struct sim_place sim_connection_place(const struct sim_connection *connection, uint64_t request);
/* At the end: its node is no member, or that process has ended. A gateway hides both. */
bool sim_connection_is_off_cluster(const struct sim_connection *connection);
bool sim_connection_has_lost_node(const struct sim_connection *connection);
/* The next one that a node has open, and has accepted. NULL: the first one; there is none. */
struct sim_connection *sim_connection_next_at(const struct sim_node *node,
                                              const struct sim_connection *after);

/* ---- for nodes and gateways ---- */

/* `applied`: what the node had applied. */
void sim_connection_reply(struct sim_connection *connection, const uint8_t *bytes, size_t size,
                          uint64_t applied);
/* The client learns, behind all replies, that this side is gone. */
void sim_connection_end(struct sim_connection *connection);

/* ---- for nodes ---- */

bool sim_connection_node_has_input(const struct sim_node *node);
/* These three are for struct replica_io. */
bool sim_connection_has_hung_up(int file_descriptor);
bool sim_connection_read_ahead(void *context);
bool sim_connection_has_unaccepted(void *node);
void sim_connection_node_reads(struct sim_node *node);
/* Connections whose last reply was taken are closed. */
void sim_connection_node_closes(struct sim_node *node);
void sim_connection_node_ended(struct sim_node *node);
/* The replica has replies for this connection. */
void sim_connection_on_ready(struct sim_connection *connection);

#endif
