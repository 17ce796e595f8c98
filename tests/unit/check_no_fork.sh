#!/bin/sh
# check_no_fork.sh: pitfall 25: a child of a process with an open LMDB environment shares its locks and its map. So only
# `kvd dev` forks, and that opens no environment.
#
#   tests/unit/check_no_fork.sh PROGRAM      e.g. build/kvd; its libraries lie beside it
set -eu
build=$(dirname "$1")
if ! nm --defined-only "$1" | grep -q ' mdb_env_open'; then
    echo "$1 opens no environment: is it the server?"
    exit 1
fi
if nm -D --undefined-only "$1" | grep -E ' (_Fork|vfork|clone|clone3|posix_spawnp?|system|popen|daemon|wordexp)(@|$)'; then
    echo "pitfall 25: $1 may make a child of itself while its environments are open"
    exit 1
fi
# Without --target, nm shows the symbols for link-time optimisation, which leave out what the compiler knows by itself.
calls() {
    nm --target=default -A --undefined-only "$@"
}
forking=$(calls "$build"/libserver*.a "$build"/libstorage*.a "$build/libraft.a" "$build/objects/server/main.o" | grep ' fork$' | cut -d: -f2)
if [ "$forking" != dev_child.o ]; then
    echo "pitfall 25: only dev_child.o may fork, but these do: $forking"
    exit 1
fi
if calls "$build/libserver_dev.a" | grep -E ' (mdb|data_directory|log_store|map|replica)_'; then
    echo "pitfall 25: kvd dev forks, so it must not open a node's data"
    exit 1
fi
