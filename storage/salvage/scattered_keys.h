/* scattered_keys.h: the last resort for a data file that has lost its tables, as when its end is cut off.
 *
 * Any page may still hold keys with their checksums. But a page does not say whether it is in use, nor which
 * database it belongs to. So each name gets the newest value that is found, in database 0, and all of them
 * are in doubt. A key with a tree is left out: nobody can tell which nodes belong together.
 */
#ifndef SCATTERED_KEYS_H
#define SCATTERED_KEYS_H

#include "salvaged_map.h"

/* Makes copy->map, and opens it. STORAGE_CORRUPT: the file has no keys. */
enum storage_status scattered_keys_copy(const char *directory, uint32_t rules_version,
                                        const struct salvaged_copy *copy, struct map **made,
                                        struct storage_error *error) STORAGE_MUST_CHECK;

#endif
