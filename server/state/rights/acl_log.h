/* acl_log.h: what was refused lately, on this node: for ACL LOG. The session adds to it. */
#ifndef ACL_LOG_H
#define ACL_LOG_H

#include "reply.h"
#include "resp_parser.h"
#include "rights_check.h"
#include "rights_limits.h"

#include <stdint.h>

enum acl_log_reason {
    ACL_LOG_COMMAND,
    ACL_LOG_KEY,
    ACL_LOG_CHANNEL,
    ACL_LOG_DATABASE,
    ACL_LOG_AUTH,
    ACL_LOG_CERTIFICATE
};
enum acl_log_context { ACL_LOG_TOPLEVEL, ACL_LOG_MULTI, ACL_LOG_LUA };

struct acl_log_event {
    enum acl_log_reason reason;
    enum acl_log_context context;
    struct argument object; /* command, key, or channel; AUTH: the command's name as it was sent */
    struct argument user;   /* AUTH: the name that was given */
    struct argument client; /* as CLIENT LIST tells of it */
    uint64_t time_ms, wall_clock_ms;
    uint32_t repeats; /* it has happened so many more times */
};

struct acl_log_entry;

struct acl_log {
    struct acl_log_entry *entries; /* the newest first */
    uint32_t count;
    uint64_t next_id;
    uint32_t entries_max; /* acllog-max-len; at most ACL_LOG_ENTRIES_MAX */
};

void acl_log_init(struct acl_log *log);
void acl_log_deinit(struct acl_log *log);
/* Texts are copied, and cut at ACL_LOG_TEXT_BYTES_MAX. The same event within a minute is counted, not
 * added. */
void acl_log_add(struct acl_log *log, const struct acl_log_event *event);
/* The event of a denial; `name` gets the words of a command. */
struct acl_log_event acl_log_denial(const struct rights_denial *denial, char name[RIGHTS_NAME_BYTES_MAX]);
void acl_log_clear(struct acl_log *log);
void acl_log_reply(const struct acl_log *log, uint64_t count_max, uint64_t now_ms,
                   const struct client_info *reader, struct reply *reply);

#endif
