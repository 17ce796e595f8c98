/* failing_disk.c: for LD_PRELOAD. Makes system calls on the files below $FAILING_DISK_DATA fail, and their
 * mapped pages give SIGBUS. failing_disk.py steers it through the file $FAILING_DISK_RULE, which both map.
 * So a rule outlives a restart. Each failure adds a line to the file $FAILING_DISK_RECORD.
 *
 * A page that is to fail loses its access rights. The SIGSEGV that follows is turned into the SIGBUS that the
 * kernel would send. /proc/self/maps still names the file and the offset.
 */
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum { BLOCK_BYTES = 4096, MAPPINGS_MAX = 32, FAILED_SYNCS_MAX = 256, NAME_BYTES = 128 };

/* The C library's function of this name. */
#define REAL(name)                                                                                           \
    (__extension__({                                                                                         \
        static void *_Atomic found;                                                                          \
        found = found != NULL ? found : dlsym(RTLD_NEXT, #name);                                             \
        (__typeof__(&(name)))found;                                                                          \
    }))

/* As in failing_disk.py. */
struct rule {
    _Atomic int64_t failures_left; /* 0: the disk is sound */
    _Atomic int64_t spared_left;   /* so many calls work first */
    int64_t error;
    int64_t inode;          /* 0: any */
    int64_t block;          /* -1: any */
    char calls[256];        /* each name between two blanks */
    char files[NAME_BYTES]; /* a pattern for the path below the data directory */
};

struct mapping {
    uint8_t *_Atomic begin; /* NULL: unused */
    size_t size;
    int rights;
    uint64_t inode;
    char name[NAME_BYTES];
};

static struct rule no_rule, *rule = &no_rule;
static const char *data, *record;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct mapping mappings[MAPPINGS_MAX];
static struct statx failed_syncs[FAILED_SYNCS_MAX];
static atomic_int failed_syncs_count;

/* ---- the rule ---- */

static void note(const char *call, const char *name)
{
    char line[2 * NAME_BYTES];
    const int file = REAL(open)(record, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    const int size = snprintf(line, sizeof line, "%s /%.127s\n", call, name);
    if (REAL(write)(file, line, (size_t)size) != size) {
        abort();
    }
    (void)REAL(close)(file);
}

static bool is_for_call(const char *call)
{
    const char *found = rule->failures_left > 0 ? strstr(rule->calls, call) : NULL;
    while (found != NULL && (found[-1] != ' ' || found[strlen(call)] != ' ')) {
        found = strstr(found + 1, call);
    }
    return found != NULL;
}

static bool is_for_file(const char *name, uint64_t inode)
{
    return name != NULL && fnmatch(rule->files, name, 0) == 0 &&
           (rule->inode == 0 || (uint64_t)rule->inode == inode);
}

static bool take_failure(const char *call, const char *name)
{
    if (atomic_fetch_sub(&rule->spared_left, 1) > 0 || atomic_fetch_sub(&rule->failures_left, 1) <= 0) {
        return false;
    }
    note(call, name);
    errno = (int)rule->error;
    return true;
}

/* NULL: it is not the node's. */
static const char *name_of_path(const char *path)
{
    const size_t size = strlen(data);
    if (strncmp(path, data, size) != 0 || (path[size] != '/' && path[size] != '\0')) {
        return NULL;
    }
    return path + size + (path[size] == '/' ? 1 : 0);
}

static const char *name_of_file(int file, char path[PATH_MAX])
{
    char link[32];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    const ssize_t size = readlink(link, path, PATH_MAX - 1);
    path[size < 0 ? 0 : size] = '\0';
    return name_of_path(path);
}

static struct statx examine(int file)
{
    struct statx information = {0};
    (void)statx(file, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &information);
    return information;
}

static bool path_fails(const char *call, const char *path)
{
    return is_for_call(call) && is_for_file(name_of_path(path), 0) && take_failure(call, name_of_path(path));
}

static bool file_fails(const char *call, int file)
{
    char path[PATH_MAX];
    const char *name = is_for_call(call) ? name_of_file(file, path) : NULL;
    return name != NULL && is_for_file(name, examine(file).stx_ino) && take_failure(call, name);
}

static bool read_fails(int file, off_t offset, size_t size)
{
    const int64_t begin = rule->block * BLOCK_BYTES;
    return (rule->block < 0 || (offset < begin + BLOCK_BYTES && offset + (off_t)size > begin)) &&
           file_fails("read", file);
}

/* Also notes it if this process syncs a file whose sync has failed. */
static bool sync_fails(const char *call, int file)
{
    char path[PATH_MAX];
    const struct statx now = examine(file);
    pthread_mutex_lock(&mutex);
    for (int i = 0; i < failed_syncs_count; i++) {
        const struct statx *failed = &failed_syncs[i];
        if (failed->stx_ino == now.stx_ino && failed->stx_btime.tv_sec == now.stx_btime.tv_sec &&
            failed->stx_btime.tv_nsec == now.stx_btime.tv_nsec && name_of_file(file, path) != NULL) {
            note("synced-again", name_of_path(path));
            break;
        }
    }
    const bool fails = file_fails(call, file);
    if (fails && failed_syncs_count < FAILED_SYNCS_MAX) {
        failed_syncs[failed_syncs_count++] = now;
    }
    pthread_mutex_unlock(&mutex);
    return fails;
}

static bool write_fails(int file)
{
    if (!is_for_call("write") && failed_syncs_count == 0) {
        return false;
    }
    const int flags = REAL(fcntl)(file, F_GETFL);
    return flags >= 0 && (flags & O_DSYNC) != 0 ? sync_fails("write", file) : file_fails("write", file);
}

/* ---- mapped pages ---- */

static void protect(const struct mapping *mapping)
{
    const int64_t block = rule->block;
    const size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    const size_t offset = block < 0 ? 0 : (size_t)block * BLOCK_BYTES / page_bytes * page_bytes;
    if (mapping->begin != NULL && is_for_call("page") && is_for_file(mapping->name, mapping->inode) &&
        offset < mapping->size) {
        (void)mprotect(mapping->begin + offset, block < 0 ? mapping->size : page_bytes, PROT_NONE);
    }
}

static void *watch_rule(void *unused)
{
    for (;;) {
        (void)nanosleep(&(struct timespec){.tv_nsec = 50L * 1000 * 1000}, NULL);
        pthread_mutex_lock(&mutex);
        for (int i = 0; i < MAPPINGS_MAX; i++) {
            protect(&mappings[i]);
        }
        pthread_mutex_unlock(&mutex);
    }
    return unused;
}

/* SIGBUS is blocked here. So it arrives where the page was touched. */
static void on_segv(int number, siginfo_t *info, void *context)
{
    const int reason = errno;
    const struct mapping *mapping = mappings;
    (void)context;
    while (
        mapping < mappings + MAPPINGS_MAX &&
        (mapping->begin == NULL || (uintptr_t)info->si_addr - (uintptr_t)mapping->begin >= mapping->size)) {
        mapping++;
    }
    if (mapping == mappings + MAPPINGS_MAX) {
        (void)signal(number, SIG_DFL);
    } else if (is_for_call("page") && is_for_file(mapping->name, mapping->inode) &&
               take_failure("page", mapping->name)) {
        siginfo_t bus = {.si_signo = SIGBUS, .si_code = BUS_ADRERR};
        bus.si_addr = info->si_addr;
        (void)REAL(syscall)(SYS_rt_tgsigqueueinfo, getpid(), gettid(), SIGBUS, &bus);
    } else {
        (void)mprotect(mapping->begin, mapping->size, mapping->rights);
    }
    errno = reason;
}

void *mmap(void *address, size_t size, int rights, int flags, int file, off_t offset)
{
    char path[PATH_MAX];
    const char *name = file < 0 ? NULL : name_of_file(file, path);
    void *begin = name != NULL && file_fails("mmap", file)
                      ? MAP_FAILED
                      : REAL(mmap)(address, size, rights, flags, file, offset);
    if (name == NULL || begin == MAP_FAILED) {
        return begin;
    }
    pthread_mutex_lock(&mutex);
    for (struct mapping *mapping = mappings; mapping < mappings + MAPPINGS_MAX; mapping++) {
        if (mapping->begin == NULL) {
            *mapping = (struct mapping){.size = size, .rights = rights, .inode = examine(file).stx_ino};
            (void)snprintf(mapping->name, sizeof mapping->name, "%.127s", name);
            mapping->begin = begin;
            protect(mapping);
            break;
        }
    }
    pthread_mutex_unlock(&mutex);
    return begin;
}

int munmap(void *begin, size_t size)
{
    pthread_mutex_lock(&mutex);
    for (int i = 0; i < MAPPINGS_MAX; i++) {
        mappings[i].begin = mappings[i].begin == begin ? NULL : mappings[i].begin;
    }
    pthread_mutex_unlock(&mutex);
    return REAL(munmap)(begin, size);
}

__attribute__((constructor)) static void begin_watching(void)
{
    struct sigaction action = {.sa_sigaction = on_segv, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    sigset_t before;
    pthread_t thread;
    const char *path = getenv("FAILING_DISK_RULE");
    const int file = path == NULL ? -1 : REAL(open)(path, O_RDWR | O_CLOEXEC);
    struct rule *mapped = REAL(mmap)(NULL, sizeof *rule, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    data = getenv("FAILING_DISK_DATA");
    record = getenv("FAILING_DISK_RECORD");
    if (mapped == MAP_FAILED || data == NULL || record == NULL) {
        abort();
    }
    rule = mapped;
    (void)REAL(close)(file);
    (void)sigfillset(&action.sa_mask);
    (void)sigaction(SIGSEGV, &action, NULL);
    (void)pthread_sigmask(SIG_SETMASK, &action.sa_mask, &before); /* the thread takes no signal */
    (void)pthread_create(&thread, NULL, watch_rule, NULL);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* ---- the calls ---- */

/* A function that returns -1 if `fails`. */
#define FAILING(type, name, parameters, fails, ...)                                                          \
    type name parameters                                                                                     \
    {                                                                                                        \
        return (fails) ? -1 : REAL(name)(__VA_ARGS__);                                                       \
    }

/* clang-format off */
FAILING(ssize_t, read, (int file, void *to, size_t size), read_fails(file, 0, size), file, to, size)
FAILING(ssize_t, pread, (int file, void *to, size_t size, off_t at),
        read_fails(file, at, size), file, to, size, at)
FAILING(ssize_t, preadv2, (int file, const struct iovec *to, int count, off_t at, int flags),
        read_fails(file, at, to->iov_len), file, to, count, at, flags)
FAILING(ssize_t, write, (int file, const void *from, size_t size), write_fails(file), file, from, size)
FAILING(ssize_t, pwrite, (int file, const void *from, size_t size, off_t at),
        write_fails(file), file, from, size, at)
FAILING(ssize_t, writev, (int file, const struct iovec *from, int count),
        write_fails(file), file, from, count)
FAILING(ssize_t, pwritev, (int file, const struct iovec *from, int count, off_t at),
        write_fails(file), file, from, count, at)
FAILING(int, fsync, (int file), sync_fails("fsync", file), file)
/* One that does not wait is only a hint. */
FAILING(int, sync_file_range, (int file, off_t at, off_t size, unsigned flags),
        (flags & SYNC_FILE_RANGE_WAIT_AFTER) != 0 && sync_fails("sync_file_range", file),
        file, at, size, flags)
FAILING(int, fallocate, (int file, int mode, off_t at, off_t size),
        file_fails("fallocate", file), file, mode, at, size)
FAILING(int, ftruncate, (int file, off_t size), file_fails("truncate", file), file, size)
FAILING(int, truncate, (const char *path, off_t size), path_fails("truncate", path), path, size)
FAILING(int, stat, (const char *path, struct stat *to), path_fails("stat", path), path, to)
FAILING(int, lstat, (const char *path, struct stat *to), path_fails("stat", path), path, to)
FAILING(int, fstat, (int file, struct stat *to), file_fails("stat", file), file, to)
FAILING(int, access, (const char *path, int mode), path_fails("access", path), path, mode)
FAILING(int, statfs, (const char *path, struct statfs *to), path_fails("statfs", path), path, to)
FAILING(int, fstatfs, (int file, struct statfs *to), file_fails("statfs", file), file, to)
FAILING(int, fstatvfs, (int file, struct statvfs *to), file_fails("statfs", file), file, to)
FAILING(int, mkdir, (const char *path, mode_t mode), path_fails("mkdir", path), path, mode)
FAILING(int, link, (const char *from, const char *to), path_fails("link", to), from, to)
FAILING(int, unlink, (const char *path), path_fails("unlink", path), path)
FAILING(int, rmdir, (const char *path), path_fails("rmdir", path), path)
FAILING(int, bind, (int file, __CONST_SOCKADDR_ARG to, socklen_t size),
        to.__sockaddr__->sa_family == AF_UNIX && path_fails("bind", to.__sockaddr_un__->sun_path),
        file, to, size)
/* clang-format on */

int open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    const mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    return path_fails("open", path) ? -1 : REAL(open)(path, flags, mode);
}

/* A compaction renames files that are mapped. */
int rename(const char *from, const char *to)
{
    if (path_fails("rename", from) || REAL(rename)(from, to) != 0) {
        return -1;
    }
    const char *before = name_of_path(from), *after = name_of_path(to);
    pthread_mutex_lock(&mutex);
    for (int i = 0; i < MAPPINGS_MAX && before != NULL && after != NULL; i++) {
        if (strcmp(mappings[i].name, before) == 0) {
            (void)snprintf(mappings[i].name, sizeof mappings[i].name, "%.127s", after);
        }
    }
    pthread_mutex_unlock(&mutex);
    return 0;
}

/* The file is closed all the same, as on Linux. */
int close(int file)
{
    const bool fails = file_fails("close", file);
    const int result = REAL(close)(file);
    return fails ? -1 : result;
}

DIR *opendir(const char *path)
{
    return path_fails("opendir", path) ? NULL : REAL(opendir)(path);
}

struct dirent *readdir(DIR *listing)
{
    const int reason = errno;
    if (file_fails("readdir", dirfd(listing))) {
        return NULL;
    }
    errno = reason;
    return REAL(readdir)(listing);
}

int fcntl(int file, int command, ...)
{
    va_list arguments;
    va_start(arguments, command);
    void *argument = va_arg(arguments, void *);
    va_end(arguments);
    const bool locks = command == F_SETLK || command == F_SETLKW || command == F_OFD_SETLK;
    return locks && file_fails("lock", file) ? -1 : REAL(fcntl)(file, command, argument);
}

/* kvd has an fdatasync() of its own, which comes here. */
long syscall(long number, ...)
{
    long words[6];
    va_list arguments;
    va_start(arguments, number);
    for (int i = 0; i < 6; i++) {
        words[i] = va_arg(arguments, long);
    }
    va_end(arguments);
    return number == SYS_fdatasync && sync_fails("fdatasync", (int)words[0])
               ? -1
               : REAL(syscall)(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}
