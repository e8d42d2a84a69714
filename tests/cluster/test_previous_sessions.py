#!/usr/bin/env python3
"""SESSION, ONCE and AWAIT use only messages and entries that release d4d2257 knows, so they work during an upgrade,
whichever release leads.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_sessions.py BUILD [unittest arguments]
"""
import os
import pathlib
import signal
import sys
import tempfile
import unittest

from rig import Cluster, Failure, Programs

PROGRAMS: Programs


class PreviousSessions(unittest.TestCase):
    def lead(self, cluster, node):
        def leads():
            cluster.control("transfer", cluster.path / f"n{cluster.leader()}", node)
            return cluster.leader() == node
        cluster.wait(lambda: cluster.leader() == node or leads(), f"node {node} leads", 60)

    def test_request_ids_and_waits_beside_an_old_node(self):
        old = Programs(pathlib.Path(os.environ["OCTO_PREVIOUS"]))
        cluster = Cluster(old.path("octod"), old.path("octoctl"), self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(cluster.stop)
        cluster.start(1)
        cluster.octod = PROGRAMS.path("octod")
        cluster.start(2, 3)
        self.lead(cluster, 1)
        previous, first, second = (self.enterContext(cluster.client(node, 60)) for node in (1, 2, 3))

        def ask(client, *words):
            return cluster.wait(lambda: client(*words), str(words), 60)

        self.assertRaisesRegex(Failure, "unknown command", previous, "SESSION")
        session = ask(first, "SESSION")
        for sequence, leader in enumerate((1, 2, 1), 1):
            tag, _ = ask(second, "AWAIT", 0, 0, "GET", "n")
            second.send("AWAIT", tag, 3600000, "GET", "n")
            self.assertEqual(ask(first, "ONCE", session, sequence, "INCR", "n"), sequence)
            self.assertEqual(second.receive()[1], b"%d" % sequence)
            self.lead(cluster, leader)
            for client in (second, first):
                self.assertEqual(ask(client, "ONCE", session, sequence, "INCR", "n"), sequence)

        closed = ask(first, "SESSION")
        self.assertEqual(ask(second, "SESSION", "CLOSE", closed), b"OK")
        self.assertRaisesRegex(Failure, "^SESSIONGONE", first, "ONCE", closed, 1, "INCR", "n")
        self.assertRaisesRegex(Failure, "^FORGOTTEN", first, "ONCE", session, 2, "INCR", "n")
        previous("READONLY")
        self.assertEqual(previous("GET", "n"), b"3")

        self.assertEqual(cluster.end(1, signal.SIGTERM), 0)
        cluster.start(1)
        self.lead(cluster, 1)
        with cluster.client(1) as upgraded:
            self.assertEqual(ask(upgraded, "ONCE", session, 3, "INCR", "n"), 3)
            self.assertEqual(ask(upgraded, "GET", "n"), b"3")


if __name__ == "__main__":
    PROGRAMS = Programs(pathlib.Path(sys.argv.pop(1)))
    unittest.main(verbosity=2)
