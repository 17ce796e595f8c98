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

#include "backup_file.h"
#include "bucket_work.h"

#define BUCKET_OLD_INDEX_NAME "index" /* of 0.6.0 */

enum { BUCKET_NAME_BYTES = 64 };

struct bucket_file {
    char name[BUCKET_NAME_BYTES];
    uint64_t bytes;          /* compressed */
    uint64_t first, last;    /* entries; 0: it is a backup */
    uint64_t stored_seconds; /* after a listing: when it has arrived, by the store's clock if it has one */
};

/* {0} is empty. */
struct bucket_files {
    struct bucket_file *items; /* the backups by time, then the log */
    uint32_t count, capacity;
    uint64_t bytes;
    /* After a listing. */
    bool has_old_index;
    uint64_t old_index_bytes;
    uint32_t cut_count;
    struct bucket_file cut; /* the last of those that are cut short */
};

struct bucket_file bucket_file_of_backup(uint64_t asked_ms);
struct bucket_file bucket_file_of_log(uint64_t first, uint64_t last);
/* What the name of a backup says. */
uint64_t bucket_file_asked_ms(const char *name);

void bucket_files_deinit(struct bucket_files *files); /* it is empty then */
void bucket_files_add(struct bucket_files *files, struct bucket_file file);
/* NULL: it is not among them. */
const struct bucket_file *bucket_files_find(const struct bucket_files *files, struct bucket_file file);
/* The last entry to which the log leads from `index` without a gap. */
uint64_t bucket_files_follow(const struct bucket_files *files, uint64_t index);
/* 0: there is no log file. */
uint64_t bucket_files_last_entry(const struct bucket_files *files);
bool bucket_files_fill_batch(const struct bucket_files *batch);

/* After a failure, `files` is as it was. */
enum storage_status bucket_files_list(struct bucket_work *work, const char *folder,
                                      struct bucket_files *files) STORAGE_MUST_CHECK;
/* Of objects that the listing has shown to be cut short. */
void bucket_files_warn(struct bucket_work *work, const struct bucket_files *files);
enum storage_status bucket_files_remove(struct bucket_work *work, const char *folder,
                                        const struct bucket_files *files) STORAGE_MUST_CHECK;
/* As backup_file_peek(). */
enum storage_status bucket_files_peek(struct bucket_work *work, const char *folder,
                                      const struct bucket_file *file,
                                      struct backup_summary *summary) STORAGE_MUST_CHECK;
/* Sends `path` without a spool, and sets file->bytes. It compresses twice, because the name has the size. */
enum storage_status bucket_files_stream(struct bucket_work *work, const char *path, const char *folder,
                                        struct bucket_file *file) STORAGE_MUST_CHECK;

void bucket_spool_remove(const char *spool);
/* Adds `path` compressed, and sets file->bytes. False: the disk has no room, or something else has failed. */
bool bucket_spool_try_pack(struct bucket_work *work, const char *spool, const char *path,
                           struct bucket_file *file);
enum storage_status bucket_spool_send(struct bucket_work *work, const char *spool,
                                      const char *folder) STORAGE_MUST_CHECK;
/* STORAGE_UNREADABLE: the store answers, but does not give some of them. The others have come. */
enum storage_status bucket_spool_fetch(struct bucket_work *work, const char *spool, const char *folder,
                                       const struct bucket_files *batch) STORAGE_MUST_CHECK;
bool bucket_spool_has(const char *spool, const struct bucket_file *file);
/* STORAGE_CORRUPT: it is damaged. */
enum storage_status bucket_spool_unpack(struct bucket_work *work, const char *spool,
                                        const struct bucket_file *file, const char *path) STORAGE_MUST_CHECK;

#endif
