#!/usr/bin/env python3
"""A node may stop, and a leader may leave, only if the other voters can reach each other.

usage: test_links.py BUILD [unittest arguments]
"""
import shutil
import signal
import unittest

from rig import FolderCase, Programs, free_ports
from ways import Ways

PROGRAMS = Programs.given()
PARTED = "without node 1, no majority is connected: nodes 2 and 3 cannot reach each other"


class LinkCase(FolderCase):
    def begin(self, programs=PROGRAMS, count=3):
        self.ways = self.enterContext(Ways())
        self.cluster = self.enterContext(programs.cluster(self.home, count, way=self.ways.between))
        self.cluster.start()
        for node in self.cluster.nodes():
            self.cluster.insist(node, "SET", "k", "v")
        return self.cluster

    def firewall(self, *pairs, closed=True):
        self.ways.change(*pairs, *(pair[::-1] for pair in pairs), is_open=not closed)

    def ask(self, node, command, *words):
        """Asks a node while node 1 leads."""
        self.cluster.lead(1)
        return PROGRAMS.octoctl(command, self.cluster.place(node), *words)

    def agrees(self, *request):
        """Returns the warnings."""
        return self.cluster.wait(lambda: (done := self.ask(*request)).returncode == 0 and done, request).stderr

    def refuses(self, why, *request):
        """Every answer must be no. A busy host may give it another reason for a while."""
        answers = []
        self.cluster.wait(lambda: answers.append(self.ask(*request)) or answers[-1].returncode != 1 or
                          why in answers[-1].stderr, why)
        self.assertEqual(answers[-1].returncode, 1, answers[-1].stdout)

    def voters(self, node):
        return [peer["id"] for peer in self.cluster.status(node)["nodes"] if peer["member"] == "voter"]


class Links(LinkCase):
    def edit(self, node, old, new):
        text = self.cluster.config(node).read_text()
        self.assertIn(old, text)
        self.cluster.config(node).write_text(text.replace(old, new))
        self.cluster.restart(node)

    def test_a_firewall_that_has_just_closed(self):
        """The connections stay up for seconds, so only a round trip shows it."""
        cluster = self.begin()
        self.assertEqual(self.agrees(1, "can-stop"), "")
        self.firewall((2, 3))
        self.refuses(PARTED + "\n", 1, "can-stop")
        self.refuses(PARTED + " (--force overrides this check)", 1, "members", "remove", 1)
        self.refuses(PARTED, 2, "members", "demote", 1)
        self.assertEqual(self.voters(1), [1, 2, 3])

        self.firewall((2, 3), closed=False)
        self.assertEqual(self.agrees(1, "members", "remove", 1), "")
        cluster.insist(2, "SET", "k", "v")

    def test_a_wrong_address_and_a_stale_key(self):
        cluster = self.begin()
        right = next(line for line in cluster.config(3).read_text().splitlines() if line.startswith("  2: "))
        wrong = f"  2: 127.0.0.1:{free_ports(1)[0]}"
        self.edit(3, right, wrong)
        self.refuses(PARTED, 1, "can-stop")
        self.edit(3, wrong, right)
        self.agrees(1, "can-stop")

        shutil.copytree(self.home / "keys", self.home / "stale")
        cluster.control("keygen", self.home / "stale/other")
        (self.home / "stale/other.pub").replace(self.home / "stale/2.pub")
        self.edit(3, "key-file:", "keys: stale\nkey-file:")
        self.refuses(PARTED, 1, "can-stop")
        self.assertEqual(self.agrees(1, "members", "remove", 3), "")  # The leader stays, and reaches node 2.
        cluster.insist(2, "SET", "k", "v")

    def test_force_overrides_the_check(self):
        cluster = self.begin()
        self.firewall((2, 3))
        self.assertEqual(self.agrees(1, "members", "demote", 1, "--force"), "")
        self.firewall((2, 3), closed=False)
        cluster.wait(lambda: self.voters(2) == [2, 3], "the demotion")
        cluster.insist(2, "SET", "k", "v")

    def test_a_connected_quorum_is_enough(self):
        cluster = self.begin(count=5)
        self.firewall((2, 3), (4, 5))
        self.refuses(PARTED + "; nodes 4 and 5 cannot reach each other", 1, "can-stop")
        self.firewall((4, 5), closed=False)
        self.agrees(1, "can-stop")
        cluster.end(1, signal.SIGTERM)
        cluster.insist(4, "SET", "k", "v")


if __name__ == "__main__":
    unittest.main(verbosity=2)
