#!/usr/bin/env python3
"""Three processes with a node each, under load, whose leaders are killed; and the examples, run as their pages say.

usage: test_service.py octo-service-peer octoctl node lease requests [unittest arguments]
"""
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

from octo_cluster import assert_no_crash, free_port_of

PEER = OCTOCTL = NODE = LEASE = REQUESTS = ""
EACH = 15000  # numbers that a node proposes
REFUSED = {"no-leader", "busy", "sessions-full", "too-large", "no-space", "not-ready"}


class Program:
    """A process that is typed to, and what it has said so far."""

    def __init__(self, words, folder, name, environment=None):
        self.said = pathlib.Path(folder) / name
        with open(self.said, "ab") as out, open(f"{self.said}.log", "ab") as log:
            self.process = subprocess.Popen([str(word) for word in words], cwd=folder, text=True,
                                            stdin=subprocess.PIPE, stdout=out, stderr=log,
                                            env={**os.environ, **(environment or {})})

    def lines(self):
        text = self.said.read_text()
        return text[:text.rfind("\n") + 1].splitlines()

    def type(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def wait(self, condition, what, seconds=60):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            value = condition(self.lines())
            if value:
                return value
            time.sleep(0.02)
        log = pathlib.Path(f"{self.said}.log").read_text()[-3000:]
        raise AssertionError(f"not within {seconds} s: {what}\n{self.lines()[-5:]}\n{log}")

    def ask(self, line):
        """The next line that the program says after this one."""
        before = len(self.lines())
        self.type(line)
        return self.wait(lambda lines: lines[before:], line)[0]

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        assert_no_crash(self.process.returncode, f"{self.said}.log")

    def end(self):
        self.process.stdin.close()
        return self.process.wait(30)


class Service(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def start(self, *words, name):
        program = Program(words, self.folder, name)
        self.addCleanup(program.kill)
        return program

    def test_leaders_killed_under_load(self):
        port = free_port_of(3)
        nodes = {n: self.start(PEER, "data", port, n, EACH * (n - 1), EACH, name=f"n{n}") for n in (1, 2, 3)}
        killed = []

        def outcomes(lines):
            return sum(line[0].isdigit() for line in lines)

        def new_leader(lines):
            named = [int(line.split()[1]) for line in lines if line.startswith("leader")]
            return named and named[-1] not in killed and named[-1]
        leader = nodes[1].wait(new_leader, "a leader")
        for _ in range(2):
            wanted = min(outcomes(nodes[leader].lines()) + 500, EACH)
            nodes[leader].wait(lambda lines: outcomes(lines) >= wanted, "load")
            nodes[leader].kill()
            killed.append(leader)
            if len(killed) == 1:  # the restart follows the election, so that another node wins
                leader = nodes[leader % 3 + 1].wait(new_leader, "another leader")
            # The node returns with nothing to propose, and appends to the output of its earlier incarnation.
            nodes[killed[-1]] = self.start(PEER, "data", port, killed[-1], 0, 0, name=f"n{killed[-1]}")
        for n, node in nodes.items():
            if n not in killed:
                node.wait(lambda lines: outcomes(lines) == EACH, "every outcome")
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
            self.assertEqual(node.end(), 0)

    def test_octoctl_looks_after_it(self):
        port = free_port_of(3)
        nodes = [self.start(PEER, "data", port, n, 100 * n, 100, name=f"n{n}") for n in (1, 2, 3)]
        nodes[0].wait(lambda lines: sum(line[0].isdigit() for line in lines) == 100, "every fate")

        def control(*words):
            return subprocess.run([OCTOCTL, *words], cwd=self.folder, capture_output=True, text=True)
        done = control("status", "data/1")
        self.assertEqual(done.returncode, 0, done.stderr)
        done = control("backup", "data/1", "-o", "backup")
        self.assertEqual(done.returncode, 0, done.stderr)
        done = control("stop", "data/1")
        self.assertEqual(done.returncode, 0, done.stderr)
        done = control("backup", "data/1", "-o", "backup")
        self.assertEqual(done.returncode, 1)
        self.assertIn("only its own program knows", done.stderr)

    def test_node(self):
        port = free_port_of(3)
        nodes = [self.start(NODE, n, port, name=f"n{n}") for n in (1, 2, 3)]
        self.assertEqual(nodes[0].ask("5"), "5")
        self.assertEqual(nodes[1].ask("7"), "12")
        self.assertEqual(nodes[2].ask(""), "12")
        nodes[0].kill()
        self.assertEqual(nodes[1].ask("30"), "42")
        self.assertEqual([node.end() for node in nodes[1:]], [0, 0])

    def test_lease(self):
        port = free_port_of(3)
        nodes = [self.start(LEASE, n, port, name=f"n{n}") for n in (1, 2, 3)]
        self.assertEqual(nodes[0].ask("hold 2 60000"), "hold lock 2 for 60000 ms: token 1")
        self.assertEqual(nodes[1].ask("hold 2 100"), "hold lock 2 for 100 ms: refused")
        self.assertEqual(nodes[1].ask("free 2 7"), "free lock 2 of token 7: not yours")
        self.assertEqual(nodes[2].ask("free 2 1"), "free lock 2 of token 1: token 1")
        self.assertEqual(nodes[1].ask("hold 2 100"), "hold lock 2 for 100 ms: token 2")
        # It ends by itself, however idle the cluster.
        for _ in range(100):
            if nodes[0].ask("look 2") == "look at lock 2: free":
                break
            time.sleep(0.1)
        self.assertEqual(nodes[0].ask("hold 2 100"), "hold lock 2 for 100 ms: token 3")
        self.assertIn("hold LOCK", nodes[0].ask("nonsense"))
        done = subprocess.run([LEASE, "--seeds", "1..40", "--ops", "300", "-q"], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_requests(self):
        port = free_port_of(3)
        nodes = {n: self.start(REQUESTS, n, port, name=f"n{n}") for n in (1, 2, 3)}

        def ask_until(node, line, wanted):
            for _ in range(100):
                said = nodes[node].ask(line)
                if said == wanted:
                    return
                time.sleep(0.1)
            self.fail(f"{line}: {said}")
        owner = int(nodes[1].ask("color=blue").split()[1].rstrip(":"))
        others = [n for n in nodes if n != owner]
        ask_until(others[0], "color=blue", f"node {owner}: ")
        ask_until(others[1], "color", f"node {owner}: color=blue")
        self.assertEqual(nodes[owner].ask("color"), f"node {owner}: color=blue")
        nodes[owner].kill()
        ask_until(others[0], "color", f"node {owner}: the node is not connected, or its program takes no requests")
        nodes[owner] = self.start(REQUESTS, owner, port, name=f"n{owner}")
        ask_until(others[0], "color", f"node {owner}: ")
        ask_until(others[1], "color=red", f"node {owner}: ")
        ask_until(others[0], "color", f"node {owner}: color=red")
        for node in nodes.values():
            self.assertEqual(node.end(), 0)
        done = subprocess.run([REQUESTS, "sim", "--scenario", "node-requests", "--seeds", "1..10", "-q"],
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    PEER, OCTOCTL, NODE, LEASE, REQUESTS = map(os.path.abspath, sys.argv[1:6])
    unittest.main(argv=sys.argv[:1] + sys.argv[6:])
