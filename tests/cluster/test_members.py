#!/usr/bin/env python3
"""Members come and go while clients go on, and no other node's settings change: every history is linearizable, and no
client waits longer than bounds.py says.

usage: test_members.py BUILD [unittest arguments]

With OCTO_PREVIOUS=BUILD the cluster that is upgraded begins with the programs of that build.
"""
import contextlib
import os
import re
import shutil
import signal
import unittest

import bounds
from judge import under_load
from rig import FolderCase, Programs, explain, free_ports

PROGRAMS = Programs.given()
octoctl = PROGRAMS.octoctl


class Members(FolderCase):
    cluster = None

    def explain(self, error):
        if self.cluster is not None:
            explain(self.cluster, error)

    def begin(self, count=3, programs=None):
        self.cluster = self.enterContext((programs or PROGRAMS).cluster(self.home, count, bounds.SETTINGS))
        self.cluster.nodes = lambda: sorted(self.cluster.processes)
        self.cluster.start(*range(1, count + 1))
        self.followed()
        return self.cluster

    def followed(self):
        """Waits until every node has answered the leader in its term. A majority elects it, so one may still be
        starting, and the leader hands over only to a node that it has heard."""
        def answered():
            status = self.cluster.status(self.cluster.leader())
            return all(row.get("match") for row in status["nodes"] if row["id"] != status["leader"])
        self.cluster.wait(answered, "an answer of every follower")

    def place(self, node):
        return self.home / f"n{node}"

    def at_leader(self, command, *words):
        """Asks whoever leads, again if that changes meanwhile, or if a node has not caught up."""
        return self.cluster.wait(lambda: octoctl(command, self.place(self.cluster.leader()), *words).stdout,
                                 f"{command} {words}")

    def settings(self, node, knows):
        nodes = "".join(f"  {n}: 127.0.0.1:{self.cluster.node_ports[n]}\n" for n in (knows, node))
        self.cluster.config(node).write_text(
            f"cluster-id: 4711\nnode-id: {node}\ndirectory: n{node}\nkey-file: keys/{node}\nmemory-bytes: 16MiB\n"
            f"client-listen: 127.0.0.1:{self.cluster.ports[node]}\n{bounds.SETTINGS}nodes:\n{nodes}")

    def machine(self, node):
        self.cluster.ports[node], self.cluster.node_ports[node] = free_ports(2)
        self.cluster.control("keygen", self.home / "keys" / str(node))

    def same_machine(self, node, before):
        self.cluster.ports[node], self.cluster.node_ports[node] = self.cluster.ports[before], self.cluster.node_ports[before]
        for suffix in ("", ".pub"):
            shutil.copy(self.home / "keys" / f"{before}{suffix}", self.home / "keys" / f"{node}{suffix}")

    def join(self, node, knows):
        """A new voter, whose settings name one other node."""
        cluster = self.cluster
        if node not in cluster.ports:
            self.machine(node)
        told = self.at_leader("members", "add", f"127.0.0.1:{cluster.node_ports[node]}",
                              self.home / "keys" / f"{node}.pub", f"127.0.0.1:{cluster.ports[node]}")
        self.assertIn(f"node {node} is a learner", told)
        self.settings(node, knows)
        cluster.control("init", "--config", cluster.config(node), "--joins")
        cluster.start(node)
        self.at_leader("members", "promote", node)

    def remove_running(self, node):
        """Removes a running node, which then exits by itself."""
        self.at_leader("members", "remove", node)
        self.assertEqual(self.cluster.processes[node].wait(), 0)
        del self.cluster.processes[node]

    def shows(self, *voters):
        for node in self.cluster.nodes():
            self.cluster.wait(lambda: re.findall(r"^ +(\d+)  (\w+)", octoctl("members", self.place(node)).stdout, re.M)
                              == [(str(voter), "voter") for voter in voters], f"voters {voters} at node {node}")

    def served(self):
        """Waits for a hundred more writes."""
        node = self.cluster.leader()
        wanted = self.cluster.status(node)["commit"] + 100
        self.cluster.wait(lambda: self.cluster.status(node)["commit"] >= wanted, "writes")

    @contextlib.contextmanager
    def load(self, *nodes):
        with under_load(PROGRAMS, self.cluster, map(self.cluster.ports.get, nodes), bounds.SERVED, "--clients", 16,
                        "--rate", 2000, "--value-bytes", 40, "--mix", "get=50,set=40,cas=10"):
            for _ in range(4):
                self.served()
            yield
            for _ in range(4):
                self.served()

    def test_a_lost_node_is_replaced(self):
        cluster = self.begin()
        with self.load(2):
            cluster.end(3)
            shutil.rmtree(self.place(3))
            self.at_leader("members", "remove", 3)
            # The same machine with a new disk: its address and its key are as they were.
            self.same_machine(4, 3)
            self.join(4, knows=1)
            self.shows(1, 2, 4)
            self.at_leader("transfer", 1)
            cluster.end(1)  # two of three are left, whose settings do not name each other
        self.assertRegex(cluster.log(2) + cluster.log(4), r"election term=\d+ cause=leader-silent")
        cluster.stop()
        cluster.control("backup", self.place(4), "-o", self.home / "backup", "--accept-stale")
        cluster.start(2, 4)
        cluster.leader()
        self.shows(1, 2, 4)

    def halts(self, node, why):
        """The node halts, and halts again after a restart."""
        for count in (1, 2):
            self.cluster.start(node)
            self.assertEqual(self.cluster.processes.pop(node).wait(), 1)
            self.assertEqual(len(re.findall(f"halted .*{why}", self.cluster.log(node))), count)

    def write(self, *keys):
        with self.cluster.client(self.cluster.leader()) as client:
            for key in keys:
                self.cluster.wait(lambda: client("SET", key, "v"), "a write")

    def test_a_rolled_back_node_halts_and_is_replaced(self):
        cluster = self.begin()
        cluster.end(3, signal.SIGTERM)
        shutil.copytree(self.place(3), self.home / "older")
        leader = cluster.leader()
        cluster.start(3)
        self.write("k")
        commit = cluster.status(leader)["commit"]
        cluster.wait(lambda: cluster.status(leader)["nodes"][2]["match"] >= commit, "an acknowledgement")
        cluster.end(3)
        shutil.rmtree(self.place(3))
        (self.home / "older").rename(self.place(3))
        self.halts(3, "older copy")
        self.assertIn("rolled-back node=3", cluster.log(leader))
        row = cluster.status(leader)["nodes"][2]
        self.assertEqual((row["match"], row["rolled_back"]), (0, True))
        self.at_leader("members", "remove", 3)
        self.same_machine(4, 3)
        self.join(4, knows=1)
        self.shows(1, 2, 4)

    def test_committed_entries_are_not_dropped(self):
        cluster = self.begin()
        cluster.end(3, signal.SIGTERM)
        cluster.end(2, signal.SIGTERM)
        shutil.copytree(self.place(2), self.home / "older")
        cluster.start(2)
        self.write("a", "b", "kept")
        commit = cluster.status(cluster.leader())["commit"]
        cluster.wait(lambda: cluster.status(1)["commit"] >= commit, "the commit at node 1")
        cluster.end(2)
        term = cluster.status(1)["term"]
        cluster.end(1, signal.SIGTERM)
        shutil.rmtree(self.place(2))
        (self.home / "older").rename(self.place(2))
        (self.place(3) / "commit").write_bytes(b"damaged" * 10)
        cluster.start(2, 3)
        # Node 1 would depose a leader of a term below its own.
        while cluster.status(cluster.leader())["term"] <= term:
            self.at_leader("transfer")
        self.halts(1, "lacks committed entries")
        cluster.stop()
        cluster.control("recover", self.place(1), "-o", self.home / "kept")
        for node in (1, 2, 3):
            shutil.rmtree(self.place(node))
            cluster.control("restore", "--config", cluster.config(node), self.home / "kept")
        cluster.start(1, 2, 3)
        self.assertEqual(cluster.insist(cluster.leader(), "GET", "kept"), b"v")

    def test_three_five_seven_three(self):
        cluster = self.begin()
        with self.load(2):
            for node in (4, 5, 6, 7):
                self.join(node, knows=node - 1)
                self.served()
            self.shows(1, 2, 3, 4, 5, 6, 7)
            for node in (1, 3, 4, 5):  # each leads when it is removed
                self.at_leader("transfer", node)
                self.remove_running(node)
                cluster.wait(lambda: cluster.status(2)["leader"] not in (0, node), "another leader")
                self.served()
            self.shows(2, 6, 7)

    def test_who_was_away_follows_a_leader_that_it_never_knew(self):
        cluster = self.begin()
        self.at_leader("transfer", 1)
        cluster.end(3)
        self.join(4, knows=2)
        self.at_leader("transfer", 4)
        self.assertGreaterEqual(cluster.status(4)["elections"]["transfer"], 1)
        cluster.start(3)
        cluster.wait(lambda: cluster.status(3)["leader"] == 4, "node 3 follows node 4")
        with cluster.client(3) as client:
            self.assertEqual(client("SET", "k", "v"), b"OK")
            self.assertIn(b"master_port:%d" % cluster.ports[4], client("INFO", "replication"))

    def test_numbers_go_on_beyond_the_slots(self):
        """Node 18 has the slot of node 3, and its machine; node 31 has the slot of node 1."""
        cluster = self.begin()
        self.machine(4)

        def spend(numbers):
            for node in numbers:
                told = self.at_leader("members", "add", f"127.0.0.1:{cluster.node_ports[4]}", self.home / "keys/4.pub")
                self.assertIn(f"node {node} is a learner", told)
                self.at_leader("members", "remove", node)

        spend(range(4, 16))
        with self.load(2):
            cluster.end(3)
            shutil.rmtree(self.place(3))
            self.at_leader("members", "remove", 3)
            self.same_machine(18, 3)
            self.join(18, knows=2)
            self.at_leader("transfer", 18)
            spend(range(19, 31))
            self.remove_running(1)
            self.join(31, knows=18)
            self.at_leader("transfer", 31)
            self.shows(31, 2, 18)
        cluster.stop()
        done = octoctl("recover", self.place(1), self.place(18), "-o", self.home / "left")
        self.assertEqual(done.returncode, 0, "node 1 makes no majority with node 18: " + done.stderr)
        cluster.start(2, 31)  # the settings of node 2 still name nodes 1 and 3
        cluster.leader()
        cluster.insist(2, "SET", "k", "v")

    def test_one_node_becomes_two(self):
        cluster = self.begin(1)
        key = self.home / "keys" / "1"
        self.machine(2)
        key.rename(self.home / "elsewhere")
        cluster.restart(1)  # A node reads its key as soon as it has one.
        cluster.insist(1, "SET", "k", "v")
        done = octoctl("members", self.place(1), "add", f"127.0.0.1:{cluster.node_ports[2]}", key.with_name("2.pub"))
        self.assertEqual(done.returncode, 2)
        self.assertIn(str(key), done.stderr)
        (self.home / "elsewhere").rename(key)
        self.join(2, knows=1)
        cluster.control("snapshot", self.place(1))
        cluster.end(1)
        cluster.start(1)  # its snapshot alone says that there is another one
        cluster.insist(2, "SET", "k", "v")

    def test_rolling_upgrade(self):
        cluster = self.begin(programs=Programs.previous() if os.environ.get("OCTO_PREVIOUS") else None)
        cluster.octod, cluster.octoctl = PROGRAMS.path("octod"), PROGRAMS.path("octoctl")
        with self.load(1, 2, 3):
            for node in (1, 2, 3):
                cluster.restart(node)
                commit = cluster.status(cluster.leader())["commit"]
                cluster.wait(lambda: cluster.status(node)["applied"] > commit, f"node {node} has caught up")
            self.join(4, knows=1)

    def test_any_node_takes_commands_and_a_removed_one_exits(self):
        cluster = self.begin()
        self.at_leader("transfer", 1)
        cluster.wait(lambda: cluster.status(2)["leader"] == 1, "node 2 follows")
        self.followed()
        self.assertIn("node 3 leads", cluster.control("transfer", self.place(2), 3))
        cluster.wait(lambda: octoctl("members", self.place(2), "remove", 2).returncode == 0, "a removal")
        self.assertEqual(cluster.processes.pop(2).wait(), 0)
        self.assertIn("warning removed node=2", cluster.log(2))
        cluster.wait(lambda: octoctl("members", self.place(1), "remove", 3).returncode == 0, "a removal")
        self.assertEqual(cluster.processes.pop(3).wait(), 0)
        self.shows(1)

    def test_a_leader_hands_over_when_it_stops(self):
        cluster = self.begin()
        self.at_leader("transfer", 1)
        self.followed()
        cluster.control("status", "--require-leader", self.place(1))
        self.assertEqual(cluster.end(1, signal.SIGTERM), 0)
        leader = cluster.leader()
        self.assertEqual(re.findall(r"election term=\d+ cause=(\S+)", cluster.log(leader))[-1], "transfer")
        cluster.end(leader)
        left = self.place(5 - leader)
        cluster.wait(lambda: octoctl("status", "--require-leader", left).returncode == 1, "no leader")
        cluster.control("status", left)

    def test_keys_are_rotated_under_load(self):
        cluster = self.begin()
        keys = self.home / "keys"
        with self.load(2):
            for node in (1, 3):
                cluster.control("keygen", keys / "new")
                (keys / "new.pub").replace(keys / f"{node}.pub")
                for other in {1, 2, 3} - {node}:
                    cluster.processes[other].send_signal(signal.SIGHUP)
                    cluster.wait(lambda: f"key-changed node={node}" in cluster.log(other), "the new key")
                (keys / "new").replace(keys / str(node))
                cluster.restart(node)
                cluster.wait(lambda: all(peer["connected"] for peer in cluster.status(node)["nodes"]), "connections")

    def test_refused(self):
        cluster = self.begin()
        leader = cluster.leader()
        at, other, keys = self.place(leader), self.place(leader % 3 + 1), self.home / "keys"
        self.machine(4)
        new, old = (f"127.0.0.1:{cluster.node_ports[node]}" for node in (4, 2))
        self.at_leader("snapshot")  # it has committed in its term
        for words, status, told in (((at, "add"), 2, "--help"),
                                    ((at, "add", "nowhere", keys / "4.pub"), 2, "HOST:PORT"),
                                    ((at, "add", new, keys / "4.pub", "x" * 90 + ":1"), 2, "96 bytes"),
                                    ((at, "add", new, keys / "4"), 2, "a private key"),
                                    ((at, "add", new, keys / "5.pub"), 2, "5.pub"),
                                    ((at, "add", new, keys / "3.pub"), 1, "node 3 has that key"),
                                    ((at, "add", old, keys / "4.pub"), 1, "node 2 has that key or that address"),
                                    ((other, "remove", "9"), 1, "no such member"),
                                    ((other, "add", new, keys / "3.pub"), 1, "node 3 has that key"),
                                    ((at, "promote", "4"), 1, "no such member"),
                                    ((at, "promote", "1"), 1, "no such member"),
                                    ((at, "promote", "x"), 2, "--help"), ((at, "grow"), 2, "--help"),
                                    ((at, "remove"), 2, "--help"), ((), 2, "needs the directory"),
                                    ((self.home, "remove", "1"), 1, "no node runs there")):
            with self.subTest(words):
                done = octoctl("members", *words)
                self.assertEqual(done.returncode, status, done.stdout + done.stderr)
                self.assertIn(told, done.stderr)
                self.assertEqual(done.stderr.count("\n"), 1)
        self.shows(1, 2, 3)
        self.settings(4, knows=1)
        done = octoctl("init", "--config", cluster.config(4))  # without --joins
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("no node 2", done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
