/* geo_commands.c: GEOADD, and the commands for places that they name. */
#include "geo_rows.h"

#include "command_text.h"
#include "geo_words.h"
#include "sorted_set_add.h"

void command_geoadd(struct command_context *context)
{
    const unsigned rivals = SORTED_SET_ADD_NX | SORTED_SET_ADD_XX;
    uint32_t position;
    const unsigned options = sorted_set_add_read_options(context, rivals | SORTED_SET_ADD_CH, &position);
    const uint32_t left = context->arguments_count - position;
    struct scored_list list;
    struct geo_place place;
    if (left == 0 || left % 3 != 0 || (options & rivals) == rivals) {
        context->refusal = ERROR_SYNTAX;
        return;
    }
    scored_list_init(&list, left / 3);
    for (const struct argument *words = &context->arguments[position];
         list.count < left / 3 && geo_read_place(context, words, &place); words += 3) {
        list.members[list.count++] = (struct scored){words[2], geo_place_score(place)};
    }
    if (list.count == left / 3) {
        sorted_set_add(context, options, list.members, list.count);
    }
    scored_list_deinit(&list);
}

static bool find_place(struct open_key *open, uint32_t position, struct geo_place *place)
{
    struct item item;
    if (!open_key_look_up(open, open->context->arguments[position], &item)) {
        return false;
    }
    *place = geo_place_of_score(score_read(item.b.bytes));
    return true;
}

static void reply_hash(struct reply *reply, struct geo_place place)
{
    char letters[GEO_HASH_LETTERS];
    geo_place_write_hash(place, letters);
    reply_bulk(reply, letters, sizeof letters);
}

static void reply_places(struct command_context *context,
                         void (*reply_found)(struct reply *, struct geo_place),
                         void (*reply_missing)(struct reply *))
{
    struct open_key open;
    struct geo_place place;
    if (!open_key_begin(&open, context, &context->arguments[1], COLLECTION_SORTED_SET)) {
        return;
    }
    reply_array(context->reply, context->arguments_count - 2);
    for (uint32_t i = 2; i < context->arguments_count; i++) {
        if (find_place(&open, i, &place)) {
            reply_found(context->reply, place);
        } else {
            reply_missing(context->reply);
        }
    }
    open_key_end(&open);
}

void command_geopos(struct command_context *context)
{
    reply_places(context, geo_reply_place, reply_null_array);
}

void command_geohash(struct command_context *context)
{
    reply_places(context, reply_hash, reply_null);
}

void command_geodist(struct command_context *context)
{
    struct open_key open;
    struct geo_place from, to;
    double unit_m = 1;
    if (context->arguments_count > 5) {
        context->refusal = ERROR_SYNTAX;
    } else if ((context->arguments_count == 4 || geo_read_unit(context, &context->arguments[4], &unit_m)) &&
               open_key_begin(&open, context, &context->arguments[1], COLLECTION_SORTED_SET)) {
        if (find_place(&open, 2, &from) && find_place(&open, 3, &to)) {
            geo_reply_distance(context->reply, geo_distance_m(from, to) / unit_m);
        } else {
            reply_null(context->reply);
        }
        open_key_end(&open);
    }
}
