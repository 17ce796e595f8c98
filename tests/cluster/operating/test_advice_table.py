"""Each row of advice has a test in tests/advice, or a reason why it needs none."""

import runpy
import subprocess
import sys
from pathlib import Path

from advice_table import rows

FOLDER = Path(__file__).resolve().parents[2] / "advice"
PRINT_MARKS = """
import pytest, sys

class Marks:
    def pytest_itemcollected(self, item):
        print(*(name for mark in item.iter_markers("ends") for name in mark.args), file=sys.stderr)

sys.exit(pytest.main(["--collect-only", "-s", "-p", "no:cacheprovider", sys.argv[1]], [Marks()]))
"""


def test_each_row_has_a_test_or_a_reason():
    tested = set(subprocess.run([sys.executable, "-B", "-c", PRINT_MARKS, FOLDER], capture_output=True, text=True, check=True).stderr.split())
    excused = set(runpy.run_path(str(FOLDER / "no_command.py"))["REASONS"])
    assert not tested & excused
    assert tested | excused == set(rows())
