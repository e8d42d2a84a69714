#!/usr/bin/env python3
"""Three processes with a node each, under load, whose leaders are killed; and the examples, run as their pages say.

usage: test_service.py octo-service-peer octoctl node lease requests [unittest arguments]
"""
import unittest

from harness import FolderCase, Process, execute, free_ports, take_paths, wait_for
from octo_cluster import log_ends

PEER, OCTOCTL, NODE, LEASE, REQUESTS = take_paths(5)
EACH = 15000  # numbers that a node proposes
REFUSED = {"no-leader", "busy", "sessions-full", "too-large", "no-space", "not-ready"}


class Program(Process):
    """A program that prints more than its replies. Its output goes to a file."""

    def __init__(self, words, said):
        super().__init__(*words, cwd=said.parent, stdout=said, stderr=said.with_suffix(".log"))
        self.said = said

    def lines(self):
        return self.said.read_text().split("\n")[:-1]

    def until(self, condition, what):
        return wait_for(lambda: condition(self.lines()), what,
                        logs=lambda: f"{self.lines()[-5:]}\n{log_ends(self.said.parent)}")

    def ask(self, line):
        """The next line that the program says after this one."""
        before = len(self.lines())
        self.tell(line)
        return self.until(lambda lines: lines[before:], line)[0]


class Service(FolderCase):
    def start(self, *words, name):
        return self.enterContext(Program(words, self.home / name))

    def test_leaders_killed_under_load(self):
        port = free_ports(3)[0]
        nodes = {n: self.start(PEER, "data", port, n, EACH * (n - 1), EACH, name=f"n{n}") for n in (1, 2, 3)}
        killed = []

        def outcomes(lines):
            return sum(line[0].isdigit() for line in lines)

        def new_leader(lines):
            named = [int(line.split()[1]) for line in lines if line.startswith("leader")]
            return named and named[-1] not in killed and named[-1]
        leader = nodes[1].until(new_leader, "a leader")
        for _ in range(2):
            wanted = min(outcomes(nodes[leader].lines()) + 500, EACH)
            nodes[leader].until(lambda lines: outcomes(lines) >= wanted, "load")
            nodes[leader].end()
            killed.append(leader)
            if len(killed) == 1:  # the restart follows the election, so that another node wins
                leader = nodes[leader % 3 + 1].until(new_leader, "another leader")
            # The node returns with nothing to propose, and appends to the output of its earlier incarnation.
            nodes[killed[-1]] = self.start(PEER, "data", port, killed[-1], 0, 0, name=f"n{killed[-1]}")
        for n, node in nodes.items():
            if n not in killed:
                node.until(lambda lines: outcomes(lines) == EACH, "every outcome")
        total = 0
        for n, node in nodes.items():
            fates = [line.split() for line in node.lines() if line[0].isdigit()]
            self.assertEqual(len(fates), len({number for number, _ in fates}))
            self.assertNotIn("twice", node.lines())
            counts = nodes[n % 3 + 1].ask(f"{EACH * (n - 1)} {EACH * n}").split()[1]
            self.assertEqual(len(counts), EACH)
            self.assertLessEqual(set(counts), {"0", "1"})
            for number, fate in fates:
                count = counts[int(number) - EACH * (n - 1)]
                if fate == "done":
                    self.assertEqual(count, "1", f"{number} was acknowledged")
                elif fate in REFUSED:
                    self.assertEqual(count, "0", f"{number} was refused")
                else:
                    self.assertEqual(fate, "unknown")
            total += sum(fate == "done" for _, fate in fates)
        self.assertGreater(total, EACH)
        for node in nodes.values():
            self.assertEqual(node.end(0), 0)

    def test_octoctl_looks_after_it(self):
        port = free_ports(3)[0]
        nodes = [self.start(PEER, "data", port, n, 100 * n, 100, name=f"n{n}") for n in (1, 2, 3)]
        nodes[0].until(lambda lines: sum(line[0].isdigit() for line in lines) == 100, "every fate")
        for words in ("status", "data/1"), ("backup", "data/1", "-o", "backup"), ("stop", "data/1"):
            execute(OCTOCTL, *words, cwd=self.home, status=0)
        done = execute(OCTOCTL, "backup", "data/1", "-o", "backup", cwd=self.home, status=1)
        self.assertIn("only its own program knows", done.stderr)

    def test_node(self):
        port = free_ports(3)[0]
        nodes = [self.start(NODE, n, port, name=f"n{n}") for n in (1, 2, 3)]
        self.assertEqual(nodes[0].ask("5"), "5")
        self.assertEqual(nodes[1].ask("7"), "12")
        self.assertEqual(nodes[2].ask(""), "12")
        nodes[0].end()
        self.assertEqual(nodes[1].ask("30"), "42")
        self.assertEqual([node.end(0) for node in nodes[1:]], [0, 0])

    def test_lease(self):
        port = free_ports(3)[0]
        nodes = [self.start(LEASE, n, port, name=f"n{n}") for n in (1, 2, 3)]
        self.assertEqual(nodes[0].ask("hold 2 60000"), "hold lock 2 for 60000 ms: token 1")
        self.assertEqual(nodes[1].ask("hold 2 100"), "hold lock 2 for 100 ms: refused")
        self.assertEqual(nodes[1].ask("free 2 7"), "free lock 2 of token 7: not yours")
        self.assertEqual(nodes[2].ask("free 2 1"), "free lock 2 of token 1: token 1")
        self.assertEqual(nodes[1].ask("hold 2 100"), "hold lock 2 for 100 ms: token 2")
        # It ends by itself, however idle the cluster.
        wait_for(lambda: nodes[0].ask("look 2") == "look at lock 2: free", "the end of the lease")
        self.assertEqual(nodes[0].ask("hold 2 100"), "hold lock 2 for 100 ms: token 3")
        self.assertIn("hold LOCK", nodes[0].ask("nonsense"))
        execute(LEASE, "--seeds", "1..40", "--ops", "300", "-q", status=0)

    def test_requests(self):
        port = free_ports(3)[0]
        nodes = {n: self.start(REQUESTS, n, port, name=f"n{n}") for n in (1, 2, 3)}

        def ask_until(node, line, wanted):
            wait_for(lambda: nodes[node].ask(line) == wanted, f"{line}: {wanted}", logs=lambda: nodes[node].lines()[-1])
        owner = int(nodes[1].ask("color=blue").split()[1].rstrip(":"))
        others = [n for n in nodes if n != owner]
        ask_until(others[0], "color=blue", f"node {owner}: ")
        ask_until(others[1], "color", f"node {owner}: color=blue")
        self.assertEqual(nodes[owner].ask("color"), f"node {owner}: color=blue")
        nodes[owner].end()
        ask_until(others[0], "color", f"node {owner}: the node is not connected, or its program takes no requests")
        nodes[owner] = self.start(REQUESTS, owner, port, name=f"n{owner}")
        ask_until(others[0], "color", f"node {owner}: ")
        ask_until(others[1], "color=red", f"node {owner}: ")
        ask_until(others[0], "color", f"node {owner}: color=red")
        for node in nodes.values():
            self.assertEqual(node.end(0), 0)
        execute(REQUESTS, "sim", "--scenario", "node-requests", "--seeds", "1..10", "-q", status=0)


if __name__ == "__main__":
    unittest.main()
