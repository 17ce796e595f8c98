"""The first programs of docs/clients.md, and the steps of docs/archive.md that undo a flush, as they stand there."""
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from archives import Archive
from gateways import Gateway
from kvd_cluster import REPOSITORY, Cluster, chosen_binary, wait_until
from manual_page import steps

MANUAL = Path(REPOSITORY, "docs")
GO = shutil.which("go") or "/usr/local/go/bin/go"
# language: (its file, what prepares it, what runs it). Debian has no Redis library for Java or .NET.
LANGUAGES = {
    "python": ("visits.py", "true", f"{sys.executable} visits.py"),
    "js": ("visits.mjs", "ln -s /usr/share/nodejs node_modules", "env NODE_PATH=/usr/share/nodejs node visits.mjs"),
    "go": ("visits.go", f"cp {shlex.quote(str(Path(__file__).parent))}/programs/go/go.* . && {GO} build visits.go", "./visits"),
    "ruby": ("visits.rb", "true", "ruby visits.rb"),
}


@pytest.mark.parametrize("language", LANGUAGES)
def test_a_first_program_counts_also_when_the_leader_is_frozen(language: str, tmp_path: Path) -> None:
    name, prepare, run = LANGUAGES[language]
    [program] = re.findall(rf"```{language}\n(.*?)```", (MANUAL / "clients.md").read_text(encoding="utf-8"), re.DOTALL)
    with Cluster(3, {"election-timeout": "1s"}) as cluster, Gateway(cluster, outage_timeout=None) as gateway:
        (tmp_path / name).write_text(program.replace("127.0.0.1:7040", gateway.address), encoding="utf-8")
        subprocess.run(prepare, shell=True, cwd=tmp_path, check=True)
        assert subprocess.check_output(run.split(), cwd=tmp_path, timeout=60) == b"1\n"
        leader = cluster.wait_for_leader()
        leader.pause()
        try:
            assert subprocess.check_output(run.split(), cwd=tmp_path, timeout=60) == b"2\n"
        finally:
            leader.resume()


def test_a_flush_is_undone_and_later_writes_stay(scratch: str) -> None:
    directory = os.path.join(scratch, "archive")
    find, pull = (command.replace("/srv/kvd-archive", directory) for command, _ in steps(MANUAL / "archive.md"))
    with Cluster(3) as cluster, Archive(cluster.nodes, directory) as archive:
        environment = {"PATH": os.path.dirname(os.path.abspath(chosen_binary())), "KVCLI_CLUSTER": ",".join(cluster.addresses())}

        def run(command: str) -> str:
            return subprocess.check_output(command.split(), cwd=scratch, env=environment, text=True, timeout=60)

        archive.wait_for_backups()
        for command in ("mset lost old changed old", "flushall", "set changed new"):
            run("kvcli " + command)
        [entry] = wait_until(lambda: re.findall(r"entry (\d+) +FLUSHALL", run(find)), 30, "the flush in the archive")
        run(pull.replace("48213", entry))
        assert run("kvcli mget lost changed").split() == ["old", "new"]
