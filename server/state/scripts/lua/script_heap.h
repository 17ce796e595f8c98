/* script_heap.h: the memory of one Lua interpreter: limited, and put back to a saved state in one copy.
 *
 * Building an interpreter and loading a script take longer than most scripts run. So they are done once, and
 * saved as an *image*. Each run begins with script_heap_restore(), which copies one of 40 KiB or more back
 * to the same addresses. Nothing that a script leaves behind can be seen by the next one, and no script needs
 * to be cleaned up after.
 *
 * Small blocks lie in an arena: a range of addresses that is reserved once, and takes memory as it is used.
 * Freed ones are kept in lists by size. Larger blocks, and small ones that find no room in the arena, come
 * from malloc(). All of a run together take at most twice bytes_max, of which half can be blocks that are
 * free, but of another size than what is asked for.
 *
 * What is full is told by NULL, never by abort(): Lua turns it into an error of the script.
 */
#ifndef SCRIPT_HEAP_H
#define SCRIPT_HEAP_H

#include "byte_buffer.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

enum { SCRIPT_HEAP_SMALL_BYTES = 1024, SCRIPT_HEAP_STEP_BYTES = 16 };

struct script_heap_link {
    LIST_ENTRY(script_heap_link) in_heap;
};

/* What is where in the arena. */
struct script_heap_state {
    size_t arena_used; /* bytes at the front that were given out at least once */
    size_t bytes;      /* that the interpreter has now, in the arena and outside */
    void *free_blocks[SCRIPT_HEAP_SMALL_BYTES / SCRIPT_HEAP_STEP_BYTES];
};

struct script_heap {
    uint8_t *arena;
    size_t arena_bytes;
    size_t watched_bytes; /* at its front, by the address sanitizer */
    size_t bytes_max;     /* of the interpreter */
    struct script_heap_state state;
    LIST_HEAD(, script_heap_link) large; /* the blocks from malloc() */
    bool is_for_image;                   /* then large blocks lie in the arena, too */
};

void script_heap_init(struct script_heap *heap, size_t bytes_max);
void script_heap_deinit(struct script_heap *heap);

/* A lua_Alloc: gives, resizes and frees blocks. NULL: the limit is reached, or the system has no memory. A
 * block that shrinks always succeeds. */
void *script_heap_resize(void *heap, void *block, size_t old_bytes, size_t new_bytes);

/* Appends an image of all that is there. False: some of it has found no room in the arena. */
bool script_heap_save(const struct script_heap *heap, struct byte_buffer *image);
/* Gives back what a run has taken beyond the usual. Only a restore may follow. */
void script_heap_release(struct script_heap *heap);
void script_heap_restore(struct script_heap *heap, const uint8_t *image);

#endif
