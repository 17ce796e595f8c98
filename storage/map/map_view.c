/* map_view.c: see map_view.h. */
#include "map_view.h"

#include <stdlib.h>

#include "allocate.h"
#include "map_internal.h"

enum {
    READINGS_MAX = 64, /* LMDB has 126 reader slots */
    TABLES_MAX = 4,
};

struct map_view {
    struct map shown, *live;
    struct map_part parts[MAP_DATABASES];
    struct map_store_shared *reading;
};

static void keep_table(const struct map *map, struct write_buffer *table)
{
    if (table != NULL && table != map->nothing) {
        table->views_count++;
        write_buffer_set_generation(table, map->views.generation);
    }
}

static void release_table(struct map *map, struct write_buffer *table)
{
    if (table == NULL || table == map->nothing || --table->views_count > 0) {
        return;
    }
    write_buffer_set_generation(table, 0);
    if (table->is_retired) {
        map->views.retired_bytes -= write_buffer_bytes(table);
        map_retire_buffer(map, table);
    }
}

struct map_view *map_view_open(struct map *map)
{
    assert(!map->is_drafting && map->generation == MAP_GENERATION_LIVE);
    struct map_view *view = allocate_zeroed(1, sizeof *view);
    struct map *shown = &view->shown;
    view->live = map;
    view->reading = map_store_share_reading(map->store);
    map->views.count++;
    shown->generation = ++map->views.generation;
    shown->store = map->store;
    shown->uses = map->uses;
    shown->meta = map->meta;
    shown->nothing = map->nothing;
    shown->node_bytes = map->node_bytes;
    shown->parts = memcpy(view->parts, map->parts, sizeof view->parts);
    memcpy(shown->places, map->places, sizeof shown->places);
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        view->parts[i].draft = NULL;
        keep_table(map, view->parts[i].active);
        keep_table(map, view->parts[i].frozen);
    }
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        /* These two are only kept for checkpoints. They may be large, and each view would hold its own. */
        const bool is_shown = kind != MAP_ROW_WAITERS && kind != MAP_ROW_GATEWAYS;
        shown->rows[kind] = is_shown ? map_row_share(&map->rows[kind]) : (struct map_row_share){0};
    }
    return view;
}

void map_view_close(struct map_view *view)
{
    struct map *map = view->live;
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        release_table(map, view->parts[i].active);
        release_table(map, view->parts[i].frozen);
    }
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        map_row_release(&view->shown.rows[kind]);
    }
    map_store_release_reading(map->store, view->reading);
    map->views.count--;
    free(view);
}

struct map *map_view_enter(struct map_view *view)
{
    map_store_show(view->live->store, &view->reading->reading);
    return &view->shown;
}

void map_view_leave(struct map_view *view)
{
    map_store_show(view->live->store, &view->live->store->reading);
}

uint64_t map_view_growth_bytes(const struct map_view *view)
{
    return view->live->store->reading.file_bytes - view->reading->reading.file_bytes;
}

bool map_views_keep_too_much(const struct map *map, uint64_t bytes_max)
{
    const uint64_t bytes = map->views.retired_bytes;
    return atomic_load(&map->store->snapshots_count) > READINGS_MAX ||
           (bytes > bytes_max && bytes / TABLES_MAX > map->buffer_bytes_max);
}
