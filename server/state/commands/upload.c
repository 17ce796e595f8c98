/* upload.c: see upload.h. */
#include "upload.h"

#include "command_call.h"
#include "modules.h"
#include "open_string.h"
#include "storage_bytes.h"
#include "storage_hash.h"

enum {
    LIFE_MS = 60 * 1000, /* after its last piece */
    ID_AT = 40,          /* in the root */
};

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "labels and keys are copied as they are");

/* No client can know it. */
struct upload_key {
    uint64_t zero, secret, lane;
};

static struct upload_key key_of(const struct map *map, uint64_t lane)
{
    return (struct upload_key){
        0, storage_hash_chain(~map_get_meta(map)->hash_seed, "upload", strlen("upload")), lane};
}

static bool find_lane(struct map *map, uint8_t database, uint64_t lane, struct map_value *value)
{
    const struct upload_key key = key_of(map, lane);
    return map_look(map, database, (const uint8_t *)&key, sizeof key, value) &&
           value->type == MAP_VALUE_UPLOAD && value->has_nodes;
}

static bool find(struct map *map, uint8_t database, const struct upload_label *label, struct map_value *value)
{
    return find_lane(map, database, label->lane, value) && storage_get_u64(value->bytes + ID_AT) == label->id;
}

uint64_t upload_size(struct map *map, uint8_t database, const struct upload_label *label)
{
    struct map_value value;
    return find(map, database, label, &value) ? string_size(&value) : 0;
}

uint64_t upload_count_keys(struct map *map, uint8_t database)
{
    struct map_value value;
    uint64_t count = 0;
    for (uint64_t lane = 0; lane < UPLOAD_LANES && count < map_expiring_keys(map, database); lane++) {
        count += find_lane(map, database, lane, &value) ? 1 : 0;
    }
    return count;
}

static struct upload_label read_label(const struct command_context *context)
{
    struct upload_label label = {0};
    if (context->arguments[1].size == sizeof label) {
        memcpy(&label, context->arguments[1].bytes, sizeof label);
    }
    return label;
}

/* False: not exactly the pieces before this command are there. */
static bool find_earlier(const struct command_context *context, const struct upload_label *label,
                         struct map_value *value)
{
    return find(context->map, context->database, label, value) && string_size(value) == label->size;
}

void upload_add_piece(struct command_context *context)
{
    const struct upload_label label = read_label(context);
    const struct upload_key key = key_of(context->map, label.lane);
    uint8_t root[PIECES_ROOT_BYTES];
    struct map_value value;
    struct tree_home home;
    if (label.size > 0 && !find_earlier(context, &label, &value)) {
        return;
    }
    key_make_home(context, &home);
    struct pieces text = label.size == 0 ? pieces_create(&home) : pieces_read_root(&home, value.bytes);
    pieces_write(&text, label.size, context->arguments[2]);
    pieces_write_root(&text, root);
    storage_put_u64(root + ID_AT, label.id);
    map_put(context->map, context->database, (const uint8_t *)&key, sizeof key,
            &(struct map_value){.type = MAP_VALUE_UPLOAD,
                                .has_nodes = true,
                                .version = context->write.version,
                                .expiry_ms = context->log_time_ms + LIFE_MS,
                                .bytes = root,
                                .size = sizeof root});
}

void upload_drop(struct command_context *context)
{
    const struct upload_label label = read_label(context);
    const struct upload_key key = key_of(context->map, label.lane);
    if (upload_size(context->map, context->database, &label) > 0) {
        (void)map_delete(context->map, context->database, (const uint8_t *)&key, sizeof key);
    }
}

static void run_request(struct command_context *context, struct argument encoded,
                        struct command_upload *upload, uint64_t value_at)
{
    struct argument_list arguments = {0};
    struct command_call call;
    if (command_call_read(encoded.bytes, encoded.size, &arguments, &call) > 0) {
        struct command_context inner = *context;
        upload->argument = value_at != 0 && value_at < call.count ? &call.arguments[value_at] : NULL;
        inner.command = call.command;
        inner.arguments = call.arguments;
        inner.arguments_count = call.count;
        inner.write.upload = upload;
        if ((call.command->flags & COMMAND_LOCAL) != 0 && context->session.run_inside != NULL) {
            context->session.run_inside(&inner); /* PUBLISH needs its node to count the subscribers */
        } else if (!modules_reply_refusal(&inner)) {
            command_run(&inner);
        }
    }
    argument_list_deinit(&arguments);
}

struct argument upload_request(const struct command_context *context, uint64_t *size)
{
    *size = read_label(context).size;
    return context->arguments[2].size > 0 || context->session.uploaded == NULL
               ? context->arguments[2]
               : (struct argument){context->session.uploaded, *size};
}

void upload_carry_out(struct command_context *context)
{
    const struct upload_label label = read_label(context);
    struct command_upload upload = {.memory_bytes_max = label.memory_bytes_max};
    uint8_t root[PIECES_ROOT_BYTES];
    if (!find_earlier(context, &label, &upload.value)) {
        command_end_as(context, COMMAND_GOES_BACK);
        return;
    }
    upload.value.bytes = memcpy(root, upload.value.bytes, sizeof root);
    upload_drop(context); /* its tree can be read, and given to a key, until the entry ends */
    if (context->arguments[2].size > 0) {
        run_request(context, context->arguments[2], &upload, label.argument);
    } else if (context->session.uploaded != NULL) {
        run_request(context, (struct argument){context->session.uploaded, label.size}, &upload, 0);
    } else {
        struct byte_buffer room = {0};
        run_request(context, string_join(context, &upload.value, &room), &upload, 0);
        byte_buffer_deinit(&room);
    }
}
