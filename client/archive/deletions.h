/* deletions.h: which commands of a log entry delete a key or a database. Pure.
 *
 * It sees commands, and not what they did: a DEL of a key that was not there counts too.
 */
#ifndef DELETIONS_H
#define DELETIONS_H

#include "command_codec.h"

enum deletion_reach {
    DELETES_ALL,       /* databases */
    DELETES_DATABASE,  /* its own */
    DELETES_DATABASES, /* those that its arguments name get other keys */
    DELETES_FIRST_KEY,
    DELETES_KEYS, /* all arguments */
};

struct deleting_command {
    const char *name;
    uint16_t opcode; /* as in the server's table of commands */
    enum deletion_reach reach;
};

extern const struct deleting_command DELETING_COMMANDS[];
extern const size_t DELETING_COMMANDS_COUNT;

/* Commands that hold others: MULTI, what a script did, and a blocking pop. */
enum { DELETIONS_OPCODE_MULTI = 902, DELETIONS_OPCODE_SCRIPT = 905, DELETIONS_OPCODE_POP = 913 };

struct deletion_query {
    int database;               /* -1: any */
    const struct argument *key; /* NULL: only whole databases */
};

/* The last match in one entry. */
struct deletion {
    const struct deleting_command *command; /* NULL: there is none */
    uint8_t database;
    bool is_in_script;
    bool names_key; /* any command of the entry has the key as its first argument */
};

struct deletion deletions_find(const struct deletion_query *query, const uint8_t *entry, size_t size);

#endif
