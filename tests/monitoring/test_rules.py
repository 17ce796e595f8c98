"""How long a reason has to last until somebody is called, and what calls nobody. `promtool test rules` lets the time pass."""
import json
import re
import subprocess
from pathlib import Path
from typing import NamedTuple

import pytest

from prometheus_server import GATEWAY_RULES, RULES


class Case(NamedTuple):
    """Values come once a minute: "0x5 1x10" is 0 six times, then 1 eleven times."""
    what: str
    alert: str
    series: dict[str, str]
    quiet: list[str]  # at these times nothing fires
    firing: list[str]


def three(name: str, *values: str) -> dict[str, str]:
    """The same metric of nodes a, b and c."""
    return {f'{name}{{job="kvd",instance="{node}"}}': value for node, value in zip("abc", values * 3)}


def queue(*values: str, is_sorted: int = 0) -> dict[str, str]:
    series = {**three("kvd_queue_length", *values), **three("kvd_queue_is_sorted", f"{is_sorted}x60")}
    return {name.replace("}", ',database="0",key="jobs"}'): value for name, value in series.items()}


def group(metric: str, *values: str, name: str = "mail") -> dict[str, str]:
    series = three("kvd_queue_group_" + metric, *values)
    return {labels.replace("}", f',database="0",key="jobs",group="{name}"}}'): value for labels, value in series.items()}


def gateway(name: str, values: str) -> dict[str, str]:
    return {f'{name}{{job="gateway-kvd",instance="a"}}': values}


HOUR = 60
CASES = [
    Case("an election takes a moment", "KvdUnavailable", three("kvd_leader_known", "1x3 0 1x10"), ["3m", "4m", "5m"], []),
    Case("one part of a cut cluster has a leader", "KvdUnavailable", three("kvd_leader_known", "0x9", "1x9", "1x9"), ["5m"], []),
    Case("nobody leads", "KvdUnavailable", three("kvd_leader_known", "1x3 0x9"), ["3m"], ["5m"]),
    Case("nothing is known of the leader", "KvdUnavailable", {**three("up", "1x3 0x20"), **three("kvd_leader_known", "1x3 stale")},
         ["3m", "5m", "20m"], []),
    Case("no node gives metrics", "KvdNoMetrics", three("up", "1x3 0x20"), ["3m"], ["5m"]),
    Case("one node gives metrics", "KvdNoMetrics", three("up", "0x20", "0x20", "1x20"), ["10m"], []),
    Case("a node is restarted", "KvdNodeDown", three("up", "1x3 0x1 1x20", "1x30", "1x30"), ["4m", "5m", "6m"], []),
    Case("a node stays away", "KvdNodeDown", three("up", "1x3 0x9", "1x30", "1x30"), ["5m"], ["7m"]),
    Case("a node stays away for long", "KvdNoSpareNode",
         {**three("up", "0x60", "1x60", "1x60"), **three("kvd_failures_tolerated", "0x60")}, ["14m"], ["16m"]),
    Case("five nodes can lose another one", "KvdNoSpareNode", {**three("up", "1x60"), **three("kvd_failures_tolerated", "1x60")},
         ["30m"], []),
    Case("a single node has no spare one, and never had", "KvdNoSpareNode",
         {'up{job="kvd",instance="a"}': "1x60", 'kvd_failures_tolerated{job="kvd",instance="a"}': "0x60"}, ["30m"], []),
    Case("a member that is down is no slow one", "KvdNodeLags",
         {'kvd_member_lag_entries{job="kvd",instance="a",member="2"}': "5000x30",
          'kvd_member_reachable{job="kvd",instance="a",member="2"}': "0x30"}, ["20m"], []),
    Case("a member that cannot follow", "KvdNodeLags",
         {'kvd_member_lag_entries{job="kvd",instance="a",member="2"}': "0 5000x30",
          'kvd_member_reachable{job="kvd",instance="a",member="2"}': "1x30"}, ["10m"], ["12m"]),
    Case("a disk that is used up", "KvdLowSpace", three("kvd_low_space", "0 1x5"), ["0m"], ["2m"]),
    Case("a large disk with little room", "KvdDiskNearlyFull",
         {**three("kvd_disk_free_bytes", "10000000000x30"), **three("kvd_data_file_bytes", "90000000000x30"),
          **three("kvd_log_file_bytes", "0x30")}, ["9m"], ["11m"]),
    Case("a small one with enough", "KvdDiskNearlyFull",
         {**three("kvd_disk_free_bytes", "2000000000x30"), **three("kvd_data_file_bytes", "1000000000x30"),
          **three("kvd_log_file_bytes", "0x30")}, ["20m"], []),
    Case("data near its limit", "KvdDataNearLimit", {**three("kvd_data_bytes", "81x30"), **three("kvd_data_limit_bytes", "100x30")},
         ["9m"], ["11m"]),
    Case("other data", "KvdDataDiffers", {'kvd_member_differs{job="kvd",instance="a",member="2"}': "0 1x5"}, ["0m"], ["1m"]),
    Case("damage", "KvdDamagedDisk", three("kvd_damaged", "0 1x5"), ["0m"], ["1m"]),
    Case("a repair", "KvdDiskRepaired", three("kvd_recent_repairs", "0 1x5"), ["0m"], ["1m"]),
    Case("a clock that is set back a moment", "KvdClockSkew",
         {'kvd_member_clock_skew_seconds{job="kvd",instance="a",member="2"}': "0 -2 0x9"}, ["1m", "3m"], []),
    Case("a clock that stays wrong", "KvdClockSkew",
         {'kvd_member_clock_skew_seconds{job="kvd",instance="a",member="2"}': "0 -2x9"}, ["2m"], ["4m"]),
    # From hour 30 on there is a backup. At hour 40 all nodes are restarted, and know of none any more.
    Case("a day without a backup", "KvdNoBackup",
         three("kvd_last_backup_timestamp_seconds", f"0x{30 * HOUR - 1} {30 * 3600}x{10 * HOUR - 1} 0x{40 * HOUR}"),
         ["10h", "24h", "31h", "41h", "55h"], ["27h", "57h"]),
    Case("a standby is cut off", "KvdStandbyBehind", {'kvd_standby_lag_seconds{job="kvd",instance="a",member="4"}': "0x9 0+60x9 0x9"},
         ["9m", "11m", "22m"], ["15m"]),
    Case("no archive", "KvdArchiveBehind", three("kvd_archive_timestamp_seconds", "0x30"), ["20m"], []),
    Case("an archive goes to another node, and stops; then that node restarts", "KvdArchiveBehind",
         three("kvd_archive_timestamp_seconds", "0+60x9 540x30", "0x9 600+60x9 1140x9 0x10", "0x40"), ["17m", "23m"], ["26m", "38m"]),
    Case("no bucket", "KvdBucketBehind", three("kvd_offsite_archive_timestamp_seconds", "0x30"), ["20m"], []),
    Case("a bucket is away", "KvdBucketBehind", three("kvd_offsite_archive_timestamp_seconds", "0+60x9 540x9 1200+60x9"), ["14m", "21m"], ["16m"]),
    Case("no upload was ever tried", "KvdNoOffsiteBackup", three("kvd_offsite_backup_timestamp_seconds", f"0x{28 * HOUR}"), ["27h"], []),
    Case("one upload, and then all nodes restart", "KvdNoOffsiteBackup",
         three("kvd_offsite_backup_timestamp_seconds", f"0x{HOUR} 3600x{HOUR} 0x{27 * HOUR}"), ["27h"], ["28h"]),
    Case("a certificate of which a tenth is left", "KvdCertificateEnds",
         {**three("kvd_certificate_end_timestamp_seconds", "36000x600"), **three("kvd_certificate_lifetime_seconds", "36000x600")},
         ["500m"], ["550m"]),
    Case("a CA of which a tenth is left", "KvdCaEnds",
         {**three("kvd_ca_end_timestamp_seconds", f"{100 * 86400 + 600}x30"), **three("kvd_ca_lifetime_seconds", f"{1000 * 86400}x30")},
         ["9m"], ["17m"]),
    Case("a short-lived CA of which 9 days are left", "KvdCaEnds",
         {**three("kvd_ca_end_timestamp_seconds", f"{9 * 86400 + 600}x30"), **three("kvd_ca_lifetime_seconds", f"{30 * 86400}x30")},
         ["9m"], ["17m"]),
    Case("a certificate that has expired", "KvdCertificateExpired", three("kvd_certificate_end_timestamp_seconds", "600x30"), ["9m"], ["12m"]),
    Case("clients that were refused", "KvdRefusesClients", three("kvd_connections_refused_total", "0x3 5x30"), ["2m", "20m"], ["5m"]),
    Case("a queue that grows", "KvdQueueWaits", queue("0+10x60"), ["15m"], ["17m"]),
    Case("a job that nobody takes", "KvdQueueWaits", queue("0 1x30 0x9"), ["15m", "33m"], ["17m"]),
    Case("a long queue that is worked off", "KvdQueueWaits", queue("0 6000-100x59"), ["17m", "40m"], []),
    Case("a queue that is empty now and then", "KvdQueueWaits", queue("1+1x9 0 1+1x9 0 1+1x9"), ["17m", "30m"], []),
    Case("a node that is cut off remembers jobs", "KvdQueueWaits", queue("5x60", "0x60", "0x60"), ["30m"], []),
    Case("jobs whose time has not come", "KvdQueueWaits", queue("5x60", is_sorted=1), ["30m"], []),
    Case("a group catches up", "KvdQueueWaits", {**queue("0 6000-100x59"), **group("lag", "0 6000-100x59")}, ["17m", "40m"], []),
    Case("a group stands still while another catches up", "KvdQueueWaits",
         {**queue("6000-100x59"), **group("lag", "6000-100x59"), **group("lag", "0 5x59", name="billing")}, ["15m"], ["17m"]),
    Case("nobody claims an entry", "KvdEntryStaysPending", group("idle_seconds", "0x2 60+60x29 0x9"), ["15m", "35m"], ["20m"]),
    Case("jobs take ten minutes", "KvdEntryStaysPending", group("idle_seconds", "0+60x10 0+60x10 0+60x10"), ["20m", "32m"], []),
    Case("a node that is cut off remembers an entry", "KvdEntryStaysPending", group("idle_seconds", "0+60x60", "0x60", "0x60"), ["30m"], []),
    Case("a gateway stays away", "KvdGatewayDown", gateway("up", "1x3 0x9"), ["4m"], ["6m"]),
    Case("a gateway is no node", "KvdNodeDown", gateway("up", "0x9"), ["6m"], []),
    Case("a gateway finds no leader", "KvdGatewayNotReady", gateway("kvd_gateway_ready", "1x3 0x3 1x9"), ["4m", "9m"], ["5m"]),
    Case("a gateway has an old password", "KvdGatewayLockedOut", gateway("kvd_gateway_locked_out", "0x3 1x9"), ["4m"], ["6m"]),
    Case("a gateway gives up writes", "KvdGatewayUnknownWrites", gateway("kvd_gateway_unknown_total", "0x3 2x30"), ["2m", "20m"], ["5m"]),
    Case("a slow disk", "KvdSlowDisk",
         {'kvd_stage_duration_seconds_bucket{job="kvd",instance="a",stage="sync",le="%s"}' % le: counts
          for le, counts in (("0.025", "0+1x30"), ("0.05", "0+10x30"), ("+Inf", "0+10x30"))}, ["10m"], ["13m"]),
    Case("slow writes", "KvdSlow",
         {'kvd_write_duration_seconds_bucket{job="kvd",instance="a",le="1"}': "0x30",
          'kvd_write_duration_seconds_bucket{job="kvd",instance="a",le="2.5"}': "0+10x30",
          'kvd_write_duration_seconds_bucket{job="kvd",instance="a",le="+Inf"}': "0+10x30"}, ["10m"], ["13m"]),
]


@pytest.mark.parametrize("case", CASES, ids=[case.what for case in CASES])
def test_when_an_alert_fires(case: Case, tmp_path: Path) -> None:
    def at(time: str, count: int) -> dict:
        fires = f'count(ALERTS{{alertname="{case.alert}",alertstate="firing"}}) > bool 0 or vector(0)'
        return {"expr": fires, "eval_time": time, "exp_samples": [{"labels": "{}", "value": count}]}

    test = {
        "interval": "1m",
        "input_series": [{"series": series, "values": values} for series, values in case.series.items()],
        "promql_expr_test": [at(time, 0) for time in case.quiet] + [at(time, 1) for time in case.firing],
    }
    file = tmp_path / "rules.yml"
    file.write_text(json.dumps({"rule_files": [str(RULES), str(GATEWAY_RULES)], "evaluation_interval": "15s", "tests": [test]}), encoding="utf-8")
    result = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr


def test_the_example_is_valid() -> None:
    result = subprocess.run(["promtool", "check", "config", RULES.with_name("prometheus.yml")], capture_output=True, text=True, check=False)
    assert result.returncode == 0 and "SUCCESS" in result.stdout, result.stdout + result.stderr


def test_no_alert_is_forgotten() -> None:
    """Each fires here, and from its real cause in test_alerts.py."""
    alerts = set(re.findall(r"- alert: (\w+)", RULES.read_text(encoding="utf-8") + GATEWAY_RULES.read_text(encoding="utf-8")))
    causes = Path(__file__).with_name("test_alerts.py").read_text(encoding="utf-8")
    assert alerts == {case.alert for case in CASES if case.firing}
    assert alerts == set(re.findall(r'expect\(prometheus, "(\w+)"', causes))
