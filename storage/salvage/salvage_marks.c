/* salvage_marks.c: see salvage_marks.h. A mark is the number in its record's version. The record's value is
 * the key, if that is long and known. */
#include "salvage_marks.h"

#include "map_walk.h"
#include "storage_error.h"

enum { BUFFER_BYTES = 8 << 20 };

enum storage_status salvage_marks_init(struct salvage_marks *marks, const char *directory, size_t map_bytes,
                                       struct storage_error *error)
{
    const struct map_options options = {.directory = directory,
                                        .map_bytes = map_bytes,
                                        .buffer_bytes_max = BUFFER_BYTES,
                                        .dirty_bytes_max = BUFFER_BYTES,
                                        .compression = COMPRESSION_NONE,
                                        .checks = PAGE_CHECKS_NEVER};
    *marks = (struct salvage_marks){0};
    return map_open(&options, &marks->map, error);
}

void salvage_marks_deinit(struct salvage_marks *marks)
{
    map_close(marks->map);
    marks->map = NULL;
}

enum storage_status salvage_marks_save_map(struct map *map, struct storage_error *error)
{
    if (map_error(map) != NULL) {
        return storage_fail(error, STORAGE_FAILED, "%s", map_error(map));
    }
    struct map_checkpoint *checkpoint = map_freeze(map);
    const enum storage_status status = map_checkpoint_write(checkpoint, error);
    if (status == STORAGE_OK) {
        map_checkpoint_finish(map, checkpoint);
    }
    while (map_has_retired_memory(map)) {
        map_free_retired_memory(map);
    }
    return status;
}

static void save(struct salvage_marks *marks)
{
    if (marks->status == STORAGE_OK && !map_is_clean(marks->map)) {
        marks->status = salvage_marks_save_map(marks->map, &marks->error);
    }
}

/* False: marks cannot be changed any more. */
static bool begin_change(struct salvage_marks *marks)
{
    if (map_is_freeze_due(marks->map)) {
        save(marks);
    }
    if (marks->status == STORAGE_OK) {
        map_begin_entry(marks->map, map_get_meta(marks->map)->applied_index + 1, 1, 0);
    }
    return marks->status == STORAGE_OK;
}

static enum salvage_mark get_by_name(struct salvage_marks *marks, unsigned database, const uint8_t *name,
                                     size_t size)
{
    struct map_value value;
    return map_keys(marks->map, database) > 0 && map_look(marks->map, database, name, size, &value)
               ? (enum salvage_mark)value.version.command
               : SALVAGE_UNMARKED;
}

static void set_by_name(struct salvage_marks *marks, unsigned database, struct map_key name,
                        struct map_key long_key, enum salvage_mark mark)
{
    const struct map_value value = {
        .type = MAP_VALUE_STRING, .version.command = mark, .bytes = long_key.bytes, .size = long_key.size};
    if (begin_change(marks)) {
        map_put(marks->map, database, name.bytes, name.size, &value);
        map_end_entry(marks->map, 0);
    }
    marks->databases[database].was_hit = true;
}

enum salvage_mark salvage_marks_get(struct salvage_marks *marks, unsigned database, struct map_key key)
{
    uint8_t name[MAP_NAME_BYTES_MAX];
    return get_by_name(marks, database, name, map_name_make(name, key.bytes, key.size));
}

void salvage_marks_set(struct salvage_marks *marks, unsigned database, struct map_key key,
                       enum salvage_mark mark)
{
    uint8_t name[MAP_NAME_BYTES_MAX];
    const size_t size = map_name_make(name, key.bytes, key.size);
    set_by_name(marks, database, (struct map_key){name, size},
                map_name_is_long(name) ? key : (struct map_key){0}, mark);
}

bool salvage_marks_lose_name(struct salvage_marks *marks, unsigned database, const uint8_t *name, size_t size)
{
    const bool is_new = get_by_name(marks, database, name, size) != SALVAGE_LOST;
    if (is_new) {
        set_by_name(marks, database, (struct map_key){name, size}, (struct map_key){0}, SALVAGE_LOST);
    }
    return is_new;
}

void salvage_marks_clear(struct salvage_marks *marks, unsigned database)
{
    if (map_keys(marks->map, database) > 0 && begin_change(marks)) {
        map_clear(marks->map, database);
        map_end_entry(marks->map, 0);
    }
    marks->databases[database] = (struct salvage_database){.was_hit = marks->databases[database].was_hit};
}

void salvage_marks_swap(struct salvage_marks *marks, unsigned left, unsigned right)
{
    const struct salvage_database first = marks->databases[left];
    marks->databases[left] = marks->databases[right];
    marks->databases[right] = first;
    if (begin_change(marks)) {
        map_swap_databases(marks->map, left, right);
        map_end_entry(marks->map, 0);
    }
}

struct marks_walk {
    unsigned database;
    enum salvage_mark mark;
    salvage_marks_visit *visit;
    void *context;
};

static bool wants_any(void *context, const uint8_t *name, size_t size)
{
    (void)context;
    (void)name;
    (void)size;
    return true;
}

static void visit_mark(void *context, const uint8_t *name, size_t size, const struct map_value *value)
{
    const struct marks_walk *walk = context;
    const bool is_long = map_name_is_long(name);
    const struct map_key key =
        value->size > 0 ? (struct map_key){value->bytes, value->size}
                        : (struct map_key){name + 1, is_long ? MAP_LONG_KEY_BEGIN_BYTES : size - 1};
    if (value->version.command == walk->mark) {
        walk->visit(walk->context, walk->database, key, !is_long || value->size > 0);
    }
}

void salvage_marks_walk(struct salvage_marks *marks, enum salvage_mark mark, salvage_marks_visit *visit,
                        void *context)
{
    save(marks); /* the file has them sorted */
    for (unsigned i = 0; i < MAP_DATABASES && marks->status == STORAGE_OK; i++) {
        struct marks_walk own = {i, mark, visit, context};
        const struct map_walk walk = {
            .database = i, .wants = wants_any, .visit = visit_mark, .context = &own};
        if (map_keys(marks->map, i) > 0 &&
            (!map_walk_keys(marks->map, &walk) || map_error(marks->map) != NULL)) {
            marks->status =
                storage_fail(&marks->error, STORAGE_FAILED, "the list of keys cannot be read again");
        }
    }
}
