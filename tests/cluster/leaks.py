#!/usr/bin/env python3
"""The same load on three real nodes again and again: the memory that a node has taken from the system,
and its descriptors, must be the same after each.

usage: leaks.py BUILD [--requests N] [--connections N]
"""
import argparse
import contextlib
import json
import os
import pathlib
import resource
import sys
import tempfile
import typing

import bounds
from rig import WAIT_SECONDS, Cluster, Programs, explain

ROUNDS = 4  # in a row, after each of which the heap must have the same size
HOLES_BYTES = 1 << 19  # that the heap may get meanwhile
# The heap keeps its peak size, which it may reach only in a later round. A leak goes on growing after that.
ROUNDS_MAX = 2 * ROUNDS - 1


def memory_bytes(process: int) -> int:
    """What it has taken from the system. Resident memory says less: it grows while the log, whose
    room is reserved at the start, is filled for the first time."""
    status = pathlib.Path(f"/proc/{process}/status").read_text(encoding="ascii")
    return int(status.split("VmData:")[1].split()[0]) * 1024


def descriptors(process: int) -> int:
    """But for files: how many of the log are open changes."""
    def names() -> typing.Iterator[str]:
        for descriptor in pathlib.Path(f"/proc/{process}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                yield os.readlink(descriptor)
    return sum(not name.startswith("/") for name in names())


def load(programs: Programs, cluster: Cluster, connections: int, requests: int) -> int:
    """Runs octo-load until so many operations are done; returns how many."""
    seconds = 1 + requests // 20000
    done = 0
    while done < requests:
        with programs.load(cluster.ports.values(), "--clients", connections, "--time", f"{seconds}s", "--timeout",
                           f"{WAIT_SECONDS}s") as run:
            answer, errors = run.communicate()
        assert run.returncode == 0, errors
        done += json.loads(answer)["ok"]
    return done


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], allow_abbrev=False)
    parser.add_argument("build", type=pathlib.Path, help="the build folder")
    parser.add_argument("--requests", type=int, default=20000, help="in all (default 20000)")
    parser.add_argument("--connections", type=int, default=500, help="at a time (default 500)")
    arguments = parser.parse_args()
    programs = Programs(arguments.build.resolve())
    needed = arguments.connections + 200
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert hard == resource.RLIM_INFINITY or hard >= needed, f"ulimit -n: {hard}; {needed} are needed"
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(needed, resource.getrlimit(resource.RLIMIT_NOFILE)[0]),
                                                hard))
    with (tempfile.TemporaryDirectory(prefix="octo-leaks-") as path,
          programs.cluster(path, settings=bounds.SETTINGS) as cluster):
        try:
            return measure(programs, cluster, arguments)
        except Exception as error:
            explain(cluster, error)
            raise


def grows(sizes: list[int]) -> bool:
    return sizes[-1] > sizes[-ROUNDS] + HOLES_BYTES


def measure(programs: Programs, cluster: Cluster, arguments: argparse.Namespace) -> int:
    cluster.start()
    cluster.leader()
    processes = {node: process.pid for node, process in cluster.processes.items()}
    before = {node: descriptors(process) for node, process in processes.items()}
    taken: dict[int, list[int]] = {node: [] for node in processes}
    done = 0
    for rounds in range(1, ROUNDS_MAX + 1):
        done += load(programs, cluster, arguments.connections, arguments.requests // ROUNDS)
        cluster.wait(lambda: all(cluster.status(node)["clients"]["connections"] == 0 and
                                 cluster.status(node)["sessions"] == 0 for node in processes),
                     "an end of all connections")
        for node, process in processes.items():
            taken[node].append(memory_bytes(process))
        if rounds >= ROUNDS and not any(map(grows, taken.values())):
            break
    print(f"{done} requests, {rounds} times {arguments.connections} connections")
    bad = False
    for node, sizes in taken.items():
        after = descriptors(processes[node])
        bad |= grows(sizes) or after > before[node]
        print(f"node {node}: KiB of memory after each: {' '.join(str(size // 1024) for size in sizes)}; "
              f"descriptors before {before[node]}, after {after}")
    return int(bad)


if __name__ == "__main__":
    sys.exit(main())
