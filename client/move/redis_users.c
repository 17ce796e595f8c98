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

/* It never opens kvd to everybody, and never changes the user that kvcli is logged in as. */
static bool copy_user(struct wire *kvd, struct argument name, const char *rules, bool is_default)
{
    const char *own = kvd->move->options->access->user;
    if (is_default ? strstr(rules, " on ") != NULL && strstr(rules, " nopass") != NULL
                   : own != NULL && argument_compare(name, argument_of_text(own)) == 0) {
        move_say(kvd->move, "skipped", "Skipped %s: %s%s", QUOTED(name),
                 is_default ? "it has no password in Redis. After the switch, set the rules that you need:"
                            : "kvcli is logged in as this user.",
                 is_default ? rules : "");
        return true;
    }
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
