/* redis_settings.c: see redis_settings.h. */
#include "redis_settings.h"

#include "allocate.h"
#include "input_files.h"
#include "redis_users.h"
#include "text.h"

#include <glob.h>
#include <libgen.h>
#include <stdlib.h>

enum { INCLUDE_DEPTH_MAX = 8, LINE_WORDS_MAX = 1024 };

static const char ADVICE_FOR_TOKENS[] = "An import of the server into an empty kvd copies them, unless kvd "
                                        "has its own. Otherwise use CONFIG SET.";

static const struct rule {
    const char *name;
    const char *harmless; /* values, beside the empty one */
    const char *what, *advice;
} RULES[] = {
    {"maxmemory-policy", "noeviction", "a policy that evicts",
     "kvd evicts only from the databases that its setting cache-databases names."},
    {"requirepass", "", "a password", "Set requirepass in kvd, or run kvcli import --users URL."},
    {"aclfile", "", "an ACL file", "Copy the users with kvcli import --users URL."},
    {"tls-port", "0", "TLS", "Set tls-plain-listen HOST:PORT, tls-cert-file and tls-key-file in kvd."},
    {"notify-keyspace-events", "", "keyspace notifications", "Set the same value in kvd with CONFIG SET."},
    {"stream-idmp-duration", "", "the defaults for XADD IDMP", ADVICE_FOR_TOKENS},
    {"stream-idmp-maxsize", "", "the defaults for XADD IDMP", ADVICE_FOR_TOKENS},
    {"rename-command", "", "renamed commands",
     "kvd knows only the usual names. Forbid commands with ACL SETUSER user -command."},
    {"cluster-enabled", "no", "Redis Cluster",
     "Point cluster clients at kvd's `listen` port. All slots are in one shard there."},
};

static void check_setting(struct findings *findings, struct wire *kvd, const char *name, const char *value)
{
    for (const struct rule *rule = RULES; rule < RULES + sizeof RULES / sizeof RULES[0]; rule++) {
        if (strcasecmp(name, rule->name) == 0 && value[0] != '\0' &&
            !word_is_among(argument_of_text(value), rule->harmless) &&
            strcmp(answer_text(answer_at(wire_ask_kvd(kvd, "CONFIG GET %s", rule->name), 1)), value) != 0) {
            findings_add(findings, DIFFERS, rule->what, rule->advice, "%s %s", rule->name,
                         strcmp(rule->name, "requirepass") == 0 ? "(hidden)" : value);
        }
    }
}

void redis_settings_check(struct findings *findings, struct wire *kvd, const struct answer *pairs)
{
    for (size_t i = 0; i < pairs->count; i += 2) {
        check_setting(findings, kvd, answer_text(answer_at(pairs, i)), answer_text(answer_at(pairs, i + 1)));
    }
}

static void check_user(struct findings *findings, struct wire *kvd, char **words, int count)
{
    struct byte_buffer line = {0};
    for (int i = 0; i < count; i++) {
        text_append_format(&line, "%s ", i > 1 && words[i][0] == '>' ? ">hidden" : words[i]);
    }
    redis_users_check(findings, kvd, text_c_string(&line));
    byte_buffer_deinit(&line);
}

static void check_file(struct findings *findings, struct wire *kvd, const char *path, int depth);

/* Redis looks in its working directory, which is most likely that of the file. */
static void check_included(struct findings *findings, struct wire *kvd, const char *path, const char *pattern,
                           int depth)
{
    char *copy = allocate_format("%s", path), *beside = allocate_format("%s/%s", dirname(copy), pattern);
    glob_t found;
    if (glob(pattern[0] == '/' ? pattern : beside, 0, NULL, &found) == 0 ||
        glob(pattern, GLOB_NOMAGIC, NULL, &found) == 0) {
        for (size_t i = 0; i < found.gl_pathc; i++) {
            check_file(findings, kvd, found.gl_pathv[i], depth + 1);
        }
        globfree(&found);
    }
    free(beside);
    free(copy);
}

static void check_file(struct findings *findings, struct wire *kvd, const char *path, int depth)
{
    const char *problem = "files include each other too deeply";
    char *text = depth > INCLUDE_DEPTH_MAX ? NULL : input_text_read(path, &problem), *words[LINE_WORDS_MAX];
    if (text == NULL && (depth == 0 || depth > INCLUDE_DEPTH_MAX)) {
        MOVE_FAIL(findings->move, "cannot read %s: %s", path, problem);
    } else if (text == NULL) {
        findings_add(findings, NOT_CHECKED, "included files", "Check each with --config.", "%s: %s", path,
                     problem);
    }
    const char *line_end = text != NULL && strchr(text, '\n') == NULL ? "\r" : "\n";
    int number = 1;
    for (char *rest = text, *line; (line = strsep(&rest, line_end)) != NULL; number++) {
        const int count = input_text_split(line, words, LINE_WORDS_MAX);
        if (count < 0 || count == 1) {
            findings_add(findings, NOT_CHECKED, "lines without a value, or with unbalanced quotes",
                         "Correct them.", "%s:%d", path, number);
        } else if (count > 1 && strcasecmp(words[0], "include") == 0) {
            check_included(findings, kvd, path, words[1], depth);
        } else if (count > 1 && strcasecmp(words[0], "user") == 0) {
            check_user(findings, kvd, words, count);
        } else if (count > 1) {
            check_setting(findings, kvd, words[0], words[1]);
        }
    }
    free(text);
}

void redis_settings_check_file(struct findings *findings, struct wire *kvd, const char *path)
{
    check_file(findings, kvd, path, 0);
}
