/* confinement.c: see confinement.h. */
#include "confinement.h"

#include "request.h"
#include "text.h"

#include <stdio.h>
#include <string.h>

enum { WORDS_MAX = 5 };

static const char LISTS[] = "list all keys", READS[] = "read the data of others",
                  DELETES[] = "delete or move all keys", REPLACES[] = "flush or replace the functions",
                  ADMINISTERS[] = "get at the data of others as an administrator";

static const char NO_ADMIN[] = "-@admin";

/* No prefix is meant to match it. A user who may read or write it is not confined in that. */
static const char ANY_KEY[] = "\1";
enum { MAY_READ_ANY, MAY_WRITE_ANY, FIRST_WAY };

/* What a command lets a user do with the keys of others. */
enum gain { GAIN_READ, GAIN_WRITE, GAIN_BOTH };

static const struct way_out {
    const char *effect;
    const char *rule; /* that closes it, as a shell needs it */
    const char *words[WORDS_MAX];
    enum gain gain;
} WAYS_OUT[] = {
    [MAY_READ_ANY] = {.words = {"GET", ANY_KEY}},
    [MAY_WRITE_ANY] = {.words = {"SET", ANY_KEY, "value"}},
    {LISTS, "-keys", {"KEYS", "*"}, GAIN_READ},
    {LISTS, "-scan", {"SCAN", "0"}, GAIN_READ},
    {LISTS, "-randomkey", {"RANDOMKEY"}, GAIN_READ},
    {READS, "-monitor", {"MONITOR"}, GAIN_READ},
    {READS, "'-raft|backup'", {"RAFT", "BACKUP"}, GAIN_READ},
    {DELETES, "-flushall", {"FLUSHALL"}, GAIN_WRITE},
    {DELETES, "-flushdb", {"FLUSHDB"}, GAIN_WRITE},
    {DELETES, "-swapdb", {"SWAPDB", "0", "1"}, GAIN_WRITE},
    {REPLACES, "'-function|flush'", {"FUNCTION", "FLUSH"}, GAIN_WRITE},
    {REPLACES, "'-function|delete'", {"FUNCTION", "DELETE", "library"}, GAIN_WRITE},
    {REPLACES, "'-function|load'", {"FUNCTION", "LOAD", "code"}, GAIN_WRITE},
    {REPLACES, "'-function|restore'", {"FUNCTION", "RESTORE", "dump"}, GAIN_WRITE},
    {ADMINISTERS, NO_ADMIN, {"ACL", "SETUSER", "user"}, GAIN_BOTH},
    {ADMINISTERS, NO_ADMIN, {"ACL", "INVITE", "member", "1", "hash"}, GAIN_BOTH},
    {ADMINISTERS, NO_ADMIN, {"CONFIG", "SET", "setting", "value"}, GAIN_BOTH},
    {ADMINISTERS, NO_ADMIN, {"RAFT", "ADD", "1", "address"}, GAIN_BOTH},
    {ADMINISTERS, NO_ADMIN, {"RAFT", "REPLACE", "1", "2", "address"}, GAIN_BOTH},
    {ADMINISTERS, NO_ADMIN, {"RAFT", "ADDRESS", "1", "address"}, GAIN_BOTH},
    {ADMINISTERS, NO_ADMIN, {"RAFT", "TOP"}, GAIN_READ},
    {ADMINISTERS, NO_ADMIN, {"HOTKEYS", "GET"}, GAIN_READ},
    {ADMINISTERS, NO_ADMIN, {"SLOWLOG", "GET"}, GAIN_READ},
};
enum { WAYS_COUNT = sizeof WAYS_OUT / sizeof *WAYS_OUT };

/* A dry run is in the database of the connection that asks. */
static bool send_questions(const struct listed_user *user, struct node_connection *connection,
                           const struct deadline *deadline)
{
    struct byte_buffer request = {0};
    char database[sizeof "18446744073709551615"];

    (void)snprintf(database, sizeof database, "%lu", user->database);
    request_append_words(&request, (const char *[]){"SELECT", database}, 2);
    for (const struct way_out *way = WAYS_OUT; way < WAYS_OUT + WAYS_COUNT; way++) {
        const char *words[3 + WORDS_MAX] = {"ACL", "DRYRUN", user->name};
        size_t count = 3;

        for (size_t i = 0; i < WORDS_MAX && way->words[i] != NULL; i++) {
            words[count++] = way->words[i];
        }
        request_append_words(&request, words, count);
    }
    const enum node_connection_result result =
        node_connection_send(connection, byte_buffer_front(&request), byte_buffer_size(&request), deadline);

    byte_buffer_deinit(&request);
    return result == NODE_CONNECTION_OK;
}

/* Other errors are of a user who was just deleted, or of a command that this kvd does not have. */
static bool receive(struct node_connection *connection, const struct deadline *deadline, bool *is_allowed)
{
    struct answer answer = {0};
    bool has_told = node_connection_receive(connection, &answer, deadline) == NODE_CONNECTION_OK;

    *is_allowed = answer.type == ANSWER_STATUS;
    if (answer.type == ANSWER_ERROR && strncmp(answer.text, "ERR ", strlen("ERR ")) != 0) {
        (void)snprintf(connection->error, sizeof connection->error, "%s", answer.text);
        has_told = false;
    }
    answer_deinit(&answer);
    return has_told;
}

/* False: the user's keys allow as much anyway. */
static bool gains_by(const struct way_out *way, const bool is_open[WAYS_COUNT])
{
    return (way->gain != GAIN_WRITE && !is_open[MAY_READ_ANY]) ||
           (way->gain != GAIN_READ && !is_open[MAY_WRITE_ANY]);
}

static void note(struct judgement *findings, const struct listed_user *user, const bool is_open[WAYS_COUNT])
{
    struct byte_buffer effects = {0}, rules = {0};
    const struct way_out *last = NULL;

    for (size_t i = FIRST_WAY; i < WAYS_COUNT; i++) {
        const struct way_out *way = &WAYS_OUT[i];

        if (!is_open[i] || !gains_by(way, is_open) || (last != NULL && last->rule == way->rule)) {
            continue;
        }
        text_append_format(&rules, "%s%s", last == NULL ? "" : " ", way->rule);
        if (last == NULL || last->effect != way->effect) {
            text_append_format(&effects, "%s%s", last == NULL ? "" : ", and ", way->effect);
        }
        last = way;
    }
    if (last != NULL) {
        struct judgement_problem *problem = problem_add(findings, false, "user-not-confined", 0,
                                                        "The user %s is confined to some keys, but may %s.",
                                                        user->name, text_c_string(&effects));

        (void)advice_format(user->has_selectors ? ADVICE_CONFINE_SELECTORS : ADVICE_CONFINE_USER,
                            (struct advice_places){.user = user->quoted, .rules = text_c_string(&rules)},
                            problem->advice);
    }
    byte_buffer_deinit(&effects);
    byte_buffer_deinit(&rules);
}

bool confinement_judge(struct judgement *findings, const struct listed_user *user,
                       struct node_connection *connection, const struct deadline *deadline)
{
    bool is_open[WAYS_COUNT];
    struct answer selected = {0}; /* if that is refused, what is found is true of another database */
    bool has_told = send_questions(user, connection, deadline) &&
                    node_connection_receive(connection, &selected, deadline) == NODE_CONNECTION_OK;

    answer_deinit(&selected);
    for (size_t i = 0; i < WAYS_COUNT && has_told; i++) {
        has_told = receive(connection, deadline, &is_open[i]);
    }
    if (has_told) {
        note(findings, user, is_open);
    }
    return has_told;
}
