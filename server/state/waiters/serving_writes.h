/* serving_writes.h: which commands may serve a waiter. In doubt they may. */
#ifndef SERVING_WRITES_H
#define SERVING_WRITES_H

#include "waiters.h"

/* For encoded commands that stand back to back, and are applied next. False: they surely serve nobody. */
bool serving_writes_are_among(const struct waiters *waiters, struct map *map, struct argument commands);

#endif
