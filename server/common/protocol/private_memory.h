/* private_memory.h: memory for what clients send, which may be a password: core dumps leave it out. It comes
 * from the system by the page, and is for what is kept. */
#ifndef PRIVATE_MEMORY_H
#define PRIVATE_MEMORY_H

#include <stddef.h>

/* NULL: the system gives no more. */
void *private_memory_map(size_t size);
void private_memory_unmap(void *bytes, size_t size);

/* A copy leaves what it copied in registers, and a core has those of all threads. Call this before a thread
 * sleeps that has copied such bytes. */
void private_memory_wipe_registers(void);

#endif
