"""advised.py: a cluster with users and TLS, and an operator who reads its status and does what it says."""

import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

from advice_table import rows
from growing import Growing
from kvcli import KVCLI, environment
from kvd_cluster import PATIENCE, STEADY, Failure, run_kvd, spawn, wait_until
from secured import PASSWORD, USERS

ENDED = set()  # the rows whose troubles the present test has seen end


class Advice:
    """A row as it was printed. `line` includes the problem, and `places` has what was filled in, such as "node"."""

    def __init__(self, name, source, found):
        self.name, self.source = name, source
        self.line, self.text, self.places = found.string, found[0], found.groupdict()

    def command(self, start, fill=None):
        """The words from `start` to the end of the clause. `fill` has the values of placeholders, such as NEW-ID."""
        found = re.search(re.escape(start) + r".*?(?=[.,:;)]+( |$)| \(| (on|at|would|ends|in) |$)", self.text)
        assert found, "no %r in %r" % (start, self.text)
        words = shlex.split(found[0])
        for placeholder, value in (fill or {}).items():
            assert placeholder in found[0], "no %s in %r" % (placeholder, found[0])
            words = [re.sub(r"(?<![\w-])%s(?![\w-])" % re.escape(placeholder), str(value), word) for word in words]
        return words

    def setting(self, name):
        """For advice that names a setting, and leaves its value to the operator."""
        assert re.search(r"(?<![\w-])%s(?![\w-])" % name, self.text), "no %s in %r" % (name, self.text)
        return name


def bus_of(node):
    return "%s:%d" % (node.bus_host, node.bus_port)


def standalone_port(node):
    return node.settings["tls-plain-listen"]


def as_new(node):
    """The placeholders of kvcli replace."""
    return {"NEW-ID": node.id, "HOST:PORT": bus_of(node)}


def at_socket(node):
    """A source of advice: the status, as root reads it on the node's machine."""
    return "-s %s/admin.sock status" % node.directory


def pattern_of(name):
    text = re.escape(rows()[name].text)
    for place in set(re.findall(r"\\\{(\w+)\\\}", text)):
        text = text.replace(r"\{%s\}" % place, "(?P<%s>.+?)" % place, 1).replace(r"\{%s\}" % place, "(?P=%s)" % place)
    return re.compile(text + r"(?=\.?$)")


class Site(Growing):
    """Set up as by kvd-setup, but the operator is a user of his own. The nodes behind the first `voters` are spare machines.

    With start=False, a test changes the settings of nodes within the `with` statement, and calls start()."""

    def __init__(self, voters=3, spare=0, settings=None, start=True, configure=None):
        super().__init__(voters + spare, voters, {**STEADY, "disk-reserve": "1MiB", **(settings or {})}, plain=True)
        self._start = start
        if configure:
            configure(self)
            for node in self.nodes[:voters]:
                node.settings["cluster"] = ",".join("%d=%s" % (other.id, bus_of(other)) for other in self.nodes[:voters])
        self.ca, self.ca_key = self.path("ca.crt"), self.path("ca.key")
        assert run_kvd("new-ca", self.ca, self.ca_key).returncode == 0
        self.user, self.passfile = "operator", self.write("password", PASSWORD)
        self.settings.update({"tls-ca-cert-file": self.ca, "tls-ca-key-file": self.ca_key, "tls-replication": "yes", "tls-auth-clients": "no",
                              "secret-file": self.write("secret", os.urandom(32).hex())})
        for node in self.nodes:
            node.is_closed = True
            node.settings.update({"listen": None, "tls-listen": node.address, "plain-listen": None,
                                  "tls-plain-listen": "%s:%d" % (node.host, node.plain_port)})

    def path(self, name):
        return os.path.join(self.directory, name)

    def write(self, name, text):
        """A file that only its owner can read."""
        path = Path(self.path(name))
        path.touch(0o600)
        path.write_text(text)
        return str(path)

    def start(self):
        super().start()
        self.add_users()
        return self

    def add_users(self):
        for user, rights in {**{user: ("on", ">" + PASSWORD, "&*", *rights) for user, rights in USERS.items()}, "default": ("off",)}.items():
            wait_until(lambda: self.wait_for_leader().command("ACL", "SETUSER", user, *rights) == "OK", 40, "the user " + user)
        wait_until(lambda: all(b"off" in node.command("ACL", "GETUSER", "default")[1] for node in self.running), 40, "the users at all nodes")

    def put_older_copy_back(self, node):
        """It is stopped afterwards. Returns where its newer data is."""
        older, newer = node.directory + ".older", node.directory + ".newer"
        self.stop(node)
        shutil.copytree(node.directory, older)
        self.restart(node)
        self.run(["SET", "confirmed", "v"])
        leader = self.wait_for_leader()
        wait_until(lambda: "match=%d," % leader.status()["last_index"] in leader.status()["member_%d" % node.id], 40, "its confirmation")
        self.stop(node)
        os.rename(node.directory, newer)
        os.rename(older, node.directory)
        return newer

    # ---- what the operator types ----

    def login(self, at=None):
        """The options of kvcli. `at`: the address or the node to ask; else all that run."""
        nodes = at if isinstance(at, str) else ",".join(node.address for node in ([at] if at else self.running))
        return ["-c", nodes, "--tls", "--cacert", self.ca, "--user", self.user, "--passfile", self.passfile]

    def kvcli(self, *words, at=None):
        """At a socket he needs no login."""
        options = [] if "-s" in words else self.login(at)[2 if "-c" in words else 0:]
        return subprocess.run([KVCLI, *options, *map(str, words)], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, env=environment(), cwd=self.directory, timeout=120 * PATIENCE, check=False)

    def run(self, words, at=None):
        """A command line of kvcli, or a command of the server. It must succeed."""
        done = self.kvcli(*words[words[0] == "kvcli":], at=at)
        assert done.returncode == 0, (words, done.stdout, done.stderr)
        return done.stdout

    @contextlib.contextmanager
    def begin(self, words):
        """A command line of kvcli that goes on beside the test. Yields its process, and a function that gives its output."""
        log = Path(self.write("kvcli.log", ""))
        process = spawn([KVCLI, *self.login(), *map(str, words[1:])], log, environment=environment())
        try:
            yield process, log.read_text
        finally:
            process.kill()
            process.wait()

    def offline(self, node, words):
        """A command line of kvd, with the settings of that node."""
        return run_kvd(*words[1:], *node.arguments()[1:])

    def stop(self, node):
        node.terminate()
        assert node.wait_exit() == 0

    def replace(self, words, new):
        """kvcli replace says how to start the new node, and ends when that has taken over."""
        def try_it():
            with self.begin(words) as (process, output):
                wait_until(lambda: "join" in output() or process.poll() is not None, 40, "kvcli to ask for the new node")
                if process.poll() is None:
                    self.join(new, self.wait_for_leader())
                code = process.wait(120 * PATIENCE)
                assert code == 0 or "TRYAGAIN" in output(), output()  # in the first seconds after the old node has fallen silent
                return code == 0

        wait_until(try_it, 30, "the replacement to begin", 1)

    def restart(self, node, settings=None):
        if node.running:
            self.stop(node)
        node.settings.update(settings or {})
        node.start()
        wait_until(node.status, 40, "node %d to answer" % node.id)

    # ---- what he reads ----

    def read(self, source="status"):
        """Whether the cluster is healthy, and the lines of `kvcli status` or `kvcli check`. `source` may have options too."""
        words = shlex.split(source)
        said = json.loads(self.kvcli("--json", *words).stdout)
        if "check" in words:
            return self.read()[0], [("%s %s" % (finding["text"], finding["advice"] or "")).strip() for finding in said["findings"]]
        return said["health"] == "healthy" if source == "status" else self.read()[0], said["advice"]

    def wait(self, source, judge, what, seconds):
        last = []

        def look():
            last[:] = self.read(source)
            return judge(*last)

        try:
            return wait_until(look, seconds, what, 0.3)
        except Failure as failure:
            raise Failure("%s; kvcli %s says %r" % (failure, source, last)) from None

    def wait_for(self, name, source="status", seconds=60):
        """Until that row is printed."""
        found = self.wait(source, lambda _, lines: next(filter(None, map(pattern_of(name).search, lines)), None), "the advice " + name, seconds)
        return Advice(name, source, found)

    def wait_until_over(self, advice, seconds=60):
        """Until the cluster is healthy, and the advice is gone."""
        self.wait(advice.source, lambda is_healthy, lines: is_healthy and not any(map(pattern_of(advice.name).search, lines)),
                  "the end of " + advice.name, seconds)
        ENDED.add(advice.name)

    def wait_until_healthy(self, seconds=60):
        self.wait("status", lambda is_healthy, _: is_healthy, "a healthy cluster", seconds)
