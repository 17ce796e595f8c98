"""Random histories with kvd-backup. See harness/restore_history.py."""

import pytest

from object_store import FIXTURES
from restore_history import play, seeds

globals().update(FIXTURES)


@pytest.mark.parametrize("seed", seeds(4, 5))
def test_a_restore_gives_the_data_of_the_rule_or_a_true_cause(store, tmp_path, seed):
    play(store, tmp_path, seed, ["script"], steps_count=14)
