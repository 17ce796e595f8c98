/* hasty_archive.c: for build/kvcli-hasty, whose archive has days of HASTY_DAY_MS, and makes an extra backup
 * after little log. The linker sends calls of archive_scale() here. */
#include "archive_directory.h"

#include <stdlib.h>

struct archive_scale hasty_scale(void) __asm__("__wrap_archive_scale");

struct archive_scale hasty_scale(void)
{
    const char *day_ms = getenv("HASTY_DAY_MS");
    return (struct archive_scale){.day_ms = day_ms == NULL ? 1000 : strtoull(day_ms, NULL, 10),
                                  .log_bytes_min = 32 << 10};
}
