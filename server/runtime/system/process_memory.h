/* process_memory.h: how much memory this process has. */
#ifndef PROCESS_MEMORY_H
#define PROCESS_MEMORY_H

#include <stdint.h>

/* Resident, mapped files included; 0: the system does not say. Reads a file of /proc. */
uint64_t process_memory_resident_bytes(void);
/* The same without mapped files. */
uint64_t process_memory_own_bytes(void);

/* What the machine has, the control groups of this process may use (a container's limit), or its address
 * space may be (ulimit -v), whichever is least. Reads files of /proc and /sys. */
uint64_t process_memory_limit_bytes(void);

/* Fits the C library's heaps to that limit. Call it before there are threads. */
void process_memory_set_heaps(void);

/* Keeps the code of the program and of its libraries in memory, as far as the system allows (ulimit -l). Else
 * the kernel drops it when data needs the room, and a thread blocks on the disk wherever it runs. */
void process_memory_lock_code(void);

#endif
