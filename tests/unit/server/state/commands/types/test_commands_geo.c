/* test_commands_geo.c: types/geo_*.c. */
#include "geo_area.h"
#include "reply_shape.h"
#include "types_testing.h"
#include "unit_test.h"

#include <math.h>
#include <stdio.h>

static double draw(uint64_t *random, double low, double high)
{
    *random = *random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return low + (high - low) * ((double)(*random >> 11) / 0x1p53);
}

static bool is_near(double own, double exact)
{
    return own == exact || own == nextafter(exact, own);
}

COMMANDS_TEST(own_functions_are_right_to_the_last_bit_or_next_to_it)
{
    uint64_t random = 1;
    int differences = 0;
    for (int i = 0; i < 20000; i++) {
        const double x = ldexp(draw(&random, -1, 1), i % 2 * -(i % 40)), angle = x * GEO_PI;
        assert_true(is_near(geo_sin(angle), sin(angle)) && is_near(geo_cos(angle), cos(angle)));
        assert_true(is_near(geo_asin(fabs(x)), asin(fabs(x))));
        differences += (geo_sin(angle) != sin(angle)) + (geo_cos(angle) != cos(angle)) +
                       (geo_asin(fabs(x)) != asin(fabs(x)));
    }
    assert_in_range(differences, 0, 600);
    assert_true(geo_sin(0) == 0 && geo_cos(0) == 1 && geo_asin(0) == 0 && geo_asin(1.5) == GEO_PI / 2);
}

/* Nodes store them. This number changes only with a new rules version. */
COMMANDS_TEST(distances_are_the_same_on_every_machine)
{
    uint64_t random = 1, digest = 0, bits;
    for (int i = 0; i < 20000; i++) {
        const double near = ldexp(1, -(i % 24)), longitude = draw(&random, -90, 90);
        const struct geo_place from = {longitude, draw(&random, -42, 42)};
        const double east = draw(&random, -90, 90) * near, north = draw(&random, -42, 42) * near;
        const double score =
            geo_place_score((struct geo_place){from.longitude + east, from.latitude + north});
        const double distance = geo_distance_m(from, geo_place_of_score(score));
        memcpy(&bits, &distance, sizeof bits);
        digest = digest * 1000003 + bits;
    }
    assert_int_equal(digest, UINT64_C(0x78d374cb1c19ed65));
}

COMMANDS_TEST(the_ranges_of_an_area_have_each_of_its_places_once)
{
    uint64_t random = 1;
    int inside = 0;
    for (int i = 0; i < 3000; i++) {
        struct geo_range ranges[GEO_AREA_RANGES_MAX];
        struct geo_area area = {.center.longitude = draw(&random, -180, 180), .is_box = i % 2 == 0};
        const double degrees = ldexp(200, -(i / 2 % 16));
        area.center.latitude = draw(&random, i % 3 == 0 ? 75 : -85, 85);
        area.east_m = draw(&random, 0, degrees) * 111e3;
        area.north_m = area.is_box ? draw(&random, 0, degrees) * 111e3 : area.east_m;
        const size_t count = geo_area_cover(&area, ranges);
        for (int k = 0; k < 100; k++) {
            const double longitude = remainder(area.center.longitude + draw(&random, -4, 4) * degrees, 360);
            const double latitude =
                fmax(-85.05, fmin(85.05, area.center.latitude + draw(&random, -1, 1) * degrees));
            const double score = geo_place_score((struct geo_place){longitude, latitude});
            double distance_m;
            int found = 0;
            for (size_t r = 0; r < count; r++) {
                found += ranges[r].first <= score && score < ranges[r].end;
            }
            if (geo_area_holds(&area, geo_place_of_score(score), &distance_m)) {
                assert_true(found == 1 && geo_area_may_hold(&area, geo_place_of_score(score)));
                inside++;
            }
        }
    }
    assert_true(inside > 30000);
}

static void add_cities(void **state)
{
    expect_shape(*state, "GEOADD g 8.54 47.37 zurich 7.45 46.95 bern 6.14 46.2 geneva -70.67 -33.45 santiago",
                 ":4");
}

COMMANDS_TEST(places_are_told_as_redis_tells_them)
{
    add_cities(state);
    expect_shape(*state, "ZSCORE g bern", "3662912627719653");
    expect_shape(*state, "GEOPOS g santiago none", "*2 *2 -70.66999822854995728 -33.44999908106862563 *-1");
    expect_shape(*state, "GEOHASH g bern none", "*2 u0m71dbztd0 $-1");
    expect_shape(*state, "GEODIST g bern santiago MI", "7366.8628");
    expect_shape(*state, "GEODIST g bern bern", "0.0000");
    expect_shape(*state, "GEODIST g bern none", "$-1");
    expect_shape(*state, "GEOADD g XX CH 1 1 bern 1 1 none", ":1");
    expect_shape(*state, "GEOADD g 1 1 a 1 86 b", "-ERR invalid longitude,latitude pair 1.000000,86.000000");
    expect_shape(*state, "ZCARD g", ":4");
}

COMMANDS_TEST(areas_are_searched_and_stored)
{
    add_cities(state);
    expect_shape(*state, "GEORADIUS g 7 46.5 200 km", "*3 geneva bern zurich");
    expect_shape(*state, "GEORADIUS_RO g 7 46.5 inf km COUNT 1 DESC WITHCOORD WITHHASH WITHDIST",
                 "*1 *4 santiago 11800.2646 :861179304909222 *2 -70.66999822854995728 -33.44999908106862563");
    expect_shape(*state, "GEORADIUSBYMEMBER g bern 100 km ASC", "*2 bern zurich");
    expect_shape(*state, "GEOSEARCH g FROMMEMBER bern BYBOX 400 100 km DESC", "*2 zurich bern");
    expect_shape(*state, "GEOSEARCH g FROMLONLAT 8 47 BYRADIUS 500 km COUNT 1 ANY", "*1 geneva");
    expect_shape(*state, "GEORADIUSBYMEMBER g bern 100 km STORE a STOREDIST b", ":2");
    expect_shape(*state, "EXISTS a", ":0");
    expect_shape(*state, "ZCOUNT b 94 95", ":1");
    expect_shape(*state, "GEOSEARCHSTORE g g FROMMEMBER bern BYRADIUS 0 m", ":1");
    expect_shape(*state, "ZRANGE g 0 -1 WITHSCORES", "*2 bern 3662912627719653");
    expect_shape(*state, "GEOSEARCHSTORE g none FROMMEMBER bern BYRADIUS 1 m", ":0");
    expect_shape(*state, "EXISTS g", ":0");
}

COMMANDS_TEST(a_large_set_is_searched_within_limits)
{
    for (uint32_t first = 0; first < 260000; first += 130000) {
        (void)types_run_many(*state, "GEOADD", "g", "1 1 m#", first, 130000);
    }
    add_cities(state);
    expect_shape(*state, "GEORADIUS g 7 46.5 200 km ASC", "*3 bern geneva zurich");
    expect_shape(*state, "GEORADIUS g 1 1 1 km COUNT 2 ANY", "*2 m0 m1");
    assert_non_null(
        strstr(commands_run(*state, "GEORADIUS g 1 1 1 km STORE s"), "look at more than 1000000"));
}

COMMANDS_TEST(wrong_queries_are_refused)
{
    add_cities(state);
    expect_shape(*state, "GEORADIUS g 1 1 -1 x", "-ERR radius cannot be negative");
    expect_shape(*state, "GEORADIUS g 1 1 1 x", "-ERR unsupported unit provided. please use M, KM, FT, MI");
    expect_shape(*state, "GEORADIUS g 1 1 1 m ANY", "-ERR the ANY argument requires COUNT argument");
    expect_shape(
        *state, "GEORADIUS g 1 1 1 m STORE s WITHDIST",
        "-ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
    expect_shape(*state, "GEORADIUS_RO g 1 1 1 m STOREDIST s", "-ERR syntax error");
    expect_shape(*state, "GEORADIUSBYMEMBER g none x y", "-ERR could not decode requested zset member");
    expect_shape(*state, "GEORADIUSBYMEMBER none a x y", "*0");
    expect_shape(*state, "geosearch g BYBOX 1 1 m ASC",
                 "-ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for geosearch");
    expect_shape(*state, "geosearch g FROMLONLAT 1 1 ASC ASC",
                 "-ERR exactly one of BYRADIUS and BYBOX can be specified for geosearch");
    expect_shape(*state, "GEOSEARCH g FROMMEMBER bern BYRADIUS 1 m STOREDIST", "-ERR syntax error");
}

COMMANDS_TEST(rights_are_asked_for_the_key_that_is_written)
{
    expect_shape(*state, "COMMAND GETKEYSANDFLAGS georadius g 1 1 1 m STORE store STOREDIST b ASC",
                 "*2 *2 g *2 +RO +access *2 b *2 +OW +update");
    expect_shape(*state, "COMMAND GETKEYS georadiusbymember g store 1 m STORE s", "*2 g s");
    expect_shape(*state, "COMMAND GETKEYS georadiusbymember g store 1 m STORE", "*1 g");
}
