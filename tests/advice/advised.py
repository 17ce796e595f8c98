"""advised.py: a cluster with users and TLS, and an operator who reads its status and does what it says."""

import json
import os
import re
import shlex
import subprocess
from pathlib import Path

from advice_table import rows
from growing import Growing
from kvcli import KVCLI, environment
from kvd_cluster import PATIENCE, STEADY, Failure, run_kvd, wait_until
from secured import PASSWORD, USERS

ENDED = set()  # the rows whose troubles the present test has seen end


class Advice:
    """A row as it was printed. `line` includes the problem, and `places` has what was filled in, such as "node"."""

    def __init__(self, name, source, found):
        self.name, self.source = name, source
        self.line, self.text, self.places = found.string, found[0], found.groupdict()

    def command(self, start, fill=None):
        """The words from `start` to the end of the clause. `fill` has the values of placeholders, such as NEW-ID."""
        found = re.search(re.escape(start) + r".*?(?=[.,:;)]( |$)| \(| (on|at|would|ends|in) |$)", self.text)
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


def pattern_of(name):
    text = re.escape(rows()[name].text)
    for place in set(re.findall(r"\\\{(\w+)\\\}", text)):
        text = text.replace(r"\{%s\}" % place, "(?P<%s>.+?)" % place, 1).replace(r"\{%s\}" % place, "(?P=%s)" % place)
    return re.compile(text + r"(?=\.?$)")


class Site(Growing):
    """Set up as by kvd-setup, but the operator is a user of his own. The nodes behind the first `voters` are spare machines.

    With start=False, a test changes the settings of nodes within the `with` statement, and calls start()."""

    def __init__(self, voters=3, spare=0, settings=None, start=True):
        super().__init__(voters + spare, voters, {**STEADY, "disk-reserve": "1MiB", **(settings or {})}, plain=True)
        self._start = start
        self.ca, self.ca_key = self.path("ca.crt"), self.path("ca.key")
        assert run_kvd("new-ca", self.ca, self.ca_key).returncode == 0
        self.passfile = self.write("password", PASSWORD)
        self.settings.update({"tls-ca-cert-file": self.ca, "tls-ca-key-file": self.ca_key, "tls-replication": "yes", "tls-auth-clients": "no",
                              "secret-file": self.write("secret", os.urandom(32).hex())})
        for node in self.nodes:
            node.is_closed = True
            node.settings.update({"listen": None, "tls-listen": node.address, "tls-plain-listen": node.settings.pop("plain-listen")})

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

    # ---- what the operator types ----

    def login(self, at=None):
        """The options of kvcli. `at`: the address or the node to ask; else all that have ever run."""
        nodes = at if isinstance(at, str) else ",".join(node.address for node in ([at] if at else self.nodes) if node.process)
        return ["-c", nodes, "--tls", "--cacert", self.ca, "--user", "operator", "--passfile", self.passfile]

    def kvcli(self, *words, at=None):
        """At a socket he needs no login."""
        return subprocess.run([KVCLI, *([] if "-s" in words else self.login(at)), *map(str, words)], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, env=environment(), cwd=self.directory, timeout=120 * PATIENCE, check=False)

    def run(self, words, at=None):
        """A command line of kvcli, or a command of the server. It must succeed."""
        done = self.kvcli(*words[words[0] == "kvcli":], at=at)
        assert done.returncode == 0, (words, done.stdout, done.stderr)
        return done.stdout

    def restart(self, node, settings=None):
        if node.running:
            node.terminate()
            assert node.wait_exit() == 0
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
        return said["health"] == "healthy", said["advice"]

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
