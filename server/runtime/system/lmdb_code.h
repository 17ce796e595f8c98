/* lmdb_code.h: tells whether an instruction is LMDB's, so that a crash in LMDB is not taken for one in
 * kvd. */
#ifndef LMDB_CODE_H
#define LMDB_CODE_H

#include <stdbool.h>

/* What LMDB calls, such as memcpy(), is not its code. Safe in a signal handler. */
bool lmdb_code_holds(const void *address);

#endif
