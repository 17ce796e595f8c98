"""navigation.py: a hook of MkDocs that makes the site's menu from the README's table of pages."""
import re
from pathlib import Path
from typing import Any

LINK = re.compile(r"\[([^\]]+)\]\((docs/[^)#]+\.md)\)")


def entry(folder: Path, title: str, page: str) -> dict[str, Any]:
    """The pages in docs/commands/ go below docs/commands.md, and so on."""
    below = sorted(str(path.relative_to(folder)) for path in (folder / page).with_suffix("").glob("*.md"))
    return {title: [page, *below] if below else page}


def on_config(config: dict[str, Any]) -> None:
    folder = Path(config["docs_dir"])
    table = (folder / "README.md").read_text(encoding="utf-8").partition("\n## Manual\n")[2]
    config["nav"] = [{"Overview": "README.md"}]
    for section, links in re.findall(r"^\| (\w[^|]*) \| (\[.*)", table, re.MULTILINE):
        config["nav"].append({section: [entry(folder, title, page) for title, page in LINK.findall(links)]})
