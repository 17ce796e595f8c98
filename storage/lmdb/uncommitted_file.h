/* uncommitted_file.h: a data.mdb in which no transaction was ever committed, because the power went first.
 *
 * A new LMDB file begins with two pages that no transaction wrote. They are synced, then the file gets room,
 * then comes the first transaction. So a file that has nothing but these two pages was never used. The first
 * release of kvd gave the file room before it synced the pages: it could leave a file of zeros.
 *
 * Such a file is not damaged. When it is emptied, LMDB begins it anew.
 */
#ifndef UNCOMMITTED_FILE_H
#define UNCOMMITTED_FILE_H

#include "storage_status.h"

/* Empties the file if nothing was ever committed in it. Before LMDB opens it. A missing file is fine. One
 * with a block that cannot be read stays as it is. */
enum storage_status uncommitted_file_reset(const char *path, struct storage_error *error) STORAGE_MUST_CHECK;

#endif
