/* other_lmdb.c: with LD_PRELOAD, LMDB says that its version is OTHER_LMDB, such as 1.0.0. */
#include <assert.h>
#include <lmdb.h>
#include <stdlib.h>

char *mdb_version(int *major, int *minor, int *patch)
{
    char *text = getenv("OTHER_LMDB"), *rest;
    assert(text != NULL);
    *major = (int)strtol(text, &rest, 10);
    *minor = (int)strtol(rest + 1, &rest, 10);
    *patch = (int)strtol(rest + 1, NULL, 10);
    return text;
}
