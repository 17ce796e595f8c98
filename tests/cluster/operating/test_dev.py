"""kvd dev: on a terminal, for scripts, around a command, and with faults. `make run` is in limits/test_bounds.py."""

import concurrent.futures
import contextlib
import fcntl
import os
import pty
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import termios
import time
from pathlib import Path

import pytest

from kvcli import KVCLI
from kvd_cluster import PATIENCE, REPOSITORY, deaf_to_nothing, free_ports, kvd_binary, release_ports, server_environment, wait_until
from resp import Connection

NOBODY = 65534
OUTAGE_FIRST = 1  # a seed whose first fault is an outage
OF_IMAGE = dict(re.findall(r" (KVD_(?!DEV_)\w+)=(\S+)", re.search("^ENV .*", Path(REPOSITORY, "deploy", "Dockerfile").read_text(), re.MULTILINE)[0]))
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="it needs root")


@pytest.fixture
def environment(scratch):
    """Scripts find both programs by their names, and temporary data lies in scratch/tmp."""
    for name in "bin", "tmp":
        os.mkdir(f"{scratch}/{name}")
    os.symlink(kvd_binary(), f"{scratch}/bin/kvd")
    os.symlink(KVCLI, f"{scratch}/bin/kvcli")
    return {**server_environment(f"{scratch}/sanitizer"), "PATH": f"{scratch}/bin:{os.environ['PATH']}", "TMPDIR": f"{scratch}/tmp"}


@pytest.fixture
def dev(environment):
    def run(*words, prefix=(), **variables):
        return subprocess.run([*prefix, "kvd", "dev", *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              env={**environment, **variables}, timeout=120 * PATIENCE)
    return run


@pytest.fixture
def port():
    ports = free_ports(57, second_at=10000)
    yield ports[0]
    release_ports(port + above for port in ports for above in (0, 10000))


@contextlib.contextmanager
def started(environment, *words, **options):
    options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "preexec_fn": deaf_to_nothing, **options}
    with subprocess.Popen(["kvd", "dev", *map(str, words)], env=environment, text=True, **options) as process:
        try:
            yield process
        finally:
            process.kill()


class Terminal:
    """A program whose controlling terminal is ours to type on."""

    def __init__(self, environment, *words):
        self.file, theirs = pty.openpty()
        self.process = subprocess.Popen(["setsid", "--ctty", *map(str, words)], stdin=theirs, stdout=theirs, stderr=theirs, env=environment,
                                        preexec_fn=deaf_to_nothing)
        os.close(theirs)
        self.unread = ""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.close(self.file)

    def type(self, text):
        os.write(self.file, text.encode())

    def expect(self, pattern):
        deadline = time.monotonic() + 30 * PATIENCE
        while not (match := re.search(pattern, self.unread)):
            assert select.select([self.file], [], [], max(0, deadline - time.monotonic()))[0], (pattern, self.unread)
            self.unread += os.read(self.file, 65536).decode()
        self.unread = self.unread[match.end():]
        return match


def is_alive(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def leader_of(status):
    return int(re.search(r"Node (\d) leads", status)[1])


# ---- on a terminal ----

def test_a_person_writes_by_telnet_kills_the_leader_and_brings_it_back(environment, dev, port):
    with Terminal(environment, "kvd", "dev", "--port", port, "--leader-priority", 0, "--election-timeout", "3s") as terminal:
        terminal.expect(rf"telnet 127\.0\.0\.1 {port} ")
        terminal.expect(r"Node \d stands for election \(term \d\)\.")
        old = int(terminal.expect(r"Node (\d) leads \(term \d\)\.")[1])
        terminal.expect(rf"The cluster is ready: redis://127\.0\.0\.1:{port + 40}\r\n")
        with Terminal(environment, "telnet", "127.0.0.1", port + old - 1) as telnet:
            telnet.expect("Escape character")
            for typed, reply in (("SET k v", r"\+OK"), ("GET k", r"\$1\r*\nv"), ("DEL k", ":1"), ("GET k", r"\$-1"), ("SET kept 1", r"\+OK"),
                                 ("HELP", "-ERR unknown command 'HELP'.*Try SET key value")):
                telnet.type(typed + "\n")
                telnet.expect(reply)
        with Terminal(environment, "telnet", "127.0.0.1", port + old % 3) as telnet:
            telnet.expect("Escape character")
            telnet.type("GET k\n")
            telnet.expect(rf"-MOVED \d+ 127\.0\.0\.1:{port + old - 1}")

        terminal.type("kill leader\n")
        terminal.expect(rf"Node {old} was killed\.")
        terminal.expect(r"Node \d stands for election")
        new = int(terminal.expect(r"Node (\d) leads \(term \d+\)\.")[1])
        terminal.expect(r"Nothing could be written for (\d+ ms|[\d.]+ s)\.")
        with Connection(f"127.0.0.1:{port + new - 1}") as connection:
            assert new != old and connection.command("INCR", "kept") == 2
        terminal.type("restart\n")
        terminal.expect(rf"Node {old} starts again\.")
        terminal.expect(rf"Node {old} has caught up, and follows node {new}\.")
        terminal.expect(r"The cluster is healthy again\.")

        terminal.type("SET k v\n")
        terminal.expect("Those of Redis go to one of its ports")
        terminal.type("\x03")
        terminal.expect("The cluster has stopped")
        assert terminal.process.wait(30) == 0
    assert not os.listdir(environment["TMPDIR"])


def test_pasted_lines_are_carried_out_in_their_order(environment, port):
    with Terminal(environment, "kvd", "dev", "--port", port) as terminal:
        terminal.type("wait\nkill leader\nwait\nstatus\nrestart\nwait\nstatus\n\x04")
        for pattern in "The cluster is ready", "was killed", "is down", "The gateway takes writes", "starts again", "healthy again", "takes writes":
            terminal.expect(pattern)
        assert terminal.process.wait(30) == 0


def test_as_a_job_in_the_background_it_leaves_the_terminal_to_the_shell(environment, dev, port):
    with Terminal({**environment, "PS1": "> "}, "bash", "--norc", "-i") as shell:
        shell.type(f"kvd dev --port {port} &\n")
        shell.expect("The cluster is ready")
        try:
            shell.type("sleep 0.5\necho $((6 * 7))\n")
            shell.expect("42")
            assert dev("status", "--port", port).returncode == 0
        finally:
            shell.type("kill -9 %1; echo $((7 * 8))\n")
            shell.expect("56")


@pytest.mark.parametrize("key", ["\x03", "\x1c"], ids=["Ctrl-C", "Ctrl-backslash"])
def test_a_key_ends_the_command_and_the_data_is_removed(environment, key):
    with Terminal(environment, "kvd", "dev", "--nodes", 1, "--", "sh", "-c", "ulimit -c 0; echo begun; exec sleep 60") as terminal:
        terminal.expect("begun")
        terminal.type(key)
        assert terminal.process.wait(30) == (-signal.SIGINT if key == "\x03" else 128 + signal.SIGQUIT)  # so Ctrl-C ends a shell's loop
    assert not os.listdir(environment["TMPDIR"])


# ---- for scripts ----

def test_the_next_cluster_can_start_as_soon_as_quit_returns(environment, dev, scratch, port):
    with contextlib.ExitStack() as stack:
        for count in range(1, 4):
            stack.enter_context(started(environment, "--port", port, "--data", f"{scratch}/data"))
            assert dev("wait", "--port", port).returncode == 0
            with Connection(f"127.0.0.1:{port + 40}") as gateway:
                assert gateway.command("INCR", "n") == count
            assert dev("quit", "--port", port).returncode == 0
    assert "ends with its command" in dev("--nodes", 1, "--", "kvd", "dev", "quit").stderr


def test_it_outlives_a_kill_of_all_nodes_but_ends_when_all_are_stopped(environment, dev, scratch, port):
    with started(environment, "--port", port, "--nodes", 1, "--data", scratch) as process:
        assert dev("wait", "--port", port).returncode == 0
        os.kill(int(Path(scratch, "node1.pid").read_text()), signal.SIGKILL)
        wait_until(lambda: "Node 1 is down" in dev("status", "--port", port).stdout, 30, "its end")
        assert dev("restart", "--port", port).returncode == dev("wait", "--port", port).returncode == 0
        os.kill(int(Path(scratch, "node1.pid").read_text()), signal.SIGTERM)
        assert process.wait(60) == 1


def test_a_leader_counts_only_when_most_nodes_follow_it_again(dev):
    """The leader does not notice that it is alone for a moment."""
    program = """if 1:
        import os, redis, subprocess, time
        order = lambda *words: subprocess.run(["kvd", "dev", *words], check=True, capture_output=True, text=True).stdout
        leader = order("status").split(" leads")[0][-1]
        first, second = sorted(set("123") - {leader})
        order("kill", first), order("kill", second), order("restart", first)
        while subprocess.run(["kvd", "dev", "status"], capture_output=True).returncode:
            pass
        node = redis.Redis("127.0.0.1", int(os.environ["KVD_DEV_FIRST_PORT"]) + int(first) - 1)
        print(b"leader_id:0" not in node.execute_command("RAFT", "STATUS"))
    """
    assert dev("--election-timeout", "10s", "--", sys.executable, "-c", program).stdout == "True\n"


def test_a_script_freezes_wakes_and_restarts(environment, dev, port):
    def order(*words):
        done = dev(*words, "--port", port)
        return done.returncode, done.stdout + done.stderr

    with started(environment, "--port", port, "--leader-priority", 0) as process:
        assert order("wait") == (0, "")
        old = leader_of(order("status")[1])
        begun = time.monotonic()
        assert order("freeze", "leader")[0] == order("wait")[0] == 0
        waited = time.monotonic() - begun
        code, status = order("status")
        assert code == 0 and leader_of(status) != old and f"Node {old} is frozen" in status
        assert order("freeze", old) == (1, f"Node {old} is frozen already.\n")
        assert order("kill", old % 3 + 1)[0] == 0
        assert order("status")[0] == order("wait")[0] == order("kill", "leader")[0] == 1
        assert order("kill", 4) == (1, "There is no node 4.\n")
        assert order("kill")[0] == order("murder", 1)[0] == 2
        assert order("wake")[0] == order("restart")[0] == order("wait")[0] == order("restart", "gateway")[0] == order("wait")[0] == 0
        with Connection(f"127.0.0.1:{port + 40}") as gateway:
            assert gateway.command("SET", "k", "v") == "OK"
        assert order("quit")[0] == 0
        story = process.communicate(timeout=60)[0]
    assert process.returncode == 0
    number, unit = re.search(r"is frozen.*?Nothing could be written for ([\d.]+) (m?s)", story, re.DOTALL).groups()
    assert 0.5 < float(number) / (1000 if unit == "ms" else 1) < waited + 0.06
    assert "Nothing can be written until most nodes run again." in story


def test_a_settled_cluster_gets_no_commands_from_it(dev):
    done = dev("--election-timeout", "5s", "--", "sh", "-c", "kvcli config resetstat; sleep 1; kvcli info commandstats")
    assert "cmdstat_config" in done.stdout and "cmdstat_raft" not in done.stdout, done


def test_the_preferred_leader_takes_the_lead_back(environment, dev, port):
    with started(environment, "--port", port):
        assert [dev(*words.split(), "--port", port).returncode for words in ("wait", "kill 1", "wait", "restart 1")] == [0] * 4
        wait_until(lambda: "Node 1 leads" in dev("status", "--port", port).stdout, 60, "node 1", 0.2)


# ---- while nobody reads ----

def fill(file):
    """Through a description of its own, so that the writes of kvd dev would still wait."""
    own = os.open(f"/proc/self/fd/{file}", os.O_WRONLY | os.O_NONBLOCK)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(own, b"\n")
    os.close(own)


@pytest.fixture(params=["pipe", "socket", "stopped terminal", "full terminal"])
def unread(request):
    """An output that takes nothing more."""
    if request.param == "pipe":
        reader, writer = os.pipe()
        fill(writer)
    elif request.param == "socket":
        ours, theirs = socket.socketpair()
        with contextlib.suppress(BlockingIOError):
            while True:
                theirs.send(b"\n" * 100, socket.MSG_DONTWAIT)
        reader, writer = ours.detach(), theirs.detach()
    else:
        reader, writer = pty.openpty()
        if request.param == "stopped terminal":
            termios.tcflow(writer, termios.TCOOFF)
        else:
            fill(writer)
            os.read(reader, 100)  # poll() may see room, but not for all
    yield writer
    os.close(reader)
    os.close(writer)


@pytest.mark.parametrize("command, code", [((), 0), (("--", "sleep", 200), 128 + signal.SIGTERM)], ids=["stdout", "stderr"])
def test_it_takes_commands_and_signals_though_nobody_reads(environment, dev, port, unread, command, code):
    with started(environment, "--port", port, "--verbose", *command, stdout=unread, stderr=unread) as process:
        assert [dev(*words.split(), "--port", port).returncode for words in ("wait", "kill leader", "wait")] == [0] * 3
        assert not fcntl.fcntl(unread, fcntl.F_GETFL) & os.O_NONBLOCK, "the shell and the command share it"
        process.terminate()
        assert process.wait(30 * PATIENCE) == code
    assert not os.listdir(environment["TMPDIR"])


def test_a_start_that_fails_ends_though_nobody_reads_why(environment, port):
    reader, writer = os.pipe()
    with open(reader), open(writer, "w"), socket.create_server(("127.0.0.1", port)):
        fill(writer)
        with started(environment, "--port", port, stderr=writer) as process:
            assert process.wait(30 * PATIENCE) == 1


def test_a_late_reader_gets_the_newest_lines_and_is_told_of_the_rest(environment, dev, port):
    """Each "help" on the terminal prints over 500 bytes, and the backlog takes 1 MiB."""
    keyboard, terminal = pty.openpty()
    with open(keyboard, "wb", buffering=0) as keys, open(terminal), started(environment, "--port", port, "--nodes", 1, stdin=terminal) as process:
        termios.tcsetattr(terminal, termios.TCSANOW, [*(modes := termios.tcgetattr(terminal))[:3], modes[3] & ~termios.ECHO, *modes[4:]])
        for line in [b"wait\n", *[b"help\n"] * 2500, b"kill 1\n"]:
            keys.write(line)
        wait_until(lambda: "Node 1 is down" in dev("status", "--port", port).stdout, 60, "the last command")
        lines = []
        while "Node 1 was killed" not in (line := process.stdout.readline()):
            assert line
            lines.append(line)
    assert lines[0].startswith("A kvd cluster") and lines.count("Lines are missing here, because nobody read them.\n") == 1
    assert 900 < sum(line.startswith("WHO is") for line in lines) < 2000


def test_it_ends_when_its_reader_has_gone(environment, dev, port):
    with started(environment, "--port", port) as process:
        assert dev("wait", "--port", port).returncode == 0
        process.stdout.close()
        dev("kill", 2, "--port", port)
        assert process.wait(30 * PATIENCE) == 0


# ---- around a command ----

@pytest.mark.parametrize("script, code", [("exit 0", 0), ("exit 7", 7), ("kill -TERM $$", 143)])
def test_it_ends_with_the_code_of_its_command_and_leaves_nothing(environment, dev, script, code):
    done = dev("--", "sh", "-c", f'kvcli -u "$REDIS_URL" set k v; kvcli get k; cat "$TMPDIR"/*/node*.pid; {script}')
    ok, value, *pids = done.stdout.split()
    assert (done.returncode, ok, value, len(pids)) == (code, "OK", "v", 3)
    assert not any(map(is_alive, pids)) and not os.listdir(environment["TMPDIR"])


def test_a_command_that_cannot_run_gives_the_codes_of_a_shell(dev, scratch):
    assert dev("--nodes", 1, "--", "no-such-program").returncode == 127
    assert dev("--nodes", 1, "--", scratch).returncode == 126


def test_the_command_gets_a_signal_and_can_still_use_the_cluster(environment):
    script = "trap 'kvcli set k v; exit 9' TERM; echo begun; for i in $(seq 600); do sleep 0.1; done"
    with started(environment, "--nodes", 1, "--", "sh", "-c", script, stderr=subprocess.DEVNULL) as process:
        assert process.stdout.readline() == "begun\n"
        process.terminate()
        assert process.communicate(timeout=60)[0] == "OK\n" and process.returncode == 9


def test_eight_run_side_by_side_each_with_its_own_data(environment, scratch):
    script = f'kvcli incr n; echo "$REDIS_URL"; touch {scratch}/$$.up; until [ "$(ls {scratch}/*.up | wc -l)" = 8 ]; do sleep 0.1; done; kvd dev kill 3'
    with contextlib.ExitStack() as stack:
        processes = [stack.enter_context(started(environment, "--", "sh", "-c", script, stderr=subprocess.DEVNULL)) for _ in range(8)]
        counts, urls = zip(*(process.communicate(timeout=120 * PATIENCE)[0].split() for process in processes))
    assert [process.returncode for process in processes] == [0] * 8 and set(counts) == {"1"} and len(set(urls)) == 8


def test_all_die_with_it_even_if_they_are_frozen(environment):
    script = "kvd dev freeze 2; kvd dev freeze gateway; kvd dev status; echo process $$.; echo end; kill -STOP $$"
    with started(environment, "--", "sh", "-c", script, stderr=subprocess.DEVNULL) as process:
        pids = re.findall(r"process (\d+)\.", "".join(iter(process.stdout.readline, "end\n")))
        assert len(pids) == 5 and all(map(is_alive, pids))
        process.kill()
        wait_until(lambda: not any(map(is_alive, pids)), 10, "their end")


def listening_hosts(port):
    lines = subprocess.check_output(["ss", "-Hltn"], text=True).splitlines()
    addresses = [line.split()[3].rsplit(":", 1) for line in lines]
    return {kind: {host for host, number in addresses if int(number) - port in offsets} for kind, offsets in (("clients", range(57)), ("bus", range(10000, 10003)))}


@pytest.mark.parametrize("flags, host", [((), "127.0.0.1"), (("--bind", "127.0.0.2"), "127.0.0.2")])
def test_it_listens_only_where_it_is_told_to(environment, dev, port, flags, host):
    with started({**environment, **OF_IMAGE}, "--port", port, *flags):
        assert dev("wait", "--port", port).returncode == 0
        assert listening_hosts(port) == {"clients": {host}, "bus": {"127.0.0.1"}}


@needs_root
@pytest.mark.parametrize("flags, answer", [((), "PONG"), (("--protected-mode", "yes"), "DENIED")])
def test_it_serves_other_machines_if_it_listens_for_them(dev, flags, answer):
    """In a network of its own, where 192.0.2.1 stands for another machine. The client asks the gateway."""
    enter = 'ip link set lo up && ip address add 192.0.2.1/32 dev lo && exec "$@"'
    done = dev("--nodes", 1, "--port", 7000, "--bind", "0.0.0.0", *flags, "--", "kvcli", "-c", "192.0.2.1:7040", "ping",
               prefix=["unshare", "--net", "sh", "-c", enter, "sh"])
    assert answer in done.stdout + done.stderr


@needs_root
@pytest.mark.parametrize("flags, mode", [(("--bind", "0.0.0.0"), "no"), (("--bind", "::1"), "yes"),
                                         (("--bind", "192.0.2.1", "--requirepass", "secret"), "yes")])
def test_protected_mode_is_off_only_where_it_would_keep_clients_out(dev, flags, mode):
    enter = 'ip link set lo up && ip address add 192.0.2.1/32 dev lo && exec "$@"'
    done = dev("--nodes", 1, *flags, "--", "kvcli", "config", "get", "protected-mode", prefix=["unshare", "--net", "sh", "-c", enter, "sh"])
    assert done.stdout.split() == ["protected-mode", mode], done.stderr


def test_kept_data_comes_back_at_other_ports(dev, scratch, port):
    data = f"{scratch}/kept data/here"
    assert dev("--data", data, "--nodes", 5, "--port", port, "--", "kvcli", "set", "k", "v").returncode == 0
    assert dev("--data", data, "--", "kvcli", "get", "k").stdout == "v\n"
    assert "has the data of 5 nodes" in dev("--data", data, "--nodes", 3, "--", "true").stderr
    assert "another kvd dev uses" in dev("--data", data, "--", "kvd", "dev", "--data", data, "--", "true").stderr


def test_kept_data_starts_without_a_node_that_has_lost_its_folder(dev, scratch):
    assert dev("--data", scratch, "--", "kvcli", "set", "k", "v").returncode == 0
    shutil.rmtree(f"{scratch}/node3")
    done = dev("--data", scratch, "--", "kvcli", "get", "k")
    assert done.stdout == "v\n" and "Node 3" in done.stderr


@needs_root
def test_more_runs_than_blocks_of_ports_follow_each_other(dev):
    """Closed connections keep their ports for a minute. In a network of its own, no other test meets those."""
    loop = 'ip link set lo up && for i in $(seq 130); do "$@" || exit; done'
    assert dev("--nodes", 1, "--", "kvcli", "quit", prefix=["unshare", "--net", "sh", "-c", loop, "sh"]).returncode == 0


def test_a_cache_is_declared_with_flags_and_variables(dev):
    policy = ("--maxmemory-policy", "allkeys-lru")
    done = dev(*policy, "--json", "no", "--", "kvcli", "config", "get", "cache-databases", "json", KVD_CACHE_DATABASES="1")
    assert done.stdout.split() == ["cache-databases", "1", "json", "no"] and "policy-without-cache" not in done.stderr, done
    done = dev(*policy, "--", "echo", "ran")
    assert done.returncode != 0 and done.stdout == "" and "--cache-databases 0" in done.stderr, done


def test_a_password_reaches_the_gateway_and_the_url(dev):
    program = "import os, redis; print(redis.from_url(os.environ['REDIS_URL']).incr('n'), flush=True); os.system('kvcli get n')"
    done = dev("--requirepass", "p@ss/ w%41", "--", sys.executable, "-c", program)
    assert done.stdout == "1\n1\n" and "w%41" not in done.stderr


@pytest.mark.parametrize("words, problem", [
    ("--nodes 8", "from 1 to 7"), ("--port 55534", "from 1 to 55533"), ("--bind nowhere", "not an IP address"), ("--data", "needs a value"),
    ("--faults --nodes 2", "three nodes or more"), ("--seed 1", "is for --faults"), ("--", "a command must follow"), ("--id 4", "kvd dev sets it"),
    ("--listen 127.0.0.1:1", "Use --port and --bind"),
    ("--maxmemori 1mb", 'Did you mean "maxmemory"'), ("pytest", "kvd dev -- PROGRAM"), ("--faults pytest", "put -- before it")])
def test_wrong_use_is_named(environment, dev, words, problem):
    done = dev(*words.split())
    assert done.returncode == 2 and problem in done.stderr and not os.listdir(environment["TMPDIR"]), done


@pytest.mark.parametrize("name, value", [
    ("KVD_GATEWAY_LISTEN", "127.0.0.1:1"), ("KVD_GATEWAY_NODES", "127.0.0.1:1"), ("KVD_GATEWAY_LOG_FORMAT", "json"), ("KVD_LOG_FORMAT", "json"),
    ("KVD_ID", "4"), ("KVD_DATA", "elsewhere"), ("KVD_ADMIN_SOCKET", "socket"), ("KVD_CLUSTER", "1=127.0.0.1:1"),
    ("KVD_MEMBER_ADDRESSES", "1=127.0.0.1:1"), ("KVD_JOIN", "127.0.0.1:1"), ("KVD_GATEWAY_STATE_FILE", "state"),
    *((f"KVD_{kind}LISTEN", "127.0.0.1:1") for kind in ("", "BUS_", "PLAIN_", "HTTP_", "SENTINEL_", "ROLE_"))])
def test_a_variable_that_it_would_override_is_refused(dev, name, value):
    done = dev("--", "echo", "ran", **{name: value})
    assert (done.returncode, done.stdout) == (2, "") and re.search(f"{name}: .* cannot be given", done.stderr), done


@pytest.mark.parametrize("name", ["KVD_CONFIG", "KVD_GATEWAY_CONFIG"])
def test_so_is_a_line_of_a_file(dev, scratch, name):
    Path(scratch, "settings").write_text("listen 127.0.0.1:1\n")
    done = dev("--", "true", **{name: f"{scratch}/settings"})
    assert done.returncode == 2 and "settings:1: listen: cannot be given" in done.stderr, done


def test_the_other_variables_are_obeyed(dev):
    script = "kvcli config get leader-priority; until kvcli raft status | grep shop; do sleep 0.1; done"
    done = dev("--nodes", 1, "--verbose", "--", "timeout", 20, "sh", "-c", script, KVD_GATEWAY_NAME="shop", KVD_LEADER_PRIORITY="7", KVD_LOG_LEVEL="warning")
    assert done.returncode == 0 and done.stdout.split()[:2] == ["leader-priority", "7"], done
    assert "The gateway: level=info" in done.stderr and "Node 1: level=info" not in done.stderr and "Node 1 leads" in done.stderr
    done = dev("--nodes", 1, "--verbose", "--", "true", KVD_GATEWAY_LOG_LEVEL="error")
    assert done.returncode == 0 and "The gateway: level=info" not in done.stderr and "Node 1: level=info" in done.stderr


def test_a_start_that_fails_says_why_and_runs_no_command(environment, dev, port):
    with socket.create_server(("127.0.0.1", port + 21)):
        taken = dev("--port", port, "--", "echo", "ran")
    assert (taken.returncode, taken.stdout) == (1, "") and f"port {port + 21} is taken" in taken.stderr
    refused = dev("--secret-file", "/no/such/file", "--", "echo", "ran")
    assert (refused.returncode, refused.stdout) == (1, "") and "/no/such/file" in refused.stderr and not os.listdir(environment["TMPDIR"])


@needs_root
def test_any_user_can_run_it_and_others_cannot_give_it_orders(environment, dev, scratch, port):
    os.remove(f"{scratch}/bin/kvd")
    shutil.copy(kvd_binary(), f"{scratch}/bin/kvd")
    os.chmod(scratch, 0o755)
    os.chmod(environment["TMPDIR"], 0o1777)
    as_nobody = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]
    assert dev("--", "kvd", "dev", "kill", "leader", prefix=as_nobody).returncode == 0
    refused = dev("--nodes", 1, "--", *as_nobody, "kvd", "dev", "kill", 1)
    assert refused.returncode == 1 and "Another user runs this cluster" in refused.stderr and "killed" not in refused.stderr


@needs_root
def test_only_temporary_data_may_lie_on_an_overlay(dev, scratch):
    mount = (f"cd {scratch} && mount -t tmpfs -o size=64m none tmp && mkdir tmp/lower tmp/upper tmp/work tmp/all && "
             'mount -t overlay -o lowerdir=tmp/lower,upperdir=tmp/upper,workdir=tmp/work none tmp/all && TMPDIR=tmp/all exec "$@"')
    on_overlay = ["unshare", "--mount", "sh", "-c", mount, "sh"]
    assert dev("--", "kvcli", "set", "k", "v", prefix=on_overlay).stdout == "OK\n"
    kept = dev("--data", "tmp/all/data", "--", "true", prefix=on_overlay)
    assert kept.returncode == 1 and "lies on overlayfs" in kept.stderr


# ---- faults ----

def faults_of(environment, seed):
    """The first four, and all that it has said."""
    lines = []
    with started(environment, "--faults", "--seed", seed, "--", "sleep", 200) as process:
        while sum("healthy" in line for line in lines) < 4:
            lines.append(process.stdout.readline())
            assert lines[-1], lines
        process.terminate()
        return re.findall(r"An outage|was killed|is frozen|is asked to stop", "".join(lines)), "".join(lines) + process.stdout.read()


def test_faults_strike_only_a_healthy_cluster_and_a_seed_repeats_them(environment):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        (faults, story), (again, _) = pool.map(faults_of, [environment] * 2, [5, 5])
    assert faults == again and len(set(faults)) == 4
    leader, is_healthy, in_outage = None, True, 0
    for line in story.splitlines():
        if match := re.search(r"Node (\d) (still )?leads", line):
            leader = match[1]
        if "An outage of 7 s begins" in line:
            assert is_healthy, story
            is_healthy, in_outage = False, 2
        elif match := re.search(r"s  (.*) (was killed|is frozen|is asked to stop)\.", line):
            assert in_outage or is_healthy and match[1] == f"Node {leader}", story
            is_healthy, in_outage = False, max(0, in_outage - 1)
        is_healthy |= "healthy again" in line
    assert re.search(r"The leader was killed \d times?, frozen \d times?, and restarted \d times?\. There was 1 whole outage\.\n.*--seed 5 repeats", story)
    assert "Not tried: an outage of over 7 s, a gateway that dies" in story.splitlines()[-1]


def read_up_to_an_outage(process):
    for line in process.stdout:
        if "Nothing can be written" in line:
            return
    raise AssertionError("there was no outage")


@pytest.mark.parametrize("nodes", [3, 4])
def test_an_outage_outlasts_a_timeout_of_five_seconds_and_wait_waits_for_its_end(environment, dev, port, nodes):
    with started(environment, "--faults", "--nodes", nodes, "--port", port, "--seed", OUTAGE_FIRST) as process:
        read_up_to_an_outage(process)
        with Connection(f"127.0.0.1:{port + 40}", 60) as gateway:
            gateway.send("INCR", "n")
            assert dev("wait", "--port", port).returncode == 0
            assert gateway.read_reply() == 1
        process.terminate()
        story = process.stdout.read()
    assert float(re.search(r"The longest time without writes was ([\d.]+) s", story)[1]) > 6
    assert "Not tried" in story.splitlines()[-1]


def test_a_run_that_ends_in_an_outage_does_not_count_it(environment):
    with started(environment, "--faults", "--seed", OUTAGE_FIRST, "--", "sleep", 200) as process:
        read_up_to_an_outage(process)
        process.terminate()
        story = process.stdout.read()
        assert process.wait(60) == 128 + signal.SIGTERM and not os.listdir(environment["TMPDIR"])
    assert "There were 0 whole outages" in story
    assert "Not tried: a killed leader, a frozen leader, a restarted leader, a whole outage of 7 s, " in story.splitlines()[-1]


def test_it_says_when_there_was_no_fault(dev):
    *_, first, last = dev("--faults", "--", "true").stderr.splitlines()
    assert "There was no fault" in first and "Not tried: a killed leader" in last
