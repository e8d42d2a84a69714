#!/usr/bin/env python3
"""What users made with earlier releases still works: tests/released/ has a folder of samples for each.

usage: test_released.py BUILD [unittest's arguments]

The node directories of 1b6dbea are opened by test_octo_wal.py and test_octod_disk.py.
"""
import json
import lzma
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest

from octo_cluster import Cluster

SAMPLES = pathlib.Path(__file__).resolve().parent.parent / "released"
BUILD = pathlib.Path()
YEAR_2099_S = 129 * 365 * 86400


class Released(unittest.TestCase):
    def setUp(self):
        self.path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def succeeds(self, program, *words, text=""):
        done = subprocess.run([BUILD / program, *words], input=text, capture_output=True, text=True, cwd=self.path)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done

    def unpacked(self, name):
        path = self.path / pathlib.Path(name).stem
        path.write_bytes(lzma.decompress((SAMPLES / name).read_bytes()))
        return path


class Files(Released):
    def test_scenario_of_1b6dbea(self):
        done = self.succeeds("tools/octo-sim", "--scenario", SAMPLES / "1b6dbea/scenario.yaml", "--seeds", "1..10")
        self.assertEqual(done.stderr, "")
        self.assertIn("10 runs, 10 ok", done.stdout)

    def test_scenarios_of_d4d2257(self):
        """Each is read, and its first events run. The scenarios that are built in run to their end elsewhere."""
        with tarfile.open(SAMPLES / "d4d2257/scenarios.tar.xz") as archive:
            archive.extractall(self.path)
        scenarios = sorted(self.path.glob("scenarios/*.yaml"))
        self.assertEqual(len(scenarios), 97)
        for scenario in scenarios:
            with self.subTest(scenario.name):
                self.succeeds("tools/octo-sim", "--scenario", scenario, "--seed", "1", "--until", "200")

    def test_plans(self):
        for plan, operations in ((SAMPLES / "1b6dbea/minimized.plan", 12), ("1b6dbea/recorded.plan.xz", 20),
                                 ("d4d2257/recorded.plan.xz", 50)):
            with self.subTest(plan):
                done = self.succeeds("tools/octo-sim", "--replay", self.unpacked(plan) if isinstance(plan, str) else plan)
                self.assertIn(f"ok (3 nodes, {operations} operations)", done.stdout)

    def test_farms(self):
        for release in ("1b6dbea", "d4d2257"):
            with self.subTest(release):
                shutil.copyfile(SAMPLES / release / "farm.db", self.path / f"{release}.db")
                self.assertEqual(self.succeeds("tools/octo-farm", "report", f"{release}.db").stdout,
                                 (SAMPLES / release / "farm.report.txt").read_text())

    def test_history(self):
        self.assertIn(": linearizable (kv, 200 operations)",
                      self.succeeds("tools/octo-check", SAMPLES / "d4d2257/history").stdout)

    def test_trace(self):
        self.succeeds("tools/octo-view", self.unpacked("d4d2257/run.trace.xz"), "--perfetto", "run.json")
        self.assertGreater(len(json.loads((self.path / "run.json").read_text())["traceEvents"]), 1000)


class Programs(Released):
    """tests/meson.build compiles them unchanged."""

    def test_state_machines(self):
        for program, *words in (["1b6dbea-counter"], ["counter"], ["bank"], ["lease"], ["node"], ["ship", "sim"],
                                ["requests", "sim"]):
            with self.subTest(program):
                done = self.succeeds(f"tests/released-{program}", *words, "--seeds", "1..5", "--ops", "200")
                self.assertIn("5 runs, 5 ok", done.stdout)

    def test_log(self):
        self.assertEqual(self.succeeds("tests/released-log", text="a note\n").stdout, "1\n")
        self.assertEqual(self.succeeds("tests/released-log").stdout, "1: a note\n")


class Nodes(Released):
    """A cluster of d4d2257 after a membership change and a snapshot, and its backup."""

    def setUp(self):
        super().setUp()
        self.cluster = Cluster(BUILD / "tools/octod", BUILD / "tools/octoctl", self.path)
        self.addCleanup(self.cluster.stop)
        with tarfile.open(SAMPLES / "d4d2257/cluster.tar.xz") as archive:
            archive.extractall(self.path)
        ports = {**{7400 + node: port for node, port in self.cluster.ports.items()},
                 **{7500 + node: port for node, port in self.cluster.node_ports.items()}}
        for node in self.cluster.nodes():  # the sample's settings, with free ports
            settings = (self.path / f"cluster/n{node}.yaml").read_text()
            self.cluster.config(node).write_text(re.sub(r"(?<=:)7\d{3}$", lambda m: str(ports[int(m[0])]), settings,
                                                        flags=re.M))
            shutil.rmtree(self.path / f"n{node}")

    def assert_serves_the_sample(self):
        self.cluster.start()
        self.cluster.leader()
        for node in self.cluster.nodes():
            with self.cluster.client(node) as client:
                self.assertEqual(client("MGET", *(f"key:{n}" for n in range(1, 501))),
                                 [b"value-%d" % n for n in range(1, 501)])
                self.assertGreater(client("TTL", "lasting") + time.time(), YEAR_2099_S)
                self.assertEqual(client("INCR", "written-today"), node)

    def test_directories(self):
        for node in self.cluster.nodes():
            (self.path / f"cluster/n{node}").rename(self.path / f"n{node}")
        self.assert_serves_the_sample()

    def test_backup(self):
        for node in self.cluster.nodes():
            self.cluster.control("restore", "--config", self.cluster.config(node), SAMPLES / "d4d2257/cluster.backup")
        self.assert_serves_the_sample()


if __name__ == "__main__":
    BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main()
