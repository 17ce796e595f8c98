/* types_testing.h: commands with many elements, for the tests of server/state/commands/types. */
#ifndef TYPES_TESTING_H
#define TYPES_TESTING_H

#include "commands_testing.h"

/* `name key`, and `count` times the words of `pattern`, in which a # at the end of a word stands for the
 * numbers from `first` on: "f# v#". The reply as text. */
const char *types_run_many(struct commands_testing *testing, const char *name, const char *key,
                           const char *pattern, uint32_t first, uint32_t count);

#endif
