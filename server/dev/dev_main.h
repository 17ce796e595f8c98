/* dev_main.h: `kvd dev`, from its command line to its exit code. */
#ifndef DEV_MAIN_H
#define DEV_MAIN_H

int dev_main(int arguments_count, char **arguments, char *const *environment);

#endif
