#!/usr/bin/env python3
"""Nodes of an earlier release do not report their links, so `can-stop` and `members` warn and agree.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_links.py BUILD [unittest arguments]
"""
import unittest

import test_links
from rig import Programs

NEW, OLD = Programs.given(), Programs.previous()
OLD_CAN_TELL = "can-stop" in OLD.octoctl("--help").stdout


class PreviousLinks(test_links.LinkCase):
    def upgrade(self, node):
        self.cluster.restart(node, octod=NEW.path("octod"))
        self.cluster.wait(lambda: self.cluster.status(node)["ready"], f"node {node} is ready")

    def can_stop(self, node):
        return self.agrees(node, "can-stop", *([] if OLD_CAN_TELL else ["--trust-old"]))

    def test_can_stop_warns_until_the_last_node_is_upgraded(self):
        cluster = self.begin(OLD)
        self.assertIn("warning: the node runs an earlier release, so the links", self.can_stop(1))
        self.upgrade(1)
        self.assertRegex(self.can_stop(1), "warning: node 2 runs an earlier release.*\n.*warning: node 3 runs")
        self.upgrade(2)
        self.assertRegex(self.can_stop(1), r"\A.*warning: node 3 runs an earlier release, so its links.*\n\Z")
        if OLD_CAN_TELL:  # It takes the longer answers, and its octoctl the new field.
            self.can_stop(3)
            cluster.wait(lambda: OLD.octoctl("can-stop", cluster.place(1)).returncode == 0, "the old octoctl")

        self.firewall((2, 3))
        self.assertIn("warning: node 3", self.can_stop(1))
        self.upgrade(3)
        self.refuses(test_links.PARTED, 1, "can-stop")
        self.firewall((2, 3), closed=False)
        self.assertEqual(self.can_stop(1), "")

    def test_a_new_leader_leaves_old_voters(self):
        cluster = self.begin(OLD)
        self.upgrade(1)
        self.assertIn("warning: the links of these nodes were not checked, because they run an earlier release: 2,3",
                      self.agrees(1, "members", "remove", 1))
        cluster.insist(2, "SET", "k", "v")

    def test_an_old_leader_leaves(self):
        cluster = self.begin(OLD)
        self.assertIn("warning: the leader runs an earlier release", self.agrees(1, "members", "demote", 1))
        cluster.insist(2, "SET", "k", "v")


if __name__ == "__main__":
    unittest.main(defaultTest="PreviousLinks", verbosity=2)
