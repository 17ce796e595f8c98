"""test_manual.py: the manual's commands for TLS, backups, the archive and the plain manifests, word for word."""
import base64
import http.client
import re
import secrets
import ssl

from application import Application
from machines import wait_for
from release import SMALL, TREE, load, manual

from earlier import LAST_RELEASE


def scrape(kvd):
    """As the ServiceMonitor tells Prometheus."""
    def read(key):
        return base64.b64decode(kvd.get("secret " + key["name"])["data"][key["key"]])

    [endpoint], pod = kvd.get("servicemonitor kvd")["spec"]["endpoints"], kvd.pods()["kvd-1"]
    [port] = [port["containerPort"] for port in pod["spec"]["containers"][0]["ports"] if port["name"] == endpoint["port"]]
    connection = http.client.HTTPConnection(pod["status"]["podIP"], port, timeout=30)
    connection.connect()
    if endpoint.get("scheme") == "https":
        context = ssl.create_default_context(cadata=read(endpoint["tlsConfig"]["ca"]["secret"]).decode())
        connection.sock = context.wrap_socket(connection.sock, server_hostname=endpoint["tlsConfig"]["serverName"])
    login = b":".join(read(endpoint["basicAuth"][part]) for part in ("username", "password"))
    connection.request("GET", "/metrics", headers={"Authorization": "Basic " + base64.b64encode(login).decode()})
    return connection.getresponse().read()


def expect_archive_follows(kvd):
    key = secrets.token_hex(4)
    find = f"kubectl exec deploy/kvd-archive -- kvcli archive /var/lib/kvd/archive --find {key}"
    wait_for("a deletion in the archive", lambda: kvd.ask("DEL", key) == 0 and "--before" in kvd.attempt(find).stdout)


def test_tls_in_two_steps_and_the_archive(kvd):
    kvd.install("monitoring.enabled=true,networkPolicy.enabled=true,settings.maxmemory=1000000000")
    assert kvd.ask("CONFIG", "GET", "maxmemory")[1] == b"1000000000"
    assert b"\nkvd_leader_known 1" in scrape(kvd)
    for part, rights in ("monitoring", "+info"), ("archive", "+raft|status +raft|log +raft|backup +dbsize"):
        password = secrets.token_hex(16)
        kvd.run(f"kubectl create secret generic {part} --from-literal=password={password}")
        assert kvd.ask("ACL", "SETUSER", part, "on", ">" + password, *rights.split()) == "OK"
    kvd.upgrade("monitoring.user=monitoring,monitoring.secret=monitoring,"
                "archive.enabled=true,archive.interval=1s,archive.user=archive,archive.secret=archive")
    expect_archive_follows(kvd)

    first, second = manual("TLS")
    with Application(kvd).running("TLS is offered"):
        kvd.run(first)
    kvd.has_tls = True
    kvd.run(f"kubectl delete namespace {kvd.namespace}-shop")
    kvd.ask("DEL", "counter", "waiting", "done")
    with Application(kvd).running("TLS is required"):
        kvd.run(second)
    kvd.wait_until_whole()
    assert b"\nkvd_leader_known 1" in scrape(kvd)
    ports = re.findall(r"^ *\d+: 0+:(\w+) \S+ 0A", kvd.run("kubectl exec kvd-0 -- cat /proc/net/tcp /proc/net/tcp6"), re.MULTILINE)
    assert {int(port, 16) for port in ports} == {6380, 6383, 7443, 8000, 17000, 26380}
    with kvd.connect(port=26379) as sentinel:
        assert sentinel.command("SENTINEL", "get-master-addr-by-name", "mymaster") == [f"{kvd.leader()}.kvd.{kvd.namespace}.svc".encode(), b"6383"]
        sentinel.command("RESET")
        assert sentinel.command("SENTINEL", "masters").code == "NOAUTH"

    jobs = kvd.ask("LRANGE", "done", 0, -1)
    assert kvd.ask("FLUSHALL") == "OK"
    find, restore = manual("Restore a moment")
    wait_for("FLUSHALL in the archive", lambda: "FLUSHALL" in kvd.attempt(find).stdout)
    kvd.run(restore.replace("48213", re.findall(r"--before (\d+)", kvd.run(find))[0]))
    kvd.follow("The offline pod")
    [copy] = manual("Replace the data with it")
    for command in manual("Restore in Kubernetes", "backup.md"):
        kvd.run(copy if " kvd restore " in command else command)
    kvd.wait_until_whole()
    assert jobs and kvd.ask("LRANGE", "done", 0, -1) == jobs
    expect_archive_follows(kvd)


def test_plain_manifests_a_restore_and_the_move_to_helm(kvd):
    def manifest(command):
        return re.sub(r'image: "kvd:.*', "image: kvd-test-pods:current", kvd.run(command))

    kvd.apply(load(manifest(f"git -C {TREE} show {LAST_RELEASE}:deploy/kubernetes/kvd.yaml")))
    kvd.wait_until_whole()
    assert kvd.ask("SET", "kept", "v") == "OK"
    kvd.follow("Back up in Kubernetes", "backup.md")
    kvd.apply(load(manifest("cat deploy/kubernetes/kvd.yaml")))
    (kvd.directory / "offline.yaml").write_text(manifest("cat deploy/kubernetes/offline.yaml"))
    for heading, page in ("Restore in Kubernetes", "backup.md"), ("Quorum loss in Kubernetes", "troubleshooting.md"):
        kvd.follow(heading, page)
        kvd.wait_until_whole()
        assert kvd.ask("GET", "kept") == b"v"
    kvd.apply(load(manifest("cat deploy/kubernetes/application.yaml")))
    wait_for("the example counts", lambda: kvd.ask("GET", "example:counter"))
    kvd.run(f"helm4 install kvd deploy/helm/kvd --take-ownership --server-side=false --set {SMALL} --wait")
    kvd.run("helm4 upgrade kvd deploy/helm/kvd --reset-then-reuse-values --set replicas=5,spread.machines=preferred --wait")
    kvd.wait_until_whole(5)
    kvd.run("helm4 rollback kvd --wait")
    kvd.wait_until_whole()
    assert "healthy" in kvd.run("helm4 test kvd --logs")
