"""rights_requests.py: one request for each command and subcommand, as whoever tries all of them sends it.

An administrator can send them to a cluster that others use: they do no harm. KEY stands for a key, or for several that belong to the
same user. A command with keys has an example in its row. The others are listed here, or fail the tests of rights.
"""

from command_examples import examples

PASSWORD = "a-password-for-tests"
RULES = ("~shop:*", "+@all", "-@admin", "-@dangerous", "+info")  # of the user "shop"
# Who has not logged in, and this user.
CELLS = [("yes", "yes"), ("no", "yes, with his keys"), ("no", "yes"), ("no", "no")]

REQUESTS = """
    acl cat | acl credential ca-cert | acl deluser nobody-has-this-name | acl dryrun default ping | acl genpass
    acl getuser default | acl invite nobody 1 x | acl list | acl load | acl log 1 | acl redeem nobody host x | acl save
    acl setuser somebody-else off | acl users | acl whoami | asking | auth shop PASSWORD | bgrewriteaof | bgsave
    client caching yes | client getname | client getredir | client id | client info | client kill id 999999 | client list
    client no-evict off | client no-touch off | client pause 0 | client reply on | client setinfo lib-name tests
    client setname tests | client tracking off | client trackinginfo | client unblock 999999 | client unpause
    cluster countkeysinslot 1 | cluster getkeysinslot 1 1 | cluster info | cluster keyslot a | cluster myid
    cluster myshardid | cluster nodes | cluster replicas 1 | cluster shards | cluster slaves 1 | cluster slots | command count
    command docs get | command getkeys get a | command getkeysandflags get a | command info get | command list
    config get id | config resetstat | config rewrite | config set log-level info | config unset timeout | dbsize | discard
    echo a | exec | feed create KEY prefix a maxlen 0 | feed drop KEY | feed list | flushall | flushdb | function delete a
    function dump | function flush | function kill | function list | function load a | function restore a | function stats
    gateway attach 0 a 0 a | gateway nodes | hello 2 auth shop PASSWORD | hotkeys get | hotkeys reset
    import begin ended 99 | import end | import status | import step a b c | info | keys nothing | lastsave
    latency histogram get | latency history command | latency latest | latency reset | memory purge | memory stats
    memory usage KEY | module list | monitor | multi | object encoding KEY | object freq KEY | object idletime KEY
    object refcount KEY | pfselftest | ping | psubscribe a | publish a b | pubsub channels | pubsub numpat | pubsub numsub
    pubsub shardchannels | pubsub shardnumsub | punsubscribe | quit | raft add 1 somewhere:1 | raft address 99 somewhere:1
    raft backup | raft compact cancel | raft log 1 | raft offsite backup 0 | raft promote 99 | raft remove 99
    raft replace 99 98 somewhere:1 | raft status | raft top | raft transfer 99 | raft trust | randomkey | readonly | readwrite
    replicaof no one | reset | role | save | scan 0 | script debug no | script exists a | script flush | script kill
    script load return~1 | select 0 | sentinel ckquorum mymaster | sentinel get-master-addr-by-name mymaster
    sentinel get-primary-addr-by-name mymaster | sentinel master mymaster | sentinel masters | sentinel myid
    sentinel primaries | sentinel primary mymaster | sentinel replicas mymaster | sentinel sentinels mymaster
    sentinel slaves mymaster | slaveof no one | slowlog get | slowlog len | slowlog reset | spublish a b | ssubscribe a
    subscribe a | sunsubscribe | swapdb 0 1 | time | unsubscribe | unwatch | wait 0 0 | waitaof 0 0 0 | xgroup create KEY g 0
    xgroup createconsumer KEY g c | xgroup delconsumer KEY g c | xgroup destroy KEY g | xgroup setid KEY g 0
    xinfo consumers KEY g | xinfo groups KEY | xinfo stream KEY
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
    if words[1:] == ["help"]:
        return words
    for known in REQUESTS + examples("KEY"):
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
