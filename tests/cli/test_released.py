#!/usr/bin/env python3
"""What users made with earlier releases still works: tests/released/ has a folder of samples for each.

usage: test_released.py BUILD [unittest's arguments]

The node directories of 1b6dbea are opened by test_octo_wal.py and tests/cluster/test_disk.py, and a snapshot of version 4 by
test_backup.py. tests/programs/test_released.py has the scenarios and plans of unmodified programs.
"""
# Reads: tests/released/
import contextlib
import importlib.util
import json
import lzma
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import sys
import tarfile
import time
import unittest

from harness import FolderCase, execute, free_ports
from octo_cluster import Cluster

SAMPLES = pathlib.Path(__file__).resolve().parent.parent / "released"
PROGRAMS = SAMPLES / "f426765/programs"
# These have the same kinds of samples; 1b6dbea has fewer.
RELEASES = ("d4d2257", "f426765", "2c0fe5b", "caebf15", "8219142", "f15df81", "1d27f10", "0d957e6")
BUILD = pathlib.Path()
YEAR_2099_S = 129 * 365 * 86400


class Released(FolderCase):
    def setUp(self):
        self.path = self.home

    def execute(self, program, *words, text="", status=0):
        return execute(BUILD / program, *words, input=text, status=status, cwd=self.path,
                       variables={"LD_LIBRARY_PATH": str(BUILD / "tools/sdk")})

    def unpacked(self, name):
        path = self.path / pathlib.Path(name).stem
        path.write_bytes(lzma.decompress((SAMPLES / name).read_bytes()))
        return path


class Files(Released):
    def unprivileged_farm(self, *words):
        """Root would otherwise ignore the modes of files."""
        setpriv = [shutil.which("setpriv"), "--bounding-set=-dac_override"] if os.geteuid() == 0 else []
        return self.execute(*setpriv, BUILD / "tools/octo-farm", *words).stdout

    def test_scenario_of_1b6dbea(self):
        done = self.execute("tools/octo-sim", "--scenario", SAMPLES / "1b6dbea/scenario.yaml", "--seeds", "1..10")
        self.assertEqual(done.stderr, "")
        self.assertIn("10 runs, 10 ok", done.stdout)

    def test_scenarios(self):
        """Each is read, and its first events run. The scenarios that are built in run to their end elsewhere."""
        scenarios = {}  # Most have the same text in several releases.
        for release, count in zip(RELEASES, (97, 122, 127, 128, 128, 128, 128, 128), strict=True):
            with tarfile.open(SAMPLES / release / "scenarios.tar.xz") as archive:
                archive.extractall(self.path / release)
            paths = sorted((self.path / release).glob("scenarios/*.yaml"))
            self.assertEqual(len(paths), count)
            scenarios.update((path.read_text(), path) for path in paths)
        for scenario in scenarios.values():
            with self.subTest(scenario):
                self.execute("tools/octo-sim", "--scenario", scenario, "--seed", "1", "--until", "200")

    def test_plans(self):
        for plan, operations in ((SAMPLES / "1b6dbea/minimized.plan", 12), ("1b6dbea/recorded.plan.xz", 20),
                                 *((f"{release}/recorded.plan.xz", 50) for release in RELEASES)):
            with self.subTest(plan):
                done = self.execute("tools/octo-sim", "--replay", self.unpacked(plan) if isinstance(plan, str) else plan)
                self.assertIn(f"ok (3 nodes, {operations} operations)", done.stdout)

    def test_farms(self):
        """Each is reported, merged and used as a baseline while nobody may write to it or to its folder."""
        for release in ("1b6dbea", *RELEASES):
            with self.subTest(release):
                sample, old = SAMPLES / release / "farm.db", self.path / release / "farm.db"
                report = (SAMPLES / release / "farm.report.txt").read_text()
                old.parent.mkdir()
                shutil.copyfile(sample, old)
                self.assertEqual(self.execute("tools/octo-farm", "report", old).stdout, report)
                self.addCleanup(old.parent.chmod, 0o755)
                old.chmod(0o444)
                old.parent.chmod(0o555)
                self.assertEqual(self.unprivileged_farm("report", old), report)
                self.unprivileged_farm("merge", f"{release}.db", old)
                self.assertIn(re.search(r"digest.*", report)[0],
                              self.unprivileged_farm("report", "--baseline", old, f"{release}.db"))
                self.assertEqual(old.read_bytes(), sample.read_bytes())

    def test_a_farm_migrates_the_database_that_it_writes(self):
        def tables(name):
            with contextlib.closing(sqlite3.connect(self.path / name)) as database:
                return sorted(database.execute("SELECT name FROM sqlite_master"))

        farm = "tools/octo-farm", "--scenario", "basic-3", "--seeds", "1..1", "--jobs", "1", "--db"
        self.execute(*farm, "new.db")
        for release in "1b6dbea", "0d957e6":
            shutil.copyfile(SAMPLES / release / "farm.db", self.path / f"{release}.db")
            self.execute(*farm, f"{release}.db", "--mended")
            self.assertEqual(tables(f"{release}.db"), tables("new.db"))

    def test_histories(self):
        for release in RELEASES:
            with self.subTest(release):
                self.assertIn(": linearizable (kv, 200 operations)",
                              self.execute("tools/octo-check", SAMPLES / release / "history").stdout)

    def test_history_of_a_store(self):
        done = self.execute("tools/octo-check", SAMPLES / "f15df81/store/history.edn", status=1)
        self.assertRegex(done.stdout, r"the key \d is missing after a restart")

    def test_traces(self):
        for release in RELEASES:
            with self.subTest(release):
                self.execute("tools/octo-view", self.unpacked(f"{release}/run.trace.xz"), "--perfetto", f"{release}.json")
                self.assertGreater(len(json.loads((self.path / f"{release}.json").read_text())["traceEvents"]), 1000)


class Programs(Released):
    """tests/meson.build compiles them unchanged."""

    def test_state_machines(self):
        for program, *words in (["1b6dbea-counter"], ["d4d2257-counter"], ["d4d2257-bank"], ["d4d2257-lease"],
                                ["d4d2257-node"], ["d4d2257-ship", "sim"], ["d4d2257-requests", "sim"],
                                ["f426765-bank"], ["f426765-bank2"], ["f426765-blocks"], ["f426765-queue"],
                                ["2c0fe5b-node"], ["2c0fe5b-raft"], ["8219142-bank"]):
            with self.subTest(program):
                done = self.execute(f"tests/released-{program}", *words, "--seeds", "1..5", "--ops", "200")
                self.assertIn("5 runs, 5 ok", done.stdout)

    def test_project(self):
        shutil.copytree(SAMPLES / "2c0fe5b/programs/project", self.path, dirs_exist_ok=True)
        seats = "tests/released-2c0fe5b-seats"
        self.execute(seats, "--replay", "plans", "--strict", "--known", "known-failures.txt")
        farm = self.execute(seats, "farm", "--scenario", "scenarios/seats.yaml", "--seeds", "1..2", "--jobs", "1")
        self.assertRegex(farm.stdout, r"\nseats +2 +2 ")

    def test_log(self):
        self.assertEqual(self.execute("tests/released-d4d2257-log", text="a note\n").stdout, "1\n")
        self.assertEqual(self.execute("tests/released-d4d2257-log").stdout, "1: a note\n")

    def engine(self, name, *words, status=0, release="f426765"):
        program = BUILD / f"tests/released-{release}-{name}"
        if not program.exists():
            self.skipTest(f"the static library of {name} is not installed in a suitable version")
        return self.execute(program, *words, status=status).stdout

    def test_primary_backup_still_fails(self):
        self.assertIn("broken: ", self.engine("primary-backup", "--seeds", "1..1000", status=1))

    def test_sqlite_still_passes(self):
        scenario = PROGRAMS / "engines/sqlite-power.yaml"
        self.assertIn("3 runs, 3 ok", self.engine("sqlite", "--scenario", scenario, "--seeds", "1..3"))

    def test_libraft_has_its_farm(self):
        (self.path / "calm.yaml").write_text("name: calm\nsummary: no faults\nmix: none\noperations: 40\n"
                                             "engine:\n  transfer: off\n  change-members: off\n")
        self.assertRegex(self.engine("libraft", "farm", "--scenario", "./calm.yaml", "--seeds", "1..2", release="0d957e6"),
                         r"\ncalm +2 +2 ")
        self.engine("libraft", "--scenario", PROGRAMS / "engines/libraft-transfers.yaml", "--seed", "1", "--until", "200",
                    release="0d957e6")


class Languages(Released):
    """The examples in C++ and Python. Those with a state machine use the shared library."""

    @unittest.skipUnless(shutil.which("c++"), "no C++ compiler")
    def test_names(self):
        self.execute(shutil.which("c++"), "-std=c++17", f"-I{SAMPLES.parents[1]}", PROGRAMS / "names.cpp",
                      BUILD / "tools/sdk/libocto-sim.so.1", "-o", "names")
        self.assertIn("5 runs, 5 ok", self.execute(self.path / "names", "--seeds", "1..5", "--ops", "200").stdout)

    def test_stock(self):
        done = self.execute(sys.executable, PROGRAMS / "stock.py", "--seeds", "1..3", "--nodes", "3", "--ops", "100")
        self.assertIn("3 runs, 3 ok", done.stdout)

    @unittest.skipUnless(importlib.util.find_spec("redis"), "redis-py is not installed")
    def test_queue_worker(self):
        port = free_ports(6)[0]
        for node in (1, 2, 3):
            self.spawn(BUILD / "tests/released-f426765-queue", node, port, stdout=subprocess.DEVNULL)
        worker = (sys.executable, PROGRAMS / "queue_worker.py", "--nodes",
                  ",".join(f"127.0.0.1:{port + 2 + node}" for node in (1, 2, 3)))
        self.assertEqual(self.execute(*worker, "add", "first", "second").stdout, "1\n2\n")
        jobs = self.spawn(*worker, "work").stdout
        self.assertEqual([jobs.readline(), jobs.readline()], ["job 1: first\n", "job 2: second\n"])


class Nodes(Released):
    """A cluster of each release after a membership change and a snapshot, and its backups."""

    def prepare(self, release):
        """Unpacks the sample into cluster/, and gives self.cluster its settings but no directories."""
        self.cluster = Cluster(BUILD / "tools/octod", BUILD / "tools/octoctl", self.path)
        self.addCleanup(self.cluster.stop)
        with tarfile.open(SAMPLES / release / "cluster.tar.xz") as archive:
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

    def assert_starts(self, release):
        self.prepare(release)
        for node in self.cluster.nodes():
            (self.path / f"cluster/n{node}").rename(self.path / f"n{node}")
        self.assert_serves_the_sample()

    def assert_restores(self, release, backup="cluster.backup"):
        self.prepare(release)
        for node in self.cluster.nodes():
            self.cluster.control("restore", "--config", self.cluster.config(node), SAMPLES / release / backup)
        self.assert_serves_the_sample()

    def test_directories_of_d4d2257(self):
        self.assert_starts("d4d2257")

    def test_directories_of_f426765(self):
        """They have snapshots of version 5, an entry of kind 10 and the file `commit`."""
        self.assert_starts("f426765")

    def test_directories_of_2c0fe5b(self):
        self.assert_starts("2c0fe5b")

    def test_directories_of_caebf15(self):
        self.assert_starts("caebf15")

    def test_directories_of_8219142(self):
        self.assert_starts("8219142")

    def test_directories_of_f15df81(self):
        self.assert_starts("f15df81")

    def test_directories_of_1d27f10(self):
        self.assert_starts("1d27f10")

    def test_directories_of_0d957e6(self):
        self.assert_starts("0d957e6")

    def test_backup_of_d4d2257(self):
        self.assert_restores("d4d2257")

    def test_backup_of_f426765(self):
        self.assert_restores("f426765")

    def test_backup_of_2c0fe5b(self):
        self.assert_restores("2c0fe5b")

    def test_backup_of_caebf15(self):
        self.assert_restores("caebf15")

    def test_backup_of_8219142(self):
        self.assert_restores("8219142")

    def test_backup_of_f15df81(self):
        self.assert_restores("f15df81")

    def test_backup_of_1d27f10(self):
        self.assert_restores("1d27f10")

    def test_backup_of_0d957e6(self):
        self.assert_restores("0d957e6")

    def test_backup_with_watched_keys(self):
        """A client was watching key:1 and an absent key, so the key-value snapshot has version 3."""
        self.assert_restores("f426765", "watched.backup")


if __name__ == "__main__":
    BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main()
