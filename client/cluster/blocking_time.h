/* blocking_time.h: how long a command itself may keep its answer back, as BLPOP does. */
#ifndef BLOCKING_TIME_H
#define BLOCKING_TIME_H

#include "command_list.h"

#include <stdint.h>

/* 0: it does not block. */
uint64_t blocking_time_ms(const struct command_argument *arguments, size_t count);

#endif
