/* dev_folder.c: see dev_folder.h. */
#include "dev_folder.h"

#include "allocate.h"
#include "data_directory.h"
#include "dev_output.h"
#include "dev_ports.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* `make run` of earlier releases wrote no number. */
unsigned dev_folder_count_nodes(const char *path)
{
    bool has_data = false;
    for (unsigned node = 1; path != NULL && node <= DEV_NODES_MAX; node++) {
        char *log = allocate_format("%s/node%u/log", path, node);
        has_data |= access(log, F_OK) == 0;
        free(log);
    }
    if (!has_data) {
        return 0;
    }
    char *name = allocate_format("%s/nodes", path), digit = '\0';
    const int file = open(name, O_RDONLY | O_CLOEXEC);
    const bool is_read =
        file >= 0 && read(file, &digit, 1) == 1 && digit >= '1' && digit <= '0' + DEV_NODES_MAX;
    (void)close(file);
    free(name);
    return is_read ? (unsigned)(digit - '0') : DEV_USUAL_NODES;
}

/* `number` 0: it only removes the file. */
static void write_number(const struct dev_folder *folder, const char *name, unsigned number)
{
    char *path = allocate_format("%s/%s", folder->path, name);
    (void)unlink(path);
    const int file = number != 0 ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666) : -1;
    if (file >= 0) {
        (void)dprintf(file, "%u\n", number);
        (void)close(file);
    }
    free(path);
}

/* With its parents. */
static bool make_folder(const char *path)
{
    char *part = allocate_format("%s/", path);
    bool is_made = true;
    for (char *slash = part; is_made && (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        is_made = mkdir(part, 0777) == 0 || errno == EEXIST ||
                  dev_output_fail("cannot make the folder %s: %s", part, strerror(errno));
    }
    free(part);
    return is_made;
}

static bool make_temporary_node(const char *parent, unsigned node)
{
    char *path = allocate_format("%s/node%u", parent, node);
    char *mark = allocate_format("%s/" DATA_DIRECTORY_TEMPORARY, path);
    const int file = mkdir(path, 0700) == 0 ? creat(mark, 0600) : -1;
    const bool is_made =
        (file >= 0 && close(file) == 0) || dev_output_fail("cannot make %s: %s", mark, strerror(errno));
    free(mark);
    free(path);
    return is_made;
}

static bool open_temporary(struct dev_folder *folder, unsigned nodes_count)
{
    const char *named = getenv("TMPDIR"), *parent = named != NULL && named[0] != '\0' ? named : "/tmp";
    char *path = allocate_format("%s/kvd-dev-XXXXXX", parent);
    folder->is_temporary = true;
    folder->path = mkdtemp(path) != NULL ? realpath(path, NULL) : NULL;
    bool is_open =
        folder->path != NULL ||
        dev_output_fail("cannot make a folder in %s: %s. Set TMPDIR, or use --data", parent, strerror(errno));
    for (unsigned node = 1; is_open && node <= nodes_count; node++) {
        is_open = make_temporary_node(folder->path, node);
    }
    free(path);
    return is_open;
}

/* A second kvd dev would overwrite the files with the process ids. */
static bool take_lock(struct dev_folder *folder)
{
    folder->lock = open(folder->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder->lock < 0) {
        return dev_output_fail("cannot open the folder %s: %s", folder->path, strerror(errno));
    }
    return flock(folder->lock, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK ||
           dev_output_fail("another kvd dev uses %s", folder->path);
}

bool dev_folder_open(struct dev_folder *folder, const char *path, unsigned nodes_count)
{
    *folder = (struct dev_folder){.lock = -1};
    if (path == NULL) {
        return open_temporary(folder, nodes_count);
    }
    if (!make_folder(path)) {
        return false;
    }
    folder->path = realpath(path, NULL);
    if (folder->path == NULL) {
        return dev_output_fail("cannot open the folder %s: %s", path, strerror(errno));
    }
    if (!take_lock(folder)) {
        return false;
    }
    folder->has_data = dev_folder_count_nodes(folder->path) != 0;
    if (!folder->has_data) {
        write_number(folder, "nodes", nodes_count);
    }
    return true;
}

static int remove_entry(const char *path, const struct stat *facts, int kind, struct FTW *place)
{
    (void)facts, (void)kind, (void)place;
    (void)remove(path);
    return 0;
}

void dev_folder_close(struct dev_folder *folder)
{
    if (folder->path != NULL && folder->is_temporary) {
        (void)nftw(folder->path, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    } else if (folder->path != NULL && folder->lock >= 0) {
        (void)close(folder->lock);
    }
    free(folder->path);
    folder->path = NULL;
}

void dev_folder_note_pid(const struct dev_folder *folder, unsigned node, pid_t pid)
{
    char name[32];
    (void)snprintf(name, sizeof name, "node%u.pid", node);
    write_number(folder, name, (unsigned)pid);
}
