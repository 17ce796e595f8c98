/* config_table.c: every setting of kvd, one row each. */
#include "config_internal.h"
#include "renamed_settings.h"
#include "streams.h"
#include "tls_context.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define KIB    ((uint64_t)1024)
#define MIB    (1024 * KIB)
#define GIB    (1024 * MIB)
#define TIB    (1024 * GIB)
#define MINUTE ((uint64_t)60 * 1000)

#define AT(field) offsetof(struct config, field)

static const char *const follower_reads_choices[] = {"linearizable", "stale", NULL};
static const char *const doubt_choices[] = {"lose", "put-back", NULL};
static const char *const eviction_choices[] = {"noeviction", NULL};
static const char *const id_words[] = {"auto", NULL}; /* for 0 */
static const char *const outage_choices[] = {"error", "close", NULL};
static const char *const yes_choices[] = {"no", "yes", NULL};
static const char *const tls_replication_choices[] = {"no", "optional", "yes", NULL};
static const char *const tls_auth_clients_choices[] = {"no", "optional", "yes", NULL};
static const char *const log_level_choices[] = {"debug", "info", "warning", "error", NULL};
static const char *const log_format_choices[] = {"text", "json", NULL};

_Static_assert(REPLICA_LOG_DEBUG == 0 && REPLICA_LOG_ERROR == 3, "log_level_choices is in this order");
_Static_assert(TLS_CLIENTS_NEED_NONE == 0 && TLS_CLIENTS_MAY_SHOW == 1 && TLS_CLIENTS_MUST_SHOW == 2,
               "tls_auth_clients_choices is in this order");
_Static_assert(CONFIG_TLS_NO == 0 && CONFIG_TLS_OPTIONAL == 1 && CONFIG_TLS_YES == 2,
               "tls_replication_choices is in this order");
_Static_assert(LOG_FORMAT_TEXT == 0 && LOG_FORMAT_JSON == 1, "log_format_choices is in this order");

#define GROUP_CLUSTER "Cluster"
#define GROUP_CLIENTS "Clients"
#define GROUP_TLS     "TLS"
#define GROUP_TIMING  "Timing"
#define GROUP_STORAGE "Storage"
#define GROUP_FORMS   CONFIG_GROUP_ENCODINGS
#define GROUP_LOG     "Messages"

const struct setting config_settings[] = {
    {GROUP_CLUSTER, "id", SETTING_NUMBER, AT(set_id), "1", 1, INT64_MAX, id_words, "NUMBER|auto",
     "This node's number: one of those in `cluster`, or a new one with `join`. A data directory belongs to "
     "one number for ever. auto: a new cluster takes it from `cluster`; a node with an empty directory gets "
     "a new one from the cluster, and the place of a silent member that had its address."},
    {GROUP_CLUSTER, "cluster", SETTING_LIST, AT(cluster), "", 0, 0, NULL, "ID=HOST:PORT,...",
     "The members that form a new cluster, each with the address of its bus; the same on every node. Empty: "
     "this node alone. It counts only while the cluster is new. Later, members change by RAFT ADD, REMOVE "
     "and REPLACE."},
    {GROUP_CLUSTER, "join", SETTING_LIST, AT(join), "", 0, 0, NULL, "HOST:PORT,...",
     "Instead of `cluster`: buses of members that this node asks to be added. It counts only while the data "
     "directory is new."},
    {GROUP_CLUSTER, "bus-listen", SETTING_TEXT, AT(bus_listen), "", 0, 0, NULL, "HOST:PORT[@HOST:PORT]",
     "Where this node listens for the other members; 0.0.0.0:PORT or [::]:PORT for every interface. Empty: "
     "its own address in `cluster`; with `join`, 10000 ports above the first of `listen`; with neither, "
     "nowhere. After @: the address that a node which joins, or is alone, tells the others."},
    {GROUP_CLUSTER, "secret-file", SETTING_PATH, AT(secret_file), "", 0, 0, NULL, "FILE",
     "A file with the secret that members prove to each other. All members have the same one, or none. Line "
     "ends at its end do not count."},
    {GROUP_CLUSTER, "old-secret-file", SETTING_PATH, AT(old_secret_file), "", 0, 0, NULL, "FILE|none",
     "While the secret is changed on one node after the other: a file with the old one, by which members are "
     "accepted too. none: members without a secret are."},
    {GROUP_CLUSTER, "cluster-secret", SETTING_SECRET, AT(cluster_secret), "", 0, 0, NULL, "TEXT",
     "The secret itself, 16 to 1024 bytes, instead of `secret-file`. Prefer the file or the environment: "
     "every user of the machine can see flags."},

    {GROUP_CLIENTS, "listen", SETTING_LIST, AT(listen), "127.0.0.1:7000", 0, 0, NULL,
     "[NAME=]HOST:PORT[@HOST:PORT]",
     "Where clients connect; up to 4, separated by commas or given one by one. After @: the address that "
     "redirects name. Without it they name the address itself, or the machine's name when it listens on "
     "every interface. A redirect names the leader's listener of the same NAME (\"client\" unless set)."},
    {GROUP_CLIENTS, "plain-listen", SETTING_LIST, AT(plain_listen), "", 0, 0, NULL, "HOST:PORT[@HOST:PORT]",
     "Where clients connect that know no clusters: for them each node is one Redis server with all the data. "
     "Their writes go to the leader by themselves, and their connections outlive it. After @: the address "
     "that Sentinel's clients are told. Without it they are told the address itself; for every interface, "
     "the host that `listen` tells, or the machine's name."},
    {GROUP_CLIENTS, "plain-outage", SETTING_CHOICE, AT(plain_outage), "error", 0, 0, outage_choices,
     "error|close",
     "What a plain client gets whose command finds no majority in time. error: -CLUSTERDOWN or -UNKNOWN. "
     "close: its connection ends, as if the node had died. That is for programs which end at such errors, as "
     "Celery's workers do; some libraries then repeat a write that may have happened."},
    {GROUP_CLIENTS, "sentinel-listen", SETTING_LIST, AT(sentinel_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "Where clients ask this node as a Sentinel, and get no data; the usual port is 26379. Plain listeners "
     "answer the same questions. Up to 8 of both together. Clients of the second one in this list are told "
     "of the second of `plain-listen`, and so on."},
    {GROUP_CLIENTS, "sentinel-master-name", SETTING_TEXT, AT(sentinel_master_name), "mymaster", 0, 0, NULL,
     "NAME", "The name by which Sentinel's clients ask for this cluster; the same on all nodes."},
    {GROUP_CLIENTS, "sentinel-login", SETTING_CHOICE, AT(sentinel_login), "yes", 0, 0, yes_choices, "yes|no",
     "no: everybody may ask `SENTINEL` for the addresses of the nodes, and hear of changes at "
     "`sentinel-listen`, without a password. For clients that have none for their sentinels."},
    {GROUP_CLIENTS, "http-listen", SETTING_TEXT, AT(http_listen), "", 0, 0, NULL, "[HOST:]PORT[@HOST:PORT]",
     "Where browsers see the state of the cluster, and Prometheus and orchestrators that of this node. "
     "Empty: nowhere. Without a host: for this machine only. After @: the address that the other nodes "
     "tell."},
    {GROUP_CLIENTS, "admin-socket", SETTING_PATH, AT(admin_socket), "", 0, 0, NULL, "FILE|no",
     "A Unix socket for the administrator: whoever can open it may do everything, without a password. Not "
     "set: admin.sock in the data directory. no: there is none."},
    {GROUP_CLIENTS, "protected-mode", SETTING_CHOICE, AT(protected_mode), "no", 0, 0, yes_choices, "yes|no",
     "yes: as long as there is no password, clients are served only if they come from this machine, by a "
     "loopback address. Others are told why not."},
    {GROUP_CLIENTS, "requirepass", SETTING_SECRET, AT(requirepass), "", 0, 0, NULL, "TEXT",
     "The password of the user `default`, for clients of this node; the same on all nodes. It counts until "
     "ACL SETUSER gives him one. #, and the 64 digits of its SHA-256, is possible as well."},
    {GROUP_CLIENTS, "acllog-max-len", SETTING_NUMBER, AT(acl_log_entries), "128", 0, 128, NULL, "NUMBER",
     "How many refusals ACL LOG tells of."},
    {GROUP_CLIENTS, "slowlog-log-slower-than", SETTING_LIMIT, AT(slow_command_us), "10000", 0, INT64_MAX,
     NULL, "MICROSECONDS", "SLOWLOG keeps commands that take this node so long. 0: all. -1: none."},
    {GROUP_CLIENTS, "slowlog-max-len", SETTING_NUMBER, AT(slow_commands_max), "128", 0, 10000, NULL, "NUMBER",
     "How many of them it keeps."},
    {GROUP_CLIENTS, "queues", SETTING_LIST, AT(queues), "", 0, 0, NULL, "[DATABASE=]KEY,...",
     "Lists and sorted sets whose lengths INFO and the metrics tell, to all who may run INFO. Without a "
     "number they are in database 0."},
    {GROUP_CLIENTS, "max-clients", SETTING_NUMBER, AT(clients_max), "10000", 1, 1000000, NULL, "NUMBER",
     "Further clients get an error and are closed; the administrator's socket takes 16 more. Lowered, with "
     "a warning, when the system allows fewer open files."},
    {GROUP_CLIENTS, "io-threads", SETTING_NUMBER, AT(io_threads), "0", 0, 64, NULL, "NUMBER",
     "Threads that read from clients and write to them. 0: the thread that carries out commands does it. Not "
     "set: 0 with up to 3 processors; with more, half as many as there are, and at most 4."},
    {GROUP_CLIENTS, "client-pending-bytes", SETTING_SIZE, AT(client_pending_bytes), "4MiB", 64 * KIB, 4 * GIB,
     NULL, "SIZE",
     "No more is read from a client while so many bytes of its requests and replies are under way."},
    {GROUP_CLIENTS, "pending-bytes", SETTING_SIZE, AT(pending_bytes), "256MiB", 1 * MIB, 64 * GIB, NULL,
     "SIZE",
     "The same for all clients together, for requests and for replies each; replies of writes may reach "
     "twice this. Clients that do not take their replies are closed when others wait for this memory."},
    {GROUP_CLIENTS, "client-memory", SETTING_SIZE, AT(client_memory_bytes), "256MiB", 1 * MIB, 64 * GIB, NULL,
     "SIZE",
     "Memory for requests of all clients that have not arrived completely. When it is used up, requests of "
     "more than 16 KiB get an error. With less than 32MiB the largest requests may not fit even alone."},
    {GROUP_CLIENTS, "pipeline-memory", SETTING_SIZE, AT(pipeline_memory_bytes), "1GiB", 1 * MIB, 1024 * GIB,
     NULL, "SIZE",
     "Memory for requests of clients that send a long pipeline and take no replies before all is sent. When "
     "it is used up, the longest one gets errors. Not set: at most an eighth of the memory."},
    {GROUP_CLIENTS, "follower-reads", SETTING_CHOICE, AT(follower_reads), "linearizable", 0, 0,
     follower_reads_choices, "linearizable|stale",
     "What a follower answers to a client that sent READONLY. linearizable: the newest value, after asking "
     "the leader. stale: at once, what it has."},
    {GROUP_CLIENTS, "pops-in-doubt", SETTING_CHOICE, AT(pops_in_doubt), "lose", 0, 0, doubt_choices,
     "lose|put-back",
     "What becomes of items that BLPOP and its like took for clients of this node, if it dies before it is "
     "sure that they have them. lose: no item comes twice. put-back: none is lost, and a few may come "
     "twice."},

    {GROUP_TLS, "tls-listen", SETTING_LIST, AT(tls_listen), "", 0, 0, NULL, "[NAME=]HOST:PORT[@HOST:PORT]",
     "As `listen`, with TLS. Redirects from here name listeners with TLS. Where this is set and `listen` is "
     "not, there is no port without TLS."},
    {GROUP_TLS, "tls-plain-listen", SETTING_LIST, AT(tls_plain_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]", "As `plain-listen`, with TLS."},
    {GROUP_TLS, "tls-sentinel-listen", SETTING_LIST, AT(tls_sentinel_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "As `sentinel-listen`, with TLS. Each of the two names plain listeners of its own kind, and the others "
     "if there are none."},
    {GROUP_TLS, "tls-http-listen", SETTING_TEXT, AT(tls_http_listen), "", 0, 0, NULL,
     "[HOST:]PORT[@HOST:PORT]", "As `http-listen`, with TLS. Nobody is asked for a certificate there."},
    {GROUP_TLS, "tls-cert-file", SETTING_PATH, AT(tls_cert_file), "", 0, 0, NULL, "FILE",
     "The certificate that this node shows, in PEM form, with those between it and its authority behind it."},
    {GROUP_TLS, "tls-key-file", SETTING_PATH, AT(tls_key_file), "", 0, 0, NULL, "FILE",
     "The key of that certificate, in PEM form."},
    {GROUP_TLS, "tls-key-file-pass", SETTING_SECRET, AT(tls_key_file_pass), "", 0, 0, NULL, "TEXT",
     "The password of the key, if it is encrypted."},
    {GROUP_TLS, "tls-client-cert-file", SETTING_PATH, AT(tls_client_cert_file), "", 0, 0, NULL, "FILE",
     "Another certificate for the connections that this node makes to other members. Empty: the same."},
    {GROUP_TLS, "tls-client-key-file", SETTING_PATH, AT(tls_client_key_file), "", 0, 0, NULL, "FILE",
     "The key of that one."},
    {GROUP_TLS, "tls-client-key-file-pass", SETTING_SECRET, AT(tls_client_key_file_pass), "", 0, 0, NULL,
     "TEXT", "The password of that key."},
    {GROUP_TLS, "tls-ca-cert-file", SETTING_PATH, AT(tls_ca_cert_file), "", 0, 0, NULL, "FILE",
     "The certificates of the authorities whose signature counts here, in PEM form."},
    {GROUP_TLS, "tls-ca-cert-dir", SETTING_PATH, AT(tls_ca_cert_dir), "", 0, 0, NULL, "DIRECTORY",
     "The same as a directory, with file names as `openssl rehash` makes them."},
    {GROUP_TLS, "tls-auth-clients", SETTING_CHOICE, AT(tls_auth_clients), "yes", 0, 0,
     tls_auth_clients_choices, "yes|no|optional",
     "Whether clients must show a certificate of one of these authorities. optional: they need none, but one "
     "that is shown must be good."},
    {GROUP_TLS, "tls-replication", SETTING_CHOICE, AT(tls_replication), "no", 0, 0, tls_replication_choices,
     "yes|no|optional",
     "Whether the members talk by TLS with each other. Each needs a certificate of these authorities. "
     "optional: with those that can, while a cluster goes over to TLS."},
    {GROUP_TLS, "tls-member-name", SETTING_TEXT, AT(tls_member_name), "", 0, 0, NULL, "NAME",
     "A name that the certificates of all members have, and no others. Empty: every certificate of these "
     "authorities can be a member's, also one that was made for a client."},
    {GROUP_TLS, "tls-protocols", SETTING_TEXT, AT(tls_protocols), "", 0, 0, NULL, "TEXT",
     "The versions that are allowed, of TLSv1.2 and TLSv1.3, separated by blanks. Empty: both."},
    {GROUP_TLS, "tls-ciphers", SETTING_TEXT, AT(tls_ciphers), "", 0, 0, NULL, "TEXT",
     "The ciphers of TLS 1.2, as OpenSSL writes them. Empty: its own choice."},
    {GROUP_TLS, "tls-ciphersuites", SETTING_TEXT, AT(tls_ciphersuites), "", 0, 0, NULL, "TEXT",
     "The ciphers of TLS 1.3, likewise."},
    {GROUP_TLS, "tls-prefer-server-ciphers", SETTING_CHOICE, AT(tls_prefer_server_ciphers), "no", 0, 0,
     yes_choices, "yes|no",
     "Whether this node chooses the cipher by its own order, and not by the client's."},
    {GROUP_TLS, "tls-session-caching", SETTING_CHOICE, AT(tls_session_caching), "yes", 0, 0, yes_choices,
     "yes|no", "Whether clients that come back may leave out most of the handshake."},
    {GROUP_TLS, "tls-session-cache-size", SETTING_NUMBER, AT(tls_sessions_max), "20480", 0, 10000000, NULL,
     "NUMBER",
     "How many sessions this node remembers, of clients that cannot keep them themselves. 0: without limit."},
    {GROUP_TLS, "tls-session-cache-timeout", SETTING_NUMBER, AT(tls_session_s), "300", 1, 100000000, NULL,
     "SECONDS", "How long after its handshake a session can be taken up again."},

    {GROUP_TIMING, "election-timeout", SETTING_DURATION, AT(election_timeout_ms), "1s", 50, 10 * MINUTE, NULL,
     "TIME",
     "A follower that hears nothing from the leader for one to two times this starts an election. When the "
     "leader's process dies its connections break, and an election starts much sooner."},
    {GROUP_TIMING, "heartbeat-interval", SETTING_DURATION, AT(heartbeat_interval_ms), "100ms", 5, MINUTE,
     NULL, "TIME", "How often the leader sends a sign of life. At most a third of the election timeout."},
    {GROUP_TIMING, "unreachable-delay", SETTING_DURATION, AT(unreachable_delay_ms), "50ms", 1, MINUTE, NULL,
     "TIME", "An election starts within this time after the connection with the leader broke."},
    {GROUP_TIMING, "parking-time", SETTING_DURATION, AT(parking_ms), "1s", 0, MINUTE, NULL, "TIME",
     "How long a command waits for a leader to be elected before it is answered -CLUSTERDOWN."},
    {GROUP_TIMING, "command-timeout", SETTING_DURATION, AT(command_timeout_ms), "1500ms", 100, 10 * MINUTE,
     NULL, "TIME",
     "How long a command waits at most before it is answered: -UNKNOWN if it may have been carried out, else "
     "-CLUSTERDOWN. Clients that give up sooner may send it twice."},
    {GROUP_TIMING, "script-timeout", SETTING_DURATION, AT(script_timeout_ms), "5s", 10, 10 * MINUTE, NULL,
     "TIME",
     "How long a script may run, or an EXEC with scripts. Then it is stopped, and nothing of it is carried "
     "out. "
     "Writes wait meanwhile, and this does not count for command-timeout. The leader's setting counts."},
    {GROUP_TIMING, "busy-reply-threshold", SETTING_NUMBER, AT(busy_reply_ms), "0", 0, INT64_MAX, NULL,
     "MILLISECONDS",
     "When a script has run for so long, the leader answers its other clients -BUSY, as Redis does. 0: "
     "never; "
     "reads go on, and writes wait."},

    {GROUP_STORAGE, "data", SETTING_PATH, AT(data), "kvd-data", 0, 0, NULL, "DIRECTORY",
     "Where everything is kept. Created if missing. On a local filesystem, used by one kvd."},
    {GROUP_STORAGE, "entries-in-flight", SETTING_NUMBER, AT(entries_in_flight), "4", 1, 64, NULL, "NUMBER",
     "How many log entries of the leader may be on their way to a majority at one time. Commands that arrive "
     "meanwhile share the next entry. It leaves when it is as large as those on their way, or when none is: "
     "then a little later if clients that were just answered are about to send more."},
    {GROUP_STORAGE, "entry-bytes", SETTING_SIZE, AT(entry_bytes), "1MiB", 4 * KIB, 16 * MIB, NULL, "SIZE",
     "A log entry takes no more commands when it has this many bytes."},
    {GROUP_STORAGE, "checkpoint-log-bytes", SETTING_SIZE, AT(checkpoint_log_bytes), "1GiB", 64 * KIB,
     16 * GIB, NULL, "SIZE",
     "A checkpoint writes the changes in memory to the data's file. It is due after this many bytes of log, "
     "which a restart would have to apply again; earlier when write-buffer-bytes is full, as with small "
     "values, or when that would take a second (longer with a large data set). Not set: at most a 32nd of "
     "the memory."},
    {GROUP_STORAGE, "checkpoint-idle", SETTING_DURATION, AT(checkpoint_idle_ms), "10s", 100, 60 * MINUTE,
     NULL, "TIME", "A checkpoint is also due when there were no writes for this time."},
    {GROUP_STORAGE, "log-tail-bytes", SETTING_SIZE, AT(log_tail_bytes), "1GiB", 1 * MIB, 1 * TIB, NULL,
     "SIZE",
     "How much log is kept for members that were away, although the data's file has it already; up to four "
     "times this while a member is a little behind. A member that needs more gets a snapshot. On disk the "
     "log may take twice as much."},
    {GROUP_STORAGE, "snapshot-rate", SETTING_SIZE, AT(snapshot_rate_bytes), "50MiB", STREAM_RATE_BYTES_MIN,
     64 * GIB, NULL, "SIZE",
     "The most that a snapshot or a backup sends in a second. A member gets a snapshot when it is new, or "
     "was away for longer than the log is kept."},
    {GROUP_STORAGE, "snapshot-pinned-bytes", SETTING_SIZE, AT(snapshot_pinned_bytes), "8GiB", 1 * MIB,
     64 * TIB, NULL, "SIZE",
     "A snapshot shows the data of one moment, so the file keeps what is overwritten meanwhile. When that is "
     "more than this, the snapshot is given up and begun again. A backup is given up."},
    {GROUP_STORAGE, "write-buffer-bytes", SETTING_SIZE, AT(write_buffer_bytes), "1GiB", 1 * MIB, 64 * GIB,
     NULL, "SIZE",
     "Memory for writes that are in the log but not in the data's file yet; twice this during a checkpoint. "
     "The larger it is, the less is written to disk for each write to a large data set. Not set: at most a "
     "32nd of the memory."},
    {GROUP_STORAGE, "disk-reserve", SETTING_SIZE, AT(disk_reserve_bytes), "32MiB", 1 * MIB, 1 * TIB, NULL,
     "SIZE",
     "Disk space kept allocated for the log and for the data, each, beyond what they use and may need next. "
     "When the disk cannot provide it, commands that make the data grow are refused; deletions go on."},
    {GROUP_STORAGE, "scrub-rate", SETTING_SIZE, AT(scrub_rate_bytes), "2MiB", 0, 16 * GIB, NULL, "SIZE",
     "Log and data are read again in the background, so much of them each second, to find what the disk has "
     "altered. 0: never."},
    {GROUP_STORAGE, "scrub-pause", SETTING_DURATION, AT(scrub_pause_ms), "10m", 10, 7 * 24 * 60 * MINUTE,
     NULL, "TIME", "The pause before each such reading of log and data."},
    {GROUP_STORAGE, "log-map-size", SETTING_SIZE, AT(log_map_bytes), "64GiB", 16 * MIB, 16 * TIB, NULL,
     "SIZE",
     "The most that the log may grow to. This takes addresses, not disk space: the files are as large as "
     "what is in them. At least four times log-tail-bytes and checkpoint-log-bytes."},
    {GROUP_STORAGE, "data-map-size", SETTING_SIZE, AT(data_map_bytes), "1TiB", 16 * MIB, 64 * TIB, NULL,
     "SIZE",
     "The most that the data's file may grow to. This takes addresses, not disk space. The same on all "
     "members. When the data takes a third of it, commands that need more room are refused."},
    {GROUP_STORAGE, "maxmemory", SETTING_BYTES, AT(data_bytes_max), "0", 0, INT64_MAX, NULL, "SIZE",
     "While the data takes more than this in its file, commands that may add to it are answered -OOM. It "
     "limits the data, and not the node's memory. The same on all members. 0: no limit."},
    {GROUP_STORAGE, "maxmemory-policy", SETTING_CHOICE, AT(eviction), "noeviction", 0, 0, eviction_choices,
     "noeviction", "No key is ever evicted: for a cache, leave maxmemory at 0 and let keys expire."},

    {GROUP_FORMS, "hash-max-listpack-entries", SETTING_NUMBER, AT(encodings.hash.entries), "512", 0,
     INT64_MAX, NULL, "NUMBER",
     "OBJECT ENCODING calls a hash with up to so many fields a listpack. No setting of this group changes "
     "how data is stored."},
    {GROUP_FORMS, "hash-max-listpack-value", SETTING_NUMBER, AT(encodings.hash.value_bytes), "64", 0,
     INT64_MAX, NULL, "BYTES", "A hash with a longer field or value is no listpack."},
    {GROUP_FORMS, "set-max-intset-entries", SETTING_NUMBER, AT(encodings.intset_entries), "512", 0, INT64_MAX,
     NULL, "NUMBER", "OBJECT ENCODING calls a set of up to so many integers an intset."},
    {GROUP_FORMS, "set-max-listpack-entries", SETTING_NUMBER, AT(encodings.set.entries), "0", 0, INT64_MAX,
     NULL, "NUMBER",
     "OBJECT ENCODING calls another set with up to so many members a listpack. Redis 7.0 has no such sets."},
    {GROUP_FORMS, "set-max-listpack-value", SETTING_NUMBER, AT(encodings.set.value_bytes), "64", 0, INT64_MAX,
     NULL, "BYTES", "A set with a longer member is no listpack."},
    {GROUP_FORMS, "zset-max-listpack-entries", SETTING_NUMBER, AT(encodings.sorted_set.entries), "128", 0,
     INT64_MAX, NULL, "NUMBER", "OBJECT ENCODING calls a sorted set with up to so many members a listpack."},
    {GROUP_FORMS, "zset-max-listpack-value", SETTING_NUMBER, AT(encodings.sorted_set.value_bytes), "64", 0,
     INT64_MAX, NULL, "BYTES", "A sorted set with a longer member is no listpack."},
    {GROUP_FORMS, "list-max-listpack-size", SETTING_SIGNED, AT(list_listpack_size), "-2", 0, INT32_MAX, NULL,
     "NUMBER", "Has no effect: OBJECT ENCODING calls every list a quicklist, as Redis 7.0 does."},
    {GROUP_FORMS, "list-compress-depth", SETTING_NUMBER, AT(list_compress_depth), "0", 0, INT32_MAX, NULL,
     "NUMBER", "Has no effect."},

    {GROUP_LOG, "log-level", SETTING_CHOICE, AT(log_level), "info", 0, 0, log_level_choices,
     "debug|info|warning|error", "The least important messages that are written to standard error."},
    {GROUP_LOG, "log-format", SETTING_CHOICE, AT(log_format), "text", 0, 0, log_format_choices, "text|json",
     "One event is one line: key=value, or a JSON object."},
};

const size_t config_settings_count = sizeof config_settings / sizeof *config_settings;

const struct setting *config_find_setting(const char *name)
{
    for (size_t i = 0; i < RENAMED_SETTINGS_COUNT; i++) {
        name = strcmp(RENAMED_SETTINGS[i].old_name, name) == 0 ? RENAMED_SETTINGS[i].name : name;
    }
    for (size_t i = 0; i < config_settings_count; i++) {
        if (strcmp(config_settings[i].name, name) == 0) {
            return &config_settings[i];
        }
    }
    return NULL;
}

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

enum { NAME_BYTES_MAX = 40 };

/* Levenshtein's distance: insertions, deletions and changes. */
static size_t distance(const char *a, const char *b)
{
    size_t a_size = strlen(a), b_size = strlen(b);
    size_t row[NAME_BYTES_MAX + 1];

    if (a_size > NAME_BYTES_MAX || b_size > NAME_BYTES_MAX) {
        return SIZE_MAX;
    }
    for (size_t j = 0; j <= b_size; j++) {
        row[j] = j;
    }
    for (size_t i = 1; i <= a_size; i++) {
        size_t diagonal = row[0];

        row[0] = i;
        for (size_t j = 1; j <= b_size; j++) {
            size_t above = row[j];

            row[j] = least(diagonal + (a[i - 1] != b[j - 1]), least(above, row[j - 1]) + 1);
            diagonal = above;
        }
    }
    return row[b_size];
}

const struct setting *config_nearest_setting(const char *name)
{
    const struct setting *nearest = NULL;
    size_t nearest_distance = 4 < strlen(name) / 2 ? 4 : strlen(name) / 2 + 1;

    for (size_t i = 0; i < config_settings_count; i++) {
        size_t d = distance(name, config_settings[i].name);

        if (d < nearest_distance) {
            nearest = &config_settings[i];
            nearest_distance = d;
        }
    }
    return nearest;
}

void config_environment_name(const struct setting *setting, char *to, size_t to_bytes)
{
    size_t length = (size_t)snprintf(to, to_bytes, "KVD_%s", setting->name);

    for (size_t i = 0; i < length && i < to_bytes; i++) {
        to[i] = to[i] == '-' ? '_' : (char)toupper((unsigned char)to[i]);
    }
}
