"""A plugin for redis-py's tests: they take the server's version from REDIS_VERSION, and not from INFO."""

import os


def pytest_collection(session):
    session.config.REDIS_INFO["version"] = os.environ["REDIS_VERSION"]
