/* compression.h: a file as one zstd frame with a checksum, and back. The new file appears whole or not at
 * all. */
#ifndef COMPRESSION_H
#define COMPRESSION_H

#include "bucket_work.h"

enum storage_status compression_pack(struct bucket_work *work, const char *from,
                                     const char *to) STORAGE_MUST_CHECK;
/* STORAGE_CORRUPT: it is damaged or cut short. */
enum storage_status compression_unpack(struct bucket_work *work, const char *from,
                                       const char *to) STORAGE_MUST_CHECK;

#endif
