/* dev_probe.c: see dev_probe.h. */
#include "dev_probe.h"

#include "allocate.h"
#include "data_directory.h"
#include "unix_address.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char QUESTION[] = "RAFT STATUS\r\nQUIT\r\n";

/* "": the reply has no such line. */
static const char *find_value(const char *reply, const char *key)
{
    char line_start[32];
    (void)snprintf(line_start, sizeof line_start, "\n%s:", key);
    const char *line = strstr(reply, line_start);
    return line != NULL ? line + strlen(line_start) : "";
}

static uint64_t find_number(const char *reply, const char *key)
{
    return strtoull(find_value(reply, key), NULL, 10);
}

static struct dev_status read_status(const char *reply)
{
    struct dev_status status = {.can_commit = find_value(reply, "leader_ready")[0] == 'y',
                                .leader = find_number(reply, "leader_id"),
                                .term = find_number(reply, "term"),
                                .commit_index = find_number(reply, "commit_index"),
                                .applied_index = find_number(reply, "applied_index")};
    for (const char *at = find_value(reply, "verdict_up"); *at >= '0' && *at <= '9'; at += *at == ',') {
        at += strspn(at, "0123456789");
        status.up_count++;
    }
    return status;
}

/* The node closes the connection behind its reply. */
static void on_closed(struct bufferevent *connection, short what, void *context)
{
    struct dev_probe *probe = context;
    struct evbuffer *input = bufferevent_get_input(connection);
    char *reply = allocate_copy(evbuffer_pullup(input, -1), evbuffer_get_length(input));
    const bool is_whole =
        (what & BEV_EVENT_EOF) != 0 && reply[0] == '$' && strstr(reply, "\n+OK\r\n") != NULL;
    const struct dev_status status = read_status(reply);
    free(reply);
    dev_probe_cancel(probe);
    if (is_whole) {
        probe->on_status(probe->context, probe->node, &status);
    }
}

static int connect_and_ask(const char *folder, unsigned node)
{
    char *path = allocate_format("%s/node%u/" DATA_DIRECTORY_ADMIN_SOCKET, folder, node);
    struct unix_address address;
    int file = -1;
    if (unix_address_open(&address, path)) {
        file = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (file >= 0 &&
            (connect(file, (struct sockaddr *)&address.address, sizeof address.address) != 0 ||
             send(file, QUESTION, strlen(QUESTION), MSG_NOSIGNAL) != (ssize_t)strlen(QUESTION))) {
            (void)close(file);
            file = -1;
        }
        unix_address_close(&address);
    }
    free(path);
    return file;
}

void dev_probe_ask(struct dev_probe *probe, struct event_base *base, const char *folder)
{
    const int file = probe->connection == NULL ? connect_and_ask(folder, probe->node) : -1;
    if (file < 0) {
        return;
    }
    probe->connection = bufferevent_socket_new(base, file, BEV_OPT_CLOSE_ON_FREE);
    if (probe->connection == NULL || bufferevent_enable(probe->connection, EV_READ) != 0) {
        abort();
    }
    bufferevent_setcb(probe->connection, NULL, NULL, on_closed, probe);
}

void dev_probe_cancel(struct dev_probe *probe)
{
    if (probe->connection != NULL) {
        bufferevent_free(probe->connection);
        probe->connection = NULL;
    }
}
