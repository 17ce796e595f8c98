/* config_table.c: every setting of kvd, one row each. */
#include "config_internal.h"
#include "eviction_policy.h"
#include "minimum.h"
#include "renamed_settings.h"
#include "streams.h"
#include "tls_context.h"
#include "typed_text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define KIB    ((uint64_t)1024)
#define MIB    (1024 * KIB)
#define GIB    (1024 * MIB)
#define TIB    (1024 * GIB)
#define MINUTE ((uint64_t)60 * 1000)
#define DAY    (1440 * MINUTE)

enum { FIXED = false, LIVE = true }; /* is_changeable */

static const char *const follower_reads_choices[] = {"linearizable", "stale", NULL};
static const char *const leader_reads_choices[] = {"confirmed", "lease", NULL};
static const char *const doubt_choices[] = {"lose", "put-back", NULL};
static const char *const auto_words[] = {"auto", NULL}; /* for 0 */
static const char *const role_choices[] = {"voter", "standby", NULL};
static const char *const outage_choices[] = {"error", "close", NULL};
static const char *const compression_choices[] = {"none", "lz4", "zstd", NULL}; /* as in enum compression */
const char *const yes_choices[] = {"no", "yes", NULL};
static const char *const tls_replication_choices[] = {"no", "optional", "yes", NULL};
static const char *const tls_user_choices[] = {
    [TLS_USER_OFF] = "off", [TLS_USER_CN] = "CN", [TLS_USER_URI] = "URI", NULL};
const char *const tls_auth_clients_choices[] = {"no", "optional", "yes", NULL};
const char *const log_level_choices[] = {"debug", "info", "warning", "error", NULL};
const char *const log_format_choices[] = {"text", "json", NULL};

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
#define GROUP_FORMS   "Encodings"
#define GROUP_LOG     "Logging"

const struct setting config_settings[] = {
    {GROUP_CLUSTER, "id", FIXED, SETTING_NUMBER, AT(set_id), "1", 1, INT64_MAX, auto_words, "NUMBER|auto",
     "This node's id: one from `cluster`, or a new one with `join`. A data directory keeps its id forever. "
     "auto: the cluster assigns it."},
    {GROUP_CLUSTER, "cluster", FIXED, SETTING_LIST, AT(cluster), "", 0, 0, NULL, "ID=HOST:PORT,...",
     "The ids and bus addresses of the members that form a new cluster; the same on every node. Empty: this "
     "node alone. Once the cluster exists, editing it changes no members, but `id auto` and the default of "
     "`bus-listen` still use it."},
    {GROUP_CLUSTER, "join", FIXED, SETTING_LIST, AT(join), "", 0, 0, NULL, "HOST:PORT,...",
     "Instead of `cluster`: bus addresses of members through which this node joins. It may stay in the "
     "settings afterwards."},
    {GROUP_CLUSTER, "join-as", FIXED, SETTING_CHOICE, AT(replica.joins_as_standby), "voter", 0, 0,
     role_choices, "voter|standby",
     "Its role if it joins. A node that replaces a member, or that `kvcli add` has announced, has its role "
     "already."},
    {GROUP_CLUSTER, "bus-listen", FIXED, SETTING_TEXT, AT(bus_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "Where this node listens for other members; 0.0.0.0:PORT or [::]:PORT for every interface. After @: the "
     "address that it announces when it joins or is alone. Empty: its address in `cluster`; with `join`, the "
     "first port of `listen` plus 10000; otherwise no bus port is opened."},
    {GROUP_CLUSTER, "member-addresses", LIVE, SETTING_LIST, AT(member_addresses), "", 0, 0, NULL,
     "ID=HOST:PORT,...",
     "After members have moved: their new bus addresses. This node tries them for members that it does not "
     "find at their old ones. It changes no members: `kvcli address` does that, once there is a leader."},
    {GROUP_CLUSTER, "leader-priority", LIVE, SETTING_NUMBER, AT(replica.leader_priority), "0", 0, 1000000,
     NULL, "NUMBER",
     "The leader hands over to a healthy voter whose priority is higher than its own. Any voter can still "
     "win "
     "an election."},
    {GROUP_CLUSTER, "leader-priority-delay", LIVE, SETTING_DURATION, AT(replica.leader_priority_delay_ms),
     "10s", 2000, 10 * MINUTE, NULL, "TIME",
     "How long that voter must have been healthy and caught up. It doubles each time the voter loses the "
     "lead. "
     "The leader's setting applies."},
    {GROUP_CLUSTER, "secret-file", LIVE, SETTING_PATH, AT(secret_file), "", 0, 0, NULL, "FILE",
     "A file with the cluster secret, by which members authenticate each other. All members have the same "
     "one, or none. Trailing line ends are ignored."},
    {GROUP_CLUSTER, "old-secret-file", LIVE, SETTING_PATH, AT(old_secret_file), "", 0, 0, NULL, "FILE|none",
     "During a rotation: a file with the old secret, which is accepted too. none: accept members without a "
     "secret."},
    {GROUP_CLUSTER, "cluster-secret", LIVE, SETTING_SECRET, AT(cluster_secret), "", 0, 0, NULL, "TEXT",
     "The secret itself, 16 to 1024 bytes, instead of `secret-file`. Prefer the file or the environment: "
     "a flag can be seen by every user of the machine until kvd has started."},

    {GROUP_CLIENTS, "listen", FIXED, SETTING_LIST, AT(listen), "127.0.0.1:7000", 0, 0, NULL,
     "[NAME=]HOST:PORT[@HOST:PORT]",
     "The cluster ports, for Redis Cluster clients and kvcli; up to 4. After @: the address to use in "
     "redirects. The default is the listening address, or the machine's name if it listens on every "
     "interface. A redirect names the leader's port of the same NAME (\"client\" by default)."},
    {GROUP_CLIENTS, "plain-listen", FIXED, SETTING_LIST, AT(plain_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "The standalone ports, where each node acts as one Redis server with all the data. After @: the address "
     "that Sentinel clients are told. The default is the listening address. If that is every interface, it "
     "is the host of `listen` or the machine's name."},
    {GROUP_CLIENTS, "plain-outage", LIVE, SETTING_CHOICE, AT(replica.outage_closes), "error", 0, 0,
     outage_choices, "error|close",
     "What a standalone client gets if its command finds no majority in time. error: -CLUSTERDOWN or "
     "-UNKNOWN. close: its connection is closed. That suits programs that exit on such errors, but some "
     "libraries then retry a write that may have happened."},
    {GROUP_CLIENTS, "role-listen", FIXED, SETTING_LIST, AT(role_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "The role ports: standalone ports that report the leader as the master, and the others as its replicas. "
     "Sentinel clients are told these, if there are any."},
    {GROUP_CLIENTS, "sentinel-listen", FIXED, SETTING_LIST, AT(sentinel_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "Ports that answer Sentinel commands and serve no data. They pair up with the ports of `role-listen` or "
     "`plain-listen`, "
     "in order: that decides which address a client is told."},
    {GROUP_CLIENTS, "replica-listen", FIXED, SETTING_LIST, AT(replica_listen), "auto", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]|auto|no",
     "Standalone ports that report the role of a replica, for Sentinel clients that read from replicas. They "
     "pair up with the ports of `plain-listen`, in order. auto: kvd picks free ports if all standalone ports "
     "are on loopback and there is no `role-listen`."},
    {GROUP_CLIENTS, "sentinel-master-name", FIXED, SETTING_TEXT, AT(sentinel_master_name), "mymaster", 0, 0,
     NULL, "NAME", "The master name that Sentinel clients ask for; the same on all nodes."},
    {GROUP_CLIENTS, "sentinel-login", FIXED, SETTING_CHOICE, AT(sentinel_login), "yes", 0, 0, yes_choices,
     "yes|no",
     "no: anyone may send `SENTINEL` commands, and subscribe on `sentinel-listen`, without a password. This "
     "reveals the nodes' addresses."},
    {GROUP_CLIENTS, "http-listen", FIXED, SETTING_TEXT, AT(http_listen), "", 0, 0, NULL,
     "[HOST:]PORT[@HOST:PORT]",
     "The port for the web UI, metrics and probes. Without a host: loopback only. After @: the address that "
     "other nodes announce for it."},
    {GROUP_CLIENTS, "admin-socket", FIXED, SETTING_PATH, AT(admin_socket), "", 0, 0, NULL, "FILE|no",
     "A Unix socket that allows everything without a password. Not set: admin.sock in the data directory. "
     "no: there is none."},
    {GROUP_CLIENTS, "protected-mode", LIVE, SETTING_CHOICE, AT(replica.protected_mode), "no", 0, 0,
     yes_choices, "yes|no", "yes: while there is no password, only loopback clients are served."},
    {GROUP_CLIENTS, "requirepass", LIVE, SETTING_SECRET, AT(requirepass), "", 0, 0, NULL, "TEXT",
     "The password of the user `default`, until an ACL sets one; the same on all nodes. You can also give # "
     "and the 64 digits of its SHA-256."},
    {GROUP_CLIENTS, "acllog-max-len", LIVE, SETTING_NUMBER, AT(replica.acl_log_entries_max), "128", 0, 128,
     NULL, "NUMBER", "How many entries ACL LOG keeps."},
    {GROUP_CLIENTS, "slowlog-log-slower-than", LIVE, SETTING_LIMIT, AT(replica.slow_command_us), "10000", 0,
     INT64_MAX, NULL, "MICROSECONDS",
     "SLOWLOG keeps commands that take at least this long. 0: all. -1: none."},
    {GROUP_CLIENTS, "slowlog-max-len", LIVE, SETTING_NUMBER, AT(replica.slow_commands_max), "128", 0, 10000,
     NULL, "NUMBER", "How many of them it keeps."},
    {GROUP_CLIENTS, "latency-monitor-threshold", LIVE, SETTING_NUMBER, AT(latency_event_ms), "10", 0,
     INT64_MAX / 1000, NULL, "MILLISECONDS",
     "LATENCY reports commands that take at least this long. 0: none."},
    {GROUP_CLIENTS, "timeout", LIVE, SETTING_NUMBER, AT(idle_timeout_s), "0", 0, INT32_MAX, NULL, "SECONDS",
     "A client that is idle for this long is disconnected. Subscribers, monitors and clients that wait for a "
     "reply stay. 0: never."},
    {GROUP_CLIENTS, "queues", LIVE, SETTING_LIST, AT(queues), "", 0, 0, NULL, "[DATABASE=]KEY,...",
     "Lists, sorted sets and streams to report in INFO, the metrics and the web UI. The default database is "
     "0."},
    {GROUP_CLIENTS, "max-clients", LIVE, SETTING_NUMBER, AT(clients_max), "10000", 1, 1000000, NULL, "NUMBER",
     "The maximum number of clients. Further ones get an error; the admin socket takes 16 more. It is "
     "lowered, with a warning, if the system allows fewer open files."},
    {GROUP_CLIENTS, "io-threads", FIXED, SETTING_NUMBER, AT(io_threads), "0", 0, 64, NULL, "NUMBER",
     "Threads that read from clients and write to them. 0: the main thread does it. Not set: 0 with up to 3 "
     "processors; otherwise half of them, and at most 4."},
    {GROUP_CLIENTS, "client-pending-bytes", LIVE, SETTING_SIZE, AT(replica.client_pending_bytes_max), "4MiB",
     64 * KIB, 4 * GIB, NULL, "SIZE",
     "kvd stops reading from a client while this much of its requests and replies is in flight."},
    {GROUP_CLIENTS, "pending-bytes", LIVE, SETTING_SIZE, AT(replica.pending_bytes_max), "256MiB", 1 * MIB,
     64 * GIB, NULL, "SIZE",
     "The same for all clients together. Requests and replies count separately, and replies to writes may "
     "reach twice this. Clients that do not read their replies are disconnected when others need this "
     "memory. Not set: at most a 20th of the memory left after request-memory."},
    {GROUP_CLIENTS, "client-memory", LIVE, SETTING_SIZE, AT(client_memory_bytes), "256MiB", 1 * MIB, 64 * GIB,
     NULL, "SIZE",
     "Memory for the incomplete requests of all clients. With less than 32MiB, the largest requests may not "
     "fit even alone. Not set: at most a tenth of the memory left after request-memory, or 32MiB if that is "
     "more."},
    {GROUP_CLIENTS, "pipeline-memory", LIVE, SETTING_SIZE, AT(pipeline_memory_bytes), "1GiB", 1 * MIB,
     1024 * GIB, NULL, "SIZE",
     "Memory for long pipelines whose clients send everything before they read. Not set: at most an eighth "
     "of the memory."},
    {GROUP_CLIENTS, "request-memory", LIVE, SETTING_SIZE, AT(replica.request_bytes_max), "4GiB", 32 * MIB,
     64 * GIB, NULL, "SIZE",
     "Memory that one command, transaction or script may take for its reply and its changes. It also limits "
     "the size of values. Not set: 32MiB on a machine with 256MiB, 1152MiB with 2GiB, and at most 4GiB. For "
     "writes, the lowest value of all members applies."},
    {GROUP_CLIENTS, "tracking-table-max-keys", LIVE, SETTING_NUMBER, AT(replica.tracked_keys_max), "1000000",
     0, INT64_MAX, NULL, "NUMBER",
     "How many keys this node tracks for client-side caches. Beyond that, the oldest are invalidated. 0: "
     "only their memory is limited."},
    {GROUP_CLIENTS, "follower-reads", LIVE, SETTING_CHOICE, AT(replica.follower_reads_stale), "linearizable",
     0, 0, follower_reads_choices, "linearizable|stale",
     "How a follower answers reads after READONLY. linearizable: after asking the leader. stale: at once, "
     "with what it has."},
    {GROUP_CLIENTS, "standby-reads", LIVE, SETTING_CHOICE, AT(replica.standby_reads_stale), "linearizable", 0,
     0, follower_reads_choices, "linearizable|stale",
     "The same for the standalone ports of this node, if it is a standby."},
    {GROUP_CLIENTS, "leader-reads", LIVE, SETTING_CHOICE, AT(replica.leader_reads_lease), "confirmed", 0, 0,
     leader_reads_choices, "confirmed|lease",
     "How the leader answers reads. confirmed: after a round trip to a majority. lease: at once, while it "
     "holds a lease. Then reads can be stale if its clock stands still, as in a paused virtual machine."},
    {GROUP_CLIENTS, "pops-in-doubt", LIVE, SETTING_CHOICE, AT(replica.puts_doubts_back), "lose", 0, 0,
     doubt_choices, "lose|put-back",
     "What happens to the item of a blocking pop if this node dies before it is sure that the reply was "
     "sent. lose: at-most-once delivery. put-back: at-least-once delivery."},

    {GROUP_TLS, "tls-listen", FIXED, SETTING_LIST, AT(tls_listen), "", 0, 0, NULL,
     "[NAME=]HOST:PORT[@HOST:PORT]",
     "Like `listen`, with TLS. Redirects from here name TLS ports. If this is set and `listen` is not, there "
     "is no cluster port without TLS."},
    {GROUP_TLS, "tls-plain-listen", FIXED, SETTING_LIST, AT(tls_plain_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]", "Like `plain-listen`, with TLS."},
    {GROUP_TLS, "tls-role-listen", FIXED, SETTING_LIST, AT(tls_role_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]", "Like `role-listen`, with TLS."},
    {GROUP_TLS, "tls-sentinel-listen", FIXED, SETTING_LIST, AT(tls_sentinel_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "Like `sentinel-listen`, with TLS. Its clients are told a standalone port with TLS, if there is one."},
    {GROUP_TLS, "tls-replica-listen", FIXED, SETTING_LIST, AT(tls_replica_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "Like `replica-listen`, with TLS. They pair up with the ports of `tls-plain-listen`."},
    {GROUP_TLS, "tls-http-listen", FIXED, SETTING_TEXT, AT(tls_http_listen), "", 0, 0, NULL,
     "[HOST:]PORT[@HOST:PORT]", "Like `http-listen`, with TLS. It asks for no client certificate."},
    {GROUP_TLS, "tls-cert-file", LIVE, SETTING_PATH, AT(tls_cert_file), "", 0, 0, NULL, "FILE",
     "This node's certificate in PEM form, followed by any intermediate certificates."},
    {GROUP_TLS, "tls-key-file", LIVE, SETTING_PATH, AT(tls_key_file), "", 0, 0, NULL, "FILE",
     "The key of that certificate, in PEM form."},
    {GROUP_TLS, "tls-key-file-pass", LIVE, SETTING_SECRET, AT(tls_key_file_pass), "", 0, 0, NULL, "TEXT",
     "The password of the key, if it is encrypted."},
    {GROUP_TLS, "tls-client-cert-file", LIVE, SETTING_PATH, AT(tls_client_cert_file), "", 0, 0, NULL, "FILE",
     "Another certificate for the connections that this node makes to other members. Empty: the same."},
    {GROUP_TLS, "tls-client-key-file", LIVE, SETTING_PATH, AT(tls_client_key_file), "", 0, 0, NULL, "FILE",
     "The key of that one."},
    {GROUP_TLS, "tls-client-key-file-pass", LIVE, SETTING_SECRET, AT(tls_client_key_file_pass), "", 0, 0,
     NULL, "TEXT", "The password of that key."},
    {GROUP_TLS, "tls-ca-cert-file", LIVE, SETTING_PATH, AT(tls_ca_cert_file), "", 0, 0, NULL, "FILE",
     "The trusted CA certificates, in PEM form."},
    {GROUP_TLS, "tls-ca-cert-dir", LIVE, SETTING_PATH, AT(tls_ca_cert_dir), "", 0, 0, NULL, "DIRECTORY",
     "The same as a directory, with file names as `openssl rehash` makes them."},
    {GROUP_TLS, "tls-ca-key-file", LIVE, SETTING_PATH, AT(tls_ca_key_file), "", 0, 0, NULL, "FILE",
     "Instead of `tls-cert-file`: the key of a CA in `tls-ca-cert-file`. With it the node makes and renews "
     "its own certificate, for the hosts that it announces."},
    {GROUP_TLS, "tls-cert-lifetime", LIVE, SETTING_DURATION, AT(tls_cert_lifetime_ms), "90d", MINUTE,
     365 * DAY, NULL, "TIME", "How long such a certificate is valid. It is renewed after a third of that."},
    {GROUP_TLS, "tls-auth-clients", LIVE, SETTING_CHOICE, AT(tls_auth_clients), "yes", 0, 0,
     tls_auth_clients_choices, "yes|no|optional",
     "Whether clients must show a certificate from a trusted CA (mutual TLS). optional: a certificate is "
     "checked only if one is shown."},
    {GROUP_TLS, "tls-auth-clients-user", LIVE, SETTING_CHOICE, AT(tls_auth_clients_user), "off", 0, 0,
     tls_user_choices, "off|CN|URI",
     "Logs a client in as the user that its certificate names: by its common name, or by a URI among its "
     "alternative names."},
    {GROUP_TLS, "tls-replication", LIVE, SETTING_CHOICE, AT(tls_replication), "no", 0, 0,
     tls_replication_choices, "yes|no|optional",
     "Whether members use mutual TLS with each other. optional: with those that can, while you turn it on."},
    {GROUP_TLS, "tls-member-name", LIVE, SETTING_TEXT, AT(tls_member_name), "", 0, 0, NULL, "NAME",
     "A DNS name or common name that only the members' certificates have. Empty: any certificate from a "
     "trusted CA can be a member's."},
    {GROUP_TLS, "tls-protocols", LIVE, SETTING_TEXT, AT(tls_protocols), "", 0, 0, NULL, "TEXT",
     "The versions that are allowed, of TLSv1.2 and TLSv1.3, separated by blanks. Empty: both."},
    {GROUP_TLS, "tls-ciphers", LIVE, SETTING_TEXT, AT(tls_ciphers), "", 0, 0, NULL, "TEXT",
     "The ciphers of TLS 1.2, as OpenSSL writes them. Empty: OpenSSL's default."},
    {GROUP_TLS, "tls-ciphersuites", LIVE, SETTING_TEXT, AT(tls_ciphersuites), "", 0, 0, NULL, "TEXT",
     "The ciphers of TLS 1.3, likewise."},
    {GROUP_TLS, "tls-prefer-server-ciphers", LIVE, SETTING_CHOICE, AT(tls_prefer_server_ciphers), "no", 0, 0,
     yes_choices, "yes|no",
     "Whether this node chooses the cipher by its own order, and not by the client's."},
    {GROUP_TLS, "tls-session-caching", LIVE, SETTING_CHOICE, AT(tls_session_caching), "yes", 0, 0,
     yes_choices, "yes|no", "Whether clients may resume TLS sessions."},
    {GROUP_TLS, "tls-session-cache-size", LIVE, SETTING_NUMBER, AT(tls_sessions_max), "20480", 0, 10000000,
     NULL, "NUMBER",
     "How many TLS sessions this node stores for clients that cannot store their own. 0: without limit."},
    {GROUP_TLS, "tls-session-cache-timeout", LIVE, SETTING_NUMBER, AT(tls_session_s), "300", 1, 100000000,
     NULL, "SECONDS", "How long a session can be resumed."},

    {GROUP_TIMING, "election-timeout", FIXED, SETTING_DURATION, AT(election_timeout_ms), "1s", 50,
     10 * MINUTE, NULL, "TIME",
     "A follower that hears nothing from the leader for this long, and up to a fifth longer, starts an "
     "election. When the leader's process dies its connections break, and an election starts much sooner."},
    {GROUP_TIMING, "heartbeat-interval", FIXED, SETTING_DURATION, AT(heartbeat_interval_ms), "100ms", 5,
     MINUTE, NULL, "TIME",
     "How often the leader sends a heartbeat. At most a third of the election timeout."},
    {GROUP_TIMING, "unreachable-delay", FIXED, SETTING_DURATION, AT(unreachable_delay_ms), "50ms", 1, MINUTE,
     NULL, "TIME",
     "An election starts within this time after the connection with the leader broke. If it elects no "
     "leader, it is repeated after about this time."},
    {GROUP_TIMING, "parking-time", LIVE, SETTING_DURATION, AT(replica.parking_ms), "1750ms", 0, MINUTE, NULL,
     "TIME", "How long a command waits for a leader to be elected before it is answered -CLUSTERDOWN."},
    {GROUP_TIMING, "command-timeout", LIVE, SETTING_DURATION, AT(replica.command_timeout_ms), "1750ms", 100,
     10 * MINUTE, NULL, "TIME",
     "How long a command may wait for a leader and a majority. It then gets -UNKNOWN if it may have been "
     "executed, and -CLUSTERDOWN if not. Keep it at least 500ms above 1.2 times election-timeout."},
    {GROUP_TIMING, "script-timeout", LIVE, SETTING_DURATION, AT(replica.script_timeout_ms), "60s", 10,
     10 * MINUTE, NULL, "TIME",
     "How long a script, or an EXEC with scripts, may run. Then it is stopped, and none of its writes are "
     "kept. The leader's setting applies."},
    {GROUP_TIMING, "busy-reply-threshold", LIVE, SETTING_NUMBER, AT(replica.busy_reply_ms), "0", 0, INT64_MAX,
     NULL, "MILLISECONDS",
     "After a script has run this long, the leader replies -BUSY to its other clients. 0: never."},

    {GROUP_STORAGE, "data", FIXED, SETTING_PATH, AT(data), "kvd-data", 0, 0, NULL, "DIRECTORY",
     "Where everything is kept. Created if missing. On a local filesystem, used by one kvd."},
    {GROUP_STORAGE, "compression", FIXED, SETTING_CHOICE, AT(compression), "lz4", 0, 0, compression_choices,
     "lz4|zstd|none",
     "How values are compressed in the data file. zstd is smaller and slower. Nodes may differ. A change "
     "applies to "
     "new writes, and to all data after kvcli compact."},
    {GROUP_STORAGE, "entries-in-flight", LIVE, SETTING_NUMBER, AT(replica.entries_in_flight_max), "4", 1, 64,
     NULL, "NUMBER",
     "How many log entries the leader may have in flight. Commands that arrive meanwhile share the next "
     "entry."},
    {GROUP_STORAGE, "entry-bytes", LIVE, SETTING_SIZE, AT(replica.entry_bytes_max), "1MiB", 4 * KIB, 16 * MIB,
     NULL, "SIZE", "A log entry takes no more commands when it has this many bytes."},
    {GROUP_STORAGE, "checkpoint-log-bytes", LIVE, SETTING_SIZE, AT(replica.checkpoint_log_bytes), "1GiB",
     64 * KIB, 16 * GIB, NULL, "SIZE",
     "A checkpoint writes the changes in memory to the data file. It starts after this much log; earlier if "
     "write-buffer-bytes is full, if the changes outgrow the data, or if a restart would take too long. Not "
     "set: at most a 32nd of the "
     "memory."},
    {GROUP_STORAGE, "checkpoint-idle", LIVE, SETTING_DURATION, AT(replica.checkpoint_idle_ms), "10s", 100,
     60 * MINUTE, NULL, "TIME", "A checkpoint is also due when there were no writes for this time."},
    {GROUP_STORAGE, "checkpoint-replay-time", FIXED, SETTING_DURATION, AT(checkpoint_replay_ms), "750ms", 10,
     10 * MINUTE, NULL, "TIME",
     "Limits the number of changes between two checkpoints, not the time that a start takes. It counts 0.6 "
     "microseconds for the first change of a key, and 0.3 for each further one. Replaying large values, or "
     "data that is not in memory, can take over 100 times as long. Above 800 MB of data, the limit grows in "
     "proportion. A higher value means fewer disk writes, more memory, and a slower start after a crash."},
    {GROUP_STORAGE, "log-tail-bytes", LIVE, SETTING_SIZE, AT(replica.log_tail_bytes), "auto", 1 * MIB,
     1 * TIB, auto_words, "SIZE|auto",
     "How much log is kept for members and archives that were down; up to four times this while a member "
     "lags. A "
     "member that needs more gets a snapshot. On disk the log may take twice as much. auto: 1GiB, but "
     "without an archive or a lagging member only as much as the data, at least 16MiB."},
    {GROUP_STORAGE, "snapshot-rate", LIVE, SETTING_SIZE, AT(snapshot_rate_bytes), "100MiB",
     STREAM_RATE_BYTES_MIN, 64 * GIB, NULL, "SIZE",
     "The most that a snapshot or a backup sends in a second. The setting of the node that sends applies, "
     "also to a copy that is under way. The default fits a link of 1 Gbit/s; try 200MiB on a faster one."},
    {GROUP_STORAGE, "snapshot-pinned-bytes", FIXED, SETTING_SIZE, AT(replica.pinned_bytes_max), "auto",
     1 * MIB, 64 * TIB, auto_words, "SIZE|auto",
     "While a snapshot or backup is sent, the data file keeps the old pages. If they exceed this, or nearly "
     "fill the disk, a snapshot "
     "starts over and a backup fails. auto: only the disk counts, but a long read may keep 8GiB."},
    {GROUP_STORAGE, "write-buffer-bytes", FIXED, SETTING_SIZE, AT(write_buffer_bytes), "1GiB", 1 * MIB,
     64 * GIB, NULL, "SIZE",
     "Memory for writes that are not in the data file yet; twice this during a checkpoint. A higher value "
     "makes writes to a large data set faster. Not set: at most a 32nd of the memory."},
    {GROUP_STORAGE, "disk-reserve", FIXED, SETTING_SIZE, AT(disk_reserve_bytes), "32MiB", 1 * MIB, 1 * TIB,
     NULL, "SIZE",
     "Extra disk space that is kept allocated, for the log and for the data each. If the disk cannot provide "
     "it, commands that add data are refused; deletions continue. Not set: only 8MiB while the node "
     "has hardly any data and its disk has room."},
    {GROUP_STORAGE, "scrub-rate", FIXED, SETTING_SIZE, AT(replica.scrub_rate), "2MiB", 0, 16 * GIB, NULL,
     "SIZE", "How much of the log and the data is reread each second, to find corruption. 0: none."},
    {GROUP_STORAGE, "scrub-pause", FIXED, SETTING_DURATION, AT(replica.scrub_pause_ms), "10m", 10,
     7 * 24 * 60 * MINUTE, NULL, "TIME", "The pause before each pass of that scrub."},
    {GROUP_STORAGE, "self-repair", FIXED, SETTING_CHOICE, AT(replica.self_repair), "yes", 0, 0, yes_choices,
     "yes|no", "no: a damaged node waits for an operator, or exits."},
    {GROUP_STORAGE, "skip-command", FIXED, SETTING_LIST, AT(skip_command), "", 0, 0, NULL,
     "ENTRY.NUMBER:WHAT,...",
     "For a command of the log that crashes every node: the cluster skips it. Copy the value from the log "
     "line "
     "died-at-command, and give it to all nodes."},
    {GROUP_STORAGE, "log-map-size", FIXED, SETTING_SIZE, AT(log_map_bytes), "64GiB", 16 * MIB, 16 * TIB, NULL,
     "SIZE",
     "The most that the log may grow to. It takes address space, not disk space. At least four times the "
     "larger of log-tail-bytes and checkpoint-log-bytes."},
    {GROUP_STORAGE, "data-map-size", FIXED, SETTING_SIZE, AT(data_map_bytes), "1TiB", 16 * MIB, 64 * TIB,
     NULL, "SIZE",
     "The most that the data file may grow to; the same on all members. It takes address space, not disk "
     "space. The data may fill a third of it."},
    {GROUP_STORAGE, "maxmemory", LIVE, SETTING_BYTES, AT(replica.data_bytes_max), "0", 0, INT64_MAX, NULL,
     "SIZE",
     "While the stored data is larger than this, keys of cache databases are evicted. If there are none, "
     "commands that may add to the data are answered -OOM. It limits the data, and not the node's memory. "
     "The same on all members. 0: no limit."},
    {GROUP_STORAGE, "maxmemory-policy", LIVE, SETTING_CHOICE, AT(replica.eviction_policy), "noeviction", 0, 0,
     EVICTION_POLICY_NAMES, "POLICY",
     "Which keys are evicted above maxmemory: noeviction, allkeys-lru, allkeys-lfu, allkeys-random, "
     "volatile-lru, volatile-lfu, volatile-random or volatile-ttl. It applies only to the databases that "
     "CONFIG SET cache-databases has named. The same on all members."},

    {GROUP_FORMS, "hash-max-listpack-entries", LIVE, SETTING_NUMBER, AT(encodings.hash.entries), "512", 0,
     INT64_MAX, NULL, "NUMBER",
     "OBJECT ENCODING calls a hash with up to this many fields a listpack. No setting of this group changes "
     "how data is stored."},
    {GROUP_FORMS, "hash-max-listpack-value", LIVE, SETTING_NUMBER, AT(encodings.hash.value_bytes), "64", 0,
     INT64_MAX, NULL, "BYTES", "A hash with a longer field or value is not a listpack."},
    {GROUP_FORMS, "set-max-intset-entries", LIVE, SETTING_NUMBER, AT(encodings.intset_entries), "512", 0,
     INT64_MAX, NULL, "NUMBER", "OBJECT ENCODING calls a set of up to this many integers an intset."},
    {GROUP_FORMS, "set-max-listpack-entries", LIVE, SETTING_NUMBER, AT(encodings.set.entries), "0", 0,
     INT64_MAX, NULL, "NUMBER",
     "OBJECT ENCODING calls any other set with up to this many members a listpack. Redis 7.0 has no such "
     "sets."},
    {GROUP_FORMS, "set-max-listpack-value", LIVE, SETTING_NUMBER, AT(encodings.set.value_bytes), "64", 0,
     INT64_MAX, NULL, "BYTES", "A set with a longer member is not a listpack."},
    {GROUP_FORMS, "zset-max-listpack-entries", LIVE, SETTING_NUMBER, AT(encodings.sorted_set.entries), "128",
     0, INT64_MAX, NULL, "NUMBER",
     "OBJECT ENCODING calls a sorted set with up to this many members a listpack."},
    {GROUP_FORMS, "zset-max-listpack-value", LIVE, SETTING_NUMBER, AT(encodings.sorted_set.value_bytes), "64",
     0, INT64_MAX, NULL, "BYTES", "A sorted set with a longer member is not a listpack."},
    {GROUP_FORMS, "list-max-listpack-size", LIVE, SETTING_SIGNED, AT(list_listpack_size), "-2", 0, INT32_MAX,
     NULL, "NUMBER", "Has no effect: OBJECT ENCODING calls every list a quicklist, as Redis 7.0 does."},
    {GROUP_FORMS, "list-compress-depth", LIVE, SETTING_NUMBER, AT(list_compress_depth), "0", 0, INT32_MAX,
     NULL, "NUMBER", "Has no effect."},

    {GROUP_LOG, "log-level", LIVE, SETTING_CHOICE, AT(log_level), "info", 0, 0, log_level_choices,
     "debug|info|warning|error", "The least important messages that are written to standard error."},
    {GROUP_LOG, "log-format", FIXED, SETTING_CHOICE, AT(log_format), "text", 0, 0, log_format_choices,
     "text|json", "One event is one line: key=value, or a JSON object."},
};

const size_t config_settings_count = sizeof config_settings / sizeof *config_settings;
_Static_assert(sizeof config_settings / sizeof *config_settings <= CONFIG_SETTINGS_MAX,
               "struct config has room");

const struct setting_table CONFIG_NODE_TABLE = {
    config_settings, sizeof config_settings / sizeof config_settings[0], "kvd", "KVD_"};

const struct setting *config_find_setting(const char *name)
{
    return config_find_in(&CONFIG_NODE_TABLE, name);
}

const struct setting *config_find_in(const struct setting_table *table, const char *name)
{
    for (size_t i = 0; i < RENAMED_SETTINGS_COUNT; i++) {
        name = strcmp(RENAMED_SETTINGS[i].old_name, name) == 0 ? RENAMED_SETTINGS[i].name : name;
    }
    for (size_t i = 0; i < table->count; i++) {
        if (strcmp(table->rows[i].name, name) == 0) {
            return &table->rows[i];
        }
    }
    return NULL;
}

const struct setting *config_nearest_setting(const struct setting_table *table, const char *name)
{
    const struct setting *nearest = NULL;
    size_t nearest_distance =
        min_u64(strlen(name) / 5, 3) + (strlen(name) == 4 ? 2 : 1); /* one more than may be */

    for (size_t i = 0; i < table->count; i++) {
        size_t d = typed_text_slips(name, strlen(name), table->rows[i].name);

        if (d < nearest_distance) {
            nearest = &table->rows[i];
            nearest_distance = d;
        }
    }
    return nearest;
}

void config_environment_name(const struct setting_table *table, const struct setting *setting, char *to,
                             size_t to_bytes)
{
    size_t length = (size_t)snprintf(to, to_bytes, "%s%s", table->prefix, setting->name);

    for (size_t i = 0; i < length && i < to_bytes; i++) {
        to[i] = to[i] == '-' ? '_' : (char)toupper((unsigned char)to[i]);
    }
}

void config_fill_replica(const struct config *config, struct replica_options *options)
{
    for (size_t i = 0; i < config_settings_count; i++) {
        const size_t at = config_settings[i].offset - AT(replica); /* huge if it is before */
        if (at < sizeof *options) {
            memcpy((char *)options + at, (const char *)&config->replica + at, sizeof(uint64_t));
        }
    }
}
