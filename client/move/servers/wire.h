/* wire.h: a pipelined connection to Redis or to kvd's leader.
 *
 * A wire *breaks* when its connection is lost, or when a server says "not now" or "not here". From then on
 * each reply is an error with the reason, until it is opened again. So callers check once, after a batch.
 * Formats are those of words.h.
 */
#ifndef WIRE_H
#define WIRE_H

#include "answer_parts.h"
#include "node_access.h"
#include "words.h"

struct shard;

struct wire {
    struct move *move;
    struct node_connection connection;
    uint64_t timeout_ms; /* for each reply */
    uint64_t database;   /* that is selected */
    bool is_broken, is_denied, is_kvd;
    const struct shard *shard; /* whose primary it leads to; may be NULL */
    char name[ENDPOINT_TEXT_BYTES_MAX];
    char error[1024];
    struct words words;
    struct byte_buffer out;
    struct answer answer;
};

/* It begins broken. */
void wire_init(struct wire *wire, struct move *move);
void wire_deinit(struct wire *wire);
bool wire_open(struct wire *wire, const struct node_access *access, const struct endpoint *address);
void wire_break(struct wire *wire, const char *reason);
/* Ends kvcli if it is broken. */
void wire_require(struct wire *wire);

void wire_add(struct wire *wire, const char *format, ...) MOVE_FORMAT(2);
/* Sends `out`, without waiting for replies. */
void wire_send(struct wire *wire);
/* Sends, and returns the next reply. It is valid until the next one. */
const struct answer *wire_take(struct wire *wire);
const struct answer *wire_ask(struct wire *wire, const char *format, ...) MOVE_FORMAT(2);
/* The same, but a refusal ends kvcli. The wire may still break. */
const struct answer *wire_demand(struct wire *wire, const char *format, ...) MOVE_FORMAT(2);
/* The last reply, which the caller owns from here on. */
struct answer wire_keep(struct wire *wire);
/* The number that a database of the source has at this server. */
static inline uint64_t wire_database_for(const struct wire *wire, uint64_t database)
{
    return wire->is_kvd && wire->move->has_one_database ? wire->move->database_in_kvd : database;
}
/* By the source's number. Only while no reply is outstanding. */
void wire_select(struct wire *wire, uint64_t database);
/* Waits so long for more bytes in connection.reader.input. False: none came. */
bool wire_read(struct wire *wire, uint64_t wait_ms);

/* ---- kvd ---- */

/* Opens it to the leader if it is broken. False: none was found within --timeout. */
bool wire_try_kvd(struct wire *wire);
/* The same, but it waits if move->waits_for_kvd, and ends kvcli otherwise. */
void wire_reach_kvd(struct wire *wire);
/* For a command that may be repeated: the wire is not broken afterwards. */
const struct answer *wire_ask_kvd(struct wire *wire, const char *format, ...) MOVE_FORMAT(2);
/* The same for wire->words. */
const struct answer *wire_ask_kvd_words(struct wire *wire);

#endif
