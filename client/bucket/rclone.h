/* rclone.h: runs rclone, which speaks to the stores. Only rclone reads their keys. */
#ifndef RCLONE_H
#define RCLONE_H

#include "bucket_work.h"

struct rclone_call {
    const char *words[6]; /* the command and its options */
    const char *paths[2]; /* NAME:PATH, or absolute */
    const char *names;    /* only these files, one on each line; NULL: all */
    /* What it has printed, which the caller frees. A folder that is missing counts as empty. May be NULL. */
    char **listing;
};

enum storage_status rclone_run(struct bucket_work *work, const struct rclone_call *call) STORAGE_MUST_CHECK;
/* Before any work. It does not ask the store. STORAGE_INCOMPATIBLE: `bucket` is not NAME:PATH.
 * STORAGE_FAILED: rclone is missing. */
enum storage_status rclone_check(struct bucket_work *work, const char *bucket) STORAGE_MUST_CHECK;
/* The caller frees it. */
char *rclone_join(const char *path, const char *name);

#endif
