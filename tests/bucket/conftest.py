"""conftest.py: the harness of tests/cluster/, with a store and a Prometheus."""

import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS), str(TESTS / "monitoring")]
import cluster_fixtures  # noqa: E402

globals().update(cluster_fixtures.take())
import object_store  # noqa: E402

globals().update(object_store.FIXTURES)
