#!/usr/bin/env python3
"""Compares three nodes of octod over TCP and over QUIC: on loopback, and on a link with 2 % loss and a round trip of
20 ms while a follower receives a snapshot. It runs in a network namespace of its own, and needs /dev/net/tun."""
import argparse
import contextlib
import itertools
import math
import os
import pathlib
import random
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Iterator

import link
import load
import run
import systems

TRANSPORTS = ("tcp", "quic")
LOSS, ROUND_TRIP_SECONDS, BITS_PER_SECOND = 0.02, 0.020, 50e6
LOSSY_SECONDS = 8  # The snapshot takes longer than this, even with all of the bandwidth.
VALUES, VALUE_BYTES = 160, 500_000  # This is more than the log keeps behind a snapshot.
PORTS = itertools.count(20000, 200)  # In a namespace of its own, every port is free.
INSIDE = "OCTO_BENCH_NAMESPACE"


class Nodes(systems.Octod):
    """Three nodes that listen at `near` and reach each other at `far`. Node 1 leads."""

    def __init__(self, directory: pathlib.Path, programs: pathlib.Path, transport: str, near: str, far: str) -> None:
        super().__init__(pathlib.Path(tempfile.mkdtemp(dir=directory)), 0, programs)
        self.transport, self.near, self.far = transport, near, far

    def control(self, *words: str | pathlib.Path) -> None:
        subprocess.run([self.programs / "octoctl", *words], check=True, stdout=subprocess.DEVNULL)

    def launch(self, node: int) -> None:
        self.spawn([str(self.programs / "octod"), "--config", str(self.directory / f"n{node}.yaml")])

    def start(self) -> None:
        port = next(PORTS)
        (self.directory / "keys").mkdir(parents=True)
        for node in (1, 2, 3):
            self.control("keygen", self.directory / f"keys/{node}")
        for node in (1, 2, 3):
            (self.directory / f"n{node}.yaml").write_text(
                f"cluster-id: 1\nnode-id: {node}\ndirectory: n{node}\nkey-file: keys/{node}\npriority: {node == 1:d}\n"
                f"transport: {self.transport}\nallow-old-ngtcp2: on\nclient-listen: 127.0.0.1:{port + node - 1}\n"
                f"node-listen: {self.near}:{port + 99 + node}\nnodes:\n" +
                "".join(f"  {other}: {self.far}:{port + 99 + other}\n" for other in (1, 2, 3)))
            self.control("init", "--config", self.directory / f"n{node}.yaml")
            self.launch(node)
        self.addresses = [f"127.0.0.1:{port}"]
        systems.wait_for(self.connected, "octod starts")

    def connected(self) -> bool:
        try:
            statuses = [self.status(node) for node in (1, 2, 3)]
        except subprocess.CalledProcessError:
            return False
        return all(status["leader"] == 1 and status["transport"].get("quic_peers", 2) == 2 for status in statuses)

    def stop(self) -> None:
        systems.System.stop(self)

    def leave_behind(self) -> None:
        """Stops node 3, and writes so much that it needs a snapshot."""
        self.processes.pop().end(signal.SIGTERM)
        host, port = self.addresses[0].split(":")
        with socket.create_connection((host, int(port))) as client:
            for number in range(VALUES):
                client.sendall(b"*3\r\n$3\r\nSET\r\n$7\r\nbig%04d\r\n$%d\r\n%s\r\n" %
                               (number, VALUE_BYTES, random.randbytes(VALUE_BYTES)))
                if (answer := client.recv(512)) != b"+OK\r\n":
                    raise SystemExit(f"transports: a write failed: {answer!r}")
        self.control("snapshot", self.directory / "n1")


@contextlib.contextmanager
def running(nodes: Nodes) -> Iterator[Nodes]:
    try:
        nodes.start()
        yield nodes
    finally:
        nodes.stop()


def loopback(arguments: argparse.Namespace, directory: pathlib.Path, tools: pathlib.Path) -> Iterator[str]:
    yield f"\nOn loopback, {arguments.clients} clients write at the leader; medians of {arguments.rounds} rounds:\n"
    yield "| Transport | Writes/s | p50 ms | p99 ms | CPU us per write | Relative to TCP |\n|---|" + "---:|" * 5
    with contextlib.ExitStack() as stack:
        both = [stack.enter_context(running(Nodes(directory, tools, name, "127.0.0.1", "127.0.0.1")))
                for name in TRANSPORTS]
        rounds = [[load.measure(nodes, tools / "octo-load", "set", arguments.clients, arguments.seconds, False)
                   for nodes in both] for _ in range(arguments.rounds)]
    rows = [[statistics.median(getattr(result, field) for result in results)
             for field in ("per_second", "p50_us", "p99_us", "servers_us")] for results in zip(*rounds)]
    for name, (rate, p50, p99, cpu) in zip(TRANSPORTS, rows):
        yield f"| {name} | {rate:,.0f} | {p50 / 1000:.2f} | {p99 / 1000:.2f} | {cpu:.0f} | {rate / rows[0][0]:.2f} |"


def lossy_round(arguments: argparse.Namespace, between: link.Link, nodes: Nodes) -> list[float]:
    """Returns the numbers of one row."""
    between.impair(0, 0, math.inf)
    with running(nodes):
        nodes.leave_behind()
        between.impair(LOSS, ROUND_TRIP_SECONDS, BITS_PER_SECOND)
        nodes.launch(3)
        systems.wait_for(nodes.connected, "node 3 starts")
        term, before, began = nodes.status(1)["term"], nodes.status(3), time.monotonic()
        count, p50, p99 = load.redis_clients(nodes, nodes.programs / "octo-load", "set", arguments.clients,
                                             LOSSY_SECONDS, False, may_fail=True)  # An election fails some.
        after = nodes.status(3)
        received = after["transport"]["bytes_received"] - before["transport"]["bytes_received"]
        if after["last"] != before["last"]:
            raise SystemExit("transports: node 3 did not wait for a snapshot during the whole measurement")
        row = [count / LOSSY_SECONDS, p50 / 1000, p99 / 1000, received / (time.monotonic() - began) / 1e6,
               max(nodes.status(node)["term"] for node in (1, 2, 3)) - term]
        between.impair(0, 0, math.inf)
    shutil.rmtree(nodes.directory)
    return row


def lossy(arguments: argparse.Namespace, directory: pathlib.Path, tools: pathlib.Path) -> Iterator[str]:
    congestion = pathlib.Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
    yield (f"\nWith {LOSS:.0%} loss, a round trip of {ROUND_TRIP_SECONDS * 1000:.0f} ms and "
           f"{BITS_PER_SECOND / 1e6:.0f} Mbit/s, while a snapshot travels; {arguments.clients} clients, "
           f"TCP with {congestion};\nmedians of {arguments.rounds} rounds of {LOSSY_SECONDS} s, "
           "and the elections of all rounds:\n")
    yield "| Transport | Writes/s | p50 ms | p99 ms | Snapshot MB/s | Elections |\n|---|" + "---:|" * 5
    with contextlib.closing(link.Link()) as between:
        rounds = [[lossy_round(arguments, between, Nodes(directory, tools, name, link.NEAR, link.FAR))
                   for name in TRANSPORTS] for _ in range(arguments.rounds)]
    for name, rows in zip(TRANSPORTS, zip(*rounds)):
        rate, p50, p99, snapshot, _ = map(statistics.median, zip(*rows))
        yield f"| {name} | {rate:,.0f} | {p50:.1f} | {p99:.1f} | {snapshot:.2f} | {sum(row[-1] for row in rows)} |"


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--build", type=pathlib.Path, default=systems.PROJECT / "build", metavar="DIR",
                        help="a release build with octod, octoctl and octo-load (default: build)")
    parser.add_argument("--dir", type=pathlib.Path, metavar="DIR", help="where the data goes")
    parser.add_argument("--clients", type=int, default=64, metavar="N", help="(default: %(default)s)")
    parser.add_argument("--seconds", type=int, default=4, metavar="N", help="of a round on loopback (default: 4)")
    parser.add_argument("--rounds", type=int, default=5, metavar="N", help="(default: %(default)s)")
    parser.add_argument("--only", choices=("loopback", "lossy"), help="one of the two tables")
    arguments = parser.parse_args()
    if min(arguments.clients, arguments.seconds, arguments.rounds) < 1:
        parser.error("--clients, --seconds and --rounds: at least 1")
    if not all((arguments.build / "tools" / name).exists() for name in ("octod", "octoctl", "octo-load")):
        parser.error(f"--build: {arguments.build}/tools lacks octod, octoctl or octo-load; see HACKING.md")
    return arguments


def report(arguments: argparse.Namespace) -> Iterator[str]:
    yield run.machine()
    for table in (loopback, lossy):
        if arguments.only in (None, table.__name__):
            with tempfile.TemporaryDirectory(prefix="octo-bench-", dir=arguments.dir) as name:
                yield from table(arguments, pathlib.Path(name), (arguments.build / "tools").resolve())


def namespace_enter() -> None:
    """Starts the program again in a network namespace of its own, unless it is in one."""
    if INSIDE not in os.environ:
        user = [] if os.geteuid() == 0 else ["--map-root-user"]
        os.execvpe("unshare", ["unshare", "--net", *user, sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))  # and stop what runs
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def main() -> int:
    arguments = parse()
    namespace_enter()
    run.publish(report(arguments), None)
    return 0


if __name__ == "__main__":
    sys.exit(main())
