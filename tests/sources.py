"""sources.py: which headers a file includes, and whether it has changed since it was checked. From the top of the tree."""
import functools
import os
import re
import subprocess
from pathlib import Path

LAST_CHECKED_RELEASE = "ea2527d8"  # 0.7.0
LAST_CHECKED_COMMIT = "ea2527d8c117dbcfdcaf6ee88c5e140470c4af32"  # its C files and its mutants must have passed these checks in CI


def tracked(pattern: str) -> list[Path]:
    return [Path(name) for name in subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", pattern], text=True).split()
            if os.path.exists(name)]


@functools.cache
def header_folders() -> list[Path]:
    return sorted({header.parent for header in tracked("*.h")})


def compiler_flags() -> list[str]:
    """With these, any file can be parsed."""
    return ["-std=gnu11", "-D_GNU_SOURCE", '-DKVD_VERSION=""', '-DKVD_BUILD=""', *(f"-iquote{folder}" for folder in header_folders())]


@functools.cache
def read(file: Path) -> str:
    return file.read_text(encoding="utf-8")


@functools.cache
def find_headers(name: str) -> list[Path]:
    return [folder / name for folder in header_folders() if (folder / name).exists()]


@functools.cache
def included_by(file: Path) -> list[Path]:
    """The file may be a patch."""
    return [header for name in re.findall(r'^\+?\s*#\s*include "(.*?)"', read(file), re.MULTILINE) for header in find_headers(name)]


@functools.cache
def with_headers(file: Path) -> set[Path]:
    """The file, and all of our headers that it includes, directly or not."""
    found, new = set(), {file}
    while new:
        found |= new
        new = {header for one in new for header in included_by(one)} - found
    return found


@functools.cache
def unchanged_since(commit: str) -> set[Path]:
    """There are none with CHECK_ALL=1, or in a clone that lacks the commit."""
    changed = subprocess.run(["git", "diff", "--name-only", commit, "--"], capture_output=True, text=True, check=False)
    if changed.returncode != 0 or os.environ.get("CHECK_ALL") == "1":
        return set()
    present = subprocess.check_output(["git", "ls-tree", "-r", "--name-only", commit], text=True)
    return set(map(Path, set(present.split()) - set(changed.stdout.split())))


def were_checked(*files: Path) -> bool:
    """CI has checked them as they are now, with all their headers."""
    return all(with_headers(file) <= unchanged_since(LAST_CHECKED_COMMIT) for file in files)
