/* stored_members.h: the members that a gateway or an archive knew last, and the file that keeps them.
 *
 * They lead to the cluster after a restart, when the machines that the operator has named are gone. An
 * address may be somebody else's by then. So it counts only for that cluster, or for one that has replaced it
 * (replaced_clusters.h). The file is text:
 *
 *     kvd-members 1
 *     cluster ID
 *     given HASH           of the addresses that the operator had named, in any order
 *     member HOST PORT     a line for each; "standby" for a standby
 *     end
 *     origin ORIGIN        only a gateway's. It stands here because 0.7.0 reads no further than "end"
 */
#ifndef STORED_MEMBERS_H
#define STORED_MEMBERS_H

#include "replaced_clusters.h"
#include "storage_error.h"

#include <stdint.h>

enum { STORED_MEMBERS_MAX = 32, STORED_HOST_BYTES_MAX = 256, ORIGIN_DIGITS = 16 };

struct stored_members {
    char cluster_id[CLUSTER_ID_DIGITS + 1]; /* "": nothing is known */
    char origin[ORIGIN_DIGITS + 1];         /* backup_origin_of(), in hexadecimal; "": not known */
    uint64_t given_hash;
    uint32_t count;
    struct stored_member {
        char host[STORED_HOST_BYTES_MAX];
        uint16_t port;
        bool is_standby;
    } list[STORED_MEMBERS_MAX];
};

/* `given_hash` is the sum of these. */
uint64_t stored_members_hash_address(const char *host, uint16_t port);
/* False: it is no address, or there is no room. */
bool stored_members_add(struct stored_members *members, const char *host, uint64_t port, bool is_standby);
bool stored_members_is_origin(const char *word);
/* In any order. */
bool stored_members_are_equal(const struct stored_members *one, const struct stored_members *other);

/* The result has this `given_hash`. It has nothing else if the file is missing, is for other given addresses,
 * or cannot be used. Only the last is an error. */
enum storage_status stored_members_load(struct stored_members *members, const char *path, uint64_t given_hash,
                                        struct storage_error *error) STORAGE_MUST_CHECK;
/* After a crash, the file is the old one or the new one. */
enum storage_status stored_members_save(const struct stored_members *members, const char *path,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

#endif
