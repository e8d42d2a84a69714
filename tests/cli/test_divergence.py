#!/usr/bin/env python3
"""Real nodes whose states differ, and an entry that crashes them (docs/kernel/troubleshooting.md).

usage: test_divergence.py FAULTY-MACHINE OCTOD OCTOCTL [unittest arguments]
"""
import json
import os
import pathlib
import re
import shutil
import signal
import unittest

from harness import FolderCase, free_ports, take_paths
from octo_cluster import Cluster, metrics
from service_nodes import Nodes

MACHINE, OCTOD, OCTOCTL = take_paths(3)


class Service(Nodes):
    octoctl, data = OCTOCTL, "data"

    def start(self, node, *words, version=1):
        if node in self.nodes:
            self.stop(node)
        (self.home / f"{node}.log").write_text("")
        self.launch(node, MACHINE, node, self.port, self.data, version, *words)

    def logs(self, node, pattern):
        return self.wait(lambda: re.search(pattern, self.log(node)), f"node {node} logs {pattern}")

    def agree(self, total):
        def agreed():
            states = [self.status(node) for node in self.nodes]
            return all(state.get("digest") == f"{total:016x}" and state["digest_comparisons"] > 0
                       and not state["digest_differs_from"] for state in states)
        self.wait(agreed, f"all nodes have the digest {total}")

    def version_recorded(self):
        """A command that comes before the log's version entry causes a snapshot, which would keep a wrong state."""
        def recorded(node):
            done = self.control("upgrade", self.place(node))
            return done.returncode == 0 or "older code runs on" in done.stderr
        self.wait(lambda: any(map(recorded, self.nodes)), "the version entry")

    def explained(self, node):
        lines = self.control("wal", "explain", "--json", self.place(node)).stdout.splitlines()
        return json.loads(lines[-1])

    def test_a_service_can_only_raise_an_alarm(self):
        self.start(1, "miscounts", "alarm")
        self.start(2)
        self.start(3)
        self.version_recorded()
        self.assertEqual(self.ask(2, "2"), "2")
        self.agree(2)
        self.ask(2, "7")
        self.wait(lambda: [self.status(node)["digest_differs_from"] for node in (1, 2, 3)] == [[2, 3], [1], [1]],
                  "alarms")
        self.logs(2, r"error digest-mismatch index=\d+ node=1 digest=0+a version=1 own-digest=0+9")
        self.assertIn("alarm: the state differs from that of node 1", self.succeeds("status", self.place(3)))
        rounds = self.status(1)["digest_mismatches"]
        self.wait(lambda: self.status(1)["digest_mismatches"] > rounds, "node 1 runs on")
        self.assertNotIn("diverged", self.log(1))
        self.start(1)
        self.agree(9)
        self.logs(2, r"digest-agrees index=\d+ node=1")

    def test_an_outvoted_service_stops_and_stays_stopped(self):
        self.start(1, "miscounts")
        self.start(2)
        self.start(3)
        self.version_recorded()
        self.ask(2, "7")
        index = self.logs(1, r"ended as diverged: .* at entry (\d+)")[1]
        self.assertIn(f"error diverged index={index} ", self.log(1))
        self.assertEqual(self.ask(3, "1"), "8")
        self.start(1, "stop")
        self.logs(1, f"ended as diverged: .* at entry {index}\\b")
        self.stop(1)
        self.assertEqual(self.explained(1)["diverged_index"], int(index))
        self.start(1, "alarm")
        self.logs(1, f"warning diverged-earlier index={index} ")
        self.agree(8)
        self.start(1, "stop")
        self.agree(8)

    def test_newer_code_stops_even_as_a_majority(self):
        self.start(3)
        self.start(1, "miscounts", version=2)
        self.start(2, "miscounts", version=2)
        self.version_recorded()
        self.agree(0)
        self.ask(3, "7")
        for node in (1, 2):
            self.logs(node, r'(?s)diverged index=\d+ why="nodes with an older state machine.*ended as diverged')
        self.assertNotIn("diverged", self.log(3))
        self.start(1)
        self.start(2)
        self.agree(7)

    def test_a_local_failure_halts_one_node_until_it_has_passed(self):
        for node in (1, 2, 3):
            self.start(node, "stores")
        self.version_recorded()
        self.assertEqual(self.ask(1, "2"), "2")
        self.wait(lambda: self.status(1).get("role") == "leader" or self.control("transfer", self.place(1), 1) is None,
                  "node 1 leads")
        (self.home / "broken-apply-1").touch()
        self.assertEqual(self.ask(2, "3"), "5")
        self.logs(1, r'(?s)error apply-failed index=\d+ error="input/output error".*halted .*restart="by itself"')
        self.assertEqual(self.ask(3, "4"), "9")
        (self.home / "broken-apply-1").unlink()
        self.agree(9)
        self.assertEqual(self.ask(1, "1"), "10")
        self.assertNotIn("halted", self.log(2) + self.log(3))
        self.assertNotIn("apply-crashed", self.log(1))

    def test_a_failed_compact_or_snapshot_saves_nothing(self):
        for node in (1, 2, 3):
            self.start(node, "stores")
        self.version_recorded()
        for total, call in (6, "compact"), (12, "snapshot"):
            self.assertEqual(self.ask(1, "6"), str(total))
            (self.home / f"broken-{call}-1").touch()
            self.wait(lambda: "has halted" in self.control("snapshot", self.place(1)).stderr, "a refusal")
            self.logs(1, rf'(?s){call}-failed index=\d+ error="input/output error".*halted .*restart="by itself"')
            self.stop(1, kill=True)
            (self.home / f"broken-{call}-1").unlink()
            self.start(1, "stores")
            self.agree(total)

    def test_a_slow_compact_is_named_and_a_failed_start_is_repeated(self):
        for node in (1, 2, 3):
            self.start(node, "stores")
        self.version_recorded()
        self.assertEqual(self.ask(1, "6"), "6")
        (self.home / "broken-slow-1").touch()
        self.wait(lambda: self.control("snapshot", self.place(1)).returncode == 0, "a snapshot")
        self.logs(1, r"warning slow-compact index=\d+ nanoseconds=\d{8,} do=")
        for call in "init", "restore":
            (self.home / f"broken-{call}-1").touch()
            self.start(1, "stores")
            self.logs(1, r'halted .*restart="by itself"')
            (self.home / f"broken-{call}-1").unlink()
            self.agree(6)

    def crash(self):
        """Sends the deadly command, and returns a node that died with it in its log, and the index."""
        for node in (1, 2, 3):
            self.start(node, "crashes")
        self.version_recorded()
        self.assertEqual(self.ask(1, "5"), "5")
        self.nodes[1].tell("0")
        self.wait(lambda: sum(program.poll() is not None for program in self.nodes.values()) >= 2, "two deaths")
        for node in list(self.nodes):
            self.stop(node, kill=True)
        found = {node: self.explained(node) for node in (1, 2, 3)}
        indexes = [summary["crashed_index"] for summary in found.values() if summary["crashed_index"]]
        self.assertGreaterEqual(len(indexes), 2)
        self.assertEqual(len(set(indexes)), 1)
        # Of two nodes, one is in the majority that stored it.
        return max(found, key=lambda node: (found[node]["crashed_index"], found[node]["last"])), indexes[0]

    def test_an_entry_that_crashes_is_named_and_a_fixed_program_applies_it(self):
        node, index = self.crash()
        explained = self.control("wal", "explain", self.place(node)).stdout
        self.assertIn(f"died while it applied entry {index} (1 in a row)", explained)
        first = explained.split("--from")[1].split()[0]
        dumped = self.control("wal", "dump", "--json", "--from", first, "--limit", "1", self.place(node)).stdout
        self.assertIn(f'"index":{index},', dumped)
        self.assertEqual(self.control("wal", "verify", self.place(node)).returncode, 0)
        self.start(node, "crashes")
        self.start(node % 3 + 1)
        self.start((node + 1) % 3 + 1)
        self.assertEqual(self.nodes[node].wait(), -signal.SIGKILL)
        self.assertRegex(self.log(node), rf"(?s)warning apply-crashed index={index} term=\d+ bytes=1 times=1 .*"
                                         rf"apply-saved index={index} snapshot={index - 1} .*apply-retry index={index} ")
        self.start(node)
        self.logs(node, rf"error apply-crashed index={index} .*times=2 ")
        self.assertEqual(self.ask(node, "2"), "7")
        self.agree(7)
        self.stop(node)
        self.assertFalse((self.home / self.place(node) / "applying").exists())
        self.assertIn("no process has died", self.control("backup", self.place(node), "-o", "b", "--before-crash").stderr)

    def test_the_state_before_the_crash_is_backed_up_and_restored(self):
        node, index = self.crash()
        backup = ("backup", self.place(node), "-o", "backup")
        self.assertIn("use --before-crash", self.control(*backup).stderr)
        self.assertIn("has no snapshot yet", self.control(*backup, "--before-crash").stderr)
        self.start(node, "crashes")  # It needs no other node.
        self.logs(node, f"apply-saved index={index} ")
        self.assertIn("stop the node", self.control(*backup, "--before-crash").stderr)
        self.stop(node)
        self.assertIn(f"all up to entry {index - 1} ", self.control(*backup, "--before-crash").stdout)
        for each in (1, 2, 3):
            shutil.rmtree(self.home / self.place(each))
            self.start(each, "crashes", "restore", "backup")
        self.assertEqual(self.ask(1, "1"), "6")


def memory_replace(pid, old, new):
    """Replaces bytes in the kernel's block of a child process, as a faulty memory module might."""
    replaced = 0
    with open(f"/proc/{pid}/mem", "r+b", buffering=0) as memory, open(f"/proc/{pid}/pagemap", "rb", buffering=0) as pages:
        size = os.sysconf("SC_PAGESIZE")
        for start, end in re.findall(r"^(\w+)-(\w+) rw-p", pathlib.Path(f"/proc/{pid}/maps").read_text(), re.M):
            start, end = int(start, 16), int(end, 16)
            if not 16 << 20 <= end - start < 2 << 30:
                continue
            flags = os.pread(pages.fileno(), (end - start) // size * 8, start // size * 8)[7::8]
            for run in re.finditer(b"[\x40-\xff]+", flags):  # These pages are present or swapped.
                at = start + run.start() * size
                for found in re.finditer(old, os.pread(memory.fileno(), len(run[0]) * size, at)):
                    replaced += os.pwrite(memory.fileno(), new, at + found.start()) > 0
    return replaced


class Octod(FolderCase):
    def test_a_leader_with_damaged_memory_stops(self):
        cluster = self.enterContext(Cluster(OCTOD, OCTOCTL, self.home, settings="election-timeout: 100ms\n"))
        port, = free_ports(1)
        cluster.start(1, flags=("--priority", "1"))
        cluster.start(2, flags=("--metrics-listen", str(port)))
        cluster.start(3)
        client = self.enterContext(cluster.wait(lambda: cluster.client(2), "node 2 listens"))

        def agreed():
            states = [cluster.status(node) for node in (1, 2, 3)]
            return (len({(state["digest"], state["digest_index"]) for state in states}) == 1 and
                    all(state["digest_index"] == state["last"] > 0 and state["digest_comparisons"] for state in states)
                    and metrics(port)["octo_digest"] == int(states[1]["digest"][4:], 16)
                    and metrics(port)["octo_digest_differing_nodes"] == 0)

        cluster.wait(lambda: client("SET", "k", "Qz7#"), "a write")
        cluster.wait(lambda: cluster.leader() == 1 and agreed(), "node 1 leads, and all agree")
        self.assertGreater(memory_replace(cluster.processes[1].pid, b"Qz7#", b"Qz8#"), 0)
        cluster.wait(lambda: client("APPEND", "k", "!"), "a write")
        self.assertEqual(cluster.processes[1].wait(), 1)
        index = re.search(r'error diverged index=(\d+) why="a majority', cluster.log(1))[1]
        cluster.wait(lambda: metrics(port)["octo_digest_differing_nodes"] == 1, "an alarm")
        self.assertTrue(cluster.wait(lambda: client("GET", "k"), "a read").startswith(b"Qz7#!"))

        cluster.start(1)
        self.assertEqual(cluster.processes[1].wait(), 1)
        self.assertEqual(len(re.findall(f'error halted .* other nodes at entry {index}"', cluster.log(1))), 2)
        cluster.start(1, flags=("--digest-check", "alarm"))
        cluster.wait(agreed, "the log has restored the state")


if __name__ == "__main__":
    unittest.main(verbosity=2)
