#!/usr/bin/env python3
"""Members move to other loopback addresses, and a reload names the settings that it ignores.

usage: test_moves.py BUILD [unittest arguments]
"""
import re
import signal
import unittest

from rig import FolderCase, Programs, free_ports

PROGRAMS = Programs.given()


class MoveCase(FolderCase):
    settings = ""

    def begin(self, programs=PROGRAMS):
        self.cluster = self.enterContext(programs.cluster(self.home, 3, self.settings))
        self.cluster.serve()
        return self.cluster

    def address(self, node, host=1):
        return f"127.0.0.{host}:{self.cluster.node_ports[node]}"

    def edit(self, node, old, new):
        text = self.cluster.config(node).read_text()
        self.assertIn(old, text)
        self.cluster.config(node).write_text(text.replace(old, new))

    def members(self, node, *words):
        return PROGRAMS.octoctl("members", self.cluster.place(node), *words)

    def answers(self, pattern, node, *words):
        """Repeats a change until it says that, because the leader may be new or may have changed."""
        def said():
            done = self.members(node, *words)
            return re.search(pattern, done.stdout + done.stderr) and done
        return self.cluster.wait(said, f"{words} says {pattern}")

    def move(self, via, node, host):
        self.assertEqual(self.answers(f"node {node} is at ", via, "move", node, self.address(node, host)).returncode, 0)

    def sees(self, node, other, address):
        def row():
            return [(peer.get("address"), peer["connected"]) for peer in self.cluster.status(node)["nodes"]
                    if peer["id"] == other]
        self.cluster.wait(lambda: row() == [(address, True)], f"node {node} is connected to {address}")

    def logs(self, node, pattern):
        return self.cluster.wait(lambda: re.search(pattern, self.cluster.log(node)), f"{pattern} at node {node}")


class Moves(MoveCase):
    def test_a_member_moves_twice_and_no_other_configuration_changes(self):
        cluster = self.begin()
        self.edit(3, self.address(3), self.address(3, 3))
        cluster.restart(3)  # The command comes afterwards.
        self.move(1, 3, 3)
        for node in (1, 2):
            self.sees(node, 3, self.address(3, 3))
        cluster.insist(3, "SET", "k", 1)

        cluster.end(2, signal.SIGTERM)  # It misses the second move, which comes before the restart.
        self.answers("node 3 is at ", 1, "move", 3, self.address(3, 4), "--force")
        self.logs(3, f'warning node-moved node=3 address="{self.address(3, 4)}" listed="{self.address(3, 3)}"')
        cluster.end(1, signal.SIGTERM)
        self.edit(3, self.address(3, 3), self.address(3, 4))
        cluster.restart(3)
        cluster.start(2)
        self.sees(2, 3, self.address(3, 4))
        cluster.insist(2, "SET", "k", 2)
        for node in (1, 2, 3):
            self.assertNotIn("delete", cluster.log(node))


class TcpMoves(Moves):
    def test_a_joiner_finds_the_new_address_and_a_third_one_overrides_it(self):
        cluster = self.begin()
        self.move(1, 3, 3)
        self.edit(3, self.address(3), self.address(3, 3))
        cluster.restart(3)
        self.sees(1, 3, self.address(3, 3))
        self.edit(2, self.address(3), self.address(3, 5))
        cluster.restart(2)
        self.logs(2, f'warning node-moved node=3 .* listed="{self.address(3, 5)}"')
        cluster.end(2, signal.SIGTERM)

        cluster.ports[4], cluster.node_ports[4] = free_ports(2)
        cluster.control("keygen", self.home / "keys/4")
        cluster.config(4).write_text(
            f"cluster-id: 4711\nnode-id: 4\ndirectory: n4\nkey-file: keys/4\nmemory-bytes: 16MiB\n"
            f"client-listen: 127.0.0.1:{cluster.ports[4]}\nnodes:\n  1: {self.address(1)}\n  4: {self.address(4)}\n")
        self.answers("node 4 (is a learner|has that key)", 1, "add", self.address(4), self.home / "keys/4.pub")
        cluster.control("init", "--config", cluster.config(4), "--joins")
        cluster.start(4)
        self.sees(4, 3, self.address(3, 3))

    def test_refusals_and_reloads(self):
        cluster = self.begin()
        self.assertEqual(self.answers("node 2 has that address", 1, "move", 3, self.address(2)).returncode, 1)
        self.assertEqual(self.answers("no such member", 1, "move", 9, self.address(3, 3)).returncode, 1)
        for words in (["nowhere"], ["a:1", "b"], ["h" * 80 + ":1"], []):
            self.assertEqual(self.members(1, "move", 3, *words).returncode, 2, words)

        cluster.processes[1].send_signal(signal.SIGHUP)
        self.logs(1, " reloaded ")
        self.assertNotIn("settings-ignored", cluster.log(1))
        self.edit(1, self.address(3), self.address(3, 3))
        self.edit(1, "nodes:", f"priority: 3\nlog-level: info\nsentinel-listen: 127.0.0.1:{free_ports(1)[0]}\nnodes:")
        cluster.processes[1].send_signal(signal.SIGHUP)
        self.logs(1, "warning settings-ignored settings=nodes,priority,sentinel-listen ")


class QuicMoves(Moves):
    settings = "transport: quic\n"

    def test_a_member_that_has_moved_is_not_taken_for_a_copy(self):
        cluster = self.begin()
        self.edit(3, self.address(3), self.address(3, 3))
        cluster.restart(3)
        cluster.restart(1)  # A new process accepts a node from another address.
        self.logs(1, f"node-unverified node=3 address={self.address(3, 3)} ")
        self.move(1, 3, 3)

        def verified():
            done = PROGRAMS.octoctl("can-stop", cluster.place(1))
            return done.returncode == 0 and "warning" not in done.stderr
        cluster.wait(verified, "can-stop without a warning")


if __name__ == "__main__":
    unittest.main(verbosity=2)
