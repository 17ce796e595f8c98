"""seeds.py: where random tests get their seed.

It is the same in every run. KVD_TEST_SEED names another, or is `new`.
"""

import os
import random

USUAL_SEED = 4141963831


def seeded_random() -> random.Random:
    """Prints the seed, which pytest shows if the test fails."""
    wanted = os.environ.get("KVD_TEST_SEED", "")
    seed = random.SystemRandom().randrange(1 << 32) if wanted == "new" else int(wanted or USUAL_SEED)
    print("KVD_TEST_SEED=%d" % seed)
    return random.Random(seed)
