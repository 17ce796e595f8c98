"""rights_requests.py: one request for each command and subcommand, as whoever tries all of them sends it.

An administrator can send them to a cluster that others use: they do no harm. KEY stands for a key, or for several that belong to the
same user. A command without a request here fails the tests of rights.
"""

PASSWORD = "a-password-for-tests"
RULES = ("~shop:*", "+@all", "-@admin", "-@dangerous", "+info")  # of the user "shop"
# Who has not logged in, and this user.
CELLS = [("yes", "yes"), ("no", "yes, with his keys"), ("no", "yes"), ("no", "no")]

REQUESTS = """
    acl cat | acl deluser nobody-has-this-name | acl dryrun default ping | acl genpass | acl getuser default | acl help
    acl list | acl load | acl log 1 | acl save | acl setuser somebody-else off | acl users | acl whoami
    acl credential ca-cert | acl invite nobody 1 x | acl redeem nobody host x | config unset timeout
    append KEY a | asking | auth shop PASSWORD
    bitcount KEY | bitfield KEY get u8 0 | bitfield_ro KEY get u8 0 | bitop and KEY KEY | bitpos KEY 1
    client getname | client help | client id | client info | client kill id 999999 | client list | client no-evict off
    client no-touch off | client pause 0 | client unpause | client unblock 999999
    client reply on | client setinfo lib-name tests | client setname tests
    client caching yes | client getredir | client tracking off | client trackinginfo
    cluster countkeysinslot 1 | cluster getkeysinslot 1 1 | cluster help | cluster info | cluster keyslot a | cluster myid
    cluster myshardid | cluster nodes | cluster replicas 1 | cluster shards | cluster slaves 1 | cluster slots
    command count | command docs get | command getkeys get a | command getkeysandflags get a | command help
    command info get | command list
    config get id | config help | config resetstat | config rewrite | config set log-level info | copy KEY KEY
    dbsize | decr KEY | decrby KEY 1 | del KEY | delex KEY | delifeq KEY a | digest KEY | discard | dump KEY
    echo a | eval return~1 0 | eval_ro return~1 0 | evalsha 0000000000000000000000000000000000000000 0
    evalsha_ro 0000000000000000000000000000000000000000 0 | exec | exists KEY | expire KEY 100 | expireat KEY 9000000000
    expiretime KEY
    feed create KEY prefix a maxlen 0 | feed drop KEY | feed help | feed list
    gateway attach 0 a 0 a | gateway help | gateway nodes
    import begin ended 99 | import end | import help | import status | import step a b c | restore-asking KEY 0 a
    fcall a 0 | fcall_ro a 0 | flushall | flushdb | function delete a | function dump | function flush | function help
    function kill | function list | function load a | function restore a | function stats
    get KEY | getbit KEY 1 | getdel KEY | getex KEY | getrange KEY 0 1 | getset KEY 1
    hello 2 auth shop PASSWORD | incr KEY | incrby KEY 1 | incrbyfloat KEY 1 | info | keys nothing
    latency help | latency histogram get | latency history command | latency latest | latency reset | lcs KEY KEY
    memory help | memory usage KEY | mget KEY | monitor | move KEY 1 | mset KEY 1 | msetex 1 KEY 1 | msetnx KEY 1 | multi
    object encoding KEY | object freq KEY | object help | object idletime KEY | object refcount KEY | once KEY 1 incr KEY
    persist KEY | pexpire KEY 100000 | pexpireat KEY 9000000000000 | pexpiretime KEY | pfadd KEY | pfcount KEY
    pfdebug encoding KEY | pfmerge KEY | pfselftest | ping | psetex KEY 100000 1 | pttl KEY | quit
    raft add 1 somewhere:1 | raft address 99 somewhere:1 | raft backup | raft compact cancel | raft trust | raft help | raft log 1 | raft offsite backup 0 | raft promote 99 | raft remove 99
    raft replace 99 98 somewhere:1 | raft status | raft top | raft transfer 99
    randomkey | readonly | readwrite | rename KEY KEY | renamenx KEY KEY | reset | restore KEY 0 a | role
    sentinel ckquorum mymaster | sentinel get-master-addr-by-name mymaster | sentinel help | sentinel master mymaster
    sentinel masters | sentinel myid | sentinel replicas mymaster | sentinel sentinels mymaster | sentinel slaves mymaster
    sentinel get-primary-addr-by-name mymaster | sentinel primaries | sentinel primary mymaster
    increx KEY | module help | module list | replicaof no one | slaveof no one
    scan 0 | script debug no | script exists a | script flush | script help | script kill | script load return~1 | select 0
    set KEY 1 | setbit KEY 1 1 | setex KEY 100 1 | setnx KEY 1 | setrange KEY 0 1 | slowlog get | slowlog help | slowlog len
    hotkeys get | hotkeys help | hotkeys reset | slowlog reset | strlen KEY | substr KEY 0 1 | swapdb 0 1
    bgrewriteaof | bgsave | lastsave | save | memory purge | memory stats | waitaof 0 0 0
    time | touch KEY | ttl KEY | type KEY | unlink KEY | unwatch | wait 0 0 | watch KEY
    psubscribe a | publish a b | pubsub channels | pubsub help | pubsub numpat | pubsub numsub | pubsub shardchannels
    pubsub shardnumsub | punsubscribe | spublish a b | ssubscribe a | subscribe a | sunsubscribe | unsubscribe

    geoadd KEY 1 1 a | geodist KEY a b | geohash KEY a | geopos KEY a | georadius KEY 1 1 1 m | georadius_ro KEY 1 1 1 m
    georadiusbymember KEY a 1 m | georadiusbymember_ro KEY a 1 m | geosearch KEY frommember a byradius 1 m
    geosearchstore KEY KEY frommember a byradius 1 m
    hdel KEY a | hexists KEY a | hget KEY a | hgetall KEY | hincrby KEY a 1 | hincrbyfloat KEY a 1 | hkeys KEY | hlen KEY
    hmget KEY a | hmset KEY a 1 | hrandfield KEY | hscan KEY 0 | hset KEY a 1 | hsetnx KEY a 1 | hstrlen KEY a | hvals KEY
    hexpire KEY 100 fields 1 a | hexpireat KEY 9000000000 fields 1 a | hexpiretime KEY fields 1 a | hgetdel KEY fields 1 a
    hgetex KEY fields 1 a | hpersist KEY fields 1 a | hpexpire KEY 100000 fields 1 a | hpexpireat KEY 9000000000000 fields 1 a
    hpexpiretime KEY fields 1 a | hpttl KEY fields 1 a | hsetex KEY fields 1 a 1 | httl KEY fields 1 a
    blmove KEY KEY left right 0.001 | blmpop 0.001 1 KEY left | blpop KEY 0.001 | brpop KEY 0.001 | brpoplpush KEY KEY 0.001
    bzmpop 0.001 1 KEY min | bzpopmax KEY 0.001 | bzpopmin KEY 0.001
    lindex KEY 0 | linsert KEY before a b | llen KEY | lmove KEY KEY left right | lmpop 1 KEY left | lpop KEY | lpos KEY a
    lpush KEY a | lpushx KEY a | lrange KEY 0 1 | lrem KEY 0 a | lset KEY 0 a | ltrim KEY 0 1 | rpop KEY | rpoplpush KEY KEY
    rpush KEY a | rpushx KEY a
    sadd KEY a | scard KEY | sdiff KEY | sdiffstore KEY KEY | sinter KEY | sintercard 1 KEY | sinterstore KEY KEY | sismember KEY a
    smembers KEY | smismember KEY a | smove KEY KEY a | spop KEY | srandmember KEY | srem KEY a | sscan KEY 0 | sunion KEY
    sunionstore KEY KEY | sort KEY | sort_ro KEY
    xack KEY g 1 | xackdel KEY g ids 1 1 | xadd KEY * a 1 | xautoclaim KEY g c 0 0 | xcfgset KEY idmp-maxsize 1 | xclaim KEY g c 0 1
    xdel KEY 1 | xdelex KEY ids 1 1 | xgroup create KEY g 0 | xgroup createconsumer KEY g c | xgroup delconsumer KEY g c
    xgroup destroy KEY g | xgroup help | xgroup setid KEY g 0 | xidmprecord KEY p t 1 | xinfo consumers KEY g | xinfo groups KEY
    xinfo help | xinfo stream KEY | xlen KEY | xnack KEY g fail ids 1 1 | xpending KEY g | xrange KEY - + | xread streams KEY 0
    xreadgroup group g c streams KEY 0 | xrevrange KEY + - | xsetid KEY 1 | xtrim KEY maxlen 1
    zadd KEY 1 a | zcard KEY | zcount KEY 0 1 | zdiff 1 KEY | zdiffstore KEY 1 KEY | zincrby KEY 1 a | zinter 1 KEY
    zintercard 1 KEY | zinterstore KEY 1 KEY | zlexcount KEY - + | zmpop 1 KEY min | zmscore KEY a | zpopmax KEY | zpopmin KEY
    zrandmember KEY | zrange KEY 0 1 | zrangebylex KEY - + | zrangebyscore KEY 0 1 | zrangestore KEY KEY 0 1 | zrank KEY a
    zrem KEY a | zremrangebylex KEY - + | zremrangebyrank KEY 0 1 | zremrangebyscore KEY 0 1 | zrevrange KEY 0 1
    zrevrangebylex KEY + - | zrevrangebyscore KEY 1 0 | zrevrank KEY a | zscan KEY 0 | zscore KEY a | zunion 1 KEY
    zunionstore KEY 1 KEY
"""

REQUESTS = [request.split() for line in REQUESTS.splitlines() for request in line.split("|") if request.strip()]


def names_of_commands(connection):
    """As ACL writes them: "get", and where there are subcommands, "config|set"."""
    names = []
    for command in connection.command("COMMAND"):
        names += [subcommand[0].decode() for subcommand in command[9]] or [command[0].decode()]
    return sorted(names)


def request(name, key):
    words = name.split("|")
    for known in REQUESTS:
        if known[:len(words)] == words:
            return [{"KEY": key, "PASSWORD": PASSWORD}.get(word, word.replace("~", " ")) for word in known]
    raise AssertionError("tests/cluster/harness/rights_requests.py has no request for the command '%s'" % name)


def ask_for_rights(connection):
    """(name, cells) of each command, as the server tells them."""
    assert connection.command("ACL", "SETUSER", "shop", "reset", "on", ">" + PASSWORD, *RULES) == "OK"
    needs_login = {command[0].decode() for command in connection.command("COMMAND") if "no_auth" not in command[2]}
    for name in names_of_commands(connection):
        own, others = (connection.command("ACL", "DRYRUN", "shop", *request(name, key)) == "OK" for key in ("shop:a", "other:a"))
        yield name, ("no" if name.split("|")[0] in needs_login else "yes",
                     "yes" if others else "yes, with his keys" if own else "no")
