/* waiting_lines.c: see waiting_lines.h. A line that has become empty is freed when its change is taken. */
#include "waiting_lines.h"

#include "allocate.h"
#include "storage_hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void waiting_lines_init(struct waiting_lines *lines, uint64_t seed)
{
    *lines = (struct waiting_lines){.seed = seed,
                                    .all = TAILQ_HEAD_INITIALIZER(lines->all),
                                    .changed = TAILQ_HEAD_INITIALIZER(lines->changed)};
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

static uint64_t hash_of_key(const struct waiting_lines *lines, uint8_t database, const struct argument *key)
{
    return storage_hash_key(lines->seed + database, key->bytes, key->size);
}

struct waiting_line *waiting_lines_of_key(const struct waiting_lines *lines, uint8_t database,
                                          const struct argument *key)
{
    const uint64_t hash = hash_of_key(lines, database, key);
    for (struct hash_link *link = hash_chains_first(&lines->by_key, hash); link != NULL; link = link->next) {
        struct waiting_line *line = HASH_CHAINS_ITEM(link, struct waiting_line, link);
        if (link->hash == hash && line->database == database && line->key.size == key->size &&
            (key->size == 0 || memcmp(line->key.bytes, key->bytes, key->size) == 0)) {
            return line;
        }
    }
    return NULL;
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
    TAILQ_INIT(&line->places);
    TAILQ_INSERT_TAIL(&lines->all, line, of_all);
    hash_chains_add(&lines->by_key, &line->link, hash_of_key(lines, database, key));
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
        *place = (struct waiting_place){
            .line = line, .blocked = blocked, .type = i < keys_count ? type : MAP_VALUE_ANSWER};
        TAILQ_INSERT_TAIL(&line->places, place, of_line);
    }
}

void waiting_lines_note_change(struct waiting_lines *lines, struct waiting_line *line)
{
    if (!line->is_changed) {
        line->is_changed = true;
        TAILQ_INSERT_TAIL(&lines->changed, line, of_changed);
    }
}

void waiting_lines_change_all(struct waiting_lines *lines)
{
    for (struct waiting_line *line = TAILQ_FIRST(&lines->all); line != NULL;
         line = TAILQ_NEXT(line, of_all)) {
        waiting_lines_note_change(lines, line);
    }
}

struct waiting_line *waiting_lines_take_changed(struct waiting_lines *lines)
{
    for (struct waiting_line *line = TAILQ_FIRST(&lines->changed), *next; line != NULL; line = next) {
        next = TAILQ_NEXT(line, of_changed);
        TAILQ_REMOVE(&lines->changed, line, of_changed);
        line->is_changed = false;
        if (!TAILQ_EMPTY(&line->places)) {
            return line;
        }
        TAILQ_REMOVE(&lines->all, line, of_all);
        hash_chains_remove(&lines->by_key, &line->link);
        free(line);
    }
    return NULL;
}

/* ---- by ticket ---- */

static uint64_t hash_of_ticket(struct ticket ticket)
{
    return ticket.process_id + ticket.number;
}

struct blocked *waiting_lines_find(const struct waiting_lines *lines, struct ticket ticket)
{
    for (struct hash_link *link = hash_chains_first(&lines->by_ticket, hash_of_ticket(ticket)); link != NULL;
         link = link->next) {
        struct blocked *blocked = HASH_CHAINS_ITEM(link, struct blocked, link);
        if (blocked->ticket.process_id == ticket.process_id && blocked->ticket.number == ticket.number) {
            return blocked;
        }
    }
    return NULL;
}

struct blocked *waiting_lines_add(struct waiting_lines *lines, struct ticket ticket)
{
    struct blocked *blocked = allocate(sizeof *blocked);
    *blocked = (struct blocked){.ticket = ticket, .ends_ms = UINT64_MAX, .due_ms = UINT64_MAX};
    assert(waiting_lines_find(lines, ticket) == NULL);
    hash_chains_add(&lines->by_ticket, &blocked->link, hash_of_ticket(ticket));
    lines->heap = allocate_reserve(lines->heap, &lines->capacity, lines->count + 1, sizeof(struct blocked *));
    put(lines, lines->count++, blocked);
    return blocked;
}

void waiting_lines_remove(struct waiting_lines *lines, struct blocked *blocked)
{
    for (uint32_t i = 0; i < blocked->places_count; i++) {
        struct waiting_place *place = &blocked->places[i];
        TAILQ_REMOVE(&place->line->places, place, of_line);
        waiting_lines_note_change(lines, place->line);
    }
    struct blocked *last = lines->heap[--lines->count];
    if (last != blocked) {
        last->heap_place = blocked->heap_place;
        waiting_lines_set_due(lines, last, last->due_ms);
    }
    hash_chains_remove(&lines->by_ticket, &blocked->link);
    free(blocked->places);
    free(blocked);
}

void waiting_lines_deinit(struct waiting_lines *lines)
{
    while (lines->count > 0) {
        waiting_lines_remove(lines, lines->heap[lines->count - 1]);
    }
    (void)waiting_lines_take_changed(lines); /* all are empty */
    free(lines->heap);
}
