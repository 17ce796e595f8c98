/* bus_stage.h: a real node 1 of a cluster of three, whose bus the test meets in the place of node 2 and of
 * strangers. What is not as it should be fails the test. */
#ifndef BUS_STAGE_H
#define BUS_STAGE_H

#include "bus_message.h"
#include "bus_proof.h"
#include "runtime_child.h"

#include <stdbool.h>
#include <stdint.h>

#define BUS_STAGE_SECRET "a secret of some length"
extern const struct bus_secret bus_stage_secret; /* the same */

struct bus_stage {
    struct runtime_child child;
    uint16_t bus_port;      /* of node 1 */
    int listening;          /* of the test, as node 2 */
    struct bus_hello hello; /* what node 1 said when it dialled us */
};

/* Node 1 runs, with this secret or, for NULL, none, and has said hello to us once (we hung up). */
void bus_stage_start(struct bus_stage *stage, const char *secret);
void bus_stage_stop(struct bus_stage *stage);
/* The next connection that node 1 dials. */
int bus_stage_accept(const struct bus_stage *stage);

/* ---- frames over sockets ---- */

void bus_stage_say(int file, const struct bus_message *message);
/* False: the other side closed. */
bool bus_stage_hear(int file, struct bus_message *message);
/* Of node 1, to node 2. */
void bus_stage_expect_hello(int file, struct bus_message *message);
/* These two close `file`. */
void bus_stage_expect_closed(int file);
void bus_stage_expect_refused(int file, enum bus_refusal code);

/* ---- what node 2 says ---- */

/* A hello that node 1 has nothing against. */
struct bus_message bus_stage_hello(const struct bus_stage *stage);
/* The nonce of node 1 is missing still. */
struct bus_proof_subject bus_stage_proof_subject(const struct bus_message *hello);
/* The hello shows that node 2 knows the secret. */
void bus_stage_add_mark(struct bus_message *hello);

#endif
