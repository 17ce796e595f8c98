"""A gateway or node that stops resets no connection whose client has yet to read its replies."""

import contextlib
import select

import pytest

from gateways import Gateway
from kvd_cluster import Cluster, wait_until

MORE_THAN_SOCKETS_HOLD = 16 << 20


@pytest.mark.parametrize("kind", ["gateway", "node", "node with threads"])
def test_a_client_can_send_after_the_end_and_still_read_its_job(kind):
    with Cluster(1, {"io-threads": "2"} if "threads" in kind else {}) as cluster, contextlib.ExitStack() as stack:
        node = cluster.wait_for_leader()
        server = stack.enter_context(Gateway(cluster)) if kind == "gateway" else node
        with server.connect() as worker:
            worker.command("RPUSH", "jobs", "job")
            worker.send("LPOP", "jobs")
            wait_until(lambda: node.command("LLEN", "jobs") == 0, 10, "the pop")
            server.terminate()
            end = select.poll()
            end.register(worker.socket, select.POLLRDHUP)
            assert end.poll(30000)
            worker.send("ECHO", b"x" * MORE_THAN_SOCKETS_HOLD)
            assert worker.read_until_closed() == b"$3\r\njob\r\n"
        assert server.wait_exit() == 0


def test_a_client_that_sends_all_before_it_reads_gets_large_replies():
    with Cluster(1) as cluster, Gateway(cluster) as gateway, gateway.connect() as client:
        client.command("SET", "k", b"v" * (MORE_THAN_SOCKETS_HOLD // 16))
        client.send("MGET", *"k" * 16)
        assert select.select([client.socket], [], [], 30)[0]
        gateway.terminate()
        wait_until(lambda: "event=stopping" in gateway.log_text(), 10, "the signal")
        client.send("ECHO", b"x" * MORE_THAN_SOCKETS_HOLD)
        assert sum(map(len, client.read_reply())) == MORE_THAN_SOCKETS_HOLD
