/* page_cache.h: which pages of a mapped file are in memory, and reading those that are not.
 *
 * The kernel is asked, which takes a microsecond or two. Pages that were found may be remembered until
 * page_cache_forget(). For tests the kernel can be left out: then only pages that were noted as read count as
 * being in memory, so that a run is the same each time.
 */
#ifndef PAGE_CACHE_H
#define PAGE_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    PAGE_RUN_BYTES_MAX = 128 * 1024, /* the kernel reads no more at once by default */
};

/* Whether lookups check that their pages are in memory. */
enum page_checks_mode {
    PAGE_CHECKS_NEVER,
    PAGE_CHECKS_COLD_DATA,
    /* For tests, which are to run the same each time: after each checkpoint no page is in memory. */
    PAGE_CHECKS_SIMULATED,
};

/* Whole pages of a file. {0} is an empty list. */
struct page_list {
    struct page_run {
        uint64_t at;
        uint32_t size; /* at most PAGE_RUN_BYTES_MAX */
    } * runs;
    uint32_t count, capacity;
    uint64_t bytes;
};

void page_list_add(struct page_list *list, struct page_run run);
void page_list_deinit(struct page_list *list); /* leaves an empty one */
/* Reads the pages side by side, and blocks until all are in memory. Errors are left to whoever needs a page.
 * Any thread. */
void page_list_read(const struct page_list *list, int file);

/* How many bytes of these few pages of a mapped file are in memory, from the first on. */
size_t page_cache_present_bytes(const void *pages, size_t size);

struct page_cache {
    int file;
    const uint8_t *begin; /* of the file in memory */
    size_t page_bytes;    /* of the system */
    bool is_simulated;
    bool is_contended;    /* pages leave memory: those that are found are remembered, and marked as used */
    uint64_t hits_in_row; /* answers of the kernel since it last lacked a page */
    uint64_t misses;      /* answers without a page, since page_cache_forget() */
    struct page_bits {    /* of 64 pages */
        uint64_t used;    /* they were asked for, and in memory */
        uint64_t seen;    /* they were in memory when a neighbour was asked for */
    } * known;
    uint32_t known_words;
};

/* Was the page with this byte found in memory since page_cache_forget()? */
static inline bool page_cache_knows(const struct page_cache *cache, const void *byte)
{
    const uint64_t page = ((uintptr_t)byte - (uintptr_t)cache->begin) >> __builtin_ctzl(cache->page_bytes);
    return page / 64 < cache->known_words && (cache->known[page / 64].used >> page % 64 & 1) != 0;
}

/* Are these bytes of the file in memory? `missing` gets the pages that are not; it may be NULL. */
bool page_cache_has(struct page_cache *cache, const void *bytes, size_t size, struct page_list *missing);
void page_cache_note_read(struct page_cache *cache, const struct page_list *list);
void page_cache_forget(struct page_cache *cache); /* also frees its memory */

#endif
