/* replay.c: see replay.h. */
#include "replay.h"

#include "allocate.h"
#include "bloom_filter.h"
#include "clock.h"
#include "double_text.h"
#include "key_pieces.h"
#include "key_removal.h"
#include "minimum.h"
#include "number_parse.h"
#include "rdb_file.h"
#include "rdb_pass.h"
#include <stdlib.h>

enum { PIECE_WORDS = 20000, PIECE_BYTES = 1 << 20 };
enum { FILTER_PIECE_ITEMS = 32 }; /* each may change 640 KiB, and the smallest node allows a write 32 MiB */

struct write {
    const struct argument *words;
    uint32_t count;
    uint32_t list_at, step; /* where a list begins that may be split, and the words of each item; 0: none */
};

void replay_init(struct replay *replay, struct move *move)
{
    *replay = (struct replay){0};
    wire_init(&replay->kvd, move);
}

void replay_deinit(struct replay *replay)
{
    wire_deinit(&replay->kvd);
    command_list_deinit(&replay->commands);
}

static bool is(const struct write *write, uint32_t at, const char *names)
{
    return at < write->count && word_is_among(write->words[at], names);
}

static uint64_t number_at(const struct write *write, uint32_t at)
{
    uint64_t number = 0;
    return at < write->count && number_parse_uint64(write->words[at].bytes, write->words[at].size, &number)
               ? number
               : 0;
}

static void find_list(struct write *write)
{
    write->step = is(write, 0, "mset msetnx hset hmset zadd") ? 2 : is(write, 0, "json.mset") ? 3 : 1;
    write->list_at =
        is(write, 0, "del unlink mset msetnx json.mset")                                           ? 1
        : is(write, 0, "rpush lpush rpushx lpushx sadd srem hset hmset hdel zadd zrem pfadd xdel") ? 2
        : is(write, 0, "xack")                                                                     ? 3
                                                                                                   : 0;
    while (is(write, 0, "zadd") && is(write, write->list_at, "nx xx gt lt ch incr")) {
        write->list_at++;
    }
    if (is(write, 0, "bf.madd bf.insert")) {
        write->list_at = 2;
        while (is(write, 0, "bf.insert") && write->list_at < write->count &&
               bloom_word_of(write->words[write->list_at++]) != BLOOM_ITEMS) {
        }
    }
    if (write->count <= write->list_at || (write->count - write->list_at) % write->step != 0) {
        write->list_at = 0;
    }
}

/* ---- what does not fit ---- */

/* Returns false. */
static bool refuse(struct replay *replay, struct argument name, const char *misfit)
{
    if (replay->findings == NULL) {
        steps_finish(replay->steps);
        MOVE_FAIL(replay->kvd.move,
                  "the key %s in database %lu %s. Leave it out with --skip PATTERN, or continue with "
                  "--by-scan, which copies it as it is by then.",
                  QUOTED(name), replay->database, misfit);
    }
    findings_add(replay->findings, WILL_FAIL, "writes that kvd cannot repeat",
                 "Import an RDB file of that server, or the server with --by-scan. Or leave the keys out "
                 "with --skip PATTERN.",
                 "%s in database %lu %s", QUOTED(name), replay->database, misfit);
    return false;
}

static bool is_known(struct replay *replay, struct argument name)
{
    if (replay->commands.count == 0) {
        if (answer_failed(wire_ask_kvd(&replay->kvd, "COMMAND"))) {
            MOVE_FAIL(replay->kvd.move, "kvd refuses COMMAND: %s", replay->kvd.answer.text);
        }
        command_list_add_information(&replay->commands, &replay->kvd.answer);
    }
    return command_list_find(&replay->commands, (const char *)name.bytes, name.size) != NULL ||
           redis_modules_of_command(name) != 0;
}

/* The most common writes have one key. Of others, kvd tells the keys. */
static bool is_skipped(struct replay *replay, const struct write *write)
{
    const struct move *move = replay->kvd.move;
    bool may_be = false;
    for (uint32_t i = 1; i < write->count && !may_be; i++) {
        may_be = move_skips(move, write->words[i]);
    }
    if (!may_be || write->list_at == 1) {
        return false;
    }
    if (write->list_at > 1 || is(write, 0, "set pexpireat incr incrby hincrby lpop rpop xadd restore") ||
        redis_modules_of_command(write->words[0]) != 0 || !is_known(replay, write->words[0])) {
        return move_skips(move, write->words[1]);
    }
    words_format(&replay->kvd.words, "COMMAND GETKEYS");
    for (uint32_t i = 0; i < write->count; i++) {
        words_add(&replay->kvd.words,
                  (struct argument){write->words[i].bytes, min_u64(write->words[i].size, MAP_KEY_BYTES_MAX)});
    }
    const struct answer *keys = wire_ask_kvd_words(&replay->kvd), *kept = NULL;
    size_t count = 0;
    for (size_t i = 0; i < keys->count; i++) {
        const bool skips = move_skips(move, answer_bytes(&keys->elements[i]));
        count += skips;
        kept = skips ? kept : &keys->elements[i];
    }
    if ((count > 0 || is(write, 0, "sort")) && kept != NULL) { /* SORT reads keys by patterns */
        (void)refuse(replay, answer_bytes(kept), "is in one command with a key that is skipped");
    }
    return count > 0;
}

/* The 8 of u8, or of #8. */
static uint64_t number_behind_prefix(struct argument word)
{
    uint64_t number = 0;
    return word.size > 0 && number_parse_uint64(word.bytes + 1, word.size - 1, &number) ? number : 0;
}

static uint64_t reach_of_bitfield(const struct write *write)
{
    uint64_t bits = 0;
    for (uint32_t i = 2; i + 2 < write->count; i++) {
        if (is(write, i, "set incrby")) {
            const struct argument offset = write->words[i + 2];
            const uint64_t width = number_behind_prefix(write->words[i + 1]);
            const bool counts_fields = offset.size > 0 && offset.bytes[0] == '#';
            const uint64_t first =
                counts_fields ? number_behind_prefix(offset) * width : number_at(write, i + 2);
            bits = max_u64(bits, first + width);
        }
    }
    return (bits + 7) / 8;
}

/* How far into its string it writes. */
static uint64_t reach_of(const struct write *write)
{
    if (is(write, 0, "bitfield")) {
        return reach_of_bitfield(write);
    }
    if (write->count != 4 || !is(write, 0, "setbit setrange")) {
        return 0;
    }
    return is(write, 0, "setbit") ? number_at(write, 2) / 8 + 1 : number_at(write, 2) + write->words[3].size;
}

static bool fits(struct replay *replay, const struct write *write)
{
    struct moved_key key = {.database = replay->database, .name = write->words[write->count > 1]};
    struct move *move = replay->kvd.move;
    const bool is_split = write->list_at > 0 && !is(write, 0, "json.mset");
    uint64_t bytes = 0; /* that stay in one command */
    if (!is_known(replay, write->words[0])) {
        char text[MOVE_QUOTED_BYTES];
        (void)snprintf(text, sizeof text, "is written by %.80s, a command that kvd lacks",
                       QUOTED(write->words[0]));
        return refuse(replay, key.name, text);
    }
    for (uint32_t i = 1; i < write->count; i++) {
        key.name = write->list_at == 1 && (i - 1) % write->step == 0 ? write->words[i] : key.name;
        if (write->list_at == 1 && move_skips(move, key.name)) {
            continue;
        }
        const bool begins_item = is_split && i >= write->list_at && (i - write->list_at) % write->step == 0;
        const uint64_t size = i == 3 && is(write, 0, "bf.loadchunk") ? 0 : write->words[i].size;
        bytes = (begins_item ? 0 : bytes) + size;
        const char *misfit = key_misfit(&key);
        misfit = misfit != NULL && !is(write, 0, "eval") ? misfit : size_misfit(move, size, bytes);
        if (misfit != NULL) {
            return refuse(replay, key.name, misfit);
        }
    }
    const char *misfit = is_split || write->count <= KVD_REQUEST_WORDS
                             ? reach_misfit(move, reach_of(write))
                             : "is written by a command of over a million arguments";
    return misfit == NULL || refuse(replay, key.name, misfit);
}

/* ---- what needs another form ---- */

static void add_words(const struct replay *replay, const struct write *write, uint32_t first, uint32_t end)
{
    for (uint32_t i = first; i < end && i < write->count; i++) {
        words_add(&replay->steps->words, write->words[i]);
    }
}

/* MSETNX has succeeded. It may name a key twice, so its pieces must not fail for each other. JSON.MSET
 * finds all its places first, so it stays whole. */
static void add_in_pieces(const struct replay *replay, const struct write *write)
{
    struct words *words = &replay->steps->words;
    for (uint32_t at = write->list_at; at < write->count; at += write->step) {
        if (write->list_at == 1 && (move_skips(replay->kvd.move, write->words[at]) ||
                                    !shard_has_key(replay->shard, write->words[at]))) {
            continue;
        }
        if ((words->count >= PIECE_WORDS || byte_buffer_size(&words->bytes) >= PIECE_BYTES) &&
            !is(write, 0, "json.mset")) {
            steps_add_words(replay->steps, replay->database);
        }
        if (words->count == 0) {
            words_add(words, is(write, 0, "msetnx") ? argument_of_text("MSET") : write->words[0]);
            add_words(replay, write, 1, write->list_at);
        }
        add_words(replay, write, at, at + write->step);
    }
}

/* A primary turns `~` into `=`, and keeps LIMIT. Only its replicas take that. An XADD that still has `*`
 * has added nothing: its token was known. */
static void add_without_limit(const struct replay *replay, const struct write *write)
{
    uint32_t at = 2;
    bool is_exact = true, has_token = false;
    add_words(replay, write, 0, at);
    while (is(write, at, "nomkstream keepref delref acked maxlen minid limit idmp idmpauto")) {
        const uint32_t count = is(write, at, "maxlen minid") ? 2u + is(write, at + 1, "= ~")
                               : is(write, at, "idmp")       ? 3
                                                             : 1u + is(write, at, "limit idmpauto");
        has_token |= is(write, at, "idmp idmpauto");
        is_exact &= !is(write, at + 1, "~");
        if (!is_exact || !is(write, at, "limit")) {
            add_words(replay, write, at, at + count);
        }
        at += count;
    }
    add_words(replay, write, at, write->count);
    if (has_token && is(write, at, "*")) {
        words_finish(&replay->steps->words, NULL);
    }
}

/* kvd takes a large value only if the options come before FIELDS. */
static void add_with_options_first(const struct replay *replay, const struct write *write)
{
    uint32_t at = 2;
    while (at < write->count && !is(write, at, "fields")) {
        at++;
    }
    const uint32_t end = (uint32_t)min_u64(at + 2 + 2 * number_at(write, at + 1), write->count);
    add_words(replay, write, 0, at);
    add_words(replay, write, end, write->count);
    add_words(replay, write, at, end);
}

static void restore(struct replay *replay, const struct write *write)
{
    struct moved_key key = {
        .database = replay->database, .name = write->words[1], .expiry_ms = number_at(write, 2)};
    struct key_pieces pieces = {.steps = replay->steps, .replaces = true};
    const struct key_sink sink =
        replay->steps != NULL ? key_pieces_sink(&pieces) : findings_sink(replay->findings);
    bool is_moment = key.expiry_ms == 0;
    for (uint32_t i = 4; i < write->count; i++) {
        is_moment |= is(write, i, "absttl");
    }
    key.expiry_ms += is_moment ? 0 : clock_read_ms(CLOCK_REALTIME);
    if (rdb_value_read_payload(write->words[3], NULL, NULL) != RDB_VALUE_OK) {
        (void)refuse(replay, key.name, "is restored from a payload that is damaged, or in an unknown format");
        return;
    }
    sink.begin(sink.context, &key);
    (void)rdb_value_read_payload(write->words[3], sink.element, sink.context);
    sink.end(sink.context);
}

/* In a form that can be repeated. */
static void run_code_command(const struct replay *replay, const struct write *write)
{
    struct words *words = &replay->steps->words;
    const struct argument *last = &write->words[write->count - 1];
    const bool loads = is(write, 0, "function") && is(write, 1, "load");
    const bool restores = is(write, 1, "restore") && write->count > 2 && write->words[2].size > 0;
    if ((loads && is(write, 2, "lua")) || (restores && write->words[2].bytes[0] == RDB_OPCODE_FUNCTION + 1)) {
        move_say(replay->kvd.move, "skipped",
                 "Skipped a library of a release candidate of Redis 7.0, as Redis does.");
        return;
    }
    if (loads) {
        words_format(words, "FUNCTION LOAD REPLACE %p", last);
    } else if (restores && !is(write, 3, "flush")) {
        words_format(words, "FUNCTION RESTORE %p REPLACE", &write->words[2]);
    } else {
        add_words(replay, write, 0, write->count);
    }
    rdb_pass_load_code(replay->steps);
}

/* No key expires during an import, so the rest finds the head. */
static void add_long_string(struct replay *replay, const struct write *write)
{
    struct argument *words = allocate_copy(write->words, write->count * sizeof *words);
    const struct write head = {.words = words, .count = write->count};
    words[2] = key_pieces_head(words[2]);
    if (fits(replay, &head) && replay->steps != NULL) {
        add_words(replay, &head, 0, head.count);
        steps_add_words(replay->steps, replay->database);
        key_pieces_append(replay->steps, replay->database, words[1], write->words[2], words[2].size);
    }
    free(words);
}

/* ---- JSON and Bloom filters ---- */

/* Where it names an error rate that Redis 8 lowers to 0.25; 0: nowhere. */
static uint32_t find_high_rate(const struct write *write)
{
    uint32_t at = is(write, 0, "bf.reserve") ? 2 : 0;
    double rate;
    for (uint32_t i = 2; is(write, 0, "bf.insert") && i < write->list_at; i++) {
        at = bloom_word_of(write->words[i]) == BLOOM_ERROR ? i + 1 : at;
    }
    return at < write->count && double_text_read(write->words[at].bytes, write->words[at].size, &rate) &&
                   rate > 0.25
               ? at
               : 0;
}

static bool may_empty_document(const struct write *write)
{
    return is(write, 0, "json.del json.forget") && write->count > 2 && !is(write, 2, "$ .");
}

/* Outside quotes. */
static bool has_regular_expression(struct argument path)
{
    uint8_t quote = 0;
    for (size_t i = 0; i + 1 < path.size; i++) {
        const uint8_t byte = path.bytes[i];
        if (quote == 0 && byte == '=' && path.bytes[i + 1] == '~') {
            return true;
        }
        i += byte == '\\';
        quote = byte == quote ? 0 : quote == 0 && (byte == '"' || byte == '\'') ? byte : quote;
    }
    return false;
}

static void check_module_write(struct replay *replay, const struct write *write, unsigned module)
{
    const struct argument key = write->words[write->count > 1];
    if (replay->dialect.is_valkey && !move_skips(replay->kvd.move, key)) {
        (void)refuse(replay, key,
                     module == MODULES_JSON
                         ? "is written by a JSON command of Valkey, which has other results"
                         : "is a Bloom filter of Valkey, which kvd does not have");
    } else if (is(write, 0, "json.set") && (is(write, 4, "fpha") || is(write, 5, "fpha"))) {
        (void)refuse(replay, key, "is written with FPHA, which kvd lacks");
    } else if (module == MODULES_JSON && write->list_at == 0 && write->count > 2 &&
               has_regular_expression(write->words[2])) {
        (void)refuse(replay, key, "is written at a path with =~, which kvd lacks");
    }
    if (replay->findings == NULL) {
        return;
    }
    replay->findings->types |= module;
    if (!replay->dialect.is_known) {
        findings_add(replay->findings, NOT_CHECKED,
                     "which server wrote the JSON. and BF. commands: there is no RDB part",
                     "They run as in Redis Stack 7.4. If it was Redis 8 or Valkey, load the file there, and "
                     "import from that.",
                     "%s", QUOTED(write->words[0]));
    }
}

static void add_module_words(const struct replay *replay, const struct write *write, uint32_t end)
{
    const uint32_t rate_at = (replay->dialect.of_redis_8 & MODULES_BLOOM) != 0 ? find_high_rate(write) : 0;
    struct words *words = &replay->steps->words;
    words_add(words, is(write, 0, "bf.add") ? argument_of_text("BF.MADD") : write->words[0]);
    for (uint32_t i = 1; i < end; i++) {
        words_add(words, i == rate_at ? argument_of_text("0.25") : write->words[i]);
    }
}

/* Options count only for a new filter, and one that is full takes no items of later pieces either. */
static void add_filter_items(const struct replay *replay, const struct write *write)
{
    for (uint32_t at = write->list_at; at < write->count;) {
        const uint32_t end = (uint32_t)min_u64(at + FILTER_PIECE_ITEMS, write->count);
        add_module_words(replay, write, write->list_at);
        do {
            words_add(&replay->steps->words, write->words[at++]);
        } while (at < end && byte_buffer_size(&replay->steps->words.bytes) < PIECE_BYTES);
        steps_add_words(replay->steps, replay->database);
    }
}

/* A primary also sends a BF.ADD that has found its filter full. As BF.MADD, that is no failed write. It sends
 * a JSON.DEL only if that has deleted something. */
static void add_module_write(const struct replay *replay, const struct write *write, unsigned module)
{
    static const char DELETE_IF_EMPTY[] =
        "if redis.pcall('JSON.OBJLEN', KEYS[1]) == 0 or redis.pcall('JSON.ARRLEN', KEYS[1]) == 0 then "
        "redis.call('DEL', KEYS[1]) end";
    const bool is_of_redis_8 = (replay->dialect.of_redis_8 & module) != 0;
    struct steps *steps = replay->steps;
    add_module_words(replay, write, write->count);
    if (is_of_redis_8 && may_empty_document(write)) {
        steps_add_words(steps, replay->database);
        steps_add(steps, replay->database, "EVAL %s 1 %p", DELETE_IF_EMPTY, &write->words[1]);
    }
}

/* A cursor tells where its chunk ends. Those of Redis are too large for a small node. */
static void add_long_chunk(const struct replay *replay, const struct write *write)
{
    const struct argument chunk = write->words[3];
    for (size_t at = 0; at < chunk.size; at += PIECE_BYTES) {
        const struct argument piece = {chunk.bytes + at, min_u64(chunk.size - at, PIECE_BYTES)};
        steps_add(replay->steps, replay->database, "BF.LOADCHUNK %p %lu %p", &write->words[1],
                  number_at(write, 2) - chunk.size + at + piece.size, &piece);
    }
}

/* ---- any write ---- */

static void pass_on(struct replay *replay, struct write *write)
{
    find_list(write);
    for (uint64_t at = 2; is(write, 0, "msetex") && at < min_u64(write->count, 2 + 2 * number_at(write, 1));
         at += 2) {
        if (!shard_has_key(replay->shard, write->words[at])) { /* Valkey 9.1 lets that happen */
            (void)refuse(replay, write->words[at], "is written by MSETEX at a shard that lacks its slot");
        }
    }
    if (is_skipped(replay, write)) {
        return;
    }
    const unsigned module = redis_modules_of_command(write->words[0]);
    if (module != 0) {
        check_module_write(replay, write, module);
    }
    if (is(write, 0, "restore restore-asking") && write->count >= 4) {
        restore(replay, write);
    } else if (is(write, 0, "set setnx append") && write->count > 2 &&
               write->words[2].size > MAP_VALUE_BYTES_MAX) {
        add_long_string(replay, write);
    } else if (fits(replay, write) && replay->steps != NULL) {
        if (write->list_at > 0 && module == MODULES_BLOOM) {
            add_filter_items(replay, write);
        } else if (write->list_at > 0) {
            add_in_pieces(replay, write);
        } else if (write->count == 4 && write->words[3].size > PIECE_BYTES && is(write, 0, "bf.loadchunk")) {
            add_long_chunk(replay, write);
        } else if (module != 0) {
            add_module_write(replay, write, module);
        } else if (is(write, 0, "xadd xtrim")) {
            add_without_limit(replay, write);
        } else if (is(write, 0, "hsetex")) {
            add_with_options_first(replay, write);
        } else {
            add_words(replay, write, 0, write->count);
        }
        if (replay->claims_deleted && replay->steps->keeps_references && is(write, 0, "xclaim")) {
            words_format(&replay->steps->words, "JUSTID KEEPREF");
        }
        if (replay->steps->words.count > 0) {
            steps_add_words(replay->steps, replay->database);
        }
    }
}

/* ---- with --database ---- */

/* The database that a key goes to. */
static uint64_t destination_of(const struct replay *replay, const struct write *write)
{
    uint64_t database = is(write, 0, "move") ? number_at(write, 2) : replay->database;
    for (uint32_t at = 3; is(write, 0, "copy") && at < write->count; at++) {
        database = is(write, at, "db") ? number_at(write, at + 1) : database;
    }
    return database;
}

static void pass_on_in_one_database(struct replay *replay, struct write *write)
{
    const uint64_t ours = replay->kvd.move->database;
    const bool is_from_ours = replay->database == ours, is_to_ours = destination_of(replay, write) == ours;
    const bool swaps = is(write, 0, "swapdb");
    const struct argument *words = write->words;
    if ((swaps && (number_at(write, 1) == ours) != (number_at(write, 2) == ours)) ||
        is(write, 0, "eval evalsha")) {
        MOVE_FAIL(replay->kvd.move, "%s may bring keys from a database that is not imported. %s",
                  QUOTED(words[0]),
                  replay->shard != NULL ? "Continue with --by-scan."
                                        : "Load the file into a Redis, and import from that.");
    } else if (is_to_ours && !is_from_ours) {
        const struct argument key = words[is(write, 0, "copy") ? 2 : 1];
        if (!move_skips(replay->kvd.move, key)) {
            (void)refuse(replay, key, "goes from there to the database that is imported");
        }
    } else if (is_from_ours && !is_to_ours && is(write, 0, "move")) {
        pass_on(replay, &(struct write){.words = (struct argument[]){argument_of_text("UNLINK"), words[1]},
                                        .count = 2});
    } else if (is_to_ours && is(write, 0, "copy") && write->count > 2) { /* it has succeeded */
        const struct argument plain[] = {words[0], words[1], words[2], argument_of_text("REPLACE")};
        pass_on(replay, &(struct write){.words = plain, .count = 4});
    } else if (is_to_ours && !swaps) {
        pass_on(replay, write);
    }
}

/* ---- any command ---- */

static void flush(struct replay *replay, uint64_t database)
{
    if (replay->steps != NULL &&
        (database == ALL_DATABASES || move_takes_database(replay->kvd.move, database))) {
        key_removal_of_shard(replay->steps, replay->shard, database);
    }
}

void replay_command(struct replay *replay, const struct argument *words, uint32_t count)
{
    struct write write = {.words = words, .count = count};
    const bool is_shard = replay->shard != NULL && replay->shard->redis->is_cluster;
    if (count == 0 || is(&write, 0, "ping replconf publish spublish pfcount") ||
        (is(&write, 0, "cluster") && is(&write, 1, "failover"))) {
        return;
    }
    if (is(&write, 0, "select")) {
        replay->database = number_at(&write, 1);
        return;
    }
    if (is(&write, 0, "multi exec")) {
        replay->is_in_transaction = is(&write, 0, "multi");
    } else if (is(&write, 0, "function script")) {
        if (replay->steps != NULL) {
            run_code_command(replay, &write);
        }
    } else if (is(&write, 0, "flushall flushdb")) {
        flush(replay, is(&write, 0, "flushall") ? ALL_DATABASES : replay->database);
    } else if (is_shard && is(&write, 0, "restore-asking trimslots cluster")) {
        MOVE_FAIL(replay->kvd.move, SHARD_MOVING_SLOTS);
    } else if (replay->kvd.move->has_one_database) {
        pass_on_in_one_database(replay, &write);
    } else {
        pass_on(replay, &write);
    }
    if (replay->steps != NULL) { /* a step may still end before the first command of a transaction */
        replay->steps->is_in_transaction = replay->is_in_transaction && !is(&write, 0, "multi");
    }
}
