"""redis_reference.py: a real redis-server on a free port, to compare answers with. Skips where none is
installed."""

import functools
import os
import shutil

import pytest

from kvd_cluster import free_ports, spawn, wait_until
from resp import WITHOUT_TLS, Connection, ConnectionLost, ReplyTimeout

LONGER_THAN_IN_REDIS_7_0 = {"zrank", "zrevrank"}  # WITHSCORE


class RedisReference:
    def __init__(self, directory, cluster_enabled=False, databases=256, program="redis-server", options=()):
        if program == "redis-server" and shutil.which(program) is None:
            pytest.skip("redis-server is not installed")
        self.port, = free_ports(1)
        self.address = "127.0.0.1:%d" % self.port
        WITHOUT_TLS.add(self.address)
        self._start = functools.partial(
            spawn,
            [program, "--port", str(self.port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--databases", str(databases),
             "--dir", directory, "--cluster-enabled", "yes" if cluster_enabled else "no",
             "--cluster-port", str(free_ports(1)[0]) if cluster_enabled else "0", *options],
            os.path.join(directory, "redis.log"))
        self._process = self._start()

    def __enter__(self):
        def answers():
            try:
                with Connection(self.address, 5) as connection:
                    return connection.command("PING") == "PONG"
            except (ConnectionLost, ReplyTimeout):
                return False

        wait_until(answers, 30, "redis-server")
        return self

    def send_signal(self, number):
        self._process.send_signal(number)

    def kill_and_start_again(self):
        self._process.kill()
        self._process.wait()
        self._process = self._start()
        self.__enter__()

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()
        WITHOUT_TLS.remove(self.address)
