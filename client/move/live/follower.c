/* follower.c: see follower.h. */
#include "follower.h"

#include "aof_reader.h"
#include "key_pieces.h"
#include "key_removal.h"
#include "rdb_pass.h"
#include "replay.h"
#include "scratch_file.h"

enum { IDLE_MS = 5 };

static void check_copy(struct rdb_pass *pass)
{
    struct findings findings = {.move = pass->move};
    if (!rdb_pass_check(pass, &findings)) {
        MOVE_FAIL(pass->move, "%s.", pass->damage);
    }
    if (pass->strays_count > 0) {
        move_say(pass->move, "skipped",
                 "Skipped %lu keys that a shard holds outside its slots, where no client can read them.",
                 pass->strays_count);
    }
    if (findings_print(&findings) > 0) {
        MOVE_FAIL(pass->move, "some keys do not fit, so the copy was not imported");
    }
}

static void import_copy(struct shard_job *job, struct steps *steps)
{
    char name[] = "the server's copy";
    struct position from;
    job->phase = JOB_RECEIVES;
    struct input_file file = {.name = name, .bytes = replica_link_copy(&job->link, &from)};
    struct rdb_pass pass = {
        .move = steps->wire.move, .file = &file, .shard = job->shard, .keeps_expired = true};
    struct key_pieces pieces = {.steps = steps};
    const struct key_sink sink = key_pieces_sink(&pieces);
    replica_link_start(&job->link, &from);
    job->current_ms = deadline_clock_ms();
    job->done = 0;
    job->total = file.bytes.size;
    job->phase = JOB_COPIES;
    check_copy(&pass);
    shard_job_guard_keys(job, pass.keys_count);
    if (steps->position.place.phase != PHASE_NONE) {
        move_say(pass.move, "copying", "The source cannot continue where kvd is, so the copy starts again.");
        steps_mark(steps, PHASE_KEYS, 0, 0);
        key_removal_of_shard(steps, job->shard, ALL_DATABASES);
        if (!job->shard->redis->is_cluster) {
            words_format(&steps->words, "FUNCTION FLUSH");
            rdb_pass_load_code(steps);
        }
    }
    pass.shared_offset = &job->done;
    rdb_pass_read(&pass, &sink, steps);
    scratch_file_unmap(file.bytes);
    job->done = file.bytes.size;
    memcpy(steps->position.id, from.id, sizeof from.id);
    steps_mark(steps, PHASE_COMMANDS, from.place.offset, pass.stream_database);
    steps_finish(steps);
}

static void replay_all(struct replay *replay, struct resp_parser *parser, struct byte_buffer *input)
{
    struct steps *steps = replay->steps;
    enum aof_result result;
    for (size_t size; (result = aof_reader_next(parser, argument_of_buffer(input), &size)) == AOF_COMMAND;) {
        replay_command(replay, parser->arguments, parser->arguments_count);
        byte_buffer_consume(input, size);
        steps_mark(steps, PHASE_COMMANDS, steps->position.place.offset + size, replay->database);
    }
    if (result == AOF_MALFORMED) {
        MOVE_FAIL(steps->wire.move, "the source has sent something that is no command: %s. Use --by-scan.",
                  QUOTED(argument_of_buffer(input)));
    }
}

/* Until a new copy is needed. To tell the lag, it notes an offset, and waits until it has come that far. */
static void follow(struct shard_job *job, struct steps *steps)
{
    const struct place *place = &steps->position.place;
    struct byte_buffer input = {0};
    struct resp_parser parser;
    struct replay replay;
    uint64_t noted_offset = 0, noted_ms = job->current_ms;
    aof_reader_init(&parser);
    replay_init(&replay, steps->wire.move);
    replay.steps = steps;
    replay.shard = job->shard;
    replay.dialect = job->dialect;
    replay.claims_deleted = job->version != 0 && job->version < REDIS_VERSION(7, 0, 0);
    replay.database = place->database;
    for (size_t left = 0; replica_link_read(&job->link, &input, steps->position.id);
         left = byte_buffer_size(&input)) {
        const bool is_idle = byte_buffer_size(&input) == left;
        job->has_guarded |= !is_idle; /* a later copy is not the one that --anyway meant */
        replay_all(&replay, &parser, &input);
        const uint64_t arrived = job->link.offset;
        job->behind = arrived > place->offset ? arrived - place->offset : 0;
        if (place->offset >= noted_offset) {
            job->current_ms = noted_ms;
            noted_offset = arrived;
            noted_ms = deadline_clock_ms();
        }
        if (is_idle && !replay.is_in_transaction) {
            steps_finish(steps);
        }
        job->phase = job->link.is_connected ? JOB_FOLLOWS : JOB_WAITS;
        move_sleep(is_idle ? IDLE_MS : 0);
    }
    steps->is_in_transaction = false;
    steps_finish(steps);
    byte_buffer_deinit(&input);
    resp_parser_deinit(&parser);
    replay_deinit(&replay);
}

void *follower_run(void *context)
{
    struct shard_job *job = context;
    struct steps steps;
    steps_init(&steps, job->shard->redis->move, job->shard->name);
    job->current_ms = deadline_clock_ms();
    if (steps.position.place.phase == PHASE_COMMANDS) {
        replica_link_start(&job->link, &steps.position);
        follow(job, &steps);
    }
    for (;;) {
        import_copy(job, &steps);
        follow(job, &steps);
    }
}
