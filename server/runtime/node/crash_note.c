/* crash_note.c: see crash_note.h. */
#include "crash_note.h"

#include "command_text.h"
#include "entry_codec.h"
#include "minimum.h"
#include "number_parse.h"
#include "transaction_walk.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { SHOWN_COMMANDS_MAX = 6, SHOWN_KEY_BYTES_MAX = 64 };

static _Thread_local struct crash_note *of_thread;

static bool is_same(const struct running_command *one, const struct running_command *other)
{
    return one->index == other->index && one->number == other->number && one->opcode == other->opcode;
}

static const char *name_of(const struct running_command *running)
{
    const struct command *command = command_by_opcode(running->opcode);
    return command != NULL ? command->name : "unknown";
}

/* ---- at the start ---- */

struct description {
    const struct running_command *of;
    struct byte_buffer text; /* names and first keys, but no values */
    uint32_t calls_count;
    char rule[SKIP_RULE_BYTES_MAX]; /* "": the log does not have the command */
};

static void describe_call(void *context, const struct command_call *call)
{
    struct description *description = context;
    struct byte_buffer *text = &description->text;
    const uint32_t count = description->calls_count++;
    if (count >= SHOWN_COMMANDS_MAX) {
        command_text_append(text, "%s", count == SHOWN_COMMANDS_MAX ? ", ..." : "");
        return;
    }
    const uint32_t at = command_first_key(call->command, call->arguments, call->count);
    const char *separator = count > 0 ? ", " : byte_buffer_size(text) > 0 ? ": " : "";
    command_text_append(text, "%s%s%s", separator, call->command->name, at == 0 ? "" : " ");
    for (size_t i = 0; at != 0 && i < min_u64(call->arguments[at].size, SHOWN_KEY_BYTES_MAX); i++) {
        const uint8_t byte = call->arguments[at].bytes[i];
        command_text_append(text, byte >= ' ' && byte <= '~' ? "%c" : "\\x%02x", byte);
    }
}

static void describe(struct description *description, const struct command_call *call)
{
    const struct skip_rule rule =
        skip_rule_of((struct skip_place){description->of->index, description->of->number}, call);
    skip_rule_write(&rule, description->rule);
    command_text_append(&description->text, "%s", transaction_is(call->command) ? call->command->name : "");
    skip_rule_visit(call, describe_call, description);
}

static void find_in_entry(void *context, const struct log_entry *entry)
{
    struct description *description = context;
    struct argument_list arguments = {0};
    struct command_call call;
    size_t at = ENTRY_HEADER_BYTES, size = 1;
    for (uint32_t i = 0; entry->type == RAFT_ENTRY_COMMANDS && at < entry->size && size > 0;
         i++, at += size) {
        size = command_call_read(entry->bytes + at, entry->size - at, &arguments, &call);
        if (size > 0 && i == description->of->number && call.command->opcode == description->of->opcode) {
            describe(description, &call);
        }
    }
    argument_list_deinit(&arguments);
}

/* A follower may have applied an entry that its own disk did not have yet. */
static void tell(struct crash_note *note, const struct crash_note_file *file, struct log_store *store,
                 const struct log *log)
{
    struct description description = {.of = &file->fatal};
    struct log_fields fields = {0};
    struct storage_error error;
    const bool is_read = log_store_read(store, file->fatal.index, file->fatal.index, 0, find_in_entry,
                                        &description, &error) == STORAGE_OK &&
                         description.rule[0] != '\0';
    byte_buffer_append(&description.text, "", 1);
    log_fields_add_number(&fields, "times", file->deaths_count);
    log_fields_add_number(&fields, "entry", file->fatal.index);
    log_fields_add_number(&fields, "number", file->fatal.number);
    log_fields_add_text(&fields, "command",
                        is_read ? (const char *)byte_buffer_front(&description.text) : name_of(&file->fatal));
    (void)snprintf(note->advice, sizeof note->advice,
                   "kvd: this node has died at this command before. If all nodes do, start them with "
                   "--skip-command %s. See \"A command that crashes every node\" in the manual.\n",
                   is_read ? description.rule : "and the value that its next start logs");
    if (is_read && file->deaths_count > 1) {
        log_fields_add_text(&fields, "skip-command", description.rule);
    }
    log_event(log, file->deaths_count > 1 ? REPLICA_LOG_ERROR : REPLICA_LOG_WARNING, "died-at-command",
              fields.text);
    byte_buffer_deinit(&description.text);
}

void crash_note_open(struct crash_note *note, const char *data, struct log_store *store,
                     const struct log *log)
{
    struct crash_note_file content = {0};
    (void)snprintf(note->path, sizeof note->path, "%s/RUNNING", data);
    const int file = open(note->path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    const ssize_t size = file < 0 ? -1 : pread(file, &content, sizeof content, 0);
    if (size == (ssize_t)sizeof content) {
        struct log_store_state state;
        log_store_get_state(store, &state);
        note->watched_index = state.last.index;
    }
    if (content.running.index != 0) {
        content.deaths_count = is_same(&content.running, &content.fatal) ? content.deaths_count + 1 : 1;
        content.fatal = content.running;
        content.running = (struct running_command){0};
    }
    if (content.fatal.index != 0) {
        tell(note, &content, store, log);
    }
    /* A note that could not be read stays for the next start. */
    if (size >= 0 && pwrite(file, &content, sizeof content, 0) == (ssize_t)sizeof content) {
        void *mapped = mmap(NULL, sizeof content, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
        note->file = mapped == MAP_FAILED ? NULL : mapped;
    }
    if (file >= 0) {
        (void)close(file);
    }
    note->fatal_index = content.fatal.index;
    of_thread = note;
}

void crash_note_open_offline(struct crash_note *note, const char *advice)
{
    (void)snprintf(note->advice, sizeof note->advice, "%s", advice);
    of_thread = note;
}

/* ---- while the node runs ---- */

struct running_command *crash_note_place(struct crash_note *note, uint64_t applied_index)
{
    if (note->file == NULL) {
        return &note->running;
    }
    if (note->fatal_index != 0 && applied_index >= note->fatal_index) {
        note->file->fatal = (struct running_command){0};
        note->fatal_index = 0;
    }
    return applied_index < note->watched_index ? &note->file->running : &note->running;
}

static size_t put(char *to, size_t size, const char *text)
{
    return (size_t)(stpcpy(to + size, text) - to);
}

void crash_note_on_signal(void (*say)(const char *line))
{
    struct crash_note *note = of_thread;
    if (note == NULL) {
        return;
    }
    const bool is_in_file = note->file != NULL && note->running.index == 0;
    const struct running_command running = is_in_file ? note->file->running : note->running;
    if (running.index == 0) {
        return;
    }
    char line[200];
    size_t size = put(line, 0, "kvd: it was applying entry ");
    size += number_write_uint64(line + size, running.index);
    size = put(line, size, " of the log, command number ");
    size += number_write_uint64(line + size, running.number);
    (void)put(line, put(line, put(line, size, ": "), name_of(&running)), ".\n");
    say(line);
    if (note->file != NULL) {
        say(is_same(&running, &note->file->fatal) ? note->advice : "");
        note->file->running = running;
    } else if (note->path[0] == '\0') {
        say(note->advice);
    }
}

void crash_note_close(struct crash_note *note)
{
    of_thread = NULL;
    if (note->file != NULL) {
        (void)munmap(note->file, sizeof *note->file);
    }
    if (note->path[0] != '\0') {
        (void)unlink(note->path);
    }
    *note = (struct crash_note){0};
}
