/* geo_query.c: see geo_query.h. Calls that return false have ended the command with an error. */
#include "geo_query.h"

#include "command_text.h"
#include "double_text.h"
#include "geo_rows.h"
#include "geo_words.h"
#include "number_parse.h"

enum { RADIUS_OPTIONS_AT = 6, MEMBER_RADIUS_OPTIONS_AT = 5 };

struct reading {
    struct geo_query *query;
    struct open_key *source;
    struct command_context *context;
    enum geo_form form;
    const struct argument *words, *end; /* that are left */
    bool has_member, has_place, has_radius, has_box;
};

static bool refuse(const struct reading *reading, const char *error)
{
    reading->context->refusal = error;
    return false;
}

/* True, and taken, if this word is next, with at least so many behind it. */
static bool take(struct reading *reading, const char *word, int behind)
{
    const bool is_next = reading->end - reading->words > behind && command_word_is(reading->words, word);
    reading->words += is_next ? 1 : 0;
    return is_next;
}

/* ---- the area ---- */

static bool read_place(struct reading *reading)
{
    reading->has_place = true;
    reading->words += 2;
    return geo_read_place(reading->context, reading->words - 2, &reading->query->area.center);
}

static bool read_member(struct reading *reading)
{
    struct item item;
    reading->has_member = true;
    if (!open_key_look_up(reading->source, *reading->words++, &item)) {
        return reading->context->refusal == NULL &&
               (open_key_count(reading->source) == 0 ||
                refuse(reading, "ERR could not decode requested zset member"));
    }
    reading->query->area.center = geo_place_of_score(score_read(item.b.bytes));
    return true;
}

static bool read_length(struct reading *reading, double *length, const char *error)
{
    const struct argument *word = reading->words++;
    return double_text_read(word->bytes, word->size, length) || refuse(reading, error);
}

/* It stands behind these lengths. */
static bool read_unit(struct reading *reading, double east, double north)
{
    struct geo_query *query = reading->query;
    if (!geo_read_unit(reading->context, reading->words++, &query->unit_m)) {
        return false;
    }
    query->area.east_m = east * query->unit_m;
    query->area.north_m = north * query->unit_m;
    return true;
}

static bool read_radius(struct reading *reading)
{
    double radius;
    reading->has_radius = true;
    if (!read_length(reading, &radius, "ERR need numeric radius")) {
        return false;
    }
    return radius < 0 ? refuse(reading, "ERR radius cannot be negative") : read_unit(reading, radius, radius);
}

static bool read_box(struct reading *reading)
{
    double width, height;
    reading->has_box = reading->query->area.is_box = true;
    if (!read_length(reading, &width, "ERR need numeric width") ||
        !read_length(reading, &height, "ERR need numeric height")) {
        return false;
    }
    return width < 0 || height < 0 ? refuse(reading, "ERR height or width cannot be negative")
                                   : read_unit(reading, width / 2, height / 2);
}

/* ---- options ---- */

static bool read_search_option(struct reading *reading)
{
    if (reading->form == GEO_FORM_SEARCH_STORE && take(reading, "storedist", 0)) {
        reading->query->stores_distances = true;
        return true;
    }
    if (!reading->has_place && take(reading, "frommember", 1)) {
        return read_member(reading);
    }
    if (!reading->has_member && take(reading, "fromlonlat", 2)) {
        return read_place(reading);
    }
    if (!reading->has_box && take(reading, "byradius", 2)) {
        return read_radius(reading);
    }
    return !reading->has_radius && take(reading, "bybox", 3) ? read_box(reading)
                                                             : refuse(reading, ERROR_SYNTAX);
}

static bool read_destination(struct reading *reading)
{
    reading->query->stores_distances = take(reading, "storedist", 1);
    if ((reading->context->command->flags & COMMAND_MAY_STORE) == 0 ||
        (!reading->query->stores_distances && !take(reading, "store", 1))) {
        return refuse(reading, ERROR_SYNTAX);
    }
    reading->query->destination = reading->words++;
    return true;
}

static bool read_count(struct reading *reading)
{
    const struct argument *word = reading->words++;
    if (!number_parse_int64(word->bytes, word->size, &reading->query->count)) {
        return refuse(reading, ERROR_NOT_AN_INTEGER);
    }
    return reading->query->count > 0 || refuse(reading, "ERR COUNT must be > 0");
}

static bool read_option(struct reading *reading)
{
    struct geo_query *query = reading->query;
    if (take(reading, "withdist", 0)) {
        query->with_distance = true;
    } else if (take(reading, "withhash", 0)) {
        query->with_hash = true;
    } else if (take(reading, "withcoord", 0)) {
        query->with_place = true;
    } else if (take(reading, "any", 0)) {
        query->takes_any = true;
    } else if (take(reading, "asc", 0)) {
        query->order = 1;
    } else if (take(reading, "desc", 0)) {
        query->order = -1;
    } else if (take(reading, "count", 1)) {
        return read_count(reading);
    } else {
        return reading->form >= GEO_FORM_SEARCH ? read_search_option(reading) : read_destination(reading);
    }
    return true;
}

/* The error names the command as it was sent, unless every node has to get the same. */
static bool refuse_by_name(const struct reading *reading, const char *choice)
{
    const struct command_context *context = reading->context;
    char spelled[COMMAND_SPELLED_BYTES_MAX];
    const struct argument name = command_spell(
        context->command->name, context->write.keeps_reply ? 0 : context->counts.capitals, spelled);
    reply_error_format(context->reply, "ERR exactly one of %s can be specified for %.*s", choice,
                       (int)name.size, (const char *)name.bytes);
    return false;
}

static bool check_options(const struct reading *reading)
{
    const struct geo_query *query = reading->query;
    if (query->destination != NULL && (query->with_distance || query->with_hash || query->with_place)) {
        reply_error_format(
            reading->context->reply, "ERR %s is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
            reading->form == GEO_FORM_SEARCH_STORE ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
        return false;
    }
    if (!reading->has_member && !reading->has_place) {
        return refuse_by_name(reading, "FROMMEMBER or FROMLONLAT");
    }
    if (reading->form >= GEO_FORM_SEARCH && !reading->has_radius && !reading->has_box) {
        return refuse_by_name(reading, "BYRADIUS and BYBOX");
    }
    return !query->takes_any || query->count > 0 ||
           refuse(reading, "ERR the ANY argument requires COUNT argument");
}

bool geo_query_read(struct geo_query *query, struct open_key *source, enum geo_form form)
{
    struct command_context *context = source->context;
    struct reading reading = {.query = query,
                              .source = source,
                              .context = context,
                              .form = form,
                              .words = source->key + 1,
                              .end = context->arguments + context->arguments_count};
    *query = (struct geo_query){.destination = form == GEO_FORM_SEARCH_STORE ? &context->arguments[1] : NULL};
    bool goes_on = true;
    if (form == GEO_FORM_RADIUS) {
        goes_on = read_place(&reading) && read_radius(&reading);
    } else if (form == GEO_FORM_MEMBER_RADIUS) { /* without the key, Redis does not look at the radius */
        goes_on = read_member(&reading) && (open_key_count(source) == 0 || read_radius(&reading));
        reading.words = context->arguments + MEMBER_RADIUS_OPTIONS_AT;
    }
    while (goes_on && reading.words < reading.end) {
        goes_on = read_option(&reading);
    }
    if (query->count > 0 && query->order == 0 && !query->takes_any) {
        query->order = 1;
    }
    return goes_on && check_options(&reading);
}

/* ---- the destination, for rights ---- */

/* The last one counts. No other option has an argument that is one of these words. */
static uint32_t find_destination(const struct argument *arguments, uint32_t first, uint32_t count)
{
    uint32_t destination = 0;
    for (uint32_t i = first; i + 1 < count; i++) {
        if (command_word_is(&arguments[i], "store") || command_word_is(&arguments[i], "storedist")) {
            destination = ++i;
        }
    }
    return destination;
}

uint32_t command_georadius_stored_at(const struct argument *arguments, uint32_t count, uint32_t before)
{
    return before != 0 ? 0 : find_destination(arguments, RADIUS_OPTIONS_AT, count);
}

uint32_t command_georadiusbymember_stored_at(const struct argument *arguments, uint32_t count,
                                             uint32_t before)
{
    return before != 0 ? 0 : find_destination(arguments, MEMBER_RADIUS_OPTIONS_AT, count);
}

const struct command_key_word GEORADIUS_KEY_WORDS[] = {
    {"STORE", RADIUS_OPTIONS_AT, 0, 0}, {"STOREDIST", RADIUS_OPTIONS_AT, 0, 0}, {0}};
const struct command_key_word GEORADIUSBYMEMBER_KEY_WORDS[] = {
    {"STORE", MEMBER_RADIUS_OPTIONS_AT, 0, 0}, {"STOREDIST", MEMBER_RADIUS_OPTIONS_AT, 0, 0}, {0}};
