/* json_get.c: JSON.GET and JSON.MGET. A reply begins with its size, so the text is printed twice: first only
 * to count. */
#include "allocate.h"
#include "command_text.h"
#include "item_limits.h"
#include "json_call.h"
#include "json_rows.h"
#include "json_string.h"

#include <stdlib.h>

struct printer {
    struct json_call *call;
    struct argument indent, newline, space;
    bool has_layout, only_counts;
    uint64_t size;
    /* Where the layout stands in the text. */
    uint32_t depth;
    bool is_in_string, has_opened;
    /* Of several paths: each as `a`, and how many matches there are up to its last one. */
    struct item *paths;
    uint32_t *ends;
    size_t paths_count;
};

/* ---- printing ---- */

static void emit(struct printer *printer, struct argument bytes)
{
    enum { CALL_WORK = 8 };
    struct json_call *call = printer->call;
    if (printer->only_counts) {
        printer->size += bytes.size;
        (void)json_work_add(&call->work, CALL_WORK + bytes.size);
    } else if (printer->size <= PACE_SLICE || items_may_work(call->context, CALL_WORK + bytes.size)) {
        json_call_reply_bytes(call, bytes);
    } else {
        json_call_fail(call, JSON_ERROR_STOPPED);
    }
}

static void begin_line(struct printer *printer)
{
    emit(printer, printer->newline);
    for (uint32_t i = 0; i < printer->depth && printer->indent.size > 0 && printer->call->work.error == NULL;
         i++) {
        emit(printer, printer->indent);
    }
}

/* A byte outside strings. An empty container stays on its line. */
static void lay_out(struct printer *printer, uint8_t byte)
{
    const bool closes = byte == ']' || byte == '}';
    printer->depth -= closes;
    if (printer->has_opened != closes) {
        begin_line(printer);
    }
    emit(printer, (struct argument){&byte, 1});
    printer->has_opened = byte == '[' || byte == '{';
    printer->depth += printer->has_opened;
    printer->is_in_string = byte == '"';
    if (byte == ',') {
        begin_line(printer);
    } else if (byte == ':') {
        emit(printer, printer->space);
    }
}

/* Compact text, which does not end inside an escape. */
static void print(struct printer *printer, struct argument text)
{
    if (!printer->has_layout) {
        emit(printer, text);
        return;
    }
    for (const uint8_t *at = text.bytes, *end = at + text.size;
         at < end && printer->call->work.error == NULL;) {
        if (printer->is_in_string) {
            const uint8_t *stop = json_string_find_stop(at, end);
            printer->is_in_string = stop == end || *stop != '"';
            stop = end - stop < 2 ? end : stop + (*stop == '"' ? 1 : 2);
            emit(printer, (struct argument){at, (size_t)(stop - at)});
            at = stop;
        } else {
            lay_out(printer, *at++);
        }
    }
}

static void print_matches(struct printer *printer, uint32_t first, uint32_t end)
{
    struct json_call *call = printer->call;
    if (!call->is_legacy) {
        print(printer, argument_of_text("["));
    }
    for (uint32_t i = first; i < end && call->work.error == NULL; i++) {
        uint32_t at = call->matches.values[i].from;
        const uint32_t to = json_end(&call->document, &call->matches.values[i]);
        if (i > first) {
            print(printer, argument_of_text(","));
        }
        for (struct argument part; json_next_part(&call->document, &at, to, &part);) {
            print(printer, part);
        }
    }
    if (!call->is_legacy) {
        print(printer, argument_of_text("]"));
    }
}

static void print_all(struct printer *printer)
{
    struct byte_buffer label = {0};
    if (printer->ends == NULL) {
        print_matches(printer, 0, printer->call->matches.count);
        return;
    }
    for (size_t i = 0; i < printer->paths_count && printer->call->work.error == NULL; i++) {
        label.end = 0;
        byte_buffer_append(&label, i == 0 ? "{" : ",", 1);
        (void)json_string_append(&label, printer->paths[i].a); /* a valid path is UTF-8 */
        byte_buffer_append(&label, ":", 1);
        print(printer, argument_of_buffer(&label));
        print_matches(printer, i == 0 ? 0 : printer->ends[i - 1], printer->ends[i]);
    }
    print(printer, argument_of_text("}"));
    byte_buffer_deinit(&label);
}

/* `what`: a printer that has printed nothing. */
static void reply_text(struct json_call *call, const void *what)
{
    struct printer printer = *(const struct printer *)what;
    printer.only_counts = true;
    print_all(&printer);
    printer.only_counts = false;
    if (json_call_may_reply(call, printer.size) && call->reply->out != NULL) {
        reply_bulk_head(call->reply, printer.size);
        (void)byte_buffer_reserve(call->reply->out, call->is_sending ? 0 : printer.size + 2);
        print_all(&printer);
        emit(&printer, argument_of_text("\r\n"));
    }
}

/* ---- the commands ---- */

/* Options may stand anywhere between the paths. False: one lacks its value. */
static bool read_options(struct printer *printer, const struct argument *arguments, uint32_t count)
{
    for (uint32_t i = 2; i < count; i++) {
        const struct argument *word = &arguments[i];
        const bool is_word = word->size > 0 && word->bytes[0] >= 'A';
        struct argument *option = !is_word                           ? NULL
                                  : command_word_is(word, "indent")  ? &printer->indent
                                  : command_word_is(word, "newline") ? &printer->newline
                                  : command_word_is(word, "space")   ? &printer->space
                                                                     : NULL;
        if (option != NULL) {
            if (++i == count) {
                return false;
            }
            *option = arguments[i];
            printer->has_layout |= option->size > 0;
        } else if (is_word && command_word_is(word, "format")) {
            json_call_refuse_from(printer->call, i);
        } else if (!is_word || !command_word_is(word, "noescape")) {
            printer->paths[printer->paths_count++].a = *word;
        }
    }
    return true;
}

static void find_paths(struct printer *printer)
{
    struct json_call *call = printer->call;
    if (printer->paths_count == 0) {
        printer->paths[printer->paths_count++].a = argument_of_text(".");
    } else if (printer->paths_count > 1) {
        printer->paths_count = items_drop_repeated(printer->paths, printer->paths_count,
                                                   call->key.home.hash_seed, call->work.pace);
        printer->ends = allocate(printer->paths_count * sizeof *printer->ends);
    }
    call->is_legacy = true;
    for (size_t i = 0; i < printer->paths_count; i++) {
        call->is_legacy &= json_path_is_legacy(printer->paths[i].a);
    }
    for (size_t i = 0; i < printer->paths_count && call->work.error == NULL; i++) {
        call->path = printer->paths[i].a;
        json_call_find(call);
        if (call->is_legacy && call->matches.count == i) {
            json_call_fail(call, JSON_ERROR_NO_PATH);
        }
        if (printer->ends != NULL) {
            printer->ends[i] = call->matches.count;
        }
    }
}

void command_json_get(struct command_context *context)
{
    enum { FEW_ARGUMENTS = 8 };
    const uint32_t count = context->arguments_count;
    struct item few[FEW_ARGUMENTS];
    struct json_call call;
    if (count > FEW_ARGUMENTS && !items_may_keep(context, count, 0)) {
        return;
    }
    struct printer printer = {.call = &call,

                              .paths = count > FEW_ARGUMENTS ? allocate(count * sizeof *few) : few};
    json_call_begin(&call, context);
    if (!read_options(&printer, context->arguments, count)) {
        json_call_fail(&call, "ERR wrong number of arguments for 'json.get' command");
    } else if (json_call_open(&call, &context->arguments[1])) {
        find_paths(&printer);
        json_call_reply(&call, reply_text, &printer);
    } else {
        reply_null(call.reply);
    }
    json_call_end(&call);
    free(printer.ends);
    if (printer.paths != few) {
        free(printer.paths);
    }
}

static void reply_of_each_key(struct json_call *call, const void *path)
{
    struct command_context *context = call->context;
    reply_array(call->reply, context->arguments_count - 2);
    for (uint32_t i = 1; i + 1 < context->arguments_count && json_call_may_reply(call, 0); i++) {
        const bool is_there = json_call_open(call, &context->arguments[i]);
        if (is_there) {
            json_find(&call->document, path, !call->is_legacy, &call->matches);
        }
        if (is_there && (!call->is_legacy || call->matches.count > 0)) {
            reply_text(call, &(struct printer){.call = call});
        } else {
            reply_null(call->reply);
        }
    }
}

void command_json_mget(struct command_context *context)
{
    struct json_call call;
    struct json_path path;
    json_call_begin(&call, context);
    json_call_set_path(&call, context->arguments[context->arguments_count - 1]);
    if (json_path_parse(&path, &call.work, call.path)) {
        json_call_reply(&call, reply_of_each_key, &path);
    }
    json_path_deinit(&path);
    json_call_end(&call);
}
