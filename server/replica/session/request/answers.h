/* answers.h: what a client is told of its command in the log. See answers.c. */
#ifndef ANSWERS_H
#define ANSWERS_H

#include "requester.h"

extern const struct requester_functions CLIENT_ANSWERS;

#endif
