/* map_pages.h: lookups that do not block on the disk.
 *
 * Data may be larger than memory, and after a reboot none of it is in memory. A thread that touches such a
 * page blocks for 0.1 to 14 ms, and one command may touch 100,000 pages. So the lookups of a task
 * (map_task.h) check their pages first, and add those that are missing to the task. Its owner has another
 * thread read them.
 *
 * - A task that can pause waits for them.
 * - Any other task stops, and its lookup finds nothing. The owner tries again when the pages are read. Later
 *   lookups only add their pages, so that these are read together.
 *
 * A check takes as long as a lookup. So all lookups are checked only for a while after pages were missing:
 * the more there were, the longer, up to two minutes, unless thousands of checks in a row find their pages.
 * Otherwise it is one lookup every few milliseconds, and
 * those of large values. So when data turns cold under load, the thread may block for that long, and for the
 * pages of one more lookup. Data is *cold* for a moment after a page was missing: then pages are read ahead.
 *
 * Only time depends on the checks: a lookup reads a page that has left memory again.
 */
#ifndef MAP_PAGES_H
#define MAP_PAGES_H

#include "map.h"
#include "map_pace.h"
#include "page_checks.h"

/* Pages were missing a moment ago. */
bool map_is_cold(const struct map *map);
/* The task has missed a page, and has room for more: further lookups are worth their time. */
bool map_gathers_pages(const struct map *map);

/* Adds the missing pages of a key that will be looked up soon. `replaces`: its value will not be read. A
 * task that is full waits, if it can. False: it is full, or data is not cold. */
bool map_preload(struct map *map, unsigned database, const uint8_t *key, size_t key_size, bool replaces);
/* Before bytes are read that a lookup has found long ago: their pages may have left memory. False: the task
 * has stopped. */
bool map_need_again(struct map *map, const uint8_t *bytes, size_t size);
/* Pauses if pages are missing. False: none are. */
bool map_await_pages(struct map *map);

/* The file that has the pages. It stays the map's. */
int map_file(const struct map *map);
/* These pages have been read. */
void map_note_read(struct map *map, const struct page_list *pages);

#endif
