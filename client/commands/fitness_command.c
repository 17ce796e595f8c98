/* fitness_command.c: see fitness_command.h. */
#include "fitness_command.h"

#include "allocate.h"
#include "cluster_status.h"
#include "fitness.h"
#include "leftovers.h"
#include "status_command.h"
#include "text.h"

#include <stdlib.h>
#include <string.h>

static bool is_voter(const struct node_status_member *member)
{
    return member != NULL && strcmp(member->kind, "voter") == 0;
}

/* A standby behind a firewall is as the manual advises. */
static void add_node(struct fitness *fitness, const struct cluster_status *status,
                     const struct cluster_status_node *node)
{
    char address[ENDPOINT_TEXT_BYTES_MAX];

    if (node->reachable && fitness->count < NODE_VIEW_MEMBERS_MAX) {
        fitness->nodes[fitness->count++] = (struct fitness_node){
            node->id, is_voter(node_status_find_member(&node->status, node->id)), node->status.machine};
    } else if (!node->is_behind_firewall && (node->id != 0 || status->leader == NULL)) {
        judgement_note(&fitness->findings, "not-checked", node->id, ADVICE_NONE, "%s cannot be asked: %s.",
                       endpoint_format(&node->address, address), node->error);
    }
}

static void judge(struct fitness *fitness, const struct cluster_status *status)
{
    const struct cluster_status_node *authority = cluster_status_authority(status->nodes, status->count);
    uint32_t voters_count = 0;

    fitness->findings = status->judgement;
    for (size_t i = 0; i < status->count; i++) {
        add_node(fitness, status, &status->nodes[i]);
    }
    if (status->health != CLUSTER_HEALTHY && fitness->findings.problems_count == 0) {
        judgement_note(&fitness->findings, "not-healthy", 0, ADVICE_RUN_STATUS,
                       "The cluster is not healthy.");
    }
    fitness_judge_machines(fitness);
    if (authority == NULL) {
        return;
    }
    const struct node_status *told = &authority->status;

    for (size_t i = 0; i < told->members_count; i++) {
        voters_count += is_voter(&told->members[i]);
    }
    fitness_judge_cluster(fitness, voters_count,
                          told->offsite_backup_ms == 0
                              ? UINT64_MAX
                              : archive_age_ms(told->offsite_backup_ms, told->wall_clock_ms),
                          told->offsite_unconfirmed != 0);
}

int fitness_command_run(const struct options *options, FILE *out)
{
    struct cluster_status *status = allocate_zeroed(1, sizeof *status);
    struct fitness *fitness = allocate_zeroed(1, sizeof *fitness);
    struct endpoint_list nodes = options->nodes;
    struct byte_buffer text = {0};
    const uint64_t timeout_ms = options->timeout_given ? options->timeout_ms : STATUS_NODE_TIMEOUT_MS;

    cluster_status_collect(status, &nodes, options->access, timeout_ms);
    cluster_status_try_read(status, options->access);
    judge(fitness, status);
    leftovers_find(&fitness->findings, status, options->access, timeout_ms, stderr);
    fitness_write(fitness, options->output == OUTPUT_JSON, &text);
    text_write(&text, out);
    int exit_code = status_command_exit_code(status);

    if (exit_code == EXIT_CODE_OK && fitness->findings.problems_count > 0) {
        exit_code = EXIT_CODE_SERVER_ERROR;
    }
    byte_buffer_deinit(&text);
    free(fitness);
    free(status);
    return exit_code;
}
