/* shared_settings.h: puts the settings in force that clients have set for all nodes (shared_row.h). */
#ifndef SHARED_SETTINGS_H
#define SHARED_SETTINGS_H

struct replica;

/* Those that were set since the last call. It may run within an entry. */
void shared_settings_take(struct replica *replica);

#endif
