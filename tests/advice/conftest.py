"""conftest.py: the harness of tests/cluster/, and a check that each test does what its mark `ends` says."""
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
import cluster_fixtures  # noqa: E402

globals().update(cluster_fixtures.take())
pytest.register_assert_rewrite("advised")

import advised  # noqa: E402


def pytest_configure(config):
    cluster_fixtures.take()["pytest_configure"](config)
    config.addinivalue_line("markers", "ends(*rows): the test follows these rows of advice, and sees their troubles end")


@pytest.hookimpl(hookwrapper=True)
def pytest_pyfunc_call(pyfuncitem):
    advised.ENDED.clear()
    outcome = yield
    promised = {name for mark in pyfuncitem.iter_markers("ends") for name in mark.args}
    assert outcome.excinfo or promised <= advised.ENDED, "the test has not seen these troubles end: %s" % (promised - advised.ENDED)


@pytest.fixture(scope="module")
def shared_site():
    with advised.Site() as site:
        yield site


@pytest.fixture
def site(shared_site):
    """Three voters that the tests of a file share. Each test leaves them healthy."""
    shared_site.wait_until_healthy()
    return shared_site
