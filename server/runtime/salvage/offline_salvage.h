/* offline_salvage.h: `kvd salvage`, one of the commands of offline.h. */
#ifndef OFFLINE_SALVAGE_H
#define OFFLINE_SALVAGE_H

int offline_salvage(int arguments_count, char **arguments, char *const *environment);

#endif
