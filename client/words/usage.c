/* usage.c: see usage.h. */
#include "usage.h"

#include "option_table.h"
#include "text.h"

void usage_append(struct byte_buffer *text)
{
    text_append(
        text, "usage: kvcli [options] [command [argument...]]\n"
              "       kvcli [options] status [--watch] [--interval 1s]\n"
              "       kvcli [options] top [--interval 1s]\n"
              "       kvcli [options] check\n"
              "       kvcli [options] add ID HOST:PORT [learner | standby] | promote ID | remove ID\n"
              "                       | replace OLD-ID NEW-ID HOST:PORT | address ID HOST:PORT\n"
              "                       | transfer [ID] [--no-wait]\n"
              "       kvcli [options] backup FILE [--from HOST:PORT] [--stale]\n"
              "       kvcli verify FILE | DIRECTORY\n"
              "       kvcli backups DIRECTORY\n"
              "       kvcli [options] archive DIRECTORY [--keep 7d] [--backup-every TIME] [--bucket BUCKET]\n"
              "       kvcli [-n NUMBER] archive DIRECTORY --find [KEY]\n"
              "       kvcli [options] upload DIRECTORY BUCKET | download BUCKET DIRECTORY\n"
              "       kvcli [options] compact [ID]\n"
              "       kvcli [options] finalize\n"
              "       kvcli [options] follow KEY [ID]\n"
              "       kvcli [options] import | export | diff FILE-OR-URL [options]\n"
              "       kvcli [options] switch URL | --back [--then COMMAND]\n"
              "       kvcli [options] pull ARCHIVE | FILE | HOST:PORT [--pattern 'user:*'] [--replace]\n"
              "       kvcli [options] --pipe < COMMANDS\n"
              "       kvcli [options] --scan | --bigkeys | --memkeys [--pattern 'user:*'] [--count N]\n"
              "       kvcli [options] --eval FILE [KEY...] [, ARGUMENT...]\n"
              "       kvcli [options] help [command | @group]\n"
              "\n"
              "A client of kvd. It finds the leader from any node, follows redirects, and goes on to\n"
              "other nodes when one fails. Without a command it is interactive on a terminal; otherwise\n"
              "it executes one command per line of its standard input.\n"
              "\n"
              "options:\n");
    option_table_append_help(text, NULL);
    text_append(text, "\n"
                      "exit codes:\n"
                      "  0  the command was answered         status: a leader, and all nodes are well\n"
                      "  1  the server answered an error     status: a leader, but something is wrong\n"
                      "                                      add, ...: refused; backup, verify: failed\n"
                      "  2  wrong use of kvcli, or its output could not be written\n"
                      "  3  no leader could be reached in time, or it said TRYAGAIN; certainly not executed\n"
                      "                                      status: no leader, or no node answers\n"
                      "  4  the outcome is unknown: the command was sent, and perhaps executed. It was not\n"
                      "     sent again. Look at the data before you repeat it\n"
                      "  5  not let in: a password or a certificate is missing, or wrong, or the database\n"
                      "     cannot be selected; not executed\n"
                      "  6  follow: the feed has dropped entries that were not read (TRIMMED)\n"
                      "  130  interrupted; a change that was begun goes on\n"
                      "  Of several commands from standard input the highest code counts.\n"
                      "\nenvironment:\n"
                      "  KVCLI_CLUSTER   nodes, as for -c\n"
                      "  KVCLI_AUTH      the password, unless an option gives one; not sent to sockets (-s)\n"
                      "  KVCLI_CACERT    the file of authorities to trust, as for --tls --cacert\n"
                      "  KVCLI_REDIS_AUTH  the password of the server that a redis:// URL names\n"
                      "  KVCLI_SENTINEL_AUTH  the password of its Sentinels, if they have their own\n"
                      "  NO_COLOR        no colours\n");
}

void usage_append_word(struct byte_buffer *text, const struct own_word *word)
{
    struct byte_buffer options = {0};
    option_table_append_help(&options, word);
    text_append_format(text, "%s %s\n  %s\n  group: kvcli's own words\n", word->name, word->syntax,
                       word->summary);
    if (byte_buffer_size(&options) > 0) {
        text_append_format(text, "\noptions:\n%skvcli --help also lists those for connecting.\n",
                           text_c_string(&options));
    }
    byte_buffer_deinit(&options);
}
