/* command_exposure.h: what a request could reach with a login that is out of date. */
#ifndef COMMAND_EXPOSURE_H
#define COMMAND_EXPOSURE_H

#include "command_call.h"

enum {
    EXPOSES_LOG = 1,      /* writes and scripts */
    EXPOSES_MESSAGES = 2, /* it publishes or subscribes */
    EXPOSES_NODE = 4,     /* it changes this node, or shows what others send */
};

/* 0: it sets up its connection, asks for the node's status, or is judged again before it gets any data. */
unsigned command_exposure(const struct command_call *call);
/* EXPOSES_NODE, and of the category @admin. */
bool command_exposure_is_administrative(const struct command_call *call);

#endif
