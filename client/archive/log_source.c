/* log_source.c: see log_source.h. */
#include "log_source.h"

#include "allocate.h"
#include "archive_state.h"
#include "cluster_status.h"
#include "minimum.h"
#include "request.h"
#include "server_error.h"
#include "status_command.h"
#include "text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { BARRIER_MS = 200, OFFSITE_MS = 1000, STUCK_MS_MAX = 10000, HEX_DIGITS = 16, SHOWN_BYTES_MAX = 300 };

void log_source_init(struct log_source *source, const struct options *options, int cancel_fd)
{
    *source = (struct log_source){.options = options, .cancel_fd = cancel_fd, .nodes = options->nodes};
    node_connection_init(&source->connection);
    source->connection.idle_ms = options->timeout_ms; /* a large entry may take longer as a whole */
}

void log_source_deinit(struct log_source *source)
{
    node_connection_deinit(&source->connection);
    archive_members_deinit(&source->members);
}

/* ---- one node ------------------------------------------------------------------------------------ */

static int fail(struct log_source *source, const struct endpoint *node, int exit_code, const char *why)
{
    char name[ENDPOINT_TEXT_BYTES_MAX];
    (void)snprintf(source->problem, sizeof source->problem, "%s: %s", endpoint_format(node, name), why);
    node_connection_close(&source->connection);
    return exit_code;
}

/* TLS may fail for a while: renewed certificates reach the nodes and this program at different times. */
static int fail_connection(struct log_source *source, const struct endpoint *node,
                           enum node_connection_result result)
{
    enum { RENEWAL_MS = 5 * 60 * 1000 };
    const bool may_pass = source->answered_ms != 0 && deadline_clock_ms() < source->answered_ms + RENEWAL_MS;
    return fail(source, node,
                result == NODE_CONNECTION_CANCELLED             ? EXIT_CODE_INTERRUPTED
                : result == NODE_CONNECTION_DENIED && !may_pass ? EXIT_CODE_DENIED
                                                                : EXIT_CODE_NOT_EXECUTED,
                source->connection.error);
}

/* It is about the state of that node, such as damage that it is going to repair. */
static bool is_passing(const struct answer *answer)
{
    return !server_error_begins(answer, "ERR ") || strstr(answer->text, "ask another one") != NULL;
}

static int fail_answer(struct log_source *source, const struct endpoint *node, const struct answer *answer)
{
    struct byte_buffer text = {0};
    text_append_escaped(&text, answer->text, (size_t)min_u64(answer->size, SHOWN_BYTES_MAX), false);
    if (server_error_begins(answer, "ERR unknown subcommand")) {
        text_append(&text, " This node is too old for an archive: upgrade it");
    }
    const int exit_code = fail(source, node,
                               node_access_is_refused(answer) ? EXIT_CODE_DENIED
                               : is_passing(answer)           ? EXIT_CODE_NOT_EXECUTED
                                                              : EXIT_CODE_SERVER_ERROR,
                               text_c_string(&text));
    byte_buffer_deinit(&text);
    return exit_code;
}

static int ask(struct log_source *source, const struct endpoint *node, const char *const *words, size_t count,
               struct answer *answer)
{
    const struct deadline deadline = deadline_in(source->options->timeout_ms, source->cancel_fd);
    answer_deinit(answer);
    const enum node_connection_result result =
        request_ask(&source->connection, words, count, answer, &deadline);
    if (result != NODE_CONNECTION_OK) {
        return fail_connection(source, node, result);
    }
    return answer->type == ANSWER_ERROR ? fail_answer(source, node, answer) : EXIT_CODE_OK;
}

static bool is_count(const struct answer *answer)
{
    return answer != NULL && answer->type == ANSWER_INTEGER && answer->integer >= 0;
}

static bool read_hex(const struct answer *answer, uint64_t *numbers, size_t count)
{
    if (answer == NULL || answer->type != ANSWER_STRING || answer->size != count * HEX_DIGITS ||
        strspn(answer->text, "0123456789abcdef") != answer->size) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        char digits[HEX_DIGITS + 1] = "";
        memcpy(digits, answer->text + i * HEX_DIGITS, HEX_DIGITS);
        numbers[i] = strtoull(digits, NULL, 16);
    }
    return true;
}

static bool is_entry(const struct answer *entry)
{
    const struct answer *fields = entry->elements;
    return entry->count == 4 && is_count(&fields[0]) && is_count(&fields[1]) &&
           fields[1].integer <= UINT8_MAX && is_count(&fields[2]) && fields[3].type == ANSWER_STRING &&
           fields[3].size <= ARCHIVE_ENTRY_BYTES_MAX;
}

static bool read_part(struct log_part *part, uint64_t cluster_id[2])
{
    const struct answer *first = answer_map_find(&part->answer, "first_index");
    const struct answer *applied = answer_map_find(&part->answer, "applied_index");
    const struct answer *entries = answer_map_find(&part->answer, "entries");
    if (!is_count(first) || !is_count(applied) || entries == NULL ||
        (part->from == 0 && entries->count > 0) ||
        !read_hex(answer_map_find(&part->answer, "cluster_id"), cluster_id, 2) ||
        !read_hex(answer_map_find(&part->answer, "digest"), &part->digest, 1)) {
        return false;
    }
    part->first_index = (uint64_t)first->integer;
    part->applied_index = (uint64_t)applied->integer;
    part->entries = entries->elements;
    part->count = entries->count;
    for (size_t i = 0; i < part->count; i++) {
        if (!is_entry(&part->entries[i])) {
            return false;
        }
    }
    return true;
}

struct archive_entry log_part_entry(const struct log_part *part, size_t i)
{
    const struct answer *fields = part->entries[i].elements;
    return (struct archive_entry){.index = part->from + i,
                                  .term = (uint64_t)fields[0].integer,
                                  .type = (uint8_t)fields[1].integer,
                                  .time_ms = (uint64_t)fields[2].integer,
                                  .has_digest = part->from + i == part->applied_index,
                                  .digest = part->digest,
                                  .bytes = (const uint8_t *)fields[3].text,
                                  .size = (uint32_t)fields[3].size};
}

static int check_part(struct log_source *source, const struct endpoint *node, struct log_part *part)
{
    uint64_t cluster_id[2];
    if (!read_part(part, cluster_id)) {
        return fail(source, node, EXIT_CODE_SERVER_ERROR, "an answer that makes no sense here");
    }
    uint64_t origin = 0;
    const bool has_origin = read_hex(answer_map_find(&part->answer, "origin"), &origin, 1);
    if (source->cluster_id[0] != 0 && memcmp(source->cluster_id, cluster_id, sizeof cluster_id) != 0) {
        source->meets_restored |= has_origin && origin == source->origin;
        return fail(source, node, EXIT_CODE_SERVER_ERROR,
                    "it belongs to another cluster than this archive, and needs a new directory");
    }
    if (source->known_index > part->applied_index) {
        source->meets_restored = true;
        return fail(source, node, EXIT_CODE_SERVER_ERROR, "it lacks entries that this archive has");
    }
    source->origin = has_origin ? origin : source->origin;
    memcpy(source->cluster_id, cluster_id, sizeof cluster_id);
    if (part->count > 0 || part->from == 0 || part->from > part->applied_index) {
        source->moved_ms = deadline_clock_ms();
    } else if (deadline_clock_ms() - source->moved_ms > STUCK_MS_MAX) {
        return fail(source, node, EXIT_CODE_NOT_EXECUTED, "its log on disk does not grow");
    }
    return EXIT_CODE_OK;
}

/* DBSIZE is linearizable. So a node that is cut off fails, and any other one has applied all that was
 * acknowledged before. It costs the leader a round of heartbeats, so parts in quick succession share one. */
static int fetch_here(struct log_source *source, uint64_t complete_ms, struct log_part *part)
{
    static const char *const barrier[] = {"DBSIZE"};
    const struct endpoint node = source->connection.peer;
    char from[24], behind[24];
    const char *const words[] = {"RAFT", "LOG", from, behind};
    int exit_code = EXIT_CODE_OK;
    if (deadline_clock_ms() - source->barrier_ms >= BARRIER_MS) {
        source->barrier_ms = deadline_clock_ms();
        exit_code = ask(source, &node, barrier, 1, &part->answer);
    }
    part->asked_ms = source->barrier_ms;
    if (exit_code == EXIT_CODE_OK) {
        (void)snprintf(from, sizeof from, "%" PRIu64, part->from);
        (void)snprintf(behind, sizeof behind, "%" PRIu64,
                       complete_ms == 0 ? ARCHIVE_CANNOT_BE_RESTORED : source->answered_ms - complete_ms);
        exit_code = ask(source, &node, words, 4, &part->answer);
        source->answered_ms = deadline_clock_ms();
    }
    return exit_code == EXIT_CODE_OK ? check_part(source, &node, part) : exit_code;
}

static int fetch_at(struct log_source *source, const struct endpoint *node, uint64_t complete_ms,
                    struct log_part *part)
{
    const struct deadline deadline = deadline_in(source->options->timeout_ms, source->cancel_fd);
    struct answer denial;
    node_connection_close(&source->connection);
    const enum node_connection_result result =
        node_access_open(source->options->access, &source->connection, node, &deadline, &denial);
    answer_deinit(&denial);
    source->moved_ms = deadline_clock_ms();
    source->barrier_ms = 0;
    source->connections_count++;
    return result == NODE_CONNECTION_OK ? fetch_here(source, complete_ms, part)
                                        : fail_connection(source, node, result);
}

/* ---- which node ---------------------------------------------------------------------------------- */

enum rank { RANK_FOLLOWER, RANK_LEADER, RANK_STANDBY, RANK_TROUBLED, RANK_FAILED, RANK_UNREACHABLE };

static enum rank rank_of(const struct cluster_status_node *node, const struct endpoint *failed)
{
    return !node->answered && !node->denied         ? RANK_UNREACHABLE
           : endpoint_equal(&node->address, failed) ? RANK_FAILED
           : node->troubled || !node->reachable     ? RANK_TROUBLED
           : node->is_standby                       ? RANK_STANDBY
           : node->is_leader                        ? RANK_LEADER
                                                    : RANK_FOLLOWER;
}

static void list_nodes(struct log_source *source, const struct endpoint *failed, struct endpoint_list *list)
{
    const struct options *options = source->options;
    if (options->from_given) {
        (void)endpoint_list_add(list, &options->from);
        return;
    }
    struct cluster_status *status = allocate_zeroed(1, sizeof *status);
    const uint64_t timeout_ms = options->timeout_given ? options->timeout_ms : STATUS_NODE_TIMEOUT_MS;
    for (size_t i = 0; i < options->nodes.count; i++) { /* they may have been left out for a stranger */
        (void)endpoint_list_add(&source->nodes, &options->nodes.items[i]);
    }
    cluster_status_collect(status, &source->nodes, options->access, timeout_ms);
    if (archive_members_try_return(&source->members, status, &source->nodes, timeout_ms, source->cancel_fd)) {
        cluster_status_collect(status, &source->nodes, options->access, timeout_ms);
    } else {
        while (archive_members_try_add(&source->members, status, &source->nodes, timeout_ms,
                                       source->cancel_fd)) {
            cluster_status_collect(status, &source->nodes, options->access, timeout_ms);
        }
    }
    for (int rank = RANK_FOLLOWER; rank < RANK_UNREACHABLE; rank++) {
        for (size_t i = 0; i < status->count; i++) {
            if ((int)rank_of(&status->nodes[i], failed) == rank) {
                (void)endpoint_list_add(list, &status->nodes[i].address);
            }
        }
    }
    free(status);
}

static bool has_them(const struct log_part *part)
{
    return part->from == 0 || part->from >= part->first_index;
}

/* A refusal counts only if no node may serve later, or if it comes from a restored node. */
static int fetch_anywhere(struct log_source *source, uint64_t complete_ms, struct log_part *part)
{
    const struct endpoint failed =
        source->looks_again ? (struct endpoint){.port = 0} : source->connection.peer;
    struct endpoint_list list = {.count = 0};
    const struct endpoint *lacking = NULL;
    int exit_code = EXIT_CODE_NOT_EXECUTED;
    bool may_pass = false;
    source->meets_restored = false; /* only behind a new DBSIZE: a repair may set a node back for a moment */
    list_nodes(source, &failed, &list);
    (void)snprintf(source->problem, sizeof source->problem, "no kvd answers at the addresses asked");
    for (size_t i = 0; i < list.count; i++) {
        exit_code = fetch_at(source, &list.items[i], complete_ms, part);
        if (exit_code == EXIT_CODE_INTERRUPTED || (exit_code == EXIT_CODE_OK && has_them(part))) {
            return exit_code;
        }
        lacking = lacking == NULL && exit_code == EXIT_CODE_OK ? &list.items[i] : lacking;
        may_pass = may_pass || exit_code == EXIT_CODE_NOT_EXECUTED;
    }
    return lacking != NULL          ? fetch_at(source, lacking, complete_ms, part)
           : source->meets_restored ? EXIT_CODE_SERVER_ERROR
           : may_pass               ? EXIT_CODE_NOT_EXECUTED
                                    : exit_code;
}

/* An entry without commands shows a new leader or other members. */
static bool shows_change(const struct log_part *part)
{
    for (size_t i = 0; i < part->count; i++) {
        if (log_part_entry(part, i).time_ms == 0) {
            return true;
        }
    }
    return false;
}

/* A node tells its clock once it knows of an archive. */
static void read_node_clock(struct log_source *source, const struct deadline *deadline)
{
    static const char field[] = "\nwall_clock_ms:";
    const char *const words[] = {"RAFT", "STATUS"};
    struct answer answer = {0};
    if (request_ask(&source->connection, words, 2, &answer, deadline) != NODE_CONNECTION_OK) {
        node_connection_close(&source->connection);
    }
    const char *line = answer.text == NULL ? NULL : strstr(answer.text, field);
    if (line != NULL) {
        source->node_offset_ms = strtoull(line + strlen(field), NULL, 10) - deadline_clock_ms();
    }
    answer_deinit(&answer);
}

bool log_source_tell_offsite(struct log_source *source, uint64_t complete_ms)
{
    if (source->connection.fd < 0 || source->answered_ms < source->offsite_told_ms + OFFSITE_MS) {
        return true;
    }
    const struct deadline deadline = deadline_in(source->options->timeout_ms, source->cancel_fd);
    const bool was_refused = source->is_offsite_refused;
    struct answer answer = {0};
    char behind[24];
    const char *const words[] = {"RAFT", "OFFSITE", "ARCHIVE", behind};
    (void)snprintf(behind, sizeof behind, "%" PRIu64,
                   complete_ms == 0 ? ARCHIVE_CANNOT_BE_RESTORED : source->answered_ms - complete_ms);
    source->offsite_told_ms = source->answered_ms;
    if (request_ask(&source->connection, words, 4, &answer, &deadline) != NODE_CONNECTION_OK) {
        node_connection_close(&source->connection);
    } else {
        read_node_clock(source, &deadline);
    }
    source->is_offsite_refused =
        node_access_is_refused(&answer) || server_error_begins(&answer, "ERR unknown subcommand");
    (void)snprintf(source->problem, sizeof source->problem, "%s",
                   node_access_is_refused(&answer) ? "its user needs +raft|offsite"
                                                   : "the node is older than 0.6.0");
    answer_deinit(&answer);
    return was_refused || !source->is_offsite_refused;
}

void log_source_hurry(struct log_source *source, int cancel_fd)
{
    source->cancel_fd = cancel_fd;
    source->barrier_ms = 0;
}

int log_source_fetch(struct log_source *source, uint64_t from, uint64_t complete_ms, struct log_part *part)
{
    *part = (struct log_part){.from = from};
    source->meets_restored = false;
    const uint64_t connections_count = source->connections_count;
    const bool stays = source->connection.fd >= 0 && (!source->looks_again || source->must_stay);
    int exit_code = stays ? fetch_here(source, complete_ms, part) : EXIT_CODE_NOT_EXECUTED;
    if (exit_code != EXIT_CODE_INTERRUPTED && (exit_code != EXIT_CODE_OK || !has_them(part))) {
        exit_code = fetch_anywhere(source, complete_ms, part);
    }
    const bool is_new = source->connections_count != connections_count;
    const bool has_changed = exit_code == EXIT_CODE_OK && shows_change(part);
    source->looks_again = has_changed || (exit_code == EXIT_CODE_OK && source->looks_again && !is_new);
    if (exit_code == EXIT_CODE_OK) {
        const struct deadline deadline = deadline_in(source->options->timeout_ms, source->cancel_fd);
        archive_members_follow(&source->members, &source->connection, is_new || has_changed, &deadline);
    }
    return exit_code;
}
