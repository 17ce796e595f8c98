/* geo_words.h: places, units and distances in arguments and replies. Calls that return false have ended the
 * command with an error. */
#ifndef GEO_WORDS_H
#define GEO_WORDS_H

#include "command.h"
#include "geo_place.h"

/* Longitude and latitude. */
bool geo_read_place(struct command_context *context, const struct argument words[2], struct geo_place *place);
bool geo_read_unit(struct command_context *context, const struct argument *word, double *unit_m);

void geo_reply_place(struct reply *reply, struct geo_place place);
/* With four digits behind the point. */
void geo_reply_distance(struct reply *reply, double distance);

#endif
