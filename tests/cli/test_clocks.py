#!/usr/bin/env python3
"""Real nodes whose wall clocks step, or which are stalled (docs/kernel/commands.md and clients.md).

usage: test_clocks.py OCTOD OCTOCTL STEPPED-CLOCK [unittest arguments]
"""
import os
import signal
import socket
import time
import unittest

from harness import FolderCase, take_paths, wait_for
from octo_cluster import Cluster, Failure

OCTOD, OCTOCTL, STEPPED_CLOCK = take_paths(3)
DAY = 86400


def outcome(cluster, node, *words):
    """Returns the first definite reply to a command that is safe to repeat, or the code of its error."""
    def attempt():
        try:
            with cluster.client(node) as client:
                return [client(*words)]
        except OSError:
            return None
        except Failure as error:
            code = str(error).split()[0]
            return None if code in ("UNKNOWN", "CLUSTERDOWN", "LOADING", "TRYAGAIN") else [code]
    return wait_for(attempt, f"an outcome of {words[0]}")[0]


class Steps(FolderCase):
    def begin(self, count, ahead=0):
        self.step(ahead)
        variables = {"LD_PRELOAD": str(STEPPED_CLOCK), "CLOCK_AHEAD_LINK": str(self.home / "ahead"),
                     "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
        self.cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, count, environment=lambda _: variables))
        return self.cluster.serve()

    def step(self, seconds):
        (self.home / "next").symlink_to(str(seconds))
        (self.home / "next").replace(self.home / "ahead")

    def ask(self, node, *words):
        return outcome(self.cluster, node, *words)

    def test_a_lock_outlasts_a_step_and_a_rolling_restart(self):
        self.begin(3)
        self.assertEqual(self.ask(1, "SET", "lock", "first", "EX", 3600), b"OK")
        self.step(DAY)
        for node in (1, 2, 3, 1):
            self.cluster.end(node)
            self.cluster.serve(node)
            self.assertEqual(self.ask(node, "SET", "lock", "second", "NX"), None)
        self.assertEqual(self.ask(2, "SET", "k", "v", "EXAT", int(time.time()) + DAY + 60), "CLOCKSKEW")
        for node in (1, 2, 3):  # Now nobody carries the time on.
            self.cluster.end(node)
        self.cluster.serve()
        self.assertEqual(self.ask(2, "SET", "k", "v", "EXAT", int(time.time()) + DAY + 600), b"OK")
        self.assertTrue(0 < self.ask(3, "TTL", "k") <= 600)

    def test_absolute_times_fail_after_a_boot_in_the_future(self):
        self.begin(1, 365 * DAY)
        self.assertEqual(self.ask(1, "SET", "old", "v"), b"OK")
        self.step(0)
        self.cluster.restart(1)
        tomorrow = int(time.time()) + DAY
        for words in (("SET", "old", "w", "EXAT", tomorrow), ("SET", "new", "w", "nx", "pxat", tomorrow * 1000),
                      ("EXPIREAT", "old", tomorrow), ("PEXPIREAT", "old", tomorrow * 1000),
                      ("GETEX", "old", "EXAT", tomorrow)):
            self.assertEqual(self.ask(1, *words), "CLOCKSKEW", words)
        self.assertEqual(self.ask(1, "MGET", "old", "new"), [b"v", None])
        self.assertEqual(self.ask(1, "SET", "exat", "pxat", "EX", 600), b"OK")

    def test_only_the_absolute_time_of_a_pipeline_fails(self):
        follower = self.begin(3, 365 * DAY) % 3 + 1
        self.assertEqual(self.ask(follower, "SET", "n", 0), b"OK")
        self.step(0)
        with self.cluster.client(follower) as client:
            client.socket.sendall(b"INCR n\r\nSET k v EXAT %d\r\nINCR n\r\n" % (time.time() + DAY))
            self.assertEqual(client.receive(), 1)
            self.assertRaisesRegex(Failure, "^CLOCKSKEW ", client.receive)
            self.assertEqual(client.receive(), 2)


class Stalls(FolderCase):
    def setUp(self):
        super().setUp()
        self.cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, 1, patient=False))
        self.cluster.serve()

    def test_only_the_writes_of_closed_connections_are_dropped(self):
        gone, patient = self.cluster.client(1), self.enterContext(self.cluster.client(1))
        self.assertEqual([gone("SET", "n", 0), patient("GET", "n")], [b"OK", b"0"])
        node = self.cluster.processes[1].pid
        os.kill(node, signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, node, os.WSTOPPED)
            with gone, self.cluster.client(1) as unaccepted:
                gone.send("INCRBY", "n", 10)
                unaccepted.send("INCRBY", "n", 100)
                patient.send("INCR", "n")
                time.sleep(3)  # the stall
        finally:
            os.kill(node, signal.SIGCONT)
        self.assertEqual(patient.receive(), 1)
        wait_for(lambda: b"connected_clients:1\r" in patient("INFO", "clients"), "the others are closed")
        self.assertEqual(patient("GET", "n"), b"1")

    def test_an_idle_node_is_not_stalled(self):
        with self.cluster.client(1) as client:
            time.sleep(3)  # the idle time
            client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)  # The command arrives with the end.
            client.send("INCR", "n")
            client.socket.shutdown(socket.SHUT_WR)
            self.assertEqual(client.receive(), 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
