/* move_commands.c: see move_commands.h. */
#include "move_commands.h"

#include "move_tasks.h"

#include <signal.h>
#include <stdlib.h>

void move_commands_run(const struct options *options)
{
    struct move move = {
        .options = options, .argument = options->arguments[0], .lock = PTHREAD_MUTEX_INITIALIZER};
    struct wire kvd;
    (void)signal(SIGPIPE, SIG_IGN); /* a closed output must not end a switch halfway */
    progress_begin(&move.progress, stdout, options->output == OUTPUT_JSON);
    wire_init(&kvd, &move);
    switch (move_options_task(&options->move, options->word, move.argument)) {
    case MOVE_IMPORT_FILE:
        import_from_file(&move, &kvd);
    case MOVE_IMPORT_SERVER:
        import_from_server(&move, &kvd);
    case MOVE_IMPORT_USERS:
        import_users(&move, &kvd);
    case MOVE_IMPORT_ABORT:
        import_abort(&move, &kvd);
    case MOVE_CHECK:
        check_source(&move, &kvd);
    case MOVE_EXPORT_FILE:
        export_to_file(&move, &kvd);
    case MOVE_EXPORT_SERVER:
        export_to_server(&move, &kvd);
    case MOVE_DIFF:
        diff_keys(&move, &kvd);
    case MOVE_SWITCH:
        switch_to_kvd(&move, &kvd);
    case MOVE_SWITCH_BACK:
        switch_back(&move, &kvd);
    }
    abort();
}
