/* versions.h: which rules the cluster goes by, and how newer ones come into force. See versions.c. */
#ifndef VERSIONS_H
#define VERSIONS_H

#include "bus_message.h"
#include "command_call.h"
#include "storage_error.h"
#include "storage_status.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

#define VERSIONS_TOO_FAR_APART                                                                               \
    "A cluster can mix only a release and the next one, such as 0.6.0 and 0.7.0. Upgrade all members one "   \
    "release at a time, or stop them all and start them with the newest kvd"

/* What the commands of an entry ask of its rules. */
struct entry_rules {
    uint32_t needed;
    bool wants_newest; /* that all members know, although it does not need them: SWAPDB 0 0 */
};

uint16_t versions_bus(void); /* the newest bus version that this node speaks */
/* The newest rules that all members have said that they know, or those in force. */
uint32_t versions_announced(const struct replica *replica);
/* The same, but at least those under which clients are served. */
uint32_t versions_agreed(const struct replica *replica);
void versions_note_command(const struct replica *replica, struct entry_rules *entry,
                           const struct command_call *call);
/* Leader: the rules to write into the next entry. 0: not all members know those that it needs. */
uint32_t versions_of_entry(const struct replica *replica, const struct entry_rules *entry);
/* For the next entry, which has these rules and is not begun yet. */
struct command_draws versions_begin_draws(const struct replica *replica, uint32_t rules_of_entry);
/* The rules that this command needs; 0: those that are in force. */
uint32_t versions_needed(const struct replica *replica, const struct command_call *call);
/* Leader: NULL, or why this command may not go into the log: it needs rules that not all members know. The
 * error names the member; it lives in `buffer`. */
const char *versions_refuse_command(const struct replica *replica, const struct command_call *call,
                                    char buffer[COMMAND_ERROR_BYTES_MAX]);
/* Members may agree in a moment on the rules that this command needs, so it may wait. Either one has just
 * joined and has not said yet what it knows, or the members are changing. */
bool versions_are_awaited(const struct replica *replica, const struct command_call *call);
void versions_fill_hello(const struct replica *replica, struct bus_hello *hello);
bool versions_check_bus(const struct bus_hello *hello, struct bus_message *refused);
bool versions_check_rules(const struct replica *replica, const struct bus_hello *hello,
                          struct bus_message *refused);
/* STORAGE_INCOMPATIBLE: the map goes by rules that this node does not know. */
enum storage_status versions_check_start(const struct replica *replica,
                                         struct storage_error *error) STORAGE_MUST_CHECK;

#endif
