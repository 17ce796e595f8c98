/* test_commands_table.c: the table, and what holds for every command (command_table.c, command_run.c). */
#include "command_rows.h"
#include "command_text.h"
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

/* On disk and between nodes. A number here is never changed; new commands are added. */
static const struct {
    uint16_t opcode;
    const char *name;
} OPCODES[] = {
    {101, "get"},
    {102, "set"},
    {103, "mget"},
    {104, "mset"},
    {105, "incr"},
    {106, "decr"},
    {107, "incrby"},
    {108, "decrby"},
    {109, "append"},
    {110, "strlen"},
    {111, "setnx"},
    {112, "setex"},
    {113, "psetex"},
    {114, "getset"},
    {115, "getdel"},
    {116, "getex"},
    {117, "msetnx"},
    {118, "getrange"},
    {119, "setrange"},
    {120, "substr"},
    {121, "incrbyfloat"},
    {122, "lcs"},
    {123, "msetex"},
    {124, "delex"},
    {125, "digest"},
    {126, "delifeq"},
    {127, "increx"},
    {130, "setbit"},
    {131, "getbit"},
    {132, "bitcount"},
    {133, "bitpos"},
    {134, "bitop"},
    {135, "bitfield"},
    {136, "bitfield_ro"},
    {140, "pfadd"},
    {141, "pfcount"},
    {142, "pfmerge"},
    {143, "pfdebug"},
    {144, "pfselftest"},
    {201, "del"},
    {202, "exists"},
    {203, "expire"},
    {204, "pexpire"},
    {205, "ttl"},
    {206, "pttl"},
    {207, "persist"},
    {208, "scan"},
    {209, "expireat"},
    {210, "pexpireat"},
    {211, "expiretime"},
    {212, "pexpiretime"},
    {213, "type"},
    {214, "unlink"},
    {215, "touch"},
    {216, "keys"},
    {217, "rename"},
    {218, "renamenx"},
    {219, "copy"},
    {220, "randomkey"},
    {221, "object"},
    {222, "once"},
    {224, "dump"},
    {225, "restore"},
    {312, "role"},
    {415, "wait"},
    {416, "waitaof"},
    {316, "bgrewriteaof"},
    {317, "bgsave"},
    {318, "lastsave"},
    {319, "save"},
    {226, "move"},
    {315, "swapdb"},
    {301, "dbsize"},
    {302, "flushall"},
    {303, "flushdb"},
    {304, "info"},
    {305, "command"},
    {306, "config"},
    {307, "time"},
    {308, "raft"},
    {309, "latency"},
    {310, "memory"},
    {311, "slowlog"},
    {323, "hotkeys"},
    {314, "monitor"},
    {401, "ping"},
    {313, "acl"},
    {320, "module"},
    {321, "replicaof"},
    {322, "slaveof"},
    {330, "sentinel"},
    {402, "echo"},
    {403, "hello"},
    {404, "auth"},
    {405, "select"},
    {406, "client"},
    {407, "quit"},
    {408, "reset"},
    {410, "discard"},
    {411, "exec"},
    {412, "multi"},
    {413, "unwatch"},
    {414, "watch"},
    {521, "json.arrappend"},
    {522, "json.arrindex"},
    {523, "json.arrinsert"},
    {524, "json.arrlen"},
    {525, "json.arrpop"},
    {526, "json.arrtrim"},
    {527, "json.clear"},
    {528, "json.debug"},
    {529, "json.del"},
    {530, "json.forget"},
    {531, "json.get"},
    {532, "json.merge"},
    {533, "json.mget"},
    {534, "json.mset"},
    {535, "json.numincrby"},
    {536, "json.nummultby"},
    {537, "json.objkeys"},
    {538, "json.objlen"},
    {539, "json.resp"},
    {540, "json.set"},
    {541, "json.strappend"},
    {542, "json.strlen"},
    {543, "json.toggle"},
    {544, "json.type"},
    {561, "bf.add"},
    {562, "bf.card"},
    {563, "bf.exists"},
    {564, "bf.info"},
    {565, "bf.insert"},
    {566, "bf.loadchunk"},
    {567, "bf.madd"},
    {568, "bf.mexists"},
    {569, "bf.reserve"},
    {570, "bf.scandump"},
    {591, "eval"},
    {592, "eval_ro"},
    {593, "evalsha"},
    {594, "evalsha_ro"},
    {595, "script"},
    {596, "function"},
    {597, "fcall"},
    {598, "fcall_ro"},
    {501, "cluster"},
    {502, "readonly"},
    {503, "readwrite"},
    {504, "asking"},
    {900, "kvd.purge"},
    {901, "kvd.clock"},
    {902, "exec"},
    {903, "exec"},
    {904, "kvd.origin"},
    {905, "eval"},
    {601, "hdel"},
    {602, "hexists"},
    {603, "hget"},
    {604, "hgetall"},
    {605, "hincrby"},
    {606, "hincrbyfloat"},
    {607, "hkeys"},
    {608, "hlen"},
    {609, "hmget"},
    {610, "hmset"},
    {611, "hrandfield"},
    {612, "hscan"},
    {613, "hset"},
    {614, "hsetnx"},
    {615, "hstrlen"},
    {616, "hvals"},
    {701, "sadd"},
    {702, "scard"},
    {703, "sdiff"},
    {704, "sdiffstore"},
    {705, "sinter"},
    {706, "sintercard"},
    {707, "sinterstore"},
    {708, "sismember"},
    {709, "smembers"},
    {710, "smismember"},
    {711, "smove"},
    {712, "spop"},
    {713, "srandmember"},
    {714, "srem"},
    {715, "sscan"},
    {716, "sunion"},
    {717, "sunionstore"},
    {617, "hexpire"},
    {618, "hexpireat"},
    {619, "hexpiretime"},
    {620, "hgetdel"},
    {621, "hgetex"},
    {622, "hpersist"},
    {623, "hpexpire"},
    {624, "hpexpireat"},
    {625, "hpexpiretime"},
    {626, "hpttl"},
    {627, "hsetex"},
    {628, "httl"},
    {651, "lindex"},
    {652, "linsert"},
    {653, "llen"},
    {654, "lmove"},
    {655, "lmpop"},
    {656, "lpop"},
    {657, "lpos"},
    {658, "lpush"},
    {659, "lpushx"},
    {660, "lrange"},
    {661, "lrem"},
    {662, "lset"},
    {663, "ltrim"},
    {664, "rpop"},
    {665, "rpoplpush"},
    {666, "rpush"},
    {667, "rpushx"},
    {751, "zadd"},
    {752, "zcard"},
    {753, "zcount"},
    {754, "zdiff"},
    {755, "zdiffstore"},
    {756, "zincrby"},
    {757, "zinter"},
    {758, "zintercard"},
    {759, "zinterstore"},
    {760, "zlexcount"},
    {761, "zmpop"},
    {762, "zmscore"},
    {763, "zpopmax"},
    {764, "zpopmin"},
    {765, "zrandmember"},
    {766, "zrange"},
    {767, "zrangebylex"},
    {768, "zrangebyscore"},
    {769, "zrangestore"},
    {770, "zrank"},
    {771, "zrem"},
    {772, "zremrangebylex"},
    {773, "zremrangebyrank"},
    {774, "zremrangebyscore"},
    {775, "zrevrange"},
    {776, "zrevrangebylex"},
    {777, "zrevrangebyscore"},
    {778, "zrevrank"},
    {779, "zscan"},
    {780, "zscore"},
    {781, "zunion"},
    {782, "zunionstore"},
    {801, "geoadd"},
    {802, "geodist"},
    {803, "geohash"},
    {804, "geopos"},
    {805, "georadius"},
    {806, "georadius_ro"},
    {807, "georadiusbymember"},
    {808, "georadiusbymember_ro"},
    {809, "geosearch"},
    {810, "geosearchstore"},
    {821, "sort"},
    {822, "sort_ro"},
    {841, "blmove"},
    {842, "blmpop"},
    {843, "blpop"},
    {844, "brpop"},
    {845, "brpoplpush"},
    {846, "bzmpop"},
    {847, "bzpopmax"},
    {848, "bzpopmin"},
    {861, "xack"},
    {862, "xackdel"},
    {863, "xadd"},
    {864, "xautoclaim"},
    {865, "xcfgset"},
    {866, "xclaim"},
    {867, "xdel"},
    {868, "xdelex"},
    {869, "xgroup"},
    {870, "xidmprecord"},
    {871, "xinfo"},
    {872, "xlen"},
    {873, "xnack"},
    {874, "xpending"},
    {875, "xrange"},
    {876, "xread"},
    {877, "xreadgroup"},
    {878, "xrevrange"},
    {879, "xsetid"},
    {880, "xtrim"},
    {891, "feed"},
    {331, "gateway"},
    {919, "kvd.gateway"},
    {920, "kvd.evict"},
    {892, "import"},
    {893, "restore-asking"},

    {451, "psubscribe"},
    {452, "publish"},
    {453, "pubsub"},
    {454, "punsubscribe"},
    {455, "spublish"},
    {456, "ssubscribe"},
    {457, "subscribe"},
    {458, "sunsubscribe"},
    {459, "unsubscribe"},
};

TEST(opcodes_are_for_ever)
{
    uint32_t count;
    command_table(&count);
    assert_int_equal(sizeof OPCODES / sizeof OPCODES[0], count + 8); /* eight are internal */
    for (size_t i = 0; i < sizeof OPCODES / sizeof OPCODES[0]; i++) {
        const struct command *command = command_by_opcode(OPCODES[i].opcode);
        assert_non_null(command);
        assert_string_equal(command->name, OPCODES[i].name);
        assert_int_equal(command->opcode, OPCODES[i].opcode);
    }
    assert_null(command_by_opcode(0));
    assert_null(command_by_opcode(100));
    assert_null(command_by_opcode(599));
    assert_null(command_by_opcode(600));
    assert_null(command_by_opcode(899));
    assert_null(command_by_opcode(65535));
}

TEST(rows_are_whole)
{
    uint32_t count;
    const struct command *table = command_table(&count);
    for (uint32_t i = 0; i < count; i++) {
        const struct command *row = &table[i];
        uint64_t kinds = row->flags & (COMMAND_WRITE | COMMAND_READ | COMMAND_LOCAL);
        assert_true(kinds == COMMAND_WRITE || kinds == COMMAND_READ || kinds == COMMAND_LOCAL);
        assert_true(row->run != NULL || row->subcommands != NULL);
        assert_true(row->run != NULL ||
                    row->arity == -2); /* a container without a subcommand is an arity error */
        assert_true(row->arity != 0 && strlen(row->name) < COMMAND_SPELLED_BYTES_MAX);
        assert_true(command_has_keys(row) == (row->first_key != 0 || row->next_odd_key != NULL));
        assert_true((row->first_key == 0) == (row->key_step == 0));
        assert_true((row->flags & COMMAND_NEEDS_VIEW) == 0 || kinds == COMMAND_LOCAL);
        assert_true(((row->flags & COMMAND_MAY_STORE) == 0 && row->key_words == NULL) ||
                    row->next_odd_key != NULL);
        assert_true(row->example != NULL || !command_has_keys(row) || row->subcommands != NULL);
        assert_non_null(row->since);
        assert_non_null(row->complexity);
        assert_non_null(row->summary);
        assert_non_null(row->syntax);
        for (const char *at = row->name; *at != '\0'; at++)
            assert_true((*at >= 'a' && *at <= 'z') || *at == '_' || *at == '-' || *at == '.');
        for (const struct command_subcommand *sub = row->subcommands; sub != NULL && sub->name != NULL;
             sub++) {
            assert_true(sub == row->subcommands || strcmp(sub[-1].name, sub->name) < 0);
            assert_true(sub->run != NULL && sub->summary != NULL && sub->syntax != NULL);
            assert_true(sub - row->subcommands < COMMAND_SUBCOMMANDS_MAX);
        }
    }
}

/* The session goes by the flag, and gives such a command what it needs to run. */
TEST(those_that_run_scripts_say_so)
{
    for (uint32_t opcode = 0; opcode <= COMMAND_OPCODE_LED_ACL; opcode++) {
        const struct command *row = command_by_opcode((uint16_t)opcode);
        if (row != NULL && row->opcode != COMMAND_OPCODE_LED_ACL) {
            const command_function run = row->subcommands == NULL ? row->run : row->subcommands[0].run;
            assert_true(command_runs_script(row) == (run == command_script_elsewhere));
        }
    }
}

TEST(every_command_is_found_by_its_name)
{
    uint32_t count;
    const struct command *table = command_table(&count);
    bool all = true;
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t *name = (const uint8_t *)table[i].name;
        all = all && command_find(name, strlen(table[i].name)) == &table[i];
    }
    assert_true(all);
}

static const struct command *find(const char *name)
{
    return command_find((const uint8_t *)name, strlen(name));
}

TEST(names_are_compared_wholly_and_in_any_case)
{
    assert_string_equal(find("gEt")->name, "get");
    assert_string_equal(find("PEXPIRETIME")->name, "pexpiretime");
    static const char *const UNKNOWN[] = {
        "",          "g",          "ge",           "gett",      "get ",
        " get",      "pexpiretim", "pexpiretime2", "expireatx", "averyveryverylongname",
        "kvd.purge", "kvd.clock",  "\007et",       "g\x05t",    "client|list",
        "@et",       "GE\x14"};
    for (size_t i = 0; i < sizeof UNKNOWN / sizeof UNKNOWN[0]; i++)
        assert_null(find(UNKNOWN[i]));
    assert_null(command_find((const uint8_t *)"get\0", 4));
    assert_null(command_find((const uint8_t *)"get\0\0\0\0\0\0\0\0\0\0\0\0", 15));
}

COMMANDS_TEST(unknown_commands_are_quoted_as_in_redis)
{
    expect(*state, "foo", "-ERR unknown command 'foo', with args beginning with: \r\n");
    expect(*state, "FOO bar \"b z\"",
           "-ERR unknown command 'FOO', with args beginning with: 'bar' 'b z' \r\n");
    expect(*state, "\"a\\r\\nb\" \"c\\nd\"",
           "-ERR unknown command 'a  b', with args beginning with: 'c d' \r\n");
    char line[1024] = "x";
    for (int i = 0; i < 40; i++)
        strcat(line, " 1234567890");
    commands_run(*state, line);
    /* Nine full words are 117 bytes, under 128, so a tenth follows: 130 bytes, and no more. */
    char expected[512] = "-ERR unknown command 'x', with args beginning with: ";
    for (int i = 0; i < 9; i++)
        strcat(expected, "'1234567890' ");
    strcat(expected, "'1234567890' \r\n");
    expect(*state, line, expected);
    memset(line, 'y', 200);
    line[200] = '\0';
    memset(expected, 0, sizeof expected);
    strcpy(expected, "-ERR unknown command '");
    memset(expected + strlen(expected), 'y', 128);
    strcat(expected, "', with args beginning with: \r\n");
    expect(*state, line, expected);
}

COMMANDS_TEST(subcommands_are_looked_up)
{
    expect(*state, "CLIENT", "-ERR wrong number of arguments for 'client' command\r\n");
    expect(*state, "client foo bar", "-ERR unknown subcommand 'foo'. Try CLIENT HELP.\r\n");
    expect(*state, "CLIENT SETNAME", "-ERR wrong number of arguments for 'client|setname' command\r\n");
    expect(*state, "CLIENT id 1", "-ERR wrong number of arguments for 'client|id' command\r\n");
    expect(*state, "CLUSTER \"x\\r\\ny\"", "-ERR unknown subcommand 'x  y'. Try CLUSTER HELP.\r\n");
    expect(*state, "RAFT", "-ERR wrong number of arguments for 'raft' command\r\n");
    expect(*state, "COMMAND foo", "-ERR unknown subcommand 'foo'. Try COMMAND HELP.\r\n");
}

COMMANDS_TEST(every_container_explains_itself)
{
    uint32_t count;
    const struct command *table = command_table(&count);
    for (uint32_t i = 0; i < count; i++) {
        if (table[i].subcommands == NULL)
            continue;
        char line[64];
        snprintf(line, sizeof line, "%s HELP", table[i].name);
        const char *reply = commands_run(*state, line);
        assert_int_equal(reply[0], '*');
        if (strcmp(table[i].name, "json.debug") == 0) { /* RedisJSON has a form of its own */
            assert_non_null(strstr(reply, "\r\n$42\r\nMEMORY <key> [path]"));
            continue;
        }
        size_t lines = 0;
        for (const char *at = strchr(reply, '\n') + 1; *at != '\0'; at = strchr(at, '\n') + 1) {
            assert_int_equal(*at, '+');
            lines++;
        }
        assert_int_equal(atoi(reply + 1), lines);
        assert_non_null(strstr(reply, " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:\r\n"));
        assert_non_null(strstr(reply, "\r\n+HELP\r\n+    Prints this help.\r\n"));
    }
}

TEST(the_first_key_is_where_the_row_says)
{
    const struct argument words[3] = {{NULL, 0}, {NULL, 0}, {NULL, 0}};
    assert_int_equal(command_first_key(find("get"), words, 2), 1);
    assert_int_equal(command_first_key(find("del"), words, 3), 1);
    assert_int_equal(command_first_key(find("del"), words, 1), 0);
    assert_int_equal(command_first_key(find("scan"), words, 2), 0);
    assert_int_equal(command_first_key(find("client"), words, 2), 0);
}

TEST(keys_are_where_the_row_says)
{
    const struct argument words[6] = {{NULL, 0}};
    assert_int_equal(command_next_key(find("get"), words, 2, 0), 1);
    assert_int_equal(command_next_key(find("get"), words, 2, 1), 0);
    assert_int_equal(command_next_key(find("del"), words, 3, 1), 2);
    assert_int_equal(command_next_key(find("del"), words, 3, 2), 0);
    assert_int_equal(command_next_key(find("mset"), words, 5, 0), 1);
    assert_int_equal(command_next_key(find("mset"), words, 5, 1), 3);
    assert_int_equal(command_next_key(find("mset"), words, 5, 3), 0);
    assert_int_equal(command_next_key(find("mset"), words, 2, 0), 0); /* wrong arity */
    assert_int_equal(command_next_key(find("dbsize"), words, 1, 0), 0);
    assert_int_equal(command_next_key(find("rename"), words, 3, 1), 2);
    assert_int_equal(command_next_key(find("rename"), words, 3, 2), 0);
}

TEST(keys_may_be_counted_by_an_argument)
{
    struct argument words[8] = {{NULL, 0}};
    const struct command *msetex = find("msetex");
    words[1] = (struct argument){(const uint8_t *)"2", 1};
    assert_int_equal(command_next_key(msetex, words, 8, 0), 2);
    assert_int_equal(command_next_key(msetex, words, 8, 2), 4);
    assert_int_equal(command_next_key(msetex, words, 8, 4), 0);
    assert_int_equal(command_next_key(msetex, words, 6, 2), 4);
    assert_int_equal(command_next_key(msetex, words, 5, 0), 0); /* too few */
    words[1].bytes = (const uint8_t *)"x";
    assert_int_equal(command_next_key(msetex, words, 8, 0), 0);
}

TEST(commands_and_options_name_the_rules_that_they_need)
{
    struct argument words[] = {argument_of_text("BITOP"), argument_of_text("OR"), argument_of_text("to"),
                               argument_of_text("from")};
    assert_int_equal(command_rules_needed(find("bitop"), words, 4), 0);
    words[1] = argument_of_text("ONE");
    assert_int_equal(command_rules_needed(find("bitop"), words, 4), COMMAND_RULES_VERSION_OF_NEWER_SERVERS);
    assert_int_equal(command_rules_needed(command_by_opcode(COMMAND_OPCODE_LED_CONFIG), words, 4),
                     COMMAND_RULES_VERSION_OF_SHARED_STATE);
}

/* ---- determinism ---- */

static uint64_t next_random(uint64_t *state)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return *state >> 33;
}

static void random_line(uint64_t *random, char line[128])
{
    static const char *const FORMS[] = {
        "SET k%d v%d",
        "SET k%d w EX %d",
        "SET k%d %d NX GET",
        "INCRBY k%d %d",
        "APPEND k%d %d",
        "DEL k%d k%d",
        "EXPIRE k%d %d GT",
        "PEXPIRE k%d %d",
        "PERSIST k%d",
        "GETDEL k%d",
        "GETEX k%d PX %d",
        "MSET k%d a k%d b",
        "MSETNX k%d a k%d b",
        "SETNX k%d %d",
        "FLUSHALL",
        "INCR k%d",
        "PSETEX k%d %d x",
        "EXPIREAT k%d 1000%03d",
        "RENAME k%d k%d",
        "RENAMENX k%d k%d",
        "COPY k%d k%d REPLACE",
        "SETRANGE k%d %d xy",
        "DELEX k%d IFEQ 1%d",
        "DELIFEQ k%d v%d",
        "INCRBYFLOAT k%d %d.1",
        "INCREX k%d UBOUND %d SATURATE PX 9 ENX",
        "SET k%d w IFNE %d",
        "MSETEX 2 k%d a k%d b PX 9",
        "SETBIT k%d %d 1",
        "BITFIELD k%d INCRBY u5 %d 7",
        "BITOP XOR k%d k%d k1",
        "PFADD h%d %d",
        "PFMERGE h%d h%d",
    };
    uint64_t form = next_random(random) % (sizeof FORMS / sizeof FORMS[0]);
    if (form == 14 && next_random(random) % 20 != 0)
        form = 0;
    int key = (int)(next_random(random) % 8);
    int number = (int)(next_random(random) % 30);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    snprintf(line, 128, FORMS[form], key, number);
#pragma GCC diagnostic pop
}

COMMANDS_TEST(pitfall_30_nodes_that_apply_the_same_entries_are_equal)
{
    /* Pitfall 30: who listens, what was checked before, and when it was written to disk change nothing. */
    struct commands_testing *leader = *state;
    void *other_state;
    commands_testing_setup(&other_state);
    struct commands_testing *follower = other_state;
    follower->nobody_listens = follower->skip_validation = true;
    uint64_t random = 1;
    for (int i = 0; i < 5000; i++) {
        char line[128];
        random_line(&random, line);
        commands_run(leader, line);
        commands_run(follower, line);
        assert_int_equal(byte_buffer_size(&follower->out), 0);
        if (i % 700 == 699) {
            struct storage_error error = {{0}};
            struct map_checkpoint *checkpoint = map_freeze(follower->map);
            assert_int_equal(map_checkpoint_write(checkpoint, &error), STORAGE_OK);
            map_checkpoint_finish(follower->map, checkpoint);
        }
        uint64_t step_ms = next_random(&random) % 20;
        leader->log_time_ms += step_ms;
        follower->log_time_ms += step_ms;
        /* A line that was refused before the log left no entry on the leader. */
        assert_true(map_get_meta(leader->map)->digest == map_get_meta(follower->map)->digest);
        assert_int_equal(map_get_meta(leader->map)->key_count, map_get_meta(follower->map)->key_count);
        leader->index = follower->index = map_get_meta(follower->map)->applied_index;
        if (map_get_meta(leader->map)->applied_index < leader->index) {
            map_begin_entry(leader->map, leader->index, 1, leader->log_time_ms);
            map_end_entry(leader->map, 1);
        }
    }
    commands_testing_teardown(&other_state);
}

TEST(only_what_looks_at_nothing_of_a_key_only_replaces)
{
    const struct {
        const char *name;
        uint32_t count;
        bool only_replaces;
    } cases[] = {{"set", 3, true},      {"set", 4, false},    {"mset", 5, true},    {"msetnx", 3, false},
                 {"setnx", 3, false},   {"setex", 4, true},   {"psetex", 4, true},  {"del", 2, true},
                 {"unlink", 3, true},   {"getdel", 2, false}, {"getset", 3, false}, {"append", 3, false},
                 {"incr", 2, false},    {"expire", 3, false}, {"get", 2, false},    {"dbsize", 1, false},
                 {"persist", 2, false}, {"msetex", 4, false}, {"rename", 3, false}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct command *command = command_find((const uint8_t *)cases[i].name, strlen(cases[i].name));
        assert_int_equal(command_only_replaces(command, cases[i].count), cases[i].only_replaces);
    }
}
