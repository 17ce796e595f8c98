#!/bin/sh
# check_linked_lmdb.sh: a crash in LMDB is known as one also where LMDB is linked in, as in the tarball.
#
#   tests/unit/check_linked_lmdb.sh PROGRAM      build/static/test_lmdb_code
set -eu
if readelf --dynamic "$1" | grep liblmdb; then
    echo "$1 uses the shared library"
    exit 1
fi
exec "$1"
