#!/usr/bin/python3
"""The bytes that one random string takes: as data, in the data file before and after a compaction, in a backup and in the log.
Keys are written through a gateway."""
import argparse
import secrets
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster" / "harness"))
from archives import Archive  # noqa: E402
from gateways import Gateway  # noqa: E402
from kvcli import kvcli  # noqa: E402
from kvd_cluster import Cluster  # noqa: E402

PIPELINE = 100
PIPELINES = 500


def measure(name_bytes: int, value_bytes: int) -> dict[str, float]:
    with Cluster(1) as cluster, Gateway(cluster) as gateway, gateway.connect() as client:
        log, backup = Path(cluster.directory, "archive"), Path(cluster.directory, "backup")
        with Archive(cluster.nodes, log) as archive:
            archive.wait_for_backups()
            for _ in range(PIPELINES):
                writes = [("SET", secrets.token_urlsafe(name_bytes)[:name_bytes], secrets.token_bytes(value_bytes)) for _ in range(PIPELINE)]
                assert client.pipeline(writes) == ["OK"] * PIPELINE
            archive.stop()
        kvcli(cluster.nodes, "backup", backup)  # it begins with a checkpoint
        status = cluster.nodes[0].status()
        keys = int(status["key_count"])
        assert kvcli(cluster.nodes, "compact").returncode == 0
        return {"data": int(status["data_bytes"]) / keys, "data file": int(status["data_used_bytes"]) / keys,
                "compacted": int(cluster.nodes[0].status()["data_used_bytes"]) / keys,
                "backup": backup.stat().st_size / keys, "log": sum(file.stat().st_size for file in log.iterdir()) / (PIPELINE * PIPELINES)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name_bytes", type=int)
    parser.add_argument("value_bytes", type=int)
    for where, size in measure(**vars(parser.parse_args())).items():
        print(f"{where:10} {size:8,.0f} bytes")


if __name__ == "__main__":
    main()
