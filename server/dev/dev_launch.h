/* dev_launch.h: the arguments and the environment of each program that `kvd dev` starts. */
#ifndef DEV_LAUNCH_H
#define DEV_LAUNCH_H

#include "dev_folder.h"
#include "dev_options.h"
#include "replica_world.h"

struct dev_launch {
    /* Borrowed. */
    const struct dev_options *options;
    const struct dev_ports *ports;
    const struct dev_folder *folder;
    char *const *environment;

    char *program;
    char *password; /* of requirepass; NULL: none, or only its hash is known */
    enum replica_log_level node_log_level, gateway_log_level; /* what the user wants to see */
    /* What the user has left alone. */
    struct dev_words defaults; /* as flags of each node */
    bool chooses_priorities, names_gateway, gives_gateway_password;
};

/* The borrowed fields are set; ports and folder need not be open yet. It checks the settings that go to the
 * nodes and to the gateway. None of them is overridden: it is obeyed or refused.
 * False: it has said what is wrong. In both cases, call dev_launch_deinit(). */
bool dev_launch_init(struct dev_launch *launch);
void dev_launch_deinit(struct dev_launch *launch);
/* Node 1 is the preferred leader, unless the cluster is there for tests, or the user gives priorities. */
bool dev_launch_prefers_first(const struct dev_launch *launch);

void dev_launch_node(const struct dev_launch *launch, unsigned node, struct dev_words *arguments,
                     struct dev_words *environment);
void dev_launch_gateway(const struct dev_launch *launch, struct dev_words *arguments,
                        struct dev_words *environment);
void dev_launch_command(const struct dev_launch *launch, struct dev_words *environment);

#endif
