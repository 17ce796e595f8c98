"""Random histories with an archive and nightly backups in one bucket. See harness/restore_history.py."""

import pytest

from object_store import FIXTURES
from restore_history import play, seeds

globals().update(FIXTURES)


@pytest.mark.parametrize("seed", seeds(4))
def test_a_restore_gives_the_data_of_the_rule_or_a_true_cause(store, tmp_path, seed):
    play(store, tmp_path, seed, ["archive", "script"], steps_count=12)
