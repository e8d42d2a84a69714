#!/usr/bin/env python3
"""Overloads three nodes of octod, whose links, disks or processors are the limit. A few clients saturate the cluster
and measure its peak. Then 50 times as many write. The exit status is 1 unless they get 80 % of the peak, and each of
them gets a write acknowledged. It runs in a network namespace of its own."""
import argparse
import asyncio
import collections
import contextlib
import dataclasses
import multiprocessing
import os
import pathlib
import random
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

import systems
import transports

FACTOR, SHARE_LEAST = 50, 0.8
LINK_RATE, DISK_RATE = 1 << 20, 8 << 20  # bytes per second into each node, and onto its disk
RUN_SECONDS, PAUSE_SECONDS = 0.003, 0.017
SCANNED_KEYS = 10_000
BACKOFF_SECONDS = 0.5  # A client waits up to this long after an error.


def packed(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)


@dataclasses.dataclass
class Limit:
    """A kind of overload."""

    name: str
    clients: int  # This many saturate the cluster.
    commands: list[bytes]  # The last reply is the outcome.


LIMITS = [
    Limit("link", 4, [packed(b"SET", b"key", os.urandom(30_000))]),
    Limit("disk", 8, [packed(b"SET", b"key", os.urandom(60_000))]),
    Limit("cpu", 4, [packed(b"MULTI"), packed(b"SET", b"key", b"1"),
                     *[packed(b"SCAN", b"0", b"MATCH", b"*none*", b"COUNT", b"4096")] * 4, packed(b"EXEC")]),
]


class Relay:
    """It forwards the connections to one node, which share LINK_RATE."""

    def __init__(self, host: str, port: int) -> None:
        self.port, self.busy_until = port, 0.0
        self.server = socket.create_server((host, port))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError), self.server:
            while True:
                threading.Thread(target=self.serve, args=(self.server.accept()[0],), daemon=True).start()

    def serve(self, near: socket.socket) -> None:
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.port)) as far:
            for end in near, far:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                for end in select.select([near, far], [], [])[0]:
                    if not (data := end.recv(16384)):
                        return
                    self.busy_until = max(self.busy_until, time.monotonic() - 0.05) + len(data) / LINK_RATE
                    time.sleep(max(0, self.busy_until - time.monotonic()))
                    (far if end is near else near).sendall(data)


def throttle(pids: list[int]) -> None:
    """Lets the processes run for a small part of the time, so that they do not compete with the clients."""
    while True:
        for number, seconds in (signal.SIGCONT, RUN_SECONDS), (signal.SIGSTOP, PAUSE_SECONDS):
            for pid in pids:
                os.kill(pid, number)
            time.sleep(seconds)


class Nodes(transports.Nodes):
    """Node 1 leads. With the limit `link`, nodes reach each other through relays at 127.0.0.2."""

    def __init__(self, directory: pathlib.Path, programs: pathlib.Path, limit: Limit) -> None:
        super().__init__(directory, programs, "tcp", "127.0.0.1", "127.0.0.2" if limit.name == "link" else "127.0.0.1")
        self.relays: list[Relay] = []
        self.throttler: multiprocessing.Process | None = None
        if limit.name == "disk":
            library = self.directory.parent / "slow_disk.so"
            subprocess.run(["cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_name("slow_disk.c")],
                           check=True)
            self.prefix = ["env", f"LD_PRELOAD={library}", f"SLOW_DISK_RATE={DISK_RATE}"]

    def connected(self) -> bool:
        if self.far != self.near and not self.relays:
            self.relays = [Relay(self.far, self.port(node) + 100) for node in (1, 2, 3)]
        return super().connected()

    def slow_down(self) -> None:
        self.throttler = multiprocessing.Process(target=throttle, args=([process.pid for process in self.processes],))
        self.throttler.start()

    def stop(self) -> None:
        if self.throttler is not None:
            self.throttler.kill()
            self.throttler.join()
        for process in self.processes:
            process.send_signal(signal.SIGCONT)
        super().stop()
        for relay in self.relays:
            relay.server.shutdown(socket.SHUT_RDWR)

    def port(self, node: int) -> int:
        return int(self.addresses[0].split(":")[1]) + node - 1


@dataclasses.dataclass
class Tally:
    """What clients were told before the end of their time."""

    seconds: float
    acknowledged: list[int]  # for each client
    errors: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    latencies: list[float] = dataclasses.field(default_factory=list)

    def per_second(self) -> float:
        return sum(self.acknowledged) / self.seconds


async def reply(reader: asyncio.StreamReader) -> bytes:
    """Returns the first line of a reply."""
    line = await reader.readuntil()
    if line.startswith(b"$"):
        await reader.readexactly(int(line[1:]) + 2)
    for _ in range(int(line[1:]) if line.startswith(b"*") else 0):
        await reply(reader)
    return line


async def client(port: int, limit: Limit, tally: Tally, number: int) -> None:
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    with contextlib.closing(writer):
        while True:
            began = time.monotonic()
            writer.writelines(limit.commands)
            outcome = [await reply(reader) for _ in limit.commands][-1]
            if outcome.startswith(b"-"):
                tally.errors[outcome[1:].split()[0].decode()] += 1
                await asyncio.sleep(random.uniform(0, BACKOFF_SECONDS))
            else:
                tally.acknowledged[number] += 1
                tally.latencies.append(time.monotonic() - began)


async def write(ports: list[int], limit: Limit, clients: int, seconds: float) -> Tally:
    tally = Tally(seconds, [0] * clients)
    tasks = [asyncio.create_task(client(ports[number % len(ports)], limit, tally, number)) for number in range(clients)]
    failed, _ = await asyncio.wait(tasks, timeout=seconds, return_when=asyncio.FIRST_EXCEPTION)
    for task in tasks:
        task.cancel()
    for task in failed:
        raise SystemExit(f"overload: a client failed: {task.exception()!r}")
    return tally


def fill(port: int) -> None:
    with systems.connect(port) as link, link.makefile("rb") as replies:
        for first in range(0, SCANNED_KEYS, 1000):
            link.sendall(packed(b"MSET", *(word for key in range(first, first + 1000) for word in (b"%d" % key, b""))))
            if (line := replies.readline()) != b"+OK\r\n":
                raise SystemExit(f"overload: MSET failed: {line!r}")


async def measure(nodes: Nodes, limit: Limit, place: str, seconds: int) -> bool:
    """Prints a row of the table, and returns whether the cluster has passed."""
    if limit.name == "cpu":
        fill(nodes.port(1))
        nodes.slow_down()
    ports = [nodes.port(node) for node in {"leader": [1], "follower": [2], "spread": [1, 2, 3]}[place]]
    await write(ports, limit, limit.clients, 1)
    peak = await write(ports, limit, limit.clients, seconds / 4)
    term = nodes.status(1)["term"]
    flood = await write(ports, limit, FACTOR * limit.clients, seconds)
    share = flood.per_second() / max(peak.per_second(), 1)
    median = sorted(flood.latencies or [0])[len(flood.latencies) // 2]
    unknown = flood.errors.pop("UNKNOWN", 0)
    print(f"| {limit.name} | {place} | {len(flood.acknowledged)} | {peak.per_second():.0f} | "
          f"{flood.per_second():.0f} | {100 * share:.0f} % | {min(flood.acknowledged)} to {max(flood.acknowledged)} | "
          f"{median:.1f} | {flood.errors.total()} | {unknown} | {nodes.status(1)['term'] - term} |", flush=True)
    return share >= SHARE_LEAST and min(flood.acknowledged) > 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--build", type=pathlib.Path, default=systems.PROJECT / "build", metavar="DIR",
                        help="a build with octod and octoctl (default: build)")
    parser.add_argument("--dir", type=pathlib.Path, metavar="DIR", help="where the data goes")
    parser.add_argument("--limit", choices=[limit.name for limit in LIMITS], action="append", help="(default: all)")
    parser.add_argument("--at", choices=["leader", "follower", "spread"], action="append",
                        help="where the clients connect (default: leader and spread)")
    parser.add_argument("--seconds", type=int, default=30, metavar="N", help="of each overload (default: 30)")
    arguments = parser.parse_args()
    programs = (arguments.build / "tools").resolve()
    if arguments.seconds < 1:
        parser.error("--seconds: at least 1")
    if not (programs / "octod").exists() or not (programs / "octoctl").exists():
        parser.error(f"--build: no octod or octoctl in {programs}; see HACKING.md")
    transports.namespace_enter()
    print("| limit | clients at | clients | peak/s | overloaded/s | of peak | writes of a client | p50 s | refused | "
          "unknown | elections |\n|---|---|" + "---:|" * 9, flush=True)
    passed = True
    for limit in LIMITS:
        for place in arguments.at or ["leader", "spread"] if limit.name in (arguments.limit or [limit.name]) else []:
            with tempfile.TemporaryDirectory(prefix="octo-bench-", dir=arguments.dir) as name:
                nodes = Nodes(pathlib.Path(name), programs, limit)
                try:
                    nodes.start()
                    passed = asyncio.run(measure(nodes, limit, place, arguments.seconds)) and passed
                finally:
                    nodes.stop()
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
