"""manual_tables.py: the form of the manual's tables. The head has plain words, and a cell has one number."""
from collections.abc import Iterable, Mapping

from loads import BenchError, run_program

Rows = Iterable[Iterable[str]]  # the head comes first
Tables = Mapping[str, Rows]  # by the names of their places in the manual


def as_table(rows: Rows) -> str:
    head, *body = [list(row) for row in rows]
    if any(len(row) != len(head) for row in body):
        raise BenchError(f"a figure is missing: {body}")
    return "".join(f"| {' | '.join(row)} |\n" for row in [head, ["---"] * len(head), *body])


def release_of(program: str) -> str:
    """Such as "kvd 0.7.0". Each table names it, because each can be measured alone."""
    return "kvd " + str(run_program([program, "--version"])).split()[1]
