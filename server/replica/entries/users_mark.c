/* users_mark.c: see users_mark.h. */
#include "users_mark.h"

#include "replica_state.h"
#include "shared_row.h"

struct bus_users_mark users_mark(const struct replica *replica)
{
    const struct map_row row =
        replica->map == NULL ? (struct map_row){0} : map_get_row(replica->map, MAP_ROW_USERS);
    return (struct bus_users_mark){.begun_index = row.begun_index,
                                   .size = row.size + shared_row_changes(replica->map)};
}

bool users_mark_is(struct bus_users_mark mark, struct bus_users_mark other)
{
    return mark.begun_index == other.begun_index && mark.size == other.size;
}
