/* slow_volume.c: shows a directory as a disk that answers reads as a cloud's volume does.
 *
 *   slow_volume DIRECTORY MOUNT_POINT COUNTER
 *
 * A read takes 0.56 ms, and 32 are served at once. Writes and syncs get no delay. The kernel caches pages
 * above it, and writes them back later, as for any disk. The pages of DIRECTORY count against the memory of
 * this process, not against that of a reader. Bytes read are added up in the first 8 bytes of COUNTER.
 */
#define FUSE_USE_VERSION 312

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { READ_NS = 560000, READS_MAX = 32, SECOND_NS = 1000000000, NAMES_CACHED_S = 3600 };

struct volume {
    sem_t slots;
    _Atomic uint64_t *read_bytes;
};

/* FUSE's paths begin with a slash. DIRECTORY is the working directory. */
static const char *below(const char *path)
{
    return path[1] == '\0' ? "." : path + 1;
}

static int answer(ssize_t result)
{
    return result < 0 ? -errno : (int)result;
}

static void *on_init(struct fuse_conn_info *connection, struct fuse_config *config)
{
    connection->want |= FUSE_CAP_WRITEBACK_CACHE;
    connection->want &= ~(unsigned)FUSE_CAP_AUTO_INVAL_DATA;
    connection->max_background = connection->congestion_threshold = 2 * READS_MAX;
    config->kernel_cache = config->use_ino = config->hard_remove = config->nullpath_ok = 1;
    config->entry_timeout = config->attr_timeout = NAMES_CACHED_S;
    return fuse_get_context()->private_data;
}

static int on_read(const char *path, char *bytes, size_t size, off_t at, struct fuse_file_info *file)
{
    struct volume *volume = fuse_get_context()->private_data;
    struct timespec due;
    (void)path;
    while (sem_wait(&volume->slots) != 0) {
    }
    clock_gettime(CLOCK_MONOTONIC, &due);
    due.tv_sec += (due.tv_nsec + READ_NS) / SECOND_NS;
    due.tv_nsec = (due.tv_nsec + READ_NS) % SECOND_NS;
    const int result = answer(pread((int)file->fh, bytes, size, at));
    (void)clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, NULL);
    sem_post(&volume->slots);
    atomic_fetch_add(volume->read_bytes, size);
    return result;
}

/* The kernel itself does what the other flags ask for. It may read a file that is only written. */
static int on_create(const char *path, mode_t mode, struct fuse_file_info *file)
{
    const int opened = open(below(path), O_RDWR | (file->flags & (O_CREAT | O_EXCL | O_TRUNC)), mode);
    file->fh = (uint64_t)opened;
    return opened < 0 ? -errno : 0;
}

static int on_open(const char *path, struct fuse_file_info *file)
{
    return on_create(path, 0, file);
}

static int on_opendir(const char *path, struct fuse_file_info *file)
{
    const int opened = open(below(path), O_RDONLY | O_DIRECTORY);
    file->fh = (uint64_t)opened;
    return opened < 0 ? -errno : 0;
}

static int on_release(const char *path, struct fuse_file_info *file)
{
    (void)path;
    return answer(close((int)file->fh));
}

static int on_readdir(const char *path, void *list, fuse_fill_dir_t add, off_t at,
                      struct fuse_file_info *file, enum fuse_readdir_flags flags)
{
    DIR *directory = fdopendir(dup((int)file->fh));
    (void)path, (void)at, (void)flags;
    if (directory == NULL) {
        return -errno;
    }
    rewinddir(directory);
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        add(list, entry->d_name, NULL, 0, 0);
    }
    return answer(closedir(directory));
}

static int on_write(const char *path, const char *bytes, size_t size, off_t at, struct fuse_file_info *file)
{
    (void)path;
    return answer(pwrite((int)file->fh, bytes, size, at));
}

static int on_fsync(const char *path, int only_data, struct fuse_file_info *file)
{
    (void)path;
    return answer(only_data ? fdatasync((int)file->fh) : fsync((int)file->fh));
}

static int on_fallocate(const char *path, int mode, off_t at, off_t size, struct fuse_file_info *file)
{
    (void)path;
    return answer(fallocate((int)file->fh, mode, at, size));
}

static int on_truncate(const char *path, off_t size, struct fuse_file_info *file)
{
    return answer(file != NULL ? ftruncate((int)file->fh, size) : truncate(below(path), size));
}

static int on_getattr(const char *path, struct stat *information, struct fuse_file_info *file)
{
    return answer(file != NULL ? fstat((int)file->fh, information) : lstat(below(path), information));
}

static int on_chmod(const char *path, mode_t mode, struct fuse_file_info *file)
{
    return answer(file != NULL ? fchmod((int)file->fh, mode) : chmod(below(path), mode));
}

static int on_utimens(const char *path, const struct timespec times[2], struct fuse_file_info *file)
{
    return answer(file != NULL ? futimens((int)file->fh, times) : utimensat(AT_FDCWD, below(path), times, 0));
}

static int on_statfs(const char *path, struct statvfs *information)
{
    (void)path;
    return answer(statvfs(".", information));
}

static int on_mknod(const char *path, mode_t mode, dev_t device)
{
    return answer(mknod(below(path), mode, device));
}

static int on_mkdir(const char *path, mode_t mode)
{
    return answer(mkdir(below(path), mode));
}

static int on_remove(const char *path)
{
    return answer(remove(below(path)));
}

static int on_rename(const char *from, const char *to, unsigned flags)
{
    return answer(renameat2(AT_FDCWD, below(from), AT_FDCWD, below(to), flags));
}

static const struct fuse_operations OPERATIONS = {
    .init = on_init,
    .read = on_read,
    .create = on_create,
    .open = on_open,
    .opendir = on_opendir,
    .release = on_release,
    .releasedir = on_release,
    .readdir = on_readdir,
    .write = on_write,
    .fsync = on_fsync,
    .fsyncdir = on_fsync,
    .fallocate = on_fallocate,
    .truncate = on_truncate,
    .getattr = on_getattr,
    .chmod = on_chmod,
    .utimens = on_utimens,
    .statfs = on_statfs,
    .mknod = on_mknod,
    .mkdir = on_mkdir,
    .unlink = on_remove,
    .rmdir = on_remove,
    .rename = on_rename,
};

int main(int count, char **arguments)
{
    if (count != 4) {
        fputs("usage: slow_volume DIRECTORY MOUNT_POINT COUNTER\n", stderr);
        return 2;
    }
    struct volume volume = {.read_bytes = mmap(NULL, sizeof(uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED,
                                               open(arguments[3], O_RDWR), 0)};
    struct fuse_args options = FUSE_ARGS_INIT(1, arguments);
    struct fuse *fuse = fuse_new(&options, &OPERATIONS, sizeof OPERATIONS, &volume);
    if (volume.read_bytes == MAP_FAILED || fuse == NULL || chdir(arguments[1]) != 0 ||
        fuse_set_signal_handlers(fuse_get_session(fuse)) != 0 || fuse_mount(fuse, arguments[2]) != 0) {
        perror("slow_volume");
        return 1;
    }
    sem_init(&volume.slots, 0, READS_MAX);
    (void)prctl(PR_SET_TIMERSLACK, 1);
    struct fuse_loop_config *threads = fuse_loop_cfg_create();
    fuse_loop_cfg_set_max_threads(threads, 3 * READS_MAX); /* some are always left for writes */
    const int result = fuse_loop_mt(fuse, threads);
    fuse_unmount(fuse);
    return result < 0;
}
