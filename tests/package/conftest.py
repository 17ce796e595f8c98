"""Machines for the tests of this folder, in each release of Debian that the package is for."""
from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator
from pathlib import Path

import debian
import pytest
from installed import Start

RELEASES = ["bookworm", "trixie"]


class Release:
    """Two versions of the package, and a system that has what apt needs to install them, but not installed."""

    def __init__(self, name: str) -> None:
        self.packages = [debian.build_package(name, version) for version in ("0.1.0", "0.1.1")]
        self.ready = debian.CACHE / f"{name}-ready"
        shutil.rmtree(self.ready, ignore_errors=True)
        with debian.layer(debian.base(name), above=self.ready) as root:
            for package, short in zip(self.packages, ("/kvd.deb", "/later.deb")):
                shutil.copy(package, root / short[1:])
            debian.inside(root, "apt-get", "install", "-y", "--download-only", "/kvd.deb")
        self.systems = [self.ready, debian.base(name)]


@pytest.fixture(scope="session", params=RELEASES)
def system(request: pytest.FixtureRequest) -> str:
    if debian.why_not() is not None:
        pytest.skip(str(debian.why_not()))
    return str(request.param)


@pytest.fixture(scope="session")
def release(system: str) -> Release:
    return Release(system)


@pytest.fixture
def start(release: Release, tmp_path: Path) -> Iterator[Start]:
    """Machines with the network of the test; they end with it."""
    with contextlib.ExitStack() as stack:
        yield lambda count: stack.enter_context(debian.machines(release.systems, count, tmp_path))
