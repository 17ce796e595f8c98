/* restored_node.c: see restored_node.h. */
#include "restored_node.h"

#include "allocate.h"
#include "child_process.h"
#include "interrupt.h"
#include "scratch_file.h"

#include <errno.h>
#include <ftw.h>
#include <stdlib.h>
#include <unistd.h>

enum { LOOK_MS = 20, OPEN_DIRECTORIES_MAX = 8 };

struct restored_node {
    struct move *move;
    char *program, *directory, *socket;
    struct interrupt interrupt;
    pid_t server; /* 0: none runs */
};

/* Standard output is kvcli's own, and may be JSON. */
static const struct child_files FILES = {STDIN_FILENO, STDERR_FILENO, STDERR_FILENO};

/* The one beside kvcli is of the same release. */
static char *find_program(void)
{
    char *own = realpath("/proc/self/exe", NULL);
    char *beside = own == NULL ? NULL : allocate_format("%.*skvd", (int)(basename(own) - own), own);
    char *program = allocate_format("%s", beside != NULL && access(beside, X_OK) == 0 ? beside : "kvd");
    free(beside);
    free(own);
    return program;
}

/* The settings of a container would make it a member of the live cluster. */
static void set_environment(void)
{
    char password[40];
    for (size_t i = 0; environ[i] != NULL;) {
        char *name = allocate_copy(environ[i], strcspn(environ[i], "="));
        i += strncmp(name, "KVD_", strlen("KVD_")) != 0 || getenv(name) == NULL || unsetenv(name) != 0;
        free(name);
    }
    (void)snprintf(password, sizeof password, "%016" PRIx64 "%016" PRIx64, move_random(), move_random());
    (void)setenv("KVD_REQUIREPASS", password, 1); /* for whoever finds its port */
}

static int remove_file(const char *path, const struct stat *information, int kind, struct FTW *place)
{
    (void)information, (void)kind, (void)place;
    return remove(path);
}

static void clean_up(void *context)
{
    const struct restored_node *node = context;
    if (node->server != 0) {
        child_process_stop(node->server);
    }
    if (nftw(node->directory, remove_file, OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS) != 0) {
        move_say(node->move, "warning", "Cannot remove %s: %s", node->directory, strerror(errno));
    }
}

/* Returns its exit code, or -1 if it still runs at that time. */
static int await(struct restored_node *node, pid_t child, uint64_t until_ms)
{
    int exit_code = -1;
    if (child < 0) {
        MOVE_FAIL(node->move, "cannot start a process: %s", strerror(errno));
    }
    if (child_process_wait(child, &(struct deadline){until_ms, node->interrupt.fd}, &exit_code) ==
        DEADLINE_CANCELLED) {
        child_process_stop(child);
        move_end(node->move, EXIT_CODE_INTERRUPTED, "interrupted");
    }
    return exit_code;
}

static void restore(struct restored_node *node)
{
    struct move *move = node->move;
    const char *until = move_option(move, OPTION_UNTIL), *before = move_option(move, OPTION_BEFORE);
    const char *option = until != NULL ? "--until" : before != NULL ? "--before" : NULL;
    const char *const words[] = {
        node->program, "restore",       move->argument, "--id=1",
        "--data",      node->directory, option,         until != NULL ? until : before,
        NULL};
    move_say(move, "restoring", "Restoring %s into %s", move->argument, node->directory);
    const int exit_code = await(node, child_process_start(words, FILES), UINT64_MAX);
    if (exit_code != 0) {
        move_end(move, exit_code == EXIT_CODE_USAGE ? EXIT_CODE_USAGE : EXIT_CODE_SERVER_ERROR,
                 "no key was copied, because %s",
                 exit_code == CHILD_PROCESS_NOT_FOUND ? "kvd is not installed here"
                 : exit_code > CHILD_PROCESS_NOT_FOUND
                     ? "a signal has ended the restore. Run kvd restore yourself, start that node, and pull "
                       "from it"
                     : "the restore has failed. If it lacks room, --spool names another place");
    }
}

static void serve(struct restored_node *node)
{
    const char *const words[] = {
        node->program,       "--id=1", "--data", node->directory, "--listen=127.0.0.1:0",
        "--log-level=error", NULL};
    const pid_t server = child_process_start(words, FILES);
    do {
        if (await(node, server, deadline_clock_ms() + LOOK_MS) >= 0) {
            MOVE_FAIL(node->move, "no key was copied, because the restored node does not start");
        }
    } while (access(node->socket, F_OK) != 0);
    node->server = server;
}

struct endpoint restored_node_start(struct move *move)
{
    struct restored_node node = {.move = move,
                                 .program = find_program(),
                                 .directory =
                                     allocate_format("%s/kvcli-pull.XXXXXX", scratch_file_directory(move))};
    struct endpoint address;
    interrupt_begin(&node.interrupt);
    if (mkdtemp(node.directory) == NULL) {
        MOVE_FAIL(move, "cannot create %s: %s. --spool names another place", node.directory, strerror(errno));
    }
    move->undo = clean_up;
    move->undo_context = &node;
    node.socket = allocate_format("%s/admin.sock", node.directory);
    if (!endpoint_set_socket(&address, node.socket)) {
        MOVE_FAIL(move, "%s is too long for a socket. --spool names another place", node.socket);
    }
    set_environment();
    restore(&node);
    serve(&node);
    const pid_t copier = child_process_fork();
    if (copier != 0) {
        const int exit_code = await(&node, copier, UINT64_MAX);
        clean_up(&node);
        _exit(exit_code);
    }
    move->undo = NULL;
    move->undo_context = NULL;
    free(node.socket);
    free(node.directory);
    free(node.program);
    return address;
}
