#!/bin/sh
# check_structure_finds.sh: tests/check-structure passes a sound tree, and finds each fault that is planted in it.
set -eu
check=$(dirname "$0")/../check-structure
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT

plant() { # FILE, its text on standard input
    mkdir -p "$(dirname "$tree/$1")"
    { echo "/* ${1##*/}: planted. */" && cat; } >"$tree/$1"
}

lines() { # COUNT
    yes '    x++;' | head -n "$1"
}

must_find() { # PATTERN
    if "$check" "$tree" >"$tree/output"; then
        echo "nothing found; expected: $1"
        exit 1
    fi
    if ! grep -q "$1" "$tree/output" || ! grep -q ' 1 failed$' "$tree/output"; then
        echo "expected only: $1"
        cat "$tree/output"
        exit 1
    fi
}

sound() {
    rm -rf "$tree/server"
    echo '#include "two.h"' | plant server/parts/one.h
    echo '#include "one.h"' | plant server/parts/one.c
    echo '#include "three.h"' | plant server/parts/two.h
    echo '#include <stdint.h>' | plant server/parts/three.h
    { printf 'int f(void)\n{\n' && lines 67 && printf '}\n'; } | plant server/parts/three.c
}

sound
"$check" "$tree"
echo '#include "one.h"' | plant server/parts/three_internal.h
must_find 'a circle: .*one.h includes two.h, .*two.h includes three.h, .*three_internal.h includes one.h'
sound
{ printf 'int f(void)\n{\n' && lines 68 && printf '}\n'; } | plant server/parts/three.c
must_find 'three.c:2: a function of 71 lines'
sound
lines 600 | plant server/parts/three.c
must_find 'three.c: 601 lines'
sound
echo '#include "../parts/two.h"' | plant server/parts/one.c
must_find 'one.c: includes ../parts/two.h'
sound
echo >"$tree/server/parts/four.c"
must_find 'four.c: it does not begin with a comment'
sound
printf 'int g(void)\n{\n    return f();\n}\n' | plant server/parts/one.c
printf 'int f(void)\n{\n    return 1; /* not g() */\n}\n' | plant server/parts/three.c
"$check" "$tree"
printf 'int f(void)\n{\n    return g();\n}\n' | plant server/parts/three.c
must_find 'a circle: .*one.c calls f(), .*three.c calls g()'
sound
for number in $(seq 29); do
    echo | plant "server/parts/file$number.c"
done
must_find 'parts: 31 .c files'
