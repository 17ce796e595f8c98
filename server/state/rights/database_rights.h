/* database_rights.h: which databases a command needs, for users that `db=` confines.
 *
 * A command that reads or writes needs the selected one. Some name others. Administration needs all, because
 * it shows or changes what is everybody's. So a new command of that kind is refused until it is listed as
 * harmless.
 */
#ifndef DATABASE_RIGHTS_H
#define DATABASE_RIGHTS_H

#include "command_call.h"
#include "user.h"

/* `subcommand` may be NULL. False: *position is that of the argument that names the database, or 0. */
bool database_rights_allow(const struct user_selector *selector, const struct command_call *call,
                           const struct command_subcommand *subcommand, uint32_t *position);
/* One of its selectors has `db=` or `resetdbs`. */
bool database_rights_confine(const struct user *user);
/* Those whose invalidations and statistics it must not see. */
struct database_set database_rights_hidden(const struct user *user);
/* Those whose keyspace events it must not see. */
struct database_set database_rights_hidden_events(const struct user *user);

#endif
