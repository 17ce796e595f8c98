/* offline_authority.c: `kvd new-ca`, for machines without the program openssl. */
#include "offline.h"
#include "replica_world.h"
#include "tls_authority.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char HELP[] = "usage: kvd new-ca CERT-FILE KEY-FILE\n\n"
                           "Makes a certificate authority that lasts 20 years, for tls-ca-cert-file and\n"
                           "tls-ca-key-file. It overwrites no file.\n";

static bool write_new_file(const char *path, mode_t mode, const struct byte_buffer *text)
{
    const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    const size_t size = byte_buffer_size(text);
    const bool is_written =
        file >= 0 && write(file, byte_buffer_front(text), size) == (ssize_t)size && fsync(file) == 0;

    if (!is_written) {
        (void)fprintf(stderr, "kvd: cannot write %s: %s.\n", path, strerror(errno));
    }
    if (file >= 0) {
        (void)close(file);
        if (!is_written) {
            (void)unlink(path);
        }
    }
    return is_written;
}

int offline_new_authority(int arguments_count, char **arguments, char *const *environment)
{
    struct byte_buffer certificate = {0}, key = {0};
    struct tls_identity authority;

    (void)environment;
    if (arguments_count != 3 || arguments[1][0] == '-' || arguments[2][0] == '-') {
        const bool asks = arguments_count == 2 && strcmp(arguments[1], "--help") == 0;

        (void)fputs(HELP, asks ? stdout : stderr);
        return asks ? REPLICA_EXIT_OK : REPLICA_EXIT_USAGE;
    }
    tls_authority_create(&authority);
    tls_authority_write_certificates(&authority, &certificate);
    tls_authority_write_key(&authority, &key);
    bool is_written = write_new_file(arguments[1], 0644, &certificate);

    if (is_written && !write_new_file(arguments[2], 0600, &key)) {
        (void)unlink(arguments[1]);
        is_written = false;
    }
    byte_buffer_deinit(&certificate);
    byte_buffer_deinit(&key);
    tls_identity_deinit(&authority);
    return is_written ? REPLICA_EXIT_OK : REPLICA_EXIT_START;
}
