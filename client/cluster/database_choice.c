/* database_choice.c: see database_choice.h. */
#include "database_choice.h"

#include "number_parse.h"
#include "request.h"
#include "server_error.h"
#include "text.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

bool database_choice_parse(const char *text, unsigned *database)
{
    int64_t number;
    if (!number_parse_int64((const uint8_t *)text, strlen(text), &number) || number < 0 ||
        number > DATABASE_CHOICE_MAX) {
        return false;
    }
    *database = (unsigned)number;
    return true;
}

bool database_choice_depends_on(const char *name, size_t size)
{
    static const char *const names[] = {"select", "reset", "multi", "exec", "discard"};
    bool is_one = false;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        is_one = is_one || (strlen(names[i]) == size && strncasecmp(name, names[i], size) == 0);
    }
    return is_one;
}

bool database_choice_is_made_by(const struct command_argument *name)
{
    return strcasecmp(name->bytes, "select") == 0 || strcasecmp(name->bytes, "reset") == 0;
}

static void end_transaction(struct database_choice *choice, bool was_executed)
{
    if (choice->in_transaction && !was_executed) {
        choice->wanted = choice->selected = choice->before;
    }
    choice->in_transaction = false;
}

void database_choice_note_answer(struct database_choice *choice, const struct command_argument *arguments,
                                 size_t count, const struct answer *answer)
{
    const char *name = arguments[0].bytes;
    unsigned database;
    if (count == 2 && strcasecmp(name, "select") == 0 && answer->type == ANSWER_STATUS &&
        database_choice_parse(arguments[1].bytes, &database)) { /* OK, or QUEUED */
        choice->wanted = choice->selected = database;
    } else if (count == 1 && strcasecmp(name, "reset") == 0 && answer->type != ANSWER_ERROR) {
        *choice = (struct database_choice){.wanted = 0};
    } else if (count == 1 && strcasecmp(name, "multi") == 0 && answer->type != ANSWER_ERROR) {
        choice->in_transaction = true;
        choice->before = choice->wanted;
    } else if (count == 1 && (strcasecmp(name, "exec") == 0 || strcasecmp(name, "discard") == 0)) {
        end_transaction(choice, answer->type == ANSWER_ARRAY);
    }
}

void database_choice_note_disconnect(struct database_choice *choice)
{
    end_transaction(choice, false);
    choice->selected = 0;
}

enum node_connection_result database_choice_apply(struct database_choice *choice,
                                                  struct node_connection *connection,
                                                  const struct deadline *deadline, struct answer *denial)
{
    char number[16];
    const char *const words[] = {"SELECT", number};
    struct answer answer = {0};
    struct server_redirect redirect;
    if (choice->selected == choice->wanted) {
        return NODE_CONNECTION_OK;
    }
    snprintf(number, sizeof number, "%u", choice->wanted);
    enum node_connection_result result = request_ask(connection, words, 2, &answer, deadline);
    if (result != NODE_CONNECTION_OK || answer.type != ANSWER_ERROR) {
        answer_deinit(&answer);
        choice->selected = result == NODE_CONNECTION_OK ? choice->wanted : choice->selected;
        return result;
    }
    struct byte_buffer text = {0};
    text_append_escaped(&text, answer.text, answer.size, false);
    snprintf(connection->error, sizeof connection->error, "SELECT %s: %s", number, text_c_string(&text));
    byte_buffer_deinit(&text);
    if (server_error_classify(&answer, &redirect) != SERVER_ERROR_FINAL) { /* another time, or elsewhere */
        answer_deinit(&answer);
        return NODE_CONNECTION_FAILED;
    }
    *denial = answer;
    return NODE_CONNECTION_DENIED;
}
