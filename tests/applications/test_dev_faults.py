"""Under `kvd dev --faults`, a counter of redis-py and a queue of RQ lose nothing and double nothing. Both wait out its outages."""

import os
import re
import subprocess
import sys
from pathlib import Path

from kvd_cluster import PATIENCE, kvd_binary, server_environment


def test_a_counter_and_a_queue_survive_the_faults(scratch):
    programs = Path(__file__).parent / "programs"
    environment = {**server_environment(scratch + "/sanitizer"), "TMPDIR": scratch, "PYTHONPATH": str(programs), "TEST_JOBS": scratch + "/jobs",
                   "PYTHONDONTWRITEBYTECODE": "1"}
    enough, jobs = Path(scratch, "enough"), Path(scratch, "jobs")
    jobs.touch()
    with subprocess.Popen([kvd_binary(), "dev", "--faults", "--", sys.executable, programs / "under_faults.py", enough], env=environment,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            story = ""
            for line in process.stderr:
                story += line
                if story.count("healthy again") >= int(os.environ.get("FAULTS", "8")) and len(jobs.read_text().split()) > 20:
                    enough.touch()
            assert process.wait(60 * PATIENCE) == 0, story
            counted, pushed = map(int, process.stdout.read().split())
        finally:
            process.kill()
    faults = re.search(r"killed (\d+) times?, frozen (\d+) times?, and restarted (\d+) times?\. There \w+ (\d+) whole outage", story)
    print(f"{counted} increments and {pushed} jobs; {faults[0]}")
    assert min(map(int, faults.groups())) >= 2 and counted > 100 and pushed > 20
    assert sorted(map(int, jobs.read_text().split())) == list(range(pushed))
