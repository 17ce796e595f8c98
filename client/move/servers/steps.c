/* steps.c: see steps.h. */
#include "steps.h"

#include "allocate.h"
#include "aof_reader.h"
#include "minimum.h"

enum {
    STEP_BYTES = 1 << 20,
    STEP_COMMANDS = 10000,
    /* Any kvd takes 16 MiB and 100,000 commands, and each of ours may need a SELECT. */
    STEP_BYTES_MAX = 12 << 20,
    STEP_COMMANDS_MAX = 45000,
    REFUSAL_BYTES = 400,
};

struct step_command {
    size_t at; /* among the requests */
    uint64_t database;
    struct place before;
};

void steps_reach_kvd(struct steps *steps)
{
    enum { VERSION_OF_KEEPREF = 10 };
    (void)wire_ask_kvd(&steps->wire, "DBSIZE");
    steps->keeps_references =
        info_number(wire_ask_kvd(&steps->wire, "RAFT STATUS"), "rules_version:") >= VERSION_OF_KEEPREF;
    const struct answer *settings = wire_ask_kvd(&steps->wire, "CONFIG GET stream-idmp-*");
    steps->takes_tokens = true;
    steps->token_seconds = answer_number(answer_field(settings, "stream-idmp-duration"));
    steps->tokens_max = answer_number(answer_field(settings, "stream-idmp-maxsize"));
}

void steps_init(struct steps *steps, struct move *move, const char *source)
{
    char found[POSITION_TEXT_BYTES];
    *steps = (struct steps){.source = source};
    wire_init(&steps->wire, move);
    if (source != NULL) {
        steps_reach_kvd(steps);
    }
    for (bool is_ours = source == NULL; !is_ours;) {
        const struct answer *status = positions_ask(&steps->wire);
        positions_end_if_closed(move, status);
        (void)snprintf(found, sizeof found, "%s", positions_get(status, source));
        steps->position = position_read(found);
        steps->position.serial = move_random();
        position_write(&steps->position, steps->stored);
        is_ours = positions_set(&steps->wire, source, found, steps->stored);
    }
    steps->dropped_until = steps->position.place.done_count;
    steps->position.place.done_count = 0;
}

void steps_mark(struct steps *steps, enum position_phase phase, uint64_t offset, uint64_t database)
{
    struct place *place = &steps->position.place;
    if (place->phase != phase || place->offset != offset) {
        *place = (struct place){.phase = phase, .offset = offset, .database = database};
        steps->dropped_until = 0;
    }
}

static struct place place_now(const struct steps *steps)
{
    struct place place = steps->position.place;
    place.done_count = max_u64(place.done_count, steps->dropped_until);
    return place;
}

static struct argument request_of(const struct step *step, uint32_t index)
{
    const size_t at = step->commands[index].at;
    const size_t end =
        index + 1 < step->count ? step->commands[index + 1].at : byte_buffer_size(&step->requests);
    return (struct argument){byte_buffer_front(&step->requests) + at, end - at};
}

/* Of the step in flight. The same part gets the same position each time, because an earlier attempt may
 * still arrive. */
static void send_part(struct steps *steps, uint32_t first, uint32_t end)
{
    struct wire *wire = &steps->wire;
    const struct step *step = &steps->flying;
    struct position to = step->end;
    if (end < step->count) {
        to.place = step->commands[end].before;
    }
    to.serial = position_read(steps->stored).serial + 1;
    position_write(&to, steps->sent);
    wire_add(wire, "MULTI");
    if (steps->source != NULL) {
        wire_add(wire, "IMPORT STEP %s %s %s", steps->source, steps->stored, steps->sent);
    }
    steps->replies_count = 2u + (steps->source != NULL) + end - first;
    for (uint32_t i = first; i < end; i++) {
        const struct argument request = request_of(step, i);
        if (wire->database != step->commands[i].database) {
            wire->database = step->commands[i].database;
            wire_add(wire, "SELECT %lu", wire->database);
            steps->replies_count++;
        }
        byte_buffer_append(&wire->out, request.bytes, request.size);
    }
    wire_add(wire, "EXEC");
    wire_send(wire);
}

/* Of the commands that copy a key, only XCLAIM answers with a list. */
static void tell_of_failed_claim(struct steps *steps, const struct answer *reply)
{
    if (reply->type == ANSWER_ARRAY && reply->count == 0 && steps->source == NULL &&
        !steps->has_told_of_claims) {
        steps->has_told_of_claims = true;
        move_say(
            steps->wire.move, "warning",
            "%s drops pending entries of a large stream whose entry is deleted. kvcli diff names the stream.",
            steps->wire.name);
    }
}

/* `refusal` gets the first error, or nothing. */
static void take_replies(struct steps *steps, char refusal[REFUSAL_BYTES])
{
    refusal[0] = '\0';
    for (; steps->replies_count > 0; steps->replies_count--) {
        const struct answer *reply = wire_take(&steps->wire), *error = reply;
        for (size_t i = 0; i < reply->count && !answer_failed(error); i++) {
            error = &reply->elements[i];
            tell_of_failed_claim(steps, error);
        }
        if (answer_failed(error) && refusal[0] == '\0') {
            (void)snprintf(refusal, REFUSAL_BYTES, "%s", error->text);
        }
    }
}

static bool has_arrived(struct steps *steps)
{
    wire_break(&steps->wire, "a step has failed"); /* nobody knows which database is selected */
    const struct answer *status = positions_ask(&steps->wire);
    const char *found = positions_get(status, steps->source);
    positions_end_if_closed(steps->wire.move, status);
    if (strcmp(found, steps->sent) != 0 && strcmp(found, steps->stored) != 0) {
        MOVE_FAIL(steps->wire.move, "another kvcli has taken this import over");
    }
    return strcmp(found, steps->sent) == 0;
}

static _Noreturn void give_up(struct steps *steps, struct argument request, const char *refusal)
{
    struct resp_parser parser;
    aof_reader_init(&parser);
    if (aof_reader_next(&parser, request, &(size_t){0}) != AOF_COMMAND || parser.arguments_count < 2) {
        MOVE_FAIL(steps->wire.move, "kvd refuses a write: %s", refusal);
    }
    MOVE_FAIL(steps->wire.move, "kvd refuses %s of %s: %s%s", QUOTED(parser.arguments[0]),
              QUOTED(parser.arguments[1]), refusal,
              steps->position.id[0] != '\0' && steps->flying.end.place.phase == PHASE_COMMANDS
                  ? ". With --by-scan, the key is copied as it is by then."
                  : "");
}

/* A part that kvd refuses may be too much work, so it is halved. */
static void land_in_kvd(struct steps *steps)
{
    const struct step *step = &steps->flying;
    char refusal[REFUSAL_BYTES];
    for (uint32_t first = 0, count = step->count;; send_part(steps, first, first + count)) {
        take_replies(steps, refusal);
        const bool is_refused = !steps->wire.is_broken;
        if (refusal[0] == '\0' || has_arrived(steps)) {
            memcpy(steps->stored, steps->sent, sizeof steps->stored);
            first += count;
            count = (uint32_t)min_u64(count, step->count - first);
            if (count == 0) {
                return;
            }
        } else if (is_refused && count > 1) {
            count /= 2;
        } else if (is_refused) {
            give_up(steps, count == 0 ? (struct argument){0} : request_of(step, first), refusal);
        }
    }
}

static void land(struct steps *steps)
{
    char refusal[REFUSAL_BYTES];
    if (steps->replies_count > 0 && steps->source != NULL) {
        land_in_kvd(steps);
    }
    take_replies(steps, refusal);
    if (refusal[0] != '\0' && !steps->wire.is_broken) {
        MOVE_FAIL(steps->wire.move, "%s refuses a write%s: %s", steps->wire.name,
                  strstr(refusal, "HPEXPIREAT") != NULL ? " (fields that expire need Redis 7.4 or Valkey 9)"
                  : strstr(refusal, "BF.LOADCHUNK") != NULL
                      ? " (Bloom filters need Redis 8 or Redis Stack, not Valkey)"
                  : strstr(refusal, "JSON.SET") != NULL ? " (it needs the module for JSON)"
                                                        : "",
                  refusal);
    }
}

/* After a failed SELECT, the rest of a transaction would run in the wrong database. */
static void check_databases(struct steps *steps)
{
    struct wire *wire = &steps->wire;
    for (uint32_t i = 0; i < steps->built.count && !wire->is_broken; i++) {
        const uint64_t database = steps->built.commands[i].database;
        if (database <= steps->database_max) {
            continue;
        }
        if (answer_failed(wire_ask(wire, "SELECT %lu", database)) && !wire->is_broken) {
            MOVE_FAIL(wire->move, "%s needs the setting: databases %lu", wire->name, database + 1);
        }
        wire->database = steps->database_max = database;
    }
    steps->database_max = wire->is_broken ? 0 : steps->database_max;
}

static void send_built(struct steps *steps)
{
    char text[POSITION_TEXT_BYTES];
    land(steps);
    if (steps->source == NULL) {
        check_databases(steps);
        steps->sent_count += steps->wire.is_broken ? 0 : steps->built.count;
    }
    const struct step landed = steps->flying;
    steps->flying = steps->built;
    steps->built = landed;
    steps->built.count = 0;
    bytes_clear(&steps->built.requests);
    steps->position.serial = position_read(steps->stored).serial;
    steps->flying.end = steps->position;
    steps->flying.end.place = place_now(steps);
    position_write(&steps->flying.end, text);
    if (steps->flying.count > 0 || (steps->source != NULL && strcmp(text, steps->stored) != 0)) {
        send_part(steps, 0, steps->flying.count);
    }
}

void steps_finish(struct steps *steps)
{
    send_built(steps);
    land(steps);
}

static void append(struct steps *steps, uint64_t database)
{
    struct step *step = &steps->built;
    const size_t size = byte_buffer_size(&step->requests);
    if (step->count == STEP_COMMANDS_MAX || size + byte_buffer_size(&steps->words.bytes) > STEP_BYTES_MAX ||
        (!steps->is_in_transaction && (step->count >= STEP_COMMANDS || size >= STEP_BYTES))) {
        send_built(steps);
    }
    step->commands =
        allocate_reserve(step->commands, &step->capacity, step->count + 1, sizeof *step->commands);
    step->commands[step->count++] = (struct step_command){
        byte_buffer_size(&step->requests), wire_database_for(&steps->wire, database), place_now(steps)};
    words_finish(&steps->words, &step->requests);
}

void steps_add_words(struct steps *steps, uint64_t database)
{
    if (steps->position.place.done_count < steps->dropped_until) {
        words_finish(&steps->words, NULL);
    } else {
        append(steps, database);
    }
    steps->position.place.done_count++;
}

void steps_add(struct steps *steps, uint64_t database, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    words_format_list(&steps->words, format, values);
    va_end(values);
    steps_add_words(steps, database);
}

void steps_delete(struct steps *steps, uint64_t database, struct argument key)
{
    words_format(&steps->words, "UNLINK %p", &key);
    append(steps, database);
}

const struct answer *steps_run_alone(struct steps *steps)
{
    struct wire *wire = &steps->wire;
    steps_finish(steps);
    if (steps->source == NULL) {
        words_finish(&steps->words, &wire->out);
        return wire_take(wire);
    }
    const struct words empty = wire->words;
    wire->words = steps->words;
    steps->words = empty;
    return wire_ask_kvd_words(wire);
}
