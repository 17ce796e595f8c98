/* runtime_settings.c: CONFIG GET and SET for kvd's own settings, and values that were set for all nodes. */
#include "allocate.h"
#include "runtime_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool get(void *context, uint32_t number, const char **name, const char **value)
{
    struct runtime *runtime = context;

    *name = config_name(number);
    if (*name == NULL) {
        return false;
    }
    config_write_value(runtime->config, number, runtime->setting_text);
    *value = runtime->setting_text;
    return true;
}

enum { CHANGES_MAX = CONFIG_SETTINGS_MAX };

/* NULL: it has a zero byte, and is no setting. */
static char *copy_word(const struct argument *word)
{
    if (memchr(word->bytes, '\0', word->size) != NULL || word->size >= CONFIG_TEXT_BYTES_MAX) {
        return NULL;
    }
    return allocate_copy(word->bytes, word->size);
}

static void log_changes(struct runtime *runtime, const struct config_change *changes, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct log_fields fields = {0};

        log_fields_add_text(&fields, "name", changes[i].name);
        log_fields_add_text(&fields, "value",
                            config_is_hidden(changes[i].name) ? "(not shown)" : changes[i].value);
        log_fields_add_text(&fields, "reason", "CONFIG SET: on this node, until it restarts");
        log_event(&runtime->log, REPLICA_LOG_INFO, "setting-changed", fields.text);
    }
}

static void read_tls_if_changed(struct runtime *runtime, const struct config_change *changes, uint32_t count)
{
    bool has_changed = false;

    for (uint32_t i = 0; i < count; i++) {
        has_changed |= config_is_of_tls(changes[i].name);
    }
    if (has_changed) {
        runtime_reload_tls(runtime);
    }
}

/* Where there is a requirepass that would not count, as ACL has given the user "default" other passwords: who
 * sets it thinks that he changes or removes those. `count`: nowhere. */
static uint32_t find_idle_password(const struct runtime *runtime, const struct config_change *changes,
                                   uint32_t count)
{
    char hidden[CONFIG_HIDDEN_PASSWORD_BYTES + 1] = "";
    uint32_t i = 0;

    while (i < count && strcmp(changes[i].name, "requirepass") != 0) {
        i++;
    }
    if (i < count) {
        config_hide_password(changes[i].value, hidden);
    }
    return i < count && replica_has_other_password(runtime->loop.replica, hidden + (hidden[0] == '#'))
               ? i
               : count;
}

/* Each of the next four takes changes. False: `problem` says why not, and *wrong which one it is about. */
typedef bool changes_function(struct runtime *runtime, const struct config_change *changes, uint32_t count,
                              uint32_t *wrong, char *problem, size_t problem_bytes);

/* What a file may say, but CONFIG SET would only say by mistake. */
static bool check_intent(struct runtime *runtime, const struct config_change *changes, uint32_t count,
                         uint32_t *wrong, char *problem, size_t problem_bytes)
{
    *wrong = find_idle_password(runtime, changes, count);
    if (*wrong < count) {
        (void)snprintf(problem, problem_bytes,
                       "only the passwords count that ACL has given the user default: change them by ACL "
                       "SETUSER default, and then requirepass");
        return false;
    }
    for (*wrong = 0; *wrong < count; ++*wrong) {
        if (config_doubts_change(&changes[*wrong], problem, problem_bytes)) {
            return false;
        }
    }
    return true;
}

static bool check_changes(struct runtime *runtime, const struct config_change *changes, uint32_t count,
                          uint32_t *wrong, char *problem, size_t problem_bytes)
{
    return check_intent(runtime, changes, count, wrong, problem, problem_bytes) &&
           config_could_change(runtime->config, changes, count, wrong, problem, problem_bytes);
}

static bool make_changes(struct runtime *runtime, const struct config_change *changes, uint32_t count,
                         uint32_t *wrong, char *problem, size_t problem_bytes)
{
    if (!check_intent(runtime, changes, count, wrong, problem, problem_bytes) ||
        !config_change(runtime->config, changes, count, wrong, problem, problem_bytes)) {
        return false;
    }
    read_tls_if_changed(runtime, changes, count);
    runtime_put_in_force(runtime);
    log_changes(runtime, changes, count);
    return true;
}

/* Whoever wrote another value into this node's settings has to learn that it does not count. */
static bool take_change(struct runtime *runtime, const struct config_change *change, uint32_t count,
                        uint32_t *wrong, char *problem, size_t problem_bytes)
{
    char before[CONFIG_TEXT_BYTES_MAX], after[CONFIG_TEXT_BYTES_MAX];
    struct log_fields fields = {0};
    char password[CONFIG_HIDDEN_PASSWORD_BYTES + 1]; /* which is not shown */
    uint32_t place = 0;

    (void)snprintf(password, sizeof password, "%s", runtime->config->requirepass);
    while (config_name(place) != NULL && strcmp(config_name(place), change->name) != 0) {
        place++;
    }
    if (config_name(place) != NULL) {
        config_write_value(runtime->config, place, before);
    }
    if (!config_change(runtime->config, change, count, wrong, problem, problem_bytes)) {
        return false;
    }
    runtime_put_in_force(runtime); /* even an equal text is a new copy, and the old one is freed */
    config_write_value(runtime->config, place, after);
    if (strcmp(before, after) == 0 && strcmp(password, runtime->config->requirepass) == 0) {
        return true;
    }
    const char *origin = runtime->config->origins[place];
    log_fields_add_text(&fields, "name", change->name);
    log_fields_add_text(&fields, "value", after);
    log_fields_add_text(&fields, "reason", "CONFIG SET: for the cluster");
    if (origin != NULL) {
        log_fields_add_text(&fields, "overrides", origin);
    }
    log_event(&runtime->log, origin != NULL ? REPLICA_LOG_WARNING : REPLICA_LOG_INFO, "setting-changed",
              fields.text);
    return true;
}

/* *wrong becomes the place of a name among the pairs. */
static bool call_with_texts(changes_function *function, struct runtime *runtime, const struct argument *pairs,
                            uint32_t count, uint32_t *wrong, char *problem, size_t problem_bytes)
{
    char *words[2 * CHANGES_MAX] = {0};
    struct config_change changes[CHANGES_MAX] = {0};
    bool are_fine = true;

    for (uint32_t i = 0; i < count && are_fine; i++) {
        are_fine = i < 2 * CHANGES_MAX && (words[i] = copy_word(&pairs[i])) != NULL;
        if (!are_fine) {
            *wrong = i / 2;
            (void)snprintf(problem, problem_bytes, "is too long");
        } else if (i % 2 == 1) {
            changes[i / 2] = (struct config_change){words[i - 1], words[i]};
        }
    }
    are_fine = are_fine && function(runtime, changes, count / 2, wrong, problem, problem_bytes);
    *wrong *= 2;
    for (uint32_t i = 0; i < 2 * CHANGES_MAX; i++) {
        free(words[i]);
    }
    return are_fine;
}

static bool change(void *context, const struct argument *pairs, uint32_t count, uint32_t *wrong,
                   char *problem, size_t problem_bytes)
{
    return call_with_texts(make_changes, context, pairs, count, wrong, problem, problem_bytes);
}

static bool check(void *context, const struct argument *pairs, uint32_t count, uint32_t *wrong, char *problem,
                  size_t problem_bytes)
{
    return call_with_texts(check_changes, context, pairs, count, wrong, problem, problem_bytes);
}

static bool count_bytes(struct argument name, struct argument value, uint64_t *bytes)
{
    char *name_text = copy_word(&name), *value_text = copy_word(&value);
    const bool is_counted = name_text != NULL && value_text != NULL &&
                            config_count_in_thousands(&(struct config_change){name_text, value_text}, bytes);

    free(name_text);
    free(value_text);
    return is_counted;
}

static bool take_own_value(struct runtime *runtime, const char *name, char problem[CONFIG_TEXT_BYTES_MAX])
{
    struct log_fields fields = {0};

    if (!config_read_one_again(runtime->config, name, problem, CONFIG_TEXT_BYTES_MAX)) {
        return false;
    }
    runtime_put_in_force(runtime);
    log_fields_add_text(&fields, "name", name);
    log_fields_add_text(&fields, "reason", "CONFIG UNSET: this node's own value counts");
    log_event(&runtime->log, REPLICA_LOG_INFO, "setting-changed", fields.text);
    return true;
}

/* The leader has checked it, but against its own settings. */
void runtime_take_setting(void *context, const struct argument *pair)
{
    struct runtime *runtime = context;
    char problem[CONFIG_TEXT_BYTES_MAX], name[CONFIG_TEXT_BYTES_MAX];
    struct log_fields fields = {0};
    uint32_t wrong = 0;

    (void)snprintf(name, sizeof name, "%.*s", (int)pair[0].size, (const char *)pair[0].bytes);
    const bool is_taken = pair[1].bytes == NULL ? take_own_value(runtime, name, problem)
                                                : call_with_texts(take_change, runtime, pair, 2, &wrong,
                                                                  problem, sizeof problem);
    if (!is_taken) {
        log_fields_add_text(&fields, "name", name);
        log_fields_add_text(&fields, "reason", problem);
        log_event(&runtime->log, REPLICA_LOG_ERROR, "setting-refused", fields.text);
    }
}

struct node_view_settings runtime_settings(struct runtime *runtime)
{
    return (struct node_view_settings){
        .context = runtime, .get = get, .change = change, .check = check, .count_bytes = count_bytes};
}

struct config_facts runtime_facts(const struct runtime *runtime)
{
    const struct replica *replica = runtime->loop.replica;
    const char *password = runtime->config->requirepass;

    return (struct config_facts){
        .has_password = replica_wants_login(replica),
        .has_other_password = password[0] != '\0' && replica_has_other_password(replica, password + 1),
        .lacks_caches = replica_lacks_caches(replica),
        .overridden_values = replica_overridden_first_values(replica),
        .map = replica_map(replica),
        .relies_on_hints = bus_relies_on_hints(runtime->bus),
        .gateway_lockouts = replica_gateway_lockouts(replica),
        .tls = runtime->tls,
    };
}

static void log_warning(void *context, const char *event, const char *reason)
{
    const struct runtime *runtime = context;
    struct log_fields fields = {0};

    log_fields_add_text(&fields, "reason", reason);
    log_event(&runtime->log, REPLICA_LOG_WARNING, event, fields.text);
}

void runtime_watch_stored_settings(struct runtime *runtime)
{
    const struct replica *replica = runtime->loop.replica;
    const bool lacks_caches = replica_lacks_caches(replica);
    const unsigned overridden = replica_overridden_first_values(replica);

    if (lacks_caches != runtime->logged.lacks_caches || overridden != runtime->logged.overridden_values) {
        const struct config_facts news = {.lacks_caches = lacks_caches && !runtime->logged.lacks_caches,
                                          .overridden_values =
                                              overridden & ~runtime->logged.overridden_values,
                                          .map = replica_map(replica)};

        config_find_stored_warnings(runtime->config, &news, log_warning, runtime);
        runtime->logged.lacks_caches = lacks_caches;
        runtime->logged.overridden_values = overridden;
    }
}
