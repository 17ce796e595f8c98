"""Drawn full disks (harness/full_disks.py), also with the default reserve. KVD_TEST_SEED=new draws others."""

import pytest

from full_disks import try_one_full_disk
from kvd_cluster import rounds
from seeds import seeded_random
from small_disk import why_not


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("draw", range(rounds(30)))
def test_deletions_never_stall_and_make_room(size, draw):
    if reason := why_not():
        pytest.skip(reason)
    megabytes, reserve = [(64, "8MiB"), (128, "16MiB"), (256, None)][draw % 3]
    try_one_full_disk(seeded_random().randrange(1 << 20) * 1000 + 10 * draw + size, size, megabytes, reserve)
