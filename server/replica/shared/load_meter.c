/* load_meter.c: see load_meter.h. */
#include "load_meter.h"

#include "key_rows.h"
#include "minimum.h"
#include "sha1.h"
#include "upload.h"

#include <ctype.h>
#include <string.h>

enum {
    SAMPLES_PER_SECOND = 128,  /* to twice as many, under a steady load */
    SAMPLES_PER_DOUBLING = 32, /* while the load rises */
    SKIP_MASK_MAX = 255,
    KEYS_PER_CALL_MAX = 16,
    PART_BYTES_MAX = 127,
};
_Static_assert(3 * (PART_BYTES_MAX + 1) <= LOAD_NAME_BYTES_MAX, "the name of a client fits");

struct name {
    size_t size; /* with a separator behind each part */
    uint8_t bytes[LOAD_NAME_BYTES_MAX];
};

static void add_part(struct name *name, struct argument part, uint8_t separator)
{
    const size_t size = min_u64(part.size, PART_BYTES_MAX);

    if (size > 0) {
        memcpy(name->bytes + name->size, part.bytes, size);
    }
    name->size += size;
    name->bytes[name->size++] = separator;
}

/* `ns`, `bytes`: of one call. */
static struct load_amount amount_of(uint64_t calls, uint64_t ns, uint64_t bytes)
{
    const uint64_t large_calls = bytes >= LOAD_LARGE_BYTES ? calls : 0;

    return (struct load_amount){{calls, calls * ns, calls * bytes},
                                calls == 1 ? LOAD_SAMPLES_MIN : 1,
                                large_calls,
                                large_calls * bytes};
}

static void add_row(struct load_table *table, const struct name *name, const struct load_amount *amount)
{
    load_amount_add(&table->total, amount);
    load_table_add(table, load_name_make(0, (struct argument){name->bytes, name->size - 1}), amount);
}

/* They use no keys. So no client can hide other work by calling itself an archive. */
bool load_meter_may_be_own(const struct command *command)
{
    return (command->flags & COMMAND_LOCAL) != 0 || command->opcode == OPCODE_dbsize;
}

static bool is_script(const struct command *command)
{
    return command_runs_script(command) && command->subcommands == NULL &&
           (command->flags & COMMAND_INTERNAL) == 0;
}

/* EVAL and EVALSHA of one script share a row. */
static void add_script_name(struct name *name, const struct command_call *call)
{
    const struct argument *script = &call->arguments[1];
    char sha[SHA1_HEX_BYTES];

    if (strncmp(call->command->name, "fcall", strlen("fcall")) == 0) {
        add_part(name, *script, 0);
        return;
    }
    if (strncmp(call->command->name, "evalsha", strlen("evalsha")) != 0 || script->size != sizeof sha) {
        sha1_hex(script->bytes, script->size, sha);
    } else {
        for (size_t i = 0; i < sizeof sha; i++) {
            sha[i] = (char)tolower(script->bytes[i]);
        }
    }
    add_part(name, (struct argument){(const uint8_t *)sha, sizeof sha}, 0);
}

static void note_request(struct load_meter *meter, const struct command_call *call,
                         const struct command_subcommand *subcommand, const struct client_info *client,
                         const struct load_amount *amount)
{
    struct name name;

    name.size = 0;
    add_part(&name, argument_of_text(call->command->name), '|');
    if (subcommand != NULL) {
        add_part(&name, argument_of_text(subcommand->name), 0);
    }
    add_row(&meter->tables[LOAD_COMMANDS], &name, amount);

    name.size = 0;
    add_part(&name, argument_of_text(client->user == NULL ? "" : client->user), 0);
    if (is_script(call->command) && call->count > 1) {
        struct name script = name;

        add_script_name(&script, call);
        add_row(&meter->tables[LOAD_SCRIPTS], &script, amount);
    }
    add_part(&name, (struct argument){(const uint8_t *)client->address, client_host_size(client->address)},
             0);
    add_part(&name, argument_of_text(client->name), 0);
    add_row(&meter->tables[LOAD_CLIENTS], &name, amount);
}

static uint32_t next_key(const struct command_call *call, uint32_t before)
{
    return command_next_key(call->command, call->arguments, call->count, before);
}

/* They share its time and bytes. Of many keys, some stand for all. */
static void note_keys(struct load_meter *meter, const struct command_call *call, struct load_amount amount)
{
    struct load_table *table = &meter->tables[LOAD_KEYS];
    uint64_t count = 0;

    for (uint32_t at = next_key(call, 0); at != 0; at = next_key(call, at)) {
        count++;
    }
    if (count == 0 || (call->command->key_use & KEY_NOT_KEY) != 0) {
        return;
    }
    const uint64_t step = 1 + (count - 1) / KEYS_PER_CALL_MAX;
    uint64_t number = meter->random >> 32;
    const uint64_t shares = amount.of[LOAD_CALLS] * count;
    amount =
        amount_of(amount.of[LOAD_CALLS] * step, amount.of[LOAD_NS] / shares, amount.of[LOAD_BYTES] / shares);
    for (uint32_t at = next_key(call, 0); at != 0; at = next_key(call, at)) {
        if (number++ % step == 0) {
            load_amount_add(&table->total, &amount);
            load_table_add(table, load_name_make(call->database, call->arguments[at]), &amount);
        }
    }
}

static void adapt(struct load_meter *meter)
{
    const uint64_t rise = meter->calls - min_u64(meter->calls, meter->calls_before);
    const uint64_t step = max_u64(meter->calls_before / SAMPLES_PER_SECOND, rise / SAMPLES_PER_DOUBLING);

    while (meter->skip_mask < SKIP_MASK_MAX && 2 * (meter->skip_mask + 1) <= step) {
        meter->skip_mask = 2 * meter->skip_mask + 1;
    }
}

static uint64_t count_request_bytes(const struct command_context *context)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < context->arguments_count; i++) {
        bytes += context->arguments[i].size;
    }
    return bytes;
}

static void note_upload(struct load_meter *meter, const struct command_context *context,
                        const struct client_info *client, struct load_sample sample)
{
    uint64_t bytes;
    const struct argument request = upload_request(context, &bytes);
    const struct load_amount amount = amount_of(1, sample.ns, bytes);
    struct argument_list arguments = {0};
    struct command_call call;

    if (command_call_read(request.bytes, request.size, &arguments, &call) > 0) {
        call.database = context->database;
        note_request(meter, &call, NULL, client, &amount);
        note_keys(meter, &call, amount);
    }
    argument_list_deinit(&arguments);
}

void load_meter_note_call(struct load_meter *meter, const struct command_context *context,
                          const struct client_info *client, struct load_sample sample)
{
    const struct command_call call = command_call_of(context);

    meter->calls += sample.calls;
    adapt(meter);
    if (client != NULL && call.command->cost == COST_UPLOAD) {
        note_upload(meter, context, client, sample);
    }
    if (client == NULL || (call.command->flags & (COMMAND_INTERNAL | COMMAND_TRANSACTION)) != 0 ||
        load_meter_is_own(client, call.command)) {
        return;
    }
    if (is_script(call.command)) {
        sample.ns -= min_u64(sample.ns, meter->script_ns);
        meter->script_ns = 0;
    }
    const struct load_amount amount =
        amount_of(sample.calls, sample.ns, count_request_bytes(context) + sample.reply_bytes);
    if (context->mode != COMMAND_ON_DRAFT || command_runs_script(call.command)) {
        note_request(meter, &call, context->counts.subcommand, client, &amount);
    }
    if (!command_runs_script(call.command)) {
        note_keys(meter, &call, amount);
    }
}

void load_meter_note_script_part(struct load_meter *meter, const struct command_call *call,
                                 const struct client_info *client, uint64_t ns)
{
    meter->script_ns += ns;
    note_request(meter, call, NULL, client,
                 &(struct load_amount){.of[LOAD_NS] = ns, .samples = LOAD_SAMPLES_MIN});
}

static void clear_tables(struct load_meter *meter)
{
    for (int kind = 0; kind < LOAD_KINDS_COUNT; kind++) {
        load_table_clear(&meter->tables[kind]);
    }
}

void load_meter_end_second(struct load_meter *meter, uint64_t span_ms, struct byte_buffer *report)
{
    for (int kind = 0; kind < LOAD_KINDS_COUNT; kind++) {
        load_table_keep_top(&meter->tables[kind]);
    }
    meter->times.span_ms = span_ms;
    load_report_write(report, &meter->times, meter->tables, &meter->gateways);
    meter->gateways.count = 0;
    clear_tables(meter);
    meter->times = (struct load_times){0};
    meter->calls_before = meter->calls;
    meter->calls = meter->skip_mask = 0;
    adapt(meter);
}

void load_meter_deinit(struct load_meter *meter)
{
    clear_tables(meter);
    load_history_deinit(&meter->history);
}
