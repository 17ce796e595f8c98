/* command.h: the command table, and what a command is given.
 *
 * One row per command: name, opcode, arity, flags, key positions, function, documentation. COMMAND, COMMAND
 * DOCS, arity errors, kvcli's completion and the list in the manual come from it. Commands are pure functions
 * of (map, arguments, time) -> reply: no clock, no randomness that matters to other nodes, no settings of one
 * node (pitfall 30).
 *
 * Three kinds, told apart by flags:
 * - COMMAND_WRITE  goes through the log and is run on every node when its entry is applied;
 * - COMMAND_READ   is run on one node at a moment that makes it linearizable;
 * - COMMAND_LOCAL  is answered by the node that was asked, in order, without the map: INFO, CLUSTER...
 */
#ifndef COMMAND_H
#define COMMAND_H

#include "client_info.h"
#include "command_versions.h"
#include "map.h"
#include "reply.h"
#include "resp_parser.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    COMMAND_KEY_BYTES_MAX = MAP_KEY_BYTES_MAX,
    COMMAND_ARGUMENTS_MAX = 1024 * 1024,
    COMMAND_REQUEST_BYTES_MAX = 16 * 1024 * 1024, /* that needs no upload: see request_sizes.h */
    COMMAND_REPLY_BYTES_MAX = 64 * 1024 * 1024,   /* that becomes a part of the map */
    COMMAND_SOURCES_BYTES_MAX = 64 * 1024 * 1024, /* of the values that one PFCOUNT or PFMERGE reads */
    COMMAND_PURGE_KEYS_MAX = 256,                 /* keys that one purge removes */
    COMMAND_PATTERN_BYTES_MAX = 1024,             /* matching costs pattern * key at worst */
};

/* Bits of a uint64_t. */
enum command_flag {
    COMMAND_WRITE = 1 << 0,
    COMMAND_READ = 1 << 1,
    COMMAND_LOCAL = 1 << 2,
    COMMAND_INTERNAL = 1 << 3,    /* only kvd itself proposes it; unknown to clients */
    COMMAND_GROWS = 1 << 4,       /* may need more space ("denyoom") */
    COMMAND_FAST = 1 << 5,        /* O(1) or O(log n) ("fast") */
    COMMAND_NEEDS_VIEW = 1 << 6,  /* local: context->local->node is filled */
    COMMAND_CLEARS = 1 << 7,      /* removes all keys: FLUSHALL, FLUSHDB */
    COMMAND_TELLS_VALUE = 1 << 8, /* a write that answers what was there: counts as a look at the key */
    /* Only told by COMMAND, as of Redis' command of that name: its flags, and categories of its ACL. */
    COMMAND_ADMIN = 1 << 9,
    COMMAND_NOSCRIPT = 1 << 10,
    COMMAND_LOADING = 1 << 11,
    COMMAND_STALE = 1 << 12,
    COMMAND_NO_AUTH = 1 << 13,
    COMMAND_CONNECTION = 1 << 14,
    COMMAND_DANGEROUS = 1 << 15,
    /* puts something in place of what its keys hold, or removes it, and looks at nothing of it (SET: without
     * options) */
    COMMAND_REPLACES = 1 << 16,
    /* makes a value out of those that its keys hold, as large as any of them: COPY, BITOP */
    COMMAND_COPIES = 1 << 17,
    COMMAND_ALLOW_BUSY = 1 << 18, /* is not answered -BUSY; nor are those with COMMAND_NO_AUTH */
    /* a read that needs no bytes of what its keys hold: EXISTS, TTL, STRLEN */
    COMMAND_LOOKS = 1 << 19,
    COMMAND_ONLY_READS = 1 << 20, /* runs a script that must not write */
    /* other commands are inside, which transaction_walk.h finds: EXEC as it is run, what a script did */
    COMMAND_TRANSACTION = 1 << 21,
    /* The session runs it on the leader, and only what it did goes into the log: EVAL and its like, SCRIPT,
     * FUNCTION, and an EXEC, ACL, CLIENT or CONFIG that needs this */
    COMMAND_RUNS_SCRIPT = 1 << 22,
    COMMAND_COLLECTION = 1 << 23, /* is for hashes, lists, sets, sorted sets or streams */
    /* A write that may change many more elements than it names, if it has arguments behind its key:
     * LTRIM, SPOP, SUNIONSTORE, COPY. */
    COMMAND_TAKES_TURNS = 1 << 24,
    /* A write that often changes nothing, and then needs no entry in the log: SADD, HDEL. */
    COMMAND_MAY_CHANGE_NOTHING = 1 << 25,
    COMMAND_BLOCKS = 1 << 26,     /* may wait: types/blocking_pop.h, streams/stream_read.h */
    COMMAND_MAY_STORE = 1 << 27,  /* writes only if an option names a destination, its odd key: SORT */
    COMMAND_PUBSUB = 1 << 28,     /* is about channels (commands_pubsub.h) */
    COMMAND_SUBSCRIBES = 1 << 29, /* ... and changes what its connection listens to: also UNSUBSCRIBE */
    COMMAND_PUBLISHES = 1 << 30,  /* ... and sends a message */
    COMMAND_READS_BY_PATTERN = 1ULL << 31, /* may read keys that no argument names: SORT */
    COMMAND_RENEWS_KEY = 1ULL << 32,       /* its key counts as new, also if there was one: COPY, RESTORE */
    COMMAND_CARRIES_DUMP = 1ULL << 33,     /* an argument may be the largest value, in the frame of DUMP */
    COMMAND_ALLOW_MULTI = 1ULL << 34,      /* may stand in a transaction, though it has COMMAND_ADMIN */
    COMMAND_TAKES_LARGE = 1ULL << 49,      /* its values may be as large as any: see request_sizes.h */
    COMMAND_REPEATS = 1ULL << 50,          /* a write that may answer one element again and again: XCLAIM */
    COMMAND_TOUCHES = 1ULL << 51,          /* counts as a use of its keys, though it has COMMAND_LOOKS */
    COMMAND_ALLOW_FEED = 1ULL << 48,       /* a write that may name a feed: XACK, XTRIM */
    /* For a gateway, which restores a connection at its next node and repeats what is harmless: */
    COMMAND_SETS_CONNECTION = 1ULL << 52, /* it changes the state of its connection */
    COMMAND_ONLY_ASKS = 1ULL << 53,       /* a subcommand that changes nothing, whatever its container does */
    /* Only told by COMMAND and COMMAND DOCS: */
    COMMAND_NO_MULTI = 1ULL << 35,
    COMMAND_NOT_WHILE_LOADING = 1ULL << 36,
    COMMAND_SKIP_SLOWLOG = 1ULL << 37,
    COMMAND_ASKING = 1ULL << 39,
    COMMAND_TAKES_FLOATS = 1ULL << 38, /* its `increment`, `min` and `max` need not be integers */
};

/* What a command does to a key, in the terms of Redis' key specifications. */
enum command_key_use {
    /* One of these: it is only read; read and changed; overwritten; removed; no key, but a shard channel. */
    KEY_RO = 1 << 0,
    KEY_RW = 1 << 1,
    KEY_OW = 1 << 2,
    KEY_RM = 1 << 3,
    KEY_NOT_KEY = 1 << 4,
    /* ACLs go by these. With none of them, the reply tells only that the key is there. */
    KEY_ACCESS = 1 << 5, /* the reply tells of its value */
    KEY_UPDATE = 1 << 6,
    KEY_INSERT = 1 << 7,
    KEY_DELETE = 1 << 8,
    KEY_VARIES = 1 << 9, /* with the options */
};

/* What makes a command cost more, or less, than its flags say: see cost/write_cost.h. */
enum command_cost_kind {
    COST_PLAIN,
    COST_DENSE,        /* may make a dense HyperLogLog of a few bytes */
    COST_PAYLOAD,      /* packs or unpacks a whole value: DUMP, RESTORE */
    COST_DELIVERY,     /* answers entries of a stream until its reply is full: XREADGROUP */
    COST_RENAME,       /* gives a value to another key, and copies nothing */
    COST_MOVE,         /* moves an element of a list, of any size */
    COST_FIELDS,       /* a write that answers the values of the fields that it names */
    COST_FILTER,       /* changes a piece of a Bloom filter for each hash of each item */
    COST_ONCE,         /* all nodes make and keep the replies of the commands behind it */
    COST_INTERSECTION, /* looks up what its smallest source has */
    COST_UPLOAD,       /* stands for a large request */
    COST_DOCUMENT,     /* its path may match any number of values: documents/json_cost.h */
    COST_TRIM,         /* has COMMAND_TAKES_TURNS only if an option stands behind its key: XADD */
};

/* Which arguments may be passwords: see command_secrets.c. */
enum command_secrets {
    SECRETS_NONE,
    SECRETS_OF_AUTH,
    SECRETS_OF_HELLO,
    SECRETS_OF_CONFIG,
    SECRETS_OF_GATEWAY,
    SECRETS_OF_ACL
};

/* What a command has done with collections: see item_limits.h. */
struct command_items {
    uint64_t looked_at, bytes, written, removed, large_node_bytes;
    uint64_t json_work, filter_bits; /* json_work.h and open_filter.c have their limits */
};

/* What makes the random draws of one log entry differ from each other, and from those of other entries: see
 * types/item_draw.h. */
struct command_draws {
    bool are_counted;       /* false: the entry draws as before COMMAND_RULES_VERSION_OF_DRAWS */
    bool has_whole_streams; /* the same for COMMAND_RULES_VERSION_OF_WHOLE_STREAM_REPLIES */
    bool follows_memory;    /* the same for COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES */
    bool has_newer_json;    /* the same for COMMAND_RULES_VERSION_OF_NEWER_JSON */
    uint64_t seed;          /* the map's digest before the entry, or that of COMMAND_OPCODE_SEED */
    uint64_t of_writes, of_kept_reads;
};

/* What a large request has sent ahead: see upload.h. */
struct command_upload {
    const struct argument *argument; /* stands for `value`; NULL: none does */
    struct map_value value;          /* a string in pieces, which no key has */
    uint64_t memory_bytes_max;       /* request-memory of the node that took the request */
};

/* How a command runs. From COMMAND_AS_READ on, a write is a *dry run*: it ends at its first change. */
enum command_mode {
    COMMAND_IN_ENTRY,      /* at a place of the log */
    COMMAND_ON_DRAFT,      /* for a script, or for a transaction that the leader runs before the log */
    COMMAND_AS_LOCAL,      /* by itself, without the map's keys */
    COMMAND_AS_READ,       /* outside the log. It may run again, and can wait for log time to catch up */
    COMMAND_AS_STALE_READ, /* the same, but log time alone decides what is there */
    COMMAND_ON_VIEW,       /* its reply leaves in parts: large_replies.h */
    COMMAND_AS_ESTIMATE,   /* only to count in `items` what it would do: cost/write_cost.h */
};

/* How it has ended. If several hold, the last in this list counts. From COMMAND_MUST_BLOCK on it runs
 * again. */
enum command_outcome {
    COMMAND_DONE,
    COMMAND_STOPPED_BY_WATCH, /* a transaction, none of whose commands has run */
    COMMAND_GOES_BACK,        /* its entry has done nothing, and its sender tries again */
    COMMAND_MUST_BLOCK,       /* it has found nothing, and its client can wait */
    COMMAND_WOULD_CHANGE,     /* a dry run */
    COMMAND_MET_DUE_KEY,      /* one that has expired by clock_ms, but not by log_time_ms */
    COMMAND_NEEDS_READ_INDEX, /* it needs local->is_up_to_date */
    COMMAND_IS_HELD,          /* too many wrong passwords have come from its address */
};

struct command_local;
struct replica;
struct replica_client;
struct reply_stream;
struct encoding_settings;
struct json_cache;
struct key_events;
struct request_memory;

/* What a command is given. command_call_context() makes the first part. The others are zeros unless the
 * caller has to do with them. "Out" is what the command tells the caller. */
struct command_context {
    const struct command *command;
    const struct argument *arguments; /* [0] is the command's name */
    uint32_t arguments_count;
    uint8_t database; /* that it is run on */
    enum command_mode mode;
    struct reply *reply;
    struct map *map;
    uint64_t log_time_ms; /* decides what has expired: a key with 0 < expiry_ms <= log_time_ms is absent */
    uint64_t clock_ms; /* reads: now, never below log_time_ms, for what is left of a TTL; writes: the same */

    struct request_memory *memory;             /* NULL: it has no limit */
    const struct encoding_settings *encodings; /* of this node; NULL: the defaults */
    struct command_local *local;               /* see command_local.h */
    struct command_items items;
    enum command_outcome outcome; /* out: see command_end_as() */
    /* Out: this error, a static text, takes the place of the reply: command_run() sees to it. The command
     * changes nothing from there on. A key of another type is one cause, a limit another. */
    const char *refusal;
    struct {
        uint32_t line, column;
    } refused_at; /* out: where the refusal has its cause in an argument; zeros: that is not told */

    /* Whoever applies an entry, or runs a script. */
    struct {
        struct map_version version;          /* what a changed value gets */
        struct command_draws *draws;         /* of its entry; NULL: they are not counted */
        struct key_events *events;           /* see key_events.h; NULL: nobody hears of them */
        const struct command_upload *upload; /* NULL: it has none */
        struct byte_buffer *deferred;        /* out: see large_replies.h; NULL: the reply must be whole */
        struct json_cache *json_cache;       /* of its transaction or script; NULL: it has none */
        uint64_t json_work;                  /* out: that it has really done, as json_work.h counts */
        bool may_block;                      /* its client can wait */
        bool has_waited;                     /* it has blocked before */
        bool passes_import;                  /* it may write while an import follows: import_row.h */
        bool met_limit;   /* out: it has failed at one of item_limits.h, or at a size of older rules */
        bool is_marked;   /* its reply is kept for a gateway */
        bool keeps_reply; /* as a part of the map: it must be what earlier versions answer, to the byte */
    } write;

    /* Whoever runs a read. */
    struct {
        /* A number for its draws, which each draw increases. A read that runs again begins with the same one,
         * and so needs the same pages. NULL: the map's work is taken. */
        uint64_t *draws;
        struct reply_stream *stream; /* with COMMAND_ON_VIEW */
        /* Whether this consumer asks again and again; NULL: that is not known here. */
        bool (*is_polling)(const struct command_context *context, const struct argument *key,
                           struct argument group, struct argument consumer);
        bool touches_nothing; /* CLIENT NO-TOUCH */
        bool is_in_script;    /* only its reply may depend on that, for the log does not tell it */
        bool is_ahead_of_map; /* out: it met a key that has expired by log_time_ms, but not for the map */
    } read;

    /* statistics.c, for INFO and SLOWLOG. */
    struct {
        const struct command_subcommand *subcommand; /* out: that was run; NULL: none */
        uint32_t keys_found, keys_missed;            /* out: that were looked up */
        uint32_t keys_removed;                       /* out: because they are due, or by kvd.evict */
        uint32_t capitals;                           /* in its name as it was sent: see command_spell() */
        const struct command *sent;                  /* by the client; NULL: this command */
    } counts;

    /* The node whose client gets the reply. */
    struct {
        struct replica *replica;       /* that runs the command */
        struct replica_client *handle; /* NULL: it has no client here */
        struct selection *selection;   /* out: SELECT and RESET change it */
        struct byte_buffer *watched;   /* the connection's keys, as transaction_walk.h writes them */
        const uint8_t *uploaded;       /* the request of its upload, encoded; NULL: it is not at hand */
        bool *has_changed_users;       /* out */
        bool replies_alone; /* a transaction of one command, sent without MULTI: no array around it */
        /* Runs a command of a transaction, and counts it. */
        void (*run_inside)(struct command_context *context);
    } session;
};

enum { COMMAND_ERROR_BYTES_MAX = 512 }; /* room for the text of an error */

typedef void (*command_function)(struct command_context *context);
/* NULL, or the error to send ("ERR syntax error"), found before the command goes to the log; static, or in
 * `buffer`. */
typedef const char *(*command_check)(const struct command *command, const struct argument *arguments,
                                     uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX]);
/* The rules version that these arguments need, which passed the check; 0: any. */
typedef uint32_t (*command_rules)(const struct argument *arguments, uint32_t count);
/* How many bytes the value has at least when a command with these arguments, which passed the check, has
 * changed it. */
typedef uint64_t (*command_value_bytes)(const struct argument *arguments, uint32_t count);

/* Keys that follow a word, as COMMAND tells clients. The fields are Redis' startfrom, lastkey and limit. */
struct command_key_word {
    const char *word; /* NULL: the end of a list */
    int16_t search_from, last_key, limit;
};

/* A row of the table: see command_row.h. */
struct command {
    const char *name; /* lower case; "client|setname" forms are rows of `subcommands` */
    uint16_t opcode;
    int16_t arity; /* as Redis counts: the name included, negative: at least */
    uint64_t flags;
    command_function run;                         /* NULL: only its subcommands run */
    uint8_t variant;                              /* tells a function that serves several rows what to do */
    command_check check;                          /* may be NULL, as may all functions below */
    const struct command_subcommand *subcommands; /* ends with a NULL name; NULL: it has none */
    enum command_secrets secrets;

    int16_t first_key, last_key, key_step; /* keys at even steps, as in COMMAND; 0: none */
    /* Where the number of keys is an argument: its position, right before these keys; else 0. `first_key`
     * is the first of them, or one more key that stands before their number: ZUNIONSTORE. */
    int16_t keys_count_at;
    /* Keys that only the words tell, as behind STORE or STREAMS: the position of the one after `before` (0:
     * the first of these), for any arguments that fit the arity. 0: there is none. They come last. */
    uint32_t (*next_odd_key)(const struct argument *arguments, uint32_t count, uint32_t before);
    const struct command_key_word *key_words; /* where these are; NULL: clients have to ask COMMAND GETKEYS */
    uint32_t key_use;                         /* bits of enum command_key_use; 0: it has no keys */
    uint32_t other_key_use;                   /* of the keys after first_key; 0: the same */
    /* Where options decide it. */
    uint32_t (*key_use_of)(const struct argument *arguments, uint32_t count);

    enum command_cost_kind cost;
    uint8_t stored_at;               /* this argument is stored, and not looked at: the value of SET */
    uint8_t stored_step;             /* not 0: so is every n-th one from the end: the values of MSET */
    command_value_bytes value_bytes; /* where few bytes make a large value: SETRANGE, SETBIT */

    /* Writes that members of the last release do not know, which would have to apply them: */
    uint16_t rules;         /* the version that the command needs; 0: any */
    command_rules rules_of; /* for options that are newer than the command */

    uint8_t group; /* enum command_group */
    /* For people. Only COMMAND, HELP and the manual read these. */
    const char *since; /* Redis version, or "kvd 0.1" */
    const char *complexity;
    const char *summary;
    const char *syntax; /* the arguments as the help shows them: "key value [NX | XX] [GET] ..." */
    const char *tips;   /* separated by blanks; NULL: none */
    /* Valid arguments, separated by blanks, for the tests of rights and limits. Each command with keys has
     * them. Its keys are k, k2 and so on. */
    const char *example;
};

struct command_subcommand {
    const char *name; /* "setname" */
    int16_t arity;    /* the two names included */
    /* Mostly for COMMAND only. A read or write has the keys of the row. */
    uint64_t flags;
    command_function run;
    const char *summary;
    const char *syntax;
    const char *tips;
    const char *complexity; /* NULL: O(1) */
};

static inline bool command_runs_script(const struct command *command)
{
    return (command->flags & COMMAND_RUNS_SCRIPT) != 0;
}

/* It is no write, but needs no connection, and is quick or reads the keys that it names. So every node can
 * run it from the log. */
static inline bool command_may_be_logged(const struct command *command)
{
    const uint64_t kind =
        command->flags & (COMMAND_READ | COMMAND_NOSCRIPT | COMMAND_BLOCKS | COMMAND_TRANSACTION);
    return (kind == COMMAND_READ && (command->first_key > 0 || (command->flags & COMMAND_FAST) != 0)) ||
           (command->flags & COMMAND_PUBLISHES) != 0;
}

static inline void command_end_as(struct command_context *context, enum command_outcome outcome)
{
    context->outcome = outcome > context->outcome ? outcome : context->outcome;
}

static inline bool command_is_dry_run(const struct command_context *context)
{
    return context->mode >= COMMAND_AS_READ && (context->command->flags & COMMAND_WRITE) != 0;
}

/* False only for entries of older rules. A draft becomes a new entry, even if it is a cluster's first. */
static inline bool command_may_be_large(const struct map *map)
{
    return map_get_meta(map)->rules_version >= COMMAND_RULES_VERSION_OF_LARGE_THINGS || map_draft_is_on(map);
}

static inline bool command_knows_newer_forms(const struct map *map)
{
    return map_get_meta(map)->rules_version >= COMMAND_RULES_VERSION_OF_NEWER_SERVERS;
}

/* For a command that begins now. A new cluster gets the newest rules with its first entry. */
static inline bool command_has_newer_json(const struct map *map)
{
    const uint32_t rules = map_get_meta(map)->rules_version;
    return rules == 0 || rules >= COMMAND_RULES_VERSION_OF_NEWER_JSON;
}

static inline bool command_has_keys(const struct command *command)
{
    return command->key_use != 0;
}

/* The table, without internal commands; for COMMAND and the documentation. */
const struct command *command_table(uint32_t *count);
/* By name as the client wrote it, any case; never an internal one. NULL: unknown. */
const struct command *command_find(const uint8_t *name, size_t size);
/* NULL: it has none of that name. */
const struct command_subcommand *command_find_subcommand(const struct command *command,
                                                         const struct argument *name);
/* The same for "get" and "client|setname"; *subcommand is NULL when none is named. */
const struct command *command_find_full(const struct argument *name,
                                        const struct command_subcommand **subcommand);
const struct command *command_by_opcode(uint16_t opcode); /* NULL: unknown */
/* What stands before its arguments when it is run. */
struct argument command_name_argument(const struct command *command);

/* COMMAND_LOCAL, of the command or of the subcommand that the arguments name: MEMORY STATS. */
bool command_is_local(const struct command *command, const struct argument *arguments, uint32_t count);
/* The same for COMMAND_GROWS, of a write. */
bool command_grows(const struct command *command, const struct argument *arguments, uint32_t count);
/* The reply becomes a part of the map, by older rules than these: it must be as it was before them. */
bool command_answers_as_before(const struct command_context *context, uint32_t rules);

bool command_arity_fits(int arity, uint32_t count); /* `arity` as in a row */

/* What can be said before a command is executed or proposed: arity, subcommand, key and value sizes, the
 * row's own check. NULL, or an error text (code included) that lives in `buffer`. */
const char *command_validate(const struct command *command, const struct argument *arguments, uint32_t count,
                             char buffer[COMMAND_ERROR_BYTES_MAX]);
/* Without the row's own check: what is said before a command waits for EXEC. */
const char *command_validate_form(const struct command *command, const struct argument *arguments,
                                  uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX]);
/* The rules version that all members have to know before this may go into the log. */
uint32_t command_rules_needed(const struct command *command, const struct argument *arguments,
                              uint32_t count);
/* "ERR unknown command 'x', with args beginning with: 'a' 'b' " in `buffer`, exactly as Redis words it.
 * Behind it stands what kvd has in its place (command_hints.h). */
const char *command_unknown_error(const struct argument *arguments, uint32_t count,
                                  char buffer[COMMAND_ERROR_BYTES_MAX]);
/* The first key's position in `arguments`, 0: the command has none. */
uint32_t command_first_key(const struct command *command, const struct argument *arguments, uint32_t count);
/* The key after the one at position `before` (0: the first); 0: there is none, or the arity is wrong. */
uint32_t command_next_key(const struct command *command, const struct argument *arguments, uint32_t count,
                          uint32_t before);
/* A write that puts something in place of what its keys hold, or removes it, and looks at nothing of it. */
bool command_only_replaces(const struct command *command, uint32_t arguments_count);
/* Runs it; containers look their subcommand up. A wrong arity, also of a subcommand, is answered here; key
 * and value sizes are not looked at again (command_validate). HELLO and RESET change
 * the protocol of its client and context->reply->protocol: their reply already speaks the new one. */
void command_run(struct command_context *context);
/* The subcommand HELP of any command, from its rows. */
void command_help(struct command_context *context);

/* A number of its own for each command of the table, and each subcommand (or NULL). */
enum { COMMAND_SUBCOMMANDS_MAX = 19, COMMAND_NUMBERS_MAX = 320 * (COMMAND_SUBCOMMANDS_MAX + 1) };
uint32_t command_number(const struct command *command, const struct command_subcommand *subcommand);

/* Adds the line of CLIENT LIST. */
void command_describe_client(struct byte_buffer *text, const struct client_info *client, uint64_t now_ms);

/* Internal: removes keys that are due: opcode of "kvd.purge", arguments: until_ms as 8 bytes little-endian.
 * Deletes at most COMMAND_PURGE_KEYS_MAX keys. */
enum { COMMAND_OPCODE_PURGE = 900 };

/* Internal: tells how far the wall clock is ahead of log time: opcode of "kvd.clock", arguments: milliseconds
 * as 8 bytes little-endian, negative when it is behind. Since COMMAND_RULES_VERSION_OF_DURATIONS. */
enum { COMMAND_OPCODE_CLOCK = 901 };

/* Internal: the commands between MULTI and EXEC (transaction_walk.h): with a write among them, as in the log;
 * without; and one that the leader runs before the log, as it does scripts, for it contains some, or keys are
 * watched. */
enum {
    COMMAND_OPCODE_TRANSACTION = 902,
    COMMAND_OPCODE_READ_TRANSACTION = 903,
    COMMAND_OPCODE_LED_TRANSACTION = 908,
};

/* Internal: what a script did, in the form of a transaction; the first argument is its reply, as sent. */
enum { COMMAND_OPCODE_EFFECTS = 905 };
/* Internal: what SCRIPT and FUNCTION change in the map's row MAP_ROW_SCRIPTS. The argument is the bytes. */
enum { COMMAND_OPCODE_ADD_SCRIPTS = 906, COMMAND_OPCODE_REPLACE_SCRIPTS = 907 };
/* Internal: the same for the row MAP_ROW_USERS. */
enum { COMMAND_OPCODE_ADD_USERS = 909, COMMAND_OPCODE_REPLACE_USERS = 910 };
/* Internal: an ACL that changes users. */
enum { COMMAND_OPCODE_LED_ACL = 911 };
/* Internal: a CONFIG SET of settings of the whole cluster (cluster_settings.h). */
enum { COMMAND_OPCODE_CLUSTER_CONFIG = 912 };

/* Internal: a pop whose client can wait, in the form of a transaction (types/blocking_pop.h). */
enum { COMMAND_OPCODE_POP = 913 };

/* Internal: stands before what a script did, if it has drawn. Its argument: the seed that it drew with, as 8
 * bytes little-endian. */
enum { COMMAND_OPCODE_SEED = 914 };

/* Internal: what became of pops that have a ticket (server/state/waiters/settlement.h). */
enum { COMMAND_OPCODE_SETTLE = 915 };

/* Internal: a piece of a large request; the request itself; it is given up (upload.h). */
enum { COMMAND_OPCODE_PIECE = 916, COMMAND_OPCODE_UPLOADED = 917, COMMAND_OPCODE_DROP_UPLOAD = 918 };
/* Internal: changes the table of gateways (server/state/gateways/gateway_table.h). */
enum { COMMAND_OPCODE_GATEWAY = 919 };
/* Internal: removes keys of a cache (keys/evict.h). */
enum { COMMAND_OPCODE_EVICT = 920 };
/* Internal: earlier commands of the log are skipped (server/replica/entries/skips.h). */
enum { COMMAND_OPCODE_SKIP = 921 };
/* Internal: a CLIENT PAUSE or CONFIG SET for all nodes; what each leaves in the log (shared_row.h). */
enum { COMMAND_OPCODE_LED_CLIENT = 922, COMMAND_OPCODE_LED_CONFIG = 923 };
enum { COMMAND_OPCODE_SHARE_PAUSE = 924, COMMAND_OPCODE_SHARE_SETTING = 925 };
enum { COMMAND_OPCODE_SHARE_MEMORY = 926 }; /* internal: the members' least request-memory (shared_row.h) */
enum { COMMAND_OPCODE_END_SESSION = 927 };  /* internal: see late_messages.h */
enum { COMMAND_OPCODE_NOTE = 928 };         /* internal: see script_note.h */
enum { COMMAND_OPCODE_PLACE = 929 }; /* internal: a follower runs a read here, or has given up a command */
enum { COMMAND_OPCODE_UNSHARE_SETTING = 930 }; /* internal: what CONFIG UNSET leaves in the log */
/* Internal: says who is to answer the commands behind it. Its argument: u64 process id | u64 number of the
 * first command, as that process counts | u32 how many; little-endian. */
enum { COMMAND_OPCODE_ORIGIN = 904, COMMAND_ORIGIN_BYTES = 20 };

static inline bool command_shares(const struct command *command)
{
    return command->opcode == COMMAND_OPCODE_LED_CLIENT || command->opcode == COMMAND_OPCODE_LED_CONFIG;
}

/* A node sends it for its own purposes. It is neither counted nor shown. */
static inline bool command_is_internal_write(const struct command *command)
{
    return command->opcode == COMMAND_OPCODE_PIECE || command->opcode == COMMAND_OPCODE_DROP_UPLOAD ||
           command->opcode == COMMAND_OPCODE_GATEWAY || command->opcode == COMMAND_OPCODE_END_SESSION ||
           command->opcode == COMMAND_OPCODE_SHARE_MEMORY;
}

#endif
