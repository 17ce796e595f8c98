/* redis_users.c: see redis_users.h. */
#include "redis_users.h"

#include "allocate.h"
#include "move_tasks.h"
#include "positions.h"
#include "redis_shards.h"
#include "script_fence.h"

#include <stdlib.h>

static struct argument name_in(const char **line)
{
    (void)word_next(line);
    return word_next(line);
}

static void add_request(struct wire *kvd, struct argument name, const char *rules)
{
    words_format(&kvd->words, "ACL SETUSER %p reset", &name);
    for (struct argument rule; (rule = word_next(&rules)).size > 0;) {
        words_add(&kvd->words, rule);
    }
}

/* The copy never opens kvd to everybody, and never changes the user that kvcli is logged in as. */
static bool is_skipped(const struct move *move, struct argument name, const char *rules)
{
    const char *own = move->options->access->user;
    return argument_compare(name, argument_of_text("default")) == 0
               ? strstr(rules, " on ") != NULL && strstr(rules, " nopass") != NULL
               : own != NULL && argument_compare(name, argument_of_text(own)) == 0;
}

/* ---- gateways ---- */

/* `user`: kvd's reply to ACL GETUSER. Both sides tell the same hashes. */
static bool loses_password(const struct answer *user, const char *rules)
{
    const struct answer *hashes = answer_field(user, "passwords");
    bool loses = hashes->count == 0;
    for (size_t i = 0; i < hashes->count; i++) {
        loses |= strstr(rules, answer_text(&hashes->elements[i])) == NULL;
    }
    return loses && strstr(rules, " nopass") == NULL;
}

/* Redis has no GATEWAY, so only its categories can allow it. */
static bool keeps_gateway_command(const char *rules)
{
    return strstr(rules, " +@all") != NULL && strstr(rules, " -@all") == NULL &&
           strstr(rules, " -@admin") == NULL && strstr(rules, " -@dangerous") == NULL &&
           strstr(rules, " -@slow") == NULL;
}

/* What a gateway that logs in as this user needs once the user has these rules. NULL: nothing. */
static const char *need_of_gateways(struct wire *kvd, struct argument name, const char *rules)
{
    if (is_skipped(kvd->move, name, rules) ||
        wire_ask_kvd(kvd, "ACL DRYRUN %p GATEWAY NODES", &name)->type == ANSWER_STRING ||
        wire_ask_kvd(kvd, "ACL GETUSER %p", &name)->count == 0) {
        return NULL;
    }
    return strstr(rules, " off ") != NULL || !keeps_gateway_command(rules)
               ? "a user that is on and has +gateway"
           : loses_password(&kvd->answer, rules) ? "the new password in their password-file"
                                                 : NULL;
}

/* A gateway stays logged in until its next failover, so nothing shows at first. kvd does not know which
 * user each gateway has. */
static void warn_of_gateways(struct wire *kvd, struct argument name, const char *rules)
{
    const char *need = need_of_gateways(kvd, name, rules);
    if (need == NULL) {
        return;
    }
    const struct answer *status = wire_ask_kvd(kvd, "RAFT STATUS");
    const uint64_t count = info_number(status, "gateways:");
    if (count > 0 || answer_failed(status)) {
        move_say(kvd->move, "warning",
                 "kvcli import --users changes %s. Gateways that log in as this user need %s, or all their "
                 "commands hang after the next failover. %s",
                 QUOTED(name), need, count > 0 ? "The gateways are:" : "kvcli status lists the gateways.");
    }
    for (uint64_t i = 0; i < count; i++) {
        char line[48];
        (void)snprintf(line, sizeof line, "gateway_%lu:name=", i);
        const char *gateway = info_after(status, line);
        if (gateway[0] == '\0') {
            move_say(kvd->move, "gateway", "    and %lu more", count - i);
            break;
        }
        move_say(kvd->move, "gateway", "    %.*s", (int)strcspn(gateway, ",\r\n"), gateway);
    }
}

void redis_users_check_gateways(struct wire *kvd, const char *line)
{
    const struct argument name = name_in(&line);
    warn_of_gateways(kvd, name, line);
}

/* ---- the check and the copy ---- */

/* The last rule is wrong on purpose. The error names the first wrong one. */
void redis_users_check(struct findings *findings, struct wire *kvd, const char *line)
{
    const struct argument name = name_in(&line);
    add_request(kvd, name, line);
    words_format(&kvd->words, "+@kvcli-check");
    const char *error = answer_text(wire_ask_kvd_words(kvd));
    if (strncmp(error, "ERR", 3) != 0) {
        findings_add(findings, NOT_CHECKED, "ACL users", "Log in to kvd as a user who may run ACL SETUSER.",
                     "%s", error);
    } else if (strstr(error, "kvcli-check") == NULL) {
        findings_add(findings, WILL_FAIL, "ACL rules that kvd refuses",
                     "Create these users in kvd without those rules.", "%s: %s", QUOTED(name), error);
    } else if (word_is_among(name, "default")) {
        if (strstr(line, " nopass") != NULL && (strstr(line, " -") != NULL || strstr(line, " ~* ") == NULL)) {
            findings_add(findings, DIFFERS, "rules of a default user without a password",
                         "Set them with ACL SETUSER after the switch.", "%s", line + 1);
        }
    } else {
        findings_add(findings, DIFFERS, "ACL users, which an import does not bring",
                     "Copy them with kvcli import --users URL.", "%s", QUOTED(name));
    }
}

static bool copy_user(struct wire *kvd, struct argument name, const char *rules, bool is_default)
{
    if (is_skipped(kvd->move, name, rules)) {
        move_say(kvd->move, "skipped", "Skipped %s: %s%s", QUOTED(name),
                 is_default ? "it has no password in Redis. After the switch, set the rules that you need:"
                            : "kvcli is logged in as this user.",
                 is_default ? rules : "");
        return true;
    }
    warn_of_gateways(kvd, name, rules); /* afterwards, kvcli's own login may be gone */
    add_request(kvd, name, rules);
    const bool has_failed = answer_failed(wire_ask_kvd_words(kvd));
    move_say(kvd->move, has_failed ? "error" : "user", "%s: %s", QUOTED(name),
             has_failed   ? kvd->answer.text
             : is_default ? "copied. From now on, log in to kvd as you do to Redis."
                          : "copied");
    return !has_failed;
}

void import_users(struct move *move, struct wire *kvd)
{
    struct redis redis;
    struct wire source;
    bool are_all_copied = true;
    redis_find(&redis, move);
    shard_connect(&redis.shards[0], &source);
    const uint64_t version = info_version(wire_ask(&source, "INFO server"));
    const bool has_all_channels =
        version != 0 && version < REDIS_VERSION(6, 2, 0); /* it has no rules for them */
    const struct answer *lines = wire_demand(&source, "ACL LIST");
    wire_require(&source);
    (void)positions_ask(kvd);
    const struct answer status = wire_keep(kvd);
    for (int round = 0; round < 2 && are_all_copied; round++) { /* `default` comes last */
        for (size_t i = 0; i < lines->count; i++) {
            const char *rules = answer_text(&lines->elements[i]);
            const struct argument name = name_in(&rules);
            if ((argument_compare(name, argument_of_text("default")) == 0) == (round == 1)) {
                char *all = allocate_format("%s%s %s", rules, has_all_channels ? " allchannels" : "",
                                            script_fence_taken_rules(&source, &status, name));
                are_all_copied &= copy_user(kvd, name, all, round == 1);
                free(all);
            }
        }
    }
    if (!are_all_copied) {
        MOVE_FAIL(move, "kvd has refused some users. Its user \"default\" is unchanged.");
    }
    move_end(move, EXIT_CODE_OK, "The users are copied.");
}
