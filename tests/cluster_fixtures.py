"""cluster_fixtures.py: the fixtures and hooks of tests/cluster/, for the conftest.py of another folder. Its tests then find the
modules of tests/cluster/harness/, too."""
import importlib.util
from pathlib import Path
from typing import Any

CLUSTER = Path(__file__).resolve().parent / "cluster"


def take() -> dict[str, Any]:
    spec = importlib.util.spec_from_file_location("cluster_conftest", CLUSTER / "conftest.py")
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return {name: value for name, value in vars(module).items() if not name.startswith("__")}
