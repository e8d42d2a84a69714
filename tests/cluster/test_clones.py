#!/usr/bin/env python3
"""A second process with the key and the data of node 3 is refused and named, and the real node goes on serving.

usage: test_clones.py BUILD [unittest arguments]
"""
import re
import shutil
import signal
import unittest

from rig import FolderCase, Programs, free_ports

PROGRAMS = Programs.given()
CLONE = 4  # The cluster knows the process and its files under this number.
LISTENERS = 254  # QUIC cannot tell two ports of a host apart that differ by a multiple of this.


class CloneCase(FolderCase):
    settings = ""

    def begin(self, programs=PROGRAMS):
        self.cluster = cluster = self.enterContext(programs.cluster(self.home, 3, self.settings))
        cluster.start()
        self.settle()
        cluster.lead(1)
        return cluster

    def settle(self):
        """Waits until the three nodes serve, and use the transport of their settings."""
        def settled(node):
            status = self.cluster.status(node)
            return (self.cluster.ask(node, "SET", "k", node) and all(peer["connected"] for peer in status["nodes"]) and
                    status["transport"].get("quic_peers", 0) == (2 if "quic" in self.settings else 0))
        self.cluster.wait(lambda: all(map(settled, (1, 2, 3))), "three nodes that serve")

    def clone_start(self, *flags, original_ends=False):
        cluster = self.cluster
        self.clone_port, client_port = free_ports(2)
        while (self.clone_port - cluster.node_ports[3]) % LISTENERS == 0:
            self.clone_port, client_port = free_ports(2)
        cluster.processes[3].pause()
        shutil.copytree(cluster.place(3), cluster.place(CLONE), ignore=shutil.ignore_patterns("control", "pid"))
        cluster.processes[3].send_signal(signal.SIGCONT)
        shutil.copy(cluster.config(3), cluster.config(CLONE))
        self.settle()
        if original_ends:
            cluster.end(3, signal.SIGTERM)
        self.log_sizes = {node: len(cluster.log(node)) for node in (1, 2, 3)} | {CLONE: 0}
        cluster.start(CLONE, flags=["--directory", cluster.place(CLONE), "--client-listen", f"127.0.0.1:{client_port}",
                                    "--node-listen", f"127.0.0.1:{self.clone_port}", *flags])

    def news(self, node):
        return self.cluster.log(node)[self.log_sizes[node]:]

    def await_log(self, node, pattern):
        self.cluster.wait(lambda: re.search(pattern, self.news(node)), f"{pattern} in the log of node {node}")

    def await_verdict(self, peer):
        self.await_log(peer, f"node-duplicate node=3 address=127.0.0.1:{self.clone_port} "
                             f"serving=127.0.0.1:{self.cluster.node_ports[3]} ")

    def assert_undisturbed(self):
        for node in (1, 2, 3):
            self.assertNotIn("node-down", self.news(node))
        self.assertNotIn("node-duplicate", self.news(3))
        self.assertEqual(self.cluster.insist(3, "SET", "after", 1), b"OK")
        self.assertEqual(self.cluster.status(CLONE)["leader"], 0)


class Clones(CloneCase):
    def test_the_real_node_stays_also_when_it_or_a_peer_restarts(self):
        cluster = self.begin()
        self.clone_start()
        self.await_verdict(1)
        self.await_verdict(2)
        self.await_log(CLONE, f"node-duplicate node=3 address=127.0.0.1:{self.clone_port} peer=[12] ")
        self.assert_undisturbed()

        cluster.restart(3)
        self.settle()
        self.log_sizes[2] = len(cluster.log(2))
        cluster.restart(2)
        self.await_verdict(2)
        self.settle()
        self.assertEqual(cluster.status(CLONE)["leader"], 0)


class QuicClones(Clones):
    settings = "transport: quic\nallow-old-ngtcp2: on\n"

    def test_a_clone_of_a_node_that_is_down_is_refused_or_named(self):
        cluster = self.begin()
        self.assertEqual(self.can_stop(1).stderr, "")
        self.clone_start(original_ends=True)
        self.await_verdict(1)
        self.assertEqual(cluster.status(CLONE)["leader"], 0)

        for node in (1, 2):  # To new processes, the clone looks like a node behind a NAT.
            cluster.restart(node)
            self.await_log(node, f"node-unverified node=3 address=127.0.0.1:{self.clone_port} ")
        done = self.can_stop(1)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("warning: node 3 connects from another address", done.stderr)

    def can_stop(self, node):
        return PROGRAMS.octoctl("can-stop", self.cluster.place(node), "--wait", "60s")

    def test_a_clone_that_uses_tcp(self):
        self.begin()
        self.clone_start("--transport", "tcp")
        self.await_verdict(1)
        self.assert_undisturbed()


if __name__ == "__main__":
    unittest.main(verbosity=2)
