/* known_commands.c: see known_commands.h. The test against redis-server looks whether one is missing. */
#include "known_commands.h"

#include <ctype.h>
#include <string.h>

enum { NAME_BYTES_MAX = 40 };

/* Each name has a blank on both sides. */
static const char NAMES[] =
    " bgrewriteaof bgsave blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin client|caching "
    "client|getredir client|pause client|tracking client|trackinginfo client|unblock client|unpause "
    "cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|count-failure-reports cluster|delslots "
    "cluster|delslotsrange cluster|failover cluster|flushslots cluster|forget cluster|links cluster|meet "
    "cluster|replicate cluster|reset cluster|saveconfig cluster|set-config-epoch cluster|setslot debug "
    "failover geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro "
    "geosearch geosearchstore hdel hexists hget hgetall hincrby hincrbyfloat hkeys hlen hmget hmset "
    "hrandfield hscan hset hsetnx hstrlen hvals lastsave latency|doctor latency|graph lindex linsert llen "
    "lmove lmpop lolwut lpop lpos lpush lpushx lrange lrem lset ltrim memory|doctor memory|malloc-stats "
    "memory|purge memory|stats migrate module module|help module|list module|load module|loadex "
    "module|unload "
    "monitor move psubscribe psync publish pubsub pubsub|channels pubsub|help pubsub|numpat pubsub|numsub "
    "pubsub|shardchannels pubsub|shardnumsub punsubscribe replconf replicaof restore-asking rpop rpoplpush "
    "rpush rpushx sadd save scard sdiff sdiffstore shutdown sinter sintercard sinterstore sismember slaveof "
    "smembers smismember smove sort sort_ro spop spublish srandmember srem sscan ssubscribe subscribe sunion "
    "sunionstore sunsubscribe swapdb sync unsubscribe xack xadd xautoclaim xclaim xdel xgroup xgroup|create "
    "xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|help xgroup|setid xinfo xinfo|consumers "
    "xinfo|groups xinfo|help xinfo|stream xlen xpending xrange xread xreadgroup xrevrange xsetid xtrim zadd "
    "zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop zmscore zpopmax "
    "zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex "
    "zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion "
    "zunionstore ";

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
