/* command_hints.c: see command_hints.h. A test against redis-server looks whether one is missing. */
#include "command_hints.h"

#include <stdbool.h>
#include <string.h>
#include <strings.h>

struct hint {
    const char *command; /* whose subcommands these are; "": they are commands */
    const char *names;   /* separated by blanks; one that ends with a dot stands for all that begin so */
    const char *text;
};

#define OTHER_LEADER "Use RAFT TRANSFER to change the leader."
#define ADD_MEMBERS  "Use RAFT ADD and RAFT REMOVE to change the members."
#define NO_MODULES   "kvd loads no modules. "

static const struct hint HINTS[] = {
    {"", "debug",
     "kvd has no DEBUG. Use OBJECT ENCODING and MEMORY USAGE for a key, RAFT STATUS for the digest, and "
     "CLIENT PAUSE to hold clients."},
    {"", "failover", OTHER_LEADER},
    {"", "help ?",
     "Try SET key value, GET key, DEL key and QUIT. COMMAND DOCS SET explains a command, and so does kvcli "
     "help set."},
    {"", "lolwut", "Use INFO server to see the version."},
    {"", "migrate", "Use kvcli export for all keys, or DUMP, RESTORE and DEL for one."},
    {"", "psync sync replconf",
     "kvd has no replicas of Redis. Use RAFT ADD for one more node, or kvcli export for a copy of the data."},
    {"", "shutdown",
     "Stop the node with SIGTERM, or with systemctl stop kvd. Every answered write is on disk."},

    {"", "json.numpowby", "kvd has no JSON.NUMPOWBY. Use a script."},
    {"", "json.", "The JSON commands need CONFIG SET json yes."},
    {"", "bf.load", "kvd has the Bloom filters of Redis. Those of Valkey cannot be converted."},
    {"", "bf.debug", "Use BF.INFO."},
    {"", "bf.", "The commands of Bloom filters need CONFIG SET bloom yes."},
    {"", "ft.", "kvd has no search. Keep indexes in sets or sorted sets, or use SCAN."},
    {"", "ts.", "kvd has no time series. Use a sorted set, with the time as the score."},
    {"", "cf.", "kvd has no cuckoo filters. Use a Bloom filter, or a set."},
    {"", "cms. topk. tdigest.",
     "kvd has no count-min sketch, top-k or t-digest. Count in a sorted set with ZINCRBY."},
    {"", "graph.", NO_MODULES "Keep the edges in sets."},
    {"", "cl.throttle rg. tfcall tfcallasync tfunction",
     NO_MODULES "Use a script: EVAL, or FUNCTION LOAD and FCALL."},

    {"cluster", "addslots addslotsrange delslots delslotsrange flushslots setslot",
     "Every node of kvd has all slots. Use CLUSTER SHARDS to see the nodes."},
    {"cluster", "meet replicate forget", ADD_MEMBERS},
    {"cluster", "reset",
     "Use RAFT REMOVE to take a node out of the cluster, or FLUSHALL to remove all keys."},
    {"cluster", "failover", OTHER_LEADER},
    {"cluster", "bumpepoch set-config-epoch",
     "The epoch is the term of Raft, which each election raises. " OTHER_LEADER},
    {"cluster", "saveconfig", "The members are always on disk. Use RAFT STATUS to see them."},
    {"cluster", "count-failure-reports links", "Use RAFT STATUS to see which members are connected."},
    {"latency", "doctor graph", "Use LATENCY LATEST, LATENCY HISTORY and LATENCY HISTOGRAM."},
    {"memory", "doctor malloc-stats", "Use MEMORY STATS or INFO memory."},
    {"module", "load loadex unload", NO_MODULES "Use FUNCTION LOAD to add functions in Lua."},
    {"sentinel", "failover simulate-failure", OTHER_LEADER},
    {"sentinel", "monitor remove reset", "A node watches its own cluster only. " ADD_MEMBERS},
    {"sentinel", "config set flushconfig", "Use CONFIG SET, or the file of settings."},
    {"sentinel", "debug info-cache is-master-down-by-addr is-primary-down-by-addr pending-scripts",
     "Use RAFT STATUS to see how the members are."},
};

static bool has_name(const char *names, const struct argument *name)
{
    while (*names != '\0') {
        const size_t size = strcspn(names, " ");
        const bool fits = names[size - 1] == '.' ? name->size > size : name->size == size;
        if (fits && strncasecmp(names, (const char *)name->bytes, size) == 0) {
            return true;
        }
        names += size + (names[size] == ' ');
    }
    return false;
}

const char *command_hint_for_subcommand(const char *command, const struct argument *name)
{
    for (size_t i = 0; i < sizeof HINTS / sizeof HINTS[0]; i++) {
        const struct hint *hint = &HINTS[i];
        if (strcmp(hint->command, command) == 0 && has_name(hint->names, name)) {
            return hint->text;
        }
    }
    return NULL;
}

const char *command_hint(const struct argument *name)
{
    return command_hint_for_subcommand("", name);
}
