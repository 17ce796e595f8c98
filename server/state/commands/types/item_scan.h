/* item_scan.h: HSCAN, SSCAN and ZSCAN. */
#ifndef ITEM_SCAN_H
#define ITEM_SCAN_H

#include "open_key.h"

/* The whole command. */
void item_scan_command(struct command_context *context, enum collection_type type);

#endif
