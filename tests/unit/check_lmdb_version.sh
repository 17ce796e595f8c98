#!/bin/sh
# check_lmdb_version.sh: the build stops at an LMDB that was not tried, and at a library that is not that of lmdb.h.
set -eu
cd "$(dirname "$0")/../.."
unset MAKEFLAGS MAKELEVEL
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT

build_with() { # PATCH-OF-HEADER PATCH-OF-LIBRARY
    rm -rf "$folder/build"
    printf '#include_next <lmdb.h>\n#undef MDB_VERSION_PATCH\n#define MDB_VERSION_PATCH %s\n' "$1" >"$folder/lmdb.h"
    echo "const char version[] = \"LMDB 0.9.$2: (a date)\";" | gcc -c -x c -o "$folder/mdb.o" -
    ar rcs "$folder/liblmdb.a" "$folder/mdb.o"
    make -s B="$folder/build" LMDB="$folder" "$folder/build/objects/storage/lmdb/lmdb_insides.o" >"$folder/said" 2>&1
}

must_stop() { # PATCH-OF-HEADER PATCH-OF-LIBRARY WORDS
    if build_with "$1" "$2" || ! grep -q "$3.*docs/building.md" "$folder/said"; then
        echo "with lmdb.h of 0.9.$1 and liblmdb.a of 0.9.$2, the build does not say '$3':"
        cat "$folder/said"
        exit 1
    fi
}

build_with 36 36 || { cat "$folder/said"; exit 1; }
must_stop 23 23 "kvd needs LMDB"
must_stop 37 37 "kvd needs LMDB"
must_stop 36 37 "is not LMDB 0.9.36"
