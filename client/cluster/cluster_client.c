/* cluster_client.c: executes commands on a cluster. */
#include "cluster_client.h"

#include "blocking_time.h"
#include "master_port.h"
#include "request.h"
#include "server_error.h"
#include "text.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* How one try ended. */
enum attempt_end {
    ATTEMPT_FINISHED,  /* result->outcome is set */
    ATTEMPT_NODE_LOST, /* not executed, or only reads: the node is of no use now, ask the next */
    ATTEMPT_NOT_NOW,   /* not executed: ask later, the next */
    ATTEMPT_TRY_AGAIN, /* not executed: ask the same later, for it leads */
    ATTEMPT_MOVED,     /* not executed: client->position names who to ask */
};

struct execution {
    struct cluster_client *client;
    struct cluster_result *result;
    const struct command_argument *arguments;
    size_t count;
    struct byte_buffer request;
    struct deadline deadline;
    struct endpoint lost;    /* the last node that was lost; result->error says how */
    struct endpoint leader;  /* the one that the last redirect named; port 0: none yet */
    struct endpoint refuser; /* who said `refusal` and has not sent elsewhere since; port 0: nobody */
    bool leader_refuses;     /* the refusal is TRYAGAIN by the leader, of whom nothing else was heard since */
    char refusal[CLUSTER_CLIENT_ERROR_BYTES_MAX /
                 2];     /* the last "not now", or denial; tells more than a lost connection */
    uint64_t refusal_ms; /* how long a node took at most to say "not now" */
    bool is_login;
    bool is_denied;       /* by a node; nobody has let us in since */
    struct answer denial; /* what that one answered, if it did */
};

void cluster_client_init(struct cluster_client *client, const struct endpoint_list *nodes,
                         const struct cluster_client_options *options)
{
    assert(nodes->count > 0 && (options->protocol == 2 || options->protocol == 3));
    *client = (struct cluster_client){
        .options = *options, .nodes = *nodes, .choice = {.wanted = options->database}};
    node_connection_init(&client->connection);
}

void cluster_client_deinit(struct cluster_client *client)
{
    node_connection_deinit(&client->connection);
    command_list_deinit(&client->commands);
}

void cluster_result_deinit(struct cluster_result *result)
{
    answer_deinit(&result->answer);
}

static void result_set_error(struct cluster_result *result, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void result_set_error(struct cluster_result *result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(result->error, sizeof result->error, format, arguments);
    va_end(arguments);
}

/* "host:port: what went wrong" */
static void result_set_connection_error(struct cluster_result *result,
                                        const struct node_connection *connection)
{
    char name[ENDPOINT_TEXT_BYTES_MAX];
    result_set_error(result, "%s: %s", endpoint_format(&connection->peer, name), connection->error);
}

static enum attempt_end execution_finish(struct execution *execution, enum cluster_outcome outcome)
{
    execution->result->outcome = outcome;
    return ATTEMPT_FINISHED;
}

/* The connection failed while nothing that matters was under way. */
static enum attempt_end execution_lose_node(struct execution *execution, enum node_connection_result how)
{
    assert(how != NODE_CONNECTION_OK);
    const struct endpoint *peer = &execution->client->connection.peer;
    /* A try that the end of all time cuts short says less than the one before it with the same node. */
    bool cut_short = how == NODE_CONNECTION_TIMED_OUT && deadline_remaining_ms(&execution->deadline) == 0;
    if (!cut_short || !endpoint_equal(peer, &execution->lost)) {
        result_set_connection_error(execution->result, &execution->client->connection);
        execution->lost = *peer;
    }
    execution->leader_refuses = execution->leader_refuses && cut_short;
    cluster_contact_disconnect(execution->client);
    if (how == NODE_CONNECTION_CANCELLED) {
        return execution_finish(execution, CLUSTER_OUTCOME_CANCELLED);
    }
    return ATTEMPT_NODE_LOST;
}

static enum attempt_end execution_finish_denied(struct execution *execution)
{
    struct cluster_result *result = execution->result;
    result_set_error(result, "%s", execution->refusal);
    answer_deinit(&result->answer);
    result->answer = execution->denial;
    execution->denial = (struct answer){0};
    return execution_finish(execution, CLUSTER_OUTCOME_DENIED);
}

/* The others are asked too: this one may be behind, or its certificate too old. But if it leads, they would
 * only send us back. */
static enum attempt_end execution_take_denial(struct execution *execution, const struct answer *denial)
{
    struct cluster_client *client = execution->client;
    bool leads = endpoint_equal(&execution->leader, &client->connection.peer);
    result_set_connection_error(execution->result, &client->connection);
    snprintf(execution->refusal, sizeof execution->refusal, "%.300s", execution->result->error);
    answer_deinit(&execution->denial);
    execution->denial = *denial;
    execution->is_denied = true;
    execution->leader_refuses = false;
    cluster_contact_disconnect(client);
    return leads ? execution_finish_denied(execution) : ATTEMPT_NODE_LOST;
}

/* The command was sent whole and no answer came. */
static enum attempt_end execution_lose_answer(struct execution *execution, enum node_connection_result how)
{
    struct cluster_client *client = execution->client;
    struct cluster_result *result = execution->result;
    bool may_change = command_list_effect(&client->commands, execution->arguments, execution->count) !=
                      COMMAND_EFFECT_READS;
    if (!may_change) {
        return execution_lose_node(execution, how);
    }
    char name[ENDPOINT_TEXT_BYTES_MAX];
    result_set_error(
        result,
        "the command was sent to %s and then: %s; it may or may not have been executed, and was not sent "
        "again",
        endpoint_format(&client->connection.peer, name), client->connection.error);
    cluster_contact_disconnect(client);
    client->position = (client->position + 1) % client->nodes.count;
    return execution_finish(execution, CLUSTER_OUTCOME_UNKNOWN);
}

static enum attempt_end execution_follow(struct execution *execution, struct server_redirect *redirect)
{
    struct cluster_client *client = execution->client;
    struct cluster_result *result = execution->result;
    char name[ENDPOINT_TEXT_BYTES_MAX];
    if (redirect->target.host[0] == '\0') {
        cluster_contact_fill_host(client, &redirect->target);
    }
    result->redirects++;
    size_t position = endpoint_list_add(&client->nodes, &redirect->target);
    if (position == client->nodes.count) {
        result_set_error(result, "too many nodes: redirected to %s, and %d others are known",
                         endpoint_format(&redirect->target, name), ENDPOINT_LIST_MAX);
        return execution_finish(execution, CLUSTER_OUTCOME_NOT_EXECUTED);
    }
    if (endpoint_equal(&execution->refuser, &client->connection.peer)) {
        execution->refuser = (struct endpoint){.port = 0};
    }
    execution->leader = redirect->target;
    execution->leader_refuses = false;
    if (result->redirects > CLUSTER_CLIENT_REDIRECTS_MAX) {
        if (endpoint_equal(&execution->refuser, &redirect->target)) { /* they agree, but it will not */
            result_set_error(result, "%s", execution->refusal);
            return execution_finish(execution, CLUSTER_OUTCOME_NOT_EXECUTED);
        }
        result_set_error(result,
                         "gave up after %d redirects, the last one to %s: the nodes do not agree on a leader",
                         CLUSTER_CLIENT_REDIRECTS_MAX, endpoint_format(&redirect->target, name));
        return execution_finish(execution, CLUSTER_OUTCOME_NOT_EXECUTED);
    }
    client->position = position;
    return ATTEMPT_MOVED;
}

/* An error's text for a message, without what could steer a terminal. */
static void result_set_server_error(struct cluster_result *result, const struct endpoint *node)
{
    char name[ENDPOINT_TEXT_BYTES_MAX];
    struct byte_buffer text = {0};
    text_append_escaped(&text, result->answer.text, result->answer.size, false);
    result_set_error(result, "%s answered: %s", endpoint_format(node, name), text_c_string(&text));
    byte_buffer_deinit(&text);
}

/* "Not now". TRYAGAIN by the node that a redirect named is the leader's own word: no other can do it, and all
 * would send back there. Of whom no redirect tells, that one may lead no more: the next is asked. (A leader
 * that is cut off, but taken for the leader still, finds out within an election timeout: check-quorum.) */
static enum attempt_end execution_refuse(struct execution *execution, enum server_error error)
{
    struct cluster_result *result = execution->result;
    const struct endpoint *peer = &execution->client->connection.peer;
    result_set_server_error(result, peer);
    snprintf(execution->refusal, sizeof execution->refusal, "%.300s", result->error);
    execution->refuser = *peer;
    execution->leader_refuses = error == SERVER_ERROR_TRY_AGAIN && endpoint_equal(peer, &execution->leader);
    return execution->leader_refuses ? ATTEMPT_TRY_AGAIN : ATTEMPT_NOT_NOW;
}

/* master->target.port is 0 if the connection is not at a replica's port. */
static enum node_connection_result execution_find_master(struct execution *execution,
                                                         struct server_redirect *master)
{
    struct cluster_client *client = execution->client;
    const struct deadline attempt = cluster_contact_attempt_deadline(client, &execution->deadline);
    const enum node_connection_result did = master_port_find(&client->connection, &attempt, &master->target);
    client->may_be_replica = master->target.port != 0;
    return did;
}

/* READONLY would come too late for a transaction, which cannot move, and for a stream of commands. */
static bool execution_must_leave_replica(const struct execution *execution)
{
    const struct cluster_client *client = execution->client;
    const char *name = execution->arguments[0].bytes;
    return client->may_be_replica && !execution->is_login && !client->choice.in_transaction &&
           (client->options.wants_master || strcasecmp(name, "multi") == 0 || strcasecmp(name, "watch") == 0);
}

/* Only at a replica's port is it sure that nothing has run: elsewhere a script may answer so. */
static enum attempt_end execution_judge_readonly(struct execution *execution)
{
    struct server_redirect master = {0};
    if (execution_find_master(execution, &master) != NODE_CONNECTION_OK) {
        cluster_contact_disconnect(execution->client);
    }
    return master.target.port != 0 ? execution_follow(execution, &master)
                                   : execution_finish(execution, CLUSTER_OUTCOME_ANSWERED);
}

static enum attempt_end execution_judge(struct execution *execution)
{
    struct cluster_client *client = execution->client;
    struct cluster_result *result = execution->result;
    struct server_redirect redirect;
    enum server_error error = server_error_classify(&result->answer, &redirect);
    database_choice_note_answer(&client->choice, execution->arguments, execution->count, &result->answer);
    if (client->may_be_replica && !client->choice.in_transaction &&
        server_error_begins(&result->answer, "READONLY ")) {
        return execution_judge_readonly(execution);
    }
    switch (error) {
    case SERVER_ERROR_NONE:
    case SERVER_ERROR_FINAL:
        return execution_finish(execution, CLUSTER_OUTCOME_ANSWERED);
    case SERVER_ERROR_MOVED:
        return execution_follow(execution, &redirect);
    case SERVER_ERROR_NOT_NOW:
    case SERVER_ERROR_TRY_AGAIN:
        return execution_refuse(execution, error);
    case SERVER_ERROR_UNKNOWN:
        result_set_server_error(result, &client->connection.peer);
        return execution_finish(execution, CLUSTER_OUTCOME_UNKNOWN);
    }
    assert(false);
    return ATTEMPT_FINISHED;
}

/* A read may be asked of somebody else, so it does not wait for a stopped node until the very end. */
static struct deadline execution_answer_deadline(const struct execution *execution)
{
    const struct cluster_client *client = execution->client;
    bool reads = command_list_effect(&client->commands, execution->arguments, execution->count) ==
                 COMMAND_EFFECT_READS;
    bool patient = !reads || client->nodes.count == 1;
    return patient ? execution->deadline
                   : deadline_within(&execution->deadline, client->options.timeout_ms / 2);
}

static void execution_expire(struct execution *execution)
{
    struct cluster_result *result = execution->result;
    char reason[CLUSTER_CLIENT_ERROR_BYTES_MAX / 2];
    result->outcome = CLUSTER_OUTCOME_NOT_EXECUTED;
    if (execution->leader_refuses) { /* it was reached */
        result_set_error(result, "%s", execution->refusal);
        return;
    }
    snprintf(reason, sizeof reason, "%.300s",
             execution->refusal[0] != '\0' ? execution->refusal : result->error);
    result_set_error(result, "no leader could be reached within %.1f s; %s",
                     (double)execution->client->options.timeout_ms / 1000, reason);
}

/* A node keeps a command for a while before it says "not now". A write that is sent so late that even this
 * answer would come after the end would have an unknown outcome. */
static bool execution_is_too_late(const struct execution *execution)
{
    const uint64_t answer_ms = execution->refusal_ms + execution->refusal_ms / 4;
    bool may_change = command_list_effect(&execution->client->commands, execution->arguments,
                                          execution->count) != COMMAND_EFFECT_READS;
    return may_change && deadline_remaining_ms(&execution->deadline) < answer_ms;
}

static void execution_note_time(struct execution *execution, enum attempt_end end, uint64_t took_ms)
{
    if ((end == ATTEMPT_NOT_NOW || end == ATTEMPT_TRY_AGAIN) && took_ms > execution->refusal_ms) {
        execution->refusal_ms = took_ms;
    }
}

/* One try with one node. */
static enum attempt_end execution_attempt(struct execution *execution)
{
    struct cluster_client *client = execution->client;
    struct cluster_result *result = execution->result;
    struct answer denial;
    result->node = client->nodes.items[client->position];
    enum node_connection_result did =
        cluster_contact_connect(client, execution->is_login, &execution->deadline, &denial);
    if (did == NODE_CONNECTION_OK && !execution->is_login &&
        !database_choice_is_made_by(&execution->arguments[0])) {
        const struct deadline attempt = cluster_contact_attempt_deadline(client, &execution->deadline);
        did = database_choice_apply(&client->choice, &client->connection, &attempt, &denial);
    }
    if (did == NODE_CONNECTION_DENIED) {
        return execution_take_denial(execution, &denial);
    }
    if (did == NODE_CONNECTION_OK) {
        execution->is_denied = false;
        did = cluster_contact_learn_effect(client, execution->arguments, execution->count,
                                           &execution->deadline);
    }
    struct server_redirect master = {0};
    if (did == NODE_CONNECTION_OK && execution_must_leave_replica(execution)) {
        did = execution_find_master(execution, &master);
    }
    if (did != NODE_CONNECTION_OK) {
        return execution_lose_node(execution, did);
    }
    if (master.target.port != 0) {
        return execution_follow(execution, &master);
    }
    if (execution_is_too_late(execution)) {
        execution_expire(execution);
        return ATTEMPT_FINISHED;
    }
    const uint64_t begun_ms = deadline_clock_ms();
    did = node_connection_send(&client->connection, byte_buffer_front(&execution->request),
                               byte_buffer_size(&execution->request), &execution->deadline);
    if (did != NODE_CONNECTION_OK && did != NODE_CONNECTION_ANSWERED) {
        return execution_lose_node(execution, did);
    }
    bool early = did == NODE_CONNECTION_ANSWERED;
    result->attempts++;
    answer_deinit(&result->answer);
    struct deadline wait = execution_answer_deadline(execution);
    const uint64_t blocks_ms = blocking_time_ms(execution->arguments, execution->count);
    wait.at_ms += blocks_ms;
    did = node_connection_receive(&client->connection, &result->answer, &wait);
    const uint64_t took_ms = deadline_clock_ms() - begun_ms;
    if (did != NODE_CONNECTION_OK) {
        execution->deadline.at_ms += took_ms < blocks_ms ? took_ms : blocks_ms;
        return early ? execution_lose_node(execution, did) : execution_lose_answer(execution, did);
    }
    enum attempt_end end = execution_judge(execution);
    execution_note_time(execution, end, took_ms);
    execution->deadline.at_ms += blocks_ms > 0 && end == ATTEMPT_MOVED ? took_ms : 0;
    if (early) {
        cluster_contact_disconnect(client); /* half a request is in it */
    }
    return end;
}

/* How long to wait before the next try. `failures`: tries in a row that found no node. */
static uint64_t execution_pause_ms(const struct execution *execution, enum attempt_end end, uint32_t failures)
{
    size_t nodes = execution->client->nodes.count;
    uint32_t redirects = execution->result->redirects;
    switch (end) {
    case ATTEMPT_MOVED: /* the first two at once; sixteen take about two seconds, longer than an election */
        return redirects <= 2 ? 0 : redirects <= 4 ? 50 : redirects <= 8 ? 100 : 200;
    case ATTEMPT_NODE_LOST: /* a pause once all have been tried */
        return failures % nodes != 0 ? 0 : failures <= nodes ? 50 : 200;
    case ATTEMPT_NOT_NOW:
    case ATTEMPT_TRY_AGAIN:
        return 100;
    case ATTEMPT_FINISHED:
        break;
    }
    return 0;
}

static void execution_run(struct execution *execution)
{
    struct cluster_client *client = execution->client;
    struct cluster_result *result = execution->result;
    uint32_t failures = 0;
    for (;;) {
        enum attempt_end end = execution_attempt(execution);
        if (end == ATTEMPT_FINISHED) {
            return;
        }
        failures = end == ATTEMPT_NODE_LOST ? failures + 1 : 0;
        if (execution->is_denied && failures >= client->nodes.count) { /* nobody else is there */
            (void)execution_finish_denied(execution);
            return;
        }
        assert(end != ATTEMPT_TRY_AGAIN ||
               endpoint_equal(&client->nodes.items[client->position], &execution->leader));
        if (end != ATTEMPT_MOVED && end != ATTEMPT_TRY_AGAIN) {
            client->position = (client->position + 1) % client->nodes.count;
        }
        switch (deadline_sleep(&execution->deadline, execution_pause_ms(execution, end, failures))) {
        case DEADLINE_READY:
            break;
        case DEADLINE_PASSED:
            execution_expire(execution);
            return;
        case DEADLINE_CANCELLED:
            result->outcome = CLUSTER_OUTCOME_CANCELLED;
            return;
        }
    }
}

/* From now on as who has logged in here. What a node did not tell nobody, it tells now. */
static void client_remember_login(struct cluster_client *client, const struct command_argument *arguments,
                                  size_t count, const struct deadline *deadline)
{
    struct answer denial = {0};
    node_access_remember_login(client->options.access, arguments, count);
    client->is_nobody = false;
    if (!node_access_is_current(client->options.access, &client->connection, deadline) ||
        cluster_contact_introduce(client, deadline, &denial) != NODE_CONNECTION_OK) {
        cluster_contact_disconnect(client);
    }
    answer_deinit(&denial);
}

void cluster_client_execute(struct cluster_client *client, const struct command_argument *arguments,
                            size_t count, struct cluster_result *result)
{
    assert(count > 0);
    *result = (struct cluster_result){.outcome = CLUSTER_OUTCOME_NOT_EXECUTED};
    struct execution execution = {
        .client = client,
        .result = result,
        .arguments = arguments,
        .count = count,
        .deadline = deadline_in(client->options.timeout_ms, client->options.cancel_fd),
        .is_login = node_access_is_login(arguments, count),
    };
    request_append(&execution.request, arguments, count);
    execution_run(&execution);
    byte_buffer_deinit(&execution.request);
    answer_deinit(&execution.denial);
    if (execution.is_login && result->outcome == CLUSTER_OUTCOME_ANSWERED &&
        result->answer.type != ANSWER_ERROR) {
        client_remember_login(client, arguments, count, &execution.deadline);
    }
}

bool cluster_client_learn_commands(struct cluster_client *client, uint64_t timeout_ms)
{
    static const char *const information[] = {"COMMAND"};
    static const char *const documentation[] = {"COMMAND", "DOCS"};
    struct deadline deadline = deadline_in(timeout_ms, client->options.cancel_fd);
    for (size_t tries = 0; tries < client->nodes.count; tries++) {
        struct answer answer = {0};
        enum node_connection_result did = cluster_contact_connect(client, false, &deadline, &answer);
        answer_deinit(&answer);
        if (did == NODE_CONNECTION_OK) {
            did = request_ask(&client->connection, information, 1, &answer, &deadline);
        }
        if (did == NODE_CONNECTION_OK) {
            bool may_ask = answer.type != ANSWER_ERROR;
            command_list_add_information(&client->commands, &answer);
            answer_deinit(&answer);
            if (!may_ask) {
                return false;
            }
            did = request_ask(&client->connection, documentation, 2, &answer, &deadline);
        }
        if (did == NODE_CONNECTION_OK) {
            command_list_add_documentation(&client->commands, &answer);
            answer_deinit(&answer);
            return true;
        }
        cluster_contact_disconnect(client);
        if (did == NODE_CONNECTION_CANCELLED || did == NODE_CONNECTION_DENIED) {
            return false;
        }
        client->position = (client->position + 1) % client->nodes.count;
    }
    return false;
}
