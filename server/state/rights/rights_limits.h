/* rights_limits.h: how many users there may be, and how much may be said of each. */
#ifndef RIGHTS_LIMITS_H
#define RIGHTS_LIMITS_H

enum {
    USER_NAME_BYTES_MAX = 510,
    /* Of one user, as ACL LIST tells them. */
    USER_RULES_BYTES_MAX = 64 * 1024,
    /* Of one ACL SETUSER, and of one user: passwords, patterns, commands, selectors. Looking for one among
     * them takes steps in proportion. */
    USER_RULES_MAX = 4096,
    /* Of all users, as user_store_write() writes them: 16 MiB are about 100,000 with a password, a pattern
     * and some commands each. So the whole state fits into a log entry. The leader refuses what would be
     * more. */
    USER_STORE_BYTES_MAX = 16 * 1024 * 1024,
    /* Of comparing the keys of one request with the patterns of its user: about 0.1 s. What is left is
     * refused. */
    PATTERN_STEPS_MAX = 64 * 1024 * 1024,
    /* ACL LOG */
    ACL_LOG_ENTRIES_MAX = 128,
    ACL_LOG_TEXT_BYTES_MAX = 1024, /* what is kept of a name, a key or a channel */
};

#endif
