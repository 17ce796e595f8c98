/* status_advice.c: see status_advice.h. */
#include "status_advice.h"

#include "minimum.h"
#include "progress.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { LINE_BYTES_MAX = JUDGEMENT_TEXT_BYTES_MAX + ADVICE_BYTES_MAX };

struct adviser {
    const struct cluster_status *status;
    void (*take)(void *context, const char *line);
    void *context;
};

static void say(const struct adviser *adviser, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void say(const struct adviser *adviser, const char *format, ...)
{
    char line[LINE_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    adviser->take(adviser->context, line);
}

/* A line of `intro`, and a row about the nodes with these ids. */
static void advise(const struct adviser *adviser, const char *intro, enum advice advice, const char *ids,
                   struct advice_places places)
{
    char nodes[LINE_BYTES_MAX], text[ADVICE_BYTES_MAX];
    snprintf(nodes, sizeof nodes, "node%s %s", strchr(ids, ',') != NULL ? "s" : "", ids);
    places.nodes = nodes;
    say(adviser, "%s%s", intro, advice_format(advice, places, text));
}

static void add_node(const struct cluster_status_node *node, char *names, size_t names_bytes)
{
    size_t used = strlen(names);
    snprintf(names + used, names_bytes - used, "%s%" PRIu64, used > 0 ? ", " : "", node->id);
}

/* "node 3 is low on space. Remove keys, ...": a line for each. */
static void advise_about_problems(const struct adviser *adviser)
{
    const struct judgement *judgement = &adviser->status->judgement;
    for (uint32_t i = 0; i < judgement->problems_count; i++) {
        const struct judgement_problem *problem = &judgement->problems[i];
        say(adviser, "%c%s%s%s", tolower((unsigned char)problem->text[0]), problem->text + 1,
            problem->advice[0] != '\0' ? " " : "", problem->advice);
    }
}

/* What this node says of its connection with that one; "": nothing, or the other one is just away. */
static const char *problem_between(const struct adviser *adviser, const struct cluster_status_node *node,
                                   uint64_t other_id)
{
    const struct cluster_status_node *other = cluster_status_find(adviser->status, other_id);
    const struct node_status_member *member =
        node->reachable ? node_status_find_member(&node->status, other_id) : NULL;
    /* A verdict names what is between members that are up. */
    const bool is_there =
        other != NULL && other->reachable && !(adviser->status->has_verdict && node->is_up && other->is_up);
    return member != NULL && (is_there || strcmp(node->status.role, "forming") == 0) ? member->problem : "";
}

/* Nodes that say the same of one member share a line. */
static void advise_about_connections(const struct adviser *adviser)
{
    const struct cluster_status *status = adviser->status;
    for (size_t k = 0; k < status->count; k++) {
        const uint64_t other_id = status->nodes[k].id;
        for (size_t i = 0; i < status->count; i++) {
            char names[LINE_BYTES_MAX / 2] = "";
            const char *problem = problem_between(adviser, &status->nodes[i], other_id);
            bool is_said = problem[0] == '\0';
            for (size_t j = 0; j < status->count && !is_said; j++) {
                if (strcmp(problem_between(adviser, &status->nodes[j], other_id), problem) == 0) {
                    is_said = j < i;
                    add_node(&status->nodes[j], names, sizeof names);
                }
            }
            if (!is_said) {
                say(adviser, "node%s %s cannot connect to node %" PRIu64 ": %s",
                    strchr(names, ',') != NULL ? "s" : "", names, other_id, problem);
            }
        }
    }
}

/* After a restore, the other nodes would wait for ever with their old settings. A node that joins names no
 * member but itself. */
static void advise_to_join(const struct adviser *adviser)
{
    const struct cluster_status *status = adviser->status;
    const struct cluster_status_node *leader = status->leader;
    const struct node_status_member *own =
        leader == NULL ? NULL : node_status_find_member(&leader->status, leader->id);
    char names[LINE_BYTES_MAX / 2] = "", bus[ENDPOINT_TEXT_BYTES_MAX];
    for (size_t i = 0; own != NULL && i < status->count; i++) {
        const struct cluster_status_node *node = &status->nodes[i];
        if (node->reachable && strcmp(node->status.role, "forming") == 0 && node->status.members_count > 1 &&
            node_status_find_member(&leader->status, node->id) == NULL) {
            add_node(node, names, sizeof names);
        }
    }
    if (names[0] != '\0') {
        char intro[LINE_BYTES_MAX / 2];
        snprintf(intro, sizeof intro, "node %" PRIu64 " has a cluster already. ", leader->id);
        advise(adviser, intro, ADVICE_JOIN_NODES, names,
               (struct advice_places){.address = endpoint_format(&own->bus, bus)});
    }
}

/* Checkpoints keep old pages beside new ones, so a file of up to three times its data would grow again. So
 * would the room that is reserved behind its pages. */
static void advise_about_files(const struct adviser *adviser)
{
    enum { USUAL_TIMES = 3, GAIN_BYTES_MIN = 64 << 20 };
    char names[LINE_BYTES_MAX / 2] = "", size[PROGRESS_SIZE_BYTES_MAX];
    uint64_t gain = 0;
    for (size_t i = 0; i < adviser->status->count; i++) {
        const struct cluster_status_node *node = &adviser->status->nodes[i];
        const uint64_t file = node->status.data_file_bytes, used = node->status.data_used_bytes;
        if (node->reachable && file / USUAL_TIMES > used && file - used >= GAIN_BYTES_MIN) {
            add_node(node, names, sizeof names);
            gain += max_u64(file, node->status.data_disk_bytes) - used;
        }
    }
    if (gain > 0) {
        advise(adviser, "", ADVICE_COMPACT, names,
               (struct advice_places){.size = progress_format_size(gain, size)});
    }
}

/* It is no part of the verdict. A standby behind a firewall is as the manual advises. */
static void say_who_is_not_reached(const struct adviser *adviser)
{
    const struct cluster_status *status = adviser->status;
    char address[ENDPOINT_TEXT_BYTES_MAX];
    for (const struct cluster_status_node *node = status->nodes; node < status->nodes + status->count;
         node++) {
        if (node->is_up && !node->reachable && !node->is_behind_firewall) {
            say(adviser, "kvcli cannot ask node %" PRIu64 "%s%s, but the others hear it: %s", node->id,
                node->address.port != 0 ? " at " : "",
                node->address.port != 0 ? endpoint_format(&node->address, address) : "", node->error);
        }
    }
}

void status_advice_each(const struct cluster_status *status, void (*take)(void *context, const char *line),
                        void *context)
{
    const struct adviser adviser = {.status = status, .take = take, .context = context};
    advise_about_problems(&adviser);
    advise_to_join(&adviser);
    advise_about_connections(&adviser);
    advise_about_files(&adviser);
    say_who_is_not_reached(&adviser);
    if (status->health == CLUSTER_UNREACHABLE && !cluster_status_is_denied(status)) {
        say(&adviser, "%s", advice_rows[ADVICE_ASK_CLUSTER_PORT].text);
    }
}
