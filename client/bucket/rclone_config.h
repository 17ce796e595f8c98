/* rclone_config.h: the configuration file for one run of rclone.
 *
 * rclone writes to that file what it has learnt, such as the shell of an SFTP server or a fresh token. If the
 * file is read-only, rclone tries again for seconds, at each run. So it gets a private copy of such a file.
 *
 * The copy has keys, and needs a name in a directory. If kvcli is killed, a shell that has waited for that
 * removes it. If both are killed, the next run does: it knows an abandoned directory by its free lock.
 */
#ifndef RCLONE_CONFIG_H
#define RCLONE_CONFIG_H

#include <sys/types.h>

#define RCLONE_CONFIG_PATH "/etc/kvd/rclone.conf"

struct rclone_config {
    char *option;    /* for rclone's command line; NULL: it finds the file itself */
    char *directory; /* of the copy; NULL: there is none */
    int lock;        /* on that directory */
    pid_t remover;   /* the shell; 0: there is none */
    int lifeline;    /* its input, which ends with kvcli */
};

void rclone_config_init(struct rclone_config *config);
void rclone_config_deinit(struct rclone_config *config);

#endif
