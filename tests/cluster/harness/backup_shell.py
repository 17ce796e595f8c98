"""backup_shell.py: runs kvcli in a shell's pipe."""

import shlex
import subprocess

from kvcli import KVCLI, command, environment
from kvd_cluster import PATIENCE, kvd_binary


def shell(node, directory, line, seconds=60):
    line = line.format(backup=shlex.join(command([node], "--json", "backup", "-")), kvcli=shlex.quote(KVCLI), kvd=shlex.quote(kvd_binary()))
    variables = {name: value for name, value in environment().items() if not name.startswith("KVD_")}  # kvd takes those for settings
    return subprocess.run(["bash", "-o", "pipefail", "-c", line], cwd=directory, env=variables, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=seconds * PATIENCE)
