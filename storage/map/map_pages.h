/* map_pages.h: lookups that do not block on the disk.
 *
 * Data may be larger than memory, and after a reboot none of it is in memory. A thread that touches such a
 * page blocks for 0.1 to 14 ms, and one command may touch 100,000 pages. So whoever must not block gives the
 * map a *waiter*. Lookups then check their pages first, and add those that are missing to the waiter. Its
 * owner has another thread read them. What the lookup does meanwhile depends on the waiter:
 *
 * - With wait(), it calls that function, which returns when the pages are read. The map must not change
 *   meanwhile, and no checkpoint may end: the caller still holds borrowed bytes.
 * - Without wait(), it finds nothing, and sets `has_missed`. The owner throws the result away, and tries
 *   again when the pages are read. Later lookups only add their pages, so that these are read together.
 *
 * Without a waiter, lookups block.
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
#include "page_checks.h"

/* Returns the one before it. NULL: lookups block. */
struct page_waiter *map_set_waiter(struct map *map, struct page_waiter *waiter);
/* From now on its waiter gives up if the work takes long: see `is_quick`. */
void map_make_waiter_quick(struct map *map);

/* Pages were missing a moment ago. */
bool map_is_cold(const struct map *map);
/* The waiter has missed a page: what is found from now on is thrown away. */
bool map_has_missed(const struct map *map);
/* It has, and has room for more: further lookups are worth their time. */
bool map_gathers_pages(const struct map *map);

/* Adds the missing pages of a key that will be looked up soon. `replaces`: its value will not be read. A
 * waiter that is full waits, if it can. False: it is full, or data is not cold. */
bool map_preload(struct map *map, unsigned database, const uint8_t *key, size_t key_size, bool replaces);
/* Calls wait() if pages are missing. False: none are. */
bool map_await_pages(struct map *map);

/* The file that has the pages. It stays the map's. */
int map_file(const struct map *map);
/* These pages have been read. */
void map_note_read(struct map *map, const struct page_list *pages);

#endif
