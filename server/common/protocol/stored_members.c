/* stored_members.c: see stored_members.h. */
#include "stored_members.h"

#include "number_parse.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum { TEXT_BYTES_MAX = (STORED_MEMBERS_MAX + 1) * (STORED_HOST_BYTES_MAX + 32) };

uint64_t stored_members_hash_address(const char *host, uint16_t port)
{
    return storage_hash_key(port, (const uint8_t *)host, strlen(host));
}

bool stored_members_add(struct stored_members *members, const char *host, uint64_t port, bool is_standby)
{
    const size_t size = strcspn(host, " \t\r\n");
    if (members->count == STORED_MEMBERS_MAX || size == 0 || size >= STORED_HOST_BYTES_MAX ||
        host[size] != '\0' || port == 0 || port > UINT16_MAX) {
        return false;
    }
    struct stored_member *member = &members->list[members->count++];
    *member = (struct stored_member){.port = (uint16_t)port, .is_standby = is_standby};
    memcpy(member->host, host, size);
    return true;
}

bool stored_members_is_origin(const char *word)
{
    return strspn(word, "0123456789abcdef") == ORIGIN_DIGITS && word[ORIGIN_DIGITS] == '\0';
}

static bool has(const struct stored_members *members, const struct stored_member *wanted)
{
    for (const struct stored_member *one = members->list; one < members->list + members->count; one++) {
        if (one->port == wanted->port && one->is_standby == wanted->is_standby &&
            strcmp(one->host, wanted->host) == 0) {
            return true;
        }
    }
    return false;
}

bool stored_members_are_equal(const struct stored_members *one, const struct stored_members *other)
{
    bool are_equal = one->count == other->count && one->given_hash == other->given_hash &&
                     strcmp(one->cluster_id, other->cluster_id) == 0 &&
                     strcmp(one->origin, other->origin) == 0;
    for (uint32_t i = 0; i < one->count && are_equal; i++) {
        are_equal = has(other, &one->list[i]) && has(one, &other->list[i]);
    }
    return are_equal;
}

/* ---- the file ---- */

/* "" at the end. */
static const char *take_word(char **rest)
{
    const char *word = strtok_r(*rest, " \t\r\n", rest);
    return word == NULL ? "" : word;
}

static bool take_this(char **rest, const char *word)
{
    return strcmp(take_word(rest), word) == 0;
}

static bool take_decimal(char **rest, uint64_t *number)
{
    const char *word = take_word(rest);
    return number_parse_uint64((const uint8_t *)word, strlen(word), number);
}

/* It may be missing. */
static bool parse_origin(struct stored_members *members, char *rest)
{
    if (!take_this(&rest, "origin")) {
        return true;
    }
    const char *origin = take_word(&rest);
    (void)snprintf(members->origin, sizeof members->origin, "%s", origin);
    return stored_members_is_origin(origin);
}

static bool parse(struct stored_members *members, char *rest)
{
    if (!take_this(&rest, "kvd-members") || !take_this(&rest, "1") || !take_this(&rest, "cluster")) {
        return false;
    }
    const char *id = take_word(&rest), *kind;
    if (strlen(id) != CLUSTER_ID_DIGITS || !replaced_clusters_is_list(id) || !take_this(&rest, "given") ||
        !take_decimal(&rest, &members->given_hash)) {
        return false;
    }
    memcpy(members->cluster_id, id, sizeof members->cluster_id);
    while (strcmp(kind = take_word(&rest), "member") == 0 || strcmp(kind, "standby") == 0) {
        const char *host = take_word(&rest);
        uint64_t port;
        if (!take_decimal(&rest, &port) || !stored_members_add(members, host, port, kind[0] == 's')) {
            return false;
        }
    }
    return strcmp(kind, "end") == 0 && parse_origin(members, rest);
}

enum storage_status stored_members_load(struct stored_members *members, const char *path, uint64_t given_hash,
                                        struct storage_error *error)
{
    char text[TEXT_BYTES_MAX];
    struct stored_members read = {0};
    struct stat file;
    *members = (struct stored_members){.given_hash = given_hash};
    if (stat(path, &file) != 0) {
        return STORAGE_OK;
    }
    const enum storage_status status = S_ISREG(file.st_mode)
                                           ? storage_read_text(path, text, sizeof text, error)
                                           : storage_fail(error, STORAGE_FAILED, "%s is not a file", path);
    if (status != STORAGE_OK) {
        return status;
    }
    const size_t mark_size = strlen(BYTE_ORDER_MARK);
    if (!parse(&read, text + (strncmp(text, BYTE_ORDER_MARK, mark_size) == 0 ? mark_size : 0))) {
        return storage_fail(error, STORAGE_INCOMPATIBLE, "%s is damaged, cut short, or of a later release",
                            path);
    }
    if (read.given_hash == given_hash) {
        *members = read;
    }
    return STORAGE_OK;
}

enum storage_status stored_members_save(const struct stored_members *members, const char *path,
                                        struct storage_error *error)
{
    char text[TEXT_BYTES_MAX];
    size_t size = (size_t)snprintf(text, sizeof text, "kvd-members 1\ncluster %s\ngiven %" PRIu64 "\n",
                                   members->cluster_id, members->given_hash);
    for (const struct stored_member *one = members->list; one < members->list + members->count; one++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%s %s %" PRIu16 "\n",
                                 one->is_standby ? "standby" : "member", one->host, one->port);
    }
    size += (size_t)snprintf(text + size, sizeof text - size, "end\n");
    if (members->origin[0] != '\0') {
        (void)snprintf(text + size, sizeof text - size, "origin %s\n", members->origin);
    }
    return storage_replace_text(path, text, error);
}
