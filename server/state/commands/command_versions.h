/* command_versions.h: the rules versions, by what they bring. */
#ifndef COMMAND_VERSIONS_H
#define COMMAND_VERSIONS_H

enum {
    /* Of the state machine, and of what members have to understand alike. Entries carry the version that they
     * were made for (server/replica/members/versions.c). docs/internals/formats.md says what each one
     * adds. */
    COMMAND_RULES_VERSION = 12,
    COMMAND_RULES_VERSION_OF_MEMORY = 2,
    COMMAND_RULES_VERSION_OF_DURATIONS = 4,
    COMMAND_RULES_VERSION_OF_DATABASES = 7,
    COMMAND_RULES_VERSION_OF_COLLECTIONS = 8,
    COMMAND_RULES_VERSION_OF_DRAWS = 9,
    COMMAND_RULES_VERSION_OF_NEW_ANSWERS = 9,     /* that ONCE keeps: HSCAN NOVALUES, some errors */
    COMMAND_RULES_VERSION_OF_WAITERS = 9,         /* a write serves blocked clients: server/state/waiters */
    COMMAND_RULES_VERSION_OF_LOGGED_MESSAGES = 9, /* each node takes the messages of an entry from its log */
    COMMAND_RULES_VERSION_OF_STREAMS = 9,         /* and feeds */
    COMMAND_RULES_VERSION_OF_IMPORT = 9,          /* and more forms of RESTORE */
    COMMAND_RULES_VERSION_OF_LARGE_THINGS = 9,    /* values in pieces, uploads, no limits on elements */
    COMMAND_RULES_VERSION_OF_WHOLE_STREAM_REPLIES = 10,
    COMMAND_RULES_VERSION_OF_SKIPS = 10,
    COMMAND_RULES_VERSION_OF_BUDGETS = 10, /* room for replies of pops; the least memory; 8 MiB of WATCH */
    COMMAND_RULES_VERSION_OF_SHARED_STATE = 10,
    COMMAND_RULES_VERSION_OF_WHOLE_SCANS = 10,   /* of small collections, in what ONCE keeps */
    COMMAND_RULES_VERSION_OF_NEWER_SERVERS = 10, /* forms that Redis 8.2 to 8.6 send to a replica */
    COMMAND_RULES_VERSION_OF_TABLE_DIGESTS = 10, /* that members report to each other */
    COMMAND_RULES_VERSION_OF_INCREX = 10,
    COMMAND_RULES_VERSION_OF_CONFINED_USERS = 10, /* the ACL rule db= */
    COMMAND_RULES_VERSION_OF_STANDBYS = 10,
    COMMAND_RULES_VERSION_OF_KEPT_MOVES = 10,       /* see settlement.c */
    COMMAND_RULES_VERSION_OF_EXACT_TIMEOUTS = 11,   /* a pop that has answered nil takes nothing */
    COMMAND_RULES_VERSION_OF_KEPT_EXPIRIES = 11,    /* of a key whose last item goes back */
    COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES = 11, /* the limit of XREADGROUP follows the memory */
    COMMAND_RULES_VERSION_OF_UNSET = 11,            /* CONFIG UNSET */
    COMMAND_RULES_VERSION_OF_MODULES = 11,          /* JSON and Bloom filters */
    COMMAND_RULES_VERSION_OF_EVENT_ORDER = 11,      /* a message follows earlier events of its EXEC */
    COMMAND_RULES_VERSION_OF_PADDING = 11,          /* a BITFIELD that only adds zeros is no change */
    COMMAND_RULES_VERSION_OF_LATE_CONDITIONS = 11,  /* SET and DELEX look at the key first */
    COMMAND_RULES_VERSION_OF_PAST_EXPIRIES = 11,    /* a SET with one has the event `expired` */
    COMMAND_RULES_VERSION_OF_NEWER_JSON = 12,       /* see `has_newer_rules` in json_work.h */
    COMMAND_RULES_VERSION_SERVED = 11,              /* of 0.6.0: clients are not served under older ones */
    COMMAND_RULES_VERSION_MIN = 1,                  /* the oldest whose entries this kvd can apply */
};

#endif
