#!/usr/bin/env python3
"""What Jepsen has found in replicated stores, looked for by name: each test has the workload that would
show it, on three real nodes.

usage: test_by_name.py BUILD [unittest arguments]

The tests of Long are for who asks: test_by_name.py BUILD Long
"""
import collections
import contextlib
import itertools
import json
import pathlib
import random
import resource
import tempfile
import threading
import time
import typing
import unittest

import bounds
from faults import FAULTS
from judge import same_everywhere
from rig import Client, Failure, Programs, Rig, execute, explain, join_all
from schedule import spared

PROGRAMS = Programs.given()
SESSIONS = 64  # clients that write at a time
IN_DOUBT = ("UNKNOWN", "FORGOTTEN")


class Crowd:
    """Clients at all nodes, each in a thread: `ask(client, number)` again and again, each time with
    another number. What it returns is kept; so are the numbers that failed for certain, and those whose
    outcome is in doubt."""

    def __init__(self, rig: Rig, ask: typing.Callable[[Client, int], typing.Any], each: int = 2) -> None:
        self.rig, self.ask = rig, ask
        self.numbers = itertools.count(1)
        self.done: dict[int, typing.Any] = {}
        self.failed: set[int] = set()
        self.doubtful: set[int] = set()
        self.errors: list[str] = []
        self.stopping = False
        self.threads = [threading.Thread(target=self.run, args=(node,), daemon=True)
                        for node in rig.nodes for _ in range(each)]

    def __enter__(self) -> "Crowd":
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: typing.Any) -> None:
        self.stopping = True
        join_all(self.threads)
        assert not self.errors, self.errors[0]

    def run(self, node: int) -> None:
        while not self.stopping:
            number = 0
            try:
                with self.rig.cluster.client(node) as client:
                    while not self.stopping:
                        number = next(self.numbers)
                        self.one(client, number)
                        number = 0
            except OSError:
                if number != 0:
                    self.doubtful.add(number)
                time.sleep(0.02)  # the client backs off
            except AssertionError as error:
                self.errors.append(str(error))
                return

    def one(self, client: Client, number: int) -> None:
        try:
            self.done[number] = self.ask(client, number)
        except Failure as error:
            (self.doubtful if str(error).startswith(IN_DOUBT) else self.failed).add(number)
            time.sleep(0.01)  # the client backs off


class Named(unittest.TestCase):
    """One cluster for all tests of a class."""

    settings = ""
    rig: Rig

    @classmethod
    def setUpClass(cls) -> None:
        path = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="octo-by-name-"))
        cls.rig = cls.enterClassContext(Rig(PROGRAMS, pathlib.Path(path), bounds.SETTINGS + cls.settings))
        cls.rig.cluster.start()

    def explain(self, error: BaseException) -> None:
        explain(self.rig.cluster, error)

    def setUp(self) -> None:
        self.cluster = self.rig.cluster
        self.leader = self.cluster.leader()
        for node in self.rig.nodes:
            self.serves(node)

    def serves(self, node: int) -> None:
        def answered() -> bool:
            with self.cluster.client(node) as client:
                return client("SET", "serves", node) == b"OK" and client("GET", "serves") == b"%d" % node
        self.cluster.wait(answered, f"node {node} serves", bounds.RECOVERED)

    @contextlib.contextmanager
    def fault(self, kind: str, node: int) -> typing.Iterator[None]:
        """One that lasts, for as long as the block."""
        steps = FAULTS[kind].run(self.rig, node, random.Random(1))
        next(steps)
        try:
            yield
        finally:
            steps.close()


class ByName(Named):
    settings = f"request-timeout: 2s\nsession-timeout: 6s\nsessions-max: {SESSIONS}\n"

    def test_aborted_read(self) -> None:
        """Somebody sees a write whose client was told that it had no effect."""
        with Crowd(self.rig, lambda client, number: client("SET", f"aborted:{number}", number),
                   each=4) as crowd:
            follower = self.leader % 3 + 1
            with self.fault("cut-off", follower):
                self.cluster.wait(lambda: len(crowd.failed) > 3, "writes that fail")
            self.serves(follower)
            with self.fault("cut-off", self.leader):
                self.cluster.wait(lambda: self.cluster.leader() != self.leader, "another leader")
                before = len(crowd.done)
                self.cluster.wait(lambda: len(crowd.done) > before + 50, "writes under the new leader")
        with self.cluster.client(1) as client:
            seen = client("MGET", *(f"aborted:{number}" for number in sorted(crowd.failed)))
            self.assertEqual(seen, [None] * len(crowd.failed))

    def test_lost_update_at_failover(self) -> None:
        """An increment that was acknowledged is gone with the leader, or one counts twice."""
        with Crowd(self.rig, lambda client, _: client("INCR", "counter")) as crowd:
            for _ in range(2):
                before = len(crowd.done)
                self.cluster.wait(lambda: len(crowd.done) > before + 50, "increments")
                leader = self.cluster.leader()
                self.cluster.end(leader)
                self.cluster.wait(lambda: self.cluster.leader() != leader, "another leader")
                self.cluster.start(leader)
        total = int(self.cluster.ask(self.cluster.leader(), "GET", "counter"))
        twice = [value for value, times in collections.Counter(crowd.done.values()).items() if times > 1]
        self.assertEqual(twice, [])
        self.assertGreaterEqual(total, len(crowd.done))
        self.assertLessEqual(total, len(crowd.done) + len(crowd.doubtful))

    def test_torn_transaction(self) -> None:
        """Somebody sees half of one: money that is on its way from one account to the other."""
        def transfer(client: Client, number: int) -> typing.Any:
            if number % 3 == 0:
                amounts = [int(amount or 0) for amount in client("MGET", "account:1", "account:2")]
                assert sum(amounts) == 0, f"half of a transfer: {amounts}"
                return None
            for words in (("MULTI",), ("DECRBY", "account:1", number), ("INCRBY", "account:2", number)):
                client(*words)
            return client("EXEC")
        with Crowd(self.rig, transfer) as crowd:
            for kind in ("kill", "pause", "cut-off"):
                with self.fault(kind, self.cluster.leader()):
                    before = len(crowd.done)
                    self.cluster.wait(lambda: len(crowd.done) > before + 100, "transfers")

    def test_endless_loop(self) -> None:
        """Nodes elect, retry or resend for ever, with nothing to do."""
        follower = self.leader % 3 + 1
        with self.fault("cut-off", follower):
            self.cluster.wait(self.idle, "idle nodes, one of them cut off")
        self.serves(follower)
        self.cluster.wait(self.idle, "idle nodes")

    def idle(self) -> bool:
        """For two seconds; the first ones may see the ends of earlier tests' clients."""
        def look() -> list[tuple[int, int, float]]:
            return [(status["term"], status["last"], processor_seconds(self.cluster.processes[node].pid))
                    for node in sorted(self.rig.nodes) for status in [self.cluster.status(node)]]
        before = look()
        time.sleep(2)  # nothing may happen in this time
        return all(then[:2] == now[:2] and now[2] - then[2] < 0.5 for then, now in zip(before, look()))

    def test_partial_unavailability(self) -> None:
        """All is well again, but some node or connection never serves."""
        for kind in ("cut-off", "cut-link", "pause", "disk-errors", "kill"):
            node = self.cluster.leader()
            with self.subTest(kind), contextlib.ExitStack() as stack:
                old = {other: stack.enter_context(self.cluster.client(other))
                       for other in self.rig.nodes if kind != "kill" or other != node}
                for client in old.values():
                    client("SET", "key", "before")
                sent_away = {other: self.cluster.log(other).count("clients-sent-away") for other in old}
                with self.fault(kind, node):
                    time.sleep(0.7)  # the length of the fault, not a wait for something
                begun = time.monotonic()
                for other, client in old.items():  # On a slow host, a node may lack a leader for a request timeout.
                    self.cluster.wait(lambda: self.cluster.log(other).count("clients-sent-away") > sent_away[other]
                                      or client("SET", "key", "after") == b"OK", "an old connection", bounds.RECOVERED)
                for other in self.rig.nodes:
                    self.serves(other)
                self.assertLess(time.monotonic() - begun, bounds.RECOVERED)

    def test_partial_unavailability_after_crashes(self) -> None:
        """What the clients of dead nodes had is kept for so long that there is no room for others."""
        node = self.leader % 3 + 1
        for _ in range(4):
            with contextlib.ExitStack() as stack:
                clients = [stack.enter_context(self.cluster.client(node)) for _ in range(SESSIONS // 3)]
                for client in clients:
                    self.cluster.wait(lambda: client("SET", "key", "value"), "room for a client",
                                      bounds.RECOVERED)
                self.cluster.end(node)
            self.cluster.start(node)
            self.serves(node)


class Failover(Named):
    """Requests must outlast a failover here, which can take longer than the timeout of ByName."""

    def test_stale_read(self) -> None:
        """A leader that was deposed without noticing answers from what it knew."""
        for number, kind in enumerate(("pause", "cut-off", "unheard", "deaf")):
            leader = self.cluster.leader()
            with self.subTest(kind), self.cluster.client(leader) as old, \
                    self.cluster.client(leader % 3 + 1) as new:
                old("SET", "stale", "old")
                with self.fault(kind, leader):
                    old.send("GET", "stale")  # asked before the new value, so either may be the answer...
                    self.cluster.wait(lambda: new("SET", "stale", number) == b"OK", "a new value")
                    old.send("GET", "stale")  # ...but not to who asks after it
                    time.sleep(0.1)  # the length of the fault: time for a wrong answer, which must not come
                self.assertIn(old.receive(), (b"old", b"%d" % number))
                self.assertEqual(old.receive(), b"%d" % number)

    def test_lock_lost_to_a_clock(self) -> None:
        """A key that expires is gone too early, or never, because one node's clock was set."""
        for wall_s in (86400, -86400):
            leader = self.cluster.leader()
            with self.subTest(wall_s), self.cluster.client(leader % 3 + 1) as client:
                client("SET", "lock", "mine", "PX", 60000)
                client("SET", "short", "mine", "PX", 300)
                try:
                    self.rig.machines[leader].set(wall_ns=wall_s * 10 ** 9)
                    self.serves(leader)  # it has appended an entry with that clock
                    with self.fault("pause", leader):  # who follows has another clock
                        self.assertIsNone(client("SET", "lock", "yours", "NX"))
                    self.rig.machines[leader].set(wall_ns=wall_s * 10 ** 9)
                    self.assertEqual(client("GET", "lock"), b"mine")
                    self.cluster.wait(lambda: client("GET", "short") is None, "a key that expires")
                finally:
                    self.rig.machines[leader].set(wall_ns=0)


class Availability(unittest.TestCase):
    def test_service_is_required_while_a_majority_can_commit(self) -> None:
        for faults, unwritable, serving in (
                ({"disk-errors": 1}, {1}, {1, 2, 3}),
                ({"cut-off": 1, "disk-errors": 1}, {1}, {2, 3}),
                ({"cut-off": 1, "disk-full": 2}, set(), {2, 3}),
                ({"cut-off": 1, "disk-full": 2}, {2}, set()),
                ({"cut-link": 1, "disk-errors": 1}, {1}, {3}),
                ({"cut-link": 1, "disk-errors": 3}, {3}, set())):
            with self.subTest(faults=faults, unwritable=unwritable):
                struck = [(FAULTS[kind], node) for kind, node in faults.items()]
                self.assertEqual(spared(struck, {1, 2, 3}, unwritable), serving)


class Long(Named):
    def test_herd_at_failover(self) -> None:
        """Thousands of clients come at once when their leader dies, and the next one dies of it."""
        descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(8000, descriptors[1]), descriptors[1]))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, descriptors)
        load = self.enterContext(PROGRAMS.load(self.cluster.ports.values(), "--clients", 5000, "--time", "20s",
                                               "--timeout", "20s"))
        self.cluster.wait(lambda: self.cluster.status(self.leader)["sessions"] >= 5000, "all clients")
        self.cluster.end(self.leader)
        self.cluster.wait(lambda: self.cluster.leader() != self.leader, "another leader")
        self.cluster.start(self.leader)
        report = json.loads(load.communicate()[0])
        self.assertLess(report["longest_gap_ms"], bounds.SERVED * 1000)
        self.assertEqual(report["failed"], 0, report["errors"])
        self.assertLess(report["unknown"], 5000)

    def test_left_behind(self) -> None:
        """Nobody has the log any more that a node lacks, and it never catches up, or holds other data."""
        away = self.leader % 3 + 1
        others = ",".join(f"127.0.0.1:{self.cluster.ports[node]}" for node in self.rig.nodes - {away})
        last = self.cluster.status(away)["last"]
        self.cluster.end(away)
        for _ in range(20):
            execute(PROGRAMS.path("octo-load"), "--connect", others, "--clients", "32", "--pipeline", "64", "--mix",
                    "set=1", "--keys", "10000", "--time", "5s", status=0)
            if self.cluster.status(self.leader)["snapshot"] > last:
                break
        with Crowd(self.rig, lambda client, number: client("SET", f"meanwhile:{number}", number)) as crowd:
            self.cluster.start(away)
            self.serves(away)
            self.cluster.wait(lambda: self.cluster.status(away)["snapshot"] > last, "a snapshot from others")
            self.assertGreater(len(crowd.done), 0)
        self.assertEqual(same_everywhere(self.cluster), "")


def processor_seconds(process: int) -> float:
    words = pathlib.Path(f"/proc/{process}/stat").read_text(encoding="ascii").rsplit(")", 1)[1].split()
    return (int(words[11]) + int(words[12])) / 100


if __name__ == "__main__":
    unittest.main(defaultTest=("ByName", "Failover", "Availability"))
