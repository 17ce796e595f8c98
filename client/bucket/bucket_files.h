/* bucket_files.h: the backups and log files in one folder of a bucket, and their way there and back.
 *
 * An object is called NAME.BYTES.zst, where NAME is as in an archive (archive_directory.h), and BYTES is the
 * object's own size. So a listing shows which ones are cut short, and those count as missing.
 *
 * Files travel in batches, through a spool: a local directory with an absolute path, which holds nothing
 * else.
 */
#ifndef BUCKET_FILES_H
#define BUCKET_FILES_H

#include "bucket_work.h"

#define BUCKET_INDEX_NAME "index"

enum { BUCKET_NAME_BYTES = 64 };

struct bucket_file {
    char name[BUCKET_NAME_BYTES];
    uint64_t bytes;       /* compressed */
    uint64_t first, last; /* entries; 0: it is a backup */
};

/* {0} is empty. */
struct bucket_files {
    struct bucket_file *items; /* the backups by time, then the log */
    uint32_t count, capacity;
    uint64_t bytes;
    bool has_index; /* after a listing */
};

struct bucket_file bucket_file_of_backup(uint64_t asked_ms);
struct bucket_file bucket_file_of_log(uint64_t first, uint64_t last);

void bucket_files_deinit(struct bucket_files *files); /* it is empty then */
void bucket_files_add(struct bucket_files *files, struct bucket_file file);
/* NULL: it is not among them. */
const struct bucket_file *bucket_files_find(const struct bucket_files *files, struct bucket_file file);
/* The last entry to which the log leads from `index` without a gap. */
uint64_t bucket_files_follow(const struct bucket_files *files, uint64_t index);
bool bucket_files_fill_batch(const struct bucket_files *batch);

enum storage_status bucket_files_list(struct bucket_work *work, const char *folder,
                                      struct bucket_files *files) STORAGE_MUST_CHECK;
enum storage_status bucket_files_remove(struct bucket_work *work, const char *folder,
                                        const struct bucket_files *files) STORAGE_MUST_CHECK;

/* Makes it, or empties it. */
enum storage_status bucket_spool_open(struct bucket_work *work, const char *spool) STORAGE_MUST_CHECK;
void bucket_spool_remove(const char *spool);
/* Compresses `path`, and sets file->bytes. */
enum storage_status bucket_spool_pack(struct bucket_work *work, const char *spool, const char *path,
                                      struct bucket_file *file) STORAGE_MUST_CHECK;
enum storage_status bucket_spool_send(struct bucket_work *work, const char *spool,
                                      const char *folder) STORAGE_MUST_CHECK;
enum storage_status bucket_spool_fetch(struct bucket_work *work, const char *spool, const char *folder,
                                       const struct bucket_files *batch) STORAGE_MUST_CHECK;
/* STORAGE_CORRUPT: it is damaged, or has not come. */
enum storage_status bucket_spool_unpack(struct bucket_work *work, const char *spool,
                                        const struct bucket_file *file, const char *path) STORAGE_MUST_CHECK;

#endif
