/* file_passes.c: see file_passes.h. */
#include "file_passes.h"

#include "aof_reader.h"
#include "key_pieces.h"
#include "rdb_pass.h"
#include "replay.h"

struct run {
    enum aof_result result;
    size_t at, whole_end; /* where it has stopped; the same, but before an open transaction */
};

static struct run run_commands(struct replay *replay, const struct input_file *file, size_t at, size_t end)
{
    const char *phase = replay->steps != NULL ? "importing" : "checking";
    struct run run = {AOF_COMMAND, at, at};
    struct resp_parser parser;
    aof_reader_init(&parser);
    for (size_t size; run.at < end;) {
        run.result =
            aof_reader_next(&parser, (struct argument){file->bytes.bytes + run.at, end - run.at}, &size);
        if (run.result != AOF_COMMAND) {
            break;
        }
        if (replay->steps != NULL) {
            steps_mark(replay->steps, PHASE_COMMANDS, file->base + run.at, replay->database);
        }
        replay_command(replay, parser.arguments, parser.arguments_count);
        if ((run.at ^ (run.at + size)) >> 20 != 0) {
            move_show(replay->kvd.move, phase, "%s: %s, %u%% of %s", file->name, phase,
                      progress_percent(run.at, end), SIZE_TEXT(end));
        }
        run.at += size;
        run.whole_end = replay->is_in_transaction ? run.whole_end : run.at;
    }
    resp_parser_deinit(&parser);
    return run;
}

static bool begins_with(const struct input_file *file, const char *magic)
{
    return file->bytes.size >= strlen(magic) && memcmp(file->bytes.bytes, magic, strlen(magic)) == 0;
}

static _Noreturn void refuse_kind(struct move *move, const struct input_file *file)
{
    const bool is_packed = begins_with(file, "\x1f\x8b") || begins_with(file, "\x28\xb5\x2f\xfd") ||
                           begins_with(file, "\3757zXZ") || begins_with(file, "BZh") ||
                           begins_with(file, "PK");
    MOVE_FAIL(move, "%s %s", file->name,
              is_packed ? "is compressed. Unpack it, or use a pipe: zcat FILE | kvcli import -"
                        : "is no RDB file and no append-only file. For a backup of kvd use kvd restore; for "
                          "a redis.conf, --check --config.");
}

/* A wrong length looks like a cut too, but more commands follow it. */
static bool check_commands(struct replay *replay, struct input_file *file, bool is_last,
                           char damage[DAMAGE_TEXT_BYTES])
{
    const size_t size = file->bytes.size;
    const struct run run = run_commands(replay, file, file->keys_end, size);
    const bool has_more = memmem(file->bytes.bytes + run.at, size - run.at, "\r\n*", 3) != NULL;
    const bool is_padding = run.at == file->keys_end && run.at > 0;
    file->commands_end = run.whole_end;
    if (run.whole_end == size) {
        return true;
    }
    if (run.result == AOF_MALFORMED && !has_more && file->base == 0 && !input_file_is_rdb(file) &&
        memmem(file->bytes.bytes, run.at, "\r\n$", 3) == NULL) {
        refuse_kind(replay->kvd.move, file);
    }
    if (!is_last || has_more || (run.result == AOF_MALFORMED && !is_padding)) {
        (void)snprintf(damage, DAMAGE_TEXT_BYTES, "%s is damaged in the command at offset %zu", file->name,
                       run.at);
        return false;
    }
    findings_add(replay->findings, DIFFERS, "a file whose end is no whole command or transaction",
                 "That end is left out, as Redis does.", "%s: %zu bytes from offset %zu", file->name,
                 size - run.whole_end, run.whole_end);
    return true;
}

bool file_passes_check(struct input_files *files, struct findings *findings)
{
    struct move *move = findings->move;
    struct replay replay;
    bool has_commands = false;
    replay_init(&replay, move);
    replay.findings = findings;
    for (uint32_t i = 0; i < files->count; i++) {
        struct input_file *file = &files->items[i];
        struct rdb_pass pass = {.move = move, .file = file, .keeps_expired = true, .phase = "checking"};
        replay.database = 0;
        bool is_well = !input_file_is_rdb(file) || rdb_pass_check(&pass, findings);
        replay.dialect = files->items[0].dialect;
        is_well = is_well && check_commands(&replay, file, i + 1 == files->count, pass.damage);
        has_commands |= file->commands_end > file->keys_end + 1; /* more than an editor's line end */
        if (!is_well && !move_has(move, OPTION_SALVAGE)) {
            MOVE_FAIL(move, "%s. Nothing was imported.%s", pass.damage,
                      pass.is_unknown ? "" : " kvcli import --salvage takes what comes before.");
        }
        if (!is_well) {
            move_say(move, "salvaging", "%s. Importing what comes before.", pass.damage);
            files->count = i + 1;
            files->is_salvaged = true;
        }
    }
    replay_deinit(&replay);
    return has_commands;
}

void file_passes_import(struct input_files *files, bool has_commands, struct steps *steps)
{
    struct move *move = steps->wire.move;
    struct key_pieces pieces = {
        .steps = steps, .replaces = move_has(move, OPTION_REPLACE), .drops_misfits = true};
    const struct key_sink sink = key_pieces_sink(&pieces);
    const struct place *place = &steps->position.place;
    struct replay replay;
    replay_init(&replay, move);
    replay.steps = steps;
    replay.dialect = files->items[0].dialect;
    for (struct input_file *file = files->items; file < files->items + files->count; file++) {
        rdb_pass_read(
            &(struct rdb_pass){
                .move = move, .file = file, .keeps_expired = has_commands, .phase = "importing"},
            &sink, steps);
        const bool resumes = place->offset > file->base + file->keys_end;
        replay.database = resumes ? place->database : 0;
        if (run_commands(&replay, file, resumes ? place->offset - file->base : file->keys_end,
                         file->commands_end)
                .result != AOF_COMMAND) {
            MOVE_FAIL(move, "%s has changed since it was checked", file->name);
        }
    }
    steps_finish(steps);
    replay_deinit(&replay);
}
