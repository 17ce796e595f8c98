/* own_words.c: see own_words.h. */
#include "own_words.h"

#include <strings.h>

const struct own_word OWN_WORDS[] = {
    {"add", "id host:port [learner | standby | voter]", "adds a node, and shows how it catches up",
     OWN_WORD_CHANGE, 2, 3},
    {"address", "id host:port", "tells where the bus of a member is reached", OWN_WORD_CHANGE, 2, 2},
    {"archive", "directory [--find [key]]", "keeps backups and the log, to restore any moment",
     OWN_WORD_ARCHIVE, 1, 2},
    {"backup", "file [--from host:port] [--stale]", "writes a node's data to a file, online", OWN_WORD_BACKUP,
     1, 1},
    {"backups", "directory [--newest file]", "lists the backups in a directory, the newest last",
     OWN_WORD_MOVE, 1, 1},
    {"check", "", "whether the cluster is fit for production", OWN_WORD_CHECK, 0, 0},
    {"clear", "", "clears the screen", OWN_WORD_PROMPT, 0, 0},
    {"compact", "[id]", "shrinks the data files, node by node, online", OWN_WORD_COMPACT, 0, 1},
    {"diff", "file | url", "names the keys that differ from Redis", OWN_WORD_MOVE, 1, 1},
    {"download", "remote:path directory [--until time]", "fetches what a restore needs from object storage",
     OWN_WORD_MOVE, 2, 2},
    {"exit", "", "ends, as do quit and Ctrl-D", OWN_WORD_PROMPT, 0, 0},
    {"export", "file | url", "writes an RDB file, or keeps a Redis up to date", OWN_WORD_MOVE, 1, 1},
    {"finalize", "", "raises the cluster version after an upgrade; no downgrade afterwards",
     OWN_WORD_FINALIZE, 0, 0},
    {"follow", "key [id]", "prints a stream as it grows: from now, or after an id (0: all)", OWN_WORD_FOLLOW,
     1, 2},
    {"help", "[command | @group]", "this list, one command, or a group such as @list", OWN_WORD_HELP, 0, 2},
    {"import", "file | url", "copies the data of Redis, and follows its writes", OWN_WORD_MOVE, 0, 1},
    {"promote", "id", "makes a learner a voter, when it has caught up", OWN_WORD_CHANGE, 1, 1},
    {"pull", "archive | file | host:port", "copies keys from a backup, an archive or another cluster",
     OWN_WORD_MOVE, 1, 1},
    {"quit", "", "ends, as do exit and Ctrl-D", OWN_WORD_PROMPT, 0, 0},
    {"remove", "id", "removes a member", OWN_WORD_CHANGE, 1, 1},
    {"replace", "old-id new-id host:port", "puts a new node in the place of a member, in one step",
     OWN_WORD_CHANGE, 3, 3},
    {"status", "", "every node and its state", OWN_WORD_STATUS, 0, 0},
    {"switch", "url | --back", "moves the writes from Redis to kvd, or back", OWN_WORD_MOVE, 0, 1},
    {"top", "", "why the cluster is slow, and who causes its load", OWN_WORD_TOP, 0, 0},
    {"transfer", "[id]", "hands leadership over", OWN_WORD_CHANGE, 0, 1},
    {"upload", "directory remote:path [--last number]", "copies backups to object storage", OWN_WORD_MOVE, 2,
     2},
    {"verify", "file", "checks every byte of a backup", OWN_WORD_VERIFY, 1, 1},
};
const size_t OWN_WORDS_COUNT = sizeof OWN_WORDS / sizeof OWN_WORDS[0];

const struct own_word *own_words_find(const char *name)
{
    for (size_t i = 0; i < OWN_WORDS_COUNT; i++) {
        if (strcasecmp(name, OWN_WORDS[i].name) == 0) {
            return &OWN_WORDS[i];
        }
    }
    return NULL;
}
