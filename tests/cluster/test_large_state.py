#!/usr/bin/env python3
"""Real nodes with a state whose snapshot takes a while.

usage: test_large_state.py BUILD [unittest arguments]
"""
import json
import pathlib
import random
import signal
import subprocess
import time
import unittest

from rig import ROOT, WAIT_SECONDS, FolderCase, Programs, execute

PROGRAMS = Programs.given()
KEYS, VALUE_BYTES = 150, 500_000  # This is more than the log keeps for a slow follower.
MIB = 1 << 20


class Kills(FolderCase):
    def setUp(self):
        self.cluster = self.enterContext(PROGRAMS.cluster(self.home, settings="request-timeout: 60s\n"))
        self.values = {}
        self.random = random.Random(1)

    def start(self, *nodes):
        self.cluster.start(*nodes, flags=("--memory-bytes", "5GiB"))

    def write(self, keys):
        with self.cluster.client(self.cluster.leader()) as client:
            for key in keys:
                self.values[key] = self.random.randbytes(VALUE_BYTES)
                self.assertEqual(client("SET", key, self.values[key]), b"OK")

    def transferred(self, node, counter):
        return int(pathlib.Path(f"/proc/{self.cluster.processes[node].pid}/io").read_text().split(counter)[1].split()[0])

    def step_until(self, node, reached):
        """Lets the node run only in short slices until the condition holds, and leaves it stopped."""
        process, end = self.cluster.processes[node], time.monotonic() + WAIT_SECONDS
        process.send_signal(signal.SIGSTOP)
        while not reached():
            self.assertLess(time.monotonic(), end)
            process.send_signal(signal.SIGCONT)
            time.sleep(0.001)  # one slice
            process.send_signal(signal.SIGSTOP)

    def kill_after(self, node, counter, more):
        """Kills the node once it has read or written this many more bytes."""
        self.cluster.processes[node].send_signal(signal.SIGSTOP)
        goal = self.transferred(node, counter) + more
        self.step_until(node, lambda: self.transferred(node, counter) >= goal)
        self.cluster.end(node)

    def test_in_a_snapshot_an_install_and_a_restart(self):
        cluster = self.cluster
        self.start()
        self.write([0])
        cluster.wait(lambda: all(cluster.status(node)["machine_version"] > 1 for node in (1, 2, 3)), "the upgrade")
        cluster.end(3)
        self.write(range(KEYS))

        saved = cluster.log(2).count("snapshot-saved")
        with subprocess.Popen([PROGRAMS.path("octoctl"), "snapshot", cluster.place(2)], stderr=subprocess.DEVNULL):
            self.kill_after(2, "wchar:", 16 * MIB)
        self.assertEqual(cluster.log(2).count("snapshot-saved"), saved)
        self.start(2)
        self.write(range(5))

        with subprocess.Popen([PROGRAMS.path("octoctl"), "snapshot", cluster.place(1), cluster.place(2)],
                              stdout=subprocess.DEVNULL) as snapshots:
            self.write(range(5, 15))
        self.assertEqual(snapshots.returncode, 0)
        self.start(3)
        cluster.wait(lambda: cluster.status(3)["role"] != "starting", "node 3 is ready")
        self.kill_after(3, "rchar:", 8 * MIB)
        self.assertNotIn("snapshot-installed", cluster.log(3))
        self.start(3)
        cluster.wait(lambda: "snapshot-installed" in cluster.log(3), "an install")

        for node in (1, 2, 3):
            cluster.end(node)
            before = len(cluster.log(node))
            self.start(node)
            # The node first searches its files for unknown formats, and loads its state after this line.
            self.step_until(node, lambda: " started " in cluster.log(node)[before:])
            self.kill_after(node, "rchar:", 16 * MIB)
            self.assertNotIn(" ready ", cluster.log(node)[before:])
        self.start()
        self.write([KEYS])
        commit = cluster.status(cluster.leader())["commit"]
        for node in (1, 2, 3):
            cluster.wait(lambda: cluster.status(node)["applied"] >= commit, f"node {node} has caught up")
            with cluster.client(node) as client:
                client("READONLY")
                self.assertEqual([key for key, value in self.values.items() if client("GET", key) != value], [])

    def test_memory_beyond_the_limit_is_refused(self):
        done = execute(PROGRAMS.path("octod"), "--config", self.cluster.config(1), "--memory-bytes", "33GiB", status=2)
        self.assertRegex(done.stderr, "memory-bytes.*32 ?GiB")


class Benchmark(FolderCase):
    def test_measures_and_cleans_up(self):
        result = json.loads(execute(ROOT / "bench/scale", "--build", PROGRAMS.build, "--dir", self.home, "--sizes", 8,
                                    "--values", 100, "--nodes", 1, "--seconds", 0.2, "--json", status=0).stdout)
        self.assertEqual(list(self.home.iterdir()), [])
        for name in ("fill_mib_s", "restart_s", "catch_up_s", "p99_ms", "max_ms", "resident_mib"):
            self.assertGreater(result[name], 0, result)


if __name__ == "__main__":
    unittest.main(verbosity=2)
