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
SIGNS = VALUE, KEY, "kvd_leader_known", "cluster_id"  # the last two: of the web UI's data, and of RAFT STATUS
REQUESTS = [f"READONLY\r\nGET {KEY}\r\nKEYS *\r\nRAFT STATUS\r\nQUIT\r\n",
            *(f"GET {path} HTTP/1.1\r\nHost: HOST\r\nConnection: close\r\n\r\n" for path in ("/status.json", "/metrics"))]
SECONDS = 10  # that a node or a gateway gets. Those that are let in need about one


def exchange(host, port, request, tls):
    answer = b""
    with socket.create_connection((host, port), 10) as plain, contextlib.suppress(OSError):
        plain.settimeout(3)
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
        return self._try(doors, "gateway --nodes {door} --listen {port}", lambda port: self.machine.in_network(self._get, port))

    def as_node(self, doors, *settings):
        def has_data(port):
            script = f"kvcli -s {port}/admin.sock --timeout 2s backup --stale - | grep -qa {VALUE} || grep -rqa {VALUE} {port}"
            return self.machine.run("sh", "-c", script, check=False).returncode == 0

        own = self.machine.address
        return self._try(doors, "--id auto --join {door} --data {port} --disk-reserve 1MiB --listen 127.0.0.1:{port} "
                         f"--bus-listen {own}:{{next_port}} " + " ".join(settings), has_data)

    @staticmethod
    def _get(port):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 1) as connection:
            connection.sendall(f"GET {KEY}\r\n".encode())
            return VALUE.encode() in connection.recv(65536)
        return False

    def _try(self, doors, words, has_data):
        """Runs a kvd for each door, all at once."""
        ports = dict(zip(doors, self.own_ports))
        self.machine.run("sh", stdin="".join(
            f"kvd {words.format(door='%s:%d' % door, port=port, next_port=port + 1)} < /dev/null > {port}.log 2>&1 & echo $! > {port}.pid\n"
            for door, port in ports.items()))
        logs = [f"{port}.log" for port in ports.values()]
        wait_until(lambda: not doors or not self.machine.run("grep", "-L", "event=started", *logs, check=False).stdout, 60, "the stranger's programs")
        time.sleep(SECONDS if doors else 0)
        found = [door for door, port in ports.items() if has_data(port)]
        self.machine.run("sh", stdin="".join(f"kill -9 $(cat {port}.pid)\n" for port in ports.values()), check=False)
        return found
