/* geo_math.c: see geo_math.h. Taylor's series, whose first terms are added as pairs of doubles (Dekker,
 * 1971). So a result is nearly always the nearest double, as that of a good C library is. */
#include "geo_math.h"

#include <float.h>
#include <math.h>

_Static_assert(FLT_EVAL_METHOD == 0, "each step rounds to a double");

/* high + low, where `high` is the double that is nearest to it */
struct pair {
    double high, low;
};

static const struct pair HALF_PI = {GEO_PI / 2, 0x1.1a62633145c07p-54};

static inline struct pair exact_sum(double a, double b)
{
    const double sum = a + b, of_b = sum - a;
    return (struct pair){sum, (a - (sum - of_b)) + (b - of_b)};
}

/* Into halves of 26 bits. */
static inline struct pair split(double a)
{
    const double scaled = a * (0x1p27 + 1), high = scaled - (scaled - a);
    return (struct pair){high, a - high};
}

static inline struct pair add(struct pair a, struct pair b)
{
    const struct pair sum = exact_sum(a.high, b.high);
    return exact_sum(sum.high, sum.low + (a.low + b.low));
}

/* The high part is not rounded anew: add() does that. */
static inline struct pair multiply(struct pair a, struct pair b)
{
    const struct pair x = split(a.high), y = split(b.high);
    const double product = a.high * b.high;
    const double lost = ((x.high * y.high - product) + x.high * y.low + x.low * y.high) + x.low * y.low;
    return (struct pair){product, lost + (a.high * b.low + a.low * b.high)};
}

/* 1 + square * (first + square * (second + square * rest)) */
static struct pair sum_series(struct pair square, struct pair first, struct pair second, double rest)
{
    const struct pair inner = add(second, (struct pair){square.high * rest, 0});
    return add((struct pair){1, 0}, multiply(square, add(first, multiply(square, inner))));
}

/* These two are for angles up to pi / 4. */

static struct pair sine_of(struct pair angle)
{
    const struct pair square = multiply(angle, angle);
    const double z = square.high;
    const double far = -1 / 1307674368000.0 + z * (1 / 355687428096000.0 - z * (1 / 121645100408832000.0));
    const double rest =
        -1 / 5040.0 + z * (1 / 362880.0 + z * (-1 / 39916800.0 + z * (1 / 6227020800.0 + z * far)));
    return multiply(angle, sum_series(square, (struct pair){-1 / 6.0, -0x1p-55 / 3},
                                      (struct pair){1 / 120.0, 0x1p-59 / 15}, rest));
}

static struct pair cosine_of(struct pair angle)
{
    const struct pair square = multiply(angle, angle);
    const double z = square.high;
    const double far = -1 / 87178291200.0 + z * (1 / 20922789888000.0 - z * (1 / 6402373705728000.0));
    const double rest =
        -1 / 720.0 + z * (1 / 40320.0 + z * (-1 / 3628800.0 + z * (1 / 479001600.0 + z * far)));
    return sum_series(square, (struct pair){-0.5, 0}, (struct pair){1 / 24.0, 0x1p-57 / 3}, rest);
}

/* Of an angle from 0 on, with so many right angles added. */
static double turned_sine(double angle, int turns)
{
    const int quarters = (int)(angle / HALF_PI.high + 0.5);
    const struct pair rest = exact_sum(angle - quarters * HALF_PI.high, -quarters * HALF_PI.low);
    const struct pair value = (quarters + turns) % 2 == 0 ? sine_of(rest) : cosine_of(rest);
    return (quarters + turns) % 4 < 2 ? value.high + value.low : -(value.high + value.low);
}

double geo_sin(double angle)
{
    return angle < 0 ? -turned_sine(-angle, 0) : turned_sine(angle, 0);
}

double geo_cos(double angle)
{
    return turned_sine(fabs(angle), 1);
}

/* For sines up to 1/2: a guess from the series, and Newton's steps. Each doubles the digits that are
 * right. */
static struct pair angle_of(struct pair sine)
{
    const double x = sine.high, z = x * x, cosine = sqrt(1 - z);
    struct pair angle = {x + x * z * (1 / 6.0 + z * (3 / 40.0 + z * (15 / 336.0 + z * (105 / 3456.0)))), 0};
    for (int steps = x < 0.1 ? 1 : 2; steps > 0; steps--) {
        const struct pair reached = sine_of(angle);
        angle = add(angle, (struct pair){((x - reached.high) + (sine.low - reached.low)) / cosine, 0});
    }
    return angle;
}

double geo_asin(double sine)
{
    if (sine <= 0.5) {
        return angle_of((struct pair){sine, 0}).high;
    }
    if (sine >= 1) {
        return HALF_PI.high;
    }
    /* asin x = pi / 2 - 2 asin sqrt((1 - x) / 2) */
    const double square = (1 - sine) / 2, root = sqrt(square);
    const struct pair reached = multiply((struct pair){root, 0}, (struct pair){root, 0});
    const struct pair half =
        angle_of((struct pair){root, ((square - reached.high) - reached.low) / (2 * root)});
    return add(HALF_PI, (struct pair){-2 * half.high, -2 * half.low}).high;
}
