/* secret_flags.h: passwords that were given as flags leave the process list. */
#ifndef SECRET_FLAGS_H
#define SECRET_FLAGS_H

/* Overwrites them, and returns a whole copy of the arguments, for one free(). */
char **secret_flags_hide(int count, char **arguments);

#endif
