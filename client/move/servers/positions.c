/* positions.c: see positions.h. */
#include "positions.h"

#include "server_error.h"

#include <stdlib.h>

void position_write(const struct position *position, char text[POSITION_TEXT_BYTES])
{
    const struct place *place = &position->place;
    (void)snprintf(text, POSITION_TEXT_BYTES, "%lu %lu %lu %lu %lu %s", position->serial, place->phase,
                   place->offset, place->database, place->done_count, position->id);
}

struct position position_read(const char *text)
{
    struct position position = {0};
    char *rest;
    position.serial = strtoull(text, &rest, 10);
    position.place.phase = strtoull(rest, &rest, 10);
    position.place.offset = strtoull(rest, &rest, 10);
    position.place.database = strtoull(rest, &rest, 10);
    position.place.done_count = strtoull(rest, &rest, 10);
    (void)snprintf(position.id, sizeof position.id, "%s", rest + (*rest == ' '));
    return position;
}

bool position_begins_with(const char *text, const char *word)
{
    return strncmp(text, word, strlen(word)) == 0;
}

/* IMPORT STATUS is local. DBSIZE waits until the node is up to date. */
const struct answer *positions_ask(struct wire *kvd)
{
    do {
        if (answer_failed(wire_ask_kvd(kvd, "DBSIZE"))) {
            MOVE_FAIL(kvd->move, "kvd refuses DBSIZE: %s", kvd->answer.text);
        }
        (void)wire_demand(kvd, "IMPORT STATUS");
    } while (kvd->is_broken);
    return &kvd->answer;
}

const char *positions_get(const struct answer *status, const char *source)
{
    return answer_text(answer_field(answer_field(status, "positions"), source));
}

bool positions_state_is(const struct answer *status, const char *state)
{
    return answer_is(answer_field(status, "state"), state);
}

bool positions_switch_is(const struct answer *status, const char *word)
{
    return position_begins_with(positions_get(status, "switch"), word);
}

/* If an open import has neither a plan nor a switch, kvcli has ended right after IMPORT BEGIN. Then the
 * lasting positions may be lost. */
bool positions_were_cut_short(const struct answer *status)
{
    const char *copy = positions_get(status, "copy");
    if (!positions_state_is(status, "closed")) {
        return positions_get(status, "plan")[0] == '\0' && positions_get(status, "switch")[0] == '\0';
    }
    const bool is_done = strcmp(copy, COPY_WHOLE) == 0 || positions_switch_is(status, SWITCH_FENCED);
    return copy[0] != '\0' &&
           (!is_done || answer_number(answer_field(status, "errors")) > positions_repaired_count(status));
}

/* IMPORT BEGIN drops all positions, and cannot be part of a transaction. So the lasting ones follow it in the
 * same pipeline, where they usually arrive even if kvcli is killed. All of this may be repeated. */
static void try_to_begin(struct wire *kvd, const struct answer *status, bool follows)
{
    const struct answer *positions = answer_field(status, "positions");
    size_t steps_count = 0;
    wire_add(kvd, follows ? "IMPORT BEGIN FOLLOW ENDED %lu" : "IMPORT BEGIN ENDED %lu",
             answer_number(answer_field(status, "ended")));
    if (positions_were_cut_short(status)) {
        wire_add(kvd, "IMPORT STEP %s %s 1", POSITION_REST, "");
        steps_count++;
    }
    for (size_t i = 0; i < positions->count; i += 2) {
        const char *source = answer_text(&positions->elements[i]);
        if (position_begins_with(source, POSITION_LASTING)) {
            wire_add(kvd, "IMPORT STEP %s %s %s", source, "", answer_text(answer_at(positions, i + 1)));
            steps_count++;
        }
    }
    for (size_t i = 0; i <= steps_count; i++) {
        const struct answer *reply = wire_take(kvd);
        if (answer_failed(reply) && !kvd->is_broken && (i == 0 || !server_error_begins(reply, "STALE"))) {
            MOVE_FAIL(kvd->move, "kvd refuses IMPORT: %s", reply->text);
        }
    }
}

void positions_begin(struct wire *kvd, bool follows)
{
    (void)positions_ask(kvd);
    struct answer status = wire_keep(kvd);
    const struct deadline deadline = deadline_in(kvd->move->options->timeout_ms, -1);
    do {
        wire_reach_kvd(kvd);
        try_to_begin(kvd, &status, follows);
    } while (kvd->is_broken && !kvd->is_denied &&
             (kvd->move->waits_for_kvd || deadline_remaining_ms(&deadline) > 0));
    wire_require(kvd);
    answer_deinit(&status);
}

bool positions_set(struct wire *kvd, const char *source, const char *from, const char *to)
{
    from = from != NULL ? from : positions_get(positions_ask(kvd), source);
    const struct answer *answer = wire_ask_kvd(kvd, "IMPORT STEP %s %s %s", source, from, to);
    if (answer_failed(answer) && !server_error_begins(answer, "STALE")) {
        MOVE_FAIL(kvd->move, "kvd refuses IMPORT: %s", answer->text);
    }
    /* The reply to a first attempt may have been lost. */
    return !answer_failed(answer) || strcmp(positions_get(positions_ask(kvd), source), to) == 0;
}

uint64_t positions_repaired_count(const struct answer *status)
{
    return strtoull(positions_get(status, "repaired"), NULL, 10);
}

uint64_t positions_tell_errors(struct move *move, const struct answer *status)
{
    const struct answer *errors = answer_field(status, "first-errors");
    for (size_t i = positions_repaired_count(status); i < errors->count; i++) {
        move_say(move, "error", "Failed in kvd: %s", answer_text(&errors->elements[i]));
    }
    return answer_number(answer_field(status, "errors")) - positions_repaired_count(status);
}

void positions_end_if_closed(struct move *move, const struct answer *status)
{
    if (!positions_state_is(status, "closed")) {
        return;
    }
    if (positions_switch_is(status, SWITCH_FENCED)) {
        move_end(move, EXIT_CODE_OK, "The switch is done. kvd takes writes now.");
    }
    MOVE_FAIL(move, "someone else has ended the import");
}

bool positions_have_reached(const struct answer *status, const char *source, const struct answer *info)
{
    const struct position position = position_read(positions_get(status, source));
    return position.place.phase == PHASE_COMMANDS &&
           position.place.offset >= info_number(info, "master_repl_offset:") &&
           strncmp(position.id, info_after(info, "master_replid:"), POSITION_ID_BYTES - 1) == 0;
}

bool positions_share_history(const struct answer *status, const char *source, const struct answer *info)
{
    const struct position position = position_read(positions_get(status, source));
    return position.place.phase == PHASE_COMMANDS &&
           (strncmp(position.id, info_after(info, "master_replid:"), POSITION_ID_BYTES - 1) == 0 ||
            strncmp(position.id, info_after(info, "master_replid2:"), POSITION_ID_BYTES - 1) == 0);
}
