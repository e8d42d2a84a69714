#!/usr/bin/env python3
"""Tests octod as three real processes on loopback, in a temporary directory.

usage: test_octod.py octod octoctl [unittest arguments]

OCTO_KILLS=N: so many leaders are killed under load (1).
"""
import os
import re
import shutil
import signal
import socket
import sys
import tempfile
import threading
import time
import unittest

from octo_cluster import Client, Cluster, Failure

OCTOD = ""
OCTOCTL = ""
RECOVERY_SECONDS = 3


class Writers:
    """Clients that write ever new keys, each through one node, and remember what was acknowledged.
    Who loses its node goes on at the next one."""

    def __init__(self, cluster, count):
        self.cluster = cluster
        self.stopping = False
        self.acknowledged = [0] * count
        self.last = 0.0
        self.threads = [threading.Thread(target=self.run, args=(number,), daemon=True)
                        for number in range(count)]
        for thread in self.threads:
            thread.start()

    def run(self, number):
        node = number
        while not self.stopping:
            node = node % self.cluster.count + 1
            try:
                with self.cluster.client(node) as client:
                    while not self.stopping:
                        next_one = self.acknowledged[number] + 1
                        client("SET", f"key:{number}:{next_one}", next_one)
                        self.acknowledged[number] = next_one
                        self.last = time.monotonic()
            except (OSError, Failure):
                time.sleep(0.01)

    def stop(self):
        self.stopping = True
        for thread in self.threads:
            thread.join(30)
            assert not thread.is_alive(), "a client was not answered"


class Octod(unittest.TestCase):
    count = 3
    settings = ""

    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.cluster = Cluster(OCTOD, OCTOCTL, temporary.name, self.count, self.settings)
        self.addCleanup(self.cluster.stop)

    def test_any_node_takes_any_request(self):
        cluster = self.cluster
        cluster.start()
        cluster.leader()
        for node in cluster.nodes():
            with cluster.client(node) as client:
                self.assertEqual(client("SET", f"from:{node}", node), b"OK")
                self.assertEqual(client("INCR", "counter"), node)
                for other in cluster.nodes():
                    with cluster.client(other) as reader: # linearizable: at once, everywhere
                        self.assertEqual(reader("GET", f"from:{node}"), b"%d" % node)
        with cluster.client(1) as client:
            client.socket.sendall(b"".join(Client.encode("INCR", "pipelined") for _ in range(500)))
            self.assertEqual([client.receive() for _ in range(500)], list(range(1, 501)))
        roles = []
        for node in cluster.nodes():
            with cluster.client(node) as client:
                roles.append(b"role:master" in client("INFO", "replication"))
        self.assertEqual(roles.count(True), 1)

    def test_leaders_killed_under_load(self):
        cluster = self.cluster
        cluster.start()
        cluster.leader()
        writers = Writers(cluster, 8)
        longest = 0.0
        for _ in range(int(os.environ.get("OCTO_KILLS", 1))):
            leader = cluster.leader()
            before = sum(writers.acknowledged)
            cluster.wait(lambda: sum(writers.acknowledged) > before + 200, "writes")
            cluster.end(leader)
            killed = time.monotonic()
            cluster.wait(lambda: writers.last > killed + 0.1, "writes after a leader was killed")
            longest = max(longest, writers.last - killed)
            cluster.start(leader)
            cluster.wait(lambda: cluster.status(leader)["role"] == "follower", "a restart")
        writers.stop()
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
        cluster.start()
        leader = cluster.leader()
        with cluster.client(leader % 3 + 1) as client:
            client("SET", "large", b"x" * 1000000)
            os.kill(cluster.processes[leader].pid, signal.SIGSTOP)
            begun = time.monotonic()
            self.assertEqual(client("APPEND", "large", b"x"), 1000001)
            self.assertLess(time.monotonic() - begun, RECOVERY_SECONDS)
        os.kill(cluster.processes[leader].pid, signal.SIGCONT)
        with cluster.client(leader) as client: # it does not answer from what it knew
            self.assertEqual(client("STRLEN", "large"), 1000001)

    def test_stop_and_restart(self):
        cluster = self.cluster
        cluster.start()
        cluster.leader()
        with cluster.client(1) as client:
            for number in range(100):
                client("SET", f"key:{number}", number)
        for node in cluster.nodes():
            self.assertEqual((cluster.path / f"n{node}" / "pid").read_text(),
                             f"{cluster.processes[node].pid}\n")
            begun = time.monotonic()
            self.assertEqual(cluster.end(node, signal.SIGTERM), 0, cluster.log(node))
            self.assertLess(time.monotonic() - begun, 5.5)
            self.assertFalse((cluster.path / f"n{node}" / "pid").exists())
            self.assertFalse((cluster.path / f"n{node}" / "control").exists())
        cluster.start()
        cluster.leader()
        with cluster.client(2) as client:
            self.assertEqual(client("DBSIZE"), 100)
            self.assertEqual(client("GET", "key:99"), b"99")

    def test_sessions_end_with_their_connections(self):
        cluster = self.cluster
        cluster.start()
        cluster.leader()
        clients = [cluster.client(number % 3 + 1) for number in range(60)]
        for client in clients:
            client("INCR", "counter")
        self.assertGreaterEqual(cluster.status(1)["sessions"], 59) # another may not know the last
        for client in clients:
            client.close()
        cluster.wait(lambda: all(cluster.status(node)["sessions"] == 0 for node in cluster.nodes()),
                     "the end of all sessions")

    def test_descriptors_run_out(self):
        cluster = self.cluster
        cluster.start(descriptors=300)
        cluster.leader()
        clients = []
        self.addCleanup(lambda: [client.close() for client in clients])
        refused = 0
        for _ in range(80):
            clients.append(cluster.client(1))
            try:
                clients[-1]("PING")
            except (Failure, ConnectionError) as error:
                refused += "max number of clients" in str(error)
        self.assertGreater(refused, 20)
        self.assertEqual(clients[0]("SET", "key", "value"), b"OK")
        for client in clients:
            client.close()
        def served():
            with cluster.client(1) as client:
                return client("GET", "key") == b"value"
        cluster.wait(served, "descriptors that are free again")
        self.assertTrue(all(node["connected"] for node in cluster.status(1)["nodes"]))

    def test_who_does_not_read(self):
        cluster = self.cluster
        cluster.start(flags=("--output-bytes-max", "3MiB"))
        cluster.leader()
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
        cluster.start()
        cluster.leader()
        port = cluster.node_ports[1]
        strangers = [socket.create_connection(("127.0.0.1", port)) for _ in range(60)]
        self.addCleanup(lambda: [stranger.close() for stranger in strangers])
        for number, stranger in enumerate(strangers):
            try:
                stranger.sendall(b"GET / HTTP/1.0\r\n\r\n" if number % 2 else b"\0")
            except OSError:
                pass
        cluster.wait(lambda: sum(cluster.status(1)["transport"]["refused"].values()) >= 30,
                     "refusals that are counted")
        self.assertTrue(all(node["connected"] for node in cluster.status(1)["nodes"]))
        with cluster.client(1) as client:
            self.assertEqual(client("SET", "key", "value"), b"OK")


class Unequal(unittest.TestCase):
    """Nodes that were formatted with different room agree on what a command does."""

    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.cluster = Cluster(OCTOD, OCTOCTL, temporary.name)
        self.addCleanup(self.cluster.stop)
        for node, room in ((1, "16MiB"), (2, "4MiB"), (3, "8MiB")):
            self.configure(node, room)
            shutil.rmtree(self.cluster.path / f"n{node}")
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
        self.cluster.start()
        self.assertLess(self.fill(), 42)
        self.assert_alike(1, 2, 3)

    def test_who_comes_late_with_less(self):
        cluster = self.cluster
        cluster.start(1, 3)
        self.assertGreater(self.fill(), 42)
        cluster.start(2)
        self.assertEqual(cluster.processes.pop(2).wait(20), 1, cluster.log(2))
        self.assertIn("Set memory-bytes as on the other nodes", cluster.log(2))
        self.configure(2, "8MiB")
        cluster.start(2)
        self.assert_alike(1, 2, 3)


class Alone(unittest.TestCase):
    """A cluster of one node, and what does not start."""

    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.cluster = Cluster(OCTOD, OCTOCTL, temporary.name, 1)
        self.addCleanup(self.cluster.stop)

    def test_serves(self):
        cluster = self.cluster
        cluster.start()
        cluster.leader()
        with cluster.client(1) as client:
            self.assertEqual(client("SET", "key", "value"), b"OK")
        cluster.end(1)
        cluster.start()
        cluster.leader()
        with cluster.client(1) as client:
            self.assertEqual(client("GET", "key"), b"value")

    def test_a_client_leaves_before_its_replies(self):
        """The first reply brings a reset, the next meets it: that is no reason to end."""
        cluster = self.cluster
        cluster.start()
        cluster.leader()
        pid = cluster.processes[1].pid
        with cluster.client(1) as client:
            client("SET", "large", b"x" * 500000)
            os.kill(pid, signal.SIGSTOP)
            os.waitpid(pid, os.WUNTRACED)
            client.socket.sendall(Client.encode("GET", "large") * 100)
        os.kill(pid, signal.SIGCONT)
        with cluster.client(1) as client:
            cluster.wait(lambda: b"connected_clients:1\r" in client("INFO", "clients"), "one client")

    def refused(self, status, *words):
        self.assertEqual(self.cluster.processes.pop(1).wait(10), status, self.cluster.log(1))
        for word in words:
            self.assertIn(word, self.cluster.log(1))

    def test_a_directory_in_use(self):
        cluster = self.cluster
        cluster.start()
        cluster.leader()
        first = cluster.processes.pop(1)
        try:
            cluster.start()
            self.refused(2, "not-started", str(cluster.path / "n1"))
        finally:
            cluster.processes[1] = first
        self.assertEqual(cluster.status(1)["role"], "leader")

    def test_a_directory_that_was_lost(self):
        cluster = self.cluster
        for path in (cluster.path / "n1").iterdir():
            path.unlink()
        cluster.start()
        self.refused(1, "halted", "holds no data of a node", str(cluster.path / "n1"))

    def test_a_port_in_use(self):
        cluster = self.cluster
        with socket.socket() as other:
            other.bind(("127.0.0.1", cluster.ports[1]))
            other.listen()
            cluster.start()
            self.refused(2, "not-started", f"127.0.0.1:{cluster.ports[1]}")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        print(__doc__)
        sys.exit(2)
    OCTOD, OCTOCTL = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main()
