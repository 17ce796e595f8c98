"""advice_table.py: the rows of server/common/view/advice.c, as the server prints them."""

import functools
from typing import NamedTuple

from kvd_cluster import run_kvd


class Row(NamedTuple):
    is_warning: bool  # then its name is the code of the problem
    text: str  # with places, such as {node}


@functools.cache
def rows() -> dict[str, Row]:
    lines = [line.split("\t")[1:] for line in run_kvd("--print-tables").stdout.splitlines() if line.startswith("advice\t")]
    table = {name: Row(kind == "warning", text) for name, kind, text in lines}
    assert len(table) == len(lines) > 0, "each row needs a name of its own"
    return table
