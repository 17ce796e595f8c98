"""machines.py: three machines that run kvd as a service, and one from which they are administered: this process'.

For tests of the manual. The machines are namespaces: each has a name, an address, /etc/kvd and /var/lib of its own. build() has to
run in namespaces that are thrown away (enter()). The programs are real, but for two that need more than a namespace, and have
stand-ins: ssh gets to a machine without keys, and systemctl does to kvd what deploy/systemd/kvd.service says.
"""
import os
import shutil
import subprocess
import sys
from pathlib import Path

TREE = Path(__file__).resolve().parent.parent
NAMES = ("node1", "node2", "node3")
INSIDE = "--inside"

SSH = """#!/bin/sh
machine=${1#root@}
shift
exec ip netns exec "$machine" unshare --uts sh -c '
    hostname "$0" && mount --bind "DIRECTORY/$0" /var/lib && exec sh -c "$1"' "$machine" "$*"
"""

SYSTEMCTL = """#!/bin/sh
[ "$2" = kvd ] || exit 5
line() { sed -n "s/^$1=//p" /etc/kvd.service; }
as_kvd='setpriv --reuid kvd --regid kvd --clear-groups'
umask 077
export KVD_ELECTION_TIMEOUT=3s  # a busy machine costs no leader its role
export MAINPID=$(cat /var/lib/kvd.pid 2> /dev/null)
case $1 in
reload)
    eval "$(line ExecReload)"
    ;;
restart)
    [ -z "$MAINPID" ] || kill "$MAINPID"
    while [ -e "/proc/$MAINPID/exe" ]; do sleep 0.05; done
    $as_kvd $(line ExecStart) --check-config 2>> /var/lib/kvd.log > /dev/null || exit
    $as_kvd $(line ExecStart) < /dev/null >> /var/lib/kvd.log 2>&1 &
    echo $! > /var/lib/kvd.pid
    ;;
esac
"""


def run(*command):
    subprocess.run(command, check=True)


def enter(arguments):
    """Runs this program again, in namespaces of its own. Its exit code; 77: that is not possible here."""
    namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() != 0 or subprocess.run([*namespaces, "ip", "link", "add", "type", "bridge"], check=False).returncode:
        print("no namespaces of its own: skipped")
        return 77
    return subprocess.run([*namespaces, sys.executable, *arguments, INSIDE], check=False).returncode


def _build_programs(directory):
    programs = directory / "bin"
    programs.mkdir()
    for name in ("kvd", "kvcli"):
        shutil.copy(TREE / "build" / name, programs)
    for name, text in (("ssh", SSH), ("systemctl", SYSTEMCTL)):
        (programs / name).write_text(text.replace("DIRECTORY", str(directory)), encoding="utf-8")
        (programs / name).chmod(0o755)
    run("mount", "--bind", programs, "/usr/local/bin")
    os.environ["PATH"] = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def _build_etc(directory):
    """`ip netns exec` puts what is in /etc/netns/NAME over /etc."""
    etc = directory / "etc"
    run("cp", "-a", "/etc", etc)
    (etc / "kvd").mkdir()
    shutil.copy(TREE / "deploy" / "systemd" / "kvd.service", etc)
    with open(etc / "passwd", "a", encoding="utf-8") as users, open(etc / "group", "a", encoding="utf-8") as groups:
        users.write("kvd:x:7000:7000::/var/lib/kvd:/usr/sbin/nologin\n")
        groups.write("kvd:x:7000:\n")
    lines = ["192.0.2.1%d %s\n" % (number, name) for number, name in enumerate(NAMES, start=1)]
    (etc / "hosts").write_text("127.0.0.1 localhost\n" + "".join(lines), encoding="utf-8")
    for name in NAMES:
        (etc / "netns" / name / "kvd").mkdir(parents=True)
    run("mount", "--bind", etc, "/etc")


def _build_network():
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "machines", "type", "bridge")
    run("ip", "addr", "add", "192.0.2.1/24", "dev", "machines")
    run("ip", "link", "set", "machines", "up")
    for number, name in enumerate(NAMES, start=1):
        run("ip", "netns", "add", name)
        run("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", name)
        run("ip", "link", "set", name, "master", "machines", "up")
        run("ip", "-n", name, "addr", "add", "192.0.2.1%d/24" % number, "dev", "eth0")
        for link in ("lo", "eth0"):
            run("ip", "-n", name, "link", "set", link, "up")


def build(directory, settings):
    """Machines with these settings (a function of the name) and a cluster secret, whose services run."""
    directory.chmod(0o755)
    run("mount", "--make-rprivate", "/")
    _build_programs(directory)
    _build_etc(directory)
    _build_network()
    for name in NAMES:
        data = directory / name / "kvd"
        data.mkdir(parents=True)
        shutil.chown(data, "kvd", "kvd")
        Path("/etc/netns", name, "kvd", "kvd.conf").write_text(settings(name), encoding="utf-8")
        secret = Path("/etc/netns", name, "kvd", "secret")
        secret.write_text("the secret of these machines\n", encoding="utf-8")
        secret.chmod(0o640)
        shutil.chown(secret, "root", "kvd")
        run("ssh", name, "systemctl restart kvd")


def log_of(directory, name):
    return (directory / name / "kvd.log").read_text(encoding="utf-8", errors="replace")
