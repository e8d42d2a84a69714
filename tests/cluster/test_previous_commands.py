#!/usr/bin/env python3
"""The commands of version 2 of the key-value store are refused while a member runs d4d2257, whichever release leads,
and work once it has been upgraded.

usage: OCTO_PREVIOUS=OLD-BUILD test_previous_commands.py BUILD [unittest arguments]
"""
import unittest

from rig import Failure, FolderCase, Programs

PROGRAMS = Programs.given()
REFUSAL = "^ERR not executed: .* every member has been upgraded"
COMMANDS = ["TYPE a", "UNLINK a", "GETEX a PX 1", "EXPIREAT a 1", "PEXPIREAT a 1", "EXPIRETIME a", "PEXPIRETIME a",
            "MSETNX b 1", "DELEX a IFEQ 1", "FLUSHDB"]


class PreviousCommands(FolderCase):
    def refuses(self, client):
        for command in COMMANDS:
            self.assertRaisesRegex(Failure, REFUSAL, client, *command.split())
        # Its neighbours in a pipeline are executed, and those in a transaction are not.
        client.socket.sendall(b"INCR n\r\nUNLINK a\r\nDECR n\r\nMULTI\r\nSET a 2\r\nUNLINK a\r\nEXEC\r\n")
        self.assertEqual(client.receive(), 1)
        self.assertRaisesRegex(Failure, REFUSAL, client.receive)
        self.assertEqual([client.receive() for _ in range(4)], [0, b"OK", b"QUEUED", b"QUEUED"])
        self.assertRaisesRegex(Failure, REFUSAL, client.receive)
        client.socket.sendall(b"WATCH a\r\nMULTI\r\nSET a 2\r\nEXEC\r\n")
        self.assertRaisesRegex(Failure, REFUSAL, client.receive)
        self.assertEqual([client.receive(), client.receive()], [b"OK", b"QUEUED"])
        self.assertRaisesRegex(Failure, "^EXECABORT", client.receive)
        self.assertRaisesRegex(Failure, REFUSAL, client, "WATCH", "a")
        self.assertRaises(ConnectionError, client.receive)

    def holds(self, cluster, values):
        for node in cluster.nodes():
            with cluster.client(node) as client:
                client("READONLY")
                cluster.wait(lambda: client("MGET", *values) == list(values.values()), f"node {node} has {values}")

    def test_new_commands_wait_for_the_last_member(self):
        old = Programs.previous()
        cluster = self.enterContext(old.cluster(self.home))
        cluster.start()
        cluster.insist(1, "SET", "a", 1)
        cluster.insist(1, "SET", "expires", 1, "EX", 100000)
        for node in 2, 3:
            cluster.restart(node, octod=PROGRAMS.path("octod"))
        for leader in 1, 2:
            cluster.lead(leader)
            for node in 2, 3:
                self.refuses(self.enterContext(cluster.client(node)))
            cluster.insist(3, "SET", "leader", leader)
            self.holds(cluster, {"a": b"1", "b": None, "n": b"0", "leader": b"%d" % leader})

        # The old release reads a snapshot of the new one, and the refused commands in the log.
        cluster.control("snapshot", cluster.place(3))
        self.refuses(self.enterContext(cluster.client(3)))
        cluster.restart(3, octod=old.path("octod"))
        cluster.insist(3, "SET", "leader", 0)
        self.holds(cluster, {"a": b"1", "b": None, "expires": b"1", "leader": b"0"})

        for node in 1, 3:
            cluster.restart(node, octod=PROGRAMS.path("octod"))
        self.assertEqual(cluster.insist(1, "TYPE", "a"), b"string")
        self.holds(cluster, {"a": b"1", "b": None, "expires": b"1"})
        with cluster.client(1) as client:
            self.assertEqual([client("WATCH", "a"), client("MULTI"), client("FLUSHDB"), client("MSETNX", "b", 2)],
                             [b"OK", b"OK", b"QUEUED", b"QUEUED"])
            self.assertEqual(client("EXEC"), [b"OK", 1])
        self.holds(cluster, {"a": None, "b": b"2", "expires": None})


if __name__ == "__main__":
    unittest.main(verbosity=2)
