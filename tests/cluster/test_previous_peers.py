#!/usr/bin/env python3
"""Beside nodes of an earlier release, a clone is refused, and `can-stop --trust-old` does not count a node that hangs.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_peers.py BUILD [unittest arguments]
"""
import signal
import unittest

from rig import Programs
from test_clones import CLONE, CloneCase

NEW, OLD = Programs.given(), Programs.previous()


class PreviousPeers(CloneCase):
    def upgrade(self, *nodes):
        for node in nodes:
            self.cluster.restart(node, octod=NEW.path("octod"))
            self.settle()
        self.cluster.lead(1)

    def test_an_old_clone_of_an_old_node(self):
        cluster = self.begin(OLD)
        self.upgrade(1, 2)
        cluster.octod = OLD.path("octod")
        self.clone_start()
        for peer in (1, 2):
            self.await_log(peer, r"node-duplicate node=3 address=127\.0\.0\.1:\d+ serving=127\.0\.0\.1:\d+ ")
        self.assert_undisturbed()

    def test_a_clone_stays_away_from_an_old_peer(self):
        cluster = self.begin(OLD)
        self.upgrade(2, 3)
        self.clone_start()
        self.await_verdict(2)
        self.await_log(CLONE, "node-duplicate")
        self.settle()
        self.log_sizes = {node: len(cluster.log(node)) for node in (1, 2, 3)}
        self.await_verdict(2)  # It is logged again after ten seconds.
        self.assert_undisturbed()

    def test_a_node_that_hangs_does_not_count(self):
        cluster = self.begin(OLD)
        for upgraded in ((), (2,)):  # An old node is asked, and then a new one.
            self.upgrade(*upgraded)
            cluster.wait(lambda: NEW.octoctl("can-stop", cluster.place(2), "--trust-old").returncode == 0, "can-stop")
            cluster.processes[3].pause()
            done = NEW.octoctl("can-stop", cluster.place(2), "--trust-old")
            self.assertEqual(done.returncode, 1, done.stdout)
            cluster.processes[3].send_signal(signal.SIGCONT)
            self.settle()


if __name__ == "__main__":
    unittest.main(defaultTest="PreviousPeers", verbosity=2)
