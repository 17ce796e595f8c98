"""test_chart.py: helm takes each option of the chart, and so does Kubernetes' API server."""
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml  # type: ignore[import]
from api_server import CHART, TOOLS, TREE, ApiServer, Object, running
from earlier import LAST_RELEASE

# Each changes the result, in a release that has all its parts.
PARTS = {part: {"enabled": True} for part in ("monitoring", "archive", "example", "offline")}
OPTIONS: list[Object] = [
    {"image": {"repository": "registry.example.org:5000/team/kvd"}},
    {"image": {"tag": "0.4.0@sha256:" + "0" * 64}},
    {"image": {"pullPolicy": "Never"}},
    {"image": {"pullSecrets": ["registry"]}},
    {"replicas": 5},
    {"leaderPriorities": [1000000, 5]},
    {"minReadySeconds": 5},
    {"membersKey": "members-2", "oldMembersKey": "members"},
    {"networkPolicy": {"enabled": True, "clients": [{"namespaceSelector": {}}], "members": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}},
    {"hookUser": "hooks"},
    {"hookSecret": "kvd-hooks"},
    {"hookAnnotations": {"example.org/inject": "false"}},
    {"secret": "123"},
    {"tls": {"secret": "kvd-tls"}},
    {"tls": {"secret": "kvd-tls", "required": False}},
    {"settings": {"maxmemory": "4GiB"}},
    {"storage": {"size": "1.5Ti"}},
    {"storage": {"className": "fast"}},
    {"resources": {"limits": {"memory": "8Gi"}}},
    {"spread": {"machines": "preferred"}},
    {"spread": {"zones": "required"}},
    {"disruptionBudget": {"enabled": False}},
    {"service": {"type": "LoadBalancer"}},
    {"service": {"type": "NodePort"}},
    {"service": {"annotations": {"example.org/internal": "true"}}},
    {"podLabels": {"team": "shop"}},
    {"podAnnotations": {"example.org/note": "a: b"}},
    {"priorityClassName": "high"},
    {"nodeSelector": {"disk": "ssd"}},
    {"tolerations": [{"key": "storage", "operator": "Exists"}]},
    {"podSecurityContext": {"runAsUser": None, "runAsGroup": None, "fsGroup": None}},
    {"monitoring": {"enabled": False}},
    {"monitoring": {"alerts": False}},
    {"monitoring": {"labels": {"release": "prometheus"}}},
    {"monitoring": {"interval": "1m"}},
    {"monitoring": {"user": "prometheus", "secret": "prometheus"}},
    {"archive": {"enabled": False}},
    {"archive": {"keep": "30d"}},
    {"archive": {"backupEvery": "12h"}},
    {"archive": {"interval": "500ms"}},
    {"archive": {"directory": "archive-2"}},
    {"archive": {"bucket": "store:bucket/shop", "bucketSecret": "rclone"}},
    {"archive": {"user": "archive", "secret": "archive"}},
    {"archive": {"storage": {"size": "1Ti", "className": "cheap"}}},
    {"archive": {"resources": {"limits": {"memory": "8Gi"}}}},
    {"example": {"enabled": False}},
    {"offline": {"enabled": False}},
    {"offline": {"pod": 2}},
]
BAD_VALUES = [
    ("replicas=4", "'/replicas': value must be one of 3, 5"),
    ("replica=5", "'replica' not allowed"),
    ("tls.enabled=true", "'enabled' not allowed"),
    ("password=secret", "'password' not allowed"),
    ("image.repository=kvd:0.4.0", "/image/repository"),
    ("storage.size=10", "'/storage/size': got number, want string"),
    ("storage.size=10GB", "/storage/size"),
    ("spread.zones=true", "must be one of 'preferred', 'required'"),
    ("service.type=Headless", "must be one of 'ClusterIP'"),
    ("archive.keep=7", "/archive/keep"),
    ("archive.directory=../elsewhere", "/archive/directory"),
    ("archive.bucket=s3://bucket", "/archive/bucket"),
    ("archive.enabled=true,archive.bucket=store:bucket", "archive.bucketSecret must name a secret"),
    ("archive.enabled=true,archive.user=archive", "archive.secret must name a secret"),
    ("monitoring.enabled=true,monitoring.user=prometheus", "monitoring.secret must name a secret"),
    ("settings.requirepass=secret", "settings.requirepass: passwords come from the secret"),
    ("settings.tls-plain-listen=0.0.0.0:1", "settings.tls-plain-listen: the chart sets this itself"),
    ("settings.KVD_MAXMEMORY=1GiB", "'KVD_MAXMEMORY' not allowed"),
    ("offline.enabled=true,offline.pod=3", "there is no pod kvd-3"),
]


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ApiServer]:
    with running(tmp_path_factory.mktemp("kubernetes")) as started:
        yield started


def load(text: str) -> list[Object]:
    return [item for item in yaml.load_all(text, yaml.CSafeLoader) if item]


def merged(*all_values: Object) -> Object:
    result: Object = {}
    for values in all_values:
        for key, value in values.items():
            result[key] = merged(result.get(key, {}), value) if isinstance(value, dict) else value
    return result


def render(server: ApiServer, values: Object, release: str = "kvd") -> list[Object]:
    result = server.helm("template", release, str(CHART), values=values)
    assert result.returncode == 0, result.stderr
    return load(result.stdout)


def one(objects: list[Object], kind: str) -> Object:
    [found] = [item for item in objects if item["kind"] == kind]
    return found


def paths(values: Any, before: str = "") -> set[str]:
    return {path for key, value in values.items() for path in {before + key} | paths(value, f"{before}{key}.")} \
        if isinstance(values, dict) else set()


@pytest.fixture(scope="module")
def with_all_parts(server: ApiServer) -> list[Object]:
    return render(server, PARTS)


@pytest.mark.parametrize("option", [*OPTIONS, merged(*OPTIONS, PARTS, {"tls": {"required": True}})], ids=lambda option: json.dumps(option)[:70])
def test_an_option_passes_helm_and_the_api_server(server: ApiServer, with_all_parts: list[Object], option: Object) -> None:
    values = merged(PARTS, option)
    lint = server.helm("lint", "--strict", str(CHART), values=values)
    assert lint.returncode == 0, lint.stdout
    objects = render(server, values)
    assert objects != with_all_parts
    assert server.apply(server.new_namespace(), *objects) == []


def test_each_value_is_tried() -> None:
    values = paths(yaml.safe_load((CHART / "values.yaml").read_text()))
    handed_on = re.compile(r"(resources|podSecurityContext)\.")
    assert {path for path in values if not handed_on.search(path)} <= paths(merged(*OPTIONS))


@pytest.mark.parametrize("kind, right, wrong", [
    ("StatefulSet", '"maxSkew": 1', '"maxSkew": 0'),
    ("StatefulSet", '"minReadySeconds"', '"minReadySecond"'),
    ("StatefulSet", '"runAsNonRoot": true', '"runAsNonRoot": false'),
    ("ServiceMonitor", '"15s"', '"often"'),
    ("PrometheusRule", '"for"', '"during"')])
def test_the_api_server_finds_mistakes(server: ApiServer, with_all_parts: list[Object], kind: str, right: str, wrong: str) -> None:
    assert server.apply(server.new_namespace(), json.loads(json.dumps(one(with_all_parts, kind)).replace(right, wrong))) != []


@pytest.mark.parametrize("values, message", BAD_VALUES)
def test_a_bad_value_is_refused_by_its_name(server: ApiServer, values: str, message: str) -> None:
    result = server.helm("template", "kvd", str(CHART), "--set", values)
    assert result.returncode != 0 and message in result.stderr, result.stderr


def test_settings_reach_kvd_as_they_were_meant(server: ApiServer) -> None:
    settings = {"maxmemory": 8_000_000_000, "sentinel-login": False, "io-threads": 0, "log-format": "text", "queues": "a,3=b"}
    variables = one(render(server, {"settings": settings}), "StatefulSet")["spec"]["template"]["spec"]["containers"][0]["env"]
    pairs = [(variable["name"], variable.get("value")) for variable in variables]
    assert len(dict(pairs)) == len(pairs)
    assert set(pairs) >= {("KVD_MAXMEMORY", "8000000000"), ("KVD_SENTINEL_LOGIN", "no"), ("KVD_IO_THREADS", "0"),
                          ("KVD_LOG_FORMAT", "text"), ("KVD_QUEUES", "a,3=b")}


def test_the_number_of_replicas_changes_no_pod(server: ApiServer, with_all_parts: list[Object]) -> None:
    three, five = ([item["spec"]["template"] for item in objects if item["kind"] in ("StatefulSet", "Deployment")]
                   for objects in (with_all_parts, render(server, merged(PARTS, {"replicas": 5}))))
    assert len(three) == 3 and three == five


def test_openshift_may_assign_the_ids(server: ApiServer) -> None:
    text = server.helm("template", "kvd", str(CHART), "--api-versions", "security.openshift.io/v1", values=PARTS).stdout
    assert "runAsNonRoot: true" in text and not re.search("runAsUser|runAsGroup|fsGroup:", text)


def test_a_key_without_entries_is_an_empty_map(server: ApiServer, with_all_parts: list[Object]) -> None:
    """YAML reads `settings:` as null when all lines below it are comments."""
    empty = {"settings": None, "podLabels": None, "podAnnotations": None, "nodeSelector": None,
             "monitoring": {"labels": None}, "service": {"annotations": None}}
    assert render(server, merged(PARTS, empty)) == with_all_parts


def test_two_releases_share_no_name_and_no_pod(server: ApiServer, with_all_parts: list[Object]) -> None:
    other = render(server, PARTS, "a" * 48)
    assert server.apply(server.new_namespace(), *other) == []
    assert not {item["metadata"]["name"] for item in other} & {item["metadata"]["name"] for item in with_all_parts}
    assert '"app.kubernetes.io/name": "kvd"' not in json.dumps(other)
    for release in "a" * 49, "a.b":
        assert "choose a release name" in server.helm("template", release, str(CHART)).stderr


@pytest.mark.parametrize("part", ["archive", "example"])
def test_a_release_that_is_named_like_a_part_does_not_select_its_pod(server: ApiServer, with_all_parts: list[Object], part: str) -> None:
    selector = one(render(server, {}, part), "StatefulSet")["spec"]["selector"]["matchLabels"]
    pods = [item["spec"]["template"]["metadata"]["labels"] for item in with_all_parts if item["kind"] == "Deployment"]
    assert pods and not [labels for labels in pods if selector.items() <= labels.items()]


def test_the_plain_manifests_are_those_of_the_chart(tmp_path: Path) -> None:
    subprocess.run([CHART.parent / "make-manifests", TOOLS / "helm", tmp_path], check=True)
    made, kept = ({file.name: file.read_text() for file in folder.iterdir()} for folder in (tmp_path, TREE / "deploy" / "kubernetes"))
    assert made == kept, "run `make manifests`"


@pytest.mark.parametrize(("version", "seconds"), [("1.33.5-gke.1", "40"), ("1.34.0", "5")])
def test_pods_pause_by_themselves_where_kubernetes_does_not(version: str, seconds: str) -> None:
    text = subprocess.check_output([TOOLS / "helm", "template", CHART, "--kube-version", version, "--set", "minReadySeconds=40"], text=True)
    pod = one(load(text), "StatefulSet")["spec"]["template"]["spec"]
    assert pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"] == ["sleep", seconds]
    assert pod["terminationGracePeriodSeconds"] == 60 + int(seconds)


def test_the_chart_has_the_version_of_kvd() -> None:
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert [chart["version"]] == [chart["appVersion"]] == re.findall(r"^RELEASE := (.*)", (TREE / "Makefile").read_text(), re.MULTILINE)
    assert "kvd:%s}" % chart["version"] in (TREE / "deploy/docker-compose.yml").read_text()


def test_the_manifest_and_the_chart_go_over_the_released_manifest(server: ApiServer) -> None:
    released = load(subprocess.check_output(["git", "show", f"{LAST_RELEASE}:deploy/kubernetes/kvd.yaml"], cwd=TREE, text=True))
    plain = load((TREE / "deploy" / "kubernetes" / "kvd.yaml").read_text())
    assert {(item["kind"], item["metadata"]["name"]) for item in plain} == {(item["kind"], item["metadata"]["name"]) for item in released}
    first, second = server.new_namespace(), server.new_namespace()
    assert server.apply(first, *released, *plain) == []
    assert server.apply(first, *render(server, {"storage": {"size": "20Gi"}})) != [], "the API server lets a claim change"
    assert server.apply(second, *released) == []
    result = server.helm("install", "kvd", str(CHART), "--namespace", second, "--take-ownership")
    assert result.returncode == 0, result.stderr


def test_a_running_cluster_changes_tls_in_two_steps(server: ApiServer) -> None:
    namespace = server.new_namespace()
    none, optional, required = "tls.secret=", "tls.secret=kvd-tls,tls.required=false", "tls.secret=kvd-tls"
    for values, is_taken in (none, True), (required, False), (optional, True), (required, True), (none, False), (optional, True), (none, True):
        result = server.helm("upgrade", "--no-hooks", "--install", "kvd", str(CHART), "--namespace", namespace, "--set", values)
        assert result.returncode == 0 if is_taken else "in two steps" in result.stderr, (values, result.stderr)


def test_each_pod_needs_a_machine_of_its_own(with_all_parts: list[Object]) -> None:
    pod = one(with_all_parts, "StatefulSet")["spec"]["template"]["spec"]
    assert list(pod["affinity"]["podAntiAffinity"]) == ["requiredDuringSchedulingIgnoredDuringExecution"]
    assert pod["topologySpreadConstraints"][0]["whenUnsatisfiable"] == "ScheduleAnyway"


@pytest.mark.parametrize("machines, is_taken", [("abc", True), ("aba", False)])
def test_pods_that_share_a_machine_are_upgraded_only_if_they_may_stay(server: ApiServer, machines: str, is_taken: bool) -> None:
    namespace = server.new_namespace()
    release = "kvd", str(CHART), "--namespace", namespace
    assert "spread.machines=preferred" in server.helm("install", *release).stdout
    for number, machine in enumerate(machines):
        server.apply(namespace, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"kvd-{number}"},
                                 "spec": {"nodeName": machine, "containers": [{"name": "kvd", "image": "kvd"}]}})
    result = server.helm("upgrade", "--no-hooks", *release)
    assert result.returncode == 0 if is_taken else "kvd-0 and kvd-2 share the machine a" in result.stderr, result.stderr
    assert server.helm("upgrade", "--no-hooks", *release, "--set", "spread.machines=preferred").returncode == 0


def test_a_release_is_installed_upgraded_and_removed_and_its_archive_stays(server: ApiServer) -> None:
    namespace = server.new_namespace()
    install = server.helm("install", "kvd", str(CHART), "--namespace", namespace, values=merged(PARTS, {"offline": {"enabled": False}}))
    assert install.returncode == 0 and "create secret generic kvd " in install.stdout, install.stderr
    assert server.apply(namespace, {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "kvd"}}) == []
    upgrade = server.helm("upgrade", "--no-hooks", "kvd", str(CHART), "--namespace", namespace, "--reset-then-reuse-values", "--set", "replicas=5")
    assert upgrade.returncode == 0 and "create secret" not in upgrade.stdout, upgrade.stderr
    assert server.helm("uninstall", "kvd", "--namespace", namespace).returncode == 0
    assert server.problems("GET", f"/apis/apps/v1/namespaces/{namespace}/statefulsets/kvd") != []
    assert server.problems("GET", f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/kvd-archive") == []


def test_an_upgrade_as_in_the_manual_removes_a_setting_and_keeps_the_others(server: ApiServer) -> None:
    [flag] = set(re.findall(r"^    helm upgrade kvd \S+ (\S+)", (TREE / "docs" / "install-kubernetes.md").read_text(), re.MULTILINE))
    release = "kvd", str(CHART), "--namespace", server.new_namespace()
    assert server.helm("install", *release, "--set", "settings.maxmemory=4GiB,settings.timeout=60").returncode == 0
    upgrade = server.helm("upgrade", "--no-hooks", *release, flag, "--set", "settings.maxmemory=null", "--output", "json")
    assert upgrade.returncode == 0, upgrade.stderr
    manifest = json.loads(upgrade.stdout)["manifest"]
    assert "KVD_TIMEOUT" in manifest and "KVD_MAXMEMORY" not in manifest


def test_a_packaged_chart_has_all_alerts_and_only_for_its_own_job(server: ApiServer, tmp_path: Path) -> None:
    assert server.helm("package", str(CHART), "--destination", str(tmp_path)).returncode == 0
    objects = load(server.helm("template", "kvd", str(next(tmp_path.iterdir())), values=PARTS).stdout)
    [group, _] = one(objects, "PrometheusRule")["spec"]["groups"]
    [source] = yaml.safe_load((TREE / "deploy" / "prometheus" / "alerts.yml").read_text())["groups"]
    alerts = [rule for rule in group["rules"] if "alert" in rule]
    assert [{**rule, "expr": ""} for rule in alerts] == [{**rule, "expr": ""} for rule in source["rules"]]
    for rule in alerts:
        assert set(re.findall(r"\b(?:kvd_\w+|up)\b(\{job=[^,}]*)?", rule["expr"])) == {'{job="kvd.default"'}, rule
    assert {"action": "replace", "targetLabel": "job", "replacement": "kvd.default"} in \
        one(objects, "ServiceMonitor")["spec"]["endpoints"][0]["relabelings"]


def expect_alerts(objects: list[Object], folder: Path, series: dict[str, int], minutes: int, firing: list[str]) -> None:
    (folder / "rules.yml").write_text(yaml.dump(one(objects, "PrometheusRule")["spec"]))
    (folder / "test.yml").write_text(yaml.dump({"rule_files": ["rules.yml"], "tests": [{
        "interval": "1m", "input_series": [{"series": name, "values": f"{value}x{minutes}"} for name, value in series.items()],
        "promql_expr_test": [{"expr": 'count by (alertname, instance) (ALERTS{alertstate="firing"})', "eval_time": f"{minutes}m",
                              "exp_samples": [{"labels": labels, "value": 1} for labels in firing]}]}]}))
    subprocess.run(["promtool", "test", "rules", "test.yml"], cwd=folder, stdout=sys.stderr, check=True)


def test_a_pod_that_is_no_target_counts_as_down(with_all_parts: list[Object], tmp_path: Path) -> None:
    """kvd-2 is not scheduled. The cluster of another namespace has no leader."""
    series = {f'{metric}{{job="kvd.default",instance="kvd-{pod}"}}': value
              for pod in (0, 1) for metric, value in (("up", 1), ("kvd_failures_tolerated", 0), ("kvd_leader_known", 1))}
    series['kvd_leader_known{job="kvd.other",instance="kvd-0"}'] = 0
    expect_alerts(with_all_parts, tmp_path, series, 20, ['{alertname="KvdNodeDown",instance="kvd-2"}', '{alertname="KvdNoSpareNode"}'])


def test_an_archive_that_never_worked_has_an_alert(with_all_parts: list[Object], tmp_path: Path) -> None:
    series = {f'{metric}{{job="kvd.default",instance="kvd-{pod}"}}': value
              for pod in (0, 1, 2) for metric, value in (("up", 1), ("kvd_archive_timestamp_seconds", 0))}
    expect_alerts(with_all_parts, tmp_path, series, 50, [])
    expect_alerts(with_all_parts, tmp_path, series, 70, ['{alertname="KvdArchiveMissing"}'])
    series['kvd_archive_timestamp_seconds{job="kvd.default",instance="kvd-1"}'] = 69 * 60
    expect_alerts(with_all_parts, tmp_path, series, 70, [])
