"""kvd-setup rotate, by the lines of the manual, while an application counts through a gateway."""
import re
import time
from pathlib import Path

import debian
import pytest
from installed import SOCKET, acl, eventually, kvcli, load, snapshot
from manual import LOGIN, commands, execute, follow, voters
from test_secure_cluster import fixture_installed, form, refusal

__all__ = ["fixture_installed"]

PAGE = "security.md"
pytestmark = pytest.mark.parametrize("system", ["bookworm"], indirect=True)


def rotate(machine, words, invitation=""):
    return machine.run("sh", "-c", f"cd /root; kvd-setup rotate {words}", stdin=invitation).stderr


def refuses(machine, words, invitation=""):
    before = snapshot(machine)
    said = refusal(machine, f"cd /root; kvd-setup {words}", invitation)
    assert snapshot(machine) == before, said
    return said


def stays(machine, words):
    before = snapshot(machine)
    said = rotate(machine, words)
    assert snapshot(machine) == before, said
    return said


def make_ca(machine, name, issuer="", extension=""):
    """NAME.key and NAME.crt in /root."""
    folder = machine.root / "root"
    debian.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", f"/CN={name}",
               "-keyout", folder / f"{name}.key", "-out", folder / f"{name}.crt", *(["-addext", extension] if extension else []),
               *(["-CA", folder / f"{issuer}.crt", "-CAkey", folder / f"{issuer}.key"] if issuer else []))


def read(machine, name):
    return Path(machine.root, "etc/kvd", name).read_text(encoding="utf-8").strip()


def links(member):
    return re.findall(r"self=no.*bus_secret=(\w*)", kvcli(member, "RAFT", "STATUS"))


def restart(member):
    member.shell("systemctl restart kvd")
    eventually(lambda: "yes" in links(member) and "default" in kvcli(member, "ACL", "USERS"), f"{member.name} does not come back")


def test_the_manuals_rounds_under_load(installed):
    nodes = installed()
    url = form(nodes)
    first, *_, app = nodes.values()
    members = list(nodes.values())[:3]
    names = ("secret", "ca.key", "ca.crt", "admin.env")
    old, users = [read(first, name) for name in names], acl(first, "USERS")
    first.shell("cp /etc/kvd/ca.crt /etc/kvd/admin.env /root")
    first.shell("kvd-setup invite")  # it is withdrawn
    with load(app, url):
        for heading in ("Rotate the cluster secret", "Rotate the CA", "Rotate the administrator's password"):
            follow(nodes, PAGE, heading)  # once: the ship of Theseus runs each line twice
        time.sleep(11)  # links that an old key has made would end now
    new = [read(first, name) for name in names]
    assert not set(old) & set(new) and acl(first, "USERS") == users
    assert read(app, "ca.crt") == new[2] and new[2].count("BEGIN") == 1
    for member in members:
        assert [read(member, name) for name in names[:3]] == new[:3] and links(member) == ["yes", "yes"]
        assert kvcli(member, "--raw", "CONFIG", "GET", "old-secret-file") == "old-secret-file"
        assert "certificate" in refusal(first, f"{LOGIN}; kvcli -h {member.address} -p 7443 --tls --cacert /root/ca.crt ping")
        assert "no key is changed" in rotate(member, "secret") and "is finished" in rotate(member, "ca")
    assert "WRONGPASS" in refusal(first, ". /root/admin.env; kvcli get count")
    members[1].shell("cat > /etc/kvd/admin.env", stdin=new[3])
    assert "--again" in stays(members[1], "password")
    keys = [new[0], new[1].split("\n")[2], re.search("AUTH=(.*)", new[3])[1]]
    for machine in nodes.values():
        assert machine.shell("k=$(cat); journalctl -o cat | grep -F \"$k\"; grep -rlF \"$k\" /var/lib/kvd/ /run/kvd*", stdin="\n".join(keys),
                             check=False) == ""
    for member in members:
        restart(member)
    app.shell("systemctl restart kvd-gateway")
    with load(app, url):
        execute(nodes, "node1", "kvcli status")


def test_wrong_machines_missing_machines_and_a_theft(installed):
    nodes = installed()
    first, second, third, app = nodes.values()
    assert "kvd-setup init" in refuses(first, "rotate secret")
    app.shell("kvd-setup start")
    assert all("by hand" in refuses(app, f"rotate {kind}") for kind in ("secret", "ca", "password"))
    form(nodes)
    assert all("only a gateway" in refuses(app, f"rotate {kind}") for kind in ("secret", "password"))
    assert "does not have the administrator's password" in refuses(second, "rotate password")
    assert "no member has begun" in refuses(second, "rotate secret", first.shell("kvd-setup invite"))
    assert "nothing is changed" in refuses(first, "rotate ca --ca-cert /etc/hostname --ca-key /etc/hostname")
    assert "has this key already" in refuses(first, "rotate ca --ca-cert /etc/kvd/ca.crt --ca-key /etc/kvd/ca.key")

    third.shell("systemctl stop kvd")
    assert "kvcli remove 3" in rotate(first, "secret")
    assert "has begun a rotation" in refuses(second, "rotate secret")
    assert "has no new key" in refuses(second, "rotate secret", second.shell("kvd-setup invite"))
    invitation = first.shell("kvd-setup invite")
    assert "not a whole one" in refuses(second, "rotate secret", invitation[:-9])
    assert "withdrawn" in refuses(second, "rotate secret", re.sub(r"(name .*:)\w+", r"\g<1>00000000", invitation))
    assert "changing its keys" in refuses(app, "join", second.shell("kvd-setup invite"))
    assert "-key" not in first.shell("kvd-setup invite --role gateway")
    first.shell("systemctl restart kvd")
    eventually(lambda: "old" in links(first) and "default" in kvcli(second, "ACL", "USERS"), "it does not come back with both secrets")
    assert "kvcli remove 3" in rotate(second, "secret", "\ufeff" + invitation.replace("\n", " \r\n\t"))
    assert read(second, "old-secret") == read(third, "secret")

    follow(nodes, PAGE, "After a theft")
    assert "invitation" not in acl(first, "USERS")
    assert "node 2" in rotate(first, "secret") and "is finished" in rotate(second, "secret")

    make_ca(first, "company", extension="nameConstraints=critical,permitted;IP:10.215.0.0/255.255.0.0,permitted;DNS:node1")
    make_ca(first, "own", "company")
    first.shell("cd /root; cat own.key company.crt own.crt | sed 's/$/\\r/' > both.pem")
    app.shell("systemctl stop kvd-gateway")
    old_keys = [read(member, "ca.key") for member in (first, second)]
    rotate(first, "ca --ca-cert both.pem --ca-key own.key")
    assert "PRIVATE" not in read(first, "ca.crt")
    assert "kvcli ACL DELUSER gateway:" in rotate(second, "ca", first.shell("kvd-setup invite"))
    app.shell("systemctl start kvd-gateway")
    assert "--role gateway" in rotate(first, "ca") and [read(member, "ca.key") for member in (first, second)] == old_keys
    assert "only a gateway" in refuses(app, "rotate ca", first.shell("kvd-setup invite"))
    rotate(app, "ca", first.shell("kvd-setup invite --role gateway"))
    assert "signs with the new CA" in rotate(first, "ca")
    restart(first)
    restart(second)
    said = rotate(second, "ca")
    assert "on node 1" in said and "--role gateway" not in said  # the gateway would refuse
    assert "--role gateway" in rotate(first, "ca")
    rotate(app, "ca", second.shell("kvd-setup invite --role gateway"))
    assert read(app, "ca.crt") == first.shell("cat /root/own.crt /root/company.crt").strip()
    third.shell("rm -r /var/lib/kvd/*; kvd-setup join", stdin=first.shell("kvd-setup invite"))
    eventually(lambda: voters(first) == 3, "no new member can join")
    assert first.shell(f"echo 127.0.1.1 node1 >> /etc/hosts; {LOGIN}; kvcli -h node1 -p 7443 ping") == "PONG\n"
    for name in "both.pem", "own.key":
        third.shell(f"cat > /root/{name}", stdin=first.shell(f"cat /root/{name}") + "\n\n")
    assert all("no key is changed" in stays(third, words) for words in ("secret", "ca", "ca --ca-cert both.pem --ca-key own.key"))

    make_ca(first, "next", "company")
    first.shell("cd /root; cat company.crt >> next.crt")
    assert "same root" in rotate(first, "ca --again --ca-cert next.crt --ca-key next.key")
    for name, command in commands(PAGE, "Rotate the CA")[1:]:
        execute(nodes, name, command)
    assert {read(machine, "ca.crt") for machine in nodes.values()} == {first.shell("cat /root/next.crt").strip()}
    execute(nodes, "node1", "kvcli status")


def interrupt_everywhere(machine, words, invite=lambda: ""):
    """Kills the command at the first change that it makes, then at the second one, and so on, until it ends by itself."""
    machine.shell("""mkdir -p /root/bin; cd /root/bin; for program in mv sync; do
        printf '#!/bin/sh\\n/bin/%s "$@" || exit\\necho "$*" | sha256sum | grep -qxFf /root/seen && exit\\n' $program > $program
        echo 'echo "$*" | sha256sum >> /root/seen; kill -KILL $(cat /root/pid)' >> $program; chmod +x $program; done; : > /root/seen""")
    for count in range(30):
        result = machine.run("sh", "-c", f"echo $$ > /root/pid; PATH=/root/bin:$PATH exec kvd-setup rotate {words}", stdin=invite(), check=False)
        if result.returncode not in (-9, 137):
            assert result.returncode == 0 and count > 0, result.stderr
            return result.stderr
        machine.shell("kvd --config /etc/kvd/kvd.conf --data /var/lib/kvd --check-config")
    raise AssertionError("it does not end")


def test_interruptions_a_standby_and_two_that_begin_at_once(installed):
    first, second, far, _ = installed().values()
    first.shell("kvd-setup init")
    second.shell("kvd-setup join", stdin=first.shell("kvd-setup invite"))
    far.shell("kvd-setup join", stdin=first.shell("kvd-setup invite --role standby"))
    first.shell("kvd-setup join", stdin=first.shell("kvd-setup invite --role gateway"))
    eventually(lambda: voters(first) == 2 and links(far) == ["yes", "yes"], "no standby")
    make_ca(first, "narrow", extension=f"nameConstraints=critical,permitted;IP:{first.address}/255.255.255.255")
    assert f"can be made for {second.address}" in refuses(first, "rotate ca --ca-cert narrow.crt --ca-key narrow.key")
    for kind, file in (("secret", "secret"), ("ca", "ca.key")):
        old = read(first, file)
        interrupt_everywhere(far, kind)
        for member in (first, second):
            interrupt_everywhere(member, kind, lambda: far.shell("kvd-setup invite"))
        for member in (far, first) if kind == "ca" else (far,):
            interrupt_everywhere(member, kind)
        for member in (first, second, far):
            said = rotate(member, kind)
        assert "is finished" in said and read(first, file) == read(second, file) == read(far, file) != old
    interrupt_everywhere(first, "password")
    assert acl(first, "LIST").split("\n")[0].count("#") == 1 and first.shell(f"{LOGIN}; kvcli set a b") == "OK\n"

    # The second one claims while the first one makes its key.
    first.shell("""mkdir /root/slow; printf '#!/bin/sh\\ntouch /root/waits; timeout 60 sh -c "until [ -e /root/go ]; do sleep 0.1; done"
        exec /bin/cp "$@"' > /root/slow/cp; chmod +x /root/slow/cp
        (PATH=/root/slow:$PATH kvd-setup rotate secret --again; echo "ended with $?") > /root/said 2>&1 < /dev/null &""")
    old = read(first, "secret")
    eventually(Path(first.root, "root/waits").exists, "it does not begin")
    rotate(second, "secret --again")
    first.shell("touch /root/go")
    eventually(lambda: "ended with 1" in first.shell("cat /root/said"), "it does not give up")
    assert "at the same time" in first.shell("cat /root/said") and read(first, "secret") == old
    assert "node 2" in refuses(first, "rotate secret --again")
    assert first.shell(f"kvcli -s {SOCKET} ACL USERS | grep -c rotation:") == "2\n"
