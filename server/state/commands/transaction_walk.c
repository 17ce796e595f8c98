/* transaction_walk.c: the walk of transaction_walk.h. The rest of it is in commands_transaction.c. */
#include "transaction_walk.h"

#include "allocate.h"

struct transaction_walk transaction_begin_walk(const struct argument *arguments, uint32_t count)
{
    return (struct transaction_walk){
        .next = arguments + TRANSACTION_FIRST_COMMAND,
        .left = count < TRANSACTION_FIRST_COMMAND ? 0 : count - TRANSACTION_FIRST_COMMAND,
    };
}

struct transaction_walk transaction_walk_all(const struct command_call *call)
{
    return transaction_is(call->command) ? transaction_begin_walk(call->arguments, call->count)
                                         : (struct transaction_walk){.is_alone = true, .call = *call};
}

bool transaction_walk_next(struct transaction_walk *walk)
{
    if (walk->is_alone) {
        walk->is_alone = false;
        return true;
    }
    if (walk->left == 0 ||
        command_call_read(walk->next->bytes, walk->next->size, &walk->arguments, &walk->call) == 0) {
        transaction_end_walk(walk);
        return false;
    }
    walk->next++;
    walk->left--;
    return true;
}

void transaction_end_walk(struct transaction_walk *walk)
{
    argument_list_deinit(&walk->arguments);
}

struct argument *transaction_arguments(const struct command *transaction, struct argument first,
                                       const uint8_t *commands, uint32_t count)
{
    struct argument *arguments =
        allocate_zeroed((size_t)count + TRANSACTION_FIRST_COMMAND, sizeof *arguments);
    arguments[0] = command_name_argument(transaction);
    arguments[1] = first;
    for (uint32_t i = 0; i < count; i++) {
        const size_t size = command_codec_whole_size(commands);
        arguments[TRANSACTION_FIRST_COMMAND + i] = (struct argument){.bytes = commands, .size = size};
        commands += size;
    }
    return arguments;
}

bool transaction_has_local_command(const struct command_call *call)
{
    if (transaction_is(call->command)) {
        FOR_EACH_COMMAND (walk, call) {
            if ((walk.call.command->flags & COMMAND_LOCAL) != 0) {
                return true;
            }
        }
    }
    return false;
}
