"""Random histories with an archive that makes and removes extra backups. See harness/restore_history.py."""

import pytest

from object_store import FIXTURES
from restore_history import play, seeds

globals().update(FIXTURES)


@pytest.mark.seconds(900)  # it also waits for each extra backup to come and go
@pytest.mark.parametrize("seed", seeds(1, 2, 3))
def test_a_restore_gives_the_data_of_the_rule_or_a_true_cause(store, tmp_path, seed):
    play(store, tmp_path, seed, ["archive"], steps_count=8, has_extras=True)
