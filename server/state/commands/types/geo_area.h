/* geo_area.h: a circle or a box around a place: which scores it may hold, and which places it does hold. */
#ifndef GEO_AREA_H
#define GEO_AREA_H

#include "geo_place.h"

#include <stdbool.h>
#include <stddef.h>

enum { GEO_AREA_RANGES_MAX = 9 };

struct geo_area {
    struct geo_place center;
    bool is_box;
    double east_m, north_m; /* from the center to the edges; both are the radius of a circle */
    struct geo_place reach; /* set by geo_area_cover(): no place in it is more degrees from the center */
};

struct geo_range {
    double first, end; /* scores */
};

/* Ranges that cover the area, in the order in which Redis goes through them. Returns how many. */
size_t geo_area_cover(struct geo_area *area, struct geo_range ranges[GEO_AREA_RANGES_MAX]);
/* Quick. False: the place is outside. */
bool geo_area_may_hold(const struct geo_area *area, struct geo_place place);
/* True: it is inside, so far from the center. */
bool geo_area_holds(const struct geo_area *area, struct geo_place place, double *distance_m);

#endif
