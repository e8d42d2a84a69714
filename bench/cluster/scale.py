#!/usr/bin/env python3
"""Measures how octod behaves as its state grows, beside etcd."""
import argparse
import concurrent.futures
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from growing import Cluster, Etcd, Octod, Pairs
from systems import free_ports

MIB = 1 << 20
BATCH_BYTES = 900_000
KEY_BYTES = 13
LONG_LOG = 0.42  # This share of the state is just below what makes a snapshot due.
ROWS = {
    "data_mib": "keys and values, MiB",
    "fill_mib_s": "fill, MiB/s",
    "written": "bytes written for each byte filled",
    "peak_mib": "resident at most while filling, MiB",
    "snapshot_s": "snapshot without load, s",
    "restart_s": "restart after a snapshot, s",
    "resident_mib": "resident after that, MiB",
    "catch_up_s": "new member, s",
    "long_restart_s": "restart with a long log, s",
    "writes_s": "writes/s outside a snapshot",
    "writes_inside_s": "writes/s inside",
    "p99_ms": "p99 outside, ms",
    "p99_inside_ms": "p99 inside, ms",
    "max_ms": "longest wait outside, ms",
    "max_inside_ms": "longest wait inside, ms",
    "loaded_snapshot_s": "snapshot under load, s",
    "elections": "elections under load",
}


def batches(keys: int, value_bytes: int) -> Iterator[Pairs]:
    """The keys are those of octo-load. The values do not compress."""
    count = max(1, BATCH_BYTES // (value_bytes + 40))
    noise = random.Random(1).randbytes(16 * MIB + count * value_bytes)
    for first in range(0, keys, count):
        start = first * value_bytes % (16 * MIB) - first * value_bytes
        yield [(b"load:%d" % key, noise[start + key * value_bytes:start + (key + 1) * value_bytes])
               for key in range(first, min(first + count, keys))]


def snapshot_seconds(cluster: Cluster) -> float:
    """All nodes take one at the same time."""
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(cluster.snapshot, cluster.nodes))
    return time.monotonic() - began


def wait_for_compaction(cluster: Cluster) -> None:
    """A node deletes the log behind a snapshot in the background. Until then, a restart reads that log too."""
    files: list[str] = []
    while files != (files := sorted(os.listdir(cluster.directory / "n1"))):
        time.sleep(0.5)


def start_seconds(cluster: Cluster, node: int) -> float:
    """Starts or restarts a node. Returns the time until it has applied as much as node 1 had."""
    applied = cluster.status(1)["applied"]
    if node in cluster.processes:
        cluster.kill(node)
    began = time.monotonic()
    cluster.start(node)
    cluster.wait(f"node {node} to catch up", lambda: cluster.status(node)["applied"] >= applied)
    seconds = time.monotonic() - began
    settle(cluster)
    return seconds


def settle(cluster: Cluster) -> None:
    """A new leader of octod refuses to change the members until it has committed its first entry."""
    def agreed() -> bool:
        statuses = list(map(cluster.status, cluster.nodes))
        views = {(status["leader"], status["applied"]) for status in statuses}
        applied = all(status["applied"] == status.get("last", status["applied"]) for status in statuses)
        return applied and len(views) == 1 and views.pop()[0] != 0
    cluster.wait("a leader", agreed)


def fill(cluster: Cluster, keys: int, value_bytes: int) -> dict[str, float]:
    data = keys * (KEY_BYTES + value_bytes)
    began = time.monotonic()
    cluster.write(batches(keys, value_bytes))
    seconds = time.monotonic() - began
    written = -1
    while written + MIB < (written := cluster.counter("io", "write_bytes")):  # A snapshot may be under way.
        time.sleep(0.5)
    return {"data_mib": data / MIB, "fill_mib_s": data / MIB / seconds, "written": written / data,
            "peak_mib": cluster.counter("status", "VmHWM") / 1024}


def measure(cluster: Cluster, mib: int, value_bytes: int, seconds: float) -> dict[str, float]:
    cells = 1 + (KEY_BYTES + value_bytes + 29) // 60  # See docs/kernel/commands.md.
    keys = max(1, (mib - 2) * MIB // (64 * cells))
    cluster.create()
    for node in cluster.nodes:
        cluster.start(node)
    settle(cluster)
    result = fill(cluster, keys, value_bytes)
    result["snapshot_s"] = snapshot_seconds(cluster)
    wait_for_compaction(cluster)
    result["restart_s"] = start_seconds(cluster, 1)
    result["resident_mib"] = cluster.counter("status", "VmRSS") / 1024

    learner = len(cluster.nodes) + 1
    cluster.add(learner)
    result["catch_up_s"] = start_seconds(cluster, learner)
    cluster.kill(learner)
    cluster.remove(learner)
    shutil.rmtree(cluster.directory / f"n{learner}")

    long_log = min(keys, int(LONG_LOG * mib * MIB) // (KEY_BYTES + value_bytes + 8))
    cluster.write(batches(long_log, value_bytes))
    result["long_restart_s"] = start_seconds(cluster, 1)
    snapshot_seconds(cluster)
    wait_for_compaction(cluster)

    cluster.load(keys, value_bytes, lambda: time.sleep(seconds))  # The first seconds after a fill are slower.
    snapshot_seconds(cluster)
    status = cluster.status(1)
    term, last, end = status["term"], status["applied"] + long_log, time.monotonic() + seconds
    result["writes_s"], result["p99_ms"], result["max_ms"] = cluster.load(keys, value_bytes, lambda: cluster.wait(
        "the load", lambda: time.monotonic() >= end or cluster.status(1)["applied"] >= last))  # No snapshot is due yet.
    result["writes_inside_s"], result["p99_inside_ms"], result["max_inside_ms"] = cluster.load(
        keys, value_bytes, lambda: result.update(loaded_snapshot_s=snapshot_seconds(cluster)))
    result["elections"] = cluster.status(1)["term"] - term
    return result


def run(options: argparse.Namespace, system: str, mib: int, value_bytes: int) -> dict[str, float]:
    prefix = ["taskset", "-c", str(max(os.sched_getaffinity(0)))] if options.one_core else []
    with tempfile.TemporaryDirectory(prefix="octo-scale-", dir=options.dir) as folder:
        kind = Etcd if system == "etcd" else Octod
        cluster = kind(pathlib.Path(folder).resolve(), options.nodes if mib <= 1024 else 1, free_ports(10)[0], prefix)
        if isinstance(cluster, Octod):
            cluster.programs = (options.previous if system == "previous" else options.build).resolve() / "tools"
            cluster.octo_load = options.build.resolve() / "tools/octo-load"
            cluster.memory_mib = mib
        try:
            return measure(cluster, mib, value_bytes, options.seconds)
        finally:
            cluster.kill(*cluster.processes)


def numbers(text: str) -> list[int]:
    return [int(word) for word in text.split(",")]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scale", description=__doc__, allow_abbrev=False)
    add = parser.add_argument
    add("--build", type=pathlib.Path, default="build", metavar="DIR", help="a release build (default build)")
    add("--previous", type=pathlib.Path, metavar="DIR", help="also measure this build, up to 1024 MiB")
    add("--dir", default=".", help="a directory on the disk to measure, with space for 8 times the state of each node")
    add("--sizes", type=numbers, default="100,1024,5120", metavar="MIB,...", help="states (default %(default)s)")
    add("--values", type=numbers, default="100,102400", metavar="BYTES,...", help="values (default %(default)s)")
    add("--etcd", type=int, default=1024, metavar="MIB", help="the size at which etcd runs too (default 1024; 0: none)")
    add("--nodes", type=int, choices=(1, 3), default=3, help="voters up to 1024 MiB; larger states have one (default 3)")
    add("--one-core", action="store_true", help="run all nodes on the same core")
    add("--seconds", type=float, default=5, help="the longest load outside a snapshot (default 5)")
    add("--json", action="store_true", help="print one object for each measurement")
    options = parser.parse_args()
    if min(options.sizes) < 4 or not all(1 <= size <= BATCH_BYTES for size in options.values):
        parser.error(f"--sizes must be at least 4, and --values from 1 to {BATCH_BYTES}")
    return options


def main() -> None:
    options = arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # This ends the nodes too.
    for value_bytes in options.values:
        columns = {}
        for mib in options.sizes:
            wanted = {"octod": True, "previous": options.previous and mib <= 1024, "etcd": mib == options.etcd}
            for system in filter(wanted.get, wanted):
                result = columns[f"{system}, {mib} MiB"] = run(options, system, mib, value_bytes)
                if options.json:
                    print(json.dumps({"system": system, "mib": mib, "value_bytes": value_bytes,
                                      **{name: round(value, 3) for name, value in result.items()}}), flush=True)
        if not options.json:
            print(f"| Values of {value_bytes:,} bytes | {' | '.join(columns)} |\n|---|{'---:|' * len(columns)}")
            for name, title in ROWS.items():
                values = [column[name] for column in columns.values()]
                print(f"| {title} |", *(f"{value:{',.0f' if value >= 10 else '.2g'}} |" for value in values))
            print(flush=True)


if __name__ == "__main__":
    try:
        main()
    except (AssertionError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"scale: {error}")
