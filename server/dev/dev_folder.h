/* dev_folder.h: the folder with the data of all nodes: node1/, node1.pid, node2/ and so on.
 * The file `nodes` has their number, since a node may have lost its folder. */
#ifndef DEV_FOLDER_H
#define DEV_FOLDER_H

#include <stdbool.h>
#include <sys/types.h>

struct dev_folder {
    char *path; /* absolute; NULL: it is not open */
    bool is_temporary;
    bool has_data; /* of an earlier run */
    int lock;
};

/* How many nodes the cluster in it has. 0: there is none. `path` may be NULL. */
unsigned dev_folder_count_nodes(const char *path);
/* Creates what is missing. `path` NULL: a temporary one. False: it has said why. */
bool dev_folder_open(struct dev_folder *folder, const char *path, unsigned nodes_count);
/* It removes a temporary one. */
void dev_folder_close(struct dev_folder *folder);
/* Writes the file with the node's process id. `pid` 0: it removes the file. */
void dev_folder_note_pid(const struct dev_folder *folder, unsigned node, pid_t pid);

#endif
