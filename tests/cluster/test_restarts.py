#!/usr/bin/env python3
"""What a node shows after a restart without a quorum, after a start with a wrong clock, and when it is idle.

usage: test_restarts.py BUILD [unittest arguments]
"""
import shutil
import signal
import time
import unittest

from rig import FolderCase, Machine, Programs
from octo_cluster import Failure

PROGRAMS = Programs.given()
DAY = 86400


class Restarts(FolderCase):
    def test_stale_reads_are_refused_until_the_log_is_applied(self):
        cluster = self.enterContext(PROGRAMS.cluster(self.home, 2))

        def stale():
            with cluster.client(1) as client:
                client("READONLY")
                return client("GET", "key")

        cluster.serve()
        for value, ending in ((b"in the log", signal.SIGKILL), (b"after a snapshot", signal.SIGTERM)):
            cluster.insist(1, "SET", "key", value)
            cluster.wait(lambda: stale() == value, "the write")
            cluster.end(2)
            cluster.end(1, ending)
            cluster.start(1)
            cluster.wait(lambda: cluster.status(1)["role"] != "starting", "the start")
            self.assertRaisesRegex(Failure, "^LOADING", stale)
            cluster.start(2)
            cluster.wait(lambda: stale() == value, "the write")
            cluster.wait(lambda: cluster.control("snapshot", cluster.place(1)), "a snapshot")

    def test_a_restore_sets_the_time_back(self):
        machine = Machine(self.home / "faults")
        cluster = self.enterContext(PROGRAMS.cluster(self.home, 1, environment=lambda _: machine.environment(PROGRAMS)))
        large = b"x" * 200000  # The snapshot has several blocks.

        def restore(*flags):
            cluster.end(1)
            shutil.rmtree(cluster.place(1))
            said = cluster.control("restore", "--config", cluster.config(1), self.home / "backup", *flags)
            cluster.serve()
            cluster.insist(1, "SET", "up", "v")
            return said, cluster.status(1)["cluster"]

        def set_until_tomorrow():
            return cluster.ask(1, "SET", "new", "v", "EXAT", int(time.time()) + DAY)

        machine.set(wall_ns=365 * DAY * 10 ** 9)
        cluster.serve()
        cluster.insist(1, "SET", "large", large)
        cluster.insist(1, "SET", "lock", "v", "EX", DAY)
        machine.set(wall_ns=0)
        cluster.control("backup", cluster.place(1), "-o", self.home / "backup")

        said, ahead = restore()
        self.assertIn("restore all nodes with --reset-time", said)
        self.assertRaisesRegex(Failure, "CLOCKSKEW", set_until_tomorrow)
        said, reset = restore("--reset-time")
        self.assertIn("is set back", said)
        self.assertEqual((set_until_tomorrow(), cluster.ask(1, "GET", "new")), (b"OK", b"v"))
        self.assertNotEqual(reset, ahead)
        self.assertAlmostEqual(cluster.ask(1, "TTL", "lock"), DAY, delta=600)
        self.assertEqual((cluster.ask(1, "GET", "large"), cluster.ask(1, "TTL", "large")), (large, -1))

    def test_an_idle_node_does_not_count_expired_sessions(self):
        cluster = self.enterContext(PROGRAMS.cluster(self.home, 1, "request-timeout: 1s\nsession-timeout: 2s\n"))
        cluster.serve()
        cluster.wait(lambda: cluster.ask(1, "SESSION") and cluster.status(1)["sessions"] > 0, "a session")
        cluster.wait(lambda: cluster.status(1)["sessions"] == 0, "its expiry")


if __name__ == "__main__":
    unittest.main(verbosity=2)
