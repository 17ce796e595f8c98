"""conftest.py: the harness of tests/cluster/, for the long proofs."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
import cluster_fixtures  # noqa: E402

globals().update(cluster_fixtures.take())
