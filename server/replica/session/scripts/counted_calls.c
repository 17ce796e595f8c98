/* counted_calls.c: see counted_calls.h. The note has one sum after the other, each followed by its text. */
#include "counted_calls.h"

#include "access.h"
#include "minimum.h"
#include "replica_state.h"
#include "scripting_internal.h"
#include "slow_commands.h"
#include "statistics.h"

#include <endian.h>
#include <string.h>

/* A script can be denied any number of keys. Beyond this size of its sums, the leader logs the denials. */
enum { DENIALS_BYTES_MAX = 16 * 1024 };

enum sum_kind {
    SUM_CALLS = 0,    /* subject: the opcode; text: the subcommand */
    SUM_REJECTED = 1, /* subject: the opcode */
    SUM_ERRORS = 2,   /* text: their code */
    SUM_LOOKUPS = 3,  /* of keys; those that missed have failed */
    SUM_DENIALS = 4,  /* subject: the reason; text: the object */
    SUM_TIME = 5,     /* of the script itself */
};

/* Little-endian in the note. */
struct sum {
    uint16_t kind, subject;
    uint32_t text_size;
    uint32_t count, failed;
    uint64_t nanoseconds;
};
_Static_assert(sizeof(struct sum) == 24, "it travels between nodes");

/* To little-endian, and back. */
static struct sum turned(struct sum sum)
{
    return (struct sum){htole16(sum.kind),  htole16(sum.subject), htole32(sum.text_size),
                        htole32(sum.count), htole32(sum.failed),  htole64(sum.nanoseconds)};
}

/* The one at *at, which goes on to the next. False: there is none. */
static bool read_sum(struct argument sums, size_t *at, struct sum *sum, struct argument *text)
{
    if (sums.size - *at < sizeof *sum) {
        return false;
    }
    memcpy(sum, sums.bytes + *at, sizeof *sum);
    *sum = turned(*sum);
    *at += sizeof *sum;
    *text = (struct argument){sums.bytes + *at, min_u64(sum->text_size, sums.size - *at)};
    *at += text->size;
    return true;
}

/* ---- at the leader ------------------------------------------------------------------------------- */

static void add(struct scripting *scripting, struct sum more, struct argument text)
{
    struct byte_buffer *sums = &scripting->job.sums;
    struct sum sum;
    struct argument known;
    more.text_size = (uint32_t)text.size;
    for (size_t at = 0, begin = 0; read_sum(argument_of_buffer(sums), &at, &sum, &known); begin = at) {
        if (sum.subject == more.subject && sum.kind == more.kind && known.size == text.size &&
            memcmp(known.bytes, text.bytes, text.size) == 0) {
            sum.count += more.count;
            sum.failed += more.failed;
            sum.nanoseconds += more.nanoseconds;
            sum = turned(sum);
            memcpy(sums->bytes + sums->start + begin, &sum, sizeof sum);
            return;
        }
    }
    sum = turned(more);
    byte_buffer_append(sums, &sum, sizeof sum);
    byte_buffer_append(sums, text.bytes, text.size);
}

static void add_errors(struct scripting *scripting, const char *error, int32_t count)
{
    if (error != NULL) {
        add(scripting, (struct sum){.kind = SUM_ERRORS, .count = (uint32_t)count},
            (struct argument){(const uint8_t *)error, strcspn(error, " \r\n")});
    }
}

void counted_calls_note_run(struct scripting *scripting, const struct command_context *run,
                            uint64_t nanoseconds, const char *error)
{
    const uint32_t missed = run->counts.keys_missed, lookups = run->counts.keys_found + missed;
    add(scripting,
        (struct sum){.kind = SUM_CALLS,
                     .subject = run->command->opcode,
                     .count = 1,
                     .failed = error != NULL,
                     .nanoseconds = nanoseconds},
        argument_of_text(run->counts.subcommand == NULL ? "" : run->counts.subcommand->name));
    add_errors(scripting, error, 1);
    if (lookups > 0) {
        add(scripting, (struct sum){.kind = SUM_LOOKUPS, .count = lookups, .failed = missed},
            argument_of_text(""));
    }
}

void counted_calls_note_refusal(struct scripting *scripting, const struct command *command, const char *error)
{
    if (command != NULL) {
        add(scripting, (struct sum){.kind = SUM_REJECTED, .subject = command->opcode, .count = 1},
            argument_of_text(""));
    }
    add_errors(scripting, error, 1);
}

void counted_calls_note_denial(struct replica_client *client, struct acl_log_event event)
{
    struct scripting *scripting = client->replica->sessions->scripting;
    if (byte_buffer_size(&scripting->job.sums) > DENIALS_BYTES_MAX) {
        access_log(client, event);
        return;
    }
    event.object.size = min_u64(event.object.size, ACL_LOG_TEXT_BYTES_MAX);
    add(scripting, (struct sum){.kind = SUM_DENIALS, .subject = (uint16_t)event.reason, .count = 1},
        event.object);
}

void counted_calls_note_own_error(struct scripting *scripting, const char *error)
{
    if (byte_buffer_size(&scripting->job.sums) > 0) {
        add_errors(scripting, error, -1); /* the other node counts it with the script's reply */
    }
}

void counted_calls_record(struct scripting *scripting, uint64_t nanoseconds)
{
    struct byte_buffer *sums = &scripting->job.sums;
    add(scripting, (struct sum){.kind = SUM_TIME, .nanoseconds = nanoseconds}, argument_of_text(""));
    (void)script_output_add_note(scripting, SCRIPT_NOTE_STATISTICS, argument_of_buffer(sums));
    byte_buffer_append(&scripting->job.recorded_sums, byte_buffer_front(sums), byte_buffer_size(sums));
    byte_buffer_deinit(sums);
}

void counted_calls_end_job(struct scripting *scripting)
{
    struct byte_buffer *sums = &scripting->job.recorded_sums;
    if (scripting->was_stopped && byte_buffer_size(sums) > 0) {
        (void)script_output_add_note(scripting, SCRIPT_NOTE_STATISTICS, argument_of_buffer(sums));
    }
    byte_buffer_deinit(sums);
}

/* ---- at the client's node ------------------------------------------------------------------------ */

static void take_calls(struct replica *replica, const struct sum *sum, struct argument text)
{
    const struct command *command = command_by_opcode(sum->subject);
    if (command == NULL || sum->count == 0) { /* a newer leader may have more commands */
        return;
    }
    const struct command_subcommand *subcommand =
        text.size == 0 || command->subcommands == NULL ? NULL : command_find_subcommand(command, &text);
    struct command_count *count = statistics_count(replica, command, subcommand);
    if (sum->kind == SUM_REJECTED) {
        count->rejected += sum->count;
    } else {
        count->calls += sum->count;
        count->failed += sum->failed;
        time_histogram_add(&count->times, sum->nanoseconds / sum->count, sum->count);
    }
}

static void take_denials(struct replica_client *client, const struct sum *sum, struct argument object)
{
    const struct user_account *account = client->access->account;
    if (account != NULL && sum->count > 0 && sum->subject <= ACL_LOG_DATABASE) {
        access_log(client,
                   (struct acl_log_event){.reason = (enum acl_log_reason)sum->subject,
                                          .context = ACL_LOG_LUA,
                                          .object = object,
                                          .user = {(const uint8_t *)account->name, account->name_size},
                                          .repeats = sum->count - 1});
    }
}

static void take_sums(struct replica_client *client, struct argument sums, uint64_t *script_ns)
{
    struct replica *replica = client->replica;
    struct sum sum;
    struct argument text;
    for (size_t at = 0; read_sum(sums, &at, &sum, &text);) {
        if (sum.kind == SUM_CALLS || sum.kind == SUM_REJECTED) {
            take_calls(replica, &sum, text);
        } else if (sum.kind == SUM_ERRORS) {
            statistics_note_errors(replica, text, sum.count);
        } else if (sum.kind == SUM_LOOKUPS) {
            replica->statistics->counts.keys_found_total += sum.count - sum.failed;
            replica->statistics->counts.keys_missed_total += sum.failed;
        } else if (sum.kind == SUM_DENIALS) {
            take_denials(client, &sum, text);
        } else if (sum.kind == SUM_TIME) {
            *script_ns = sum.nanoseconds;
        }
    }
}

/* Returns the script's own time in nanoseconds; 0: the leader has not told it. */
static uint64_t take_of_script(struct replica_client *client, const struct command_call *effects)
{
    uint64_t script_ns = 0;
    FOR_EACH_COMMAND (walk, effects) {
        const struct script_note note = script_note_read(&walk.call);
        if (note.kind == SCRIPT_NOTE_STATISTICS) {
            take_sums(client, note.content, &script_ns);
        }
    }
    return script_ns;
}

/* `sent`: a command that the leader has answered, alone or in a transaction. */
static void count_answered(struct replica_client *client, const struct command_call *sent,
                           struct argument reply, uint64_t nanoseconds)
{
    struct replica *replica = client->replica;
    const bool is_error = reply.size > 0 && reply.bytes[0] == '-';
    const struct sum sum = {.kind = command_runs_script(sent->command) ? SUM_CALLS : SUM_REJECTED,
                            .subject = sent->command->opcode,
                            .count = 1,
                            .failed = is_error,
                            .nanoseconds = nanoseconds};
    take_calls(replica, &sum, sent->count > 1 ? sent->arguments[1] : argument_of_text(""));
    if (sum.kind == SUM_CALLS) {
        struct command_context context = command_call_context(COMMAND_IN_ENTRY, sent, NULL, NULL, 0);
        context.counts.capitals = client->shown_capitals;
        slow_commands_note(replica, &replica->statistics->commands, &context, &client->info,
                           nanoseconds / 1000);
    }
    if (is_error) {
        size_t end = 1;
        while (end < reply.size && strchr(" \r\n", reply.bytes[end]) == NULL) {
            end++;
        }
        statistics_note_errors(replica, (struct argument){reply.bytes + 1, end - 1}, 1);
    }
}

void counted_calls_take(struct replica_client *client, uint64_t number, const struct command_call *done)
{
    const struct slot *slot = client_slot(client, number);
    if (done->command->opcode == COMMAND_OPCODE_EFFECTS && !transaction_is(slot->command)) {
        const uint64_t nanoseconds = take_of_script(client, done);
        const struct argument_list *words = client_decode(client->replica, slot->command, slot->encoded);
        const struct command_call script = {slot->command, words->items, words->count, done->database};
        count_answered(client, &script, done->arguments[1], nanoseconds);
        return;
    }
    if (done->command->opcode == COMMAND_OPCODE_EFFECTS) { /* the transaction was not carried out */
        (void)take_of_script(client, done);
        return;
    }
    struct argument_list arguments = {0};
    const struct command_call exec = command_call_read_own(slot->encoded, &arguments);
    struct transaction_walk sent = transaction_walk_all(&exec);
    FOR_EACH_COMMAND (walk, done) {
        if (transaction_walk_next(&sent) && walk.call.command->opcode == COMMAND_OPCODE_EFFECTS) {
            count_answered(client, &sent.call, walk.call.arguments[1], take_of_script(client, &walk.call));
        }
    }
    transaction_end_walk(&sent);
    argument_list_deinit(&arguments);
}
