/* move_commands.c: see move_commands.h. */
#include "move_commands.h"

#include "map_databases.h"
#include "move_tasks.h"
#include "number_parse.h"

#include <signal.h>
#include <stdlib.h>

static uint64_t read_database(struct move *move, enum option_code code, uint64_t otherwise)
{
    const char *text = move_option(move, code);
    uint64_t number = otherwise;
    if (text != NULL &&
        (!number_parse_uint64((const uint8_t *)text, strlen(text), &number) || number >= MAP_DATABASES)) {
        move_end(move, EXIT_CODE_USAGE, "--database and --into take a number from 0 to %d",
                 MAP_DATABASES - 1);
    }
    return number;
}

void move_commands_run(const struct options *options)
{
    struct move move = {
        .options = options, .argument = options->arguments[0], .lock = PTHREAD_MUTEX_INITIALIZER};
    struct wire kvd;
    (void)signal(SIGPIPE, SIG_IGN); /* a closed output must not end a switch halfway */
    progress_begin(&move.progress, stdout, options->output == OUTPUT_JSON);
    move.has_one_database = move_has(&move, OPTION_DATABASE);
    move.database = read_database(&move, OPTION_DATABASE, 0);
    move.database_in_kvd = read_database(&move, OPTION_INTO, move.database);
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
    case MOVE_PULL:
        pull_keys(&move, &kvd);
    case MOVE_UPLOAD:
        upload_backups(&move, &kvd);
    case MOVE_DOWNLOAD:
        download_moment(&move);
    case MOVE_LIST_BACKUPS:
        list_backups(&move);
    }
    abort();
}
