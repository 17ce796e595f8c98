/* sim_memory.c: see sim_memory.h. The linker sends all of kvsim's allocations here. */
#include "sim_memory.h"

#include "application.h"
#include "replica_state.h"

#include <inttypes.h>
#include <malloc.h>

static _Thread_local struct sim_node *turning;
static bool is_ignoring;

static void count(int64_t bytes)
{
    struct sim_node *node = turning;
    if (node == NULL || is_ignoring || !node->replica->is_within_entry) {
        return;
    }
    struct sim_entry_memory *memory = &node->entry_memory;
    const uint64_t index = node->replica->application->entry.id.index;
    memory->bytes = (memory->index == index ? memory->bytes : 0) + bytes;
    memory->index = index;
    if (memory->bytes > memory->most_bytes) {
        memory->most_bytes = memory->bytes;
        memory->most_index = index;
    }
}

static void *counted(void *block, size_t old_bytes)
{
    count((int64_t)malloc_usable_size(block) - (int64_t)old_bytes);
    return block;
}

void *real_malloc(size_t size) __asm__("__real_malloc");
void *real_calloc(size_t items, size_t size) __asm__("__real_calloc");
void *real_aligned_alloc(size_t alignment, size_t size) __asm__("__real_aligned_alloc");
void *real_realloc(void *block, size_t size) __asm__("__real_realloc");
void *real_reallocarray(void *block, size_t items, size_t size) __asm__("__real_reallocarray");
void real_free(void *block) __asm__("__real_free");
void *sim_malloc(size_t size) __asm__("__wrap_malloc");
void *sim_calloc(size_t items, size_t size) __asm__("__wrap_calloc");
void *sim_aligned_alloc(size_t alignment, size_t size) __asm__("__wrap_aligned_alloc");
void *sim_realloc(void *block, size_t size) __asm__("__wrap_realloc");
void *sim_reallocarray(void *block, size_t items, size_t size) __asm__("__wrap_reallocarray");
void sim_free(void *block) __asm__("__wrap_free");

__attribute__((used)) void *sim_malloc(size_t size)
{
    return counted(real_malloc(size), 0);
}

__attribute__((used)) void *sim_calloc(size_t items, size_t size)
{
    return counted(real_calloc(items, size), 0);
}

__attribute__((used)) void *sim_aligned_alloc(size_t alignment, size_t size)
{
    return counted(real_aligned_alloc(alignment, size), 0);
}

__attribute__((used)) void *sim_realloc(void *block, size_t size)
{
    const size_t old_bytes = malloc_usable_size(block);
    return counted(real_realloc(block, size), old_bytes);
}

__attribute__((used)) void *sim_reallocarray(void *block, size_t items, size_t size)
{
    const size_t old_bytes = malloc_usable_size(block);
    return counted(real_reallocarray(block, items, size), old_bytes);
}

__attribute__((used)) void sim_free(void *block)
{
    count(-(int64_t)malloc_usable_size(block));
    real_free(block);
}

void sim_memory_ignore(bool ignores)
{
    is_ignoring = ignores;
}

void sim_memory_begin_turn(struct sim_node *node)
{
    turning = node;
}

void sim_memory_end_turn(struct sim_node *node)
{
    const struct sim_entry_memory *memory = &node->entry_memory;
    turning = NULL;
    if (memory->most_bytes > SIM_ENTRY_BYTES_MAX) {
        sim_fail(node->sim, SIM_CORRECTNESS, "node %" PRIu64 " allocates %" PRId64 " MiB for entry %" PRIu64,
                 node->id, memory->most_bytes >> 20, memory->most_index);
    }
}
