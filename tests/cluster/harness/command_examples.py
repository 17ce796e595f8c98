"""command_examples.py: the examples in the rows of the command table."""

import functools
import re

from kvd_cluster import run_kvd


@functools.cache
def _rows():
    return [line.split("\t")[1:] for line in run_kvd("--print-tables").stdout.splitlines() if line.startswith("example\t")]


@functools.cache
def examples(key, kind=None):
    """The words of each request, with `key` for all its keys. `kind` is "read" or "write"."""
    return [[name, *(key if re.fullmatch(r"k\d*", word) else word for word in words.split())]
            for its_kind, name, words in _rows() if kind in (None, its_kind)]
