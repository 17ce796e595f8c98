/* feed_rows.h: FEED; opcode 891. See command_row.h. */
#include "command_row.h"

CONTAINER_ROW(feed, 891, COMMAND_FEED_SUBCOMMANDS,
              COMMAND_WRITE | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_ALLOW_FEED,
              KEYS(2, 2, 1, KEY_RW | KEY_UPDATE), .group = GROUP_SERVER, .since = "kvd 0.4",
              .summary =
                  "Manages change feeds. A feed is a stream that records each change to the keys with a "
                  "given prefix.")
