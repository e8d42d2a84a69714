#!/usr/bin/env python3
"""Members move to other loopback addresses, to wrong ones and back. A node names the settings that it ignores.

usage: test_moves.py BUILD [unittest arguments]
"""
import re
import shutil
import signal
import unittest

from rig import FolderCase, Programs, free_ports

PROGRAMS = Programs.given()


class MoveCase(FolderCase):
    settings = ""

    def begin(self, programs=PROGRAMS, count=3):
        self.cluster = self.enterContext(programs.cluster(self.home, count, self.settings))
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
        force = ["--force"] if len(self.cluster.processes) < self.cluster.count else []
        done = self.answers(f"node {node} is at ", via, "move", node, self.address(node, host), *force)
        self.assertEqual(done.returncode, 0)

    def sees(self, node, other, address, connected=True):
        def row():
            return [(peer.get("address"), peer["connected"]) for peer in self.cluster.status(node)["nodes"]
                    if peer["id"] == other]
        self.cluster.wait(lambda: row() == [(address, connected)], f"node {node} has {address} with {connected=}")

    def old_computer_boots(self, node):
        """Moves a node to host 3, and then starts a copy of it at its first address, as process 4."""
        cluster = self.cluster
        self.move(1, node, 3)
        cluster.end(node, signal.SIGTERM)
        shutil.copytree(cluster.place(node), cluster.place(4))
        shutil.copy(cluster.config(node), cluster.config(4))
        self.edit(node, self.address(node), self.address(node, 3))
        cluster.start(node)
        self.sees(1, node, self.address(node, 3))
        cluster.start(4, flags=["--directory", cluster.place(4), "--client-listen", f"127.0.0.1:{free_ports(1)[0]}"])
        cluster.wait(lambda: cluster.status(4)["last"], "the start of the copy")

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

    def old_computer_is_shunned(self, knows):
        """Node 2 and the copy lack a write, and would elect a leader without it."""
        cluster = self.begin()
        cluster.lead(1)
        cluster.insist(1, "SET", "k", "old")
        if not knows:
            cluster.end(2, signal.SIGTERM)
        self.old_computer_boots(3)
        if knows:
            self.sees(2, 3, self.address(3, 3))
            cluster.end(2, signal.SIGTERM)
        cluster.insist(1, "SET", "k", "new")
        if knows:
            cluster.end(1)
        cluster.start(2)
        self.assertEqual(cluster.insist(2, "GET", "k"), b"new")
        self.logs(2, f'warning address-ignored node=3 listed="{self.address(3)}" address="{self.address(3, 3)}" .* do=')
        if not knows:
            cluster.end(1)
        cluster.insist(2, "SET", "k", "with node 3")
        self.assertEqual(cluster.insist(3, "GET", "k"), b"with node 3")

    def test_a_node_that_restarts_shuns_the_old_computer(self):
        self.old_computer_is_shunned(knows=True)

    def test_a_node_that_missed_the_move_leaves_the_old_computer(self):
        self.old_computer_is_shunned(knows=False)

    def test_a_node_that_was_cut_off_leaves_the_old_computer(self):
        """Only the old computer of node 3 runs, so no second process contests it."""
        cluster = self.begin(count=5)
        cluster.lead(1)
        cluster.end(3, signal.SIGTERM)
        cluster.processes[2].send_signal(signal.SIGSTOP)
        for node in (1, 4, 5):
            self.sees(node, 2, self.address(2), connected=False)
        self.move(1, 3, 3)
        for node in (1, 4, 5):
            cluster.end(node)
        cluster.start(3)
        connections = cluster.log(2).count("node-up node=3")
        cluster.processes[2].send_signal(signal.SIGCONT)
        cluster.wait(lambda: cluster.log(2).count("node-up node=3") > connections, "a connection to the old computer")
        cluster.start(1)
        self.sees(2, 3, self.address(3, 3), connected=False)

    def test_a_wrong_address_is_corrected_without_a_leader(self):
        cluster = self.begin(count=2)
        self.move(1, 2, 9)
        for node in (1, 2):
            cluster.restart(node)
        self.logs(1, f'address-ignored node=2 listed="{self.address(2)}" .* --local ')
        self.answers("first add --local", 1, "move", 2, self.address(2))
        self.assertEqual(self.answers("its own address", 2, "move", 2, self.address(2), "--local").returncode, 1)
        self.assertEqual(self.answers("until it stops", 1, "move", 2, self.address(2), "--local").returncode, 0)
        cluster.insist(1, "SET", "k", 1)
        self.move(1, 2, 1)
        cluster.restart(1)
        self.assertEqual(cluster.insist(1, "GET", "k"), b"1")

    def test_the_first_move_follows_a_local_one(self):
        """The log has no addresses yet, and must get the one in the settings as the replaced one."""
        cluster = self.begin(count=2)
        self.edit(2, self.address(2), self.address(2, 3))
        cluster.restart(2)
        self.answers("until it stops", 1, "move", 2, self.address(2, 3), "--local")
        cluster.insist(1, "SET", "k", 1)
        cluster.lead(1)
        self.move(1, 2, 3)
        cluster.restart(1)
        self.logs(1, f'address-ignored node=2 listed="{self.address(2)}"')
        self.sees(1, 2, self.address(2, 3))
        self.assertEqual(cluster.insist(1, "GET", "k"), b"1")

    def test_a_restore_finds_the_members_at_either_site(self):
        cluster = self.begin(count=2)
        cluster.insist(1, "SET", "k", "saved")
        for node in (1, 2):
            self.move(1, node, 3)
        cluster.control("backup", cluster.place(1), "-o", self.home / "backup")
        for host in (1, 3):  # The second time, each node lists the other one at its former address.
            for node in (1, 2):
                cluster.end(node)
                shutil.rmtree(cluster.place(node))
                self.edit(node, self.address(node), self.address(node, host))
                cluster.control("restore", "--config", cluster.config(node), self.home / "backup")
            for node in (1, 2):  # Each has read its log before the other one answers.
                cluster.start(node)
                cluster.wait(lambda: cluster.status(node)["last"], "the start")
            self.assertEqual(cluster.insist(1, "GET", "k"), b"saved")
            self.sees(1, 2, self.address(2, host))
            self.sees(2, 1, self.address(1, host))
            self.logs(1, "warning node-moved node=2 .* tries both addresses")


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

    def test_only_the_addresses_that_the_log_lacks_get_a_warning(self):
        cluster = self.begin()
        clients = f"127.0.0.1:{cluster.ports[3]}"
        self.answers("node 3 is at ", 1, "move", 3, self.address(3), clients)
        self.edit(2, self.address(2), self.address(2, 3))
        self.move(1, 2, 3)
        cluster.restart(2)
        self.edit(1, clients, f"127.0.0.3:{cluster.ports[3]}")
        cluster.restart(1)
        self.logs(1, f'warning address-unrecorded node=3 listed="127.0.0.3:{cluster.ports[3]}" logged="{clients}" '
                     f".*'clients'.* octoctl members DIR move")
        for node in (1, 2, 3):
            cluster.insist(node, "SET", "k", node)
        self.assertEqual([cluster.log(node).count("address-unrecorded") for node in (1, 2, 3)], [1, 0, 0])

    def test_a_running_node_warns_when_an_overflow_ends_its_own_address_for_a_member(self):
        cluster = self.begin()
        alias = f"localhost:{cluster.node_ports[3]}"
        self.edit(2, self.address(3), alias)
        cluster.restart(2)
        cluster.lead(1)
        cluster.insist(2, "SET", "k", 1)
        self.move(1, 3, 2)
        self.logs(2, f'warning node-moved node=3 .* listed="{alias}"')
        self.assertNotIn("address-ignored", cluster.log(2))
        for host in range(3, 25):
            self.move(1, 3, host)
        self.logs(2, f'warning address-ignored node=3 listed="{alias}" .* moved too often')
        self.sees(1, 3, self.address(3, 24))

        self.move(1, 3, 25)  # The member stays at its first address, which only --local brings back.
        cluster.end(2, signal.SIGTERM)
        for node in (1, 3):
            cluster.restart(node)
        self.sees(1, 3, self.address(3, 25), connected=False)
        self.answers("until it stops", 1, "move", 3, self.address(3), "--local")
        self.move(1, 3, 1)
        cluster.restart(1)
        self.assertEqual(cluster.insist(1, "GET", "k"), b"1")

    def test_refusals_and_reloads(self):
        cluster = self.begin()
        self.assertEqual(self.answers("node 2 has that address", 1, "move", 3, self.address(2)).returncode, 1)
        self.assertEqual(self.answers("no such member", 1, "move", 9, self.address(3, 3)).returncode, 1)
        for words in (["nowhere"], ["a:1", "b"], ["h" * 80 + ":1"], [], ["a:1", "b:1", "--local"]):
            self.assertEqual(self.members(1, "move", 3, *words).returncode, 2, words)
        self.assertEqual(self.members(1, "remove", 3, "--local").returncode, 2)
        self.assertEqual(self.answers("no such member", 1, "move", 9, "a:1", "--local").returncode, 1)
        for words in (["move", 3, "0.0.0.0:1"], ["move", 3, "[::]:1", "--local"], ["move", 3, "a:1", "0:1"],
                      ["move", 3, "0x0:1"], ["add", "[::ffff:0.0.0.0]:1", self.home / "keys/3.pub"]):
            self.assertEqual(self.answers("wildcard", 1, *words).returncode, 2, words)

        cluster.processes[1].send_signal(signal.SIGHUP)
        self.logs(1, " reloaded ")
        self.assertNotIn("settings-ignored", cluster.log(1))
        self.edit(1, self.address(3), self.address(3, 3))
        self.edit(1, "nodes:", f"priority: 3\nlog-level: info\nsentinel-listen: 127.0.0.1:{free_ports(1)[0]}\nnodes:")
        cluster.processes[1].send_signal(signal.SIGHUP)
        self.logs(1, "warning settings-ignored settings=nodes,priority,sentinel-listen .*restart.* --local ")

        self.move(1, 2, 3)
        self.sees(1, 2, self.address(2, 3))  # The connection stays until the member restarts.
        self.assertNotIn("address-ignored", cluster.log(1))
        cluster.processes[1].send_signal(signal.SIGHUP)
        self.logs(1, f'warning address-ignored node=2 listed="{self.address(2)}"')


class QuicMoves(Moves):
    settings = "transport: quic\nallow-old-ngtcp2: on\n"

    def test_a_member_that_has_moved_is_not_taken_for_a_copy(self):
        cluster = self.begin()
        self.edit(3, self.address(3), self.address(3, 3))
        cluster.restart(3)
        cluster.restart(1)  # A new process accepts a node from another address.
        self.logs(1, f"node-unverified node=3 address={self.address(3, 3)} ")
        self.move(1, 3, 3)
        self.verified(1)

    def verified(self, node):
        def silent():
            done = PROGRAMS.octoctl("can-stop", self.cluster.place(node))
            return done.returncode == 0 and "warning" not in done.stderr
        self.cluster.wait(silent, "can-stop without a warning")

    def test_a_member_at_a_host_name_is_not_taken_for_a_copy(self):
        cluster = self.begin()
        name = f"localhost:{free_ports(1)[0]}"
        self.answers("node 3 is at ", 1, "move", 3, name)
        self.edit(3, self.address(3), name)
        cluster.restart(3)
        for _ in range(3):  # It depends on whose dial comes first.
            cluster.restart(1)
            cluster.wait(lambda: cluster.status(1).get("transport", {}).get("quic_peers") == 2, "two peers over QUIC")
            self.verified(1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
