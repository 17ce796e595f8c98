/* told_verdicts.c: see told_verdicts.h. */
#include "told_verdicts.h"

#include "allocate.h"

#include <stdlib.h>
#include <string.h>

static bool is_of_cluster(const struct cluster_status_node *node, const struct cluster_status_node *authority)
{
    return node->reachable && strcmp(node->status.cluster_id, authority->status.cluster_id) == 0;
}

/* A node is in a later term, or the one that is said to lead denies it. */
static bool is_outdated(const struct verdict *verdict, const struct cluster_status_node *nodes, size_t count,
                        const struct cluster_status_node *authority)
{
    for (const struct cluster_status_node *node = nodes; node < nodes + count; node++) {
        if (is_of_cluster(node, authority) &&
            (node->status.term > verdict->term ||
             (node->id == verdict->leader_id && strcmp(node->status.role, "leader") != 0))) {
            return true;
        }
    }
    return false;
}

/* The leader's own word is the newest. Then comes what a node has heard from it, and then a node's own. */
static int rank(const struct verdict *verdict, const struct cluster_status_node *node)
{
    return node->id == verdict->leader_id ? 3 : verdict->judge_id == verdict->leader_id ? 2 : 1;
}

void told_verdicts_init(struct told_verdicts *told, const struct cluster_status_node *nodes, size_t count,
                        const struct cluster_status_node *authority)
{
    bool are_links_checked = true;

    *told = (struct told_verdicts){.list = allocate_resized(NULL, count, sizeof *told->list)};
    for (const struct cluster_status_node *node = nodes; authority != NULL && node < nodes + count; node++) {
        struct verdict *verdict = &told->list[told->count];

        if (!is_of_cluster(node, authority)) {
            continue;
        }
        if (!verdict_read(verdict, node->status.verdict, node->status.verdict_size)) {
            are_links_checked = false;
            continue;
        }
        told->count++;
        are_links_checked = are_links_checked && verdict->are_links_checked;
        if (verdict->leader_id != 0 && !is_outdated(verdict, nodes, count, authority) &&
            (told->best == NULL || rank(verdict, node) > rank(told->best, told->witness))) {
            told->best = verdict;
            told->witness = node;
        }
    }
    if (!are_links_checked) {
        told->best = NULL;
    }
}

void told_verdicts_deinit(struct told_verdicts *told)
{
    free(told->list);
}

bool told_verdicts_say_up(const struct told_verdicts *told, uint64_t node_id)
{
    for (size_t i = 0; i < told->count; i++) {
        if (verdict_says_up(&told->list[i], node_id)) {
            return true;
        }
    }
    return false;
}

void told_verdicts_merge(const struct told_verdicts *told, struct judgement *judgement)
{
    if (told->best == NULL) {
        for (size_t i = 0; i < told->count; i++) {
            judgement_take_problems(judgement, &told->list[i].judgement, "cut-off");
        }
        return;
    }
    struct judgement *own = allocate_copy(judgement, sizeof *judgement);

    *judgement = told->best->judgement;
    judgement_take_problems(judgement, own, "read-failed");
    judgement_take_problems(judgement, own, "gateway-lost"); /* a leader that was restarted has forgotten */
    judgement_take_problems(judgement, own, "setting-differs");
    free(own);
}
