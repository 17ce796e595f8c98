/* geo_commands.h: the functions that geo_rows.h names. */
#ifndef GEO_COMMANDS_H
#define GEO_COMMANDS_H

#include "command.h"

/* geo_commands.c */
void command_geoadd(struct command_context *context);
void command_geopos(struct command_context *context);
void command_geohash(struct command_context *context);
void command_geodist(struct command_context *context);

/* geo_search.c */
void command_georadius(struct command_context *context);
void command_georadiusbymember(struct command_context *context);
void command_geosearch(struct command_context *context);
void command_geosearchstore(struct command_context *context);

/* geo_query.c */
uint32_t command_georadius_stored_at(const struct argument *arguments, uint32_t count);
uint32_t command_georadiusbymember_stored_at(const struct argument *arguments, uint32_t count);

#endif
