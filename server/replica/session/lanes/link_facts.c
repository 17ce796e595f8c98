/* link_facts.c: see link_facts.h. */
#include "link_facts.h"

#include "allocate.h"
#include "replica_state.h"
#include "statistics.h"

#include <stdlib.h>
#include <string.h>

void link_facts_take(struct gateway_link *link, struct argument bytes)
{
    struct gateway_facts facts;
    if (!load_report_take_facts(&bytes, &facts)) {
        return;
    }
    if (link->client->info.user != NULL) { /* a certificate may have chosen it */
        gateway_facts_set_user(&facts, link->client->info.user);
    }
    facts.id = link->is.id;
    facts.generation = link->is.generation;
    link->client->replica->sessions->links->has_new_facts |=
        link->facts.id == 0 || facts.is_lost_at_restart != link->facts.is_lost_at_restart ||
        strcmp(facts.user, link->facts.user) != 0 || strcmp(facts.cas, link->facts.cas) != 0;
    link->facts = facts;
}

static int compare_names(const void *one, const void *other)
{
    return strcmp((*(const struct gateway_link *const *)one)->is.name,
                  (*(const struct gateway_link *const *)other)->is.name);
}

void link_facts_tick(struct replica *replica)
{
    struct links *links = replica->sessions->links;
    const struct gateway_link **told = NULL;
    uint32_t count = 0, capacity = 0;
    if (!links->has_new_facts) {
        return;
    }
    FOR_EACH_LINK (link, replica) {
        if (link->facts.id != 0) {
            told = allocate_reserve(told, &capacity, count + 1, sizeof(const struct gateway_link *));
            told[count++] = link;
        }
    }
    if (count > NODE_VIEW_GATEWAYS_MAX) {
        qsort(told, count, sizeof(const struct gateway_link *), compare_names);
    }
    byte_buffer_deinit(&links->facts);
    for (uint32_t i = 0; i < count && i < NODE_VIEW_GATEWAYS_MAX; i++) {
        load_report_write_facts(&links->facts, &told[i]->facts);
    }
    replica->statistics->load.gateways.facts = argument_of_buffer(&links->facts);
    links->has_new_facts = false;
    free(told);
}

void link_facts_fill_view(const struct replica *replica, struct node_view *view)
{
    for (uint32_t i = 0; i < view->gateways_count && i < NODE_VIEW_GATEWAYS_MAX; i++) {
        /* Two gateways may have one name. But the view borrows each name from its gateway's record. */
        const struct gateway_record *record =
            (const void *)(view->gateways[i].name - offsetof(struct gateway_record, name));
        const struct gateway_facts *facts =
            load_history_find_facts(&replica->statistics->load.history, record->node_id, record->id);
        view->gateway_facts[i] = facts != NULL && facts->generation == record->generation ? facts : NULL;
    }
}
