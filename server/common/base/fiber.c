/* fiber.c: see fiber.h. The address and thread sanitizers have to be told of each change of stacks. */
#undef _FORTIFY_SOURCE /* with it, longjmp() to another stack aborts */
#include "fiber.h"

#include "allocate.h"

#include <assert.h>
#include <setjmp.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

#if defined(__SANITIZE_ADDRESS__)
#define HAS_ADDRESS_SANITIZER 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HAS_ADDRESS_SANITIZER 1
#endif
#endif
#if defined(__SANITIZE_THREAD__)
#define HAS_THREAD_SANITIZER 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define HAS_THREAD_SANITIZER 1
#endif
#endif

#ifdef HAS_ADDRESS_SANITIZER
#include <sanitizer/common_interface_defs.h>
#endif
#ifdef HAS_THREAD_SANITIZER
#include <sanitizer/tsan_interface.h>
#endif

/* As much as a program's first thread has: memory is taken as it is used. */
enum { STACK_BYTES = 8 * 1024 * 1024 };

/* One of the two sides: the function's, or its caller's. */
struct side {
    ucontext_t context;
    sigjmp_buf place; /* where it goes on */
    bool has_place;
    /* For the sanitizers: */
    const void *stack;
    size_t stack_bytes;
    void *frames; /* that the address sanitizer keeps of it while it does not run */
    void *thread; /* what the thread sanitizer takes it for */
};

struct fiber {
    struct side inside, outside;
    uint8_t *stack; /* its first page may not be used */
    size_t page_bytes;
    void (*function)(void *context);
    void *function_context;
    bool is_running, is_begun;
};

struct fiber *fiber_create(void)
{
    struct fiber *fiber = allocate_zeroed(1, sizeof *fiber);
    fiber->page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    fiber->stack = mmap(NULL, fiber->page_bytes + STACK_BYTES, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    if (fiber->stack == MAP_FAILED || mprotect(fiber->stack, fiber->page_bytes, PROT_NONE) != 0) {
        abort();
    }
    fiber->inside.stack = fiber->stack + fiber->page_bytes;
    fiber->inside.stack_bytes = STACK_BYTES;
#ifdef HAS_THREAD_SANITIZER
    fiber->inside.thread = __tsan_create_fiber(0);
#endif
    return fiber;
}

void fiber_destroy(struct fiber *fiber)
{
    if (fiber == NULL) {
        return;
    }
    assert(!fiber->is_begun);
#ifdef HAS_THREAD_SANITIZER
    __tsan_destroy_fiber(fiber->inside.thread);
#endif
    (void)munmap(fiber->stack, fiber->page_bytes + STACK_BYTES);
    free(fiber);
}

/* The first thing that a side does when it runs again. */
static void arrive(struct side *here, struct side *before)
{
#ifdef HAS_ADDRESS_SANITIZER
    __sanitizer_finish_switch_fiber(here->frames, &before->stack, &before->stack_bytes);
#endif
    (void)here;
    (void)before;
}

static void change(struct side *from, struct side *to)
{
#ifdef HAS_ADDRESS_SANITIZER
    __sanitizer_start_switch_fiber(&from->frames, to->stack, to->stack_bytes);
#endif
#ifdef HAS_THREAD_SANITIZER
    from->thread = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(to->thread, 0);
#endif
#if defined(HAS_ADDRESS_SANITIZER) || defined(HAS_THREAD_SANITIZER)
    const int result = swapcontext(&from->context, &to->context);
    assert(result == 0);
#else
    from->has_place = true;
    if (sigsetjmp(from->place, 0) == 0) { /* swapcontext() would make a system call each time */
        if (to->has_place) {
            siglongjmp(to->place, 1);
        }
        (void)setcontext(&to->context);
        abort();
    }
#endif
    arrive(from, to);
}

/* makecontext() hands over nothing larger than int. */
static void enter(unsigned upper, unsigned lower)
{
    struct fiber *fiber =
        (struct fiber *)((uintptr_t)upper << 32 | lower); /* NOLINT(performance-no-int-to-ptr) */
    arrive(&fiber->inside, &fiber->outside);
    for (;;) {
        fiber->function(fiber->function_context);
        fiber->is_begun = false;
        change(&fiber->inside, &fiber->outside);
    }
}

static bool run(struct fiber *fiber)
{
    assert(!fiber->is_running);
    fiber->is_running = true;
    change(&fiber->outside, &fiber->inside);
    fiber->is_running = false;
    return !fiber->is_begun;
}

bool fiber_begin(struct fiber *fiber, void (*function)(void *context), void *context)
{
    assert(!fiber->is_begun);
    if (fiber->function == NULL) { /* for the first time */
        const uintptr_t address = (uintptr_t)fiber;
        const int result = getcontext(&fiber->inside.context);
        assert(result == 0);
        fiber->inside.context.uc_stack.ss_sp = fiber->stack + fiber->page_bytes;
        fiber->inside.context.uc_stack.ss_size = STACK_BYTES;
        makecontext(&fiber->inside.context, (void (*)(void))enter, 2, (unsigned)(address >> 32),
                    (unsigned)address);
    }
    fiber->function = function;
    fiber->function_context = context;
    fiber->is_begun = true;
    return run(fiber);
}

bool fiber_go_on(struct fiber *fiber)
{
    assert(fiber->is_begun);
    return run(fiber);
}

void fiber_pause(struct fiber *fiber)
{
    assert(fiber->is_running && fiber->is_begun);
    change(&fiber->inside, &fiber->outside);
}
