"""The manual's pages for operators, word for word, on a cluster that kvd-setup has made from the tarball."""
import contextlib
import json
import re
import shlex
import shutil
import subprocess
import sys
import time

import debian
import pytest
from installed import eventually, kvcli
from manual import LOGIN, commands, execute, follow, lines, replace_disk, section, voters
from test_secure_cluster import OWN_ARCHITECTURE, PAGE, application, form

pytestmark = pytest.mark.parametrize("system", ["bookworm"], indirect=True)
VOTERS = ("node1", "node2", "node3")
STORE = """
import http.server, sys
from object_store import StandIn
server = http.server.ThreadingHTTPServer((sys.argv[1], 9000), StandIn)
server.objects = {}
print(flush=True)
server.serve_forever()
"""


@pytest.fixture(name="tools", scope="session")
def fixture_tools(system):
    """A layer with the other programs that the pages name. It stays in the cache."""
    tools = debian.CACHE / f"{system}-tools"
    with debian.layer(debian.base(system), above=tools) as root:
        debian.inside(root, "apt-get", "install", "-y", "--no-install-recommends", "age", "zstd", "rclone", "prometheus")
        debian.inside(root, "systemctl", "mask", "prometheus")
    return [tools, debian.base(system)]


@pytest.fixture(name="nodes")
def fixture_nodes(tools, tmp_path):
    with debian.machines(tools, 5, tmp_path) as machines:
        nodes = dict(zip((*VOTERS, "app1", "far1"), machines))
        for name, machine in nodes.items():
            shutil.copy(debian.build_tarball(OWN_ARCHITECTURE), machine.root / "root")
            execute(nodes, name, quoted(PAGE, "Install on Debian and other Linux systems", "tar "))
        yield nodes


def quoted(page, heading, beginning):
    return re.search(f"`({beginning}.*?)`", section(page, heading))[1]


def administer(machine, command, **options):
    """In a directory that can hold a node's data."""
    return machine.run("bash", "-ec", f"mkdir -p /var/lib/work; cd /var/lib/work; {LOGIN}; {command}", **options).stdout


def in_background(machine, command):
    machine.run("systemd-run", "sh", "-c", f"mkdir -p /var/lib/work; cd /var/lib/work; {command}")


def test_a_standby_a_takeover_and_the_way_back(nodes):
    url, app, far = form(nodes), nodes["app1"], nodes["far1"]
    follow(nodes, "standby.md", "Add one")
    [count] = application(app, url, 0.3)
    eventually(lambda: kvcli(far, "get", "a-telling-key") == str(count), "the standby lacks writes")
    for name in VOTERS:
        nodes[name].shell("systemctl stop kvd")
    assert "acknowledged before" in follow(nodes, "standby.md", "Take over")[1]
    [later] = application(app, url, 0.1)
    assert later > count and voters(far) == 1

    steps = commands("standby.md", "Go back")
    for name in VOTERS:
        for _, command in steps[:2]:
            execute(nodes, name, command)
    for name, command in steps[2:]:
        execute(nodes, name, command)
    assert application(app, url, 0.01)[0] > later
    follow(nodes, "standby.md", "Add one")
    replaced = re.search(r"member_\d+:(?=.*standby=yes)", kvcli(nodes["node1"], "RAFT", "STATUS"))[0]
    far.shell("systemctl stop kvd && rm -rf /var/lib/kvd/*")
    follow(nodes, "standby.md", "Add one")
    eventually(lambda: replaced not in kvcli(far, "RAFT", "STATUS"), "the standby with the old disk stays")
    execute(nodes, "node1", "kvcli status")
    assert voters(far) == 3 and kvcli(far, "RAFT", "STATUS").count("standby=yes") == 1


@contextlib.contextmanager
def bucket(machine):
    """A stand-in for S3 at this machine's address. Gives the page's rclone.conf for it."""
    with subprocess.Popen(["ip", "netns", "exec", machine.namespace, sys.executable, "-B", "-c", STORE, machine.address],
                          cwd=debian.TREE / "tests/cluster/harness", stdout=subprocess.PIPE) as store:
        try:
            assert store.stdout.readline()
            settings = "\n".join(lines("object-storage.md", "Backups in object storage")).replace("AWS", "Other")
            yield f"{settings}\nenv_auth = false\nendpoint = http://{machine.address}:9000\n"
        finally:
            store.kill()


def test_a_bucket_a_flush_and_restores_from_both(nodes):
    form(nodes)
    first, new = nodes["node1"], nodes["far1"]
    with bucket(nodes["app1"]) as settings:
        for machine in first, new:
            machine.shell("mkdir -p /etc/kvd; cat > /etc/kvd/rclone.conf", stdin=settings)
        for name, command in commands("object-storage.md", "Turn it on"):
            execute(nodes, name, command.replace("my-bucket", "bucket"))
        [archive] = lines("archive.md", "The archive: restore any moment")
        in_background(first, f"{LOGIN}; {archive}")
        eventually(lambda: first.run("sh", "-c", "ls /srv/kvd-archive/*.kvd /var/lib/kvd-archive/*.kvd", check=False).returncode == 0, "no backups")
        moment = administer(first, "kvcli set k v > /dev/null; sleep 1.5; date -u '+%F %TZ'; sleep 1").strip()
        assert kvcli(first, "flushall") == "OK"
        flushed = time.time()
        eventually(lambda: int(re.search(r"offsite_backup_ms:(\d+)", kvcli(first, "RAFT", "STATUS"))[1]) > flushed * 1000, "no upload")
        for command in lines("object-storage.md", "Restore"):
            new.shell("cd /var/lib; " + re.sub("'.*'", f"'{moment}'", command).replace("my-bucket", "bucket"))
        in_background(new, "kvd --data /var/lib/restored")
        eventually(lambda: new.shell("kvcli -s /var/lib/restored/admin.sock get k", check=False) == "v\n", "the bucket lacks the key")

        find, pull = lines("archive.md", "Undo a flush")
        [entry] = re.findall(r"entry (\d+) +FLUSHALL", administer(first, find))
        first.shell("mkdir /var/lib/tmp && mount --bind /var/lib/tmp /var/tmp")  # the machines' own is on an overlay
        administer(first, pull.replace("48213", entry))
        assert kvcli(first, "getset", "k", "later") == "v"
        verify, restore = (command.replace("48213", entry) for _, command in commands("archive.md", "Restore the whole cluster"))
        for name, command in commands("backup.md", "Restore on Debian"):
            execute(nodes, name, verify if " verify " in command else restore if " restore " in command else command)
        replace_disk(nodes, "node2")
        assert kvcli(nodes["node2"], "get", "k") == "v"
        first.shell("systemctl stop kvd-archive")  # else it waits for the bucket


def scrape(nodes):
    """A real Prometheus, with the page's settings, reaches three nodes and the gateway."""
    first, app = nodes["node1"], nodes["app1"]
    assert kvcli(first, *quoted("monitoring.md", "Prometheus", "ACL ").split()) == "OK"
    app.shell(f"echo {quoted('monitoring.md', 'Monitoring', 'http-listen 0')} >> /etc/kvd/gateway.conf; systemctl restart kvd-gateway")
    settings = "\n".join(lines("monitoring.md", "Prometheus")).replace(', "app2:8001"', "")
    first.shell("cd /etc/prometheus; cp /usr/local/share/kvd/prometheus/*alerts.yml .; cat /etc/kvd/ca.crt > kvd-ca.crt; "
                "echo a-long-password > kvd.password; cat > prometheus.yml",
                stdin=re.sub(r"(node|app)\d", lambda name: nodes[name[0]].address, settings) + "\nglobal: {scrape_interval: 1s}\n")
    in_background(first, "prometheus")
    eventually(lambda: "=> 4 " in first.shell("promtool query instant http://127.0.0.1:9090 'sum(up)'", check=False), "not all are scraped")


def test_daily_work_and_a_new_disk(nodes):
    url, first, third = form(nodes), nodes["node1"], nodes["node3"]
    [count] = application(nodes["app1"], url, 2)
    top = administer(first, *lines("monitoring.md", "Find out why it is slow"))
    assert "a-telling-key" in top and "shop" in top, top
    scrape(nodes)
    for command in lines("acl.md", "ACLs") + lines("acl.md", "A database for each team"):
        assert kvcli(first, *command.split()) == "OK"
    administer(first, *lines("troubleshooting.md", "Shrink the data files"))
    assert "cluster version" in administer(first, *lines("upgrade.md", "Finalize the upgrade"))
    check = quoted("production.md", "Check it", "kvd check").replace("DIRECTORY", "/var/lib/work")
    assert json.loads(administer(first, check + " --json", check=False))["nodes"][0]["sync_us"] > 0

    [setting] = lines("monitoring.md", "Monitoring")
    third.shell(f"echo {setting} >> /etc/kvd/kvd.conf; mkdir -p /var/lib/disk/lost+found")
    for name, command in commands(PAGE, "Replace a disk or a machine"):
        execute(nodes, name, "mount --bind /var/lib/disk /var/lib/kvd" if command.startswith("rm ") else command)
    eventually(lambda: re.findall(r"member_(\d)", kvcli(third, "RAFT", "STATUS")) == ["1", "2", "4"] and voters(third) == 3, "it does not come back")
    third.run("bash", "-c", ": > /dev/tcp/127.0.0.1/8000")

    administer(first, "age-keygen -o key.txt; age-keygen -y key.txt > recipients.txt\n" + "\n".join(lines("backup.md", "Encryption")) + "\nrm -r r1")
    assert "sound" in administer(first, *lines("backup.md", "Backup and restore"))
    restore, *starts = lines("backup.md", "Restore")
    administer(first, restore)
    for command in starts:
        in_background(first, command)
    eventually(lambda: administer(first, "kvcli -s r2/admin.sock get a-telling-key", check=False) == f"{count}\n", "the backup is not restored")


def test_automatic_ids(nodes):
    [command] = lines("membership.md", "Automatic ids")
    hosts = "".join(f"{nodes[name].address} kvd-{number}\n" for number, name in enumerate(VOTERS))
    for number, name in enumerate(VOTERS):
        nodes[name].shell(f"echo {shlex.quote(hosts)} >> /etc/hosts")
        in_background(nodes[name], "echo the-secret-of-these-nodes > secret; " + command.replace("@kvd-1", f"@kvd-{number}"))
    ask = "kvcli -s /var/lib/work/kvd-data/admin.sock set k v"
    eventually(lambda: all(nodes[name].shell(ask, check=False) == "OK\n" for name in VOTERS), "no cluster")
