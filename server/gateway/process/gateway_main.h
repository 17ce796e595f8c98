/* gateway_main.h: `kvd gateway`, from its start to its end. */
#ifndef GATEWAY_MAIN_H
#define GATEWAY_MAIN_H

/* Returns the exit code. */
int gateway_main(int arguments_count, char **arguments, char *const *environment);

#endif
