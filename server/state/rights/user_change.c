/* user_change.c: see user_change.h. */
#include "user_change.h"

#include "command_codec.h"
#include "storage_bytes.h"

void user_change_put(struct byte_buffer *change, const struct user_change_put *put)
{
    uint8_t number[sizeof put->number];
    const struct argument arguments[] = {put->name, {.bytes = number, .size = sizeof number}, put->rules};
    storage_put_u64(number, put->number);
    command_codec_append(change, USER_CHANGE_PUT, arguments, 3);
}

size_t user_change_put_bytes(size_t name_size, size_t rules_size)
{
    const struct argument arguments[] = {
        {.size = name_size}, {.size = sizeof(uint64_t)}, {.size = rules_size}};
    return command_codec_size(arguments, 3);
}

void user_change_remove(struct byte_buffer *change, const struct argument *name)
{
    command_codec_append(change, USER_CHANGE_REMOVE, name, 1);
}

void user_change_clear(struct byte_buffer *change, uint64_t last_number)
{
    uint8_t number[sizeof last_number];
    const struct argument argument = {.bytes = number, .size = sizeof number};
    storage_put_u64(number, last_number);
    command_codec_append(change, USER_CHANGE_CLEAR, &argument, 1);
}
