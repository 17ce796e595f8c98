/* rclone_config.c: see rclone_config.h. */
#include "rclone_config.h"

#include "allocate.h"
#include "storage_file.h"

#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define MEMORY_PLACE     "/dev/shm"
#define DIRECTORY_PREFIX "kvcli-rclone."

enum { FILE_BYTES_MAX = 16 << 20 };

/* rclone puts a new file in its place. */
static bool can_be_replaced(const char *path)
{
    char *target = realpath(path, NULL);
    const bool can = target != NULL && access(target, W_OK) == 0 && access(dirname(target), W_OK) == 0;
    free(target);
    return can;
}

static int open_directory(const char *path)
{
    return open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* A directory that is still empty may be about to get its lock. */
static void remove_abandoned(const char *place)
{
    char *pattern = allocate_format("%s/" DIRECTORY_PREFIX "*/*", place);
    glob_t files = {0};
    (void)glob(pattern, GLOB_NOSORT, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        const char *directory = dirname(files.gl_pathv[i]);
        const int lock = open_directory(directory);
        struct stat information;
        if (lock >= 0 && fstat(lock, &information) == 0 && information.st_uid == geteuid() &&
            flock(lock, LOCK_EX | LOCK_NB) == 0) {
            (void)!storage_remove_directory(directory, &(struct storage_error){{0}});
        }
        storage_close_file(lock);
    }
    globfree(&files);
    free(pattern);
}

/* In a session of its own, so that a signal to kvcli's group misses it. */
static void start_remover(struct rclone_config *config)
{
    char shell[] = "sh", option[] = "-c";
    char script[] = "trap '' HUP INT TERM; read -r line; command -p rm -rf -- \"$0\"";
    char *const words[] = {shell, option, script, config->directory, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    (void)posix_spawn_file_actions_init(&files);
    (void)posix_spawnattr_init(&attributes);
    if (posix_spawn_file_actions_adddup2(&files, ends[0], STDIN_FILENO) != 0 ||
        posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID) != 0 ||
        posix_spawn(&config->remover, "/bin/sh", &files, &attributes, words, environ) != 0) {
        config->remover = 0;
    }
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&files);
    storage_close_file(ends[0]);
    config->lifeline = ends[1];
}

static void remove_copy(struct rclone_config *config)
{
    if (config->directory != NULL) {
        (void)!storage_remove_directory(config->directory, &(struct storage_error){{0}});
    }
    if (config->remover != 0) {
        (void)kill(config->remover, SIGKILL);
        (void)waitpid(config->remover, NULL, 0);
    }
    storage_close_file(config->lifeline);
    storage_close_file(config->lock);
    free(config->directory);
    *config = (struct rclone_config){.option = config->option, .lock = -1, .lifeline = -1};
}

static bool try_copy(struct rclone_config *config, const char *text, const char *place)
{
    config->directory = allocate_format("%s/" DIRECTORY_PREFIX "XXXXXX", place);
    if (mkdtemp(config->directory) == NULL) {
        free(config->directory);
        config->directory = NULL;
        return false;
    }
    start_remover(config);
    config->lock = open_directory(config->directory);
    char *path = allocate_format("%s/rclone.conf", config->directory);
    if (flock(config->lock, LOCK_EX) == 0 &&
        storage_replace_text(path, text, &(struct storage_error){{0}}) == STORAGE_OK) {
        config->option = allocate_format("--config=%s", path);
    } else {
        remove_copy(config);
    }
    free(path);
    return config->option != NULL;
}

/* The copy has keys, so it goes into memory if possible. Without a copy, rclone is only slower. */
void rclone_config_init(struct rclone_config *config)
{
    const char *named = getenv("RCLONE_CONFIG"), *path = named != NULL ? named : RCLONE_CONFIG_PATH;
    const char *other_place = getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/tmp";
    struct stat information;
    *config = (struct rclone_config){.lock = -1, .lifeline = -1};
    remove_abandoned(MEMORY_PLACE);
    remove_abandoned(other_place);
    if (access(path, R_OK) != 0) {
        return;
    }
    if (!can_be_replaced(path) && stat(path, &information) == 0 && S_ISREG(information.st_mode) &&
        information.st_size < FILE_BYTES_MAX) {
        const size_t room = (size_t)information.st_size + 1;
        char *text = allocate(room);
        if (storage_read_text(path, text, room, &(struct storage_error){{0}}) == STORAGE_OK &&
            !try_copy(config, text, MEMORY_PLACE)) {
            (void)try_copy(config, text, other_place);
        }
        free(text);
    }
    if (config->option == NULL && named == NULL) {
        config->option = allocate_format("--config=%s", path);
    }
}

void rclone_config_deinit(struct rclone_config *config)
{
    remove_copy(config);
    free(config->option);
}
