/* config_table.c: every setting of kvd, one row each. */
#include "config_internal.h"
#include "eviction_policy.h"
#include "minimum.h"
#include "renamed_settings.h"
#include "stream_tokens.h"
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
#define GROUP_FIRST   "First values of a new cluster"
#define GROUP_FORMS   "Encodings"
#define GROUP_LOG     "Logging"

const struct setting config_settings[] = {
    {GROUP_CLUSTER, "id", FIXED, SETTING_NUMBER, AT(set_id), "1", 1, INT64_MAX, auto_words, "NUMBER|auto",
     "This node's id. Use one of the ids in `cluster`, or a new one with `join`. A data directory keeps its "
     "id forever. auto: the cluster assigns the id."},
    {GROUP_CLUSTER, "cluster", FIXED, SETTING_LIST, AT(cluster), "", 0, 0, NULL, "ID=HOST:PORT,...",
     "The ids and bus addresses of the members that form a new cluster. Give every node the same list. "
     "Empty: this node runs alone. Once the cluster exists, editing the list changes no members, but `id "
     "auto` and the default of `bus-listen` still use it."},
    {GROUP_CLUSTER, "join", FIXED, SETTING_LIST, AT(join), "", 0, 0, NULL, "HOST:PORT,...",
     "Joins an existing cluster through the members at these bus addresses. Use it instead of `cluster`. It "
     "may stay in the settings afterwards."},
    {GROUP_CLUSTER, "join-as", FIXED, SETTING_CHOICE, AT(replica.joins_as_standby), "voter", 0, 0,
     role_choices, "voter|standby",
     "The role in which this node joins. It does not apply to a node that replaces a member, or that `kvcli "
     "add` has announced."},
    {GROUP_CLUSTER, "bus-listen", FIXED, SETTING_TEXT, AT(bus_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "The bus port, where this node listens for other members. 0.0.0.0:PORT or [::]:PORT means every "
     "interface. After @ comes the address that the node announces when it joins or runs alone. Empty: the "
     "node uses its address in `cluster`. With `join`, it uses the first port of `listen` plus 10000. With "
     "neither, it opens no bus port."},
    {GROUP_CLUSTER, "member-addresses", LIVE, SETTING_LIST, AT(member_addresses), "", 0, 0, NULL,
     "ID=HOST:PORT,...",
     "The new bus addresses of members that have moved. This node tries them when it does not find a member "
     "at its old address. The membership stays as it is: update it with `kvcli address` once there is a "
     "leader."},
    {GROUP_CLUSTER, "leader-priority", LIVE, SETTING_NUMBER, AT(replica.leader_priority), "0", 0, 1000000,
     NULL, "NUMBER",
     "The leader hands over to a healthy voter whose priority is higher than its own. Any voter can still "
     "win "
     "an election."},
    {GROUP_CLUSTER, "leader-priority-delay", LIVE, SETTING_DURATION, AT(replica.leader_priority_delay_ms),
     "10s", 2000, 10 * MINUTE, NULL, "TIME",
     "How long a voter with a higher `leader-priority` must be healthy and caught up before it gets the "
     "leadership. The delay doubles each time that voter loses the leadership. The leader's setting "
     "applies."},
    {GROUP_CLUSTER, "secret-file", LIVE, SETTING_PATH, AT(secret_file), "", 0, 0, NULL, "FILE",
     "A file with the cluster secret, by which members authenticate each other. All members need the same "
     "one. A bus that other machines can reach needs a secret or mutual TLS. Trailing line ends are "
     "ignored."},
    {GROUP_CLUSTER, "old-secret-file", LIVE, SETTING_PATH, AT(old_secret_file), "", 0, 0, NULL, "FILE|none",
     "A file with the previous secret, which is also accepted while you rotate the secret. none: accept "
     "the present members without a secret, while you add one."},
    {GROUP_CLUSTER, "cluster-secret", LIVE, SETTING_SECRET, AT(cluster_secret), "", 0, 0, NULL, "TEXT",
     "The secret itself, 16 to 1024 bytes, instead of `secret-file`. Prefer the file or the environment: "
     "a flag can be seen by every user of the machine until kvd has started."},

    {GROUP_CLIENTS, "listen", FIXED, SETTING_LIST, AT(listen), "127.0.0.1:7000", 0, 0, NULL,
     "[NAME=]HOST:PORT[@HOST:PORT]",
     "The cluster ports, for Redis Cluster clients and kvcli. A node can have up to 4. After @ comes the "
     "address to use in redirects. Without it, kvd uses the listening address, or the machine's name if it "
     "listens on every interface. A redirect names the leader's port that has the same NAME (\"client\" by "
     "default)."},
    {GROUP_CLIENTS, "plain-listen", FIXED, SETTING_LIST, AT(plain_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "The standalone ports, where each node acts as one Redis server with all the data. After @ comes the "
     "address that Sentinel clients are told. Without it, kvd uses the listening address. If that is every "
     "interface, kvd uses the host of `listen`, or the machine's name."},
    {GROUP_CLIENTS, "plain-outage", LIVE, SETTING_CHOICE, AT(replica.outage_closes), "error", 0, 0,
     outage_choices, "error|close",
     "What a standalone client gets if its command finds no majority in time. error: -CLUSTERDOWN or "
     "-UNKNOWN. close: its connection is closed. That suits programs that exit on such errors, but some "
     "libraries then retry a write that may have happened."},
    {GROUP_CLIENTS, "role-listen", FIXED, SETTING_LIST, AT(role_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "The role ports. They work like standalone ports, but report the leader as the master and the other "
     "nodes as its replicas, which take no writes. If there are role ports, Sentinel clients are sent to "
     "them."},
    {GROUP_CLIENTS, "sentinel-listen", FIXED, SETTING_LIST, AT(sentinel_listen), "", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]",
     "Ports that answer Sentinel commands and serve no data. A client that asks at the first of them is "
     "sent to the first port of `role-listen` or `plain-listen`, and so on."},
    {GROUP_CLIENTS, "replica-listen", FIXED, SETTING_LIST, AT(replica_listen), "auto", 0, 0, NULL,
     "HOST:PORT[@HOST:PORT]|auto|no",
     "Ports that report the role of a replica and take no writes, for Sentinel clients that read from "
     "replicas. The "
     "first belongs to the first port of `plain-listen`, and so on. auto: kvd picks free ports if all "
     "standalone ports are on loopback and there is no `role-listen`."},
    {GROUP_CLIENTS, "sentinel-master-name", FIXED, SETTING_TEXT, AT(sentinel_master_name), "mymaster", 0, 0,
     NULL, "NAME", "The master name that Sentinel clients ask for. Give all nodes the same one."},
    {GROUP_CLIENTS, "sentinel-login", FIXED, SETTING_CHOICE, AT(sentinel_login), "yes", 0, 0, yes_choices,
     "yes|no",
     "Whether Sentinel clients must log in. no: anyone may send `SENTINEL` commands, and subscribe on "
     "`sentinel-listen`, without a password. This reveals the nodes' addresses."},
    {GROUP_CLIENTS, "http-listen", FIXED, SETTING_TEXT, AT(http_listen), "", 0, 0, NULL,
     "[HOST:]PORT[@HOST:PORT]",
     "The port for the web UI, metrics and probes. Without a host, it listens on loopback only. After @ "
     "comes the address that other nodes announce for it."},
    {GROUP_CLIENTS, "admin-socket", FIXED, SETTING_PATH, AT(admin_socket), "", 0, 0, NULL, "FILE|no",
     "A Unix socket that allows every command without a password. By default, it is admin.sock in the data "
     "directory. no: there is no such socket."},
    {GROUP_CLIENTS, "protected-mode", LIVE, SETTING_CHOICE, AT(replica.protected_mode), "yes", 0, 0,
     yes_choices, "yes|no",
     "yes: while the user `default` has no password, only clients on loopback are served. no: everybody who "
     "reaches a port is served."},
    {GROUP_CLIENTS, "requirepass", LIVE, SETTING_SECRET, AT(requirepass), "", 0, 0, NULL, "TEXT",
     "The password of the user `default`, until an ACL sets one. Give all nodes the same one. Instead of "
     "the password, you can give # and the 64 digits of its SHA-256."},
    {GROUP_CLIENTS, "acllog-max-len", LIVE, SETTING_NUMBER, AT(replica.acl_log_entries_max), "128", 0, 128,
     NULL, "NUMBER", "How many entries ACL LOG keeps."},
    {GROUP_CLIENTS, "slowlog-log-slower-than", LIVE, SETTING_LIMIT, AT(replica.slow_command_us), "10000", 0,
     INT64_MAX, NULL, "MICROSECONDS",
     "SLOWLOG keeps the commands that take at least this long. 0: it keeps all commands. -1: it keeps none."},
    {GROUP_CLIENTS, "slowlog-max-len", LIVE, SETTING_NUMBER, AT(replica.slow_commands_max), "128", 0, 10000,
     NULL, "NUMBER", "How many commands SLOWLOG keeps."},
    {GROUP_CLIENTS, "latency-monitor-threshold", LIVE, SETTING_NUMBER, AT(latency_event_ms), "10", 0,
     INT64_MAX / 1000, NULL, "MILLISECONDS",
     "LATENCY reports the commands that take at least this long. 0: it reports none."},
    {GROUP_CLIENTS, "timeout", LIVE, SETTING_NUMBER, AT(idle_timeout_s), "0", 0, INT32_MAX, NULL, "SECONDS",
     "A client that is idle for this long is disconnected, unless it is a subscriber, runs MONITOR or waits "
     "for a reply. 0: idle clients are never disconnected."},
    {GROUP_CLIENTS, "queues", LIVE, SETTING_LIST, AT(queues), "", 0, 0, NULL, "[DATABASE=]KEY,...",
     "Lists, sorted sets and streams to report in INFO, the metrics and the web UI. The default database is "
     "0."},
    {GROUP_CLIENTS, "max-clients", LIVE, SETTING_NUMBER, AT(clients_max), "10000", 1, 1000000, NULL, "NUMBER",
     "The maximum number of clients. Further clients get an error, but the admin socket accepts 16 more. If "
     "the system allows too few open files, kvd lowers this number and logs a warning."},
    {GROUP_CLIENTS, "io-threads", FIXED, SETTING_NUMBER, AT(io_threads), "0", 0, 64, NULL, "NUMBER",
     "How many threads read from clients and write to them. 0: the main thread does that. If you do not set "
     "it, kvd uses 0 on machines with up to 3 processors. On larger ones it uses half of the processors, "
     "but at most 4."},
    {GROUP_CLIENTS, "client-pending-bytes", LIVE, SETTING_SIZE, AT(replica.client_pending_bytes_max), "4MiB",
     64 * KIB, 4 * GIB, NULL, "SIZE",
     "kvd stops reading from a client while this much of its requests and replies is in flight."},
    {GROUP_CLIENTS, "pending-bytes", LIVE, SETTING_SIZE, AT(replica.pending_bytes_max), "256MiB", 1 * MIB,
     64 * GIB, NULL, "SIZE",
     "Like `client-pending-bytes`, but for all clients together. Requests and replies count separately, and "
     "replies to writes may reach twice this size. Clients that do not read their replies are disconnected "
     "when others need this memory. If you do not set it, it is at most a 20th of the memory that "
     "`request-memory` leaves."},
    {GROUP_CLIENTS, "client-memory", LIVE, SETTING_SIZE, AT(client_memory_bytes), "256MiB", 1 * MIB, 64 * GIB,
     NULL, "SIZE",
     "Memory for the incomplete requests of all clients. With less than 32MiB, the largest requests may not "
     "fit even alone. If you do not set it, it is at most a tenth of the memory that `request-memory` "
     "leaves, but at least 32MiB."},
    {GROUP_CLIENTS, "pipeline-memory", LIVE, SETTING_SIZE, AT(pipeline_memory_bytes), "1GiB", 1 * MIB,
     1024 * GIB, NULL, "SIZE",
     "Memory for long pipelines whose clients send everything before they read. If you do not set it, it is "
     "at most an eighth of the machine's memory."},
    {GROUP_CLIENTS, "request-memory", LIVE, SETTING_SIZE, AT(replica.request_bytes_max), "4GiB", 32 * MIB,
     64 * GIB, NULL, "SIZE",
     "Memory that one command, transaction or script may take for its reply and its changes. It also limits "
     "the size of values. If you do not set it, it depends on the machine's memory: 32MiB with 256MiB, "
     "1152MiB with 2GiB, and at most 4GiB. For writes, the lowest value of all members applies."},
    {GROUP_CLIENTS, "tracking-table-max-keys", LIVE, SETTING_NUMBER, AT(replica.tracked_keys_max), "1000000",
     0, INT64_MAX, NULL, "NUMBER",
     "How many keys this node tracks for client-side caches. Beyond that number, the oldest keys are "
     "invalidated. 0: there is no limit on their number, only on their memory."},
    {GROUP_CLIENTS, "follower-reads", LIVE, SETTING_CHOICE, AT(replica.follower_reads_stale), "linearizable",
     0, 0, follower_reads_choices, "linearizable|stale",
     "How a follower answers reads after READONLY. linearizable: it asks the leader first, so the read sees "
     "every acknowledged write. stale: it answers at once from its own data, which may be behind."},
    {GROUP_CLIENTS, "standby-reads", LIVE, SETTING_CHOICE, AT(replica.standby_reads_stale), "linearizable", 0,
     0, follower_reads_choices, "linearizable|stale",
     "Like `follower-reads`, but for the standalone ports of this node while it is a standby."},
    {GROUP_CLIENTS, "leader-reads", LIVE, SETTING_CHOICE, AT(replica.leader_reads_lease), "confirmed", 0, 0,
     leader_reads_choices, "confirmed|lease",
     "How the leader answers reads. confirmed: after a round trip to a majority. lease: at once, while it "
     "holds a lease. With a lease, reads can be stale if the leader's clock stands still, as in a paused "
     "virtual machine."},
    {GROUP_CLIENTS, "pops-in-doubt", LIVE, SETTING_CHOICE, AT(replica.puts_doubts_back), "put-back", 0, 0,
     doubt_choices, "lose|put-back",
     "What happens to the element of a blocking pop if this node dies before it is sure that the reply was "
     "sent. put-back: the element returns to its key, so it is delivered at least once. lose: the element "
     "stays removed, so it is delivered at most once. A list that serves as a lock needs lose."},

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
     "Like `replica-listen`, with TLS. The first belongs to the first port of `tls-plain-listen`, and so "
     "on."},
    {GROUP_TLS, "tls-http-listen", FIXED, SETTING_TEXT, AT(tls_http_listen), "", 0, 0, NULL,
     "[HOST:]PORT[@HOST:PORT]", "Like `http-listen`, with TLS. It asks for no client certificate."},
    {GROUP_TLS, "tls-cert-file", LIVE, SETTING_PATH, AT(tls_cert_file), "", 0, 0, NULL, "FILE",
     "This node's certificate in PEM form, followed by any intermediate certificates."},
    {GROUP_TLS, "tls-key-file", LIVE, SETTING_PATH, AT(tls_key_file), "", 0, 0, NULL, "FILE",
     "The private key of `tls-cert-file`, in PEM form."},
    {GROUP_TLS, "tls-key-file-pass", LIVE, SETTING_SECRET, AT(tls_key_file_pass), "", 0, 0, NULL, "TEXT",
     "The password of `tls-key-file`, if that key is encrypted."},
    {GROUP_TLS, "tls-client-cert-file", LIVE, SETTING_PATH, AT(tls_client_cert_file), "", 0, 0, NULL, "FILE",
     "A separate certificate for the connections that this node makes to other members. Empty: the node "
     "shows the same certificate as to its clients."},
    {GROUP_TLS, "tls-client-key-file", LIVE, SETTING_PATH, AT(tls_client_key_file), "", 0, 0, NULL, "FILE",
     "The private key of `tls-client-cert-file`."},
    {GROUP_TLS, "tls-client-key-file-pass", LIVE, SETTING_SECRET, AT(tls_client_key_file_pass), "", 0, 0,
     NULL, "TEXT", "The password of `tls-client-key-file`, if that key is encrypted."},
    {GROUP_TLS, "tls-ca-cert-file", LIVE, SETTING_PATH, AT(tls_ca_cert_file), "", 0, 0, NULL, "FILE",
     "The trusted CA certificates, in PEM form."},
    {GROUP_TLS, "tls-ca-cert-dir", LIVE, SETTING_PATH, AT(tls_ca_cert_dir), "", 0, 0, NULL, "DIRECTORY",
     "A directory of trusted CA certificates, with file names as `openssl rehash` makes them."},
    {GROUP_TLS, "tls-ca-key-file", LIVE, SETTING_PATH, AT(tls_ca_key_file), "", 0, 0, NULL, "FILE",
     "The private key of a CA in `tls-ca-cert-file`. With it, the node makes and renews its own certificate "
     "for the hosts that it announces. Use it instead of `tls-cert-file`."},
    {GROUP_TLS, "tls-cert-lifetime", LIVE, SETTING_DURATION, AT(tls_cert_lifetime_ms), "90d", MINUTE,
     365 * DAY, NULL, "TIME",
     "How long a certificate that the node makes with `tls-ca-key-file` is valid. The node renews it after "
     "a third of this time."},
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
     "Whether members use mutual TLS with each other. optional: this node uses TLS with the members that "
     "can. Use that while you turn TLS on."},
    {GROUP_TLS, "tls-member-name", LIVE, SETTING_TEXT, AT(tls_member_name), "", 0, 0, NULL, "NAME",
     "A DNS name or common name that only the members' certificates have. Empty: any certificate from a "
     "trusted CA can be a member's. If clients show certificates, mutual TLS replaces the cluster secret "
     "only with this name."},
    {GROUP_TLS, "tls-protocols", LIVE, SETTING_TEXT, AT(tls_protocols), "", 0, 0, NULL, "TEXT",
     "The allowed TLS versions, separated by blanks: TLSv1.2, TLSv1.3 or both. Empty: both."},
    {GROUP_TLS, "tls-ciphers", LIVE, SETTING_TEXT, AT(tls_ciphers), "", 0, 0, NULL, "TEXT",
     "The ciphers of TLS 1.2, as OpenSSL writes them. Empty: OpenSSL's default."},
    {GROUP_TLS, "tls-ciphersuites", LIVE, SETTING_TEXT, AT(tls_ciphersuites), "", 0, 0, NULL, "TEXT",
     "The cipher suites of TLS 1.3, as OpenSSL writes them. Empty: OpenSSL's default."},
    {GROUP_TLS, "tls-prefer-server-ciphers", LIVE, SETTING_CHOICE, AT(tls_prefer_server_ciphers), "no", 0, 0,
     yes_choices, "yes|no",
     "Whether this node chooses the cipher by its own order, and not by the client's."},
    {GROUP_TLS, "tls-session-caching", LIVE, SETTING_CHOICE, AT(tls_session_caching), "yes", 0, 0,
     yes_choices, "yes|no", "Whether clients may resume TLS sessions."},
    {GROUP_TLS, "tls-session-cache-size", LIVE, SETTING_NUMBER, AT(tls_sessions_max), "20480", 0, 10000000,
     NULL, "NUMBER",
     "How many TLS sessions this node stores for clients that cannot store their own. 0: without limit."},
    {GROUP_TLS, "tls-session-cache-timeout", LIVE, SETTING_NUMBER, AT(tls_session_s), "300", 1, 100000000,
     NULL, "SECONDS", "For how long a TLS session can be resumed."},

    {GROUP_TIMING, "election-timeout", FIXED, SETTING_DURATION, AT(election_timeout_ms), "1s", 50,
     10 * MINUTE, NULL, "TIME",
     "A follower that hears nothing from the leader for this long, and up to a fifth longer, starts an "
     "election. When the leader's process dies its connections break, and an election starts much sooner."},
    {GROUP_TIMING, "heartbeat-interval", FIXED, SETTING_DURATION, AT(heartbeat_interval_ms), "100ms", 5,
     MINUTE, NULL, "TIME",
     "How often the leader sends a heartbeat. At most a third of the election timeout."},
    {GROUP_TIMING, "unreachable-delay", FIXED, SETTING_DURATION, AT(unreachable_delay_ms), "50ms", 1, MINUTE,
     NULL, "TIME",
     "When its connection with the leader breaks, a follower starts an election within this time. If no "
     "leader is elected, it tries again after about this time."},
    {GROUP_TIMING, "parking-time", LIVE, SETTING_DURATION, AT(replica.parking_ms), "1750ms", 0, MINUTE, NULL,
     "TIME", "How long a command waits for a leader to be elected. After that, it gets -CLUSTERDOWN."},
    {GROUP_TIMING, "command-timeout", LIVE, SETTING_DURATION, AT(replica.command_timeout_ms), "1750ms", 100,
     10 * MINUTE, NULL, "TIME",
     "How long a command may wait for a leader and a majority. It then gets -UNKNOWN if it may have been "
     "executed, and -CLUSTERDOWN if not. Keep it at least 500ms above 1.2 times election-timeout."},
    {GROUP_TIMING, "script-timeout", LIVE, SETTING_DURATION, AT(replica.script_timeout_ms), "60s", 10,
     10 * MINUTE, NULL, "TIME",
     "How much processor time a script, or an EXEC with scripts, may take. Then it is stopped, and none of "
     "its writes are kept. The leader's setting applies."},
    {GROUP_TIMING, "busy-reply-threshold", LIVE, SETTING_NUMBER, AT(replica.busy_reply_ms), "0", 0, INT64_MAX,
     NULL, "MILLISECONDS",
     "After a script has run this long, the leader replies -BUSY to its other clients. 0: never."},

    {GROUP_STORAGE, "data", FIXED, SETTING_PATH, AT(data), "kvd-data", 0, 0, NULL, "DIRECTORY",
     "The directory for the node's log and data. It is created if it is missing. It must be on a local "
     "filesystem, and only one kvd may use it."},
    {GROUP_STORAGE, "compression", FIXED, SETTING_CHOICE, AT(compression), "lz4", 0, 0, compression_choices,
     "lz4|zstd|none",
     "How values are compressed in the data file. zstd is smaller and slower. Nodes may differ. A change "
     "applies to "
     "new writes, and to all data after kvcli compact."},
    {GROUP_STORAGE, "entries-in-flight", LIVE, SETTING_NUMBER, AT(replica.entries_in_flight_max), "4", 1, 64,
     NULL, "NUMBER",
     "How many log entries the leader may replicate at the same time. Commands that arrive meanwhile share "
     "the next entry."},
    {GROUP_STORAGE, "entry-bytes", LIVE, SETTING_SIZE, AT(replica.entry_bytes_max), "1MiB", 4 * KIB, 16 * MIB,
     NULL, "SIZE", "The size at which the leader stops adding commands to a log entry."},
    {GROUP_STORAGE, "checkpoint-log-bytes", LIVE, SETTING_SIZE, AT(replica.checkpoint_log_bytes), "1GiB",
     64 * KIB, 16 * GIB, NULL, "SIZE",
     "A checkpoint writes the changes in memory to the data file. One starts after this much log. It starts "
     "earlier if `write-buffer-bytes` is full, if the changes outgrow the data, or if a restart would take "
     "too long. If you do not set it, it is at most a 32nd of the machine's memory."},
    {GROUP_STORAGE, "checkpoint-idle", LIVE, SETTING_DURATION, AT(replica.checkpoint_idle_ms), "10s", 100,
     60 * MINUTE, NULL, "TIME", "A checkpoint also starts when there has been no write for this long."},
    {GROUP_STORAGE, "checkpoint-replay-time", FIXED, SETTING_DURATION, AT(checkpoint_replay_ms), "750ms", 10,
     10 * MINUTE, NULL, "TIME",
     "After a crash, a node replays the changes since its last checkpoint. A checkpoint starts when the "
     "estimated time for that reaches this value. The estimate is 0.6 microseconds for the first change of "
     "a key, and 0.3 for each further one. The real time can be over 100 times as long, with large values "
     "or data that is not in memory. Above 800 MB of data, the limit grows in proportion to the data. A "
     "higher value means fewer disk writes, more memory, and a slower start after a crash."},
    {GROUP_STORAGE, "log-tail-bytes", LIVE, SETTING_SIZE, AT(replica.log_tail_bytes), "auto", 1 * MIB,
     1 * TIB, auto_words, "SIZE|auto",
     "How much log is kept, so that members and archives can catch up after they were down. While a member "
     "lags, up to four times as much is kept. A member that is further behind gets a snapshot. On disk, the "
     "log may take twice its size. auto: 1GiB. But without an archive or a lagging member, auto keeps only "
     "as much log as there is data, and at least 16MiB unless the disk is nearly full."},
    {GROUP_STORAGE, "snapshot-rate", LIVE, SETTING_SIZE, AT(snapshot_rate_bytes), "100MiB",
     STREAM_RATE_BYTES_MIN, 64 * GIB, NULL, "SIZE",
     "How many bytes a snapshot or a backup may send in a second. The setting of the sending node applies, "
     "and a change also affects a copy that is under way. The default fits a link of 1 Gbit/s. Try 200MiB "
     "on a faster one."},
    {GROUP_STORAGE, "snapshot-pinned-bytes", FIXED, SETTING_SIZE, AT(replica.pinned_bytes_max), "auto",
     1 * MIB, 64 * TIB, auto_words, "SIZE|auto",
     "While a snapshot or backup is sent, the data file keeps the old versions of pages that change. If "
     "those exceed this size, or nearly fill the disk, a snapshot starts over and a backup fails. auto: "
     "only the disk limits snapshots and backups, and a long read may keep 8GiB."},
    {GROUP_STORAGE, "write-buffer-bytes", FIXED, SETTING_SIZE, AT(write_buffer_bytes), "1GiB", 1 * MIB,
     64 * GIB, NULL, "SIZE",
     "Memory for writes that are not in the data file yet. During a checkpoint, the node may use twice as "
     "much. A higher value makes writes to a large data set faster. If you do not set it, it is at most a "
     "32nd of the machine's memory."},
    {GROUP_STORAGE, "disk-reserve", FIXED, SETTING_SIZE, AT(disk_reserve_bytes), "32MiB", 1 * MIB, 1 * TIB,
     NULL, "SIZE",
     "Spare disk space that the node keeps allocated, once for the log and once for the data. If the disk "
     "cannot provide it, commands that add data are refused, but deletions still work. If you do not set "
     "it, it is only 8MiB while the node has hardly any data and its disk has room."},
    {GROUP_STORAGE, "scrub-rate", FIXED, SETTING_SIZE, AT(replica.scrub_rate), "2MiB", 0, 16 * GIB, NULL,
     "SIZE",
     "The node rereads its log and data in the background to find corruption, which is called a scrub. This "
     "is how much it reads each second. 0: there is no scrub."},
    {GROUP_STORAGE, "scrub-pause", FIXED, SETTING_DURATION, AT(replica.scrub_pause_ms), "10m", 10,
     7 * 24 * 60 * MINUTE, NULL, "TIME", "The pause before each pass of the scrub."},
    {GROUP_STORAGE, "self-repair", FIXED, SETTING_CHOICE, AT(replica.self_repair), "yes", 0, 0, yes_choices,
     "yes|no",
     "Whether a node that finds damage on its disk repairs itself from the other members. no: it waits for "
     "an operator, or exits."},
    {GROUP_STORAGE, "skip-command", FIXED, SETTING_LIST, AT(skip_command), "", 0, 0, NULL,
     "ENTRY.NUMBER:WHAT,...",
     "Makes the cluster skip a logged command that crashes every node. Copy the value from the log line "
     "died-at-command, and give it to all nodes."},
    {GROUP_STORAGE, "log-map-size", FIXED, SETTING_SIZE, AT(log_map_bytes), "64GiB", 16 * MIB, 16 * TIB, NULL,
     "SIZE",
     "The maximum size of the log. It takes address space, not disk space. It must be at least four times "
     "the larger of `log-tail-bytes` and `checkpoint-log-bytes`."},
    {GROUP_STORAGE, "data-map-size", FIXED, SETTING_SIZE, AT(data_map_bytes), "1TiB", 16 * MIB, 64 * TIB,
     NULL, "SIZE",
     "The maximum size of the data file. The data may fill a third of it. It takes address space, not disk "
     "space. Give all members the same value."},
    {GROUP_STORAGE, "maxmemory", LIVE, SETTING_BYTES, AT(replica.data_bytes_max), "0", 0, INT64_MAX, NULL,
     "SIZE",
     "A limit on the stored data, not on the node's memory. Above it, keys of cache databases are evicted. "
     "If there are none, commands that may add data get -OOM. Give all members the same value. 0: no limit."},
    {GROUP_STORAGE, "maxmemory-policy", LIVE, SETTING_CHOICE, AT(replica.eviction_policy), "noeviction", 0, 0,
     EVICTION_POLICY_NAMES, "POLICY",
     "Which keys are evicted above maxmemory: noeviction, allkeys-lru, allkeys-lfu, allkeys-random, "
     "volatile-lru, volatile-lfu, volatile-random or volatile-ttl. It applies only to the databases in "
     "`cache-databases`, and no cluster forms with a policy but without those. Give all members the same "
     "value."},

    {GROUP_FIRST, "cache-databases", LIVE, SETTING_LIST, AT(first.caches), "", 0, 0, NULL, "DATABASE,...",
     "The databases from which keys may be evicted, from 0 to 63. The cluster stores each setting of this "
     "group. A flag, a variable or a file gives only the first value. Later, use CONFIG SET."},
    {GROUP_FIRST, "notify-keyspace-events", LIVE, SETTING_TEXT, AT(first.key_events), "", 0, 0, NULL,
     "CLASSES", "The keyspace notifications to send, with the letters of Redis. Empty: none."},
    {GROUP_FIRST, "json", LIVE, SETTING_CHOICE, AT(first.json), "yes", 0, 0, yes_choices, "yes|no",
     "Whether the JSON commands exist."},
    {GROUP_FIRST, "bloom", LIVE, SETTING_CHOICE, AT(first.bloom), "yes", 0, 0, yes_choices, "yes|no",
     "Whether the commands of Bloom filters exist."},
    {GROUP_FIRST, "stream-node-max-entries", LIVE, SETTING_NUMBER, AT(first.stream_block), "100", 0,
     INT64_MAX, NULL, "NUMBER",
     "Trimming a stream with ~ removes entries in blocks of this many, and of 400 at most. 0: of 400."},
    {GROUP_FIRST, "stream-idmp-duration", LIVE, SETTING_NUMBER, AT(first.token_seconds), "100", 1,
     STREAM_TOKEN_SECONDS_MAX, NULL, "SECONDS", "For how long a stream remembers a token of XADD IDMP."},
    {GROUP_FIRST, "stream-idmp-maxsize", LIVE, SETTING_NUMBER, AT(first.tokens_max), "100", 1,
     STREAM_TOKENS_MAX, NULL, "NUMBER", "How many tokens of XADD IDMP a stream remembers for each producer."},

    {GROUP_FORMS, "hash-max-listpack-entries", LIVE, SETTING_NUMBER, AT(encodings.hash.entries), "512", 0,
     INT64_MAX, NULL, "NUMBER",
     "OBJECT ENCODING calls a hash with up to this many fields a listpack. No setting of this group changes "
     "how data is stored."},
    {GROUP_FORMS, "hash-max-listpack-value", LIVE, SETTING_BYTES, AT(encodings.hash.value_bytes), "64", 0,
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
    {GROUP_FORMS, "zset-max-listpack-value", LIVE, SETTING_BYTES, AT(encodings.sorted_set.value_bytes), "64",
     0, INT64_MAX, NULL, "BYTES", "A sorted set with a longer member is not a listpack."},
    {GROUP_FORMS, "list-max-listpack-size", LIVE, SETTING_SIGNED, AT(list_listpack_size), "-2", 0, INT32_MAX,
     NULL, "NUMBER", "Has no effect: OBJECT ENCODING calls every list a quicklist, as Redis 7.0 does."},
    {GROUP_FORMS, "list-compress-depth", LIVE, SETTING_NUMBER, AT(list_compress_depth), "0", 0, INT32_MAX,
     NULL, "NUMBER", "Has no effect."},

    {GROUP_LOG, "log-level", LIVE, SETTING_CHOICE, AT(log_level), "info", 0, 0, log_level_choices,
     "debug|info|warning|error", "The least important messages that are written to standard error."},
    {GROUP_LOG, "log-format", FIXED, SETTING_CHOICE, AT(log_format), "text", 0, 0, log_format_choices,
     "text|json", "The format of log lines. Each event is one line, with key=value pairs or a JSON object."},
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
