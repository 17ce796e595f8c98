/* led_requests.c: see led_requests.h. */
#include "led_requests.h"

#include "transaction_walk.h"

#include <stdlib.h>
#include <string.h>

void led_requests_wrap(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    struct slot *slot = client_slot(client, number);
    struct command_call led = *call;
    struct byte_buffer inner = {0}, encoded = {0};
    struct argument *arguments = NULL;
    led.command = command_by_opcode(COMMAND_OPCODE_LED_TRANSACTION);
    slot->replies_alone = !transaction_is(call->command);
    if (slot->replies_alone) {
        command_call_append(&inner, call);
        arguments = transaction_arguments(led.command, (struct argument){0}, byte_buffer_front(&inner), 1);
        led.arguments = arguments;
        led.count = TRANSACTION_FIRST_COMMAND + 1;
    }
    command_call_append(&encoded, &led);
    const size_t size = byte_buffer_size(&encoded);
    free(arguments);
    byte_buffer_deinit(&inner);
    memcpy(client_replace_encoded(slot, size), byte_buffer_front(&encoded), size);
    byte_buffer_deinit(&encoded);
    slot->command = led.command;
    slot->plan.route = ROUTE_SCRIPT;
}
