"""command_reference.py: the text of docs/commands.md and docs/commands/, made of what a node says about its commands.

Each command has a section. Its first part is generated, up to the cost and the categories, or up to the list of subcommands.
What follows is written by hand in the page, and is kept.
"""
import functools
import re
import textwrap
from pathlib import Path
from typing import Any, NamedTuple

from kvd_cluster import Cluster, run_kvd

# In the order of the index. A group's page has its name.
GROUPS = {"generic": "Keys", "string": "Strings", "bitmap": "Bitmaps", "hyperloglog": "HyperLogLogs", "hash": "Hashes", "list": "Lists",
          "set": "Sets", "sorted-set": "Sorted sets", "geo": "Geo indexes", "stream": "Streams", "json": "JSON", "bf": "Bloom filters",
          "pubsub": "Pub/sub", "transactions": "Transactions", "scripting": "Scripts and functions", "connection": "Connections",
          "server": "Server", "cluster": "Cluster"}
COLUMNS = 140
SYNTAX_COLUMNS = 84  # a page shows so many without scrolling
HEAD = ("Where an entry does not explain a command's options and replies, they are those of Redis, apart from some\n"
        "[differences](../compatibility.md). Look them up in [Redis' command pages](https://redis.io/docs/latest/commands/).\n")
ARITY_AT, CATEGORIES_AT, SUBCOMMANDS_AT = 1, 6, 9  # in a reply of COMMAND INFO
GENERATED = re.compile(r"\A.*?^(?:- \*\*Cost:\*\*|Subcommands:) (?:[^\n]+\n)+", re.DOTALL | re.MULTILINE)


class Command(NamedTuple):
    name: str  # "CLIENT KILL"
    group: str
    syntax: str
    summary: str
    cost: str
    categories: list[str]
    runs_alone: bool
    subcommands: list["Command"]  # without HELP


def pairs(flat: list[Any]) -> dict[str, Any]:
    return {key.decode(): value for key, value in zip(flat[::2], flat[1::2])}


def read_command(info: list[Any], docs: dict[str, Any], syntaxes: dict[str, str]) -> Command:
    key = info[0].decode()
    name, fields = key.replace("|", " "), pairs(docs[key])
    subcommands = [read_command(one, pairs(fields["subcommands"]), syntaxes) for one in info[SUBCOMMANDS_AT] if not one[0].endswith(b"|help")]
    return Command(name.upper(), fields["group"].decode(), syntaxes[name], fields["summary"].decode(), fields["complexity"].decode(),
                   info[CATEGORIES_AT], not subcommands or abs(info[ARITY_AT]) == 1, sorted(subcommands))


@functools.cache
def commands() -> list[Command]:
    """COMMAND DOCS has the arguments as a tree, so the syntax comes from the table's own line."""
    lines = [line.split("\t") for line in run_kvd("--print-tables").stdout.splitlines() if line.startswith("command\t")]
    syntaxes = {name: syntax for _, _, name, syntax, _ in lines}
    with Cluster(size=1, name="kvd-manual") as cluster:
        docs, infos = pairs(cluster.nodes[0].command("COMMAND", "DOCS")), cluster.nodes[0].command("COMMAND")
    found = sorted(read_command(info, docs, syntaxes) for info in infos)
    if unknown := {command.group for command in found} - set(GROUPS):
        raise SystemExit(f"{__file__} needs the groups {sorted(unknown)}, and docs/commands/ a page for each")
    return found


def commands_of(group: str) -> list[Command]:
    return [command for command in commands() if command.group == group]


def link(command: Command, page: str = "") -> str:
    anchor = command.name.lower().replace(".", "").replace(" ", "-")
    return f"[`{command.name.split()[-1]}`]({page}#{anchor})"


def wrapped(text: str, columns: int = COLUMNS, indent: str = "") -> str:
    return textwrap.fill(text, columns, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)


def syntax_block(command: Command) -> str:
    """A short option stays on one line."""
    text = re.sub(r"\[[^\[\]]{1,40}\]|(?<=\| )[A-Z]+ ", lambda part: part[0].replace(" ", "\0"), f"{command.name} {command.syntax}")
    return "```text\n" + wrapped(text, SYNTAX_COLUMNS, "    ").replace("\0", " ") + "\n```"


def generated_part(command: Command) -> str:
    parts = [f"{'###' if ' ' in command.name else '##'} {command.name}"]
    parts += [syntax_block(command)] if command.runs_alone else []
    parts.append(wrapped(command.summary))
    if command.runs_alone:
        categories = ", ".join(f"`{category}`" for category in command.categories)
        parts.append(f"- **Cost:** {command.cost}\n- **ACL categories:** {categories}")
    else:
        parts.append(wrapped("Subcommands: " + ", ".join(map(link, command.subcommands))))
    return "\n\n".join(parts) + "\n"


def written_parts(page: Path) -> dict[str, str]:
    """By the name of the command. Only those that have one."""
    inside = page.read_text(encoding="utf-8").partition("<!-- command reference -->\n")[2].partition("<!-- end of command reference -->")[0]
    names_and_texts = re.split(r"^###? (.+)\n", inside, flags=re.MULTILINE)[1:]
    parts = {name: GENERATED.sub("", text, 1).strip("\n") for name, text in zip(names_and_texts[::2], names_and_texts[1::2])}
    return {name: text for name, text in parts.items() if text}


def sections(group: str, page: Path) -> str:
    written = written_parts(page)
    texts = [HEAD]
    for command in [one for top in commands_of(group) for one in (top, *top.subcommands)]:
        texts.append(generated_part(command))
        texts += [written.pop(command.name) + "\n"] if command.name in written else []
    if written:
        raise SystemExit(f"{page} has text about {', '.join(written)}, but the group has no such command: move the text, or remove it")
    return "\n" + "\n".join(texts) + "\n"


def index() -> str:
    lines = ["| group | commands |", "| --- | --- |"]
    for group, title in GROUPS.items():
        page = f"commands/{group}.md"
        lines.append(f"| [{title}]({page}) | {', '.join(link(command, page) for command in commands_of(group))} |")
    return "\n".join(lines) + "\n"
