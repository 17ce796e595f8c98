/* test_lmdb_code.c: whose code has crashed. */
#include "lmdb_code.h"
#include "unit_test.h"

#include <lmdb.h>
#include <signal.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <xxhash.h>

enum { FORBIDDEN_BYTES = 65536 };

static sigjmp_buf after_crash;
static volatile sig_atomic_t was_in_lmdb;

static void on_crash(int number, siginfo_t *info, void *context)
{
    const mcontext_t *registers = &((const ucontext_t *)context)->uc_mcontext;

    (void)number;
    (void)info;
#if defined(__x86_64__)
    was_in_lmdb = lmdb_code_holds((const void *)registers->gregs[REG_RIP]);
#else
    was_in_lmdb = lmdb_code_holds((const void *)registers->pc);
#endif
    siglongjmp(after_crash, 1);
}

static bool crashes_in_lmdb(void (*use)(void *))
{
    const struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO};
    void *forbidden = mmap(NULL, FORBIDDEN_BYTES, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    struct sigaction before;

    assert_ptr_not_equal(forbidden, MAP_FAILED);
    assert_int_equal(sigaction(SIGSEGV, &action, &before), 0);
    if (sigsetjmp(after_crash, 1) == 0) {
        use(forbidden);
        fail_msg("it has not crashed");
    }
    assert_int_equal(sigaction(SIGSEGV, &before, NULL), 0);
    assert_int_equal(munmap(forbidden, FORBIDDEN_BYTES), 0);
    return was_in_lmdb != 0;
}

static void use_as_cursor(void *memory)
{
    MDB_val key, value;

    (void)mdb_cursor_get(memory, &key, &value, MDB_FIRST);
}

/* LMDB keeps the functions of environments in a section of their own. */
static void use_as_environment(void *memory)
{
    unsigned flags;

    (void)mdb_env_get_flags(memory, &flags);
}

static void write_here(void *memory)
{
    *(volatile char *)memory = 1;
}

static void use_in_another_library(void *memory)
{
    (void)XXH64_reset(memory, 0);
}

TEST(a_crash_in_lmdb_is_known)
{
    assert_true(crashes_in_lmdb(use_as_cursor));
    assert_true(crashes_in_lmdb(use_as_environment));
}

TEST(other_crashes_are_not_blamed_on_lmdb)
{
    assert_false(crashes_in_lmdb(write_here));
    assert_false(crashes_in_lmdb(use_in_another_library));
    assert_false(lmdb_code_holds(NULL));
    assert_false(lmdb_code_holds(&state));
}
