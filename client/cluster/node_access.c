/* node_access.c: see node_access.h. */
#include "node_access.h"

#include "allocate.h"
#include "request.h"
#include "server_error.h"
#include "text.h"
#include "typed_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

void node_access_deinit(struct node_access *access)
{
    node_tls_context_destroy(access->tls);
    free(access->user);
    free(access->password);
    *access = (struct node_access){0};
}

void node_access_set_user(struct node_access *access, const char *user, const char *password)
{
    char *new_user = user == NULL ? NULL : allocate_copy(user, strlen(user));
    char *new_password = allocate_copy(password, strlen(password));
    free(access->user);
    free(access->password);
    access->user = new_user;
    access->password = new_password;
}

/* ---- what a node says ------------------------------------------------------------------------ */

static bool answer_has_code(const struct answer *answer, const char *code)
{
    size_t size = strlen(code);
    return answer->type == ANSWER_ERROR && server_error_code_size(answer) == size &&
           memcmp(answer->text, code, size) == 0;
}

bool node_access_is_denied(const struct answer *answer)
{
    return answer_has_code(answer, "NOAUTH") || answer_has_code(answer, "WRONGPASS") ||
           answer_has_code(answer, "DENIED") || server_error_begins(answer, "ERR this port speaks TLS");
}

bool node_access_is_refused(const struct answer *answer)
{
    return node_access_is_denied(answer) || answer_has_code(answer, "NOPERM");
}

/* Servers without passwords say so in these ways; older ones do not know the command. */
static bool wants_no_password(const struct answer *answer)
{
    return server_error_begins(answer, "ERR AUTH <password> called without any password configured") ||
           server_error_begins(answer, "ERR Client sent AUTH, but no password is set") ||
           server_error_begins(answer, "ERR unknown command");
}

/* ---- logging in ------------------------------------------------------------------------------ */

static enum node_connection_result access_judge(struct node_connection *connection, struct answer *answer,
                                                struct answer *denial)
{
    if (answer->type != ANSWER_ERROR || wants_no_password(answer)) {
        answer_deinit(answer);
        return NODE_CONNECTION_OK;
    }
    struct byte_buffer text = {0};
    text_append_escaped(&text, answer->text, answer->size, false);
    node_connection_close(connection);
    snprintf(connection->error, sizeof connection->error, "%s%s", text_c_string(&text),
             answer_has_code(answer, "CLUSTERDOWN")
                 ? ". Without a majority, it takes only passwords that it knows"
                 : "");
    byte_buffer_deinit(&text);
    if (!node_access_is_denied(answer)) { /* as when it has too many clients */
        answer_deinit(answer);
        return NODE_CONNECTION_FAILED;
    }
    *denial = *answer;
    return NODE_CONNECTION_DENIED;
}

static enum node_connection_result log_in(const struct node_access *access,
                                          struct node_connection *connection, const struct deadline *deadline,
                                          struct answer *denial)
{
    const char *const words[] = {"AUTH", access->user != NULL ? access->user : access->password,
                                 access->password};
    struct answer answer = {0};
    const enum node_connection_result result =
        request_ask(connection, words, access->user != NULL ? 3 : 2, &answer, deadline);
    if (answer_has_code(&answer, "WRONGPASS") && typed_text_has_outer_blank(access->password)) {
        char *longer = allocate_format("%s " TYPED_TEXT_BLANK_IN_PASSWORD, answer.text);
        answer_deinit(&answer);
        answer = (struct answer){.type = ANSWER_ERROR, .text = longer, .size = strlen(longer)};
    }
    return result == NODE_CONNECTION_OK ? access_judge(connection, &answer, denial) : result;
}

static enum node_connection_result check_cluster(const struct node_access *access,
                                                 struct node_connection *connection,
                                                 const struct deadline *deadline, struct answer *denial)
{
    static const char *const INFO[] = {"INFO", "raft"}, *const STATUS[] = {"RAFT", "STATUS"};
    struct answer answer = {0};
    if (access->clusters == NULL) {
        return NODE_CONNECTION_OK;
    }
    enum node_connection_result result =
        request_ask(connection, access->clusters->asks_by_info ? INFO : STATUS, 2, &answer, deadline);
    if (node_access_is_denied(&answer) || server_error_begins(&answer, "ERR max number of clients")) {
        return access_judge(connection, &answer, denial);
    }
    if (answer_has_text(&answer) && !known_clusters_admit(access->clusters, answer.text)) {
        node_connection_close(connection);
        snprintf(connection->error, sizeof connection->error, REPLACED_CLUSTERS_PROBLEM);
        result = NODE_CONNECTION_FAILED;
    }
    answer_deinit(&answer);
    return result;
}

bool node_access_is_current(const struct node_access *access, struct node_connection *connection,
                            const struct deadline *deadline)
{
    struct answer denial = {0};
    const bool is_current = check_cluster(access, connection, deadline, &denial) == NODE_CONNECTION_OK;
    answer_deinit(&denial);
    return is_current;
}

enum node_connection_result node_access_open(const struct node_access *access,
                                             struct node_connection *connection, const struct endpoint *peer,
                                             const struct deadline *deadline, struct answer *denial)
{
    enum node_connection_result result = node_connection_open(connection, peer, access->tls, deadline);
    *denial = (struct answer){0};
    if (result == NODE_CONNECTION_OK && access->password != NULL &&
        (access->also_at_sockets || !endpoint_is_socket(peer))) {
        result = log_in(access, connection, deadline, denial);
    }
    return result == NODE_CONNECTION_OK ? check_cluster(access, connection, deadline, denial) : result;
}

/* ---- logins that somebody types -------------------------------------------------------------- */

/* Where user and password stand; the user may be missing: NULL. False: it is no login. */
static bool find_login(const struct command_argument *arguments, size_t count, const char **user,
                       const char **password)
{
    if (strcasecmp(arguments[0].bytes, "auth") == 0 && (count == 2 || count == 3)) {
        *user = count == 3 ? arguments[1].bytes : NULL;
        *password = arguments[count - 1].bytes;
        return true;
    }
    for (size_t i = 2; strcasecmp(arguments[0].bytes, "hello") == 0 && i + 2 < count; i++) {
        if (strcasecmp(arguments[i].bytes, "auth") == 0) {
            *user = arguments[i + 1].bytes;
            *password = arguments[i + 2].bytes;
            return true;
        }
    }
    return false;
}

bool node_access_is_login(const struct command_argument *arguments, size_t count)
{
    const char *user, *password;
    return find_login(arguments, count, &user, &password);
}

void node_access_remember_login(struct node_access *access, const struct command_argument *arguments,
                                size_t count)
{
    const char *user, *password;
    if (find_login(arguments, count, &user, &password)) {
        node_access_set_user(access, user, password);
        access->also_at_sockets = true;
    }
}
