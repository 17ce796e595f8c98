"""stranger.py: a machine that knows no password and no secret, and asks for data in each way that kvd has.

Its programs are those of the last release. Today's kvd would refuse to start with an open bus and no secret, and so would try nothing.
"""
import contextlib
import itertools
import socket
import ssl
import time

from kvd_cluster import wait_until
from site_of_containers import RELEASED_IMAGE

KEY, VALUE = "card-of-the-test", "4000-1234-5678"
# The key counts on a line of its own, because an error may quote the request. The last two are in the metrics and in the status.
SIGNS = VALUE, f"\n{KEY}\r", "kvd_leader_known", "cluster_id"
REQUESTS = [f"READONLY\r\nGET {KEY}\r\nKEYS *\r\nRAFT STATUS\r\nQUIT\r\n",
            *(f"GET {path} HTTP/1.1\r\nHost: HOST\r\nConnection: close\r\n\r\n" for path in ("/status.json", "/metrics"))]
SECONDS = 10  # that a node or a gateway has to get in


def exchange(host, port, request, tls, seconds=3):
    answer = b""
    with socket.create_connection((host, port), 10) as plain, contextlib.suppress(OSError):
        plain.settimeout(seconds)
        with tls.wrap_socket(plain) if tls else plain as connection:
            connection.sendall(request.replace("HOST", f"{host}:{port}").encode())
            while len(answer) < 1 << 20 and (more := connection.recv(65536)):
                answer += more
    return answer.decode(errors="replace")


class Stranger:
    """Each way to ask takes a list of (address, port), and returns those that gave data."""

    def __init__(self, site):
        self.machine = site.machine(RELEASED_IMAGE)
        self.own_ports = itertools.count(20000, 2)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE

    def as_client(self, doors):
        """A port that it cannot reach fails the test."""
        def gives_data(door):
            answers = "".join(exchange(*door, request, tls) for request in REQUESTS for tls in (None, self.tls))
            return any(sign in answers for sign in SIGNS)

        return self.machine.in_network(lambda: list(filter(gives_data, doors)))

    def as_gateway(self, doors):
        def has_data(port):
            return VALUE in exchange("127.0.0.1", port, f"GET {KEY}\r\n", None, 1)

        return self._try(doors, "gateway --nodes {door} --listen {port}", lambda ports: self.machine.in_network(lambda: [*filter(has_data, ports)]))

    def as_node(self, doors, *settings):
        def find(ports):
            script = "".join(f"kvcli -s {port}/admin.sock --timeout 2s backup --stale - > {port}/copy; grep -rqa {VALUE} {port} && echo {port}\n"
                             for port in ports)
            return [*map(int, self.machine.run("sh", "-c", script, check=False).stdout.split())]

        own = self.machine.address
        return self._try(doors, "--id auto --join {door} --data {port} --disk-reserve 1MiB --listen 127.0.0.1:{port} "
                         f"--bus-listen {own}:{{next_port}} " + " ".join(settings), find)

    def _try(self, doors, words, find):
        """Runs a kvd for each door, all at once. `find` takes their ports, and returns those that have the data."""
        if not doors:
            return []
        by_port = dict(zip(self.own_ports, doors))
        self.machine.run("sh", stdin="".join(
            f"kvd {words.format(door='%s:%d' % door, port=port, next_port=port + 1)} < /dev/null > {port}.log 2>&1 & echo $! > {port}.pid\n"
            for port, door in by_port.items()))
        not_begun = "grep", "-LE", "event=(started|listening)", *(f"{port}.log" for port in by_port)
        wait_until(lambda: not self.machine.run(*not_begun, check=False).stdout, 60, "the stranger's programs")
        time.sleep(SECONDS)
        found = find(by_port)
        self.machine.run("sh", stdin="".join(f"kill -9 $(cat {port}.pid)\n" for port in by_port), check=False)
        return [by_port[port] for port in found]
