/* advice.c: see advice.h. */
#include "advice.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TO_FORCE                                                                                             \
    "save the data of the node whose log reaches furthest (kvcli -s DATA/admin.sock backup --stale FILE), "  \
    "stop it, and make it a new cluster (kvd force-new-cluster). Acknowledged writes that it lacks are "     \
    "then lost."

#define NOT_VALID    "certificate-is-not-valid"
#define EXPIRES_SOON "certificate-expires-soon"

const struct advice_row advice_rows[] = {
    [ADVICE_NONE] = {"none", .text = ""},

    /* The cluster as a whole */
    [ADVICE_TOO_FEW_REMEMBER] =
        {"too-few-remember",
         .text = "Too many nodes came back with an older copy of their data. If their newer data still "
                 "exists, put it back. Otherwise " TO_FORCE},
    [ADVICE_REGAIN_MAJORITY] =
        {"regain-majority",
         .text = "Start the other nodes, or repair the network between them. If they have new addresses, set "
                 "member-addresses on each node. Only if a majority is lost for good, " TO_FORCE},
    [ADVICE_LOOK_FOR_CAUSE] = {"look-for-cause",
                               .text = "Read the node's log, and look for the cause with kvcli top."},
    [ADVICE_READ_LOGS] = {"read-logs", .text = "If this lasts, read the logs of the nodes."},
    [ADVICE_FINISH_SWITCH] = {"finish-switch",
                              .text =
                                  "Finish it with kvcli switch URL, or end it with kvcli import --abort."},
    [ADVICE_FINISH_IMPORT] =
        {"finish-import",
         .text = "If kvcli import has stopped, run it again, or end it with kvcli import --abort."},
    [ADVICE_LOWER_MEMORY] =
        {"lower-memory",
         .text =
             "Remove keys, raise maxmemory, or let keys be evicted: name their databases in cache-databases, "
             "and then set maxmemory-policy."},
    [ADVICE_READ_ERROR] =
        {"read-error",
         .text = "A disk is full, or data-map-size or log-map-size is reached. The error of a refused write "
                 "says which."},
    [ADVICE_CHECK_ARCHIVE] = {"check-archive",
                              .text = "Look at the output of kvcli archive, and at its disk."},
    [ADVICE_START_ARCHIVE] =
        {"start-archive",
         .text = "Look at the output of kvcli archive. If its machine was replaced, start it on another one: "
                 "kvcli archive DIRECTORY (on Debian: systemctl enable --now kvd-archive)."},
    [ADVICE_CHECK_UPLOADS] = {"check-uploads",
                              .text = "Look at the output of kvcli archive, kvcli upload or kvd-backup."},
    [ADVICE_CHECK_GATEWAY] = {"check-gateway", .text = "Check the gateway's process and its network."},
    [ADVICE_CORRECT_GATEWAY] =
        {"correct-gateway",
         .text =
             "Put the members' addresses into its setting nodes, and restart it. Give it a state-file, so "
             "that it remembers the members by itself."},
    [ADVICE_SALVAGE_OLD_NODE] =
        {"salvage-old-node",
         .text = "Check that it has stopped. To get its writes, run kvd salvage FILE there, and then kvcli "
                 "pull FILE. Afterwards it can join with an empty data directory."},
    [ADVICE_FINISH_UPGRADE] = {"finish-upgrade", .text = "Finish the upgrade."},
    [ADVICE_FINALIZE] = {"finalize",
                         .text = "When you are sure that you will not downgrade, run kvcli finalize."},
    [ADVICE_UNPAUSE] = {"unpause", .text = "to let them continue, run CLIENT UNPAUSE at the leader"},
    [ADVICE_SET_FOR_ALL] =
        {"set-for-all",
         .text = "to give all nodes the same value, run CONFIG SET at any port but the admin socket"},
    [ADVICE_COMPACT] = {"compact", .text = "kvcli compact would free up to {size} of disk space on {nodes}"},

    /* One member */
    [ADVICE_JOIN_THIS_NODE] =
        {"join-this-node",
         .text = "Start this node with the setting join {address}, in place of the setting cluster."},
    [ADVICE_JOIN_NODES] =
        {"join-nodes",
         .text = "Start {nodes} with the setting join {address}, in place of the setting cluster."},
    [ADVICE_START_FOUNDER] =
        {"start-founder",
         .text = "Start node {node}. A new cluster forms only when all of its members have started."},
    [ADVICE_START_ADDED] = {"start-added", .text = "Start node {node}, with the setting join."},
    [ADVICE_START_AGAIN] = {"start-again", .text = "Start node {node} again."},
    [ADVICE_START_OR_REPLACE] = {"start-or-replace",
                                 .text = "Start node {node} again. If its disk is lost, replace it: kvcli "
                                         "replace {node} NEW-ID HOST:PORT. "
                                         "If it runs at a new address: kvcli address {node} HOST:PORT."},
    [ADVICE_MEND_REFUSAL] =
        {"mend-refusal",
         .text = "The log of that node says what to change. If its disk is lost, replace it: kvcli replace "
                 "{node} NEW-ID HOST:PORT."},
    [ADVICE_SET_ADDRESS] = {"set-address", .text = "If it has moved, tell the cluster: kvcli address {node} "
                                                   "{address}. Otherwise check the firewall."},
    [ADVICE_OPEN_BUS_PORT] =
        {"open-bus-port",
         .text = "Check the firewall and the network: each member must reach node {node} at {address}."},
    [ADVICE_ASK_FOLLOWER] = {"ask-follower", .text = "Ask node {node} for the state of the cluster."},
    [ADVICE_ASK_OTHERS] = {"ask-others", .text = "Ask another node for the state of the cluster."},
    [ADVICE_ASK_CLUSTER_PORT] = {"ask-cluster-port",
                                 .text = "if the node runs, ask at a cluster port (listen), or at its admin "
                                         "socket: kvcli -s DATA/admin.sock "
                                         "status. A Sentinel port gives no status, and standalone ports "
                                         "close while a node knows no leader."},
    [ADVICE_REACH_STANDBY] =
        {"reach-standby",
         .text = "Check the link between the sites. If the standby is lost, replace it: kvcli replace {node} "
                 "NEW-ID HOST:PORT."},
    [ADVICE_CHECK_STANDBY] = {"check-standby",
                              .text = "Check the standby's disk, and the link between the sites."},
    [ADVICE_REPLACE] = {"replace", .text = "Replace node {node}: kvcli replace {node} NEW-ID HOST:PORT."},
    [ADVICE_REPLACE_LATER] = {"replace-later", .text = "It can be replaced when a majority answers."},
    [ADVICE_REPLACE_WRONG_ONE] = {"replace-wrong-one",
                                  .text = "Find out which node has the right data, and replace the other: "
                                          "kvcli replace ID NEW-ID HOST:PORT."},
    [ADVICE_FREE_SPACE] = {"free-space", .text = "Remove keys, or free space on the disk of node {node}."},
    [ADVICE_FREE_SPACE_FOR_CHECKPOINT] =
        {"free-space-for-checkpoint",
         .text = "Free that much space on the disk of node {node}. Removing more keys does not help it."},
    [ADVICE_SET_CLOCK] = {"set-clock", .text = "Set the clock of node {node}."},

    /* Damage */
    [ADVICE_SALVAGE_ONLY_NODE] = {"salvage-only-node",
                                  .text = "No other node has the data. Stop the node, and save the sound "
                                          "keys (kvd salvage FILE), or restore a backup (kvd restore FILE)."},
    [ADVICE_CHECK_DISK] = {"check-disk", .text = "Check its disk."},
    [ADVICE_FIND_HEALTHY_COPY] =
        {"find-healthy-copy",
         .text =
             "Start the other nodes. If no healthy one is left, save the sound keys (kvd salvage FILE), or "
             "restore a backup (kvd restore FILE)."},
    [ADVICE_FREE_SPACE_FOR_REPAIR] = {"free-space-for-repair",
                                      .text = "Free space on its disk. The repair then goes on by itself."},
    [ADVICE_TRUST_LOG] =
        {"trust-log",
         .text =
             "Start all nodes. If one is lost for good, send RAFT TRUST to the admin socket of the node in "
             "doubt: kvcli -s DATA/admin.sock RAFT TRUST. The write that it cannot read may then be lost."},
    [ADVICE_FIND_LEADER_FOR_REPAIR] =
        {"find-leader-for-repair",
         .text =
             "Start the other nodes. If no majority is left, run kvd force-new-cluster on a healthy node. If "
             "none is healthy, save the sound keys (kvd salvage FILE), and restore them (kvd restore FILE)."},
    [ADVICE_FIND_MAJORITY_TO_REJOIN] =
        {"find-majority-to-rejoin",
         .text = "To rejoin, it needs a majority without its own vote. If none is left, run kvd "
                 "force-new-cluster on a healthy node. If all nodes have moved their files to damaged/, that "
                 "command checks those files and offers to use them."},

    /* kvcli check and kvd check */
    [ADVICE_RUN_STATUS] = {"run-status", .text = "Run kvcli status."},
    [ADVICE_UPGRADE_NODE] = {"upgrade-node", .text = "Upgrade that node."},
    [ADVICE_USE_SSD] = {"use-ssd", .text = "Give the node a local SSD of its own."},
    [ADVICE_RAISE_TIMEOUTS] =
        {"raise-timeouts",
         .text = "Move the node closer to the others, or raise election-timeout, command-timeout and "
                 "parking-time."},
    [ADVICE_USE_LOCAL_DISK] = {"use-local-disk", .text = "Use ext4 or XFS on a local disk."},
    [ADVICE_RAISE_FILE_LIMIT] = {"raise-file-limit",
                                 .text = "Raise the limit (ulimit -n, LimitNOFILE), or lower max-clients."},
    [ADVICE_USE_TLS] = {"use-tls", .text = "Use tls-replication, tls-listen and the other TLS ports."},
    [ADVICE_SET_ROLE_PORT] = {"set-role-port", .text = "Set role-listen or tls-role-listen."},
    [ADVICE_MOVE_VOTER] = {"move-voter", .text = "Move one of them: kvcli replace {node} NEW-ID HOST:PORT."},
    [ADVICE_EVEN_OUT_MEMORY] =
        {"even-out-memory",
         .text = "Give all nodes the same memory: the node with the least limits the size of a write."},
    [ADVICE_ADD_VOTERS] = {"add-voters", .text = "Add nodes until there are three."},
    [ADVICE_SEND_BACKUPS] = {"send-backups",
                             .text = "Send backups or the archive to object storage: man kvd-backup."},
    [ADVICE_CHECK_BACKUPS] = {"check-backups",
                              .text = "Look at the output of kvd-backup or kvcli archive. If their machine "
                                      "was replaced, set them up on another one: man kvd-backup."},
    [ADVICE_KEEP_ONE_PASSWORD] =
        {"keep-one-password",
         .text = "Once all its clients and gateways use the same password, keep only that one: kvcli ACL "
                 "SETUSER default resetpass '>PASSWORD'."},
    [ADVICE_WITHDRAW_INVITATION] =
        {"withdraw-invitation",
         .text = "If no machine is about to join, withdraw the invitation: kvcli ACL DELUSER {user}."},
    [ADVICE_DELETE_GATEWAY_USER] =
        {"delete-gateway-user",
         .text = "If that gateway is gone for good, delete its user: kvcli ACL DELUSER {user}."},
    [ADVICE_CONFINE_USER] =
        {"confine-user",
         .text = "Unless it needs these commands, forbid them: kvcli ACL SETUSER {user} {rules}."},
    [ADVICE_CONFINE_SELECTORS] =
        {"confine-selectors",
         .text = "Unless it needs these commands, add {rules} to its rules and to each of its selectors."},
    [ADVICE_CHANGE_DATA_DIRECTORY] =
        {"change-data-directory",
         .text = "Run this as the user that will run kvd, or name another directory in the setting data."},
    [ADVICE_CHECK_ADDRESS] = {"check-address", .text = "Check its address, and the firewall."},
    [ADVICE_RUN_TIME_SERVICE] = {"run-time-service",
                                 .text = "Run a time service, such as chrony or systemd-timesyncd."},

    /* What nodes warn of */
    [ADVICE_FIRST_WARNING] = {"secret-is-public", .text = "every user of the machine can read the members' "
                                                          "secret: keep it in a file that only kvd can read"
                                                          " (secret-file, chmod o-r)"},
    {"secret-is-odd", .text = "the members' secret has quotes, blanks or a variable's name in it, which may "
                              "be a mistake: the log of the node says more"},
    {"password-is-odd",
     .text = "requirepass has quotes, blanks or a variable's name in it, which may be a mistake"},
    {"password-is-old",
     .text = "requirepass is no longer a password of the user default: put the current password into the "
             "settings, and send the node SIGHUP"},
    {"gateway-locked-out",
     .text =
         "a gateway that uses the node could not log in again, so its clients will be down after the next "
         "failover: check its password and its user (its log says more)"},
    {"gateway-cannot-connect",
     .text =
         "a gateway that uses the node could not connect again, so its clients will be down after the next"
         " failover: check its CA, its certificate and the firewall (its log says more)"},
    {"policy-without-cache",
     .text = "maxmemory-policy evicts nothing, because no database is a cache, so writes will get -OOM at "
             "maxmemory: to allow eviction in database 0, run CONFIG SET cache-databases 0"},
    {"stored-value-differs",
     .text = "a setting of the node does not count, because the cluster has stored another value (the log of "
             "the node names both): take the setting away, or give the cluster its value with CONFIG SET"},
    {"old-secret-accepted",
     .text = "members still get in with the old secret, or with none: when all have the new one, CONFIG SET "
             "old-secret-file '' on each, and remove old-secret-file from their settings"},
    {"tls-is-optional",
     .text = "members without TLS are still accepted: when all members have a certificate, CONFIG SET "
             "tls-replication yes on each, and put that into their settings"},
    {"no-login-by-certificate",
     .text = "tls-auth-clients-user does nothing, because clients are not asked for a certificate: set "
             "tls-auth-clients optional"},
    {"clients-unprotected",
     .text = "the client port is open to the network, and there is no password: set one (ACL SETUSER "
             "default '>PASSWORD'), or make sure that only your applications can reach the port"},
    {"address-not-stored",
     .text = "the node reaches a member only through member-addresses: store that address with kvcli "
             "address ID HOST:PORT"},
    {"only-this-machine",
     .text = "other machines cannot reach the node at the name or address in its settings: the log of the "
             "node says more"},
    /* Nodes of 0.6.0 do not tell the cases of these two apart. */
    {NOT_VALID,
     .text = "the certificate has expired, is not valid yet, or cannot be read: kvd --check-config says "
             "which"},
    {EXPIRES_SOON, .text = "the certificate or its CA expires soon: kvd --check-config says which"},
    {"ca-expires-soon",
     .text = "a CA in {setting} expires soon: renew it there, and on the gateways and clients that have it",
     .case_of = EXPIRES_SOON},
    {"ca-has-expired",
     .text = "a CA in {setting} has expired, so no new TLS connection can be made: renew it there before any "
             "node "
             "restarts",
     .case_of = NOT_VALID, .is_unhealthy = true},
    {"certificate-ends-soon", .text = "the certificate expires soon: put a new one into {setting}",
     .case_of = EXPIRES_SOON},
    {"certificate-has-expired", .text = "a certificate has expired: put a new one into {setting}",
     .case_of = NOT_VALID},
    {"bus-certificate-has-expired",
     .text =
         "the certificate in use has expired, so members cannot connect again: put a new one into {setting} "
         "before any node restarts",
     .case_of = NOT_VALID, .is_unhealthy = true},
    {"own-certificate-is-not-renewed",
     .text = "the certificate that the node makes itself expires soon, and it cannot make a new one: repair "
             "tls-ca-cert-file and tls-ca-key-file (its log says more)",
     .case_of = EXPIRES_SOON},
    {"own-certificate-has-expired",
     .text = "the certificate that the node makes itself has expired, and it cannot make a new one: repair "
             "tls-ca-cert-file and tls-ca-key-file before any node restarts",
     .case_of = NOT_VALID, .is_unhealthy = true},
    {"certificate-is-not-valid-yet",
     .text = "a certificate is not valid yet: check the clock, or put another one into {setting}",
     .case_of = NOT_VALID},
    {"key-does-not-match",
     .text = "the key does not belong to the certificate, so the node could not start again: put the right "
             "key into "
             "{setting}",
     .case_of = NOT_VALID},
    {"tls-file-is-unreadable",
     .text = "a file cannot be read or used, so the node could not start again: repair {setting} (its log "
             "says more)",
     .case_of = NOT_VALID},
    {"certificate-is-refused",
     .text = "members refuse the certificate in the node's file: its CA is not in tls-ca-cert-file, or it is "
             "not a member certificate (kvd --check-config says more)"},
    {"certificate-may-be-refused",
     .text = "clients may refuse the certificate: tls-cert-file lacks the certificate of its issuer, or "
             "it is not a server certificate"},
    {"certificate-is-not-loaded",
     .text = "the certificate file has changed, but the node still uses the old certificate: its log says "
             "why"},
    {"file-size-limited", .text = "the size of a file is limited (ulimit -f), and all data is in one file: "
                                  "lift the limit, or writes will be refused when the file reaches it"},
    {"little-memory",
     .text = "the node is limited to less than 256 MiB of memory: the system may kill it under load"},
};
const size_t advice_rows_count = sizeof advice_rows / sizeof *advice_rows;

/* `place` points at its opening brace. */
static const char *find_value(const char *place, const struct advice_places *places, const char *node)
{
    const struct {
        const char *place, *value;
    } values[] = {
        {"{node}", node},           {"{nodes}", places->nodes},     {"{address}", places->address},
        {"{size}", places->size},   {"{setting}", places->setting}, {"{user}", places->user},
        {"{rules}", places->rules},
    };

    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        if (strncmp(place, values[i].place, strlen(values[i].place)) == 0) {
            return values[i].value;
        }
    }
    return NULL;
}

const char *advice_format(enum advice advice, struct advice_places places, char to[ADVICE_BYTES_MAX])
{
    char node[sizeof "18446744073709551615"];

    assert((size_t)advice < advice_rows_count);
    (void)snprintf(node, sizeof node, "%" PRIu64, places.node);
    to[0] = '\0';
    for (const char *rest = advice_rows[advice].text; *rest != '\0';) {
        const size_t used = strlen(to), plain = strcspn(rest, "{");
        const char *value = rest[plain] == '{' ? find_value(rest + plain, &places, node) : "";

        assert(value != NULL);
        (void)snprintf(to + used, ADVICE_BYTES_MAX - used, "%.*s%s", (int)plain, rest, value);
        rest += rest[plain] == '{' ? strcspn(rest, "}") + 1 : plain;
    }
    return to;
}

static bool has_name(const char *names, const char *name, char setting[ADVICE_SETTING_BYTES_MAX])
{
    const size_t size = strlen(name);

    for (const char *at = names; (at = strstr(at, name)) != NULL; at += size) {
        if ((at == names || at[-1] == ',') && (at[size] == ',' || at[size] == '@' || at[size] == '\0')) {
            const char *value = at + size + (at[size] == '@');
            (void)snprintf(setting, ADVICE_SETTING_BYTES_MAX, "%.*s", (int)strcspn(value, ","), value);
            return true;
        }
    }
    return false;
}

bool advice_is_warned_of(const struct advice_row *row, const char *warnings,
                         char setting[ADVICE_SETTING_BYTES_MAX])
{
    char other[ADVICE_SETTING_BYTES_MAX];
    bool is_warned = has_name(warnings, row->name, setting);

    for (size_t i = ADVICE_FIRST_WARNING; is_warned && i < advice_rows_count; i++) {
        const char *case_of = advice_rows[i].case_of;
        is_warned = case_of == NULL || strcmp(case_of, row->name) != 0 ||
                    !has_name(warnings, advice_rows[i].name, other);
    }
    return is_warned;
}
