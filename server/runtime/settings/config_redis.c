/* config_redis.c: the settings of Redis and Valkey that are none of kvd's, and what becomes of them.
 *
 * A few are other names of kvd's own. Many have no meaning here: they are passed over, and one sentence names
 * them. The others are refused, with what stands in their place. Whatever keeps somebody out is among those,
 * unless its value asks for nothing.
 *
 * A password is taken only if Redis would read the same one in its line.
 *
 * No value is ever repeated: it may be a password.
 */
#include "allocate.h"
#include "config_internal.h"
#include "quoted_words.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

static const char BLOOM_ADVICE[] = "Make each filter with BF.RESERVE or BF.INSERT, which take these values";

/* Names and values are patterns of fnmatch(), in any case, separated by |. */
static const struct replaced {
    const char *names;
    const char *harmless; /* with these values it has no meaning here; NULL: there are none */
    const char *advice;
} REPLACED[] = {
    {"bind|port", NULL,
     "Write address and port together: plain-listen 127.0.0.1:6379. For clients of Redis Cluster it is "
     "listen, which is 127.0.0.1:7000 unless it or tls-listen is set"},
    {"tls-port", "0",
     "Write address and port together: tls-plain-listen 0.0.0.0:6379. For clients of Redis Cluster it is "
     "tls-listen"},
    {"tls-cluster", "no", "tls-replication yes encrypts all connections between the members"},
    {"tls-dh-params-file", NULL,
     "kvd reads no DH parameters. tls-ciphers and tls-ciphersuites choose the ciphers"},
    {"tls-groups|tls-groups-mode", "|permissive",
     "kvd uses OpenSSL's groups for the key exchange: set Groups in openssl.cnf"},
    {"tls-alt-*", "", "kvd shows one certificate to all clients: tls-cert-file"},
    {"tls-expected-peer-name", "", "tls-member-name is the name that the members' certificates must have"},
    {"rdma-port", "0", "Clients connect by TCP, at plain-listen"},
    {"maxclients-reserved|priority-subnets", "|0",
     "All clients share max-clients. admin-socket still lets an operator in when they are used up"},
    {"bind-source-addr|socket-mark-id", "|0",
     "The system's routes choose how kvd reaches other members. bus-listen is where they reach it"},
    {"unixsocket|unixsocketperm|unixsocketgroup", NULL,
     "Clients connect by TCP, at plain-listen. admin-socket is a Unix socket, but needs no password: only "
     "the node's own user and root can open it"},
    {"aclfile|user", NULL, "Users are data of the cluster: make each one once, with ACL SETUSER"},
    {"acl-pubsub-default", "resetchannels",
     "A new user has no channels: give them with ACL SETUSER NAME allchannels"},
    {"rename-command", NULL,
     "Commands keep their names. Take one away from a user instead: ACL SETUSER default -flushall"},
    {"enable-debug-command|enable-module-command|loadmodule", "no",
     "kvd has no DEBUG, and loads no modules: JSON and Bloom filters are built in"},
    {"enable-script-debug", "no", "kvd has no debugger for scripts"},
    {"lua-enable-deprecated-api|lua-enable-insecure-api", "no",
     "Scripts have no getfenv, setfenv or newproxy"},
    {"bf-error-rate", "0.01", BLOOM_ADVICE},
    {"bf-initial-size", "100", BLOOM_ADVICE},
    {"bf-expansion-factor", "2", BLOOM_ADVICE},
    {"masterauth|masteruser|primaryauth|primaryuser", "",
     "The members prove a secret to each other: set secret-file"},
    {"replicaof|slaveof", "|no one",
     "The members elect their leader: name them all in cluster, or add a node with join"},
    {"min-replicas-to-write|min-slaves-to-write", "0",
     "Every write waits until a majority of the members has it on disk. WAIT asks for more"},
    {"sentinel", NULL,
     "Each node answers Sentinel's clients itself: see sentinel-listen and sentinel-master-name"},
    {"cluster-enabled", "no",
     "Clients of Redis Cluster connect to listen, others to plain-listen. cluster names the members"},
    {"cluster-port|cluster-announce-bus-port", "0", "Write it in bus-listen: HOST:PORT@HOST:PORT"},
    {"cluster-announce-ip|cluster-announce-hostname|cluster-announce-port|cluster-announce-tls-port|"
     "cluster-announce-client-*|replica-announce-ip|replica-announce-port|slave-announce-ip|"
     "slave-announce-port",
     "|0", "Write what others are told behind an @: listen 0.0.0.0:7000@node1.example.org:7000"},
    {"cluster-node-timeout", NULL, "election-timeout says when a silent leader is replaced"},
    {"cluster-allow-reads-when-down", "no",
     "With follower-reads stale, clients that sent READONLY read without a majority"},
    {"dir", NULL,
     "data names kvd's directory. Give it a new one: kvcli import reads dump.rdb and append-only files"},
    {"preload-file", "", "kvcli import reads dump.rdb and append-only files"},
    {"include", NULL, "kvd reads one file: copy the lines into it, or use flags or environment variables"},
    {"daemonize", "no", "kvd stays in the foreground: run it as a service, or in a container"},
    {"logfile|syslog-enabled", "|no",
     "kvd writes its log to standard error, where systemd and Docker take it: see log-level and log-format"},
    {"databases|cluster-databases", "[1-9]|[1-9][0-9]|1[0-9][0-9]|2[0-4][0-9]|25[0-6]",
     "There are always 256 databases"},
    {"client-output-buffer-limit", "normal 0 0 0|replica *|slave *|pubsub 32mb 8mb 60",
     "client-pending-bytes and pending-bytes limit the replies that clients do not take"},
    {"maxmemory-clients", "0", "pending-bytes, client-memory and pipeline-memory limit what clients take"},
    {"client-query-buffer-limit", NULL, "client-memory limits the requests that are arriving"},
    {"proto-max-bulk-len", "8mb|8388608", "request-memory limits the size of a value"},
    {"commandlog-execution-slower-than|commandlog-slow-execution-max-len", NULL,
     "Use slowlog-log-slower-than and slowlog-max-len"},
    {"oom-score-adj", "no", "Set OOMScoreAdjust in the service's unit"},
    {"*[-_]cpulist", "", "Start kvd with taskset, or set CPUAffinity in the service's unit"},
};

/* No pattern here may match a misspelt setting of kvd. */
static const char MEANINGLESS[] =
    "active-defrag-*|active-expire-effort|activedefrag|activerehashing|always-show-logo|aof-*|appenddirname|"
    "appendfilename|appendfsync|appendonly|array-*|auto-aof-*|availability-zone|backup-sealed-ttl|"
    "backupdirname|bio-aof-offload-enabled|bitmap-default-roaring|cf-*|client-default-resp|"
    "cluster-allow-pubsubshard-when-down|cluster-allow-replica-migration|cluster-announce-human-nodename|"
    "cluster-blacklist-ttl|cluster-bus-port-protected-mode|cluster-compatibility-sample-ratio|"
    "cluster-config-file|cluster-config-save-behavior|cluster-link-sendbuf-limit|"
    "cluster-manual-failover-timeout|cluster-message-gossip-perc|cluster-migration-barrier|"
    "cluster-ping-interval|cluster-preferred-endpoint-type|cluster-replica-*|cluster-require-full-coverage|"
    "cluster-slave-*|cluster-slot-*|commandlog-*|config-rewrite-source-aware|crash-*|dbfilename|"
    "debug-context|disable-thp|dual-channel-replication-enabled|dynamic-hz|enable-debug-assert|"
    "enable-protected-configs|events-per-io-thread|extended-redis-compatibility|forkless-*|"
    "hash-*-template-entries|hash-rdb-load-*|hash-seed|hide-user-data-from-log|hll-sparse-max-bytes|"
    "hotkeys-*|hz|ignore-warnings|import-mode|io-threads-always-active|io-threads-client-types|"
    "io-threads-do-reads|jemalloc-bg-thread|key-load-delay|key-memory-histograms|latency-tracking|"
    "latency-tracking-info-percentiles|lazyexpire-*|lazyfree-*|lfu-*|list-max-ziplist-entries|"
    "list-max-ziplist-value|loading-process-events-interval-bytes|locale-collate|log-timestamp-format|"
    "lookahead|lua-replicate-commands|max-new-connections-per-cycle|max-new-tls-connections-per-cycle|"
    "maxmemory-eval-scripts|maxmemory-eviction-tenacity|maxmemory-samples|maxmemory-scripts|"
    "min-*-avoid-copy-reply*|min-replicas-max-lag|min-slaves-max-lag|mptcp|no-appendfsync-on-rewrite|"
    "off-cpu-tracking|oom-score-adj-values|pidfile|prefetch-batch-max-size|"
    "priority-preemptive-poll-interval-us|proc-title-template|propagation-error-behavior|rdb-*|rdbchecksum|"
    "rdbcompression|rdma-*|repl-*|replica-announced|replica-full-sync-buffer-limit|replica-ignore-*|"
    "replica-lazy-flush|replica-priority|replica-read-only|replica-serve-stale-data|req-res-logfile|"
    "sanitize-dump-payload|save|search-*|set-proc-title|shutdown-on-*|shutdown-timeout|slave-ignore-*|"
    "slave-lazy-flush|slave-priority|slave-read-only|slave-serve-stale-data|slot-migration-*|slowlog-entry-*|"
    "stop-writes-on-bgsave-error|stream-node-max-bytes|stream-stats|supervised|syslog-facility|syslog-ident|"
    "tcp-backlog|tcp-keepalive|tls-auto-reload-interval|ts-*|use-exit-on-panic|vset-*|watchdog-period";

enum { PATTERN_BYTES_MAX = 64 };

static bool matches(const char *patterns, const char *text)
{
    for (const char *at = patterns; at != NULL;) {
        char pattern[PATTERN_BYTES_MAX];
        const size_t size = strcspn(at, "|");
        (void)snprintf(pattern, sizeof pattern, "%.*s", (int)size, at);
        if (fnmatch(pattern, text, FNM_CASEFOLD) == 0) {
            return true;
        }
        at = at[size] == '\0' ? NULL : at + size + 1;
    }
    return false;
}

static const struct replaced *find_replaced(const char *name)
{
    for (size_t i = 0; i < sizeof REPLACED / sizeof REPLACED[0]; i++) {
        if (matches(REPLACED[i].names, name)) {
            return &REPLACED[i];
        }
    }
    return NULL;
}

bool config_is_of_redis(const char *name)
{
    return find_replaced(name) != NULL || matches(MEANINGLESS, name);
}

const struct setting *config_translate(const char *name, const char **value)
{
    if (matches("maxclients", name)) {
        return config_find_setting("max-clients");
    }
    if (!matches("loglevel", name)) {
        return NULL;
    }
    *value = matches("verbose|notice", *value) ? "info" : matches("nothing", *value) ? "error" : *value;
    return config_find_setting("log-level");
}

/* False: there is not one word, so Redis refuses the line. Valkey lets a word go on behind a quote. */
static bool read_single_word(struct quoted_words *words)
{
    enum quoted_words_result result;
    do {
        result = quoted_words_next(words);
    } while (result == QUOTED_WORDS_UNBALANCED && words->at < words->end);
    return result == QUOTED_WORDS_WORD && quoted_words_next(words) == QUOTED_WORDS_END;
}

bool config_redis_reads_other_password(const struct setting *setting, const char *written, const char *value)
{
    if (!matches("requirepass|tls-*-pass", setting->name) || !quoted_words_is_blank((uint8_t)written[0])) {
        return false;
    }
    const size_t size = strlen(written);
    uint8_t *word = allocate_zeroed(1, size);
    struct quoted_words words = {(const uint8_t *)written, (const uint8_t *)written + size, word};
    const bool is_other = read_single_word(&words) && ((size_t)(words.to - word) != strlen(value) ||
                                                       memcmp(word, value, strlen(value)) != 0);
    explicit_bzero(word, size);
    free(word);
    return is_other;
}

static void pass_over(struct config *config, const char *name)
{
    const char *list = config->passed_over, *part;
    size_t size;
    while (config_next_part(&list, &part, &size)) {
        if (size == strlen(name) && memcmp(part, name, size) == 0) {
            return;
        }
    }
    size = strlen(config->passed_over) + strlen(name) + sizeof ", ";
    char *longer = allocate_zeroed(1, size);
    (void)snprintf(longer, size, "%s%s%s", config->passed_over, config->passed_over[0] == '\0' ? "" : ", ",
                   name);
    free(config->passed_over);
    config->passed_over = longer;
}

void config_take_of_redis(struct config *config, struct config_errors *errors, const char *origin,
                          const char *name, const char *value)
{
    const struct replaced *replaced = find_replaced(name);
    if (replaced == NULL || matches(replaced->harmless, value)) {
        pass_over(config, name);
    } else {
        config_error_add(errors, "%s: \"%.60s\" cannot be set here. %s.", origin, name, replaced->advice);
    }
}

void config_say_passed_over(const struct config *config, char *to, size_t to_bytes)
{
    static const char BEGIN[] = "these settings of Redis have no meaning for kvd, and can be removed: ";
    const char *list = config->passed_over, *part;
    size_t size, shown = 0, left = 0;
    while (config_next_part(&list, &part, &size)) {
        const size_t end = (size_t)(list - config->passed_over);
        if (sizeof BEGIN + end + sizeof " and 1000000 more" <= to_bytes) {
            shown = end;
        } else {
            left++;
        }
    }
    const int used = snprintf(to, to_bytes, "%s%.*s", BEGIN, (int)shown, config->passed_over);
    if (left > 0) {
        (void)snprintf(to + used, to_bytes - (size_t)used, " and %zu more", left);
    }
}
