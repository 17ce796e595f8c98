/* waiting_lines.c: see waiting_lines.h. */
#include "waiting_lines.h"

#include "allocate.h"
#include "node_bytes.h"
#include "storage_hash.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void waiting_lines_init(struct waiting_lines *lines, uint64_t seed)
{
    *lines = (struct waiting_lines){.seed = seed, .all = TAILQ_HEAD_INITIALIZER(lines->all)};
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
    hash_chains_add(&lines->by_key, &line->link, hash_of_key(lines, database, key));
    return line;
}

static bool stands_before(const struct line_member *one, const struct line_member *other)
{
    return one->rank.order != other->rank.order ? one->rank.order < other->rank.order
           : one->rank.poll != other->rank.poll ? one->rank.poll < other->rank.poll
           : one->ticket.process_id != other->ticket.process_id
               ? one->ticket.process_id < other->ticket.process_id
               : one->ticket.number < other->ticket.number;
}

/* A new member belongs near the end, and one that comes back near the front. So both ends are searched. */
static void insert(struct waiting_line *line, struct waiting_place *place)
{
    struct waiting_place *front = TAILQ_FIRST(&line->places),
                         *back = TAILQ_LAST(&line->places, waiting_places);
    for (; front != NULL;
         front = TAILQ_NEXT(front, of_line), back = TAILQ_PREV(back, waiting_places, of_line)) {
        if (!stands_before(place->member, back->member)) {
            TAILQ_INSERT_AFTER(&line->places, back, place, of_line);
            return;
        }
        if (stands_before(place->member, front->member)) {
            TAILQ_INSERT_BEFORE(front, place, of_line);
            return;
        }
    }
    TAILQ_INSERT_TAIL(&line->places, place, of_line);
}

static uint64_t hash_consumer(const struct waiting_lines *lines, struct argument consumer)
{
    return storage_hash_chain(lines->seed, consumer.bytes, consumer.size) | 1;
}

bool waiting_lines_have_poller(const struct waiting_lines *lines, uint8_t database,
                               const struct argument *key, struct argument group, struct argument consumer)
{
    const uint64_t poller = hash_consumer(lines, consumer);
    const struct waiting_line *line = waiting_lines_of_key(lines, database, key);
    const struct waiting_place *place = line == NULL ? NULL : TAILQ_FIRST(&line->places);
    while (place != NULL &&
           (place->member->poller != poller || argument_compare(place->member->wish.group, group) != 0)) {
        place = TAILQ_NEXT(place, of_line);
    }
    return place != NULL;
}

void waiting_lines_join(struct waiting_lines *lines, struct line_member *member,
                        const struct pop_content *content)
{
    const struct blocking_pop *pop = &content->pop;
    const struct argument group = content->read.wish.group;
    assert(member->places == NULL && pop->keys_count > 0);
    member->places_count = pop->keys_count + (content->is_once ? 1 : 0);
    member->places = allocate(member->places_count * sizeof *member->places + group.size);
    member->wish = content->read.wish;
    member->poller =
        content->news.polls && content->read.has_group ? hash_consumer(lines, content->read.consumer) : 0;
    if (group.size > 0) {
        member->wish.group.bytes = memcpy(member->places + member->places_count, group.bytes, group.size);
    }
    for (uint32_t i = 0; i < member->places_count; i++) {
        const bool is_token = i == pop->keys_count;
        const struct argument *key = is_token ? &content->once.token : &pop->keys[i];
        struct waiting_line *line = waiting_lines_of_key(lines, content->database, key);
        line = line != NULL ? line : create_line(lines, content->database, key);
        member->places[i] = (struct waiting_place){
            .line = line, .member = member, .type = is_token ? MAP_VALUE_ANSWER : pop->type};
        insert(line, &member->places[i]);
        lines->streams_count += member->places[i].type == MAP_VALUE_STREAM && line->streams_count++ == 0;
    }
}

void waiting_lines_leave(struct waiting_lines *lines, struct line_member *member)
{
    for (uint32_t i = 0; i < member->places_count; i++) {
        struct waiting_line *line = member->places[i].line;
        if (line->skipped == &member->places[i]) {
            line->skipped = TAILQ_PREV(line->skipped, waiting_places, of_line);
        }
        TAILQ_REMOVE(&line->places, &member->places[i], of_line);
        lines->streams_count -= member->places[i].type == MAP_VALUE_STREAM && --line->streams_count == 0;
        if (TAILQ_EMPTY(&line->places)) {
            assert(line->streams_count == 0 && line->skipped == NULL);
            hash_chains_remove(&lines->by_key, &line->link);
            free(line);
        }
    }
    free(member->places);
    member->places = NULL;
    member->places_count = 0;
}

/* ---- by ticket ---- */

static uint64_t hash_of_ticket(struct ticket ticket)
{
    return ticket.process_id + ticket.number;
}

struct line_member *waiting_lines_find(const struct waiting_lines *lines, struct ticket ticket)
{
    for (struct hash_link *link = hash_chains_first(&lines->by_ticket, hash_of_ticket(ticket)); link != NULL;
         link = link->next) {
        struct line_member *member = HASH_CHAINS_ITEM(link, struct line_member, link);
        if (member->ticket.process_id == ticket.process_id && member->ticket.number == ticket.number) {
            return member;
        }
    }
    return NULL;
}

void waiting_lines_add(struct waiting_lines *lines, struct line_member *member)
{
    assert(waiting_lines_find(lines, member->ticket) == NULL && member->places == NULL);
    hash_chains_add(&lines->by_ticket, &member->link, hash_of_ticket(member->ticket));
    TAILQ_INSERT_TAIL(&lines->all, member, of_all);
}

void waiting_lines_remove(struct waiting_lines *lines, struct line_member *member)
{
    assert(waiting_lines_find(lines, member->ticket) == member);
    waiting_lines_leave(lines, member);
    hash_chains_remove(&lines->by_ticket, &member->link);
    TAILQ_REMOVE(&lines->all, member, of_all);
}

/* ---- checks ---- */

static void check_line(const struct waiting_lines *lines, const struct waiting_line *line,
                       struct lines_tally *tally)
{
    uint64_t streams_count = 0;
    assert(waiting_lines_of_key(lines, line->database, &line->key) == line);
    assert(line->skipped == NULL || line->skipped->line == line);
    for (const struct waiting_place *place = TAILQ_FIRST(&line->places); place != NULL;
         place = TAILQ_NEXT(place, of_line)) {
        const struct waiting_place *next = TAILQ_NEXT(place, of_line);
        assert(place->line == line && (next == NULL || !stands_before(next->member, place->member)));
        streams_count += place->type == MAP_VALUE_STREAM;
        tally->places_in_lines++;
    }
    assert(streams_count == line->streams_count);
    tally->lines_count++;
    tally->streams_count += streams_count > 0;
}

void waiting_lines_check_member(const struct waiting_lines *lines, const struct line_member *member,
                                struct lines_tally *tally)
{
    assert((member->places == NULL) == (member->places_count == 0));
    tally->places_of_members += member->places_count;
    for (uint32_t i = 0; i < member->places_count; i++) {
        const struct waiting_place *place = &member->places[i];
        assert(place->member == member);
        if (TAILQ_FIRST(&place->line->places) == place) {
            check_line(lines, place->line, tally);
        }
    }
}

void waiting_lines_check_tally(const struct waiting_lines *lines, const struct lines_tally *tally)
{
    assert(tally->lines_count == lines->by_key.count && tally->streams_count == lines->streams_count);
    assert(tally->places_of_members == tally->places_in_lines);
}
