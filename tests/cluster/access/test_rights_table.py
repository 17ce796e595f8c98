"""Who may do what: each cell of the tables in docs/acl.md and rights_table.md is tried at one cluster."""

import os
import re
import socket
import subprocess
import sys

import pytest

import rights_requests
from certificates import Authority
from http_port import ask, login, open_http_ports, open_https_ports
from kvd_cluster import EXIT_REFUSED, REPOSITORY, STEADY, Cluster, free_ports, kvd_binary, release_ports, run_kvd
from resp import Connection, ErrorReply, make_tls
from sentinels import listen_as_sentinels

pytestmark = pytest.mark.without_tls
CLIENT_PORTS = ("listen", "plain-listen", "tls-listen", "tls-plain-listen")
PORTS_WITH_ROLES = ("replica-listen", "tls-replica-listen", "role-listen", "tls-role-listen")
SENTINEL_PORTS = ("sentinel-listen", "tls-sentinel-listen")
# After these, a connection is not what it was.
CHANGES_CONNECTION = re.compile(r"auth|hello|quit|reset|multi|monitor|[ps]?subscribe|client\|reply|raft\|backup")
WRONG_REQUEST = re.compile("ERR (wrong number|syntax error|unknown (sub)?command)", re.IGNORECASE)


def read_page(name):
    with open(os.path.join(REPOSITORY, name), encoding="utf-8") as page:
        return page.read()


def read_table(page, name):
    """Rows of cells."""
    table = re.search(r"<!-- %s -->\n.*\n.*\n((?:\|.*\n)+)" % name, read_page(page))[1]
    return [[cell.strip() for cell in line.strip("|\n").split(" | ")] for line in table.splitlines()]


def read_cells():
    """{command: (nobody, user, administrator)}"""
    cells = {}
    for *row, commands in read_table("tests/cluster/access/rights_table.md", "rights table"):
        for command, subcommands in re.findall(r"`([\w.-]+)`(?: \(([^)]*)\))?", commands):
            names = ["|" + subcommand for subcommand in subcommands.split(", ")] if subcommands else [""]
            cells.update({(command + name).lower(): row for name in names})
    return cells


class Secured(Cluster):
    """All ports there are. The members have a secret, and certificates of the authority that clients have, too."""

    def __init__(self, authority):
        self.authority = authority
        self.certificate = authority.issue("node")
        self.tls_ports = free_ports(9)
        self.ports_with_roles = free_ports(12)
        super().__init__(3, {**STEADY, "cluster-secret": "0123456789abcdef", "tls-replication": "yes", "tls-auth-clients": "optional",
                             "tls-cert-file": self.certificate[0], "tls-key-file": self.certificate[1],
                             "tls-ca-cert-file": authority.file}, plain=True, configure=self._configure)

    def _configure(self, _):
        open_http_ports(self)
        open_https_ports(self)
        listen_as_sentinels(self)
        for node, port, plain_port, sentinel_port in zip(self.nodes, self.tls_ports, self.tls_ports[3:], self.tls_ports[6:]):
            node.is_closed = True
            node.addresses = {"listen": node.address, "plain-listen": "127.0.0.1:%d" % node.plain_port,
                              "tls-listen": "127.0.0.1:%d" % port, "tls-plain-listen": "127.0.0.1:%d" % plain_port,
                              "sentinel-listen": node.sentinel_address, "tls-sentinel-listen": "127.0.0.1:%d" % sentinel_port,
                              "bus-listen": "127.0.0.1:%d" % node.bus_port,
                              "admin-socket": os.path.join(node.directory, "admin.sock")}
            node.settings.update({name: node.addresses[name] for name in CLIENT_PORTS + SENTINEL_PORTS if name.startswith("tls")})
            for name, number in zip(PORTS_WITH_ROLES, self.ports_with_roles[node.id - 1::3]):
                node.settings[name] = node.addresses[name] = "127.0.0.1:%d" % number

    def close(self, check=True):
        super().close(check)
        release_ports(self.tls_ports + self.ports_with_roles)


@pytest.fixture(scope="module")
def secured(tmp_path_factory):
    with Secured(Authority(str(tmp_path_factory.mktemp("authority")))) as cluster:
        with cluster.wait_for_leader().connect() as administrator:
            password = ">" + rights_requests.PASSWORD
            assert administrator.command("ACL", "SETUSER", "shop", "on", password, *rights_requests.RULES) == "OK"
            assert administrator.command("ACL", "SETUSER", "default", password) == "OK"
        cluster.wait_until_equal()
        yield cluster


class Client:
    """Somebody at a port, who connects again when that is needed."""

    def __init__(self, cluster, port, user):
        # Commands of plain clients travel to the leader.
        node = cluster.followers()[0] if "plain" in port else cluster.wait_for_leader()
        self.address = node.addresses[port]
        # A member's certificate: it makes nobody somebody else.
        self.tls = make_tls(cluster.authority.file, cluster.certificate) if port.startswith("tls") else None
        self.user = user
        self.connection = None

    def ask(self, name, key):
        if self.connection is None:
            self.connection = Connection(self.address, tls=self.tls)
            assert self.user is None or self.connection.command("AUTH", self.user, rights_requests.PASSWORD) == "OK"
        reply = self.connection.command(*rights_requests.request(name, key))
        if CHANGES_CONNECTION.fullmatch(name):
            self.close()
        return reply

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None


def may(client, name, key):
    reply = client.ask(name, key)
    assert not (isinstance(reply, ErrorReply) and WRONG_REQUEST.match(reply)), (name, reply)
    # EXEC names the reason behind its own code.
    return not (isinstance(reply, ErrorReply) and re.match(r"(EXECABORT .*: )?(NOAUTH|NOPERM) ", reply))


def look(client, name):
    own, others = may(client, name, "shop:a"), may(client, name, "other:a")
    return "yes" if others else "yes, with his keys" if own else "no"


def test_every_command_has_a_row(secured):
    with secured.nodes[0].connect() as connection:
        assert sorted(read_cells()) == rights_requests.names_of_commands(connection)


def test_the_manual_shows_the_rules_of_this_user():
    rules = " ".join(rights_requests.RULES)
    assert "`%s`" % rules in read_page("docs/acl.md") and " on %s\n" % rules in read_page("docs/security.md").replace("'", "")


@pytest.mark.parametrize("port, column, user", [
    *((port, column, user) for port in CLIENT_PORTS for column, user in enumerate((None, "shop", "default"))),
    ("admin-socket", 2, None)])
def test_each_command_at_each_port(secured, port, column, user):
    client = Client(secured, port, user)
    cells = read_cells()
    seen = {name: look(client, name) for name in cells}
    client.close()
    assert {name: cell for name, cell in seen.items() if cell != cells[name][column]} == {}


# ---- ports -------------------------------------------------------------------------------------------

WHO = {"anonymous": None, "a user": "shop", "the administrator": "default", "a member": None}
LOGS_IN, FOLLOWS_RULES, DOES_ALL, STAYS_OUT, GETS_DATA, SEES_READINESS, SEES_STATE = (
    "may log in", "may do what its rules allow", "may do everything", "is refused", "gets all data", "sees if a node is ready",
    "may see the state of the cluster")
ASKS = "may ask for the master"


def try_client_port(cluster, port, who):
    client = Client(cluster, port, WHO[who])
    if not may(client, "ping", ""):
        found = LOGS_IN if may(client, "auth", "") else STAYS_OUT
    else:
        found = DOES_ALL if may(client, "acl|list", "") else FOLLOWS_RULES
    client.close()
    return found


def try_sentinel_port(cluster, port, who):
    client = Client(cluster, port, WHO[who])
    assert client.ask("get", "shop:a").startswith("ERR unknown command")
    found = ASKS if may(client, "sentinel|masters", "") else LOGS_IN if may(client, "auth", "") else STAYS_OUT
    client.close()
    return found


def try_admin_socket(cluster, _, who):
    """Another user of the system tries, by a name of the socket that he may see."""
    path = cluster.nodes[0].addresses["admin-socket"]
    if who == "the administrator":
        with Connection(path) as connection:
            return DOES_ALL if connection.command("ACL", "WHOAMI") and connection.command("FLUSHALL") == "OK" else STAYS_OUT
    if os.geteuid() != 0:
        pytest.skip("only root can act as another user")
    os.chmod(cluster.directory, 0o755)
    public = os.path.join(cluster.directory, "seen-by-all.sock")
    if not os.path.exists(public):
        os.link(path, public)
    program = "import socket, sys; socket.socket(socket.AF_UNIX).connect(sys.argv[1])"
    result = subprocess.run([sys.executable, "-c", program, public], user=65534, group=65534, extra_groups=[], capture_output=True,
                            text=True, check=False)
    return STAYS_OUT if "PermissionError" in result.stderr else DOES_ALL


def try_to_join(cluster, secret):
    files = {name: cluster.settings[name] for name in ("tls-cert-file", "tls-key-file", "tls-ca-cert-file", "tls-replication")}
    settings = {"id": 9, "join": cluster.nodes[0].addresses["bus-listen"], "listen": "127.0.0.1:0", "bus-listen": "127.0.0.1:1",
                "data": os.path.join(cluster.directory, "stranger"), "cluster-secret": secret, **files}
    return run_kvd(*["--%s=%s" % setting for setting in settings.items()])


def try_bus(cluster, port, who):
    """What clients say is no message of a member. A node with a certificate and another secret is none, either."""
    node = cluster.nodes[0]
    if who == "a member":
        cluster.wait_until_equal()
        assert "bus_tls=yes,bus_secret=yes" in str(node.status())
        return GETS_DATA
    with socket.create_connection(("127.0.0.1", node.bus_port), 30) as connection:
        connection.sendall(b"AUTH %s %s\r\nGET shop:a\r\n" % (str(WHO[who]).encode(), rights_requests.PASSWORD.encode()))
        answer = connection.recv(1000)
    stranger = try_to_join(cluster, "another-secret-0123")
    assert stranger.returncode == EXIT_REFUSED, stranger
    return STAYS_OUT if answer == b"" else answer


def try_http(cluster, port, who):
    node = cluster.nodes[0]
    tls = make_tls(cluster.authority.file, cluster.certificate) if port.startswith("tls") else None
    headers = login(WHO[who], rights_requests.PASSWORD) if WHO[who] else None
    codes = [ask(node, path, headers=headers, tls=tls).code for path in ("/ready", "/status.json")]
    return {(200, 200): SEES_STATE, (200, 401): SEES_READINESS}[tuple(codes)]


TRIES = {**dict.fromkeys(CLIENT_PORTS + PORTS_WITH_ROLES, try_client_port), **dict.fromkeys(SENTINEL_PORTS, try_sentinel_port),
         "admin-socket": try_admin_socket, "bus-listen": try_bus,
         "http-listen": try_http, "tls-http-listen": try_http}


def read_ports():
    """{port: {who: cell}}"""
    return {port: dict(zip(WHO, row[1:])) for row in read_table("docs/acl.md", "ports") for port in re.findall("`([^`]+)`", row[0])}


def test_every_port_has_a_row():
    settings = subprocess.run([kvd_binary(), "--print-config-table"], capture_output=True, text=True, check=True).stdout
    assert set(read_ports()) == set(re.findall(r"^\| `(\S*listen|\S*socket)`", settings, re.MULTILINE))


@pytest.mark.parametrize("who", WHO)
@pytest.mark.parametrize("port", TRIES)
def test_each_port_for_each(secured, port, who):
    found = TRIES[port](secured, port, who)
    assert read_ports()[port][who].startswith(found), found
