/* kept_files.c: see kept_files.h. */
#include "kept_files.h"

#include "allocate.h"
#include "journal_file.h"
#include "log_terms.h"
#include "storage_file.h"
#include "storage_lmdb_error.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { REMOVED_MAX = 4 }; /* by one call: each takes about as long as a small write */

struct loading {
    struct kept_files *kept;
    uint64_t base;
};

void kept_files_add(struct kept_files *kept, const struct kept_file *file)
{
    assert(kept->count == 0 || kept->list[kept->count - 1].last_index < file->last_index);
    kept->list = allocate_resized(kept->list, (kept->count + 1), sizeof *kept->list);
    kept->list[kept->count++] = *file;
}

static void add_row(void *context, uint64_t last_index, uint64_t file)
{
    const struct loading *loading = context;
    if (last_index > loading->base) {
        kept_files_add(loading->kept, &(struct kept_file){.number = (uint32_t)file,
                                                          .entries_bytes = (uint32_t)(file >> 32),
                                                          .last_index = last_index});
    }
}

static enum storage_status check_that_all_exist(const struct kept_files *kept, const char *directory,
                                                struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    for (size_t i = 0; i < kept->count && status == STORAGE_OK; i++) {
        char *path = journal_file_path(directory, kept->list[i].number);
        bool is_there = false;
        status = storage_find(path, &is_there, error);
        if (status == STORAGE_OK && !is_there) {
            status = storage_fail(error, STORAGE_CORRUPT,
                                  "%s is missing, and had part of the log. " STORAGE_DAMAGED_ADVICE, path);
        }
        free(path);
    }
    return status;
}

enum storage_status kept_files_load(struct kept_files *kept, const char *directory, MDB_txn *transaction,
                                    uint64_t base, struct storage_error *error)
{
    struct loading loading = {.kept = kept, .base = base};
    MDB_dbi table;
    int result = mdb_dbi_open(transaction, "kept", MDB_INTEGERKEY, &table);
    if (result == MDB_NOTFOUND) {
        return STORAGE_OK;
    }
    result = result != 0 ? result : log_terms_visit(transaction, table, add_row, &loading);
    return result != 0 ? storage_fail_lmdb(error, result, directory, "reading which files are kept")
                       : check_that_all_exist(kept, directory, error);
}

void kept_files_deinit(struct kept_files *kept)
{
    free(kept->list);
    *kept = (struct kept_files){0};
}

bool kept_files_has(const struct kept_files *kept, uint32_t number)
{
    size_t i = 0;
    while (i < kept->count && kept->list[i].number != number) {
        i++;
    }
    return i < kept->count;
}

uint32_t kept_files_free_number(const struct kept_files *kept, const uint32_t of_journal[2])
{
    const size_t numbers = kept->count + 4; /* from 0 on: one of them is free, and it is not 0 */
    bool *const is_used = allocate_zeroed(numbers, sizeof *is_used);
    for (size_t i = 0; i < kept->count; i++) {
        if (kept->list[i].number < numbers) {
            is_used[kept->list[i].number] = true;
        }
    }
    uint32_t number = 1;
    while (is_used[number] || number == of_journal[0] || number == of_journal[1]) {
        number++;
    }
    free(is_used);
    return number;
}

uint64_t kept_files_bytes(const struct kept_files *kept, uint64_t base)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < kept->count; i++) {
        bytes += kept->list[i].last_index > base ? kept->list[i].entries_bytes : 0;
    }
    return bytes;
}

uint32_t kept_files_take_free(struct kept_files *kept, uint64_t base)
{
    if (kept->count == 0 || kept->list[0].last_index > base) {
        return 0;
    }
    const uint32_t number = kept->list[0].number;
    kept->count--;
    memmove(kept->list, kept->list + 1, kept->count * sizeof *kept->list);
    return number;
}

void kept_files_remove(struct kept_files *kept, const char *directory, uint64_t base, size_t spares)
{
    for (size_t i = 0; i < REMOVED_MAX && spares < kept->count && kept->list[spares].last_index <= base;
         i++) {
        char *path = journal_file_path(directory, kept_files_take_free(kept, base));
        (void)unlink(path); /* if it fails, the next start tries again */
        free(path);
    }
}

/* ---- the table ---- */

int kept_files_put(MDB_txn *transaction, const struct kept_file *file)
{
    MDB_dbi table;
    const int result = mdb_dbi_open(transaction, "kept", MDB_INTEGERKEY | MDB_CREATE, &table);
    return result != 0 ? result
                       : log_terms_put(transaction, table, file->last_index,
                                       (uint64_t)file->entries_bytes << 32 | file->number);
}

int kept_files_drop(MDB_txn *transaction, uint64_t base)
{
    MDB_dbi table;
    const int result = mdb_dbi_open(transaction, "kept", MDB_INTEGERKEY, &table);
    return result == MDB_NOTFOUND ? MDB_SUCCESS
           : result != 0          ? result
                                  : log_terms_drop(transaction, table, base);
}

/* ---- reading ---- */

static int open_file(struct kept_reader *reader, const char *directory, uint32_t number)
{
    char *path = journal_file_path(directory, number);
    const int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    const int result = descriptor >= 0 ? 0 : errno == ENOENT ? MDB_CORRUPTED : errno;
    free(path);
    if (reader->file != 0) {
        close(reader->descriptor);
    }
    reader->file = result == 0 ? number : 0;
    reader->descriptor = descriptor;
    if (result == 0) {
        (void)posix_fadvise(descriptor, 0, 0, POSIX_FADV_SEQUENTIAL);
    }
    return result;
}

int kept_reader_read(struct kept_reader *reader, const char *directory, const struct kept_place *place)
{
    const int result = place->file == reader->file ? 0 : open_file(reader, directory, place->file);
    if (result != 0) {
        return result;
    }
    if (reader->capacity < place->size) {
        reader->capacity = place->size;
        reader->bytes = allocate_resized(reader->bytes, reader->capacity, 1);
    }
    return storage_read_for_lmdb(reader->descriptor, reader->bytes, place->size, place->offset);
}

void kept_reader_deinit(struct kept_reader *reader)
{
    if (reader->file != 0) {
        close(reader->descriptor);
    }
    free(reader->bytes);
    *reader = (struct kept_reader){0};
}
