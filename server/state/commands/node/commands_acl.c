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
    {"cat", -2, FOR_ALL, command_acl_elsewhere, "Lists the categories, or the commands of one.", "[category]",
     NULL},
    {"credential", 3, COMMAND_ONLY_ASKS | FOR_ADMIN, command_acl_elsewhere,
     "Returns what an invited machine needs: for kvd-setup.", "name", NULL},
    {"deluser", -3, FOR_ADMIN, command_acl_elsewhere, "Removes users, and closes their connections.",
     "username [username ...]", NULL},
    {"dryrun", -4, FOR_ADMIN, command_acl_elsewhere,
     "Tells whether a user may run a command, without running it.", "username command [arg [arg ...]]", NULL},
    {"genpass", -2, FOR_ALL, command_acl_elsewhere, "Returns a new random password.", "[bits]", NULL},
    {"getuser", 3, COMMAND_ONLY_ASKS | FOR_ADMIN, command_acl_elsewhere, "Tells what a user may do.",
     "username", NULL},
    {"help", 2, COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL},
    {"invite", 5, FOR_ADMIN, command_acl_elsewhere, "Lets one machine join: for kvd-setup.",
     "role seconds hash", NULL},
    {"list", 2, COMMAND_ONLY_ASKS | FOR_ADMIN, command_acl_elsewhere,
     "Tells all users, each with the rules that make him.", "", NULL},
    {"load", 2, FOR_ADMIN, command_acl_elsewhere, "Always an error: users are not in a file.", "", NULL},
    {"log", -2, FOR_ADMIN, command_acl_elsewhere, "Tells what this node refused lately, or forgets it.",
     "[count | RESET]", NULL},
    {"redeem", -3, FOR_ADMIN, command_acl_elsewhere, "Uses up an invitation: for kvd-setup.",
     "username [host hash [former-username]]", NULL},
    {"save", 2, FOR_ADMIN, command_acl_elsewhere, "Always an error: users are not in a file.", "", NULL},
    {"setuser", -3, FOR_ADMIN, command_acl_elsewhere, "Creates a user, or changes one.",
     "username [rule [rule ...]]", NULL},
    {"users", 2, COMMAND_ONLY_ASKS | FOR_ADMIN, command_acl_elsewhere, "Lists the names of all users.", "",
     NULL},
    {"whoami", 2, FOR_ALL, command_acl_elsewhere, "Tells as whom this connection is logged in.", "", NULL},
    {NULL, 0, 0, NULL, NULL, NULL, NULL},
};
