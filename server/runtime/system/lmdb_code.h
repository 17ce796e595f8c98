/* lmdb_code.h: tells whether an instruction is LMDB's, so that a crash in LMDB is not taken for one in
 * kvd. */
#ifndef LMDB_CODE_H
#define LMDB_CODE_H

#include <stdbool.h>

/* LMDB may be a shared library of any name, or linked in with lmdb_code.ld. If it is linked in without
 * that script, no address is LMDB's. What LMDB calls, such as memcpy(), is not its code. Safe in a signal
 * handler. */
bool lmdb_code_holds(const void *address);

#endif
