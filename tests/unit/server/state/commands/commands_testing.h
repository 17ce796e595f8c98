/* commands_testing.h: one node's commands without a node: a map in a folder of its own, a clock that the test
 * sets, and a line of text in, the bytes of the reply out.
 *
 * Lines are inline requests, so "\x00" and quotes work in them. Expected bytes were taken from
 * redis-server 7.0.15 wherever Redis has the command.
 */
#ifndef COMMANDS_TESTING_H
#define COMMANDS_TESTING_H

#include "command.h"
#include "command_local.h"
#include "command_statistics.h"
#include "key_events.h"
#include "node_view.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

struct commands_testing {
    char *directory;
    struct map *map;
    uint64_t index;       /* of the last entry */
    uint64_t log_time_ms; /* of the last entry, and of the next unless the test moves it */
    uint64_t clock_ms;    /* 0: as log_time_ms; else what reads see */
    bool cannot_wait;     /* reads go by log time alone, as in an entry */
    bool nobody_listens;  /* replies go nowhere, as on a follower */
    bool keeps_reply;     /* as under ONCE, where reads have fixed limits */
    bool skip_validation; /* run what command_validate() would refuse */
    struct client_info client;
    struct node_view node;
    struct command_statistics statistics;
    uint32_t closed_count; /* by CLIENT KILL; and of the last one: */
    uint64_t closed_id;
    uint32_t resets;        /* 1 << enum node_view_reset */
    uint64_t others;        /* this many connections beside `client`, with the ids that follow */
    struct byte_buffer out; /* the last reply; ends with a zero byte that is not counted */
    bool met_due_key;       /* by the last command */
    bool close_client;
    struct key_events events; /* there are none until a test sets their classes */
    /* Of the last write: "+0:stored ~0:groups -0:removed". _1: flushed; =0: all were flushed; *1: swapped. */
    struct byte_buffer changes;
    bool may_change_unnoticed; /* else a test fails if a write does that */
    enum command_login login;  /* what comes of one */
    uint32_t logins;           /* that were tried */
    char user[32];             /* who logged in last, with `password`; "-": everybody is new */
    char password[32];
};

int commands_testing_setup(void **state);
/* All nodes of collections have so many bytes. */
int commands_testing_setup_with_nodes(void **state, uint32_t node_bytes);
int commands_testing_teardown(void **state);
void commands_testing_use_rules(struct commands_testing *testing, uint32_t rules);

/* Runs a command as the server would: find, validate, an entry of its own for a write. The reply as text. */
const char *commands_run(struct commands_testing *testing, const char *line);
const char *commands_run_arguments(struct commands_testing *testing, const struct argument *arguments,
                                   uint32_t count);
/* The same for an internal command. */
const char *commands_run_command(struct commands_testing *testing, const struct command *command,
                                 const struct argument *arguments, uint32_t count);

#define expect(testing, line, reply) assert_string_equal(commands_run(testing, line), reply)

#define COMMANDS_TEST(name) TEST_WITH(name, commands_testing_setup, commands_testing_teardown)

/* Three members; the node is the second and the first leads. */
void commands_testing_fill_node(struct node_view *node);

#endif
