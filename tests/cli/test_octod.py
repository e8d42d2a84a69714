#!/usr/bin/env python3
"""Tests octod as three real processes on loopback, in a temporary directory.

usage: test_octod.py octod octoctl [unittest arguments]

OCTO_KILLS=N: so many leaders are killed under load (1).
"""
import contextlib
import os
import re
import shutil
import signal
import socket
import sys
import time
import unittest

from harness import FolderCase, connect, take_paths
from octo_cluster import RECOVERY_SECONDS, Client, Cluster, Failure, Writers

OCTOD, OCTOCTL = take_paths(2)


class Case(FolderCase):
    count = 3

    def setUp(self):
        self.cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, self.count))


class Octod(Case):
    def test_any_node_takes_any_request(self):
        cluster = self.cluster
        cluster.serve()
        for node in cluster.nodes():
            with cluster.client(node) as client:
                self.assertEqual(client("SET", f"from:{node}", node), b"OK")
                self.assertEqual(client("INCR", "counter"), node)
                for other in cluster.nodes():  # linearizable: at once, everywhere
                    self.assertEqual(cluster.ask(other, "GET", f"from:{node}"), b"%d" % node)
        with cluster.client(1) as client:
            client.socket.sendall(b"".join(Client.encode("INCR", "pipelined") for _ in range(500)))
            self.assertEqual([client.receive() for _ in range(500)], list(range(1, 501)))
        cluster.wait(lambda: sum(b"role:master" in cluster.ask(node, "INFO", "replication")
                                 for node in cluster.nodes()) == 1, "one master")

    def test_leaders_killed_under_load(self):
        cluster = self.cluster
        cluster.serve()
        longest = 0.0
        with Writers(cluster, 8) as writers:
            for _ in range(int(os.environ.get("OCTO_KILLS", 1))):
                before = len(writers.times)
                cluster.wait(lambda: len(writers.times) > before + 200, "writes")
                leader = cluster.leader()
                cluster.end(leader)
                killed = time.monotonic()
                resumed = cluster.wait(lambda: [end for began, end in writers.times[before:] if began > killed],
                                       "writes after a leader was killed")
                longest = max(longest, min(resumed) - killed)
                cluster.serve(leader)
                cluster.wait(lambda: cluster.status(leader)["role"] == "follower", "a restart")
        print(f"served again within {longest:.2f} s; {sum(writers.acknowledged)} writes",
              file=sys.stderr)
        self.assertLess(longest, RECOVERY_SECONDS)
        with cluster.client(1) as client:
            for number, last in enumerate(writers.acknowledged):
                keys = [f"key:{number}:{n}" for n in range(1, last + 1)]
                for at in range(0, last, 1000):
                    part = keys[at:at + 1000]
                    self.assertEqual(client("MGET", *part),
                                     [key.rsplit(":", 1)[1].encode() for key in part])

    def test_a_leader_that_pauses(self):
        cluster = self.cluster
        leader = cluster.serve()
        with cluster.client(leader % 3 + 1) as client:
            client("SET", "large", b"x" * 1000000)
            cluster.processes[leader].pause()
            begun = time.monotonic()
            self.assertEqual(client("APPEND", "large", b"x"), 1000001)
            self.assertLess(time.monotonic() - begun, RECOVERY_SECONDS)
        cluster.processes[leader].send_signal(signal.SIGCONT)
        self.assertEqual(cluster.ask(leader, "STRLEN", "large"), 1000001)  # it does not answer from what it knew

    def test_stop_and_restart(self):
        cluster = self.cluster
        cluster.serve()
        with cluster.client(1) as client:
            for number in range(100):
                client("SET", f"key:{number}", number)
        for node in cluster.nodes():
            self.assertEqual((cluster.place(node) / "pid").read_text(),
                             f"{cluster.processes[node].pid}\n")
            begun = time.monotonic()
            self.assertEqual(cluster.end(node, signal.SIGTERM), 0, cluster.log(node))
            self.assertLess(time.monotonic() - begun, 5.5)
            self.assertFalse((cluster.place(node) / "pid").exists())
            self.assertFalse((cluster.place(node) / "control").exists())
        cluster.serve()
        with cluster.client(2) as client:
            self.assertEqual(client("DBSIZE"), 100)
            self.assertEqual(client("GET", "key:99"), b"99")

    def test_sessions_end_with_their_connections(self):
        cluster = self.cluster
        cluster.serve(flags=("--session-timeout", "1h"))
        clients = [cluster.client(number % 3 + 1) for number in range(60)]
        for client in clients:
            client("INCR", "counter")
        cluster.wait(lambda: cluster.status(1)["sessions"] >= 60, "a session for each client")
        for client in clients:
            client.close()
        cluster.wait(lambda: all(cluster.status(node)["sessions"] == 0 for node in cluster.nodes()),
                     "the end of all sessions")

    def test_descriptors_run_out(self):
        cluster = self.cluster
        cluster.serve(descriptors=300)
        clients = []
        refused = 0
        for _ in range(80):
            clients.append(self.enterContext(cluster.client(1)))
            try:
                clients[-1]("PING")
            except (Failure, ConnectionError) as error:
                refused += "max number of clients" in str(error)
        self.assertGreater(refused, 20)
        self.assertEqual(clients[0]("SET", "key", "value"), b"OK")
        for client in clients:
            client.close()
        self.assertEqual(cluster.insist(1, "GET", "key"), b"value")  # Descriptors are free again.
        self.assertTrue(all(node["connected"] for node in cluster.status(1)["nodes"]))

    def test_who_does_not_read(self):
        cluster = self.cluster
        cluster.serve(flags=("--output-bytes-max", "3MiB"))
        with cluster.client(1) as slow, cluster.client(1) as client:
            client("SET", "large", b"x" * 500000)
            for _ in range(100): # 50 MB of answers that nobody takes yet
                slow.send("GET", "large")
            for _ in range(100):
                self.assertEqual(client("PING"), b"PONG")
                self.assertEqual(client("STRLEN", "large"), 500000)
            for _ in range(100):
                self.assertEqual(len(slow.receive()), 500000)

    def test_strangers(self):
        cluster = self.cluster
        cluster.serve()
        strangers = [self.enterContext(connect(cluster.node_ports[1])) for _ in range(60)]
        for number, stranger in enumerate(strangers):
            with contextlib.suppress(OSError):
                stranger.sendall(b"GET / HTTP/1.0\r\n\r\n" if number % 2 else b"\0")
        cluster.wait(lambda: sum(cluster.status(1)["transport"]["refused"].values()) >= 30,
                     "refusals that are counted")
        self.assertTrue(all(node["connected"] for node in cluster.status(1)["nodes"]))
        self.assertEqual(cluster.ask(1, "SET", "key", "value"), b"OK")


class Unequal(Case):
    """Nodes that were formatted with different room agree on what a command does."""

    def setUp(self):
        super().setUp()
        self.cluster.at_once(self.format)

    def format(self, node):
        self.configure(node, {1: "16MiB", 2: "4MiB", 3: "8MiB"}[node])
        shutil.rmtree(self.cluster.place(node))
        self.cluster.control("init", "--config", self.cluster.config(node))

    def configure(self, node, room):
        config = self.cluster.config(node)
        config.write_text(re.sub("memory-bytes: .*", f"memory-bytes: {room}", config.read_text()))

    def fill(self):
        """How many values of 100 kB fit."""
        with self.cluster.client(self.cluster.leader()) as client:
            for number in range(1000):
                try:
                    client("SET", f"large:{number}", b"x" * 100000)
                except Failure as error:
                    self.assertIn("OOM", str(error))
                    return number
        self.fail("more fits than there is room for")

    def assert_alike(self, *nodes):
        def state(node):
            status = self.cluster.status(node)
            return status["applied"], status["keys"], status["memory"]
        self.cluster.wait(lambda: len({state(node) for node in nodes}) == 1, "one state everywhere")

    def test_the_least_room_counts(self):
        self.cluster.serve(1, 2)  # The first limits count only the nodes that answer in time.
        self.cluster.serve(3)
        self.assertLess(self.fill(), 42)
        self.assert_alike(1, 2, 3)

    def test_who_comes_late_with_less(self):
        cluster = self.cluster
        cluster.serve(1, 3)
        self.assertGreater(self.fill(), 42)
        cluster.start(2)
        self.assertEqual(cluster.processes.pop(2).wait(), 1, cluster.log(2))
        self.assertIn("Set memory-bytes as on the other nodes", cluster.log(2))
        self.configure(2, "8MiB")
        cluster.start(2)
        self.assert_alike(1, 2, 3)


class Alone(Case):
    """A cluster of one node, and what does not start."""

    count = 1

    def test_serves(self):
        cluster = self.cluster
        cluster.serve()
        self.assertEqual(cluster.ask(1, "SET", "key", "value"), b"OK")
        cluster.end(1)
        cluster.serve()
        self.assertEqual(cluster.ask(1, "GET", "key"), b"value")

    def test_a_client_leaves_before_its_replies(self):
        """The first reply brings a reset, the next meets it: that is no reason to end."""
        cluster = self.cluster
        cluster.serve()
        with cluster.client(1) as client:
            client("SET", "large", b"x" * 500000)
            cluster.processes[1].pause()
            client.socket.sendall(Client.encode("GET", "large") * 100)
        cluster.processes[1].send_signal(signal.SIGCONT)
        with cluster.client(1) as client:
            cluster.wait(lambda: b"connected_clients:1\r" in client("INFO", "clients"), "one client")

    def refused(self, status, *words):
        self.assertEqual(self.cluster.processes.pop(1).wait(), status, self.cluster.log(1))
        for word in words:
            self.assertIn(word, self.cluster.log(1))

    def test_a_directory_in_use(self):
        cluster = self.cluster
        cluster.serve()
        first = cluster.processes.pop(1)
        try:
            cluster.start()
            self.refused(2, "not-started", str(cluster.place(1)))
        finally:
            cluster.processes[1] = first
        self.assertEqual(cluster.status(1)["role"], "leader")

    def test_a_directory_that_was_lost(self):
        cluster = self.cluster
        for path in cluster.place(1).iterdir():
            path.unlink()
        cluster.start()
        self.refused(1, "halted", "holds no data of a node", str(cluster.place(1)))

    def test_a_port_in_use(self):
        cluster = self.cluster
        with socket.create_server(("127.0.0.1", cluster.ports[1])):
            cluster.start()
            self.refused(2, "not-started", f"127.0.0.1:{cluster.ports[1]}")


if __name__ == "__main__":
    unittest.main()
