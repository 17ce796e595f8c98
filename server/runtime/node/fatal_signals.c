/* fatal_signals.c: see fatal_signals.h.
 *
 * The handlers call nothing that takes a lock. The main thread has a stack for them, because its own may have
 * overflowed.
 */
#include "fatal_signals.h"

#include "crash_note.h"
#include "lmdb_code.h"
#include "mapped_files.h"
#include "replica.h"
#include "self_repair.h"
#include "storage_error.h"

#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <ucontext.h>
#include <unistd.h>

static const char PAGE_UNREAD[] = "kvd: a file that is mapped into memory cannot be read (SIGBUS): it was "
                                  "altered or cut short, or the disk fails.\n";

static const char PAGE_UNWRITTEN[] =
    "kvd: the disk has failed a file that is mapped into memory (SIGBUS). It may "
    "be full. Start the node again when it works. The file: ";

static const char PAGES_DAMAGED[] = "kvd: LMDB used memory that is not there (SIGSEGV): a file of the data "
                                    "may have been altered, or copied while a node ran on it.\n";

struct explained {
    int number;
    const char *line;
};

static const struct explained explained[] = {
    {SIGSEGV,
     "kvd: memory that is not there was used (SIGSEGV): a bug of kvd, or somebody sent the signal.\n"},
    {SIGBUS, "kvd: ended by SIGBUS: a bug of kvd, faulty memory, or somebody sent the signal.\n"},
    {SIGABRT, "kvd: ended by SIGABRT: what it said before is the cause; if nothing, it got no memory, or "
              "somebody sent the signal.\n"},
    {SIGSYS, "kvd: a system call was forbidden (SIGSYS): see the filter under which it runs, as "
             "SystemCallFilter= of systemd or the seccomp profile of the container.\n"},
    {SIGXCPU, "kvd: the processor time that it may use is used up (SIGXCPU): see ulimit -t.\n"},
    {SIGTERM, "kvd: ended by SIGTERM.\n"}, /* a node that has started takes it, and SIGINT, in another way */
    {SIGINT, "kvd: ended by SIGINT.\n"},
    {SIGQUIT, "kvd: ended by SIGQUIT; to stop a node cleanly, send SIGTERM.\n"},
    {SIGILL, "kvd: ended by SIGILL: this processor does not know an instruction, or a bug of kvd.\n"},
    {SIGFPE, "kvd: ended by SIGFPE: a bug of kvd, or somebody sent the signal.\n"},
    {SIGTRAP, "kvd: ended by SIGTRAP, which somebody sent.\n"},
    {SIGALRM, "kvd: ended by SIGALRM, which somebody sent.\n"},
    {SIGVTALRM, "kvd: ended by SIGVTALRM, which somebody sent.\n"},
    {SIGPROF, "kvd: ended by SIGPROF, which somebody sent.\n"},
    {SIGIO, "kvd: ended by SIGIO, which somebody sent.\n"},
    {SIGPWR, "kvd: ended by SIGPWR, which somebody sent.\n"},
    {SIGSTKFLT, "kvd: ended by SIGSTKFLT, which somebody sent.\n"},
};

static void say(const char *line)
{
    ssize_t written = write(STDERR_FILENO, line, strlen(line));

    (void)written;
}

/* LMDB follows the numbers on its pages without a doubt. */
static bool is_in_lmdb(const ucontext_t *context)
{
#if defined(__x86_64__)
    const uintptr_t place = (uintptr_t)context->uc_mcontext.gregs[REG_RIP];
#elif defined(__aarch64__)
    const uintptr_t place = (uintptr_t)context->uc_mcontext.pc;
#else
    const uintptr_t place = 0;
    (void)context;
#endif
    return lmdb_code_holds((const void *)place);
}

/* One thread tells what has failed. The others wait for the end of the process. */
static struct self_repair_failure *take_failure(void)
{
    static struct self_repair_failure failure = {.status = STORAGE_CORRUPT};
    static atomic_bool is_taken;

    while (atomic_exchange(&is_taken, true)) {
        (void)pause();
    }
    return &failure;
}

static _Noreturn void restart_or_end(const struct self_repair_failure *failure)
{
    self_repair_restart(failure);
    say("kvd: if the files of a node are damaged, kvd salvage FILE saves their sound keys.\n");
    _exit(REPLICA_EXIT_CORRUPT);
}

static _Noreturn void end_for_lmdb(void)
{
    struct self_repair_failure *failure = take_failure();

    failure->part = storage_part_in_use();
    failure->what = (struct storage_error){"LMDB crashes over the pages of a file"};
    restart_or_end(failure);
}

static enum storage_part part_of(const char *path)
{
    const char *name = strrchr(path, '/');
    const char *folder = name == NULL ? NULL : memrchr(path, '/', (size_t)(name - path));

    if (folder == NULL || strcmp(name, "/data.mdb") != 0) {
        return STORAGE_PART_NONE;
    }
    return strcmp(folder, "/log/data.mdb") == 0 ? STORAGE_PART_LOG : STORAGE_PART_MAP;
}

/* Log and map are only read through memory. Other files are written so, as lock.mdb is, and a file system
 * that copies on write needs a new block each time. */
static _Noreturn void end_for_page(const void *address)
{
    struct self_repair_failure *failure = take_failure();

    (void)close(STDIN_FILENO); /* the process may have no other descriptor left */
    if (mapped_files_find(address, failure->file, sizeof failure->file, &failure->offset)) {
        failure->part = part_of(failure->file);
    }
    if (failure->part == STORAGE_PART_NONE) {
        say(PAGE_UNWRITTEN);
        say(failure->file[0] != '\0' ? failure->file : "not known");
        say("\n");
        _exit(REPLICA_EXIT_DISK);
    }
    say(PAGE_UNREAD);
    restart_or_end(failure);
}

/* A disk that fails gives several threads their signals at once, so the handler stays in place until it is
 * known that this is another one. What is raised then ends the process when this returns. But the first
 * process of a container is spared by the default action of a signal that somebody sent. */
static void on_fatal(int number, siginfo_t *info, void *context)
{
    const char *line = "kvd: ended by a real-time signal, which somebody sent.\n";

    for (size_t i = 0; i < sizeof explained / sizeof *explained; i++) {
        line = explained[i].number == number ? explained[i].line : line;
    }
    if (number == SIGBUS && info->si_code == BUS_ADRERR) {
        end_for_page(info->si_addr);
    }
    if (number == SIGSEGV && info->si_code > 0 && is_in_lmdb(context)) { /* above 0: nobody has sent it */
        say(PAGES_DAMAGED);
        end_for_lmdb();
    }
    if (number == SIGABRT && storage_has_fatal_damage()) {
        end_for_lmdb();
    }
    (void)signal(number, SIG_DFL);
    say(line);
    crash_note_on_signal(say);
    if (info->si_code == SI_USER && getpid() == 1) {
        _exit(128 + number); /* as a shell reports it */
    }
    (void)raise(number);
}

static void handle(int number, struct sigaction action)
{
    struct sigaction before;

    if (sigaction(number, NULL, &before) != 0) {
        abort();
    }
    if (before.sa_handler == SIG_DFL && sigaction(number, &action, NULL) != 0) {
        abort();
    }
}

/* A sanitizer has one already. */
static void provide_stack(void)
{
    static char bytes[64 * 1024];
    stack_t before;

    if (sigaltstack(NULL, &before) == 0 && (before.ss_flags & SS_DISABLE) != 0) {
        (void)sigaltstack(&(stack_t){.ss_sp = bytes, .ss_size = sizeof bytes}, NULL);
    }
}

void fatal_signals_explain(void)
{
    const struct sigaction ignored = {.sa_handler = SIG_IGN};
    const struct sigaction fatal = {.sa_sigaction = on_fatal, .sa_flags = (int)(SA_SIGINFO | SA_ONSTACK)};

    provide_stack();
    handle(SIGUSR1, ignored);
    handle(SIGUSR2, ignored);
    handle(SIGXFSZ, ignored);
    for (size_t i = 0; i < sizeof explained / sizeof *explained; i++) {
        handle(explained[i].number, fatal);
    }
    for (int number = SIGRTMIN; number <= SIGRTMAX; number++) {
        handle(number, fatal);
    }
}
