#!/usr/bin/env python3
"""Nodes compare their digests beside a node of the previous release, which notices nothing of that.

usage: OCTO_PREVIOUS=BUILD test_previous_digests.py BUILD [unittest arguments]
"""
import unittest

from rig import FolderCase, Programs

NEW, OLD = Programs.given(), Programs.previous()


class PreviousDigests(FolderCase):
    def start(self, node, programs, *flags):
        self.cluster.restart(node, *flags, octod=programs.path("octod"))

    def compare(self, *nodes):
        """Writes, and waits until the nodes have compared their digests twice more."""
        cluster = self.cluster
        cluster.insist(1, "INCR", "n")
        for node in nodes:
            wanted = cluster.wait(lambda: cluster.status(node), "a status")["digest_comparisons"] + 2
            cluster.wait(lambda: cluster.status(node)["digest_comparisons"] >= wanted, "comparisons")
            self.assertEqual(cluster.status(node)["digest_mismatches"], 0)

    def assert_undisturbed(self):
        self.assertEqual(self.cluster.status(1)["transport"]["refused"], {})
        self.assertNotRegex(self.cluster.log(1), r" (refuse|node-refused|halted) | error ")

    def test_an_old_node_is_left_out_and_can_be_returned_to(self):
        self.cluster = cluster = self.enterContext(OLD.cluster(self.home, settings="election-timeout: 200ms\n"))
        self.start(1, OLD, "--never-leads", "--log-level", "debug")
        self.start(2, NEW, "--defer-upgrade", "--priority", "1")
        self.start(3, NEW, "--defer-upgrade")
        self.compare(2, 3)
        self.assert_undisturbed()

        self.start(1, NEW)
        self.compare(1, 2, 3)
        cluster.end(1)  # This leaves the file `applying`, and the others knew the node as a new one.
        self.start(1, OLD, "--never-leads", "--log-level", "debug")
        self.compare(2, 3)
        self.assert_undisturbed()
        self.assertNotIn("digest", cluster.status(1))


if __name__ == "__main__":
    unittest.main(verbosity=2)
