/* commands_acl.c: ACL, as far as the table tells of it, and what it leaves in the log. The session runs it
 * (server/replica/session/auth/acl.c).
 */
#include "node_rows.h"

#include "command_local.h"

enum {
    FOR_ALL = COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE,
    FOR_ADMIN = FOR_ALL | COMMAND_ADMIN,
};

static void command_acl_elsewhere(struct command_context *context)
{
    if (context->local != NULL && context->local->run_acl != NULL) {
        context->local->run_acl(context);
    } else {
        reply_error(context->reply, "ERR users cannot be looked at here");
    }
}

static void note_client(const struct command_context *context)
{
    if (context->session.has_changed_users != NULL) {
        *context->session.has_changed_users = true;
    }
}

void command_add_users(struct command_context *context)
{
    note_client(context);
    map_append_row(context->map, MAP_ROW_USERS, context->arguments[1].bytes, context->arguments[1].size);
}

void command_replace_users(struct command_context *context)
{
    note_client(context);
    map_replace_row(context->map, MAP_ROW_USERS, context->arguments[1].bytes, context->arguments[1].size);
}

/* The change has the rules of users as ACL LIST tells them. No name or pattern has a blank. */
uint32_t command_rules_of_users(const struct argument *arguments, uint32_t count)
{
    static const struct {
        const char *text;
        uint32_t version;
    } RULES[] = {
        {" +@json", COMMAND_RULES_VERSION_OF_MODULES},
        {" -@json", COMMAND_RULES_VERSION_OF_MODULES},
        {" +@bloom", COMMAND_RULES_VERSION_OF_MODULES},
        {" -@bloom", COMMAND_RULES_VERSION_OF_MODULES},
        {" db=", COMMAND_RULES_VERSION_OF_CONFINED_USERS},
        {" resetdbs ", COMMAND_RULES_VERSION_OF_CONFINED_USERS},
    };
    for (size_t i = 0; i < sizeof RULES / sizeof *RULES && count > 1; i++) {
        if (memmem(arguments[1].bytes, arguments[1].size, RULES[i].text, strlen(RULES[i].text)) != NULL) {
            return RULES[i].version;
        }
    }
    return 0;
}

const struct command_subcommand COMMAND_ACL_SUBCOMMANDS[] = {
    {"cat", -2, FOR_ALL, command_acl_elsewhere, "Lists the ACL categories, or the commands in one of them.",
     "[category]", NULL, "O(N) where N is the number of commands"},
    {"credential", 3, COMMAND_ONLY_ASKS | FOR_ADMIN, command_acl_elsewhere,
     "Returns a certificate, key or secret that an invited machine needs. kvd-setup uses it.", "name", NULL,
     NULL},
    {"deluser", -3, FOR_ADMIN, command_acl_elsewhere, "Removes users, and closes their connections.",
     "username [username ...]", NULL, "O(N) where N is the number of users and connections"},
    {"dryrun", -4, FOR_ADMIN, command_acl_elsewhere,
     "Tells whether a user may run a command, without running it.", "username command [arg [arg ...]]", NULL,
     "O(N) where N is the number of the user's rules"},
    {"genpass", -2, FOR_ALL, command_acl_elsewhere, "Returns a new random password.", "[bits]", NULL, NULL},
    {"getuser", 3, COMMAND_ONLY_ASKS | FOR_ADMIN, command_acl_elsewhere,
     "Returns a user's flags, password hashes and permissions.", "username", NULL,
     "O(N) where N is the number of the user's rules"},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL, NULL},
    {"invite", 5, FOR_ADMIN, command_acl_elsewhere,
     "Creates an invitation with which one machine can join. kvd-setup uses it.", "role seconds hash", NULL,
     "O(N) where N is the number of users"},
    {"list", 2, COMMAND_ONLY_ASKS | FOR_ADMIN, command_acl_elsewhere, "Lists all users, each with its rules.",
     "", NULL, "O(N) where N is the number of rules of all users"},
    {"load", 2, FOR_ADMIN, command_acl_elsewhere,
     "Not supported: kvd stores users with the data, not in an ACL file.", "", NULL, NULL},
    {"log", -2, FOR_ADMIN, command_acl_elsewhere,
     "Lists the commands and logins that this node recently refused, or clears that list.", "[count | RESET]",
     NULL, "O(N) where N is the number of entries"},
    {"redeem", -3, FOR_ADMIN, command_acl_elsewhere, "Uses up an invitation. kvd-setup uses it.",
     "username [host hash [former-username]]", NULL, "O(N) where N is the number of users"},
    {"save", 2, FOR_ADMIN, command_acl_elsewhere,
     "Not supported: kvd stores users with the data, not in an ACL file.", "", NULL, NULL},
    {"setuser", -3, FOR_ADMIN, command_acl_elsewhere,
     "Creates a user, or changes its passwords and permissions.", "username [rule [rule ...]]", NULL,
     "O(N) where N is the number of users and rules"},
    {"users", 2, COMMAND_ONLY_ASKS | FOR_ADMIN, command_acl_elsewhere, "Lists the names of all users.", "",
     NULL, "O(N) where N is the number of users"},
    {"whoami", 2, FOR_ALL, command_acl_elsewhere, "Returns the name of this connection's user.", "", NULL,
     NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
