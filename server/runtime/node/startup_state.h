/* startup_state.h: what a start has opened, or why it has failed. See startup.h. */
#ifndef STARTUP_STATE_H
#define STARTUP_STATE_H

#include "admin_socket.h"
#include "config.h"
#include "data_directory.h"
#include "log_store.h"
#include "repair_record.h"

struct startup_problem {
    enum replica_exit code;
    char text[1200];
    enum storage_part suspected_part; /* it may be damaged, ... */
    enum storage_status status;       /* ... by this failure */
};

struct startup {
    struct data_directory *directory;
    struct log_store *log;
    struct log_identity identity;
    struct repair_record repairs;
    struct storage_error damaged_log;          /* why `log` is a stand-in; "": it is the node's own */
    int client_files[CONFIG_LISTENERS_MAX];    /* listening sockets; -1: none, or taken over */
    int http_files[CONFIG_HTTP_LISTENERS_MAX]; /* the same */
    int bus_file;                              /* -1: a single node */
    struct admin_socket admin;
    char admin_problem[700]; /* why there is no admin socket; "": there is one, or none is wanted */
    uint32_t clients_max;    /* as far as the system allows */
};

/* Both fill *problem, and return false. */
bool startup_fail(struct startup_problem *problem, enum replica_exit code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool startup_fail_for(struct startup_problem *problem, enum storage_part part, enum storage_status status,
                      const struct storage_error *error);

void startup_random(void *bytes, size_t size);

#endif
