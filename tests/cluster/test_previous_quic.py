#!/usr/bin/env python3
"""Nodes with `transport: quic` use TCP with a node of release 0.8.0 until that has the setting too.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_quic.py BUILD [unittest arguments]
"""
import unittest

from judge import same_everywhere
from rig import FolderCase, Programs
from test_quic import QUIC, settle

PROGRAMS = Programs.given()


class PreviousQuic(FolderCase):
    def test_upgrade_straight_to_quic(self) -> None:
        old = Programs.previous()
        cluster = self.enterContext(old.cluster(self.home))
        cluster.start()
        settle(cluster, set())
        cluster.octod = PROGRAMS.path("octod")
        over_quic: set[int] = set()
        for node in cluster.nodes():
            cluster.restart(node, *QUIC)
            over_quic.add(node)
            for leader in (3, 1):
                cluster.lead(leader)
                settle(cluster, over_quic)
            self.assertEqual(same_everywhere(cluster), "")

    def test_upgrade_over_quic(self) -> None:
        cluster = self.enterContext(Programs.previous().cluster(self.home))
        cluster.start(flags=("--transport", "quic"))
        for node in cluster.nodes():
            settle(cluster, {1, 2, 3})
            cluster.restart(node, *QUIC, octod=PROGRAMS.path("octod"))
        settle(cluster, {1, 2, 3})
        self.assertEqual(same_everywhere(cluster), "")
        self.assertNotIn("before 0.8.0", "".join(map(cluster.log, cluster.nodes())))


if __name__ == "__main__":
    unittest.main(verbosity=2)
