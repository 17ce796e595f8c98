/* script_fence.c: see script_fence.h. */
#include "script_fence.h"

#include "allocate.h"
#include "positions.h"

#include <stdlib.h>

bool script_fence_is_needed(const struct answer *info)
{
    return info_version(info) < REDIS_VERSION(6, 2, 7);
}

/* By a user's rules in ACL LIST. The last one that covers the command counts. */
static bool may_run(const char *rules, const char *command)
{
    bool may = false;
    for (struct argument rule; (rule = word_next(&rules)).size > 0;) {
        const struct argument name = {rule.bytes + 1, rule.size - 1};
        if ((rule.bytes[0] == '+' || rule.bytes[0] == '-') &&
            (word_is_among(name, command) || word_is_among(name, "@all @slow @scripting"))) {
            may = rule.bytes[0] == '+';
        }
    }
    return may;
}

static char *note_of(struct argument user, const struct wire *server)
{
    return allocate_format(SCRIPT_FENCE_NOTE "%.*s %s", (int)user.size, user.bytes, server->name);
}

const char *script_fence_taken_rules(const struct wire *server, const struct answer *status,
                                     struct argument user)
{
    char *source = note_of(user, server);
    const char *rules = positions_get(status, source);
    free(source);
    return rules;
}

/* The note of an interrupted switch stays. */
static void note_user(const struct wire *server, struct wire *kvd, const char *line)
{
    (void)word_next(&line);
    const struct argument user = word_next(&line);
    const bool evals = may_run(line, "eval"), evals_by_hash = may_run(line, "evalsha");
    char *source = note_of(user, server);
    if (evals || evals_by_hash) {
        (void)positions_set(kvd, source, "",
                            !evals          ? "+evalsha"
                            : evals_by_hash ? "+eval +evalsha"
                                            : "+eval");
    }
    free(source);
}

static void do_without_acl(struct wire *server)
{
    const struct answer *counts = wire_ask(server, "INFO commandstats");
    if (info_after(counts, "cmdstat_")[0] == '\0' || info_after(counts, "cmdstat_eval")[0] != '\0') {
        MOVE_FAIL(server->move,
                  "scripts could go on writing to %s: before Redis 6.2.7 only ACL stops them, and it refuses "
                  "that. Stop all writers, and add --writers-stopped.",
                  server->name);
    }
    move_say(server->move, "warning", "%s cannot be closed for scripts. It has run none so far.",
             server->name);
}

void script_fence_prepare(struct wire *server, struct wire *kvd)
{
    if (!script_fence_is_needed(wire_ask(server, "INFO server"))) {
        return;
    }
    (void)wire_ask(server, "ACL LIST");
    struct answer lines = wire_keep(server);
    const bool may_change = !answer_failed(&lines) && !answer_failed(wire_ask(server, "ACL SETUSER default"));
    wire_require(server);
    if (!may_change) {
        do_without_acl(server);
    }
    for (size_t i = 0; may_change && i < lines.count; i++) {
        note_user(server, kvd, answer_text(&lines.elements[i]));
    }
    answer_deinit(&lines);
}

/* A script that is queued has passed the ACL already. */
static void end_transactions(struct wire *server)
{
    if (answer_failed(wire_ask(server, "CLIENT LIST"))) {
        move_say(server->move, "warning", "A script that is queued in MULTI at %s could still write: %s",
                 server->name, server->answer.text);
        return;
    }
    struct answer clients = wire_keep(server);
    for (char *rest = clients.text, *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (strncmp(line, "id=", 3) == 0 && strstr(line, " multi=-1 ") == NULL) {
            (void)wire_ask(server, "CLIENT KILL ID %lu", (uint64_t)strtoull(line + 3, NULL, 10));
        }
    }
    answer_deinit(&clients);
}

static bool set_users(struct wire *server, const struct answer *status, bool closes)
{
    const struct answer *notes = answer_field(status, "positions");
    bool has_any = false;
    for (size_t i = 0; i < notes->count; i += 2) {
        const char *note = answer_text(&notes->elements[i]);
        const char *rules = closes ? "-eval -evalsha" : answer_text(answer_at(notes, i + 1));
        const bool is_ours = position_begins_with(note, SCRIPT_FENCE_NOTE);
        (void)word_next(&note);
        const struct argument user = word_next(&note);
        if (!is_ours || strcmp(note + 1, server->name) != 0) {
            continue;
        }
        words_format(&server->words, "ACL SETUSER %p", &user);
        for (struct argument rule; (rule = word_next(&rules)).size > 0;) {
            words_add(&server->words, rule);
        }
        words_finish(&server->words, &server->out);
        if (answer_failed(wire_take(server))) {
            return false;
        }
        has_any = true;
    }
    if (has_any) {
        (void)wire_ask(server, "ACL SAVE"); /* without an aclfile, CONFIG REWRITE keeps the users */
    }
    if (has_any && closes) {
        end_transactions(server);
    }
    return !server->is_broken;
}

bool script_fence_close(struct wire *server, const struct answer *status)
{
    return set_users(server, status, true);
}

bool script_fence_open(struct wire *server, const struct answer *status)
{
    return set_users(server, status, false);
}
