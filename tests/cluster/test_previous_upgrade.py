#!/usr/bin/env python3
"""The state machine's version does not rise beside a node of the previous release, which reports no version.

usage: OCTO_PREVIOUS=BUILD test_previous_upgrade.py BUILD [unittest arguments]
"""
import signal
import unittest

from rig import FolderCase, Programs, free_ports, metrics
from service_nodes import BankRollout

NEW, OLD = Programs.given(), Programs.previous()


class Octod(FolderCase):
    def setUp(self):
        self.cluster = self.enterContext(OLD.cluster(self.home))
        self.cluster.start()
        self.writes = 0
        self.write(1)

    def place(self, node):
        return self.cluster.place(node)

    def succeeds(self, *words):
        return self.cluster.wait(lambda: (done := NEW.octoctl(*words)).returncode == 0 and done.stdout, str(words))

    def write(self, node):
        """Writes a key through the node, and waits until it has applied that."""
        def attempt():
            with self.cluster.client(node) as client:
                return client("SET", f"key{self.writes}", "value") and client("DBSIZE") == self.writes
        self.writes += 1
        self.cluster.wait(attempt, f"a write at node {node}")
        commit = self.cluster.status(self.cluster.leader())["commit"]
        self.cluster.wait(lambda: self.cluster.status(node)["applied"] >= commit, f"node {node} has caught up")

    def start(self, node, programs, *flags):
        self.cluster.restart(node, *flags, octod=programs.path("octod"))

    def restart(self, node, programs, *flags):
        self.start(node, programs, *flags)
        self.write(node)

    def join(self, node, programs, leader):
        """Adds a learner, which lists the leader in its settings."""
        cluster = self.cluster
        cluster.ports[node], cluster.node_ports[node] = free_ports(2)
        cluster.control("keygen", cluster.path / "keys" / str(node))
        self.succeeds("members", self.place(leader), "add", f"127.0.0.1:{cluster.node_ports[node]}",
                      cluster.path / "keys" / f"{node}.pub")
        cluster.config(node).write_text(
            f"cluster-id: 4711\nnode-id: {node}\ndirectory: n{node}\nkey-file: keys/{node}\nmemory-bytes: 16MiB\n"
            f"client-listen: 127.0.0.1:{cluster.ports[node]}\nnodes:\n" +
            "".join(f"  {n}: 127.0.0.1:{cluster.node_ports[n]}\n" for n in (leader, node)))
        cluster.control("init", "--config", cluster.config(node), "--joins")
        self.start(node, programs)

    def needs_snapshot(self, node, programs):
        """Makes the others drop their logs while the node is down."""
        self.assertEqual(self.cluster.end(node, signal.SIGTERM), 0)
        others = dict(self.releases)
        del others[node]
        self.write(min(others))
        for other in others:
            self.succeeds("snapshot", self.place(other))
        for other in others:
            self.start(other, others[other])
        self.write(min(others))
        before = self.cluster.log(node).count("snapshot-installed")
        self.restart(node, programs)
        self.assertGreater(self.cluster.log(node).count("snapshot-installed"), before)

    def test_a_mixed_cluster_exchanges_snapshots_and_is_rolled_back(self):
        self.releases = {1: NEW, 2: OLD, 3: OLD}
        self.needs_snapshot(1, NEW)
        self.restart(2, NEW)
        self.releases[2] = NEW
        self.needs_snapshot(3, OLD)
        self.cluster.lead(1)
        self.cluster.wait(lambda: "older code runs on node 3" in NEW.octoctl("upgrade", self.place(1)).stderr,
                          "a refusal")
        self.assertIn("reports no version", NEW.octoctl("upgrade", self.place(3)).stderr)
        self.assertEqual(self.cluster.status(1)["machine_version"], 1)
        for node in (1, 2):
            self.restart(node, OLD)

    def test_memory_above_1_gib_waits_for_the_upgrade(self):
        port, = free_ports(1)

        def limit():
            return metrics(port)["octo_memory_max_bytes"]
        self.restart(3, OLD, "--memory-bytes", "1GiB")
        self.restart(2, NEW, "--memory-bytes", "6GiB")
        self.restart(1, NEW, "--memory-bytes", "5GiB", "--metrics-listen", f"127.0.0.1:{port}")
        for node in (3, 1):
            self.cluster.lead(node)
            self.cluster.wait(lambda: limit() == 1 << 30, "a limit of 1 GiB")
        self.restart(3, NEW, "--memory-bytes", "6GiB", "--defer-upgrade")
        self.assertEqual(limit(), 1 << 30)
        self.succeeds("upgrade", self.place(1))
        self.cluster.wait(lambda: limit() == 5 << 30, "a limit of 5 GiB")

    def test_a_deferred_upgrade_is_rolled_back(self):
        for node in (1, 2, 3):
            self.restart(node, NEW, "--defer-upgrade")
        for node in (1, 2, 3):
            self.succeeds("snapshot", self.place(node))
            self.assertEqual(self.cluster.status(node)["machine_version"], 1)
        for node in (1, 2, 3):
            self.restart(node, OLD)

    def test_the_previous_release_is_refused_after_the_upgrade(self):
        cluster = self.cluster
        for node in (1, 2, 3):
            self.restart(node, NEW)
        for node in (1, 2, 3):  # A snapshot follows the entry that sets the version.
            cluster.wait(lambda: cluster.status(node)["snapshot"] > 0, f"node {node} has a snapshot")
            self.assertEqual(cluster.status(node)["machine_version"], cluster.status(node)["machine_code_version"])
        self.start(3, OLD)
        self.assertEqual(cluster.processes.pop(3).wait(), 1)
        self.assertIn("written by a newer version of octod", cluster.log(3))
        self.restart(3, NEW)
        self.restart(1, NEW)  # Its log now begins at its snapshot, which the learner cannot read.
        self.cluster.lead(1)
        self.join(4, OLD, leader=1)
        cluster.wait(lambda: "node 4 cannot read the cluster's log" in
                     NEW.octoctl("members", self.place(1), "promote", 4).stderr,
                     "a refusal")
        self.restart(4, NEW)
        self.succeeds("members", self.place(1), "promote", 4)


class Bank(BankRollout):
    octoctl, bank, bank2 = NEW.path("octoctl"), OLD.build / "examples/bank", NEW.build / "examples/bank2"

    def test_is_rolled_out_under_load(self):
        self.roll_out()


if __name__ == "__main__":
    unittest.main(verbosity=2)
