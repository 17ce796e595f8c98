/* sim_features.h: the features that have to meet each other. A run counts what each has really done, and
 * check-pairs looks whether any two were at work in one run.
 */
#ifndef SIM_FEATURES_H
#define SIM_FEATURES_H

#define SIM_FEATURES(X)                                                                                      \
    X(GATEWAYS, "gateways")     /* a reply has come through one */                                           \
    X(RESP3, "resp3")           /* a reply has come after HELLO 3 */                                         \
    X(LOGINS, "logins")         /* a reply has come after AUTH */                                            \
    X(TRACKING, "tracking")     /* a cached value was invalidated */                                         \
    X(EVICTION, "eviction")     /* a node has evicted a key */                                               \
    X(IMPORTS, "imports")       /* a step was acknowledged */                                                \
    X(LARGE, "large-values")    /* a write in pieces is committed */                                         \
    X(WAITERS, "waiters")       /* a worker has waited, and got an item */                                   \
    X(GROUPS, "groups")         /* a group has given entries to a blocking read */                           \
    X(FEEDS, "feeds")           /* a reader has got an entry */                                              \
    X(USERS, "users")           /* one whose commands were carried out has lost his rights */                \
    X(SCRIPTS, "scripts")       /* EVALSHA has run */                                                        \
    X(PUBSUB, "pubsub")         /* a subscriber has got a message */                                         \
    X(KEYSPACE, "keyspace")     /* a listener has got all events between two marks */                        \
    X(COMPACTION, "compaction") /* a node has switched to the new file */                                    \
    X(ARCHIVE, "archive")       /* RAFT LOG has given entries */                                             \
    X(PRIORITIES, "priorities") /* a leader has handed over to a preferred node */                           \
    X(MONITORS, "monitors")     /* one has shown a command that was looked for */                            \
    X(DUMPS, "dumps")           /* a value was restored and compared */                                      \
    X(SILENCE, "client-reply")  /* writes without replies were counted */                                    \
    X(KILLS, "client-kill")     /* a connection was closed by it */                                          \
    X(PAUSES, "client-pause")   /* one is committed */                                                       \
    X(IMPATIENT, "impatient")   /* a client that had given up has got a reply */                             \
    X(JSON, "json")             /* a document has shown acknowledged writes */                               \
    X(BLOOM, "bloom")           /* a filter has shown an acknowledged item */                                \
    X(SNAPSHOTS, "snapshots")   /* a node has loaded one */

enum sim_feature {
#define SIM_FEATURE(name, text) SIM_FEATURE_##name,
    SIM_FEATURES(SIM_FEATURE)
#undef SIM_FEATURE
        SIM_FEATURES_COUNT
};

#endif
