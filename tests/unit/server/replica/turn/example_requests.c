/* example_requests.c: see example_requests.h. */
#include "example_requests.h"

#include "command.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { REQUESTS_MAX = 1000 };

/* These take the place of the request that the syntax gives, if that is invalid or leaves too much out. */
static const char *const WRITTEN[] = {
    "acl dryrun default get k",
    "acl getuser default",
    "auth 1",
    "auth nobody 1",
    "bitop and {k}a {k}b",
    "client kill id 999999",
    "client pause 0",
    "client tracking off",
    "client tracking on bcast",
    "client tracking on redirect 1",
    "command docs get",
    "command getkeys get k",
    "command getkeysandflags get k",
    "command info get",
    "config get *",
    "config set appendonly yes",
    "config set maxmemory 0",
    "config set notify-keyspace-events KEA",
    "function load replace \"#!lua name=a\\nredis.register_function('1', function() end)\"",
    "import begin ended 99",
    "info everything",
    "once {k}t 1 incr {k}n",
    "raft add 1 node1:17000",
    "raft address 99 node99:17000",
    "raft promote 99",
    "raft remove 99",
    "raft replace 99 98 node98:17000",
    "raft transfer 99",
    "wait 1 1",
    "waitaof 1 1 1",
    "xread block 1 streams {k}none $",
};

/* Beside those with COMMAND_SETS_CONNECTION and COMMAND_SUBSCRIBES. */
static const char CHANGING[] =
    ",multi,exec,discard,monitor,quit,reset,client reply,raft backup,gateway attach,";

static bool is_among(const char *list, const char *word)
{
    char item[80];
    (void)snprintf(item, sizeof item, ",%.64s,", word);
    return strstr(list, item) != NULL;
}

/* Commands of one group share a key, so most find the type that they need. */
static void append_word(FILE *line, const struct command *command, const char *word)
{
    if (is_among(",key,key1,key2,newkey,destkey,source,destination,", word)) {
        (void)fprintf(line, " {k}%u", command->group);
    } else if (is_among(",min,max,", word) && strstr(command->name, "lex") != NULL) {
        (void)fputs(" [1", line);
    } else {
        (void)fprintf(line, " %s",
                      !islower(word[0])              ? word
                      : strcmp(word, "timeout") == 0 ? "0.001"
                      : strcmp(word, "script") == 0  ? "\"return redis.call('DBSIZE')\""
                      : strcmp(word, "numkeys") == 0 && command_runs_script(command) ? "0"
                                                                                     : "1");
    }
}

/* Leaves out what is optional, and takes the first of several choices. */
static void append_syntax(FILE *line, const struct command *command, const char *syntax)
{
    int depth = 0, skipped_depth = 0; /* of brackets; 0: nothing is skipped */
    for (const char *at = syntax; at != NULL && *at != '\0';) {
        const int size = (int)strcspn(at, " []<>|");
        char word[64];
        depth += *at == '[' || *at == '<';
        if (skipped_depth == 0 && (*at == '[' || *at == '|')) {
            skipped_depth = depth;
        } else if (*at == ']' || *at == '>') {
            skipped_depth = depth-- == skipped_depth ? 0 : skipped_depth;
        } else if (skipped_depth == 0 && size > 0) {
            (void)snprintf(word, sizeof word, "%.*s", size, at);
            append_word(line, command, word);
        }
        at += size > 0 ? size : 1;
    }
}

static void check(const struct command *command, const struct example_request *request)
{
    static const struct resp_limits limits = {1024, 1024, 1024, 1024, 0};
    char line[sizeof request->line + 1], buffer[COMMAND_ERROR_BYTES_MAX];
    struct resp_parser parser;
    size_t consumed;
    const size_t size = (size_t)snprintf(line, sizeof line, "%s\n", request->line);
    resp_parser_init(&parser, &limits);
    assert_int_equal(resp_parser_feed(&parser, (uint8_t *)line, size, &consumed), RESP_PARSER_REQUEST);
    const char *error = command_validate(command, parser.arguments, parser.arguments_count, buffer);
    if (error != NULL) {
        fail_msg("\"%s\" needs a line in WRITTEN: %s", request->line, error);
    }
    resp_parser_deinit(&parser);
}

/* Returns the end of the requests that it has written. `subcommand` may be NULL. */
static struct example_request *add(struct example_request *first, const struct command *command,
                                   const struct command_subcommand *subcommand)
{
    char name[64];
    struct example_request *end = first;
    const size_t size =
        (size_t)snprintf(name, sizeof name, "%s%s%s", command->name, subcommand == NULL ? "" : " ",
                         subcommand == NULL ? "" : subcommand->name);
    for (size_t i = 0; i < sizeof WRITTEN / sizeof *WRITTEN; i++) {
        if (strncmp(WRITTEN[i], name, size) == 0 && WRITTEN[i][size] == ' ') {
            (void)snprintf(end++->line, sizeof first->line, "%s", WRITTEN[i]);
        }
    }
    if (end == first) {
        FILE *line = fmemopen(end++->line, sizeof first->line, "w");
        (void)fputs(name, line);
        append_syntax(line, command, subcommand == NULL ? command->syntax : subcommand->syntax);
        assert_int_equal(fclose(line), 0);
    }
    const uint64_t flags = subcommand == NULL ? command->flags : subcommand->flags;
    for (struct example_request *request = first; request < end; request++) {
        request->changes_connection =
            (flags & (COMMAND_SETS_CONNECTION | COMMAND_SUBSCRIBES)) != 0 || is_among(CHANGING, name);
        check(command, request);
    }
    return end;
}

struct example_request *example_requests_create(size_t *count)
{
    struct example_request *requests = calloc(REQUESTS_MAX, sizeof *requests), *end = requests;
    uint32_t commands_count;
    const struct command *commands = command_table(&commands_count);
    for (const struct command *command = commands; command < commands + commands_count; command++) {
        assert_true(end + COMMAND_SUBCOMMANDS_MAX + sizeof WRITTEN / sizeof *WRITTEN <
                    requests + REQUESTS_MAX);
        if (command->subcommands == NULL) {
            end = add(end, command, NULL);
        }
        for (const struct command_subcommand *one = command->subcommands; one != NULL && one->name != NULL;
             one++) {
            end = add(end, command, one);
        }
    }
    *count = (size_t)(end - requests);
    return requests;
}
