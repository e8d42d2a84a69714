#!/usr/bin/env python3
"""The same load on three real nodes again and again: the memory that a node has taken from the system,
and its descriptors, must be the same after each.

It runs twice. First glibc maps each allocation by itself, so that every leaked block costs a page and no
peak remains. Then the nodes use the usual heap, which shows fragmentation but keeps its peak size.

usage: leaks.py BUILD [--requests N] [--connections N]
"""
import argparse
import contextlib
import json
import os
import pathlib
import resource
import tempfile
import typing

import bounds
from rig import WAIT_SECONDS, Cluster, Programs, explain

ROUNDS = 4
GROWTH_BYTES = 1 << 19  # allowed after the first round
# The leader copies forwarded requests that have to wait, and in any round all of them may: those of two connections in
# three, of which half are a SET of 304 bytes and half a GET of 32.
WAITING_BYTES = (304 + 32) // 3  # for each connection
SNAPSHOT_BYTES = 640 << 10  # two read buffers of 256 KiB, and the padding of the heap
MAPPED = {"GLIBC_TUNABLES": "glibc.malloc.mmap_threshold=0"}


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


def expire_sessions(cluster: Cluster) -> None:
    """A session is never closed if the answer to its opening is lost with a leader. Only log entries expire it."""
    leader = cluster.leader()
    with cluster.client(leader) as client:
        cluster.wait(lambda: client("SET", "time", "passes") == b"OK" and cluster.status(leader)["sessions"] == 1,
                     "the expiry of lost sessions")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], allow_abbrev=False)
    parser.add_argument("build", type=pathlib.Path, help="the build folder")
    parser.add_argument("--requests", type=int, default=20000, help="in each run (default 20000)")
    parser.add_argument("--connections", type=int, default=500, help="at a time (default 500)")
    arguments = parser.parse_args()
    programs = Programs(arguments.build.resolve())
    needed = arguments.connections + 200
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert hard == resource.RLIM_INFINITY or hard >= needed, f"ulimit -n: {hard}; {needed} are needed"
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(needed, resource.getrlimit(resource.RLIMIT_NOFILE)[0]),
                                                hard))
    run(programs, arguments, mapped=True)
    run(programs, arguments, mapped=False)


def run(programs: Programs, arguments: argparse.Namespace, mapped: bool) -> None:
    print("with a mapping for each allocation:" if mapped else "with the usual heap:")
    with (tempfile.TemporaryDirectory(prefix="octo-leaks-") as path,
          programs.cluster(path, settings=bounds.SETTINGS, environment=lambda _: MAPPED if mapped else {}) as cluster):
        try:
            measure(programs, cluster, arguments, mapped)
        except Exception as error:
            explain(cluster, error)
            raise


def measure(programs: Programs, cluster: Cluster, arguments: argparse.Namespace, mapped: bool) -> None:
    cluster.start()
    cluster.leader()
    processes = {node: process.pid for node, process in cluster.processes.items()}
    # An election does not need every connection between the nodes.
    cluster.wait(lambda: all(f"node-up node={peer}" in cluster.log(node)
                             for node in processes for peer in processes if peer != node), "all connections of nodes")
    before = {node: descriptors(process) for node, process in processes.items()}
    taken: dict[int, list[int]] = {node: [] for node in processes}
    done = 0
    for _ in range(ROUNDS):
        term = cluster.status(cluster.leader())["term"]
        done += load(programs, cluster, arguments.connections, arguments.requests // ROUNDS)
        if cluster.status(cluster.leader())["term"] != term:
            expire_sessions(cluster)
        cluster.wait(lambda: all(cluster.status(node)["clients"]["connections"] == 0 and
                                 cluster.status(node)["sessions"] == 0 for node in processes),
                     "an end of all connections")
        for node, process in processes.items():
            taken[node].append(memory_bytes(process))
    print(f"{done} requests, {ROUNDS} times {arguments.connections} connections")
    for node, sizes in taken.items():
        print(f"node {node}: KiB of memory after each: {' '.join(str(size // 1024) for size in sizes)}")
        peak = arguments.connections * WAITING_BYTES + (SNAPSHOT_BYTES if cluster.status(node)["snapshot"] else 0)
        most = min(sizes) + GROWTH_BYTES if mapped else sizes[0] + max(GROWTH_BYTES, peak)
        # The node may still be taking a snapshot, or have the connection that asked for its status.
        cluster.wait(lambda: memory_bytes(processes[node]) <= most, f"at most {most // 1024} KiB at node {node}")
        cluster.wait(lambda: descriptors(processes[node]) <= before[node], f"{before[node]} descriptors at node {node}")


if __name__ == "__main__":
    main()
