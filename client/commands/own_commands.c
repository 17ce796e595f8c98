/* own_commands.c: see own_commands.h. */
#include "own_commands.h"

#include "backup_command.h"
#include "big_keys_command.h"
#include "compact_command.h"
#include "finalize_command.h"
#include "follow_command.h"
#include "member_command.h"
#include "pipe_command.h"
#include "scan_command.h"

#include <assert.h>
#include <unistd.h>

bool own_commands_are(enum options_action action)
{
    return action == OPTIONS_BACKUP || action == OPTIONS_VERIFY || action == OPTIONS_CHANGE ||
           action == OPTIONS_FINALIZE || action == OPTIONS_PIPE || action == OPTIONS_SCAN ||
           action == OPTIONS_BIG_KEYS || action == OPTIONS_MEMORY_KEYS || action == OPTIONS_FOLLOW ||
           action == OPTIONS_COMPACT;
}

int own_commands_run(const struct options *options, int cancel_fd, FILE *out, FILE *errors)
{
    assert(own_commands_are(options->action));
    if (options->action == OPTIONS_BACKUP) {
        return backup_command_run(options, cancel_fd, out, errors);
    }
    if (options->action == OPTIONS_VERIFY) {
        return verify_command_run(options, out, errors);
    }
    if (options->action == OPTIONS_FINALIZE) {
        return finalize_command_run(options, cancel_fd, out, errors);
    }
    if (options->action == OPTIONS_COMPACT) {
        return compact_command_run(options, cancel_fd, out, errors);
    }
    if (options->action == OPTIONS_FOLLOW) {
        return follow_command_run(options, cancel_fd, out, errors);
    }
    if (options->action == OPTIONS_PIPE) {
        return pipe_command_run(options, STDIN_FILENO, cancel_fd, out, errors);
    }
    if (options->action == OPTIONS_SCAN) {
        return scan_command_run(options, cancel_fd, out, errors);
    }
    if (options->action == OPTIONS_BIG_KEYS || options->action == OPTIONS_MEMORY_KEYS) {
        return big_keys_command_run(options, cancel_fd, out, errors);
    }
    return member_command_run(options, cancel_fd, out, errors);
}
