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

/* For a disk without room: sends the frame to rclone_feed(). With the socket -1 it only counts the bytes. */
enum storage_status compression_stream(struct bucket_work *work, const char *from, int socket,
                                       uint64_t *bytes) STORAGE_MUST_CHECK;
/* As much of a file as the beginning of its frame gives, and `room` takes. Returns that size. */
size_t compression_unpack_beginning(const void *frame, size_t size, void *to, size_t room);

#endif
