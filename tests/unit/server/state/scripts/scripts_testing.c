/* scripts_testing.c: see scripts_testing.h. */
#include "scripts_testing.h"

#include "script_commands.h"

#include <stdlib.h>
#include <strings.h>

static bool is_command(const struct script_call *call, const char *name)
{
    const struct argument *word = &call->arguments[0];
    return word->size == strlen(name) && strncasecmp((const char *)word->bytes, name, word->size) == 0;
}

static void call_command(void *context, const struct script_call *call)
{
    struct scripts_testing *testing = context;
    const struct argument *second = &call->arguments[1];
    testing->calls++;
    if (is_command(call, "ping")) {
        reply_simple(call->reply, "PONG");
    } else if (is_command(call, "set") && call->read_only) {
        reply_error(call->reply, "ERR Write commands are not allowed from read-only scripts.");
    } else if (is_command(call, "set")) {
        reply_simple(call->reply, "OK");
    } else if (!is_command(call, "echo") && !is_command(call, "get") && !is_command(call, "reply")) {
        reply_error(call->reply, "ERR Unknown Redis command called from script");
    } else if (call->arguments_count != 2) {
        reply_error(call->reply, "ERR Wrong number of args calling Redis command from script");
    } else if (is_command(call, "get")) {
        reply_null(call->reply);
    } else if (is_command(call, "echo")) {
        reply_bulk(call->reply, second->bytes, second->size);
    } else {
        byte_buffer_append(call->reply->out, second->bytes, second->size);
    }
}

static enum script_verdict may_go_on(void *context, uint64_t steps)
{
    struct scripts_testing *testing = context;
    testing->steps = steps;
    testing->questions++;
    return steps > testing->steps_max ? testing->verdict : SCRIPT_GOES_ON;
}

static bool allows(void *context, const struct argument *arguments, uint32_t count)
{
    (void)context;
    return count > 1 && arguments[0].size == strlen("get");
}

static void log_line(void *context, enum script_log_level level, const char *text, size_t size)
{
    struct scripts_testing *testing = context;
    char mark[2] = {(char)('0' + (int)level), ' '};
    byte_buffer_append(&testing->log, mark, sizeof mark);
    byte_buffer_append(&testing->log, text, size);
    byte_buffer_append(&testing->log, "\n", 1);
}

int scripts_testing_setup(void **state)
{
    struct scripts_testing *testing = calloc(1, sizeof *testing);
    assert_non_null(testing);
    testing->engine = script_engine_create();
    testing->host = (struct script_host){.memory_bytes_max = 64 << 20,
                                         .reply_bytes_max = 16 << 20,
                                         .context = testing,
                                         .call = call_command,
                                         .may_go_on = may_go_on,
                                         .allows = allows,
                                         .log = log_line};
    testing->steps_max = 50 * 1000 * 1000;
    testing->verdict = SCRIPT_TIMED_OUT;
    testing->protocol = 2;
    script_store_init(&testing->store);
    *state = testing;
    return 0;
}

int scripts_testing_teardown(void **state)
{
    struct scripts_testing *testing = *state;
    script_engine_destroy(testing->engine);
    script_store_deinit(&testing->store);
    byte_buffer_deinit(&testing->out);
    byte_buffer_deinit(&testing->log);
    free(testing);
    return 0;
}

const char *scripts_run_arguments(struct scripts_testing *testing, const struct argument *arguments,
                                  uint32_t count)
{
    byte_buffer_consume(&testing->out, byte_buffer_size(&testing->out));
    struct reply reply = {.out = &testing->out, .protocol = testing->protocol};
    struct script_request request = {.arguments = arguments, .count = count, .reply = &reply};
    struct script_commands commands = {
        .engine = testing->engine, .store = &testing->store, .host = &testing->host, .seed = 1};
    if (strchr("eEfF", arguments[0].bytes[0]) != NULL && strchr("vVcC", arguments[0].bytes[1]) != NULL) {
        script_commands_run(&commands, &request);
    } else {
        struct byte_buffer change = {0};
        script_commands_manage(&commands, &request, &change);
        assert_true(
            script_store_apply(&testing->store, byte_buffer_front(&change), byte_buffer_size(&change)));
        byte_buffer_deinit(&change);
    }
    byte_buffer_append(&testing->out, "", 1);
    testing->out.end--;
    return (const char *)byte_buffer_front(&testing->out);
}

const char *scripts_run(struct scripts_testing *testing, const char *words)
{
    enum { WORDS_MAX = 16 };
    struct argument arguments[WORDS_MAX];
    uint32_t count = 0;
    for (;;) {
        size_t size = strcspn(words, "|");
        assert_true(count < WORDS_MAX);
        arguments[count++] = (struct argument){.bytes = (const uint8_t *)words, .size = size};
        if (words[size] == '\0') {
            return scripts_run_arguments(testing, arguments, count);
        }
        words += size + 1;
    }
}

const char *scripts_eval(struct scripts_testing *testing, const char *script)
{
    struct argument arguments[] = {{.bytes = (const uint8_t *)"EVAL", .size = 4},
                                   {.bytes = (const uint8_t *)script, .size = strlen(script)},
                                   {.bytes = (const uint8_t *)"0", .size = 1}};
    return scripts_run_arguments(testing, arguments, 3);
}
