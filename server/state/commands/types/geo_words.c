/* geo_words.c: see geo_words.h. */
#include "geo_words.h"

#include "command_text.h"
#include "double_text.h"
#include "extended_float.h"
#include "number_parse.h"
#include "sorted_set_members.h"

#include <math.h>

bool geo_read_place(struct command_context *context, const struct argument words[2], struct geo_place *place)
{
    if (!double_text_read(words[0].bytes, words[0].size, &place->longitude) ||
        !double_text_read(words[1].bytes, words[1].size, &place->latitude)) {
        context->refusal = ERROR_NOT_A_SCORE;
        return false;
    }
    if (fabs(place->longitude) > GEO_LONGITUDE_MAX || fabs(place->latitude) > GEO_LATITUDE_MAX) {
        reply_error_format(context->reply, "ERR invalid longitude,latitude pair %f,%f", place->longitude,
                           place->latitude);
        return false;
    }
    return true;
}

bool geo_read_unit(struct command_context *context, const struct argument *word, double *unit_m)
{
    static const struct {
        const char *name;
        double meters;
    } UNITS[] = {{"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};
    for (size_t i = 0; i < sizeof UNITS / sizeof UNITS[0]; i++) {
        if (command_word_is(word, UNITS[i].name)) {
            *unit_m = UNITS[i].meters;
            return true;
        }
    }
    context->refusal = "ERR unsupported unit provided. please use M, KM, FT, MI";
    return false;
}

static void reply_degrees(struct reply *reply, double degrees)
{
    char text[EXTENDED_FLOAT_WRITTEN_BYTES_MAX];
    int exponent;
    const double fraction = frexp(fabs(degrees), &exponent);
    const struct extended_float number = {
        .is_negative = degrees < 0, .exponent = exponent - 64, .significand = (uint64_t)(fraction * 0x1p64)};
    reply_double_text(reply, text, extended_float_write(text, number));
}

void geo_reply_place(struct reply *reply, struct geo_place place)
{
    if (reply->out != NULL) {
        reply_array(reply, 2);
        reply_degrees(reply, place.longitude);
        reply_degrees(reply, place.latitude);
    }
}

void geo_reply_distance(struct reply *reply, double distance)
{
    enum { SCALE = 10000 };
    char text[2 * NUMBER_TEXT_BYTES_MAX];
    const int64_t scaled = llrint(distance * (double)SCALE);
    const size_t point = number_write_int64(text, scaled / SCALE);
    const size_t size = point + number_write_int64(text + point, SCALE + scaled % SCALE);
    text[point] = '.'; /* in place of the 1 that has kept the zeros */
    reply_bulk(reply, text, size);
}
