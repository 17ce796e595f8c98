/* redis_modules.c: see redis_modules.h. */
#include "redis_modules.h"

#include "server_error.h"

#include <stdlib.h>

static const struct redis_module {
    unsigned bit;
    const char *setting, *name, *probe, *what;
} MODULES[] = {
    {MODULES_JSON, "json", "ReJSON", "JSON.GET", "JSON"},
    {MODULES_BLOOM, "bloom", "bf", "BF.EXISTS", "Bloom filters"},
};

#define FOR_EACH_MODULE(module)                                                                              \
    for (const struct redis_module *(module) = MODULES;                                                      \
         (module) < MODULES + sizeof MODULES / sizeof *MODULES; (module)++)

const char REDIS_MODULES_WRITES[] =
    "json.set json.mset json.merge json.del json.forget json.clear json.toggle json.numincrby "
    "json.nummultby json.strappend json.arrappend json.arrinsert json.arrpop json.arrtrim "
    "bf.reserve bf.add bf.madd bf.insert bf.loadchunk";
static const char READS[] =
    "json.get json.mget json.type json.strlen json.arrindex json.arrlen json.objkeys json.objlen "
    "json.resp json.debug bf.exists bf.mexists bf.card bf.info bf.scandump";

unsigned redis_modules_of_command(struct argument name)
{
    const bool is_one = name.size > 0 && memchr(name.bytes, '.', name.size) != NULL &&
                        (word_is_among(name, REDIS_MODULES_WRITES) || word_is_among(name, READS));
    return !is_one ? 0 : name.bytes[2] == '.' ? MODULES_BLOOM : MODULES_JSON;
}

/* ---- the source ---- */

/* Services refuse MODULE and COMMAND. A command without arguments shows only whether it is known. */
bool redis_modules_knows(struct wire *source, const char *command)
{
    const struct answer *answer = wire_ask(source, "%s", command);
    return server_error_begins(answer, "ERR wrong number") || server_error_begins(answer, "NOPERM");
}

unsigned redis_modules_probe(struct wire *source)
{
    unsigned modules = 0;
    FOR_EACH_MODULE (module) {
        modules |= redis_modules_knows(source, module->probe) ? module->bit : 0;
    }
    return modules;
}

static const struct answer *ask_module(struct wire *source, const char *name, const char *field)
{
    const struct answer *list = wire_ask(source, "MODULE LIST");
    size_t i = 0;
    while (i < list->count && !answer_is(answer_field(&list->elements[i], "name"), name)) {
        i++;
    }
    return answer_field(answer_at(list, i), field);
}

struct dialect redis_modules_dialect(uint64_t major_version, bool is_valkey)
{
    return (struct dialect){major_version != 0, is_valkey,
                            major_version >= 8 && !is_valkey ? MODULES_JSON | MODULES_BLOOM : 0};
}

/* A module's own version counts, if the server tells it. */
struct dialect redis_modules_ask_dialect(struct wire *source)
{
    enum { VERSION_8 = 80000 };
    const struct answer *info = wire_ask(source, "INFO server");
    struct dialect dialect = redis_modules_dialect(info_number(info, "redis_version:"),
                                                   info_after(info, "valkey_version:")[0] != '\0');
    FOR_EACH_MODULE (module) {
        const uint64_t version = answer_number(ask_module(source, module->name, "ver"));
        if (version != 0) {
            dialect.of_redis_8 =
                (dialect.of_redis_8 & ~module->bit) | (version >= VERSION_8 ? module->bit : 0);
        }
    }
    return dialect;
}

/* Returns the name of a default that is not kvd's, or NULL. Redis Stack has them as arguments of its
 * module. */
static const char *find_other_default(struct wire *source)
{
    const struct answer *pairs = wire_ask(source, "CONFIG GET bf-*");
    pairs = pairs->count > 0 ? pairs : ask_module(source, "bf", "args");
    for (size_t i = 0; i < pairs->count; i += 2) {
        const struct argument name = answer_bytes(&pairs->elements[i]);
        const double value = strtod(answer_text(answer_at(pairs, i + 1)), NULL);
        if ((word_is_among(name, "bf-error-rate error_rate") && value != 0.01) ||
            (word_is_among(name, "bf-initial-size initial_size") && value != 100) ||
            (word_is_among(name, "bf-expansion-factor") && value != 2)) {
            return pairs->elements[i].text;
        }
    }
    return NULL;
}

static bool has_json_of_valkey(struct wire *source)
{
    return (redis_modules_probe(source) & MODULES_JSON) != 0 && redis_modules_ask_dialect(source).is_valkey;
}

void redis_modules_require_replay(struct wire *source)
{
    if (has_json_of_valkey(source)) {
        MOVE_FAIL(source->move, "%s is Valkey, whose JSON commands have other results. Use --by-scan.",
                  source->name);
    }
    const char *setting = find_other_default(source);
    if (setting != NULL) {
        MOVE_FAIL(source->move,
                  "%s has its own %s, so BF.ADD would make other filters in kvd. Use --by-scan.",
                  source->name, setting);
    }
}

/* The keys can move without their indexes, so only a check fails. */
void redis_modules_add_search(struct findings *findings, const char *example)
{
    findings_add(findings, move_has(findings->move, OPTION_CHECK) ? WILL_FAIL : DIFFERS, "search indexes",
                 "kvd has no search. They are left out, and applications that use FT. commands will not run.",
                 "%s", example);
}

void redis_modules_check_source(struct findings *findings, struct wire *source)
{
    const struct answer *indexes = wire_ask(source, "FT._LIST");
    for (size_t i = 0; i < indexes->count; i++) {
        redis_modules_add_search(findings, QUOTED(answer_bytes(&indexes->elements[i])));
    }
    if (answer_failed(indexes) && !server_error_begins(indexes, "ERR unknown command")) {
        findings_add(findings, NOT_CHECKED, "search indexes, because FT._LIST is refused",
                     "kvd has no search.", "%s", source->name);
    }
    const char *setting = find_other_default(source);
    if (setting != NULL) {
        findings_add(findings, WILL_FAIL, "other defaults for Bloom filters",
                     "kvd has error 0.01, capacity 100 and expansion 2. Let applications name theirs in "
                     "BF.RESERVE or BF.INSERT, and import with --by-scan.",
                     "%s at %s", setting, source->name);
    }
    if (has_json_of_valkey(source)) {
        findings_add(findings, DIFFERS, "the JSON commands of Valkey",
                     "kvd answers as Redis does. Import with --by-scan.", "%s", source->name);
    }
}

/* ---- kvd ---- */

static bool is_on(struct wire *kvd, const struct redis_module *module)
{
    (void)wire_ask_kvd(kvd, "DBSIZE"); /* the node is up to date afterwards */
    return !server_error_begins(wire_ask_kvd(kvd, "%s", module->probe), "ERR unknown command");
}

/* NULL: an import may change the settings. */
static const char *why_settings_stay(struct wire *kvd, bool is_wanted)
{
    enum { VERSION_OF_MODULES = 11 };
    /* One that is on needs no upgrade, though a new cluster has version 0 until its first write. */
    if (is_wanted && info_number(wire_ask_kvd(kvd, "RAFT STATUS"), "rules_version:") < VERSION_OF_MODULES) {
        return "Finish the upgrade to kvd 0.6.0 first.";
    }
    return info_keys_count(wire_ask_kvd(kvd, "INFO keyspace")) == 0
               ? NULL
               : "kvd has keys already. If their applications allow it, turn the setting on with CONFIG SET.";
}

void redis_modules_check_kvd(struct findings *findings, struct wire *kvd)
{
    FOR_EACH_MODULE (module) {
        const char *reason =
            (findings->types & module->bit) == 0 || is_on(kvd, module) ? NULL : why_settings_stay(kvd, true);
        if (reason != NULL) {
            findings_add(findings, WILL_FAIL, "settings that are off in kvd, and that the source needs",
                         reason, "%s", module->setting);
        }
    }
}

void redis_modules_set(struct wire *kvd, unsigned modules)
{
    FOR_EACH_MODULE (module) {
        const bool is_wanted = (modules & module->bit) != 0;
        const char *value = is_wanted ? "yes" : "no", *article = is_wanted ? "" : "no ";
        if (is_on(kvd, module) == is_wanted) {
            continue;
        }
        const char *reason = why_settings_stay(kvd, is_wanted);
        if (reason != NULL) {
            move_say(kvd->move, "warning", "The source has %s%s, but the setting %s stays %s. %s", article,
                     module->what, module->setting, is_wanted ? "off" : "on",
                     is_wanted ? reason : "kvd has keys already.");
        } else if (answer_failed(wire_ask_kvd(kvd, "CONFIG SET %s %s", module->setting, value))) {
            MOVE_FAIL(kvd->move, "kvd refuses CONFIG SET %s %s: %s", module->setting, value,
                      kvd->answer.text);
        } else {
            move_say(kvd->move, "setting", "The source has %s%s, so kvcli has run CONFIG SET %s %s.", article,
                     module->what, module->setting, value);
        }
    }
}
