/* subcommands.c: see subcommands.h. */
#include "subcommands.h"

#include "dev_main.h"
#include "gateway_main.h"
#include "offline.h"
#include "offline_salvage.h"

#include <string.h>

static const struct subcommand commands[] = {
    {"dev", "[--faults] [-- COMMAND]", "runs three nodes and a gateway, to try kvd and to test against it",
     dev_main},
    {"restore", "FILE | ARCHIVE [--until TIME | --before ENTRY] --data DIRECTORY [settings]",
     "makes a backup or an archive the data of a new cluster of one node, and ends", offline_restore},
    {"force-new-cluster", "[--from FOLDER] [--accept-data-loss] [settings]",
     "the majority is lost for good: makes this node a cluster of its own", offline_force_new_cluster},
    {"salvage", "FILE [--from FOLDER] [settings]",
     "writes a backup of all that is sound in a damaged node, and lists the rest", offline_salvage},
    {"check", "[--json] [settings]", "says whether this machine is fit for a node", offline_check},
    {"new-ca", "CERT-FILE KEY-FILE", "makes a certificate authority for a cluster", offline_new_authority},
    {"gateway", "--nodes HOST:PORT,... [settings]",
     "runs beside an application, and hides the failure of any node from it", gateway_main},
};

enum { COMMANDS_COUNT = sizeof commands / sizeof commands[0] };

const struct subcommand *subcommands_find(const char *name)
{
    for (size_t i = 0; i < COMMANDS_COUNT; i++) {
        if (strcmp(commands[i].name, name) == 0) {
            return &commands[i];
        }
    }
    return NULL;
}

void subcommands_print_help(FILE *to)
{
    for (size_t i = 0; i < COMMANDS_COUNT; i++) {
        (void)fprintf(to, "  kvd %s %s\n                               %s\n", commands[i].name,
                      commands[i].syntax, commands[i].what);
    }
}

void subcommands_print_lines(FILE *to)
{
    for (size_t i = 0; i < COMMANDS_COUNT; i++) {
        (void)fprintf(to, "offline\t%s\t%s\t%s\n", commands[i].name, commands[i].syntax, commands[i].what);
    }
}
