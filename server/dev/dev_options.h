/* dev_options.h: the command line of `kvd dev`. */
#ifndef DEV_OPTIONS_H
#define DEV_OPTIONS_H

#include "dev_ports.h"
#include "dev_words.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/* A command that runs under kvd dev gets it, so that its orders go to its own cluster. */
#define DEV_PORT_VARIABLE "KVD_DEV_FIRST_PORT"

/* Strings are borrowed from the arguments. */
struct dev_options {
    bool wants_help;
    unsigned nodes_count; /* 0: not given */
    unsigned first_port;  /* the same */
    const char *data;     /* NULL: temporary */
    struct dev_hosts hosts;
    bool is_verbose, has_faults, has_seed;
    uint64_t seed;
    struct dev_words node_flags; /* all other flags */
    struct dev_words order;      /* for a cluster that runs already */
    char *const *command;        /* NULL: none */
};

/* `arguments` end with NULL. False: it has said what is wrong. In both cases, call dev_options_deinit(). */
bool dev_options_parse(struct dev_options *options, char **arguments);
void dev_options_deinit(struct dev_options *options);
void dev_options_print_help(FILE *to);

#endif
