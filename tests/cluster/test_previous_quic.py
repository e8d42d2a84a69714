#!/usr/bin/env python3
"""Nodes with `transport: quic` use TCP with a node of release d4d2257, whichever of them leads.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_quic.py BUILD [unittest arguments]
"""
import os
import pathlib
import signal
import sys
import tempfile
import unittest

from judge import same_everywhere
from rig import Cluster, Programs
from test_quic import QUIC, settle

PROGRAMS: Programs


class PreviousQuic(unittest.TestCase):
    def test_upgrade_straight_to_quic(self) -> None:
        old = Programs(pathlib.Path(os.environ["OCTO_PREVIOUS"]))
        cluster = Cluster(old.path("octod"), old.path("octoctl"), self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(cluster.stop)
        cluster.start()
        settle(cluster, set())
        cluster.octod = PROGRAMS.path("octod")
        over_quic: set[int] = set()
        for node in cluster.nodes():
            self.assertEqual(cluster.end(node, signal.SIGTERM), 0)
            cluster.start(node, flags=QUIC)
            over_quic.add(node)
            for leader in (3, 1):
                cluster.wait(lambda: cluster.leader() == leader or
                             not cluster.control("transfer", cluster.path / f"n{cluster.leader()}", leader),
                             f"node {leader} leads", 60)
                settle(cluster, over_quic)
            self.assertEqual(same_everywhere(cluster), "")


if __name__ == "__main__":
    PROGRAMS = Programs(pathlib.Path(sys.argv.pop(1)))
    unittest.main(verbosity=2)
