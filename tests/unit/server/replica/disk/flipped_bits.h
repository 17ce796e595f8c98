/* flipped_bits.h: damages the files of a node that runs. */
#ifndef FLIPPED_BITS_H
#define FLIPPED_BITS_H

#include "allocate.h"
#include "replica_cluster.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

/* Flips a bit in the middle of every stretch of `size` times `letter`, in a file that is in use. */
static inline int flip_in_file(const char *path, char letter, size_t size)
{
    int file = open(path, O_RDWR | O_CLOEXEC);
    if (file < 0) {
        return 0;
    }
    off_t end = lseek(file, 0, SEEK_END);
    char *content = allocate((size_t)end);
    char *wanted = allocate(size);
    assert_int_equal(pread(file, content, (size_t)end, 0), end);
    memset(wanted, letter, size);
    int count = 0;
    for (char *at = content; (at = memmem(at, (size_t)(content + end - at), wanted, size)) != NULL;
         at += size) {
        char byte = (char)(letter ^ 1);
        assert_int_equal(pwrite(file, &byte, 1, at - content + (off_t)size / 2), 1);
        count++;
    }
    free(content);
    free(wanted);
    close(file);
    return count;
}

static inline void flip(const struct cluster_node *node, const char *folder, char letter, size_t size)
{
    int count = 0;
    for (int i = 0; i < 20; i++) { /* what is in the log may be in a file of its journal */
        char path[4096], name[32] = "data.mdb";
        if (i > 0) {
            (void)snprintf(name, sizeof name, "journal-%d", i);
        }
        (void)snprintf(path, sizeof path, "%s/%s/%s", node->directory, folder, name);
        count += flip_in_file(path, letter, size);
    }
    assert_true(count > 0);
}

#endif
