"""test_failures.py: pods, volumes, machines and name servers fail under load."""
import datetime
import re
import time

from application import Application
from machines import boot, cut_power, put_name_servers_on, run, wait_for
from release import manual


def fill_the_caches(kvd, pod):
    """A name server that was asked before the pod existed denies its name for 30 s."""
    lookups = f"for pod in 0 1 2; do kubectl exec kvd-$pod -- getent ahosts {pod}.kvd.{kvd.namespace}.svc; done"
    wait_for(f"the name of {pod}", lambda: kvd.attempt(lookups).returncode == 0)


def delete_and_time(kvd, pod):
    """Seconds from the start of its container until it has served a write. Kubernetes rounds the start down."""
    fill_the_caches(kvd, pod)
    address = kvd.pods()[pod]["status"]["podIP"]
    kvd.run(f"kubectl delete pod {pod}")
    wait_for("a write", lambda: kvd.ask("SET", "k", "v", pod=pod) == "OK")
    served, status = time.time(), kvd.pods()[pod]["status"]
    assert status["podIP"] != address
    return served - datetime.datetime.fromisoformat(status["containerStatuses"][0]["state"]["running"]["startedAt"]).timestamp()


def test_pods_are_deleted(kvd):
    kvd.install()
    for pod in kvd.pods():
        fill_the_caches(kvd, pod)
    application = Application(kvd)
    with application.running("the leader's pod is deleted, three times"):
        seconds = [delete_and_time(kvd, kvd.leader()) for _ in range(3)]
    print("served after", ", ".join(f"{one:.1f} s" for one in seconds), end=" ")
    assert max(seconds) < 10
    with application.running("all pods are deleted", keeps_majority=False):
        kvd.run("kubectl delete pod -l app.kubernetes.io/name=kvd")
        kvd.wait_until_whole()


def test_a_follower_cannot_dial_the_other(kvd):
    """The cluster serves, but would not survive the loss of its leader."""
    kvd.install()
    kvd.run("helm test kvd")
    leader, pods = kvd.leader(), kvd.pods()
    one, other = sorted(set(pods) - {leader})
    rule = f"from {pods[one]['status']['podIP']} to {pods[other]['status']['podIP']} ipproto tcp dport 17000 blackhole"
    run(f"ip rule add {rule}")
    try:
        wait_for("a lost connection", lambda: b"no-link" in kvd.ask("RAFT", "STATUS", pod=one))
        assert kvd.attempt("helm test kvd").returncode != 0
        said = kvd.run("kubectl logs kvd-test")
        assert "cannot connect to node" in said and f" at {other}." in said
    finally:
        run(f"ip rule delete {rule}")
    kvd.run("helm test kvd")


def test_a_machine_is_drained(kvd):
    kvd.install()
    application = Application(kvd)
    with application.running("the leader's machine is drained"):
        pod = kvd.leader()
        machine = kvd.pods()[pod]["spec"]["nodeName"]
        other = "m2" if machine != "m2" else "m3"
        try:
            kvd.run(f"kubectl drain {machine} --ignore-daemonsets --delete-emptydir-data --force")
            assert "disruption budget" in kvd.attempt(f"kubectl drain {other} --ignore-daemonsets --delete-emptydir-data --force --timeout=6s").stderr
            test = kvd.attempt("helm test kvd")
            assert test.returncode != 0 and "not whole" in kvd.run("kubectl logs kvd-test")
        finally:
            kvd.run(f"kubectl uncordon {machine} {other}")
        kvd.wait_until_whole()


def test_a_machine_is_lost(kvd):
    kvd.install()
    application = Application(kvd)
    with application.connect() as connection:
        [(attached, pod)] = re.findall(r"member_(\d+):.*bus_host=(kvd-\d).*self=yes", connection.command("RAFT", "STATUS").decode())
    if kvd.leader() != pod:
        kvd.ask("RAFT", "TRANSFER", attached)
        wait_for("the gateway's node leads", lambda: kvd.leader() == pod)
    machine = kvd.pods()[pod]["spec"]["nodeName"]
    put_name_servers_on("m1", machine)
    with application.running("a machine is lost with the leader, its volume and a name server"):
        cut_power(machine)
        try:
            kvd.run(f"kubectl wait --for=condition=Ready=Unknown node/{machine} --timeout=3m")
            for command in manual("A lost machine"):
                kvd.run("timeout 20 " + command.replace("kvd-1", pod))
        finally:
            boot(machine)
        wait_for("a new member", lambda: "4" in [member["id"] for member in kvd.members()])
        kvd.wait_until_whole()
    assert "healthy" in kvd.run("helm test kvd --logs")
