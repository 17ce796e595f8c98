/* monitors.c: MONITOR, in the form of Redis:
 *
 *     +1700000000.123000 [0 127.0.0.1:50412] "SET" "k" "v"
 *
 * Shown is what runs on this node for its clients, when it runs. So what is refused, or sent to the leader,
 * is not shown, and a transaction is shown whole, when it is carried out. A script runs on the leader: there
 * it is shown with what it calls. The node of its client learns these calls from the log (shown_calls.c).
 *
 * A misplaced MULTI, EXEC, DISCARD or WATCH is shown too, as in Redis, and so is a refused EXEC. If a
 * transaction is open, its MULTI is shown first, and not again at its end. RESET and QUIT show it too.
 *
 * Commands for administrators are not shown, and passwords are left out.
 *
 * A monitor that does not take its lines is cut off (client_limit_output()), before monitors could hold up
 * the replies of others.
 */
#include "monitors.h"

#include "client.h"
#include "minimum.h"
#include "replica_state.h"
#include "script_note.h"

#include "command_rows.h"
#include "command_secrets.h"
#include "command_text.h"
#include "commands_databases.h"
#include "transaction_walk.h"

#include <string.h>

/* ---- who monitors -------------------------------------------------------------------------------- */

struct monitors {
    LIST_HEAD(, client_monitors) listed;
};

struct client_monitors {
    struct replica_client *client; /* NULL: it is not in the list */
    LIST_ENTRY(client_monitors) of_listed;
    uint64_t shown_multi_end; /* the transaction that ends before this slot has had its MULTI shown */
};

static void leave(struct replica *replica, struct replica_client *client)
{
    if (client->monitors->client != NULL) {
        client->monitors->client = NULL;
        LIST_REMOVE(client->monitors, of_listed);
        replica->has_monitors = !LIST_EMPTY(&replica->sessions->monitors->listed);
    }
}

void monitors_follow(struct replica *replica, struct replica_client *client)
{
    if (!client->info.is_monitor) {
        leave(replica, client);
    } else if (client->monitors->client == NULL) {
        client->monitors->client = client;
        LIST_INSERT_HEAD(&replica->sessions->monitors->listed, client->monitors, of_listed);
        replica->has_monitors = true;
    }
}

const struct feature monitors_feature = {
    .node_bytes = sizeof(struct monitors), .client_bytes = sizeof(struct client_monitors), .close = leave};

/* ---- the lines ----------------------------------------------------------------------------------- */

enum { LINE_BYTES_LEAST = 4 << 20 };

/* The rest is left out: each monitor gets a copy, and must stay within its limits (client_output.c). */
static size_t line_bytes_max(const struct replica *replica)
{
    const struct replica_options *options = &replica->options;

    return max_u64(LINE_BYTES_LEAST,
                   min_u64(4 * options->client_pending_bytes_max, options->pending_bytes_max / 8));
}

static void append_quoted(struct byte_buffer *line, const struct argument *argument, size_t bytes_max)
{
    static const char DIGITS[] = "0123456789abcdef";
    static const char SHORT[] = "\\\"\n\r\t\a\b", LETTERS[] = "\\\"nrtab";
    enum { ESCAPED_BYTES = 4 };
    const size_t room = min_u64(ESCAPED_BYTES * argument->size + 1, bytes_max);
    char *to = (char *)byte_buffer_reserve(line, room + ESCAPED_BYTES);
    size_t size = 0, i = 0;
    to[size++] = '"';
    for (; i < argument->size && size < room; i++) {
        const uint8_t byte = argument->bytes[i];
        const char *found = byte == '\0' ? NULL : strchr(SHORT, byte);
        if (found != NULL) {
            to[size++] = '\\';
            to[size++] = LETTERS[found - SHORT];
        } else if (byte >= ' ' && byte < 0x7f) {
            to[size++] = (char)byte;
        } else {
            to[size++] = '\\';
            to[size++] = 'x';
            to[size++] = DIGITS[byte >> 4];
            to[size++] = DIGITS[byte & 15];
        }
    }
    byte_buffer_commit(line, size);
    if (i < argument->size) {
        command_text_append(line, "... (%zu more bytes)", argument->size - i);
    }
    byte_buffer_append(line, "\"", 1);
}

static void send_line(struct replica *replica, struct replica_client *monitor, const struct byte_buffer *line)
{
    if (monitor->closing || monitor->silence.off ||
        client_maybe_hold(replica, monitor, byte_buffer_front(line), byte_buffer_size(line))) {
        return;
    }
    byte_buffer_append(&monitor->output, byte_buffer_front(line), byte_buffer_size(line));
    client_count_output(replica, monitor);
    client_mark_ready(replica, monitor);
    client_limit_output(replica, monitor);
}

/* Appends its line without the time, or nothing if it is not shown. `name`: as it was sent. */
static void write_text(struct byte_buffer *text, const char *who, const struct argument *name,
                       const struct command_call *call, size_t bytes_max)
{
    const struct command *command = call->command;
    const struct argument *arguments = call->arguments;
    const uint32_t count = call->count;
    const struct command_subcommand *subcommand =
        command->subcommands == NULL || count < 2 ? NULL : command_find_subcommand(command, &arguments[1]);
    const uint64_t flags = subcommand == NULL ? command->flags : subcommand->flags;
    if ((flags & COMMAND_ADMIN) != 0) {
        return;
    }
    const size_t begin = byte_buffer_size(text);
    struct selection selection = {.database = command->opcode == OPCODE_reset ? 0 : call->database};
    (void)command_selects(call, &selection); /* both are told after they have run */
    command_text_append(text, "[%u %s]", (unsigned)selection.database, who);
    const struct argument hidden = argument_of_text(COMMAND_SECRET_SHOWN);
    for (uint32_t i = 0; i < count; i++) {
        const bool is_hidden = command_argument_is_secret(command, arguments, i);
        byte_buffer_append(text, " ", 1);
        if (byte_buffer_size(text) - begin > bytes_max) {
            command_text_append(text, "\"(%u more arguments)\"", count - i);
            break;
        }
        append_quoted(text, i == 0 ? name : is_hidden ? &hidden : &arguments[i], bytes_max);
    }
    byte_buffer_append(text, "\r\n", 2);
}

static void begin_line(struct replica *replica, struct byte_buffer *line)
{
    const uint64_t now_us = replica->io.wall_clock_us(replica->io.context);
    command_text_append(line, "+%llu.%06llu ", (unsigned long long)now_us / 1000000,
                        (unsigned long long)now_us % 1000000);
}

static void send_to_all(struct replica *replica, const struct byte_buffer *line)
{
    for (struct client_monitors *listed = LIST_FIRST(&replica->sessions->monitors->listed), *next;
         listed != NULL; listed = next) {
        struct replica_client *monitor = listed->client;
        next = LIST_NEXT(listed, of_listed);
        if (monitor->info.is_monitor) {
            send_line(replica, monitor, line);
        } else { /* it may not any more */
            leave(replica, monitor);
        }
    }
}

static void tell(struct replica *replica, const char *who, const struct argument *name,
                 const struct command_call *call)
{
    struct byte_buffer line = {0};
    begin_line(replica, &line);
    const size_t time_size = byte_buffer_size(&line);
    write_text(&line, who, name, call, line_bytes_max(replica));
    if (byte_buffer_size(&line) > time_size) {
        send_to_all(replica, &line);
    }
    byte_buffer_deinit(&line);
}

static void tell_of_client(struct replica *replica, const struct replica_client *client,
                           const struct command_call *call)
{
    char spelled[COMMAND_SPELLED_BYTES_MAX];
    const struct argument name = command_spell(call->command->name, client->shown_capitals, spelled);
    tell(replica, client->info.address, &name, call);
}

/* In capitals if the request that runs begins with one. */
void monitors_tell_word(struct replica *replica, const struct replica_client *client, uint8_t database,
                        const char *name)
{
    if (replica->has_monitors) {
        char spelled[COMMAND_SPELLED_BYTES_MAX];
        const struct argument word =
            command_spell(name, (client->shown_capitals & 1) == 0 ? 0 : UINT32_MAX, spelled);
        const struct command_call call = {command_find(word.bytes, word.size), &word, 1, database};
        tell(replica, client->info.address, &word, &call);
    }
}

void monitors_tell_multi(struct replica *replica, const struct replica_client *client, uint8_t database)
{
    if (client->first_slot >= client->monitors->shown_multi_end) {
        monitors_tell_word(replica, client, database, "multi");
    }
    client->monitors->shown_multi_end = 0;
}

void monitors_note_multi(struct replica_client *client)
{
    client->monitors->shown_multi_end = min_u64(client->monitors->shown_multi_end, client->end_slot);
}

void monitors_tell_arrival(struct replica *replica, struct replica_client *client,
                           const struct command_call *call)
{
    client->shown_capitals = client->capitals;
    if (client->transaction.is_open) {
        monitors_tell_multi(replica, client, call->database);
        client->monitors->shown_multi_end = UINT64_MAX;
    }
    if (call->command->opcode != OPCODE_reset && call->command->opcode != OPCODE_quit) { /* these still run */
        tell_of_client(replica, client, call);
    }
}

/* EXEC, also one that was refused, and DISCARD. */
static bool ends_transaction(const struct command *command)
{
    return transaction_is(command) || command->opcode == OPCODE_exec || command->opcode == OPCODE_discard;
}

void monitors_write_call(struct byte_buffer *texts, const struct command_call *call)
{
    write_text(texts, "lua", &call->arguments[0], call, LINE_BYTES_LEAST);
}

/* `done`: a command in the log. If it is what a script did, a note in it may have the script's calls. */
static void tell_recorded_calls(struct replica *replica, const struct command_call *done)
{
    struct argument texts = {0};
    if (done->command->opcode != COMMAND_OPCODE_EFFECTS) {
        return;
    }
    FOR_EACH_COMMAND (walk, done) {
        const struct script_note note = script_note_read(&walk.call);
        texts = note.kind == SCRIPT_NOTE_MONITOR_LINES ? note.content : texts;
    }
    for (const uint8_t *end; texts.size > 0 && (end = memchr(texts.bytes, '\n', texts.size)) != NULL;) {
        const size_t size = (size_t)(end - texts.bytes) + 1;
        struct byte_buffer line = {0};
        begin_line(replica, &line);
        byte_buffer_append(&line, texts.bytes, size);
        send_to_all(replica, &line);
        byte_buffer_deinit(&line);
        texts = (struct argument){texts.bytes + size, texts.size - size};
    }
}

/* Returns the database at its end. */
static uint8_t tell_inside(struct replica *replica, const struct replica_client *client,
                           const struct command_call *sent, const struct command_call *done)
{
    struct selection selection = {.database = sent->database};
    struct transaction_walk walk = transaction_begin_walk(sent->arguments, sent->count);
    FOR_EACH_COMMAND (of_done, done) {
        if (transaction_walk_next(&walk)) {
            tell_of_client(replica, client, &walk.call);
            tell_recorded_calls(replica, &of_done.call);
            (void)command_selects(&walk.call, &selection);
        }
    }
    transaction_end_walk(&walk);
    return selection.database;
}

/* `done`: what has come of it. Of a transaction that the leader has not carried out, it has no commands. */
static void tell_request(struct replica *replica, const struct replica_client *client,
                         const struct command_call *sent, const struct command_call *done)
{
    struct command_call last = *sent;
    if (ends_transaction(sent->command)) {
        monitors_tell_multi(replica, client, sent->database);
    }
    if (transaction_is(sent->command)) {
        last.count = 1; /* EXEC itself */
        last.database = tell_inside(replica, client, sent, done);
    }
    tell_of_client(replica, client, &last);
    tell_recorded_calls(replica, done);
}

void monitors_tell(struct replica *replica, const struct replica_client *client,
                   const struct command_call *call)
{
    if (replica->has_monitors) {
        tell_request(replica, client, call, call);
    }
}

void monitors_tell_call(struct replica *replica, const struct command_call *call)
{
    if (replica->has_monitors) {
        tell(replica, "lua", &call->arguments[0], call);
    }
}

void monitors_on_run(struct replica *replica, struct requester requester, const struct command_call *call,
                     bool is_own)
{
    const struct slot *slot = client_slot(requester.client, requester.number);
    if (command_is_internal_write(call->command)) {
        return;
    }
    if (!command_runs_script(slot->command) && slot->detour != DETOUR_UPLOAD) {
        monitors_tell(replica, requester.client, call);
    } else if (!is_own ||
               slot->detour == DETOUR_UPLOAD) { /* what was sent is told, and not what came of it */
        const struct argument_list *sent = client_decode(replica, slot->command, slot->encoded);
        const struct command_call whole = {slot->command, sent->items, sent->count, call->database};
        tell_request(replica, requester.client, &whole, slot->detour == DETOUR_UPLOAD ? &whole : call);
    }
}
