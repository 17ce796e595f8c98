/* known_commands.c: see known_commands.h. The test against redis-server looks whether one is missing. */
#include "known_commands.h"

#include <ctype.h>
#include <string.h>

enum { NAME_BYTES_MAX = 40 };

/* Each name has a blank on both sides. */
static const char NAMES[] =
    " cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|count-failure-reports "
    "cluster|delslots cluster|delslotsrange cluster|failover cluster|flushslots cluster|forget "
    "cluster|links cluster|meet cluster|replicate cluster|reset cluster|saveconfig "
    "cluster|set-config-epoch cluster|setslot debug failover latency|doctor latency|graph lolwut "
    "memory|doctor memory|malloc-stats migrate module|load module|loadex "
    "module|unload psync replconf shutdown sync ";

static bool has(const struct argument *name, char end)
{
    char wanted[NAME_BYTES_MAX + 2] = " ";
    if (name->size == 0 || name->size >= NAME_BYTES_MAX || memchr(name->bytes, ' ', name->size) != NULL ||
        memchr(name->bytes, '\0', name->size) != NULL) {
        return false;
    }
    for (size_t i = 0; i < name->size; i++) {
        wanted[i + 1] = (char)tolower(name->bytes[i]);
    }
    wanted[name->size + 1] = end;
    return strstr(NAMES, wanted) != NULL;
}

bool known_command_is(const struct argument *name)
{
    return has(name, ' ');
}

bool known_command_has_subcommands(const struct argument *name)
{
    return has(name, '|');
}
