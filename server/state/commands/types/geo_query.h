/* geo_query.h: what GEOSEARCH, GEORADIUS and their like ask for. */
#ifndef GEO_QUERY_H
#define GEO_QUERY_H

#include "geo_area.h"
#include "open_key.h"

enum geo_form {
    GEO_FORM_RADIUS,        /* key longitude latitude radius unit, and options */
    GEO_FORM_MEMBER_RADIUS, /* key member radius unit, and options */
    GEO_FORM_SEARCH,        /* key, and options */
    GEO_FORM_SEARCH_STORE,  /* destination source, and options */
};

struct geo_query {
    struct geo_area area;
    double unit_m;
    bool with_distance, with_hash, with_place;
    int order;                          /* 1: the nearest first; -1: the farthest; 0: as they are found */
    int64_t count;                      /* at most; 0: all */
    bool takes_any;                     /* the search ends when it has so many */
    const struct argument *destination; /* NULL: they are answered */
    bool stores_distances;
};

/* Reads the arguments of the command whose source is open. False: it has ended with an error. */
bool geo_query_read(struct geo_query *query, struct open_key *source, enum geo_form form);

#endif
