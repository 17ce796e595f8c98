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

/* The leader's own word is the newest. Then comes what a node has heard from it, and then a node's own. A
 * standby may be behind. */
static int rank(const struct verdict *verdict, const struct cluster_status_node *node)
{
    const struct node_status_member *own = node_status_find_member(&node->status, node->id);

    return node->id == verdict->leader_id            ? 3
           : verdict->judge_id != verdict->leader_id ? 0
           : own != NULL && own->is_standby          ? 1
                                                     : 2;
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

static void take_own_words(struct judgement *judgement, const struct verdict *verdict)
{
    const struct judgement *said = &verdict->judgement;

    if (judgement_has(said, "cut-off", 0)) {
        judgement_drop_problems(judgement, "no-leader"); /* it speaks of an election */
        judgement_take_problems(judgement, said, "cut-off");
    }
    /* Beside members of 0.6.0, a newer leader still knows of some links. */
    if (verdict->judge_id == verdict->leader_id && said->state != JUDGEMENT_OK &&
        judgement_has(said, "no-link", 0)) {
        judgement_take_problems(judgement, said, "no-link");
        judgement->state = judgement->state == JUDGEMENT_OK ? JUDGEMENT_WARNING : judgement->state;
    }
}

void told_verdicts_merge(const struct told_verdicts *told, struct judgement *judgement)
{
    if (told->best == NULL) {
        for (size_t i = 0; i < told->count; i++) {
            take_own_words(judgement, &told->list[i]);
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
