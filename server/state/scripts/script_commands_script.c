/* script_commands_script.c: the subcommands of SCRIPT. */
#include "command_text.h"
#include "script_change.h"
#include "script_commands_internal.h"

static void script_load(const struct script_commands *commands, const struct script_request *request,
                        struct byte_buffer *change)
{
    const struct argument *text = &request->arguments[2];
    const struct script *script =
        script_engine_compile(commands->engine, text, commands->host, request->reply);
    if (script == NULL) {
        return;
    }
    if (script_texts_use(&commands->store->texts, script->sha1) == NULL) {
        if (!script_make_room(commands, 0, script_texts_bytes_of(text->size), change, request->reply)) {
            return;
        }
        script_change_add_text(change, text->bytes, text->size);
    }
    reply_bulk(request->reply, script->sha1, SHA1_HEX_BYTES);
}

static bool is_known(const struct script_commands *commands, const struct argument *sha1)
{
    return script_engine_find(commands->engine, sha1) != NULL || script_find_text(commands, sha1) != NULL;
}

static void script_exists(const struct script_commands *commands, const struct script_request *request,
                          struct byte_buffer *change)
{
    (void)change;
    reply_array(request->reply, request->count - 2);
    for (uint32_t i = 2; i < request->count; i++) {
        reply_integer(request->reply, is_known(commands, &request->arguments[i]));
    }
}

static void script_flush(const struct script_commands *commands, const struct script_request *request,
                         struct byte_buffer *change)
{
    if (script_check_flush(request, "ERR SCRIPT FLUSH only support SYNC|ASYNC option")) {
        script_change_clear_texts(change, commands->store->clears + 1);
        reply_simple(request->reply, "OK");
    }
}

void script_kill(const struct script_commands *commands, const struct script_request *request,
                 struct byte_buffer *change)
{
    (void)commands;
    (void)change;
    reply_error(request->reply, ERROR_NOT_BUSY);
}

static void script_debug(const struct script_commands *commands, const struct script_request *request,
                         struct byte_buffer *change)
{
    (void)commands;
    (void)change;
    if (command_word_is(&request->arguments[2], "no")) {
        reply_simple(request->reply, "OK");
    } else {
        reply_error(request->reply, "ERR there is no debugger for scripts");
    }
}

const struct script_subcommand SCRIPT_SUBCOMMANDS[] = {
    {"load", script_load},
    {"exists", script_exists},
    {"flush", script_flush},
    {"kill", script_kill},
    {"debug", script_debug},
    {"help", script_help},
    {0},
};
