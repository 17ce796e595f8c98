/* geo_place.h: places on the earth, and the scores that stand for them.
 *
 * The map is a grid of 2^26 columns and rows. A score is the geohash of a cell: the bits of its column and of
 * its row in turn. So the scores within any larger cell of such a grid are one range.
 */
#ifndef GEO_PLACE_H
#define GEO_PLACE_H

#include "geo_math.h"

#include <stdint.h>

#define GEO_LONGITUDE_MAX  180.0
#define GEO_LATITUDE_MAX   85.05112878 /* where the square map of Mercator ends */
#define GEO_EARTH_RADIUS_M 6372797.560856
#define GEO_DEGREE         (GEO_PI / 180)

enum { GEO_GRID_BITS = 26, GEO_HASH_LETTERS = 11 };

struct geo_place {
    double longitude, latitude; /* in degrees */
};

/* The eastern and the northern edge of the map are one beyond the grid. */
struct geo_cell {
    uint32_t column, row;
};

/* In a grid of 2^bits columns and rows. */
struct geo_cell geo_place_cell(struct geo_place place, unsigned bits);
uint64_t geo_cell_hash(struct geo_cell cell);

double geo_place_score(struct geo_place place);
/* The hash that any score stands for, also one that ZADD has set. */
uint64_t geo_score_hash(double score);
/* The middle of its cell. */
struct geo_place geo_place_of_score(double score);
/* The standard geohash, whose map reaches to the poles. */
void geo_place_write_hash(struct geo_place place, char letters[GEO_HASH_LETTERS]);

/* On a sphere, by the haversine formula. */
double geo_distance_m(struct geo_place from, struct geo_place to);
/* Along a meridian. */
double geo_latitude_distance_m(struct geo_place from, struct geo_place to);

#endif
