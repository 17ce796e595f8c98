/* skip_rule.h: which commands of the log are skipped, because they crash the nodes
 * (server/replica/entries/skips.h).
 *
 * A rule is the text ENTRY.NUMBER:WHAT, as in the setting skip-command. It covers the command with that
 * number in that entry, and later commands that are like it. WHAT says what is alike:
 * - 16 hexadecimal digits, a fingerprint: the same command with the same arguments, such as a client's retry.
 *   Of a script, its writes count;
 * - a name: each command of that name, and each transaction or script that has one inside;
 * - SKIP_RULE_ROUND, which is not for the setting: the scripts that may have seen what this command wrote.
 *   The leader runs a round of scripts on one draft of the map, before any of their entries is applied.
 *
 * Commas separate the rules of a list. The log and the map hold the same text, so the fingerprint is a part
 * of their formats.
 */
#ifndef SKIP_RULE_H
#define SKIP_RULE_H

#include "command_call.h"

enum { SKIP_RULE_WHAT_BYTES_MAX = 32, SKIP_RULE_BYTES_MAX = 72 };

#define SKIP_RULE_ROUND "kvd.round"
enum { SKIP_RULE_ROUND_ENTRIES = 3 }; /* a round has at most so many entries that are not applied */

/* Where a command stands in the log. The first one of an entry has the number 0. */
struct skip_place {
    uint64_t index;
    uint32_t number;
};

struct skip_rule {
    struct skip_place place;
    char what[SKIP_RULE_WHAT_BYTES_MAX + 1]; /* lower case */
};

/* Visits what a command of the log does: itself, or else what it has inside, down to the writes of a
 * transaction's scripts. Of an upload it visits the client's request without its value, if it has that. */
typedef void (*skip_rule_visitor)(void *context, const struct command_call *call);
void skip_rule_visit(const struct command_call *call, skip_rule_visitor visit, void *context);
/* For this command, by its fingerprint. */
struct skip_rule skip_rule_of(struct skip_place place, const struct command_call *call);
void skip_rule_write(const struct skip_rule *rule, char text[SKIP_RULE_BYTES_MAX]);
/* Takes the first rule off the list. False: the list is empty, or begins with something else. */
bool skip_rule_take(struct argument *list, struct skip_rule *rule);
/* For the setting. False: `problem` says what is wrong. */
bool skip_rule_check_list(const char *list, char *problem, size_t problem_bytes);

bool skip_rule_covers(const struct skip_rule *rule, struct skip_place place, const struct command_call *call);
/* One rule of the list does. */
bool skip_rule_list_covers(struct argument list, struct skip_place place, const struct command_call *call);

#endif
