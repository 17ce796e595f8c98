/* rclone_config.c: see rclone_config.h. */
#include "rclone_config.h"

#include "allocate.h"
#include "storage_file.h"

#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { FILE_BYTES_MAX = 16 << 20 };

/* rclone puts a new file in its place. */
static bool can_be_replaced(const char *path)
{
    char *target = realpath(path, NULL);
    const bool can = target != NULL && access(target, W_OK) == 0 && access(dirname(target), W_OK) == 0;
    free(target);
    return can;
}

static void remove_copy(struct rclone_config *config)
{
    if (config->directory != NULL) {
        (void)!storage_remove_directory(config->directory, &(struct storage_error){{0}});
    }
    free(config->directory);
    config->directory = NULL;
}

static bool try_copy(struct rclone_config *config, const char *text, const char *place)
{
    config->directory = allocate_format("%s/kvcli-rclone.XXXXXX", place);
    if (mkdtemp(config->directory) == NULL) {
        free(config->directory);
        config->directory = NULL;
        return false;
    }
    char *path = allocate_format("%s/rclone.conf", config->directory);
    if (storage_replace_text(path, text, &(struct storage_error){{0}}) == STORAGE_OK) {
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
    struct stat information;
    *config = (struct rclone_config){0};
    if (access(path, R_OK) != 0) {
        return;
    }
    if (!can_be_replaced(path) && stat(path, &information) == 0 && S_ISREG(information.st_mode) &&
        information.st_size < FILE_BYTES_MAX) {
        const size_t room = (size_t)information.st_size + 1;
        char *text = allocate(room);
        if (storage_read_text(path, text, room, &(struct storage_error){{0}}) == STORAGE_OK &&
            !try_copy(config, text, "/dev/shm")) {
            (void)try_copy(config, text, getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/tmp");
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
