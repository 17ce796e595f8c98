/* client_encoded.c: the bytes of a request that waits in its slot. */
#include "client.h"

#include "allocate.h"
#include "replica_state.h"

#include <stdlib.h>
#include <string.h>

uint8_t *client_keep_encoded(struct slot *slot, size_t size)
{
    assert(slot->encoded == NULL);
    slot->encoded = size <= sizeof slot->room ? slot->room : allocate(size);
    return slot->encoded;
}

void client_drop_encoded(struct slot *slot)
{
    if (slot->is_taken) {
        memcpy(&slot->encoded, slot->room, sizeof slot->encoded);
        slot->is_taken = false;
    }
    if (slot->encoded != slot->room) {
        free(slot->encoded);
    }
    slot->encoded = NULL;
}

uint8_t *client_replace_encoded(struct slot *slot, size_t size)
{
    client_drop_encoded(slot);
    return client_keep_encoded(slot, size);
}

/* The first large argument stays where it is. Those before it are written from a copy. */
void client_take_input(struct slot *slot, struct byte_buffer *input, const struct command_call *call)
{
    enum { COPIED_BYTES_MAX = 256 * 1024 };
    struct argument *arguments = allocate_copy(call->arguments, call->count * sizeof *arguments);
    const uint8_t *begin = arguments[0].bytes;
    uint8_t *copy = allocate_copy(begin, COPIED_BYTES_MAX);
    uint32_t at = 1;
    for (; arguments[at].bytes + arguments[at].size <= begin + COPIED_BYTES_MAX; at++) {
        arguments[at].bytes = copy + (arguments[at].bytes - begin);
    }
    slot->is_taken = true;
    slot->encoded = input->bytes + (arguments[at].bytes - input->bytes) + arguments[at].size -
                    command_codec_size(arguments + 1, at);
    memcpy(slot->room, &input->bytes, sizeof input->bytes);
    *input = (struct byte_buffer){0};
    command_call_write(slot->encoded,
                       &(struct command_call){call->command, arguments, call->count, call->database});
    free(copy);
    free(arguments);
}

uint8_t *client_copy_encoded(const struct slot *slot)
{
    return allocate_copy(slot->encoded, command_codec_whole_size(slot->encoded));
}

const struct argument_list *client_decode(struct replica *replica, const struct command *command,
                                          const uint8_t *encoded)
{
    struct argument_list *arguments = &replica->sessions->arguments;
    uint16_t opcode;
    arguments->count = 0;
    size_t size = command_codec_read(encoded, command_codec_whole_size(encoded), &opcode, arguments);
    assert(size > 0 && opcode == command->opcode); /* this node wrote it */
    arguments->items[0] = command_name_argument(command);
    return arguments;
}
