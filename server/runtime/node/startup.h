/* startup.h: what must be in order before a node may run: its directory, its log, its identity, its sockets.
 *
 * Everything here happens once, blocks, and changes nothing on disk but what a new directory needs. A problem
 * is one sentence for a person and an exit code.
 */
#ifndef STARTUP_H
#define STARTUP_H

#include "admin_socket.h"
#include "config.h"
#include "data_directory.h"
#include "log_store.h"
#include "repair_record.h"

struct startup_problem {
    enum replica_exit code;
    char text[1200];
    bool is_log_damaged;
};

struct startup {
    struct data_directory *directory;
    struct log_store *log;
    struct log_identity identity;
    struct repair_record repairs;
    int client_files[CONFIG_LISTENERS_MAX];    /* listening sockets; -1: none, or taken over */
    int http_files[CONFIG_HTTP_LISTENERS_MAX]; /* the same */
    int bus_file;                              /* -1: a single node */
    struct admin_socket admin;
    char admin_problem[700]; /* why there is no admin socket; "": there is one, or none is wanted */
    uint32_t clients_max;    /* as far as the system allows */
};

/* True: *startup holds everything. False: *problem says what is wrong; nothing is held. */
/* With `id auto`, *config gets the node's id. `asks`: see config_follow_disk(). */
bool startup_begin(struct config *config, bool asks, struct startup *startup, struct startup_problem *problem)
    __attribute__((warn_unused_result));
/* Closes what is still held; the log after the replica is gone. */
void startup_end(struct startup *startup);

/* How many clients the limit of open files allows, of those that are wanted. Raises it as far as it may. */
uint32_t startup_clients_possible(const struct config *config);
/* As far as it is known without log and map, which may be damaged. */
bool startup_is_alone(const struct config *config, const struct startup *startup);

/* No later start uses the live map. */
enum storage_status startup_give_up_map(const struct config *config, struct startup *startup,
                                        struct storage_error *error);

void startup_random(void *bytes, size_t size);

#endif
