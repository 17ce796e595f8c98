/* rclone.h: runs rclone, which speaks to the stores. Only rclone looks at their keys. */
#ifndef RCLONE_H
#define RCLONE_H

#include "bucket_work.h"

/* Writes all bytes of an object with rclone_feed(). */
typedef enum storage_status rclone_feeder(struct bucket_work *work, const void *context, int socket);

struct rclone_call {
    const char *words[6]; /* the command and its options */
    const char *paths[2]; /* NAME:PATH, or absolute */
    const char *names;    /* only these files, one on each line; NULL: all */
    /* What it has printed, which the caller frees. A folder that is missing counts as empty. May be NULL. */
    char **listing;
    /* For rclone.c alone. */
    uint64_t *listing_bytes;
    rclone_feeder *feeder;
    const void *feeder_context;
};

enum storage_status rclone_run(struct bucket_work *work, const struct rclone_call *call) STORAGE_MUST_CHECK;
/* The first `size` bytes of an object, and a zero byte. Fewer bytes are a failure, although rclone exits with
 * 0 after some errors of the store. The caller frees *bytes in any case. */
enum storage_status rclone_read(struct bucket_work *work, const char *path, uint64_t size,
                                char **bytes) STORAGE_MUST_CHECK;
/* These two write an object, and need no room on a local disk. */
enum storage_status rclone_write_text(struct bucket_work *work, const char *path,
                                      const char *text) STORAGE_MUST_CHECK;
enum storage_status rclone_write(struct bucket_work *work, const char *path, uint64_t size,
                                 rclone_feeder *feeder, const void *context) STORAGE_MUST_CHECK;
enum storage_status rclone_feed(struct bucket_work *work, int socket, const void *bytes,
                                size_t size) STORAGE_MUST_CHECK;

/* Before any work. It does not ask the store. STORAGE_INCOMPATIBLE: `bucket` is not NAME:PATH.
 * STORAGE_FAILED: rclone is missing. */
enum storage_status rclone_check(struct bucket_work *work, const char *bucket) STORAGE_MUST_CHECK;
/* The caller frees it. */
char *rclone_join(const char *path, const char *name);

#endif
