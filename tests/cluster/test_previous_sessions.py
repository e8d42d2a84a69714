#!/usr/bin/env python3
"""SESSION, ONCE and AWAIT use only messages and entries that release d4d2257 knows, so they work during an upgrade,
whichever release leads.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_sessions.py BUILD [unittest arguments]
"""
import unittest

from rig import Failure, FolderCase, Programs

PROGRAMS = Programs.given()


class PreviousSessions(FolderCase):
    def test_request_ids_and_waits_beside_an_old_node(self):
        old = Programs.previous()
        cluster = self.enterContext(old.cluster(self.home))
        cluster.start(1)
        cluster.octod = PROGRAMS.path("octod")
        cluster.start(2, 3)
        cluster.lead(1)
        previous, first, second = (self.enterContext(cluster.client(node)) for node in (1, 2, 3))

        def ask(client, *words):
            return cluster.wait(lambda: client(*words), str(words))

        self.assertRaisesRegex(Failure, "unknown command", previous, "SESSION")
        session = ask(first, "SESSION")
        for sequence, leader in enumerate((1, 2, 1), 1):
            tag, _ = ask(second, "AWAIT", 0, 0, "GET", "n")
            second.send("AWAIT", tag, 3600000, "GET", "n")
            self.assertEqual(ask(first, "ONCE", session, sequence, "INCR", "n"), sequence)
            self.assertEqual(second.receive()[1], b"%d" % sequence)
            cluster.lead(leader)
            for client in (second, first):
                self.assertEqual(ask(client, "ONCE", session, sequence, "INCR", "n"), sequence)

        closed = ask(first, "SESSION")
        self.assertEqual(ask(second, "SESSION", "CLOSE", closed), b"OK")
        self.assertRaisesRegex(Failure, "^SESSIONGONE", first, "ONCE", closed, 1, "INCR", "n")
        self.assertRaisesRegex(Failure, "^FORGOTTEN", first, "ONCE", session, 2, "INCR", "n")
        previous("READONLY")
        self.assertEqual(previous("GET", "n"), b"3")

        cluster.restart(1)
        cluster.lead(1)
        with cluster.client(1) as upgraded:
            self.assertEqual(ask(upgraded, "ONCE", session, 3, "INCR", "n"), 3)
            self.assertEqual(ask(upgraded, "GET", "n"), b"3")


if __name__ == "__main__":
    unittest.main(verbosity=2)
