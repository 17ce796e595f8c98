"""test_changes.py: upgrades, rollbacks, new sizes, secrets and certificates, under load."""
import re
import ssl

from application import Application
from machines import wait_for
from release import IMAGE, SMALL, TREE, load

from earlier import LAST_RELEASE


def test_the_last_release_is_upgraded_and_gets_a_new_secret(kvd):
    kvd.run(f"mkdir released; git -C {TREE} archive {LAST_RELEASE} deploy | tar -x -C released")
    kvd.run("helm install kvd released/deploy/helm/kvd --wait --set image.repository=kvd-test-pods,image.tag=released,resources.requests.cpu=100m")
    is_shared = len({pod["spec"]["nodeName"] for pod in kvd.pods().values()}) < 3
    application = Application(kvd)
    with application.running("an upgrade"):
        kvd.upgrade(SMALL + ",leaderPriorities={0,7}" + (",spread.machines=preferred" if is_shared else ""))
        kvd.wait_until_whole()
        wait_for("the end of the upgrade", lambda: kvd.attempt("kubectl exec kvd-0 -- kvcli finalize").returncode == 0)
        assert [kvd.ask("CONFIG", "GET", "leader-priority", pod=pod)[1] for pod in kvd.pods()] == [b"0", b"7", b"0"]
        wait_for("the preferred leader", lambda: kvd.leader() == "kvd-1")
    secret = "kubectl exec kvd-0 -- sh -c 'cat /etc/kvd/*'"
    before = kvd.run(secret)
    with application.running("the members' secret is rotated"):
        kvd.follow("Rotate the cluster secret")
        kvd.wait_until_whole()
    assert before not in kvd.run(secret)


def test_five_and_three_with_a_new_certificate(kvd):
    kvd.install("tls.secret=kvd-tls,spread.machines=preferred")
    application, containers = Application(kvd), kvd.containers()
    kvd.issue_certificate()
    with application.running("five pods, and a rollback"):
        kvd.upgrade("replicas=5")
        kvd.wait_until_whole(5)
        kvd.run("helm test kvd")
        kvd.ask("RAFT", "TRANSFER", 5)
        wait_for("a leader that will go", lambda: kvd.leader() > "kvd-2")
        kvd.run("helm rollback kvd --wait")
        kvd.wait_until_whole()
        kvd.run("kubectl delete pvc data-kvd-3 data-kvd-4")
    with application.running("five pods, and three by the manual"):
        kvd.upgrade("replicas=5")
        kvd.wait_until_whole(5)
        kvd.follow("Scale")
        kvd.wait_until_whole()
        certificate = ssl.PEM_cert_to_DER_cert((kvd.directory / "tls.crt").read_text())
        for pod in kvd.pods():
            wait_for("the new certificate", lambda: kvd.connect(pod).socket.getpeercert(True) == certificate)
    assert kvd.containers() == containers
    kvd.run("helm test kvd")


def test_unsafe_changes_are_refused(kvd):
    kvd.install("replicas=5,spread.machines=preferred,tolerations[0].key=applications")
    kvd.wait_until_whole(5)

    def refusal(values, **pod):
        """As Argo CD does it: the chart is rendered without a look at the cluster."""
        objects = load(kvd.run(f"helm template kvd deploy/helm/kvd --set {IMAGE},{values}"))
        [job] = [item for item in objects if item["kind"] == "Job"]
        job["spec"]["template"]["spec"].update(pod)
        kvd.apply([job])
        kvd.run("kubectl wait --for=condition=Failed job/kvd-prepare --timeout=2m")
        return kvd.run("kubectl logs job/kvd-prepare; kubectl delete job kvd-prepare")

    assert "in two steps" in refusal("replicas=5,tls.secret=kvd-tls")
    assert "cannot look up names" in refusal("replicas=3", dnsPolicy="None", dnsConfig={"nameservers": ["127.0.0.1"]})
    kvd.run("kubectl create secret generic other --from-literal=password=other")
    assert "refuses the login" in refusal("replicas=3,secret=other")
    kvd.run("kubectl set image pod/kvd-1 kvd=kvd-test-pods:pause")
    wait_for("kvd-1 is down", lambda: kvd.ask("PING", pod="kvd-1") is None)
    assert kvd.attempt("helm upgrade kvd deploy/helm/kvd --reset-then-reuse-values --set replicas=3").returncode != 0
    assert re.search("kvd-1 is not a voter.*cannot shrink", kvd.run("kubectl logs job/kvd-prepare"))
    assert len(kvd.members()) == len(kvd.pods()) == 5


def test_ipv6_and_the_ids_of_openshift(kvd):
    objects = load(kvd.run(f"helm template kvd deploy/helm/kvd --no-hooks --api-versions security.openshift.io/v1 --set {SMALL},example.enabled=true"))
    for item in objects:
        if item["kind"] == "Service":
            item["spec"]["ipFamilies"] = ["IPv6"]
        elif item["kind"] == "StatefulSet":  # the example keeps the image's user
            item["spec"]["template"]["spec"]["securityContext"].update(runAsUser=1000680000, fsGroup=1000680000)
    kvd.apply(objects)
    kvd.wait_until_whole()
    wait_for("the example counts", lambda: kvd.ask("GET", "example:counter"))
    assert kvd.attempt(f"kubectl exec kvd-0 -- getent ahostsv4 kvd-1.kvd.{kvd.namespace}.svc").returncode != 0
    kvd.run("kubectl exec kvd-0 -- kvcli status")
