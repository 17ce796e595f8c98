/* geo_search.c: GEOSEARCH, GEORADIUS and their like: the places within an area. */
#include "geo_rows.h"

#include "geo_query.h"
#include "geo_words.h"
#include "item_limits.h"
#include "map_pace.h"
#include "sorted_set_bounds.h"
#include "sorted_set_members.h"

#include <stdlib.h>

struct hit {
    double distance_m;
    uint32_t number; /* among the items */
    int order;       /* of the query */
};

struct search {
    struct command_context *context;
    struct geo_query query;
    struct item_list items;
    struct byte_buffer hits;
};

static bool goes_on(const struct search *search)
{
    return search->context->refusal == NULL &&
           (!search->query.takes_any || search->items.count < (uint64_t)search->query.count);
}

/* To work out a distance takes as long as to look an element up. */
static void look_at(struct search *search, const struct item *item)
{
    const struct geo_place place = geo_place_of_score(score_read(item->b.bytes));
    struct hit hit = {.number = (uint32_t)search->items.count, .order = search->query.order};
    if (!items_may_read(search->context, item->a.size + item->b.size)) {
        return;
    }
    if (!geo_area_may_hold(&search->query.area, place)) {
        (void)items_may_look_at(search->context, 1);
    } else if (items_may_look_up(search->context, 1) &&
               geo_area_holds(&search->query.area, place, &hit.distance_m) &&
               items_may_keep(search->context, 1, item->a.size + item->b.size)) {
        item_list_add(&search->items, item);
        byte_buffer_append(&search->hits, &hit, sizeof hit);
    }
}

static void find_hits(struct search *search, struct collection *it)
{
    struct geo_range ranges[GEO_AREA_RANGES_MAX];
    const size_t ranges_count = geo_area_cover(&search->query.area, ranges);
    struct collection_walk walk;
    struct item item;
    for (size_t i = 0; i < ranges_count && goes_on(search); i++) {
        const struct sorted_set_bounds bounds = {SORTED_SET_BY_SCORE,
                                                 {.mark = '[', .score = ranges[i].first},
                                                 {.mark = '(', .score = ranges[i].end}};
        uint64_t first, count = sorted_set_bounds_find(&bounds, it, &first);
        collection_walk_begin(&walk, it, first, false);
        collection_walk_pass(&walk, 0);
        for (; count > 0 && goes_on(search) && collection_walk_next(&walk, &item); count--) {
            look_at(search, &item);
        }
    }
}

static int compare_hits(const void *left_pointer, const void *right_pointer)
{
    const struct hit *left = left_pointer, *right = right_pointer;
    if (left->distance_m != right->distance_m) {
        return left->distance_m < right->distance_m ? -left->order : left->order;
    }
    return (left->number > right->number) - (left->number < right->number);
}

static void reply_hit(const struct search *search, const struct item *item, double distance_m)
{
    const struct geo_query *query = &search->query;
    struct reply *reply = search->context->reply;
    const double score = score_read(item->b.bytes);
    const size_t extras = (size_t)query->with_distance + query->with_hash + query->with_place;
    if (extras > 0) {
        reply_array(reply, 1 + extras);
    }
    reply_bulk(reply, item->a.bytes, item->a.size);
    if (query->with_distance) {
        geo_reply_distance(reply, distance_m / query->unit_m);
    }
    if (query->with_hash) {
        reply_integer(reply, (int64_t)geo_score_hash(score));
    }
    if (query->with_place) {
        geo_reply_place(reply, geo_place_of_score(score));
    }
}

static void store(const struct search *search, const struct item *items, const struct hit *hits, size_t count)
{
    const struct geo_query *query = &search->query;
    struct scored_list list;
    scored_list_init(&list, count);
    for (; list.count < count; list.count++) {
        const struct hit *hit = &hits[list.count];
        const struct item *item = &items[hit->number];
        const double score =
            query->stores_distances ? hit->distance_m / query->unit_m : score_read(item->b.bytes);
        list.members[list.count] = (struct scored){item->a, score};
    }
    scored_list_store(&list, search->context, query->destination);
    scored_list_deinit(&list);
}

static void finish(struct search *search)
{
    const struct geo_query *query = &search->query;
    const struct item *items = item_list_finish(&search->items);
    struct hit *hits = (struct hit *)(void *)search->hits.bytes;
    const size_t all = search->items.count;
    const size_t count = query->count > 0 && (uint64_t)query->count < all ? (size_t)query->count : all;
    if (query->order != 0 && all > 1) {
        (void)pace_sort(map_pace(search->context->map), hits, all, sizeof *hits, compare_hits);
    }
    if (!items_may_work(search->context, 0)) {
        return;
    }
    if (query->destination != NULL) {
        store(search, items, hits, count);
        return;
    }
    reply_array(search->context->reply, count);
    for (size_t i = 0; i < count; i++) {
        reply_hit(search, &items[hits[i].number], hits[i].distance_m);
    }
}

static void run(struct command_context *context, enum geo_form form)
{
    struct search search = {.context = context};
    struct open_key source;
    if (!open_key_begin(&source, context, &context->arguments[form == GEO_FORM_SEARCH_STORE ? 2 : 1],
                        COLLECTION_SORTED_SET)) {
        return;
    }
    const bool searches = geo_query_read(&search.query, &source, form);
    if (searches && open_key_count(&source) > 0) {
        find_hits(&search, &source.it);
    }
    open_key_end(&source);
    if (searches && context->refusal == NULL) {
        finish(&search);
    }
    item_list_deinit(&search.items);
    byte_buffer_deinit(&search.hits);
}

void command_georadius(struct command_context *context)
{
    run(context, GEO_FORM_RADIUS);
}

void command_georadiusbymember(struct command_context *context)
{
    run(context, GEO_FORM_MEMBER_RADIUS);
}

void command_geosearch(struct command_context *context)
{
    run(context, GEO_FORM_SEARCH);
}

void command_geosearchstore(struct command_context *context)
{
    run(context, GEO_FORM_SEARCH_STORE);
}
