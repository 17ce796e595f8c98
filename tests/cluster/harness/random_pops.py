"""random_pops.py: blocking commands, sound and unsound, that wait for a millisecond or two."""

import random
from typing import Any

KEYS = ["list", "other", "sorted", "string", "none", ""]
TIMEOUTS = [0.001] * 12 + ["1e-3", ".002", "0x1p-9", -1, "-0.5", "x", "", " 1", "nan"]


def any_pop(choose: random.Random) -> tuple[Any, ...]:
    keys, timeout = choose.choices(KEYS, k=choose.randint(1, 3)), choose.choice(TIMEOUTS)
    ends = choose.choices(["LEFT", "right"] * 5 + ["up"], k=2)
    number = choose.choice([len(keys)] * 8 + [0, 9, "x"])
    count = choose.choice([(), (), ("COUNT", 2), ("count", 100), ("COUNT", 0), ("COUNT",)])
    return choose.choice([
        *((name, *keys, timeout) for name in ("BLPOP", "BRPOP", "BZPOPMIN", "BZPOPMAX")),
        ("BRPOPLPUSH", keys[0], keys[-1], timeout), ("BLMOVE", keys[0], keys[-1], *ends, timeout),
        ("BLMPOP", timeout, number, *keys, ends[0], *count), ("BZMPOP", timeout, number, *keys, choose.choice(["MIN", "max"]), *count),
    ])
