/* script_commands_function.c: the subcommands of FUNCTION. */
#include "command.h"
#include "command_text.h"
#include "function_payload.h"
#include "glob.h"
#include "script_change.h"
#include "script_commands_internal.h"
#include "script_header.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- new libraries ---- */

/* NULL, or why the library cannot stand beside those of the store; the text lives in `buffer`. Of the library
 * in whose place it comes, nothing counts. */
static const char *find_conflict(const struct script_store *store, const struct function_library *library,
                                 bool replaces, char *buffer, size_t buffer_size)
{
    const struct function_library *old =
        script_store_find_library(store, library->name, strlen(library->name));
    if (old != NULL && !replaces) {
        snprintf(buffer, buffer_size, "Library '%s' already exists", library->name);
        return buffer;
    }
    for (uint32_t i = 0; i < library->functions_count; i++) {
        const char *name = library->functions[i].name;
        const struct script_store_function *other = script_store_find_function(store, name, strlen(name));
        if (other != NULL && other->library != old) {
            snprintf(buffer, buffer_size, "Function %s already exists", name);
            return buffer;
        }
    }
    return NULL;
}

/* Before its code runs, as in Redis. The error was answered. */
static bool is_taken(const struct script_store *store, const struct argument *text, struct reply *reply)
{
    struct script_header header;
    if (!script_header_read_library(&header, text)) {
        return false;
    }
    const bool is_there = script_store_find_library(store, header.name, strlen(header.name)) != NULL;
    if (is_there) {
        reply_error_format(reply, "ERR Library '%s' already exists", header.name);
    }
    free(header.name);
    return is_there;
}

static void function_load(const struct script_commands *commands, const struct script_request *request,
                          struct byte_buffer *change)
{
    uint32_t last = request->count - 1;
    for (uint32_t i = 2; i < last; i++) {
        if (!command_word_is(&request->arguments[i], "replace")) {
            reply_error_format(request->reply, "ERR Unknown option given: %.*s",
                               (int)request->arguments[i].size, (const char *)request->arguments[i].bytes);
            return;
        }
    }
    const struct argument *text = &request->arguments[last];
    if (last == 2 && is_taken(commands->store, text, request->reply)) {
        return;
    }
    struct function_library *library =
        script_engine_load(commands->engine, text, commands->host, request->reply);
    if (library == NULL) {
        return;
    }
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *conflict = find_conflict(commands->store, library, last > 2, buffer, sizeof buffer);
    if (conflict != NULL) {
        reply_error_format(request->reply, "ERR %s", conflict);
    } else if (script_make_room(commands, 1, script_store_library_bytes(library), change, request->reply)) {
        script_change_put_library(change, library);
        reply_bulk_text(request->reply, library->name);
    }
    function_library_destroy(library);
}

static void function_delete(const struct script_commands *commands, const struct script_request *request,
                            struct byte_buffer *change)
{
    const struct argument *name = &request->arguments[2];
    const struct function_library *library =
        script_store_find_library(commands->store, name->bytes, name->size);
    if (library == NULL) {
        reply_error(request->reply, "ERR Library not found");
        return;
    }
    script_change_remove_library(change, library->name);
    reply_simple(request->reply, "OK");
}

static void function_flush(const struct script_commands *commands, const struct script_request *request,
                           struct byte_buffer *change)
{
    (void)commands;
    if (script_check_count(request, 3) &&
        script_check_flush(request, "ERR FUNCTION FLUSH only supports SYNC|ASYNC option")) {
        script_change_clear_libraries(change);
        reply_simple(request->reply, "OK");
    }
}

/* ---- DUMP and RESTORE ---- */

static void function_dump(const struct script_commands *commands, const struct script_request *request,
                          struct byte_buffer *change)
{
    (void)change;
    struct byte_buffer payload = {0};
    for (uint32_t i = 0; i < commands->store->libraries_count; i++) {
        const struct function_library *library = commands->store->libraries[i];
        function_payload_add(&payload, library->code, library->code_size);
    }
    function_payload_end(&payload);
    reply_bulk(request->reply, byte_buffer_front(&payload), byte_buffer_size(&payload));
    byte_buffer_deinit(&payload);
}

enum restore_policy { RESTORE_APPEND, RESTORE_REPLACE, RESTORE_FLUSH };

static bool read_policy(const struct script_request *request, enum restore_policy *policy)
{
    static const char *const NAMES[] = {
        [RESTORE_APPEND] = "append", [RESTORE_REPLACE] = "replace", [RESTORE_FLUSH] = "flush"};
    *policy = RESTORE_APPEND;
    if (request->count == 3) {
        return true;
    }
    for (int i = RESTORE_APPEND; i <= RESTORE_FLUSH; i++) {
        if (command_word_is(&request->arguments[3], NAMES[i])) {
            *policy = (enum restore_policy)i;
            return request->count == 4;
        }
    }
    return false;
}

/* What a payload brings. */
struct incoming {
    struct script_store store;
    struct byte_buffer change; /* that puts it into a store */
};

/* Loads all libraries of the payload. False: an error was answered. */
static bool read_payload(const struct script_commands *commands, struct storage_reader *reader,
                         struct incoming *incoming, struct reply *reply)
{
    struct byte_buffer code = {0};
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *error = NULL;
    bool is_well = true;
    while (is_well && error == NULL && !storage_reader_ended_well(reader)) {
        error = function_payload_next(reader, &code);
        if (error != NULL) {
            break;
        }
        struct argument text = {.bytes = byte_buffer_front(&code), .size = byte_buffer_size(&code)};
        struct function_library *library = script_engine_load(commands->engine, &text, commands->host, reply);
        is_well = library != NULL;
        if (is_well) {
            error = find_conflict(&incoming->store, library, false, buffer, sizeof buffer);
            size_t size = byte_buffer_size(&incoming->change);
            script_change_put_library(&incoming->change, library);
            is_well = script_store_apply(&incoming->store, byte_buffer_front(&incoming->change) + size,
                                         byte_buffer_size(&incoming->change) - size);
            function_library_destroy(library);
        }
    }
    if (error != NULL) {
        reply_error_format(reply, "ERR %s", error);
    }
    byte_buffer_deinit(&code);
    return is_well && error == NULL;
}

/* NULL, or why the libraries cannot stand beside those of the store, or in their place. */
static const char *find_conflict_of_all(const struct script_store *store, const struct script_store *incoming,
                                        enum restore_policy policy, char *buffer, size_t buffer_size)
{
    for (uint32_t i = 0; i < incoming->libraries_count && policy == RESTORE_APPEND; i++) {
        const char *name = incoming->libraries[i]->name;
        if (script_store_find_library(store, name, strlen(name)) != NULL) {
            snprintf(buffer, buffer_size, "Library %s already exists", name);
            return buffer;
        }
    }
    for (uint32_t i = 0; i < incoming->functions_count && policy != RESTORE_FLUSH; i++) {
        const struct script_store_function *function = &incoming->functions[i];
        const char *name = function->library->functions[function->position].name;
        const struct script_store_function *other = script_store_find_function(store, name, strlen(name));
        if (other != NULL &&
            script_store_find_library(incoming, other->library->name, strlen(other->library->name)) == NULL) {
            snprintf(buffer, buffer_size, "Function %s already exists", name);
            return buffer;
        }
    }
    return NULL;
}

static void function_restore(const struct script_commands *commands, const struct script_request *request,
                             struct byte_buffer *change)
{
    enum restore_policy policy;
    struct storage_reader reader;
    if (!script_check_count(request, 4)) {
        return;
    }
    if (!read_policy(request, &policy)) {
        reply_error(request->reply,
                    "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
        return;
    }
    if (!function_payload_open(&request->arguments[2], &reader)) {
        reply_error(request->reply, "ERR DUMP payload version or checksum are wrong");
        return;
    }
    struct incoming incoming = {0};
    char buffer[COMMAND_ERROR_BYTES_MAX];
    if (read_payload(commands, &reader, &incoming, request->reply)) {
        const char *conflict =
            find_conflict_of_all(commands->store, &incoming.store, policy, buffer, sizeof buffer);
        if (conflict != NULL) {
            reply_error_format(request->reply, "ERR %s", conflict);
        } else if (script_make_room(commands, incoming.store.libraries_count, incoming.store.bytes, change,
                                    request->reply)) {
            if (policy == RESTORE_FLUSH) {
                script_change_clear_libraries(change);
            }
            if (incoming.store.libraries_count > 0) {
                byte_buffer_append(change, byte_buffer_front(&incoming.change),
                                   byte_buffer_size(&incoming.change));
            }
            reply_simple(request->reply, "OK");
        }
    }
    script_store_deinit(&incoming.store);
    byte_buffer_deinit(&incoming.change);
}

/* ---- LIST and STATS ---- */

struct list_options {
    struct argument pattern; /* of the libraries' names */
    bool has_pattern;
    bool with_code;
};

static bool read_list_options(const struct script_request *request, struct list_options *options)
{
    for (uint32_t i = 2; i < request->count; i++) {
        const struct argument *word = &request->arguments[i];
        if (!options->with_code && command_word_is(word, "withcode")) {
            options->with_code = true;
        } else if (!options->has_pattern && command_word_is(word, "libraryname")) {
            i++;
            if (i == request->count) {
                reply_error(request->reply, "ERR library name argument was not given");
                return false;
            }
            options->pattern = request->arguments[i];
            options->has_pattern = true;
        } else {
            reply_error_format(request->reply, "ERR Unknown argument %.*s", (int)word->size,
                               (const char *)word->bytes);
            return false;
        }
    }
    return true;
}

static bool is_listed(const struct function_library *library, const struct list_options *options)
{
    const struct argument *pattern = &options->pattern;
    return !options->has_pattern || glob_match(pattern->bytes, pattern->size, (const uint8_t *)library->name,
                                               strlen(library->name), true);
}

static void list_function(const struct function *function, struct reply *reply)
{
    reply_map(reply, 3);
    reply_field_text(reply, "name", function->name);
    reply_bulk_text(reply, "description");
    if (function->description == NULL) {
        reply_null(reply);
    } else {
        reply_bulk_text(reply, function->description);
    }
    reply_bulk_text(reply, "flags");
    reply_set(reply, (size_t)__builtin_popcount(function->flags));
    for (uint32_t i = 0; i < SCRIPT_FLAGS_COUNT; i++) {
        if ((function->flags & 1u << i) != 0) {
            reply_simple(reply, script_flag_name(i));
        }
    }
}

static void list_library(const struct function_library *library, bool with_code, struct reply *reply)
{
    reply_map(reply, with_code ? 4 : 3);
    reply_field_text(reply, "library_name", library->name);
    reply_field_text(reply, "engine", "LUA");
    reply_bulk_text(reply, "functions");
    reply_array(reply, library->functions_count);
    for (uint32_t i = 0; i < library->functions_count; i++) {
        list_function(&library->functions[i], reply);
    }
    if (with_code) {
        reply_bulk_text(reply, "library_code");
        reply_bulk(reply, library->code, library->code_size);
    }
}

static void function_list(const struct script_commands *commands, const struct script_request *request,
                          struct byte_buffer *change)
{
    (void)change;
    struct list_options options = {0};
    if (!read_list_options(request, &options)) {
        return;
    }
    const struct script_store *store = commands->store;
    size_t count = 0;
    for (uint32_t i = 0; i < store->libraries_count; i++) {
        count += is_listed(store->libraries[i], &options);
    }
    reply_array(request->reply, count);
    for (uint32_t i = 0; i < store->libraries_count; i++) {
        if (is_listed(store->libraries[i], &options)) {
            list_library(store->libraries[i], options.with_code, request->reply);
        }
    }
}

static void write_running(const struct script_request *call, uint64_t duration_ms, struct reply *reply)
{
    reply_map(reply, 3);
    reply_bulk_text(reply, "name");
    reply_bulk(reply, call->arguments[1].bytes, call->arguments[1].size);
    reply_bulk_text(reply, "command");
    reply_array(reply, call->count);
    for (uint32_t i = 0; i < call->count; i++) {
        reply_bulk(reply, call->arguments[i].bytes, call->arguments[i].size);
    }
    reply_field_integer(reply, "duration_ms", (int64_t)duration_ms);
}

void script_commands_write_stats(const struct script_store *store, const struct script_request *running,
                                 uint64_t duration_ms, struct reply *reply)
{
    reply_map(reply, 2);
    reply_bulk_text(reply, "running_script");
    if (running == NULL) {
        reply_null(reply);
    } else {
        write_running(running, duration_ms, reply);
    }
    reply_bulk_text(reply, "engines");
    reply_map(reply, 1);
    reply_bulk_text(reply, "LUA");
    reply_map(reply, 2);
    reply_field_integer(reply, "libraries_count", store->libraries_count);
    reply_field_integer(reply, "functions_count", store->functions_count);
}

static void function_stats(const struct script_commands *commands, const struct script_request *request,
                           struct byte_buffer *change)
{
    (void)change;
    script_commands_write_stats(commands->store, NULL, 0, request->reply);
}

const struct script_subcommand FUNCTION_SUBCOMMANDS[] = {
    {"load", function_load},       {"delete", function_delete},
    {"flush", function_flush},     {"dump", function_dump},
    {"restore", function_restore}, {"list", function_list},
    {"stats", function_stats},     {"kill", script_kill},
    {"help", script_help},         {0},
};
