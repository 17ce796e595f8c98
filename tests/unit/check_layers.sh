#!/bin/sh
# check_layers.sh: the Makefile keeps each layer from including those above it.
set -eu
cd "$(dirname "$0")/../.."
unset MAKEFLAGS MAKELEVEL

can_include() { # FILE HEADER
    paths=$(make -snB VERBOSE=1 "build/objects/${1%.c}.o" | grep -o -- '-iquote [^ ]*')
    # shellcheck disable=SC2086 # words, on purpose
    echo "#include \"$2\"" | gcc -std=gnu11 -D_GNU_SOURCE $paths -E -x c - >/dev/null 2>&1
}

must_not() { # FILE HEADER
    if can_include "$1" "$2"; then
        echo "$1 can include $2"
        exit 1
    fi
}

can_include server/replica/turn/turn.c map.h
can_include server/replica/turn/turn.c replica.h
must_not raft/raft.c map.h
must_not raft/raft.c storage_error.h
for file in client/main.c server/state/plan/*.c server/gateway/core/gateway.c; do
    must_not "$file" bus_message.h
    must_not "$file" replica.h
done
