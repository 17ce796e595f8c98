/* geo_place.c: see geo_place.h. The order of the operations decides the last bit of what is stored. */
#include "geo_place.h"

#include <math.h>

/* Entry n: runs of 2^n bits, set and clear in turn. */
static const uint64_t RUNS[] = {0x5555555555555555, 0x3333333333333333, 0x0f0f0f0f0f0f0f0f,
                                0x00ff00ff00ff00ff, 0x0000ffff0000ffff, 0x00000000ffffffff};

/* Bit n becomes bit 2n. */
static uint64_t spread(uint32_t number)
{
    uint64_t bits = number;
    for (unsigned n = 5; n-- > 0;) {
        bits = (bits | bits << (1u << n)) & RUNS[n];
    }
    return bits;
}

static uint32_t pack(uint64_t bits)
{
    bits &= RUNS[0];
    for (unsigned n = 0; n < 5; n++) {
        bits = (bits | bits >> (1u << n)) & RUNS[n + 1];
    }
    return (uint32_t)bits;
}

static uint32_t index_of(double degrees, double degrees_max, unsigned bits)
{
    return (uint32_t)((degrees + degrees_max) / (2 * degrees_max) * (double)(1u << bits));
}

static double middle_of(uint32_t index, double degrees_max)
{
    const double cells = 1u << GEO_GRID_BITS;
    const double low = index / cells * (2 * degrees_max) - degrees_max;
    const double high = (index + 1.0) / cells * (2 * degrees_max) - degrees_max;
    const double middle = (low + high) / 2;
    return middle < degrees_max ? middle : degrees_max;
}

struct geo_cell geo_place_cell(struct geo_place place, unsigned bits)
{
    return (struct geo_cell){index_of(place.longitude, GEO_LONGITUDE_MAX, bits),
                             index_of(place.latitude, GEO_LATITUDE_MAX, bits)};
}

uint64_t geo_cell_hash(struct geo_cell cell)
{
    return spread(cell.column) << 1 | spread(cell.row);
}

double geo_place_score(struct geo_place place)
{
    return (double)geo_cell_hash(geo_place_cell(place, GEO_GRID_BITS));
}

/* C leaves open what becomes of a number that does not fit. This is what Redis gets on x86. */
uint64_t geo_score_hash(double score)
{
    if (score < 0) {
        return (uint64_t)(score > -0x1p63 ? (int64_t)score : INT64_MIN);
    }
    return score < 0x1p64 ? (uint64_t)score : 0;
}

struct geo_place geo_place_of_score(double score)
{
    const uint64_t hash = geo_score_hash(score);
    return (struct geo_place){middle_of(pack(hash >> 1), GEO_LONGITUDE_MAX),
                              middle_of(pack(hash), GEO_LATITUDE_MAX)};
}

void geo_place_write_hash(struct geo_place place, char letters[GEO_HASH_LETTERS])
{
    static const char ALPHABET[] = "0123456789bcdefghjkmnpqrstuvwxyz";
    const uint64_t hash =
        geo_cell_hash((struct geo_cell){index_of(place.longitude, GEO_LONGITUDE_MAX, GEO_GRID_BITS),
                                        index_of(place.latitude, 90, GEO_GRID_BITS)});
    for (unsigned i = 0; i < GEO_HASH_LETTERS - 1; i++) {
        letters[i] = ALPHABET[hash >> (2 * GEO_GRID_BITS - 5 * (i + 1)) & 31];
    }
    letters[GEO_HASH_LETTERS - 1] = '0'; /* the bits are not enough for it */
}

double geo_latitude_distance_m(struct geo_place from, struct geo_place to)
{
    return GEO_EARTH_RADIUS_M * fabs(to.latitude * GEO_DEGREE - from.latitude * GEO_DEGREE);
}

double geo_distance_m(struct geo_place from, struct geo_place to)
{
    const double across = geo_sin((to.longitude * GEO_DEGREE - from.longitude * GEO_DEGREE) / 2);
    if (across == 0) {
        return geo_latitude_distance_m(from, to);
    }
    const double begin = from.latitude * GEO_DEGREE, end = to.latitude * GEO_DEGREE;
    const double along = geo_sin((end - begin) / 2);
    const double haversine = along * along + geo_cos(begin) * geo_cos(end) * across * across;
    return 2 * GEO_EARTH_RADIUS_M * geo_asin(sqrt(haversine));
}
