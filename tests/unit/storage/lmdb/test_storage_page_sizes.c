/* test_storage_page_sizes.c: the system's pages have 4, 16 or 64 KiB. LMDB's files get the pages of the
 * system that made them, and must work on the others.
 *
 * This process pretends: it answers in the place of the C library, and maps memory where such a system would.
 * What it cannot pretend is that memory behind the end of a file can be read up to the end of a page.
 */
#include "storage_nodes.h"
#include "unit_test.h"

#include <dlfcn.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* 0: as it is. A function that the library calls has no other way to know it. */
static size_t pretended_bytes;

static size_t page_bytes(void)
{
    return pretended_bytes != 0 ? pretended_bytes : (size_t)getauxval(AT_PAGESZ);
}

long sysconf(int name)
{
    static long (*real)(int);
    if (name == _SC_PAGESIZE) {
        return (long)page_bytes();
    }
    if (real == NULL) {
        *(void **)&real = dlsym(RTLD_NEXT, "sysconf");
    }
    return real(name);
}

int getpagesize(void)
{
    return (int)page_bytes();
}

/* At a multiple of the pretended size: takes more addresses, and leaves the rest unused. */
void *mmap(void *address, size_t size, int protection, int flags, int file, off_t offset)
{
    uintptr_t begin = 0;
    if (address == NULL && pretended_bytes != 0) {
        const long room = syscall(SYS_mmap, NULL, size + pretended_bytes, PROT_NONE,
                                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0L);
        assert_int_not_equal(room, -1);
        begin = ((uintptr_t)room + pretended_bytes - 1) / pretended_bytes * pretended_bytes;
        flags |= MAP_FIXED;
    }
    const long mapped =
        syscall(SYS_mmap, begin != 0 ? begin : (uintptr_t)address, size, protection, flags, file, offset);
    return (void *)mapped; // NOLINT(performance-no-int-to-ptr)
}

static const size_t SIZES[] = {4096, 16384, 65536};
enum { SIZES_COUNT = sizeof SIZES / sizeof SIZES[0] };

/* Small values, some that share pages of 16 KiB only, and some that share none. */
static void fill(struct map *map)
{
    for (size_t i = 0; i < 300; i++) {
        char key[32], text[20000];
        const size_t size = i % 3 == 0 ? i + 1 : i % 3 == 1 ? 5000 + i : 19000 + i;
        (void)snprintf(key, sizeof key, "large:%zu", i);
        memset(text, 'x', size);
        text[size] = '\0';
        testing_put_text(map, key, text, 0);
    }
    testing_checkpoint(map);
}

TEST_IN_DIRECTORY(what_one_system_wrote_another_reads_and_writes)
{
    for (size_t made = 0; made < SIZES_COUNT; made++) {
        char name[32];
        struct node_stores stores;
        struct storage_error error;
        (void)snprintf(name, sizeof name, "made-%zu", SIZES[made]);
        char *path = temp_directory_join(*state, name);
        pretended_bytes = SIZES[made];
        node_prepare(path);
        for (size_t used = 0; used <= SIZES_COUNT; used++) { /* and at last where it was made */
            pretended_bytes = SIZES[used < SIZES_COUNT ? used : made];
            node_open(path, &stores);
            const uint64_t last = testing_log_state(stores.log).last.index;
            assert_int_equal(last, NODE_OLD_LAST + used);
            assert_ok(testing_append(stores.log, last + 1, 4, "entry", 5, &error), error);
            fill(stores.map);
            testing_assert_counts(stores.map);
            const uint64_t digest = map_get_meta(stores.map)->digest;
            node_close(&stores);
            node_open(path, &stores);
            assert_int_equal(map_get_meta(stores.map)->digest, digest);
            testing_assert_text(stores.map, "large:0", "x");
            node_close(&stores);
        }
        free(path);
    }
    pretended_bytes = 0;
}

TEST_IN_DIRECTORY(a_snapshot_of_one_system_is_installed_on_another)
{
    for (size_t from = 0; from < SIZES_COUNT; from++) {
        char names[2][32];
        struct map_meta *meta = NULL;
        struct node_stores stores;
        struct storage_error error;
        bool committed = false;
        (void)snprintf(names[0], sizeof names[0], "from-%zu", SIZES[from]);
        (void)snprintf(names[1], sizeof names[1], "to-%zu", SIZES[from]);
        pretended_bytes = SIZES[from];
        struct testing_chunks *chunks = node_make_chunks(*state, names[0], 100, &meta);
        pretended_bytes = SIZES[(from + 1) % SIZES_COUNT];
        char *path = temp_directory_join(*state, names[1]);
        node_prepare(path);
        node_open(path, &stores);
        assert_ok(node_install(&stores, chunks, &committed, &error), error);
        assert_int_equal(map_get_meta(stores.map)->digest, meta->digest);
        node_close(&stores);
        testing_chunks_free(chunks);
        free(meta);
        free(path);
    }
    pretended_bytes = 0;
}
