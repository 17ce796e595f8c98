/* dev_launch.h: the arguments and the environment of each program that `kvd dev` starts. */
#ifndef DEV_LAUNCH_H
#define DEV_LAUNCH_H

#include "dev_folder.h"
#include "dev_options.h"

struct dev_launch {
    /* Borrowed. */
    const struct dev_options *options;
    const struct dev_ports *ports;
    const struct dev_folder *folder;
    char *const *environment;

    char *program;
    char *password; /* of requirepass; NULL: none, or only its hash is known */
    bool wants_debug_log;
    struct dev_words defaults; /* flags for the settings that the user has left alone */
};

/* The borrowed fields are set; ports and folder need not be open yet. It checks the settings that go to the
 * nodes. False: it has said what is wrong. In both cases, call dev_launch_deinit(). */
bool dev_launch_init(struct dev_launch *launch);
void dev_launch_deinit(struct dev_launch *launch);
/* Node 1 is the preferred leader, unless it is there for tests. */
bool dev_launch_prefers_first(const struct dev_launch *launch);

void dev_launch_node(const struct dev_launch *launch, unsigned node, struct dev_words *arguments,
                     struct dev_words *environment);
void dev_launch_gateway(const struct dev_launch *launch, struct dev_words *arguments,
                        struct dev_words *environment);
void dev_launch_command(const struct dev_launch *launch, struct dev_words *environment);

#endif
