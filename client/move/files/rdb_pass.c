/* rdb_pass.c: see rdb_pass.h. */
#include "rdb_pass.h"

#include "clock.h"
#include "left_out.h"
#include "minimum.h"
#include "rdb_file.h"
#include "rdb_string.h"
#include "server_error.h"

enum { SHOWN_EVERY_BYTES = 1 << 20, SHOWN_EVERY_ELEMENTS = 1 << 16 };

struct walk {
    struct rdb_pass *pass;
    struct rdb_file file;
    const struct key_sink *sink;
    uint64_t now_ms, elements_count;
    size_t shown_at;
};

static void show(struct walk *walk)
{
    const struct rdb_pass *pass = walk->pass;
    walk->shown_at = walk->file.reader.offset;
    if (pass->shared_offset != NULL) {
        *pass->shared_offset = walk->shown_at;
    }
    if (pass->phase != NULL) {
        move_show(pass->move, pass->phase, "%s: %s, %u%% of %s, %lu keys with %lu elements", pass->file->name,
                  pass->phase, progress_percent(walk->shown_at, pass->file->bytes.size),
                  SIZE_TEXT(pass->file->bytes.size), pass->keys_count, walk->elements_count);
    }
}

static void on_element(void *context, const struct rdb_element *element)
{
    struct walk *walk = context;
    walk->sink->element(walk->sink->context, element);
    if (++walk->elements_count % SHOWN_EVERY_ELEMENTS == 0 ||
        walk->file.reader.offset - walk->shown_at > SHOWN_EVERY_BYTES) {
        show(walk);
    }
}

/* A key that is half imported needs its expiry, even if that has passed. False: it is malformed. */
static bool read_key(struct walk *walk, bool is_begun)
{
    struct rdb_file *file = &walk->file;
    const struct moved_key key = {
        .database = file->database, .name = file->text, .expiry_ms = file->expiry_ms};
    const bool has_expired = key.expiry_ms != 0 && key.expiry_ms <= walk->now_ms && !is_begun;
    const bool is_stray = !shard_has_key(walk->pass->shard, key.name);
    walk->pass->strays_count += is_stray;
    if (has_expired || is_stray || move_skips(walk->pass->move, key.name) ||
        !move_takes_database(walk->pass->move, key.database)) {
        return rdb_value_read(&file->reader, file->form, NULL, NULL) != RDB_VALUE_MALFORMED;
    }
    walk->sink->begin(walk->sink->context, &key);
    if (rdb_value_read(&file->reader, file->form, on_element, walk) == RDB_VALUE_MALFORMED) {
        return false;
    }
    walk->sink->end(walk->sink->context);
    walk->pass->keys_count++;
    return true;
}

static bool begin_walk(struct walk *walk, struct rdb_pass *pass, const struct key_sink *sink)
{
    *walk = (struct walk){
        .pass = pass, .sink = sink, .now_ms = pass->keeps_expired ? 0 : clock_read_ms(CLOCK_REALTIME)};
    pass->keys_count = 0;
    return rdb_file_open(&walk->file, pass->file->bytes);
}

/* ---- the first pass ---- */

static bool has_right_checksum(struct walk *walk)
{
    const struct rdb_pass *pass = walk->pass;
    const size_t end = walk->file.checksum == 0 ? 0 : walk->file.reader.offset - sizeof(uint64_t);
    uint64_t sum = 0;
    for (size_t at = 0; at < end; at += SHOWN_EVERY_BYTES) {
        sum = rdb_checksum_add(sum, pass->file->bytes.bytes + at, min_u64(SHOWN_EVERY_BYTES, end - at));
        if (pass->phase != NULL && at > 0) {
            move_show(pass->move, pass->phase, "%s: checksum, %u%%", pass->file->name,
                      progress_percent(at, end));
        }
    }
    return sum == walk->file.checksum;
}

static void describe_unknown(const struct walk *walk, enum rdb_record record, bool is_sound)
{
    struct rdb_pass *pass = walk->pass;
    const struct rdb_file *file = &walk->file;
    const bool has_key = record != RDB_RECORD_MALFORMED && file->text.size > 0;
    char what[64] = "an encoding";
    if (record == RDB_RECORD_UNKNOWN) {
        (void)snprintf(what, sizeof what, "type %u%s", file->form & UINT8_MAX,
                       file->form == RDB_FORM_OF_OLD_MODULE ? " (an old module)" : "");
    }
    (void)snprintf(pass->damage, sizeof pass->damage,
                   "%s has %s at offset %zu%s%s, which kvcli cannot read or skip. %s. Import from a server "
                   "that has this data, with --by-scan",
                   pass->file->name, what,
                   record == RDB_RECORD_UNKNOWN ? file->reader.offset - 1 : pass->file->keys_end,
                   has_key ? ", in the key " : "", has_key ? QUOTED(file->text) : "",
                   is_sound ? "Its checksum is right" : "It has no checksum");
}

static void describe_damage(struct walk *walk, enum rdb_record record)
{
    struct rdb_pass *pass = walk->pass;
    const char *name = pass->file->name;
    const size_t at = pass->file->keys_end;
    const enum rdb_file_soundness soundness =
        record == RDB_RECORD_END ? RDB_FILE_DAMAGED : rdb_file_check_sum(&walk->file);
    pass->is_unknown =
        soundness == RDB_FILE_SOUND || (soundness == RDB_FILE_WITHOUT_SUM && record == RDB_RECORD_UNKNOWN);
    if (pass->is_unknown) {
        describe_unknown(walk, record, soundness == RDB_FILE_SOUND);
    } else if (record == RDB_RECORD_END) {
        (void)snprintf(pass->damage, sizeof pass->damage,
                       "%s has a wrong checksum: the damage may be anywhere before offset %zu", name, at);
    } else {
        (void)snprintf(pass->damage, sizeof pass->damage, "%s is damaged or cut short at offset %zu%s%s",
                       name, at, record == RDB_RECORD_KEY ? ", in the key " : "",
                       record == RDB_RECORD_KEY ? QUOTED(walk->file.text) : "");
    }
}

/* The search module begins with the number of its indexes, and may write that even if it has none. */
static void note_module_data(const struct walk *walk, struct findings *findings)
{
    const struct input_file *input = walk->pass->file;
    if (strcmp(walk->file.module.name, "ft_index0") != 0) {
        findings_add(findings, DIFFERS, "data of modules outside keys", "It is left out.", "%s at offset %zu",
                     walk->file.module.name, input->keys_end);
    } else if (walk->file.module_count > 0) {
        redis_modules_add_search(findings, input->name);
    }
}

bool rdb_pass_check(struct rdb_pass *pass, struct findings *findings)
{
    const struct key_sink sink = findings_sink(findings);
    struct walk walk;
    enum rdb_record record = RDB_RECORD_MALFORMED;
    bool is_well = begin_walk(&walk, pass, &sink);
    if (rdb_file_is_newer(&walk.file)) {
        findings_add(findings, DIFFERS, "an RDB version that is newer than kvcli",
                     "Known types are read as usual.", "%u", walk.file.version);
    }
    while (is_well && record != RDB_RECORD_END) {
        pass->file->keys_end = walk.file.reader.offset;
        record = rdb_file_next(&walk.file);
        is_well = record == RDB_RECORD_KEY   ? read_key(&walk, false)
                  : record == RDB_RECORD_END ? has_right_checksum(&walk)
                                             : record != RDB_RECORD_UNKNOWN && record != RDB_RECORD_MALFORMED;
        if (record == RDB_RECORD_MODULE_DATA) {
            note_module_data(&walk, findings);
        }
    }
    if (is_well) {
        pass->file->keys_end = walk.file.reader.offset;
        pass->stream_database = walk.file.stream_database;
        pass->file->dialect = redis_modules_dialect(walk.file.major_version, walk.file.is_by_valkey);
        pass->file->is_base |= walk.file.is_base;
    } else {
        describe_damage(&walk, record);
    }
    rdb_file_close(&walk.file);
    return is_well;
}

/* ---- the second pass ---- */

void rdb_pass_load_code(struct steps *steps)
{
    struct move *move = steps->wire.move;
    if (move->has_one_database) {
        words_finish(&steps->words, NULL);
        return;
    }
    const struct answer *answer = steps_run_alone(steps);
    if (!answer_failed(answer) || steps->wire.is_broken ||
        server_error_begins(answer, "ERR Library not found")) {
        return;
    }
    if (!move_has(move, OPTION_SKIP_UNFIT)) {
        MOVE_FAIL(move, "%s refuses a script or library (an import leaves it out with --skip-unfit): %s",
                  steps->wire.name, answer->text);
    }
    left_out_note_libraries(move);
    move_say(move, "skipped", "Skipped a script or library: %s", answer->text);
}

void rdb_pass_read(struct rdb_pass *pass, const struct key_sink *sink, struct steps *steps)
{
    const struct input_file *input = pass->file;
    struct walk walk;
    struct rdb_file *file = &walk.file;
    (void)begin_walk(&walk, pass, sink);
    if (steps != NULL && steps->position.place.offset > input->base) {
        file->reader.offset = steps->position.place.offset - input->base;
        file->database = steps->position.place.database;
    }
    while (file->reader.offset < input->keys_end) {
        if (steps != NULL) {
            steps_mark(steps, PHASE_KEYS, input->base + file->reader.offset, file->database);
        }
        const enum rdb_record record = rdb_file_next(file);
        if (record == RDB_RECORD_UNKNOWN || record == RDB_RECORD_MALFORMED ||
            (record == RDB_RECORD_KEY && !read_key(&walk, steps != NULL && steps_are_resuming(steps)))) {
            MOVE_FAIL(pass->move, "%s has changed since it was checked", input->name);
        }
        if (steps != NULL && (record == RDB_RECORD_LIBRARY || record == RDB_RECORD_SCRIPT)) {
            words_format(&steps->words,
                         record == RDB_RECORD_SCRIPT ? "SCRIPT LOAD %p" : "FUNCTION LOAD REPLACE %p",
                         &file->text);
            rdb_pass_load_code(steps);
        }
    }
    rdb_file_close(file);
}
