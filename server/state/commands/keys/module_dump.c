/* module_dump.c: see module_dump.h. */
#include "module_dump.h"

#include "dump_payload.h"
#include "item_limits.h"
#include "large_replies.h"
#include "map_pace.h"
#include "minimum.h"
#include "open_key.h"
#include "open_string.h"
#include "rdb_value.h"
#include "request_memory.h"

#include <stdio.h>

/* A reply begins with its size. So the value is written twice, and is never in memory as a whole. */
struct module_dump {
    struct command_context *context;
    struct byte_buffer part;
    bool is_sending;
    uint64_t size, sum;
};

static bool pass_part(void *context)
{
    struct module_dump *dump = context;
    const struct argument part = argument_of_buffer(&dump->part);
    dump->size += part.size;
    if (dump->is_sending) {
        dump->sum = rdb_checksum_add(dump->sum, part.bytes, part.size);
        (void)large_reply_add(dump->context, part);
    }
    byte_buffer_consume(&dump->part, part.size);
    return items_may_work(dump->context, part.size);
}

static bool pass_value(enum map_value_type type, const struct rdb_module_writing *writing)
{
    byte_buffer_append(writing->to, &(uint8_t){RDB_FORM_OF_MODULE}, 1);
    rdb_module_write_value(type, writing);
    return pass_part(writing->context);
}

static void reply_payload(struct command_context *context, enum map_value_type type,
                          const struct pieces *bytes, struct collection *it)
{
    struct module_dump dump = {.context = context};
    const struct rdb_module_writing writing = {bytes, it, &dump.part, pass_part, &dump};
    if (pass_value(type, &writing) &&
        (context->read.stream != NULL ||
         (items_may_read(context, dump.size) && request_memory_has(context, dump.size)))) {
        reply_bulk_head(context->reply, dump.size + DUMP_PAYLOAD_TAIL_BYTES);
        dump.is_sending = true;
    }
    if (dump.is_sending && pass_value(type, &writing)) {
        dump_payload_end(&dump.part, dump.sum, DUMP_PAYLOAD_VERSION_OF_MODULES);
        byte_buffer_append(&dump.part, "\r\n", 2);
        (void)large_reply_add(context, argument_of_buffer(&dump.part));
    }
    byte_buffer_deinit(&dump.part);
}

void module_dump_reply(struct command_context *context, const struct map_value *value)
{
    if (map_type_is_collection(value->type)) {
        struct open_key open;
        open_key_begin_found(&open, context, &context->arguments[1], value);
        reply_payload(context, value->type, NULL, &open.it);
        open_key_end(&open);
    } else {
        struct open_string open;
        open_string_begin_found(&open, context, NULL, value);
        reply_payload(context, value->type, &open.text, NULL);
    }
}

static bool store_content(struct command_context *context, const struct rdb_module_value *value,
                          uint64_t expiry_ms)
{
    const struct argument *key = &context->arguments[1], content = argument_of_buffer(&value->content);
    struct open_key open;
    if (expiry_ms > 0 && key_due_ms(context, expiry_ms) <= key_expired_until_ms(context)) {
        (void)key_delete(context, key);
        return false;
    }
    if (!map_type_is_collection(value->type)) {
        return string_store_as_type(context, key, value->type, content, expiry_ms);
    }
    open_key_begin_new(&open, context, key, (enum collection_type)value->type);
    open.expiry_ms = expiry_ms;
    value_type(value->type)->module->fill(&open.it, content);
    open_key_save(&open);
    open_key_end(&open);
    return context->refusal == NULL;
}

/* Nobody has tried an uploaded payload on a draft. It goes by the memory of the node that took it. */
const char *module_dump_restore(struct command_context *context, uint64_t expiry_ms,
                                char buffer[COMMAND_ERROR_BYTES_MAX])
{
    enum { COPIES = 4 };
    const struct argument payload = context->arguments[3];
    const uint64_t left = request_memory_left(context),
                   memory = context->write.upload != NULL ? context->write.upload->memory_bytes_max : left;
    struct storage_reader reader =
        storage_reader_init(payload.bytes + 1, payload.size - 1 - DUMP_PAYLOAD_TAIL_BYTES);
    struct rdb_module_value value;
    const char *error = buffer;
    reader.pace = map_pace(context->map);
    if (rdb_module_read_value(&reader, min_u64(memory / COPIES, PIECES_BYTES_MAX), &value) &&
        storage_reader_ended_well(&reader)) {
        error = NULL;
        if (store_content(context, &value, expiry_ms)) {
            key_event(context, KEY_EVENTS_GENERIC, "restore", &context->arguments[1]);
        }
    } else if (value.is_too_long && left / COPIES < PIECES_BYTES_MAX) {
        error = NULL;
        (void)request_memory_take(context, left + 1); /* this node's own limit refuses the whole request */
    } else {
        (void)snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR Bad data format: the value %s%s",
                       value.refusal[0] != '\0' ? value.refusal : RDB_MODULE_MALFORMED,
                       value.is_too_long ? ": a quarter of request-memory is possible, and 512 MiB at most"
                                         : "");
    }
    byte_buffer_deinit(&value.content);
    return error;
}
