"""Libraries with their default settings go through outages at a gateway. No write runs twice, and no job is lost.

Each kind of fault has a cluster, a process and a network of its own. They run at the same time, since they mostly wait.
"""

import collections
import json
import os
import sys
import time
from pathlib import Path

import pytest

from failovers import chosen_names
from kvd_cluster import spawn
from outage_run import FAULTS
from outage_verdict import EXCEPTIONS

OWN_NETWORK = ("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")
START_S = 5  # between two clusters, whose programs need the processors while they start


def table(verdicts):
    columns = ("calls", "failed", *EXCEPTIONS, "faults")
    totals = collections.defaultdict(collections.Counter)
    for verdict in verdicts:
        for name, counts in verdict["counts"].items():
            totals[name].update(counts)
    rows = [("library", *columns), *((name, *(str(counts[column]) for column in columns)) for name, counts in totals.items())]
    rows.insert(1, ["---"] * len(rows[0]))
    return "\n".join("| %-19s | %s |" % (row[0], " | ".join(cell.rjust(len(title)) for cell, title in zip(row[1:], columns))) for row in rows)


@pytest.fixture(scope="module")
def outcomes(request, tmp_path_factory):
    """For each fault its verdict, if the run has come to one, and its output."""
    directory, processes = tmp_path_factory.mktemp("outages"), {}
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    try:
        for name in chosen_names(request):
            command = [sys.executable, "-B", Path(__file__).with_name("outage_run.py"), name, directory / name]
            processes[name] = spawn(command, directory / (name + ".log"), OWN_NETWORK, environment)
            time.sleep(START_S)
        for process in processes.values():
            process.wait()
    finally:
        for process in processes.values():
            process.terminate()
            process.wait(60)
    verdicts = {name: json.loads((directory / name).read_text()) for name in processes if (directory / name).exists()}
    print("", *(line for verdict in verdicts.values() for line in verdict["exceptions"]), table(verdicts.values()), sep="\n")
    return {name: (verdicts.get(name), (directory / (name + ".log")).read_text()) for name in processes}


@pytest.mark.seconds(1200)
@pytest.mark.parametrize("name", FAULTS)
def test_libraries_with_their_defaults_survive_outages(name, outcomes):
    verdict, output = outcomes[name]
    if not verdict or verdict["faults"]:
        pytest.fail("\n".join([*(verdict["faults"] if verdict else ()), output]), pytrace=False)
