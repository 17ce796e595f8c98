/* handshake.h: who this node says it is, and whether it believes what others say they are. See handshake.c.
 */
#ifndef HANDSHAKE_H
#define HANDSHAKE_H

#include "bus_message.h"
#include "members.h"

#include <stdbool.h>
#include <stdint.h>

uint64_t handshake_hash_members(const struct members *members);

#endif
