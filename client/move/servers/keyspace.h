/* keyspace.h: which databases of a server have keys, and how many. */
#ifndef KEYSPACE_H
#define KEYSPACE_H

#include "wire.h"

/* As INFO keyspace, also from a service that lacks that section. With --database it has only that one, by
 * its number in the source. It is the wire's last reply. The wire may break, or select another database. */
const struct answer *keyspace_ask(struct wire *wire);

#endif
