#!/usr/bin/env python3
"""Leadership is transferred about once a second, by octoctl, under load at all nodes: every history is linearizable,
and no client waits for long; also with reads by lease and at followers.

usage: test_transfer.py BUILD [unittest arguments]
"""
import unittest

import bounds
import delays
from judge import under_load
from rig import FolderCase, Process, Programs, Rig

PROGRAMS = Programs.given()
TRANSFERS = 8
WRITES_BETWEEN = 200  # of about 300 a second
LEASES = "lease-drift: 1000\nfollower-reads: on\n"


class Transfer(FolderCase):
    rig: Rig

    def place(self, node: int) -> str:
        return str(self.rig.cluster.place(node))

    def hand_over(self, number: int) -> None:
        """To the next node, or to whichever can take over best."""
        leader = self.rig.cluster.leader()
        words = [str(leader % 3 + 1)] if number % 2 == 0 else []
        done = PROGRAMS.octoctl("transfer", self.place(leader), *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, r": node [123] leads\n$")
        self.assertNotEqual(int(done.stdout.split()[-2]), leader)
        if words:
            self.assertEqual(done.stdout.split()[-2], words[0])

    def await_writes(self, load: Process) -> None:
        """Waits until the leader has committed most of a second's writes."""
        cluster = self.rig.cluster
        leader = cluster.leader()
        wanted = cluster.status(leader)["applied"] + WRITES_BETWEEN
        cluster.wait(lambda: load.poll() is not None or cluster.status(leader)["applied"] >= wanted, "writes")
        self.assertIsNone(load.poll(), "the load ended before the last transfer")

    def under_load(self, settings: str) -> None:
        with Rig(PROGRAMS, self.home, bounds.SETTINGS + settings) as self.rig:
            self.rig.cluster.serve()
            flags = "--clients", 24, "--rate", 600, "--value-bytes", 40, "--mix", "get=50,set=35,cas=8,append=4,del=3"
            with under_load(PROGRAMS, self.rig.cluster, self.rig.client_ports.values(), bounds.TRANSFERRED,
                            *flags) as load:
                for number in range(TRANSFERS):
                    self.await_writes(load)
                    self.hand_over(number)
                self.await_writes(load)

    def test_under_load(self) -> None:
        self.under_load("")

    def test_with_leases(self) -> None:
        self.under_load(LEASES)

    def test_waits_are_measured(self) -> None:
        """A late reply, a missing one, and a time of errors or silence all count."""
        def history(*operations: tuple[int, int | None, str]) -> list[str]:
            return [f"1 {sent * 10 ** 9} {'-' if ended is None else ended * 10 ** 9} set k v = {answer}"
                    for sent, ended, answer in operations]
        steady = [(second, second + 1, "ok") for second in range(1, 8)]
        for operations, seconds in ((steady, 1), ([*steady, (2, 8, "ok")], 6), ([*steady, (3, None, "?")], 5),
                                    ([*steady, (11, 12, "failed")], 4), ([*steady, (10, 11, "ok")], 3)):
            self.assertEqual(delays.longest(history(*operations)).seconds, seconds, operations)

    def test_refused(self) -> None:
        with Rig(PROGRAMS, self.home, bounds.SETTINGS) as self.rig:
            cluster = self.rig.cluster
            leader = cluster.serve()
            follower, other = sorted({1, 2, 3} - {leader})
            at = self.place(leader)
            for words, status, told in (((at, str(leader)), 0, f"{at}: node {leader} leads"),
                                        ((at, "4"), 1, "the cluster has no node 4"),
                                        ((at, "0"), 2, "'0' is not a node ID from 1 to 999999999"),
                                        ((at, "x"), 2, "'x' is not a node ID from 1 to 999999999"),
                                        ((), 2, "needs the directory of a node"),
                                        ((self.home,), 1, "no node runs there"),
                                        ((self.place(follower),), 0, f"node {leader} leads"),
                                        ((self.place(follower), str(leader)), 0,
                                         f"node {leader} leads"),
                                        ((self.place(follower), "4"), 1, "the cluster has no node 4")):
                with self.subTest(words):
                    done = PROGRAMS.octoctl("transfer", *words)
                    self.assertEqual(done.returncode, status, done.stdout + done.stderr)
                    self.assertIn(told, done.stdout + done.stderr)
            self.assertEqual(cluster.leader(), leader)
            for node, status, told in ((leader, 0, "the node leads"), (follower, 1, f"node {leader} leads")):
                done = PROGRAMS.octoctl("campaign", self.place(node))
                self.assertEqual(done.returncode, status, done.stdout + done.stderr)
                self.assertIn(told, done.stdout + done.stderr)
            cluster.end(leader)
            # It may have been elected by itself before that.
            cluster.wait(lambda: PROGRAMS.octoctl("campaign", self.place(follower)).returncode == 0
                         or cluster.leader() == other, "a candidate")
            self.assertIn(cluster.leader(), (follower, other))


if __name__ == "__main__":
    unittest.main(verbosity=2)
