/* salvage_marks.h: which keys of a salvaged map cannot be trusted.
 *
 * There may be as many as the map has keys, so the marks are a map of their own, in a scratch folder. Keys
 * are known by their names (map_name.h), for of a lost long key only the name is left.
 */
#ifndef SALVAGE_MARKS_H
#define SALVAGE_MARKS_H

#include "map.h"
#include "map_name.h"

/* From good to bad. */
enum salvage_mark {
    SALVAGE_UNMARKED,
    SALVAGE_SOUND,   /* a write has replaced it wholly */
    SALVAGE_DOUBTED, /* it stays, but may be outdated or wrong */
    SALVAGE_LOST,    /* it is left out */
};

/* What holds for a database as a whole. */
struct salvage_database {
    uint64_t unnamed_count; /* of lost keys that have no mark, because their names are lost too */
    bool is_unchecked;      /* pages are lost, so its sum cannot show an old page among the others */
    bool is_doubted;        /* any of its keys may be outdated or wrong */
    bool was_hit;           /* it has had marks */
};

struct salvage_marks {
    struct map *map;
    struct salvage_database databases[MAP_DATABASES];
    bool has_damage;            /* the salvaged map differs from the node's, or may */
    enum storage_status status; /* of the first write that has failed. Later ones do nothing */
    struct storage_error error;
};

enum storage_status salvage_marks_init(struct salvage_marks *marks, const char *directory, size_t map_bytes,
                                       struct storage_error *error) STORAGE_MUST_CHECK;
void salvage_marks_deinit(struct salvage_marks *marks);

/* Writes a checkpoint of any map of a salvage, between two entries. */
enum storage_status salvage_marks_save_map(struct map *map, struct storage_error *error) STORAGE_MUST_CHECK;

enum salvage_mark salvage_marks_get(struct salvage_marks *marks, unsigned database, struct map_key key);
void salvage_marks_set(struct salvage_marks *marks, unsigned database, struct map_key key,
                       enum salvage_mark mark);
/* Marks it as lost. False: it was so before. */
bool salvage_marks_lose_name(struct salvage_marks *marks, unsigned database, const uint8_t *name,
                             size_t size);
void salvage_marks_clear(struct salvage_marks *marks, unsigned database);
void salvage_marks_swap(struct salvage_marks *marks, unsigned left, unsigned right);

/* `is_whole` is false if only the beginning of the key is known. */
typedef void salvage_marks_visit(void *context, unsigned database, struct map_key key, bool is_whole);
/* All keys with this mark. visit() must not change marks. */
void salvage_marks_walk(struct salvage_marks *marks, enum salvage_mark mark, salvage_marks_visit *visit,
                        void *context);

#endif
