"""test_compose.py: what Compose keeps in its volumes, and its upgrade from the last release."""
import re

from containers import Writer
from debian import TREE, run
from earlier import LAST_RELEASE
from gateways import Load
from kvd_cluster import wait_until
from manual import section
from resp import Connection
from site_of_containers import IMAGE, NODES, RELEASED_IMAGE, Compose, docker


def wait_until_healthy(project):
    wait_until(lambda: project.running()["node1"].run("kvcli", "status", check=False).returncode == 0, 120, "a healthy cluster", 0.5)


def test_the_secret_and_the_notes_of_the_gateway_outlast_the_containers(site):
    def read():
        services = project.running()
        return {services[node].run("cat", "/etc/kvd/members").stdout for node in NODES}, services["gateway"].run("cat", "note").stdout

    project = Compose(site)
    project.type("docker compose up -d; docker compose exec -T gateway sh -c 'echo kept > note'")
    before = read()
    project.type("docker compose rm -sfv; docker compose up -d")
    wait_until_healthy(project)
    assert read() == before and len(before[0]) == 1


def test_a_cluster_of_the_last_release_is_upgraded_under_load(site):
    """The clients of `Load` keep their connections until the gateway's own turn. The writer also goes through that."""
    *nodes_steps, last_step = re.findall(r"^    (.*)", section("releases.md", "Upgrade with Compose"), re.MULTILINE)
    project = Compose(site, COMPOSE_KVD_IMAGE=RELEASED_IMAGE)
    todays_file, gateway = project.file.read_text(), "127.0.0.1:%d" % project.ports["COMPOSE_GATEWAY_PORT"]
    project.file.write_text(run("git", "-C", TREE, "show", f"{LAST_RELEASE}:deploy/docker-compose.yml").stdout)
    project.type("docker compose up -d")
    wait_until_healthy(project)
    wait_until(lambda: project.running()["gateway"].facts()["State"]["Health"]["Status"] == "healthy", 60, "the gateway", 0.5)
    project.file.write_text(todays_file)
    project.variables["COMPOSE_KVD_IMAGE"] = IMAGE
    writer = Writer([gateway])
    writer.start()
    site.stack.callback(writer.finish)
    with Load(gateway):
        project.type("\n".join(nodes_steps))
    assert not writer.seen
    project.type(last_step)
    count = len(writer.acknowledged)
    wait_until(lambda: len(writer.acknowledged) > count + 10, 60, "writes through the new gateway")
    writer.finish()
    assert set(writer.seen) <= {"ConnectionLost"}
    with Connection(gateway) as client:
        assert writer.find_missing(client) == []
        assert writer.incremented <= int(client.command("GET", "counter")) <= writer.incremented + writer.increments_unknown

    wait_until_healthy(project)
    services = project.running()
    assert {one.facts()["Image"] for one in services.values()} == {docker("inspect", "--format", "{{.Id}}", IMAGE)}
    for node in NODES:
        status = services[node].run("kvcli", "-s", "admin.sock", "--raw", "RAFT", "STATUS").stdout
        assert status.count("bus_secret=yes") == 2 and "old-secret-accepted" not in status, status
    wait_until(lambda: "archive: running" in services["node1"].run("kvcli", "status", check=False).stdout, 120, "the archive", 0.5)
