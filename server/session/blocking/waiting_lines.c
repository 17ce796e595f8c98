/* waiting_lines.c: see waiting_lines.h. A line that has become empty is freed when its change is taken. */
#include "waiting_lines.h"

#include "allocate.h"

#include <assert.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

static int compare_numbers(uint64_t left, uint64_t right)
{
    return (left > right) - (left < right);
}

/* ---- by time ---- */

static void put(struct waiting_lines *lines, uint32_t place, struct blocked *blocked)
{
    lines->heap[place] = blocked;
    blocked->heap_place = place;
}

void waiting_lines_set_due(struct waiting_lines *lines, struct blocked *blocked, uint64_t due_ms)
{
    uint32_t place = blocked->heap_place;
    while (place > 0 && lines->heap[(place - 1) / 2]->due_ms > due_ms) {
        put(lines, place, lines->heap[(place - 1) / 2]);
        place = (place - 1) / 2;
    }
    for (uint32_t child = 2 * place + 1; child < lines->count; child = 2 * place + 1) {
        if (child + 1 < lines->count && lines->heap[child + 1]->due_ms < lines->heap[child]->due_ms) {
            child++;
        }
        if (lines->heap[child]->due_ms >= due_ms) {
            break;
        }
        put(lines, place, lines->heap[child]);
        place = child;
    }
    blocked->due_ms = due_ms;
    put(lines, place, blocked);
}

struct blocked *waiting_lines_first_due(const struct waiting_lines *lines)
{
    return lines->count == 0 ? NULL : lines->heap[0];
}

/* ---- by key ---- */

static int compare_lines(const void *left_line, const void *right_line)
{
    const struct waiting_line *left = left_line, *right = right_line;
    if (left->database != right->database || left->key.size != right->key.size) {
        return left->database != right->database ? compare_numbers(left->database, right->database)
                                                 : compare_numbers(left->key.size, right->key.size);
    }
    return left->key.size == 0 ? 0 : memcmp(left->key.bytes, right->key.bytes, left->key.size);
}

struct waiting_line *waiting_lines_of_key(const struct waiting_lines *lines, uint8_t database,
                                          const struct argument *key)
{
    const struct waiting_line wanted = {.key = *key, .database = database};
    struct waiting_line *const *found = tfind(&wanted, &lines->by_key, compare_lines);
    return found == NULL ? NULL : *found;
}

static struct waiting_line *create_line(struct waiting_lines *lines, uint8_t database,
                                        const struct argument *key)
{
    struct waiting_line *line = allocate(sizeof *line + key->size);
    *line = (struct waiting_line){.key = {.bytes = (const uint8_t *)(line + 1), .size = key->size},
                                  .database = database};
    if (key->size > 0) {
        memcpy(line + 1, key->bytes, key->size);
    }
    if (tsearch(line, &lines->by_key, compare_lines) == NULL) {
        abort();
    }
    return line;
}

void waiting_lines_join(struct waiting_lines *lines, struct blocked *blocked, uint8_t database,
                        const struct argument *keys, uint32_t keys_count, enum map_value_type type,
                        const struct argument *token)
{
    assert(blocked->places == NULL && keys_count > 0);
    blocked->places_count = keys_count + (token != NULL ? 1 : 0);
    blocked->places = allocate(blocked->places_count * sizeof *blocked->places);
    for (uint32_t i = 0; i < blocked->places_count; i++) {
        const struct argument *key = token != NULL && i == keys_count ? token : &keys[i];
        struct waiting_line *line = waiting_lines_of_key(lines, database, key);
        line = line != NULL ? line : create_line(lines, database, key);
        struct waiting_place *place = &blocked->places[i];
        *place = (struct waiting_place){.previous = line->last,
                                        .line = line,
                                        .blocked = blocked,
                                        .type = i < keys_count ? type : MAP_VALUE_ANSWER};
        *(line->last == NULL ? &line->first : &line->last->next) = place;
        line->last = place;
    }
}

void waiting_lines_note_change(struct waiting_lines *lines, struct waiting_line *line)
{
    if (!line->is_changed) {
        line->is_changed = true;
        line->next_changed = NULL;
        *(lines->first_changed == NULL ? &lines->first_changed : &lines->last_changed->next_changed) = line;
        lines->last_changed = line;
    }
}

static void change_one(const void *node, VISIT visit, void *lines)
{
    if (visit == postorder || visit == leaf) {
        waiting_lines_note_change(lines, *(struct waiting_line *const *)node);
    }
}

void waiting_lines_change_all(struct waiting_lines *lines)
{
    twalk_r(lines->by_key, change_one, lines);
}

struct waiting_line *waiting_lines_take_changed(struct waiting_lines *lines)
{
    while (lines->first_changed != NULL) {
        struct waiting_line *line = lines->first_changed;
        lines->first_changed = line->next_changed;
        line->is_changed = false;
        if (line->first != NULL) {
            return line;
        }
        (void)tdelete(line, &lines->by_key, compare_lines);
        free(line);
    }
    return NULL;
}

/* ---- by ticket ---- */

static int compare_tickets(const void *left_blocked, const void *right_blocked)
{
    const struct ticket *left = &((const struct blocked *)left_blocked)->ticket;
    const struct ticket *right = &((const struct blocked *)right_blocked)->ticket;
    return left->process_id != right->process_id ? compare_numbers(left->process_id, right->process_id)
                                                 : compare_numbers(left->number, right->number);
}

struct blocked *waiting_lines_find(const struct waiting_lines *lines, struct ticket ticket)
{
    const struct blocked wanted = {.ticket = ticket};
    struct blocked *const *found = tfind(&wanted, &lines->by_ticket, compare_tickets);
    return found == NULL ? NULL : *found;
}

struct blocked *waiting_lines_add(struct waiting_lines *lines, struct ticket ticket)
{
    struct blocked *blocked = allocate(sizeof *blocked);
    *blocked = (struct blocked){.ticket = ticket, .ends_ms = UINT64_MAX, .due_ms = UINT64_MAX};
    struct blocked *const *found = tsearch(blocked, &lines->by_ticket, compare_tickets);
    if (found == NULL) {
        abort();
    }
    assert(*found == blocked);
    lines->heap = allocate_reserve(lines->heap, &lines->capacity, lines->count + 1, sizeof(struct blocked *));
    put(lines, lines->count++, blocked);
    return blocked;
}

void waiting_lines_remove(struct waiting_lines *lines, struct blocked *blocked)
{
    for (uint32_t i = 0; i < blocked->places_count; i++) {
        const struct waiting_place *place = &blocked->places[i];
        *(place->previous == NULL ? &place->line->first : &place->previous->next) = place->next;
        *(place->next == NULL ? &place->line->last : &place->next->previous) = place->previous;
        waiting_lines_note_change(lines, place->line);
    }
    struct blocked *last = lines->heap[--lines->count];
    if (last != blocked) {
        last->heap_place = blocked->heap_place;
        waiting_lines_set_due(lines, last, last->due_ms);
    }
    (void)tdelete(blocked, &lines->by_ticket, compare_tickets);
    free(blocked->places);
    free(blocked);
}

void waiting_lines_deinit(struct waiting_lines *lines)
{
    while (lines->count > 0) {
        waiting_lines_remove(lines, lines->heap[lines->count - 1]);
    }
    tdestroy(lines->by_key, free);
    free(lines->heap);
    *lines = (struct waiting_lines){0};
}
