/* page_cache.c: see page_cache.h. */
#include "page_cache.h"

#include "allocate.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

enum { ASKED_PAGES_MAX = 256, MARKED_BYTES_MAX = 64 * 1024 }; /* in one system call */

void page_list_add(struct page_list *list, struct page_run run)
{
    struct page_run *last = list->count == 0 ? NULL : &list->runs[list->count - 1];
    assert(run.size > 0 && run.size <= PAGE_RUN_BYTES_MAX);
    if (last != NULL && run.at >= last->at && run.at + run.size <= last->at + last->size) {
        return;
    }
    list->bytes += run.size;
    if (last != NULL && run.at == last->at + last->size && last->size + run.size <= PAGE_RUN_BYTES_MAX) {
        last->size += run.size;
        return;
    }
    list->runs = allocate_reserve(list->runs, &list->capacity, list->count + 1, sizeof *list->runs);
    assert(list->runs != NULL);
    list->runs[list->count++] = run;
}

void page_list_deinit(struct page_list *list)
{
    free(list->runs);
    *list = (struct page_list){0};
}

void page_list_read(const struct page_list *list, int file)
{
    uint8_t *ignored = allocate(PAGE_RUN_BYTES_MAX);
    for (size_t i = 0; i < list->count; i++) {
        (void)posix_fadvise(file, (off_t)list->runs[i].at, list->runs[i].size, POSIX_FADV_WILLNEED);
    }
    for (size_t i = 0; i < list->count; i++) {
        const ssize_t result = pread(file, ignored, list->runs[i].size, (off_t)list->runs[i].at);
        (void)result;
    }
    free(ignored);
}

size_t page_cache_present_bytes(const void *pages, size_t size)
{
    const size_t page_bytes = (size_t)getpagesize();
    unsigned char answers[ASKED_PAGES_MAX];
    size_t count = 0;
    assert(size <= sizeof answers * page_bytes);
    if (mincore((void *)(uintptr_t)pages, size, answers) != 0) {
        return 0;
    }
    while (count < size / page_bytes && (answers[count] & 1) != 0) {
        count++;
    }
    return count * page_bytes;
}

static struct page_bits *find_bits(struct page_cache *cache, uint64_t page)
{
    const uint32_t before = cache->known_words;
    cache->known =
        allocate_reserve(cache->known, &cache->known_words, (uint32_t)(page / 64 + 1), sizeof *cache->known);
    memset(cache->known + before, 0, (cache->known_words - before) * sizeof *cache->known);
    return &cache->known[page / 64];
}

static void remember(struct page_cache *cache, uint64_t page)
{
    find_bits(cache, page)->used |= UINT64_C(1) << page % 64;
}

static bool is_known(const struct page_cache *cache, uint64_t page)
{
    return page_cache_knows(cache, cache->begin + page * cache->page_bytes);
}

/* The kernel keeps a page longer when it is read from the file. Reads through memory do not count since Linux
 * 6.3, if the kernel was told not to read ahead. False: a page is gone, or the file system cannot read
 * without blocking. */
static bool mark_as_used(const struct page_cache *cache, uint64_t first, uint64_t end)
{
    uint8_t ignored[MARKED_BYTES_MAX];
    const uint64_t last = (end - 1) * cache->page_bytes; /* of the last page, one byte is enough */
    for (uint64_t at = first * cache->page_bytes; at <= last; at += sizeof ignored) {
        const struct iovec piece = {ignored, last - at < sizeof ignored ? last - at + 1 : sizeof ignored};
        if (preadv2(cache->file, &piece, 1, (off_t)at, RWF_NOWAIT) < 0) {
            return false;
        }
    }
    return true;
}

/* What the kernel does not tell counts as being in memory. */
static void ask_kernel(struct page_cache *cache, uint64_t first, size_t count, unsigned char *answers)
{
    void *const begin = (void *)(uintptr_t)(cache->begin + first * cache->page_bytes);
    if (cache->is_simulated) {
        for (size_t i = 0; i < count; i++) {
            answers[i] = is_known(cache, first + i);
        }
    } else if (mincore(begin, count * cache->page_bytes, answers) != 0) {
        memset(answers, 1, count);
    }
}

static bool has_pages(struct page_cache *cache, uint64_t first, size_t count, struct page_list *missing)
{
    unsigned char answers[ASKED_PAGES_MAX];
    bool has_all = true;
    ask_kernel(cache, first, count, answers);
    for (size_t i = 0; i < count; i++) {
        has_all = has_all && (answers[i] & 1) != 0;
        if ((answers[i] & 1) == 0 && missing != NULL) {
            page_list_add(missing,
                          (struct page_run){(first + i) * cache->page_bytes, (uint32_t)cache->page_bytes});
        }
    }
    return has_all;
}

/* While nearly all pages are found, the kernel is asked for 64 at a time. */
static bool was_seen(struct page_cache *cache, uint64_t page)
{
    enum { HITS_MIN = 16 };
    unsigned char answers[64];
    struct page_bits *bits = find_bits(cache, page);
    if (bits->seen == 0 && cache->hits_in_row >= HITS_MIN && !cache->is_simulated) {
        ask_kernel(cache, page - page % 64, 64, answers);
        for (unsigned i = 0; i < 64; i++) {
            bits->seen |= (uint64_t)(answers[i] & 1) << i;
        }
    }
    return (bits->seen >> page % 64 & 1) != 0;
}

bool page_cache_has(struct page_cache *cache, const void *bytes, size_t size, struct page_list *missing)
{
    const uint64_t at = (uint64_t)((const uint8_t *)bytes - cache->begin);
    const uint64_t first = at / cache->page_bytes, end = (at + size - 1) / cache->page_bytes + 1;
    bool has_all = true;
    assert(size > 0);
    if (end == first + 1 && is_known(cache, first)) {
        return true;
    }
    if (end == first + 1 && cache->is_contended && was_seen(cache, first) &&
        mark_as_used(cache, first, end)) {
        cache->hits_in_row++;
        remember(cache, first);
        return true;
    }
    for (uint64_t page = first; page < end; page += ASKED_PAGES_MAX) {
        const size_t count = end - page < ASKED_PAGES_MAX ? (size_t)(end - page) : ASKED_PAGES_MAX;
        has_all = has_pages(cache, page, count, missing) && has_all;
    }
    cache->hits_in_row = has_all ? cache->hits_in_row + 1 : 0;
    cache->misses += has_all ? 0 : 1;
    if (has_all && cache->is_contended && !is_known(cache, first)) {
        remember(cache, first);
        (void)mark_as_used(cache, first, end);
    }
    return has_all;
}

void page_cache_note_read(struct page_cache *cache, const struct page_list *list)
{
    for (size_t i = 0; i < list->count && cache->is_simulated; i++) {
        const uint64_t end = (list->runs[i].at + list->runs[i].size) / cache->page_bytes;
        for (uint64_t page = list->runs[i].at / cache->page_bytes; page < end; page++) {
            remember(cache, page);
        }
    }
}

void page_cache_forget(struct page_cache *cache)
{
    free(cache->known);
    cache->known = NULL;
    cache->known_words = 0;
    cache->misses = 0;
}
