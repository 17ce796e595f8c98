/* script_commands.c: running scripts and functions; finding the subcommands: see script_commands.h. */
#include "script_commands_internal.h"

#include "command.h"
#include "command_text.h"
#include "number_parse.h"
#include "script_header.h"
#include "script_limits.h"
#include "transaction_rows.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>
#include <strings.h>

#define ERROR_NO_SCRIPT "NOSCRIPT No matching script. Please use EVAL."

/* ---- what to run ---- */

/* The row of EVAL or its like. */
static const struct command *find_runner(const struct script_request *request)
{
    const struct command *runner = command_find(request->arguments[0].bytes, request->arguments[0].size);
    assert(runner != NULL && command_runs_script(runner));
    return runner;
}

const struct script_text *script_find_text(const struct script_commands *commands,
                                           const struct argument *sha1)
{
    char lower[SHA1_HEX_BYTES];
    if (sha1->size != sizeof lower) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof lower; i++) {
        lower[i] = (char)tolower(sha1->bytes[i]);
    }
    return script_store_find_text(commands->store, lower);
}

/* By a SHA-1: the engine may have it, or the store its text. NULL: the error was answered. */
static const struct script *find_by_sha1(const struct script_commands *commands, const struct argument *sha1,
                                         struct reply *reply)
{
    const struct script *script = script_engine_find(commands->engine, sha1);
    const struct script_text *text = script_find_text(commands, sha1);
    if (text != NULL) {
        (void)script_store_use_text(commands->store, text->sha1);
    }
    if (script == NULL && text != NULL) {
        const struct argument argument = {.bytes = text->bytes, .size = text->size};
        return script_engine_compile(commands->engine, &argument, commands->host, reply);
    }
    if (script == NULL) {
        reply_error(reply, ERROR_NO_SCRIPT);
    }
    return script;
}

/* NULL: the error was answered. */
static const struct script *find_by_text(const struct script_commands *commands, const struct argument *text,
                                         struct reply *reply)
{
    const struct script *script = script_engine_compile(commands->engine, text, commands->host, reply);
    struct script_texts *unkept = commands->unkept;
    if (script != NULL && script_store_use_text(commands->store, script->sha1) == NULL && unkept != NULL &&
        unkept->bytes + script_texts_bytes_of(text->size) <= SCRIPT_STORE_SENT_BYTES_MAX) {
        script_texts_add(unkept, script->sha1, text);
    }
    return script;
}

/* EVAL text|sha1|function numkeys key... value... */
static bool read_run(const struct script_commands *commands, const struct script_request *request,
                     const struct command *runner, struct script_run *run)
{
    enum { FIRST_KEY = 3 };
    const struct argument *number = &request->arguments[FIRST_KEY - 1];
    int64_t keys;
    const char *error = NULL;
    if (!number_parse_int64(number->bytes, number->size, &keys)) {
        error = runner->variant == SCRIPT_BY_FUNCTION ? "ERR Bad number of keys provided"
                                                      : "ERR value is not an integer or out of range";
    } else if (keys > (int64_t)request->count - FIRST_KEY) {
        error = "ERR Number of keys can't be greater than number of args";
    } else if (keys < 0) {
        error = "ERR Number of keys can't be negative";
    }
    if (error != NULL) {
        reply_error(request->reply, error);
        return false;
    }
    *run = (struct script_run){.host = commands->host,
                               .keys = request->arguments + FIRST_KEY,
                               .values = request->arguments + FIRST_KEY + keys,
                               .keys_count = (uint32_t)keys,
                               .values_count = request->count - FIRST_KEY - (uint32_t)keys,
                               .seed = commands->seed,
                               .read_only = (runner->flags & COMMAND_ONLY_READS) != 0,
                               .in_cluster = commands->in_cluster};
    return true;
}

static void run_function(const struct script_commands *commands, const struct script_request *request,
                         const struct command *runner)
{
    const struct argument *name = &request->arguments[1];
    const struct script_store_function *function =
        script_store_find_function(commands->store, name->bytes, name->size);
    struct script_run run;
    if (function == NULL) {
        reply_error(request->reply, "ERR Function not found");
    } else if (read_run(commands, request, runner, &run)) {
        script_engine_call(commands->engine, function->library, function->position, &run, request->reply);
    }
}

static void run_script(const struct script_commands *commands, const struct script_request *request,
                       const struct command *runner)
{
    struct script_run run;
    const struct argument *what = &request->arguments[1];
    if (runner->variant == SCRIPT_BY_SHA1 && what->size != SHA1_HEX_BYTES) {
        reply_error(request->reply, ERROR_NO_SCRIPT);
        return;
    }
    if (!read_run(commands, request, runner, &run)) {
        return;
    }
    const struct script *script = runner->variant == SCRIPT_BY_SHA1
                                      ? find_by_sha1(commands, what, request->reply)
                                      : find_by_text(commands, what, request->reply);
    if (script != NULL) {
        script_engine_run(commands->engine, script, &run, request->reply);
    }
}

void script_commands_run(const struct script_commands *commands, const struct script_request *request)
{
    const struct command *runner = find_runner(request);
    script_engine_forget(commands->engine, commands->store->clears);
    if (request->count < 3) {
        reply_error_format(request->reply, "ERR wrong number of arguments for '%s' command", runner->name);
    } else if (runner->variant == SCRIPT_BY_FUNCTION) {
        run_function(commands, request, runner);
    } else {
        run_script(commands, request, runner);
    }
}

static bool text_only_reads(const struct argument *text)
{
    struct script_header header;
    return !script_header_read(&header, text) || (header.flags & SCRIPT_NO_WRITES) != 0;
}

bool script_commands_only_reads(const struct script_commands *commands, const struct script_request *request)
{
    const struct command *runner = find_runner(request);
    if ((runner->flags & COMMAND_ONLY_READS) != 0 || request->count < 3) {
        return true;
    }
    const struct argument *what = &request->arguments[1];
    if (runner->variant == SCRIPT_BY_FUNCTION) {
        const struct script_store_function *function =
            script_store_find_function(commands->store, what->bytes, what->size);
        return function != NULL &&
               (function->library->functions[function->position].flags & SCRIPT_NO_WRITES) != 0;
    }
    if (runner->variant == SCRIPT_BY_TEXT) {
        return text_only_reads(what);
    }
    const struct script *script = script_engine_find(commands->engine, what);
    const struct script_text *text = script_find_text(commands, what);
    if (script != NULL) {
        return (script->flags & SCRIPT_NO_WRITES) != 0;
    }
    return text != NULL && text_only_reads(&(struct argument){.bytes = text->bytes, .size = text->size});
}

/* ---- SCRIPT and FUNCTION ---- */

void script_help(const struct script_commands *commands, const struct script_request *request,
                 struct byte_buffer *change)
{
    (void)commands;
    (void)change;
    struct command_context context = {
        .command = command_find(request->arguments[0].bytes, request->arguments[0].size),
        .arguments = request->arguments,
        .arguments_count = request->count,
        .reply = request->reply,
    };
    command_run(&context);
}

bool script_check_count(const struct script_request *request, uint32_t count_max)
{
    if (request->count <= count_max) {
        return true;
    }
    command_reply_wrong_options(request->reply, &request->arguments[1], "FUNCTION");
    return false;
}

bool script_check_flush(const struct script_request *request, const char *error)
{
    const struct argument *mode = &request->arguments[2];
    if (request->count == 2 ||
        (request->count == 3 && (command_word_is(mode, "sync") || command_word_is(mode, "async")))) {
        return true;
    }
    reply_error(request->reply, error);
    return false;
}

bool script_make_room(const struct script_commands *commands, uint32_t libraries, size_t bytes,
                      struct byte_buffer *change, struct reply *reply)
{
    const struct script_store *store = commands->store;
    const size_t others_bytes = store->bytes - store->texts.bytes + bytes;
    if (commands->growth_refusal != NULL) {
        reply_error(reply, commands->growth_refusal);
        return false;
    }
    if (others_bytes > SCRIPT_STORE_BYTES_MAX) {
        reply_error_format(
            reply,
            "ERR no room for this: with the libraries of functions it takes %zu bytes, and %d are "
            "possible. FUNCTION DELETE makes room.",
            others_bytes, SCRIPT_STORE_BYTES_MAX);
        return false;
    }
    if (store->libraries_count + libraries > SCRIPT_STORE_LIBRARIES_MAX) {
        reply_error_format(reply, "ERR there are %u libraries, at most %d are possible",
                           store->libraries_count, SCRIPT_STORE_LIBRARIES_MAX);
        return false;
    }
    if (store->bytes + bytes > SCRIPT_STORE_BYTES_MAX) { /* half of them, so that it is seldom done */
        script_store_write_forgetting(store, (SCRIPT_STORE_BYTES_MAX - others_bytes) / 2, change);
    }
    return true;
}

void script_commands_manage(const struct script_commands *commands, const struct script_request *request,
                            struct byte_buffer *change)
{
    const struct argument *name = &request->arguments[0];
    char buffer[COMMAND_ERROR_BYTES_MAX];
    script_engine_forget(commands->engine, commands->store->clears);
    const char *error = command_validate_form(command_find(name->bytes, name->size), request->arguments,
                                              request->count, buffer);
    if (error != NULL) {
        reply_error(request->reply, error);
        return;
    }
    const struct script_subcommand *row =
        command_word_is(name, "function") ? FUNCTION_SUBCOMMANDS : SCRIPT_SUBCOMMANDS;
    while (row->name != NULL && !command_word_is(&request->arguments[1], row->name)) {
        row++;
    }
    assert(row->name != NULL); /* the command table has no others */
    row->run(commands, request, change);
}
