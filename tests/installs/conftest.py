"""conftest.py: the images, and a network that ends with its test."""
import contextlib
import os
import sys
from pathlib import Path

import pytest

TESTS = Path(__file__).resolve().parent.parent
sys.path += [str(TESTS / "cluster" / "harness"), str(TESTS / "package"), str(TESTS.parent / "deploy")]

from site_of_containers import Site  # noqa: E402


@pytest.fixture
def site(tmp_path):
    if os.geteuid() != 0:
        pytest.skip("not root")
    with contextlib.ExitStack() as stack:
        yield Site(stack, tmp_path)
