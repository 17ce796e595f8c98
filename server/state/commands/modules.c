/* modules.c: see modules.h. */
#include "modules.h"

#include "cluster_settings.h"
#include "command_text.h"
#include "transaction_walk.h"

enum { MODULES_COUNT = 2, VERSION = 20800 };

static const struct module {
    const char *name;
    enum command_group group;
    enum cluster_setting setting;
} MODULES[MODULES_COUNT] = {{"ReJSON", GROUP_JSON, CLUSTER_SETTING_JSON},
                            {"bf", GROUP_BLOOM, CLUSTER_SETTING_BLOOM}};

static const struct module *find_module(const struct command *command)
{
    for (size_t i = 0; command != NULL && i < MODULES_COUNT; i++) {
        if (MODULES[i].group == command->group) {
            return &MODULES[i];
        }
    }
    return NULL;
}

const char *modules_name_of(const struct command *command)
{
    const struct module *module = find_module(command);
    return module == NULL ? NULL : module->name;
}

bool modules_hide(const struct map *map, const struct command *command)
{
    const struct module *module = find_module(command);
    return module != NULL && cluster_setting(map, module->setting) == 0;
}

/* The commands of a script were checked when it ran. */
const char *modules_refuse(const struct map *map, const struct command_call *call,
                           char buffer[COMMAND_ERROR_BYTES_MAX])
{
    if (!(modules_have(call->command) || transaction_is(call->command)) ||
        call->command->opcode == COMMAND_OPCODE_EFFECTS ||
        (cluster_setting(map, CLUSTER_SETTING_JSON) != 0 &&
         cluster_setting(map, CLUSTER_SETTING_BLOOM) != 0)) {
        return NULL;
    }
    FOR_EACH_COMMAND (walk, call) {
        if (modules_hide(map, walk.call.command)) {
            return command_unknown_error(walk.call.arguments, walk.call.count, buffer);
        }
    }
    return NULL;
}

bool modules_reply_refusal(const struct command_context *context)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const struct command_call call = command_call_of(context);
    const char *error = modules_refuse(context->map, &call, buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
    }
    return error != NULL;
}

uint32_t modules_count_visible(const struct map *map)
{
    uint32_t count, visible = 0;
    const struct command *table = command_table(&count);
    for (uint32_t i = 0; i < count; i++) {
        visible += !modules_hide(map, &table[i]);
    }
    return visible;
}

bool modules_are_named(const struct argument *arguments, uint32_t count)
{
    for (uint32_t at = 2; at < count; at += 2) {
        if (cluster_setting_is_module(cluster_setting_find(&arguments[at]))) {
            return true;
        }
    }
    return false;
}

/* The newer rules would turn them on by default. */
void modules_note_rules(struct map *map, uint32_t version)
{
    for (size_t i = 0; version >= COMMAND_RULES_VERSION_OF_MODULES && i < MODULES_COUNT; i++) {
        if (cluster_setting(map, MODULES[i].setting) == 0) {
            cluster_setting_change(map, MODULES[i].setting, 0);
        }
    }
}

void modules_reply(const struct map *map, struct reply *reply)
{
    const size_t begin = reply_mark(reply);
    size_t count = 0;
    for (size_t i = 0; i < MODULES_COUNT; i++) {
        if (cluster_setting(map, MODULES[i].setting) != 0) {
            reply_map(reply, 4);
            reply_field_text(reply, "name", MODULES[i].name);
            reply_field_integer(reply, "ver", VERSION);
            reply_field_text(reply, "path", "");
            reply_bulk_text(reply, "args");
            reply_array(reply, 0);
            count++;
        }
    }
    reply_insert(reply, begin, reply_array, count);
}

void modules_write_info(const struct map *map, struct byte_buffer *text)
{
    for (size_t i = 0; i < MODULES_COUNT; i++) {
        if (cluster_setting(map, MODULES[i].setting) != 0) {
            command_text_append(text,
                                "module:name=%s,ver=%d,api=1,filters=0,usedby=[],using=[],options=[]\r\n",
                                MODULES[i].name, VERSION);
        }
    }
}
