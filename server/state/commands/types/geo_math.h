/* geo_math.h: sine, cosine and arc sine that are the same on every machine.
 *
 * Those of C libraries differ in the last bit, and distances are stored. These use + - * / and the square
 * root alone, which IEEE 754 rounds exactly. Their results are part of the rules: a test holds them.
 */
#ifndef GEO_MATH_H
#define GEO_MATH_H

#define GEO_PI 0x1.921fb54442d18p1

/* For angles from -pi to pi. */
double geo_sin(double angle);
double geo_cos(double angle);
/* For sines from 0 on; one above 1 counts as 1. */
double geo_asin(double sine);

#endif
