#!/usr/bin/env python3
"""A node is ready only while it can acknowledge writes, and `octoctl can-stop` counts only such nodes.

usage: test_ready.py BUILD [unittest arguments]
"""
import signal
import unittest

from rig import WAIT_SECONDS, FolderCase, Programs, Rig

PROGRAMS = Programs.given()
octoctl = PROGRAMS.octoctl


class Ready(FolderCase):
    def begin(self):
        """Only node 1 may lead."""
        self.rig = self.enterContext(Rig(PROGRAMS, self.home))
        self.cluster = self.rig.cluster
        self.cluster.start(1)
        self.cluster.start(2, 3, flags=["--never-leads"])
        self.agrees(2)
        self.agrees(3)
        return self.cluster

    def place(self, node):
        return self.home / f"n{node}"

    def agrees(self, node):
        done = octoctl("can-stop", self.place(node), "--wait", f"{WAIT_SECONDS}s")
        self.assertEqual(done.returncode, 0, done.stderr)

    def refuses(self, node, why):
        """The first answer must be no. A busy host may give it another reason for a while."""
        def explains():
            done = octoctl("can-stop", self.place(node))
            answers.add((done.returncode, done.stderr))
            return why in done.stderr
        answers = set()
        try:
            self.cluster.wait(explains, why)
        except AssertionError as error:
            raise AssertionError(f"can-stop answered {answers}") from error
        self.assertEqual({status for status, _ in answers}, {1})

    def write(self, value="v"):
        self.cluster.insist(1, "SET", "k", value)

    def test_nodes_that_have_just_failed_do_not_count(self):
        cluster = self.begin()
        self.refuses(1, "no ready node may lead")
        cluster.processes[3].pause()
        self.refuses(2, "no majority is ready: node 3 ")
        cluster.end(3)
        self.refuses(2, "node 3 is not connected")
        self.assertEqual(octoctl("can-stop", self.place(2), "--wait", "200ms").returncode, 1)
        cluster.start(3)
        self.agrees(2)
        cluster.wait(lambda: cluster.control("members", self.place(1), "demote", 3), "a demotion")
        self.agrees(3)
        self.assertIn("too few to form a majority", octoctl("can-stop", self.place(1), "--wait", "1h").stderr)

    def test_a_node_that_hangs_does_not_count(self):
        """Node 3 has restarted, so it has sent no message to node 2, which is a follower too."""
        cluster = self.begin()
        cluster.restart(3, "--never-leads")
        cluster.wait(lambda: cluster.status(3)["ready"], "node 3 is ready")
        cluster.wait(lambda: all(node["connected"] for node in cluster.status(2)["nodes"]), "node 2 is connected")
        cluster.processes[3].pause()
        done = octoctl("can-stop", self.place(2), "--trust-old")
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertRegex(done.stderr, "node 3 (does not answer|is not connected)")

    def remove_spare_of_node_3(self):
        spare = self.place(3) / "snapshot-0000000000"
        spare.unlink(missing_ok=True)
        return spare

    def node_3_needs_a_snapshot(self):
        """Returns its spare file for snapshots, which is removed."""
        cluster = self.begin()
        cluster.end(3, signal.SIGTERM)
        for _ in range(20):
            self.write()
        cluster.wait(lambda: cluster.control("snapshot", self.place(1)), "a snapshot")
        cluster.end(1, signal.SIGTERM)  # Its log then begins at the snapshot.
        cluster.start(1)
        self.write()
        return self.remove_spare_of_node_3()

    def test_a_node_without_space_for_a_snapshot_says_so(self):
        self.node_3_needs_a_snapshot()
        self.rig.machines[3].set(full=1)
        self.cluster.start(3, flags=["--never-leads"])
        self.refuses(2, "node 3 cannot write: its disk is full")
        self.rig.machines[3].set(full=0)
        self.agrees(2)

    def test_a_node_that_cannot_store_a_snapshot_is_behind(self):
        spare = self.node_3_needs_a_snapshot()
        cluster = self.cluster
        spare.mkdir()
        cluster.start(3, flags=["--never-leads"])
        cluster.wait(lambda: "has not caught up" in cluster.status(3).get("not_ready", ""), "a leader")
        self.refuses(2, "node 3 has not caught up")
        self.assertEqual(octoctl("status", "--require-ready", self.place(3)).returncode, 1)
        spare.rmdir()
        self.agrees(2)
        cluster.wait(lambda: cluster.control("status", "--require-ready", self.place(3)), "readiness")

    def test_a_node_whose_log_has_no_space_is_not_ready(self):
        cluster = self.begin()
        # A snapshot in the spare file would free segments, and the node could then write again for a while.
        cluster.end(3, signal.SIGTERM)
        self.remove_spare_of_node_3()
        self.rig.machines[3].set(full=1)
        cluster.start(3, flags=["--never-leads"])
        self.agrees(2)
        # A node that is only behind for a moment gives the same reason, so this asks for the state of its log.
        cluster.wait(lambda: self.write("v" * 1000000) or cluster.status(3).get("disk") == "full", "no space",
                     2 * WAIT_SECONDS)
        shown = octoctl("status", "--require-ready", self.place(3))
        self.assertEqual(shown.returncode, 1)
        self.assertIn("cannot write: its disk is full", shown.stdout)
        self.assertIn("the file system was full", shown.stdout)
        self.refuses(2, "node 3 cannot write: its disk is full")
        self.assertNotIn("dmesg", "".join(line for line in cluster.log(3).splitlines() if "no space" in line))
        self.agrees(3)
        self.rig.machines[3].set(full=0)
        self.agrees(2)

    def test_bad_usage_and_no_node(self):
        for words in ([], ["a", "b"], ["a", "--wait"], ["a", "--wait", "soon"]):
            self.assertEqual(octoctl("can-stop", *words).returncode, 2)
        self.assertIn("no node runs there", octoctl("can-stop", self.home).stderr)

    def test_a_single_node_is_ready_but_cannot_be_stopped(self):
        cluster = self.enterContext(PROGRAMS.cluster(self.home, 1))
        cluster.start()
        cluster.wait(lambda: cluster.status(1)["ready"], "readiness")
        self.assertIn("too few to form a majority", octoctl("can-stop", self.place(1), "--wait", "1h").stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
