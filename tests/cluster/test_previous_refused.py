#!/usr/bin/env python3
"""Nodes of a release before 0.8.0 are refused with a message that names the way, and their stopped cluster starts.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_refused.py BUILD [unittest arguments]
"""
import signal
import unittest

from judge import same_everywhere
from rig import FolderCase, Programs
from test_quic import QUIC

NEW, OLD = Programs.given(), Programs.previous()
WAY = "runs a release before 0.8.0. Upgrade the cluster to 0.8.0 first, or stop all nodes"


class Refused(FolderCase):
    def refused(self, *flags):
        cluster = self.enterContext(OLD.cluster(self.home))
        cluster.start(flags=flags)
        for number in range(40):
            cluster.insist(1, "SET", f"k{number}", number)
            if number == 20:
                cluster.wait(lambda: OLD.octoctl("snapshot", cluster.place(1)).returncode == 0, "a snapshot")
        done = NEW.octoctl("can-stop", cluster.place(3), "--wait", "1m", "--trust-old")
        self.assertEqual(done.returncode, 1)
        self.assertIn(WAY, done.stderr)

        cluster.end(3, signal.SIGTERM)
        cluster.octod = NEW.path("octod")
        cluster.start(3, flags=flags)
        for peer in (1, 2):
            cluster.wait(lambda: f'node-refused reason=version node={peer} why="it {WAY}' in cluster.log(3), "a refusal")
        cluster.wait(lambda: cluster.status(3)["leader"] == 0, "node 3 has no leader")
        last = cluster.status(3)["last"]
        cluster.insist(1, "SET", "k40", 40)  # The other two go on.
        status = cluster.status(3)
        self.assertEqual((status["last"], status["ready"]), (last, False))
        self.assertEqual([node["id"] for node in status["nodes"] if node["connected"]], [3])

        for node in (1, 2, 3):
            cluster.end(node, signal.SIGTERM)
        cluster.start(1, 2, 3, flags=flags)
        for node in (1, 2, 3):
            for number in range(41):
                self.assertEqual(cluster.insist(node, "GET", f"k{number}"), b"%d" % number)
        cluster.insist(3, "SET", "after", 1)
        self.assertEqual(same_everywhere(cluster), "")

    def test_over_tcp(self):
        self.refused()

    def test_over_quic(self):
        self.refused(*QUIC)


if __name__ == "__main__":
    unittest.main(verbosity=2)
