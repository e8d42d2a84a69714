#!/usr/bin/env python3
"""A user's state machine gets a second release, on real nodes and in the simulator.

usage: test_upgrade.py TALLY BANK BANK2 OCTOCTL [unittest arguments]
"""
import pathlib
import shutil
import sys
import unittest

from harness import execute
from service_nodes import BankRollout, Nodes

TALLY, BANK, BANK2, OCTOCTL = (pathlib.Path(word).resolve() for word in sys.argv[1:5])
FIRST, SECOND, MERELY_RAISED = (1, 0), (2, 1), (2, 0)  # .version and .version_oldest
TOO_OLD = "the data need version 2 of the state machine tally, and this program has version 1"


class Tally(Nodes):
    octoctl, data = OCTOCTL, "data"
    count = 3

    def start(self, node, release, *words):
        if node in self.nodes:
            self.stop(node)
        self.launch(node, TALLY, node, self.count, self.port, self.data, *release, *words)

    def begin(self, *releases, words=()):
        self.count = len(releases)
        for node, release in enumerate(releases, 1):
            self.start(node, release, *words)
        self.assertEqual([self.ask(node % self.count + 1, "+") for node in range(3)], ["1", "2", "3"])

    def is_refused(self, node):
        self.wait(lambda: TOO_OLD in self.log(node), "the old code halts")

    def test_a_raised_version_starts_on_its_snapshot_and_log(self):
        self.begin(FIRST)
        self.succeeds("snapshot", self.place(1))
        self.assertEqual(self.ask(1, "+"), "4")
        self.start(1, MERELY_RAISED)
        self.assertEqual([self.ask(1, "?"), self.ask(1, "*")], ["4", "8"])
        self.in_force(2)
        self.start(1, FIRST)
        self.is_refused(1)
        self.start(1, MERELY_RAISED)
        self.assertEqual(self.ask(1, "?"), "8")

    def test_old_commands_keep_their_meaning(self):
        self.begin(FIRST)
        self.assertEqual(self.ask(1, "*"), "3")
        self.start(1, SECOND)
        self.in_force(2)
        self.assertEqual([self.ask(1, "?"), self.ask(1, "*")], ["3", "6"])

    def test_a_new_cluster_begins_with_the_newest_version(self):
        self.count = 1
        self.start(1, SECOND)
        self.assertEqual([self.ask(1, "+"), self.ask(1, "*")], ["1", "2"])
        self.start(1, FIRST)
        self.is_refused(1)

    def test_a_merely_raised_version_shows_no_other_state(self):
        self.begin(MERELY_RAISED, FIRST, FIRST)
        self.wait(lambda: self.status(2).get("leader") in (2, 3), "older code leads")
        self.assertEqual([self.ask(2, "*"), self.ask(3, "?")], ["3", "3"])
        commit = self.status(3)["commit"]
        self.wait(lambda: self.status(1).get("applied", 0) >= commit or "halted" in self.log(1), "node 1 applies it")
        self.assertNotEqual(self.ask(1, "l"), "6")
        self.assertIn("this code cannot run as the version in force", self.log(1))
        self.wait(lambda: [self.ask(node, "l") for node in (2, 3)] == ["3", "3"], "the others agree")
        self.wait(lambda: "halted" in self.log(1), "the comparison of digests stops the newer code")
        self.assertEqual(self.ask(2, "+"), "4")

    def test_a_merely_raised_version_can_be_rolled_out(self):
        self.begin(FIRST, FIRST, FIRST)
        for node in (1, 2, 3):
            self.start(node, MERELY_RAISED)
            self.assertEqual(self.ask(node, "+"), str(3 + node))
            self.succeeds("snapshot", self.place(node))
        self.in_force(2)
        self.assertEqual(self.ask(1, "*"), "12")

    def test_a_deferred_upgrade_waits_for_the_command(self):
        self.begin(FIRST, FIRST, FIRST)
        self.start(1, SECOND, "defer")
        self.start(2, SECOND)
        self.wait(lambda: "older code runs on node 3" in self.control("upgrade", self.place(1)).stderr, "a refusal")
        self.wait(lambda: "has version 2 of the state machine; version 1 is in force" in
                  self.succeeds("status", self.place(1)), "the node has applied its log")
        self.stop(3)
        self.wait(lambda: "no answer from node 3" in self.control("upgrade", self.place(2)).stderr, "a refusal")
        self.start(3, SECOND)
        self.assertEqual(self.ask(3, "*"), "3")
        self.succeeds("snapshot", self.place(3))
        self.start(3, FIRST)  # All had the new code, and a node can still be rolled back.
        self.assertEqual(self.ask(3, "+"), "4")
        self.start(3, SECOND)
        self.assertIn("version 2 is in force", self.succeeds("upgrade", self.place(3)))
        self.assertEqual(self.ask(2, "*"), "8")
        self.start(3, FIRST)
        self.is_refused(3)
        self.assertEqual(self.ask(1, "?"), "8")

    def test_backups_are_restored_by_newer_code_only(self):
        def restore(release, backup):
            self.stop(1)
            shutil.rmtree(self.home / self.place(1), ignore_errors=True)
            self.start(1, release, "restore", backup)

        self.begin(FIRST)
        self.succeeds("backup", self.place(1), "-o", "first")
        restore(SECOND, "first")
        self.in_force(2)
        self.assertEqual(self.ask(1, "*"), "6")
        self.succeeds("backup", self.place(1), "-o", "second")
        restore(FIRST, "second")
        self.is_refused(1)
        restore(SECOND, "second")
        self.assertEqual(self.ask(1, "*"), "12")


class Bank(BankRollout):
    octoctl, bank, bank2 = OCTOCTL, BANK, BANK2

    MISTAKES = {4: "version 2 must behave as version 1 until it is in force",
                5: "(snapshot|backup)",
                6: "the code of version 2 refuses a snapshot that was written as version 1"}

    def simulate(self, seeds, bug=0):
        return execute(BANK2, "--seeds", seeds, "--ops", "300", "--nodes", "3", "--host", "server", "--counters",
                       variables={"BANK_BUG": str(bug)})

    def test_is_rolled_out_under_load(self):
        self.roll_out()

    def test_the_simulator_upgrades(self):
        done = self.simulate("1..12")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for mark in ("version-raised", "snapshot-older"):
            self.assertRegex(done.stdout, rf"{mark} +[1-9]")

    def test_the_simulator_finds_each_mistake(self):
        for bug, why in self.MISTAKES.items():
            with self.subTest(bug=bug):
                done = self.simulate("1..100", bug)
                self.assertEqual(done.returncode, 1)
                self.assertRegex(done.stdout, f"why .*{why}")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[5:], verbosity=2)
