#!/usr/bin/env python3
"""Nodes refuse a directory that is not the one that they knew, and new nodes begin no second cluster.

usage: test_directories.py BUILD [unittest arguments]

With OCTO_PREVIOUS=BUILD, the cluster that is upgraded begins with the programs of that build.
"""
import os
import shutil
import unittest

import test_members
from octo_cluster import Failure
from rig import Programs

PROGRAMS = Programs.given()
FILE = "commit-0000000001"


class Directories(test_members.Members):
    def logs(self, node, text):
        self.cluster.wait(lambda: text in self.cluster.log(node), f"{text} in the log of node {node}")

    def known(self, node):
        """The IDs in the last copy of the node's record, as docs/internals/formats.md has it."""
        copy = (self.place(node) / FILE).read_bytes()[8192:]
        return {int.from_bytes(copy[at:at + 4], "little") for at in range(24, len(copy), 12)} - {0}

    def acquainted(self):
        nodes = set(self.cluster.nodes())
        self.cluster.wait(lambda: all(self.known(node) >= nodes - {node} for node in nodes), "all directories")

    def wipe(self, node, command, *words):
        shutil.rmtree(self.place(node))
        self.cluster.control(command, "--config", self.cluster.config(node), *words)

    def refuses_a_new_directory(self):
        """Only nodes 1 and 2 have the last write. Node 2 loses it, and node 3 is its only witness."""
        cluster = self.cluster
        self.acquainted()
        cluster.end(3)
        cluster.insist(1, "SET", "k", "last")
        cluster.stop()
        self.wipe(2, "init")
        cluster.start(3)
        self.halts(2, "initialized again")
        self.logs(2, "node-refused reason=directory node=3 of=2")
        self.assertEqual(cluster.status(3)["leader"], 0)
        cluster.start(1)
        self.assertEqual(cluster.insist(3, "GET", "k"), b"last")
        self.at_leader("members", "remove", 2)
        self.same_machine(4, 2)
        self.join(4, knows=1)
        cluster.wait(lambda: self.known(3) == {1, 3, 4}, "the directories of the present voters")

    def test_a_node_that_is_initialized_again_halts(self):
        self.begin()
        self.refuses_a_new_directory()

    def test_a_cluster_is_protected_after_an_upgrade_under_load(self):
        cluster = self.begin(programs=Programs.previous() if os.environ.get("OCTO_PREVIOUS") else None)
        cluster.octoctl = PROGRAMS.path("octoctl")
        with self.load(1, 2, 3):
            for node in (1, 2, 3):
                cluster.restart(node, octod=PROGRAMS.path("octod"))
                commit = cluster.status(cluster.leader())["commit"]
                cluster.wait(lambda: cluster.status(node)["applied"] > commit, f"node {node} has caught up")
        self.assertNotIn("reason=directory", "".join(map(cluster.log, (1, 2, 3))))
        self.refuses_a_new_directory()

    def test_any_intact_copy_keeps_the_number(self):
        cluster = self.begin()
        self.acquainted()
        for offsets in (0, 4096), (4096, 8192):
            cluster.end(3)
            intact = (self.place(3) / FILE).read_bytes()
            with open(self.place(3) / FILE, "r+b") as file:
                for offset in offsets:
                    file.seek(offset + 16)
                    file.write(b"damaged!")
            cluster.serve(3)
            cluster.end(3)
            (self.place(3) / FILE).write_bytes(intact)
            cluster.start(3)

    def test_a_directory_that_has_had_no_term_may_be_initialized_again(self):
        cluster = self.cluster = self.enterContext(PROGRAMS.cluster(self.home, 5, test_members.bounds.SETTINGS))
        cluster.start(1, 2)
        self.logs(1, "node-up node=2")
        self.logs(2, "node-up node=1")
        cluster.end(2)
        self.wipe(2, "init")
        cluster.serve(2, 3)

    def test_a_node_of_the_first_restore_stays_out_of_the_second(self):
        cluster = self.begin()
        cluster.insist(1, "SET", "k", "saved")
        cluster.control("backup", self.place(1), "-o", self.home / "backup")
        cluster.stop()
        for node in (1, 2, 3):
            self.wipe(node, "restore", self.home / "backup")
        cluster.serve(1, 2, 3)
        self.acquainted()
        cluster.insist(3, "SET", "k", "later")
        cluster.stop()
        for node in (1, 2):
            self.wipe(node, "restore", self.home / "backup")
        cluster.start(1, 3)
        self.logs(1, "node-refused reason=directory node=3")
        self.logs(3, "node-refused reason=directory node=1")
        cluster.start(2)
        self.assertEqual(cluster.insist(2, "GET", "k"), b"saved")
        self.assertEqual(cluster.status(3)["leader"], 0)
        cluster.end(3)
        self.wipe(3, "restore", self.home / "backup")
        cluster.serve(3)
        self.assertEqual(cluster.insist(3, "GET", "k"), b"saved")

    def second_cluster_waits(self, listed):
        """Node 1 began alone. With `listed`, its settings have since been given the other two."""
        cluster = self.cluster = self.enterContext(PROGRAMS.cluster(self.home, 3, test_members.bounds.SETTINGS))
        three = cluster.config(1).read_text()
        cluster.config(1).write_text(three.partition("  2: ")[0])
        self.wipe(1, "init")
        if listed:
            cluster.config(1).write_text(three)
        cluster.start(1)
        cluster.insist(1, "SET", "k", "first")
        cluster.start(2, 3)
        self.cluster.wait(lambda: "founding-waits node=1" in cluster.log(2) + cluster.log(3), "the warning")
        self.assertRaisesRegex(Failure, "CLUSTERDOWN", cluster.ask, 2, "SET", "k", "second")
        self.assertEqual([cluster.status(node)["term"] for node in (2, 3)], [0, 0])

    def test_new_nodes_wait_for_a_founder_that_does_not_know_them(self):
        self.second_cluster_waits(listed=False)
        self.cluster.end(1)  # A founder that does not run has no say.
        self.cluster.insist(2, "SET", "k", "second")

    def test_new_nodes_wait_for_a_founder_that_counts_other_founders(self):
        self.second_cluster_waits(listed=True)

    def test_a_member_that_an_old_release_let_join_as_a_founder_is_heard(self):
        """Its list comes before the introduction for which it is accepted, so its peer never takes the list."""
        cluster = self.cluster = self.enterContext(PROGRAMS.cluster(self.home, 2, test_members.bounds.SETTINGS))
        founder = (self.place(2) / "identity").read_bytes()
        two = cluster.config(1).read_text()
        cluster.config(1).write_text(two.partition("  2: ")[0])
        self.wipe(1, "init")
        shutil.rmtree(self.place(2))
        cluster.count = 1
        cluster.serve(1)
        self.join(2, knows=1)
        cluster.insist(2, "SET", "k", "v")
        cluster.count = 2
        for first, second in (1, 2), (2, 1):
            cluster.stop()
            (self.place(2) / "identity").write_bytes(founder)
            cluster.start(first)
            cluster.wait(lambda: cluster.status(first)["role"] != "starting", "the first node's boot")
            cluster.start(second)
            self.assertEqual(cluster.insist(second, "GET", "k"), b"v")

    def test_a_move_needs_the_voters_that_could_join_a_copy(self):
        cluster = self.begin()
        self.at_leader("transfer", 1)
        self.followed()
        cluster.end(2)
        move = "members", self.place(1), "move", 3, f"127.0.0.3:{cluster.node_ports[3]}"
        cluster.wait(lambda: "node 2 did not respond (--force" in PROGRAMS.octoctl(*move).stderr, "the refusal")
        self.assertNotIn("127.0.0.3", cluster.control("members", self.place(1)))


if __name__ == "__main__":
    unittest.main(defaultTest=[f"Directories.{name}" for name in vars(Directories) if name.startswith("test_")],
                  verbosity=2)
