/* geo_area.c: see geo_area.h.
 *
 * The area is covered by the cell of its center and the eight around it, in a grid that is coarse enough.
 * Results that are not sorted come cell by cell. So the choice of the grid shows, and follows Redis where
 * that finds all.
 */
#include "geo_area.h"

#include <math.h>

#define HALF_EQUATOR_M 20037726.37

/* A degree of longitude is shortest at the latitude that is nearest to a pole. */
static struct geo_place find_reach(const struct geo_area *area)
{
    const double slack = 1e-9; /* in degrees, for what rounding loses */
    const double latitudes = area->north_m / GEO_EARTH_RADIUS_M / GEO_DEGREE + slack;
    const double poleward = fabs(area->center.latitude) + latitudes;
    const double half_angle = area->east_m / GEO_EARTH_RADIUS_M / 2;
    const double sine = geo_sin(half_angle < GEO_PI / 2 ? half_angle : GEO_PI / 2) /
                        geo_cos((poleward < GEO_LATITUDE_MAX ? poleward : GEO_LATITUDE_MAX) * GEO_DEGREE);
    return (struct geo_place){2 * geo_asin(sine) / GEO_DEGREE + slack, latitudes};
}

/* How far the area goes beyond the cell of its center, in cells; negative: it ends within. */
struct overhang {
    double below, above;
};

static struct overhang find_overhang(double center, double reach, double degrees_max, uint32_t index,
                                     unsigned bits)
{
    const double cells_per_degree = (1u << bits) / (2 * degrees_max);
    const double within = (center + degrees_max) * cells_per_degree - index;
    return (struct overhang){reach * cells_per_degree - within, reach * cells_per_degree + within - 1};
}

struct grid {
    unsigned bits;
    struct geo_cell cell; /* of the center */
    struct overhang columns, rows;
};

static struct grid lay_grid(const struct geo_area *area, unsigned bits)
{
    const struct geo_cell cell = geo_place_cell(area->center, bits);
    return (struct grid){
        bits, cell,
        find_overhang(area->center.longitude, area->reach.longitude, GEO_LONGITUDE_MAX, cell.column, bits),
        find_overhang(area->center.latitude, area->reach.latitude, GEO_LATITUDE_MAX, cell.row, bits)};
}

static bool covers(const struct grid *grid)
{
    return grid->columns.below < 1 && grid->columns.above < 1 && grid->rows.below < 1 && grid->rows.above < 1;
}

static unsigned guess_bits(const struct geo_area *area)
{
    const double latitude = fabs(area->center.latitude);
    double size_m =
        area->is_box ? sqrt(area->east_m * area->east_m + area->north_m * area->north_m) : area->east_m;
    int bits = -1 - (latitude > 66) - (latitude > 80);
    while (size_m < HALF_EQUATOR_M && bits < GEO_GRID_BITS) {
        size_m *= 2;
        bits++;
    }
    return bits < 1 ? 1 : (unsigned)bits;
}

static struct grid choose_grid(const struct geo_area *area)
{
    struct grid grid = lay_grid(area, guess_bits(area));
    const uint32_t last = (1u << grid.bits) - 1;
    bool is_at_edge =
        grid.cell.column == 0 || grid.cell.column >= last || grid.cell.row == 0 || grid.cell.row >= last;
    for (; grid.bits > 1 && (is_at_edge || !covers(&grid)); is_at_edge = false) {
        grid = lay_grid(area, grid.bits - 1);
    }
    return grid;
}

/* False: the area does not reach into that neighbour. The map's edges meet. */
static bool step(uint32_t *index, int direction, struct overhang overhang, unsigned bits)
{
    if (direction == 0) {
        return true;
    }
    *index = (*index + (uint32_t)direction) & ((1u << bits) - 1);
    return bits == 1 || (direction < 0 ? overhang.below : overhang.above) >= 0;
}

size_t geo_area_cover(struct geo_area *area, struct geo_range ranges[GEO_AREA_RANGES_MAX])
{
    static const struct {
        int east, north;
    } NEIGHBOURS[GEO_AREA_RANGES_MAX] = {{0, 0}, {0, 1},  {0, -1}, {1, 0},  {-1, 0},
                                         {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};
    area->reach = find_reach(area);
    const struct grid grid = choose_grid(area);
    const unsigned shift = 2 * (GEO_GRID_BITS - grid.bits);
    size_t count = 0;
    for (size_t i = 0; i < GEO_AREA_RANGES_MAX; i++) {
        struct geo_cell cell = grid.cell;
        bool is_needed = step(&cell.column, NEIGHBOURS[i].east, grid.columns, grid.bits) &&
                         step(&cell.row, NEIGHBOURS[i].north, grid.rows, grid.bits);
        const uint64_t hash = geo_cell_hash(cell);
        ranges[count] = (struct geo_range){(double)(hash << shift), (double)((hash + 1) << shift)};
        for (size_t k = 0; k < count; k++) {
            is_needed = is_needed && ranges[k].first != ranges[count].first;
        }
        count += is_needed ? 1 : 0;
    }
    return count;
}

bool geo_area_may_hold(const struct geo_area *area, struct geo_place place)
{
    const double across = fabs(place.longitude - area->center.longitude);
    return fabs(place.latitude - area->center.latitude) <= area->reach.latitude &&
           (across <= area->reach.longitude || 2 * GEO_LONGITUDE_MAX - across <= area->reach.longitude);
}

bool geo_area_holds(const struct geo_area *area, struct geo_place place, double *distance_m)
{
    const struct geo_place abreast = {area->center.longitude, place.latitude};
    if (area->is_box && (geo_latitude_distance_m(place, area->center) > area->north_m ||
                         geo_distance_m(place, abreast) > area->east_m)) {
        return false;
    }
    *distance_m = geo_distance_m(area->center, place);
    return area->is_box || *distance_m <= area->east_m;
}
