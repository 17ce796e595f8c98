/* rules.c: see rules.h. */
#include "rules.h"

#include "minimum.h"
#include "replica_state.h"

#include "command.h"

/* Tests of upgrades build a server that pretends to be newer (kvd-newer in the Makefile). */
#ifndef KVD_TEST_RULES_VERSION
#define KVD_TEST_RULES_VERSION COMMAND_RULES_VERSION
#endif

uint32_t rules_known(const struct replica *replica)
{
    return replica->options.rules_version_max != 0 ? replica->options.rules_version_max
                                                   : KVD_TEST_RULES_VERSION;
}

uint32_t rules_in_force(const struct replica *replica)
{
    uint32_t applied = replica->map == NULL ? 0 : map_get_meta(replica->map)->rules_version;
    return applied > COMMAND_RULES_VERSION_MIN ? applied : COMMAND_RULES_VERSION_MIN;
}

uint32_t rules_served(const struct replica *replica)
{
    const uint32_t served = replica->options.rules_version_served;
    return (uint32_t)min_u64(rules_known(replica), served != 0 ? served : COMMAND_RULES_VERSION_SERVED);
}
