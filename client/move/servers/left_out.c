/* left_out.c: see left_out.h. */
#include "left_out.h"

#include "allocate.h"
#include "glob.h"
#include "minimum.h"
#include "node_memory.h"

#include <stdlib.h>

static const char KEYS[] = POSITION_LASTING "keys ", DATABASE[] = POSITION_LASTING "database ",
                  UNFIT[] = POSITION_LASTING "unfit ", LIBRARIES[] = POSITION_LASTING "libraries";

enum { SOURCE_BYTES = 513, PATTERN_BYTES_MAX = 490 };

static void note(struct wire *kvd, const char *source, const char *position)
{
    if (!positions_set(kvd, source, NULL, position)) {
        positions_end_if_closed(kvd->move, positions_ask(kvd));
        MOVE_FAIL(kvd->move, "another kvcli has taken this import over");
    }
}

void left_out_forget(struct wire *kvd)
{
    (void)positions_ask(kvd);
    struct answer status = wire_keep(kvd);
    const struct answer *positions = answer_field(&status, "positions");
    for (size_t i = 0; i < positions->count; i += 2) {
        const char *source = answer_text(&positions->elements[i]);
        if (position_begins_with(source, POSITION_LASTING)) {
            note(kvd, source, "");
        }
    }
    answer_deinit(&status);
}

/* A pattern that is too long becomes one that matches more. */
static void note_pattern(struct wire *kvd, const char *pattern)
{
    char source[SOURCE_BYTES];
    const bool fits = strlen(pattern) <= PATTERN_BYTES_MAX;
    const size_t size = fits ? strlen(pattern) : min_u64(strcspn(pattern, "*?[\\"), PATTERN_BYTES_MAX);
    (void)snprintf(source, sizeof source, "%s%.*s%s", KEYS, (int)size, pattern, fits ? "" : "*");
    note(kvd, source, "1");
}

void left_out_note_options(struct wire *kvd)
{
    const struct move *move = kvd->move;
    char source[SOURCE_BYTES], origin[POSITION_TEXT_BYTES];
    for (size_t i = 0; i < move->options->move.skips_count; i++) {
        note_pattern(kvd, move->options->move.skips[i]);
    }
    if (move->has_one_database) {
        (void)snprintf(source, sizeof source, "%s%lu", DATABASE, move->database_in_kvd);
        (void)snprintf(origin, sizeof origin, "%lu", move->database);
        note(kvd, source, origin);
        note(kvd, LIBRARIES, "1");
    }
}

static void note_alone(struct move *move, const char *source)
{
    struct wire kvd;
    wire_init(&kvd, move);
    note(&kvd, source, "1");
    wire_deinit(&kvd);
}

void left_out_note_unfit_keys(struct move *move)
{
    char source[SOURCE_BYTES];
    (void)snprintf(source, sizeof source, "%s%lu", UNFIT, node_memory_least(move));
    note_alone(move, source);
}

void left_out_note_libraries(struct move *move)
{
    note_alone(move, LIBRARIES);
}

static void read_note(struct left_out *record, const char *source, uint64_t number)
{
    if (position_begins_with(source, KEYS)) {
        record->patterns = allocate_reserve(record->patterns, &record->patterns_capacity,
                                            record->patterns_count + 1, sizeof *record->patterns);
        record->patterns[record->patterns_count++] = allocate_format("%s", source + strlen(KEYS));
    } else if (position_begins_with(source, DATABASE)) {
        const uint64_t into = strtoull(source + strlen(DATABASE), NULL, 10);
        if (into < MAP_DATABASES && number < MAP_DATABASES) {
            record->origins[into] = (int)number;
            record->is_imported[number] = true;
            record->databases_count++;
        }
    } else if (position_begins_with(source, UNFIT)) {
        const uint64_t bytes = strtoull(source + strlen(UNFIT), NULL, 10);
        record->unfit_memory = record->unfit_memory == 0 ? bytes : min_u64(record->unfit_memory, bytes);
    }
    record->has_libraries |= strcmp(source, LIBRARIES) == 0;
}

void left_out_read(struct left_out *record, const struct answer *status)
{
    const struct answer *positions = answer_field(status, "positions");
    *record = (struct left_out){0};
    for (size_t i = 0; i < MAP_DATABASES; i++) {
        record->origins[i] = LEFT_OUT_NO_ORIGIN;
    }
    for (size_t i = 0; i < positions->count; i += 2) {
        read_note(record, answer_text(&positions->elements[i]), answer_number(answer_at(positions, i + 1)));
    }
    record->was_cut_short =
        positions_were_cut_short(status) || positions_get(status, POSITION_REST)[0] != '\0';
    record->has_libraries |= record->was_cut_short;
}

bool left_out_has(const struct left_out *record, uint64_t database, struct argument key)
{
    bool has = record->was_cut_short ||
               (record->databases_count > 0 && (database >= MAP_DATABASES || !record->is_imported[database]));
    for (uint32_t i = 0; i < record->patterns_count && !has; i++) {
        const struct argument pattern = argument_of_text(record->patterns[i]);
        has = glob_match(pattern.bytes, pattern.size, key.bytes, key.size, false);
    }
    return has;
}
